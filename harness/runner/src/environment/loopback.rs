//! Detects a network in which a closed port of 127.0.0.1 does not refuse connections, as WSL2's mirrored one.

use std::io::ErrorKind;
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::sync::LazyLock;
use std::time::Duration;

/// The kernel refuses a connection within the call, however busy the machine is.
const TIMEOUT: Duration = Duration::from_millis(500);

pub fn warning() -> Option<&'static str> {
    static HANGS: LazyLock<bool> = LazyLock::new(|| closed_port().is_some_and(hangs));
    HANGS.then_some(
        "on this machine, a connection to a closed port hangs instead of failing, so more requests fail after a \
         crash than elsewhere; in WSL2, set `networkingMode=nat` in .wslconfig",
    )
}

fn closed_port() -> Option<SocketAddr> {
    TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).ok()?.local_addr().ok()
}

fn hangs(address: SocketAddr) -> bool {
    TcpStream::connect_timeout(&address, TIMEOUT)
        .is_err_and(|error| error.kind() == ErrorKind::TimedOut)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn only_a_port_without_any_response_hangs() {
        let socket = tokio::net::TcpSocket::new_v4().unwrap();
        socket.bind((Ipv4Addr::LOCALHOST, 0).into()).unwrap();
        let address = socket.local_addr().unwrap();
        let _listener = socket.listen(1).unwrap();
        assert!(!hangs(address));
        // With a full backlog, the kernel drops the packets.
        assert!((0..10).any(|_| hangs(address)));
    }
}
