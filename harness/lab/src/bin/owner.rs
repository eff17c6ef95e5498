//! A test helper that owns a lab, so that tests can terminate it and look for leftovers.
//!
//! Usage: `kab_lab_owner NAME WAY [servers]`. It starts a control plane below `$KAB_STATE`, or
//! PostgreSQL and nats-server with `servers`, and then prints the path of `lab.json`. WAY selects
//! the reaction to SIGTERM: `clean` (like `kab up`), `panic`, or `exit` (without destructors).

use std::error::Error;
use std::io::Write;

use kab_lab::assets::{Finder, ServerFinder};
use kab_lab::local::{Local, LocalSpec};
use kab_lab::process::Supervisor;
use kab_lab::progress::Silent;
use kab_lab::servers::{Servers, ServersSpec};
use kab_lab::state::{Labs, ShutdownListener, ShutdownReason};

enum Lab {
    Local(Box<Local>),
    Servers(Box<Servers>),
}

#[tokio::main]
async fn main() -> Result<(), Box<dyn Error>> {
    let mut args = std::env::args().skip(1);
    let name = args.next().ok_or("usage: kab_lab_owner NAME WAY [servers]")?;
    let exit_mode = args.next().unwrap_or_else(|| "clean".into());

    let dir = Labs::from_env()?.create(Some(&name))?;
    let supervisor = Supervisor::new()?;
    let lab = if args.next().as_deref() == Some("servers") {
        let programs = ServerFinder::from_env()?.find(true, &Silent)?;
        let spec = ServersSpec { given: None, ..ServersSpec::from_env(dir.path().join("logs")) };
        let servers = Servers::start(&spec, &programs, &dir, &supervisor, &Silent).await?;
        dir.record_servers(servers.pids())?;
        Lab::Servers(Box::new(servers))
    } else {
        let assets = Finder::from_env(vec![])?.find(false, &Silent)?;
        let spec = LocalSpec::default();
        let lab = Local::start(&spec, &assets, dir.path(), &supervisor, &Silent).await?;
        lab.record_in(&dir)?;
        Lab::Local(Box::new(lab))
    };
    let mut listener = ShutdownListener::new()?;
    writeln!(std::io::stdout(), "{}", dir.path().join("lab.json").display())?;
    let reason = listener.wait(&mut supervisor.deaths()).await;
    match exit_mode.as_str() {
        #[allow(clippy::panic, reason = "to see what a panic leaves behind")]
        "panic" => panic!("asked to"),
        "exit" => std::process::exit(7),
        _ => {}
    }
    match lab {
        Lab::Local(lab) => lab.stop_now().await,
        Lab::Servers(servers) => servers.stop_now().await,
    }
    drop(dir);
    match reason {
        ShutdownReason::Signal(_) => Ok(()),
        ShutdownReason::Death(death) => Err(format!("{} died: {}", death.name, death.exit).into()),
    }
}
