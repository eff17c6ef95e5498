//! Recognises engines with which kab cannot work: it must reach the containers at their own
//! addresses, and see their processes.

use std::net::{Ipv4Addr, UdpSocket};

use serde_json::Value;

use super::{Engine, EngineKind};

/// Runs kab beside an engine in a virtual machine. docs/installation.md has the same command.
const IN_THE_VM: &str = "docker run --rm --pid=host --network=host \
    -v /var/run/docker.sock:/var/run/docker.sock -v /var/lib/kab:/var/lib/kab -v kab-cache:/cache \
    -v \"$PWD:$PWD\" -w \"$PWD\" kab run suite:quick --provider kind";

/// An engine responds, but kab cannot use it.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum Unfit {
    #[error(
        "{0} is rootless, so kab cannot connect to its containers; use an engine that runs as root \
         (for Docker, join the group `docker`; for Podman, run kab with sudo, or set CONTAINER_HOST to \
         root's socket), or the provider `local`"
    )]
    Rootless(EngineKind),
    #[error(
        "{0} runs in a virtual machine or on another host, so kab cannot connect to its containers; \
         use the provider `local`, or build kab's image (docs/installation.md) and run kab beside \
         the engine: {IN_THE_VM}"
    )]
    Elsewhere(EngineKind),
}

/// Checks `engine`, whose `info` command printed this JSON.
pub(super) fn check(engine: &Engine, info: &str) -> Result<(), Unfit> {
    let info = serde_json::from_str(info).unwrap_or_default();
    let kernel = rustix::system::uname().release().to_string_lossy().into_owned();
    check_facts(engine.kind, &info, &engine.bridge().unwrap_or_default(), &kernel)
}

/// Docker and nerdctl describe themselves in one format, and Podman in another.
fn check_facts(kind: EngineKind, info: &Value, bridge: &Value, kernel: &str) -> Result<(), Unfit> {
    let its_kernel = info["KernelVersion"].as_str().or(info["host"]["kernel"].as_str());
    if its_kernel.is_some_and(|its| its != kernel) {
        return Err(Unfit::Elsewhere(kind));
    }
    let mut options = info["SecurityOptions"].as_array().into_iter().flatten();
    if info["host"]["security"]["rootless"] == true || options.any(|one| one == "name=rootless") {
        return Err(Unfit::Rootless(kind));
    }
    // Docker Desktop shares its kernel with WSL 2. But only an engine in kab's own network
    // namespace has a bridge whose address kab can bind.
    match gateway(bridge).is_none_or(|address| UdpSocket::bind((address, 0)).is_ok()) {
        true => Ok(()),
        false => Err(Unfit::Elsewhere(kind)),
    }
}

/// After its very first start, Docker names only the subnet, and uses its first address.
fn gateway(bridge: &Value) -> Option<Ipv4Addr> {
    let address = |field: &str| {
        bridge["IPAM"]["Config"][0][field].as_str()?.split('/').next()?.parse::<Ipv4Addr>().ok()
    };
    address("Gateway").or_else(|| Some(Ipv4Addr::from_bits(address("Subnet")?.to_bits() + 1)))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_an_engine_with_root_on_this_machine_fits() {
        use EngineKind::{Docker, Podman};
        let bridge = |gateway| json!({ "IPAM": { "Config": [{ "Gateway": gateway }] } });
        let (here, there) = (bridge("127.0.0.1"), bridge("192.0.2.1"));
        let docker =
            |kernel, option| json!({ "KernelVersion": kernel, "SecurityOptions": [option] });
        let podman = |kernel, rootless| json!({ "host": { "kernel": kernel, "security": { "rootless": rootless } } });
        for (kind, info, bridge, expected) in [
            (Docker, docker("6.1", "name=seccomp"), &here, Ok(())),
            (Docker, docker("6.1", "name=rootless"), &there, Err(Unfit::Rootless(Docker))),
            (Docker, docker("6.9-linuxkit", "name=seccomp"), &here, Err(Unfit::Elsewhere(Docker))),
            (Docker, docker("6.1", "name=seccomp"), &there, Err(Unfit::Elsewhere(Docker))),
            (Podman, podman("6.1", false), &Value::Null, Ok(())),
            (Podman, podman("6.1", true), &Value::Null, Err(Unfit::Rootless(Podman))),
            (Podman, podman("6.9", false), &Value::Null, Err(Unfit::Elsewhere(Podman))),
        ] {
            assert_eq!(check_facts(kind, &info, bridge, "6.1"), expected, "{info}");
        }
    }

    #[test]
    fn the_manual_has_the_same_command() {
        let manual = include_str!("../../../../docs/installation.md").replace("\\\n", " ");
        assert!(manual.split_whitespace().collect::<Vec<_>>().join(" ").contains(IN_THE_VM));
    }
}
