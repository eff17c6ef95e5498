//! Containers on this machine: the nodes of kind, k3s, PostgreSQL and nats-server.
//!
//! Nothing here needs root. kab connects to a container's own address, because a published port
//! can put the engine's proxy into every measured request.

mod api;
mod error;
mod identity;
mod request;
mod signal;
mod start;

use std::net::IpAddr;

use crate::engine::Engine;
use crate::process::ProcessId;

pub use error::ContainerError;
pub use request::Request;
pub(crate) use request::{DATA, Server};
pub use signal::Action;
pub use start::Starter;

/// A container whose processes are proven to run on this machine.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Container {
    /// For a node of kind, this is also its name in Kubernetes.
    pub name: String,
    /// Its address in the engine's network.
    pub address: IpAddr,
    /// Its first process, as the host sees it.
    pub init: ProcessId,
    pub(crate) engine: Engine,
}

/// Selects the address of a container that has both kinds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Prefer {
    Ipv4,
    Ipv6,
}

/// An `inspect` template: the ID, the PID, then `IPV4,IPV6` for each network.
const FORMAT: &str = "{{.Id}} {{.State.Pid}}{{range .NetworkSettings.Networks}} \
                      {{.IPAddress}},{{.GlobalIPv6Address}}{{end}}";

impl Container {
    /// Looks up the running container `name`.
    pub(crate) fn find(
        engine: &Engine,
        name: &str,
        prefer: Prefer,
    ) -> Result<Self, ContainerError> {
        let output = engine.inspect(name, FORMAT)?;
        let name = name.to_owned();
        let Some((id, pid, address)) = parse(&output, prefer) else {
            return Err(ContainerError::NoAddress(name));
        };
        match identity::init_of(id, pid) {
            Some(init) => Ok(Self { name, address, init, engine: engine.clone() }),
            None => Err(ContainerError::NotLocal(name)),
        }
    }
}

/// Parses output in [`FORMAT`].
fn parse(output: &str, prefer: Prefer) -> Option<(&str, u32, IpAddr)> {
    let mut words = output.split_whitespace();
    let (id, pid) = (words.next()?, words.next()?.parse().ok()?);
    let address = words.find_map(|network| {
        let (ipv4, ipv6) = network.split_once(',')?;
        let (first, second) = if prefer == Prefer::Ipv6 { (ipv6, ipv4) } else { (ipv4, ipv6) };
        first.parse().or_else(|_| second.parse()).ok()
    });
    Some((id, pid, address?))
}

/// Returns a sentence to append to the test conditions, if kab cannot measure everything.
pub fn measurement_limits() -> &'static str {
    match rustix::process::geteuid().is_root() {
        true => "",
        false => " kab ran without root, so the disk writes of containers are unavailable.",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn selects_the_preferred_address() {
        let found = |address: &str| Some(("c0ffee", 4711, address.parse().unwrap()));
        let (ipv4, ipv6) = (found("172.19.0.2"), found("fd00:1::2"));
        let both = "c0ffee 4711 172.19.0.2,fd00:1::2\n";
        assert_eq!(parse(both, Prefer::Ipv4), ipv4);
        assert_eq!(parse(both, Prefer::Ipv6), ipv6);
        assert_eq!(parse("c0ffee 4711 ,fd00:1::2\n", Prefer::Ipv4), ipv6);
        // The first network has no address.
        assert_eq!(parse("c0ffee 4711 , 172.19.0.2,", Prefer::Ipv4), ipv4);
        assert_eq!(parse("c0ffee 0\n", Prefer::Ipv4), None);
    }
}
