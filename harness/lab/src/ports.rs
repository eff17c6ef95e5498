//! Finds free loopback ports for child processes.
//!
//! Another process can take a port between the check and the child's bind, so callers must retry.
//! To make that rare, ports are chosen at random below the ephemeral range, which the API server's
//! many outgoing connections use.

use std::collections::HashSet;
use std::fs;
use std::io;
use std::net::{Ipv4Addr, TcpListener};

use rustix::net::{Shutdown, shutdown};

/// Lower ports often belong to well-known services.
const LOWEST: u16 = 10_000;

/// Linux's default lower end of the ephemeral range.
const EPHEMERAL: u16 = 32_768;

const MAX_ATTEMPTS: usize = 500;

/// Returns `count` distinct ports that are currently free.
pub(crate) fn free(count: usize) -> io::Result<Vec<u16>> {
    let highest = ephemeral_start().max(LOWEST + 1_000);
    let mut ports = HashSet::new();
    // Keep them bound during the search, so that another lab cannot pick them.
    let mut bound = Vec::new();
    for _ in 0..MAX_ATTEMPTS {
        let port = rand::random_range(LOWEST..highest);
        if let Ok(listener) = TcpListener::bind((Ipv4Addr::LOCALHOST, port))
            && ports.insert(port)
        {
            bound.push((port, listener));
        }
        if bound.len() == count {
            return bound
                .into_iter()
                .map(|(port, listener)| release(&listener).and(Ok(port)))
                .collect();
        }
    }
    let text =
        format!("too few of {MAX_ATTEMPTS} tested ports from {LOWEST} to {highest} are free");
    Err(io::Error::new(io::ErrorKind::AddrInUse, text))
}

/// Closing is not enough: a child that another thread is spawning has a copy of the socket until its `exec`.
fn release(listener: &TcpListener) -> io::Result<()> {
    Ok(shutdown(listener, Shutdown::Both)?)
}

fn ephemeral_start() -> u16 {
    fs::read_to_string("/proc/sys/net/ipv4/ip_local_port_range")
        .ok()
        .and_then(|range| range.split_whitespace().next()?.parse().ok())
        .unwrap_or(EPHEMERAL)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ports_are_different_and_can_be_bound() {
        let ports = free(8).unwrap();
        let bound: Vec<_> =
            ports.iter().map(|&port| TcpListener::bind((Ipv4Addr::LOCALHOST, port))).collect();
        assert_eq!(bound.iter().filter(|bound| bound.is_ok()).count(), 8);
    }

    #[test]
    fn a_released_port_is_free_while_a_copy_of_its_socket_is_open() {
        let address = (Ipv4Addr::LOCALHOST, free(1).unwrap()[0]);
        let listener = TcpListener::bind(address).unwrap();
        assert!(TcpListener::bind(address).is_err());
        release(&listener).unwrap();
        TcpListener::bind(address).unwrap();
    }
}
