//! `kab worker`: sends a share of a load. The coordinating kab controls it through stdin and stdout, or over TCP.

use std::net::SocketAddr;

use super::block_on;
use crate::exit::{Exit, Failure, OrExit};

/// Takes commands from the TCP address `connect`, from connections to the port `listen`, or else from stdin.
pub fn run(connect: Option<SocketAddr>, listen: Option<u16>) -> Result<Exit, Failure> {
    // TLS needs a crypto provider, and in a pod no other code has installed one.
    kab_cluster::client::install_tls_provider();
    block_on(async {
        match (connect, listen) {
            (Some(address), _) => kab_runner::run_pod_worker(address).await,
            (None, Some(port)) => kab_runner::run_worker_server(port).await,
            (None, None) => kab_runner::run_process_worker().await,
        }
        .or_exit(Exit::Environment)
    })?;
    Ok(Exit::AsExpected)
}
