//! Waits until the gateway of a kept system serves. An open port does not show that, because it may be that of a relay.

use std::io::{self, BufRead, BufReader, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

use anyhow::{Context, ensure};
use kab_evidence::clock::Mono;

/// Twice the longest pause before kab restarts a crashed process.
pub const READY_TIMEOUT: Duration = Duration::from_secs(60);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// Returns the last error if no list succeeds within `timeout`.
pub fn await_serving(gateway: SocketAddr, timeout: Duration) -> anyhow::Result<()> {
    let start = Mono::now();
    let mut listed = list(gateway);
    if listed.is_err() {
        anstream::eprintln!("waiting up to {} s until the gateway serves", timeout.as_secs());
    }
    while listed.is_err() && Mono::now().since(start) < timeout {
        std::thread::sleep(POLL_INTERVAL);
        listed = list(gateway);
    }
    listed
}

fn list(gateway: SocketAddr) -> anyhow::Result<()> {
    let line = status_line(gateway).context("kab cannot connect to its gateway")?;
    let status = line
        .split(' ')
        .nth(1)
        .context("kab cannot connect to its gateway: the connection was closed")?;
    ensure!(status == "200", "its gateway returns {status} for a list of Todos");
    Ok(())
}

fn status_line(gateway: SocketAddr) -> io::Result<String> {
    let mut stream = TcpStream::connect_timeout(&gateway, REQUEST_TIMEOUT)?;
    stream.set_read_timeout(Some(REQUEST_TIMEOUT))?;
    let request =
        format!("GET /api/todo?limit=1 HTTP/1.1\r\nHost: {gateway}\r\nConnection: close\r\n\r\n");
    stream.write_all(request.as_bytes())?;
    let mut line = String::new();
    BufReader::new(stream).read_line(&mut line)?;
    Ok(line)
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;

    use super::*;

    const UNAVAILABLE: &str = "HTTP/1.1 503 Service Unavailable\r\n\r\n";

    fn gateway(responses: &'static [&str]) -> SocketAddr {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        std::thread::spawn(move || {
            for response in responses {
                let (mut stream, _) = listener.accept().unwrap();
                BufReader::new(&stream).lines().map(Result::unwrap).find(String::is_empty);
                stream.write_all(response.as_bytes()).unwrap();
            }
        });
        address
    }

    #[test]
    fn only_a_successful_list_shows_that_the_gateway_serves() {
        await_serving(gateway(&["", UNAVAILABLE, "HTTP/1.1 200 OK\r\n\r\n"]), READY_TIMEOUT)
            .unwrap();
        for (responses, reason) in [(&[""], "cannot connect"), (&[UNAVAILABLE], "returns 503")] {
            let error = await_serving(gateway(responses), Duration::ZERO).unwrap_err();
            assert!(error.to_string().contains(reason), "{error}");
        }
    }
}
