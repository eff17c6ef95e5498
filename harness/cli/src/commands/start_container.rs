//! `kab start-container`: starts the container that another kab describes on stdin.

use kab_lab::container::Request;

use super::block_on;
use crate::exit::{Exit, Failure, OrExit};

pub fn run() -> Result<Exit, Failure> {
    let request: Request = serde_json::from_reader(std::io::stdin()).or_exit(Exit::Usage)?;
    block_on(async {
        request.start().await.map_err(anyhow::Error::msg).or_exit(Exit::Environment)
    })?;
    Ok(Exit::AsExpected)
}
