//! Tests that startup retries when another process holds one of the chosen ports.

use std::net::TcpListener;

use super::*;
use crate::assets::Finder;
use crate::local::spec::PORTS;
use crate::progress::{Collected, Silent};

fn assets() -> Assets {
    Finder::from_env(vec![]).unwrap().find(false, &Silent).unwrap()
}

/// Each of the first three attempts has a conflict on a different port.
#[tokio::test]
async fn retries_after_port_conflict() {
    let dir = tempfile::tempdir().unwrap();
    let supervisor = Supervisor::new().unwrap();
    let assets = tokio::task::spawn_blocking(assets).await.unwrap();
    let other = TcpListener::bind("127.0.0.1:0").unwrap();
    let taken = other.local_addr().unwrap().port();
    let mut attempts = 0;
    let free = || {
        let mut ports = ports::free(PORTS)?;
        if let Some(port) = ports[..3].get_mut(attempts) {
            *port = taken;
        }
        attempts += 1;
        Ok(ports)
    };
    let progress = Collected::default();
    let spec = LocalSpec::default();
    let lab =
        Local::start_on(&spec, &assets, dir.path(), &supervisor, &progress, free).await.unwrap();
    assert!(!lab.server().ends_with(&format!(":{taken}")));
    let again = progress.messages().iter().filter(|line| line.contains("trying others")).count();
    assert_eq!(again, 3, "{:?}", progress.messages());
    assert_eq!(supervisor.children().len(), 2, "children of a try before were left");
    assert!(supervisor.deaths().try_recv().is_err(), "deaths of tries before were told");
}

#[tokio::test]
async fn gives_up_after_max_attempts() {
    let dir = tempfile::tempdir().unwrap();
    let supervisor = Supervisor::new().unwrap();
    let assets = tokio::task::spawn_blocking(assets).await.unwrap();
    let other = TcpListener::bind("127.0.0.1:0").unwrap();
    let taken = other.local_addr().unwrap().port();
    let mut attempts = 0;
    let free = || {
        attempts += 1;
        Ok(vec![taken; PORTS])
    };
    let spec = LocalSpec::default();
    let error = Local::start_on(&spec, &assets, dir.path(), &supervisor, &Silent, free).await;
    let error = error.unwrap_err();
    assert!(error.is_address_in_use(), "{error}");
    assert_eq!(attempts, MAX_ATTEMPTS);
}
