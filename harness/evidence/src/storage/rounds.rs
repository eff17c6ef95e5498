//! The folder of a repeated run.
//!
//! ```text
//! rounds.json            what is repeated, and how often
//! scenario.yaml          a copy of the scenario
//! report.{html,md,json}  the report of all rounds
//! round-N/               an ordinary run
//! ```

use std::fs;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use crate::folder::{FolderError, io_error, replace, write_json};
use crate::lock::RunLock;
use crate::record::{RoundPlace, SchemaVersion};
use crate::suite::{SuiteEntry, SuiteFolder};

const FILE: &str = "rounds.json";

const VERSION: SchemaVersion = SchemaVersion(1);

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct RoundsRecord {
    schema_version: SchemaVersion,
    run: SuiteEntry,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RoundsFolder {
    path: PathBuf,
    /// What each round runs. The seed is that of the first round.
    pub entry: SuiteEntry,
}

impl RoundsFolder {
    /// Returns true if `path` contains a repeated run.
    pub fn exists(path: &Path) -> bool {
        path.join(FILE).is_file()
    }

    /// `path` may exist, but must not contain a suite or a run. `scenario` is the text without its credentials.
    pub fn create(path: &Path, entry: &SuiteEntry, scenario: &str) -> Result<Self, FolderError> {
        fs::create_dir_all(path).map_err(io_error("creating the run folder", path))?;
        if Self::exists(path) || SuiteFolder::exists(path) || path.join("record.json").exists() {
            return Err(FolderError::Occupied(path.to_owned()));
        }
        let path = path.canonicalize().map_err(io_error("finding", path))?;
        let folder = Self { path, entry: entry.clone() };
        replace(&folder.scenario_path(), scenario.as_bytes())?;
        let record = RoundsRecord { schema_version: VERSION, run: entry.clone() };
        write_json(&folder.path.join(FILE), &record)?;
        Ok(folder)
    }

    pub fn open(path: &Path) -> Result<Self, FolderError> {
        let file = path.join(FILE);
        let text = fs::read(&file).map_err(io_error("reading", &file))?;
        let record: RoundsRecord = serde_json::from_slice(&text)
            .map_err(|source| FolderError::Malformed { path: file.clone(), source })?;
        if record.schema_version > VERSION {
            return Err(FolderError::Newer { path: file, found: record.schema_version });
        }
        let path = path.canonicalize().map_err(io_error("finding", path))?;
        Ok(Self { path, entry: record.run })
    }

    /// Keeps another kab from starting a round beside this one's.
    pub fn lock(&self) -> Result<RunLock, FolderError> {
        RunLock::take_at(&self.path)
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    pub fn scenario_path(&self) -> PathBuf {
        self.path.join("scenario.yaml")
    }

    /// Returns each planned round with its folder, which need not exist yet.
    pub fn rounds(&self) -> impl Iterator<Item = (RoundPlace, PathBuf)> {
        let of = self.entry.repeat.unwrap_or(1);
        (1..=of).map(move |number| (RoundPlace { number, of }, self.path.join(round_name(number))))
    }
}

/// Returns the name of a round's folder.
pub fn round_name(number: u32) -> String {
    format!("round-{number}")
}
