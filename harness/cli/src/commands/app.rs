//! `kab app`: runs one process of the system under test, or the null server that kab uses to calibrate and
//! benchmark itself.

use std::path::Path;

use super::block_on;
use crate::exit::{Exit, Failure, OrExit};

/// Runs the process `name`, such as `gateway` or `null`, with the JSON file `config`.
pub fn run(name: &str, config: &Path) -> Result<Exit, Failure> {
    if name == "null" {
        kab_calibrate::server::run(config).or_exit(Exit::Environment)?;
        return Ok(Exit::AsExpected);
    }
    block_on(async { kab_backend::app::run(name, config).await.or_exit(Exit::Environment) })?;
    Ok(Exit::AsExpected)
}
