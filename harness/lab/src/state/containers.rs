//! Tracks a lab's containers, volumes and networks for cleanup.
//!
//! They outlive the process that created them. So their owner label is written to the lab's folder
//! first, and they are removed before that folder is.

use std::fs;
use std::io::Write;
use std::path::Path;

use super::{LabDir, StateError, failed};
use crate::engine::{Engine, EngineKind};

/// A file in the lab's folder, with lines of the form `ENGINE OWNER`.
const CONTAINERS_FILE: &str = "containers";

/// Required in owner names, so that a corrupt file cannot cause other containers to be removed.
const PREFIX: &str = "kab-";

impl LabDir {
    /// Registers the containers of `owner` for removal with the lab. This must succeed before any
    /// are created.
    pub fn register_containers(&self, engine: &Engine, owner: &str) -> Result<(), StateError> {
        let list = self.path.join(CONTAINERS_FILE);
        fs::OpenOptions::new()
            .create(true)
            .append(true)
            .open(&list)
            .and_then(|mut file| writeln!(file, "{} {owner}", engine.kind()))
            .map_err(failed("writing", &list))
    }
}

/// Removes the containers that are registered in the folder `lab`.
pub(super) fn remove(lab: &Path) -> Result<(), StateError> {
    let list = fs::read_to_string(lab.join(CONTAINERS_FILE)).unwrap_or_default();
    for (kind, owner) in list.lines().filter_map(|line| line.split_once(' ')) {
        if let (Ok(kind), true) = (kind.parse::<EngineKind>(), owner.starts_with(PREFIX)) {
            let removed = Engine::of(kind).remove_all_of(owner);
            removed.map_err(|source| StateError::Containers { path: lab.to_owned(), source })?;
        }
    }
    Ok(())
}
