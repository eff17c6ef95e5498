//! `kab worker`: sends a share of a load. The coordinating kab controls it through stdin and stdout, or over TCP.

use std::net::SocketAddr;

use tokio::io::{BufReader, stdin, stdout};

use super::block_on;
use crate::exit::{Exit, Failure, OrExit};

/// Takes commands from the TCP address `connect`, or from stdin if it is `None`.
pub fn run(connect: Option<SocketAddr>) -> Result<Exit, Failure> {
    // TLS needs a crypto provider, and in a pod no other code has installed one.
    kab_cluster::client::install_tls_provider();
    block_on(async {
        if let Some(address) = connect {
            return kab_runner::run_pod_worker(address).await.or_exit(Exit::Environment);
        }
        let input = BufReader::new(stdin());
        kab_runner::run_worker(input, stdout()).await.or_exit(Exit::Environment)
    })?;
    Ok(Exit::AsExpected)
}
