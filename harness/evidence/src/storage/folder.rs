//! The layout of a run folder. Writers and readers get all paths from here.
//!
//! ```text
//! record.json        the run record, replaced atomically
//! scenario.yaml      a copy of the scenario
//! original.txt       the path of the user's scenario, if the copy lacks its credentials
//! events.jsonl       steps, process starts and exits, faults, warnings
//! report.{html,md,json}
//! .lock              held by the kab that writes to the folder
//! set-aside/CELL-N/  evidence of an incomplete cell that ran again
//! cells/CELL/
//!   ops.jsonl        the operation log; ops-N.jsonl for each of several workers
//!   series.jsonl     sampled metrics
//!   store.jsonl      the final content of the store
//!   attempts.jsonl   single requests and their results
//!   contend.jsonl    concurrent updates of shared counters
//!   counters.jsonl   the final values of these counters
//!   transfers.jsonl  the state of two accounts after a client was killed
//!   history-*.jsonl  the requests and responses of each `history` step
//!   applied.jsonl    the objects of `apply` steps
//!   access.jsonl     the requests of `access` steps
//!   boundaries.jsonl the sizes that `boundary` steps tried
//!   canary.jsonl     where `scanFiles` steps found their text
//!   sql.jsonl        SQL statements and their results
//!   STEP-role.yaml   the smallest role for the requests that an `audit` step counted
//!   STEP.db          a snapshot of etcd
//!   STEP-N.json      the configuration of a client of a `transfer` step
//!   spans/*.jsonl    spans, one file per process
//!   watch/*.jsonl    watch events, one file per group of watchers
//!   logs/*.log       the output of each process
//! ```

use std::collections::BTreeMap;
use std::fs;
use std::io::{self, ErrorKind, Read, Write};
use std::path::{Path, PathBuf};

use crate::record::{RunRecord, SCHEMA_VERSION, SchemaVersion};
use crate::rounds::RoundsFolder;

/// The folder of one run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RunFolder(PathBuf);

/// The folder of one cell of a run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CellFolder(PathBuf);

/// An error while creating, reading or writing a run folder.
#[derive(Debug, thiserror::Error)]
pub enum FolderError {
    #[error("{action} {} failed: {source}", path.display())]
    Io { action: &'static str, path: PathBuf, source: io::Error },
    #[error("{} already contains a run; use another folder with --out, or delete this one first", .0.display())]
    Occupied(PathBuf),
    #[error("another kab process uses {}; wait until it has ended, or stop it", .0.display())]
    Busy(PathBuf),
    #[error("{} is not a run folder: it has no record.json; `kab run` prints the folder in its \
             last line", .0.display())]
    NotARun(PathBuf),
    #[error("a newer kab wrote {} (record version {found}; this kab supports up to \
             {SCHEMA_VERSION}); use that version or a later one", path.display())]
    Newer { path: PathBuf, found: SchemaVersion },
    #[error("{} is not a run record: {source}", path.display())]
    Malformed { path: PathBuf, source: serde_json::Error },
}

impl RunFolder {
    /// Creates a run folder at `path`, which may exist but must not contain a run. Take the
    /// [lock](crate::lock::RunLock) before writing to it.
    pub fn create(path: &Path) -> Result<Self, FolderError> {
        fs::create_dir_all(path).map_err(io_error("creating the run folder", path))?;
        let path = path.canonicalize().map_err(io_error("finding", path))?;
        if path.join("record.json").exists() || RoundsFolder::exists(&path) {
            return Err(FolderError::Occupied(path));
        }
        Ok(Self(path))
    }

    /// Opens an existing run folder.
    pub fn open(path: &Path) -> Result<Self, FolderError> {
        let record = path.join("record.json");
        match fs::metadata(&record).map_err(|error| (error.kind(), error)) {
            Ok(file) if file.is_file() => {
                Ok(Self(path.canonicalize().map_err(io_error("finding", path))?))
            }
            Err((kind, error))
                if ![ErrorKind::NotFound, ErrorKind::NotADirectory].contains(&kind) =>
            {
                Err(io_error("reading", &record)(error))
            }
            _ => Err(FolderError::NotARun(path.to_owned())),
        }
    }

    pub fn path(&self) -> &Path {
        &self.0
    }

    pub fn record_path(&self) -> PathBuf {
        self.0.join("record.json")
    }

    pub fn scenario_path(&self) -> PathBuf {
        self.0.join("scenario.yaml")
    }

    pub fn original_path(&self) -> PathBuf {
        self.0.join("original.txt")
    }

    pub fn events_path(&self) -> PathBuf {
        self.0.join("events.jsonl")
    }

    /// The report in the format named by `extension`.
    pub fn report_path(&self, extension: &str) -> PathBuf {
        self.0.join(format!("report.{extension}"))
    }

    pub fn cell(&self, id: &str) -> CellFolder {
        CellFolder(self.0.join("cells").join(id))
    }

    /// Moves the evidence of cell `id` to `set-aside/`, where it is not evaluated. Returns the new
    /// relative path, or `None` if the cell has no evidence.
    pub fn set_aside(&self, id: &str) -> Result<Option<String>, FolderError> {
        let from = self.cell(id).0;
        if !from.exists() {
            return Ok(None);
        }
        let aside = self.0.join("set-aside");
        fs::create_dir_all(&aside).map_err(io_error("making", &aside))?;
        let names = (1..).map(|n: u64| format!("{id}-{n}"));
        let free = names.into_iter().find(|name| !aside.join(name).exists()).unwrap_or_default();
        let to = aside.join(&free);
        fs::rename(&from, &to).map_err(io_error("moving old files of", &from))?;
        Ok(Some(format!("set-aside/{free}")))
    }

    /// Replaces the run record atomically.
    pub fn write_record(&self, record: &RunRecord) -> Result<(), FolderError> {
        write_json(&self.record_path(), record)
    }

    /// Reads the run record of this or an older format.
    pub fn read_record(&self) -> Result<RunRecord, FolderError> {
        #[derive(serde::Deserialize)]
        #[serde(rename_all = "camelCase")]
        struct Version {
            schema_version: SchemaVersion,
        }
        let path = self.record_path();
        let text = fs::read(&path).map_err(io_error("reading", &path))?;
        let malformed = |source| FolderError::Malformed { path: path.clone(), source };
        let found = serde_json::from_slice::<Version>(&text).map_err(malformed)?.schema_version;
        if found > SCHEMA_VERSION {
            return Err(FolderError::Newer { path, found });
        }
        serde_json::from_slice(&text).map_err(malformed)
    }
}

impl CellFolder {
    /// For the logs and spans of a system that belongs to no run.
    pub fn at(path: &Path) -> Self {
        Self(path.to_owned())
    }

    pub fn path(&self) -> &Path {
        &self.0
    }

    pub fn ops_path(&self) -> PathBuf {
        self.0.join("ops.jsonl")
    }

    /// The operation log of one probe or worker.
    pub fn ops_part_path(&self, part: &str) -> PathBuf {
        self.0.join(format!("ops-{part}.jsonl"))
    }

    pub fn series_path(&self) -> PathBuf {
        self.0.join("series.jsonl")
    }

    pub fn store_path(&self) -> PathBuf {
        self.0.join("store.jsonl")
    }

    pub fn attempts_path(&self) -> PathBuf {
        self.0.join("attempts.jsonl")
    }

    pub fn contend_path(&self) -> PathBuf {
        self.0.join("contend.jsonl")
    }

    pub fn counters_path(&self) -> PathBuf {
        self.0.join("counters.jsonl")
    }

    pub fn transfers_path(&self) -> PathBuf {
        self.0.join("transfers.jsonl")
    }

    pub fn history_path(&self, step: &str) -> PathBuf {
        self.0.join(format!("history-{step}.jsonl"))
    }

    pub fn applied_path(&self) -> PathBuf {
        self.0.join("applied.jsonl")
    }

    pub fn access_path(&self) -> PathBuf {
        self.0.join("access.jsonl")
    }

    pub fn boundaries_path(&self) -> PathBuf {
        self.0.join("boundaries.jsonl")
    }

    pub fn scan_matches_path(&self) -> PathBuf {
        self.0.join("canary.jsonl")
    }

    pub fn sql_path(&self) -> PathBuf {
        self.0.join("sql.jsonl")
    }

    pub fn role_path(&self, step: &str) -> PathBuf {
        self.0.join(format!("{step}-role.yaml"))
    }

    pub fn snapshot_path(&self, step: &str) -> PathBuf {
        self.0.join(format!("{step}.db"))
    }

    pub fn client_config_path(&self, step: &str, client: u32) -> PathBuf {
        self.0.join(format!("{step}-{client}.json"))
    }

    pub fn spans_dir(&self) -> PathBuf {
        self.0.join("spans")
    }

    pub fn watch_dir(&self) -> PathBuf {
        self.0.join("watch")
    }

    pub fn logs_dir(&self) -> PathBuf {
        self.0.join("logs")
    }

    pub fn log_path(&self, process: &str) -> PathBuf {
        self.logs_dir().join(format!("{process}.log"))
    }

    /// Counts the lines of each evidence file, by relative path. The counts are recorded when a
    /// cell ends, so that lost lines can be detected later.
    pub fn inventory(&self) -> Result<BTreeMap<String, u64>, FolderError> {
        let mut lines = BTreeMap::new();
        for dir in [self.0.clone(), self.spans_dir(), self.watch_dir()] {
            let entries = match fs::read_dir(&dir) {
                Err(e) if e.kind() == io::ErrorKind::NotFound => continue,
                entries => entries.map_err(io_error("listing", &dir))?,
            };
            for path in entries.flatten().map(|entry| entry.path()) {
                if path.extension().is_some_and(|extension| extension == "jsonl") {
                    let count = count_lines(&path).map_err(io_error("reading", &path))?;
                    let name = path.strip_prefix(&self.0).unwrap_or(&path);
                    lines.insert(name.display().to_string(), count);
                }
            }
        }
        Ok(lines)
    }
}

fn count_lines(path: &Path) -> io::Result<u64> {
    let mut file = fs::File::open(path)?;
    let mut buffer = vec![0; 256 * 1024];
    let mut lines = 0;
    loop {
        let read = file.read(&mut buffer)?;
        if read == 0 {
            return Ok(lines);
        }
        lines += buffer[..read].iter().map(|&byte| u64::from(byte == b'\n')).sum::<u64>();
    }
}

/// Replaces the file at `path` atomically with `value` as indented JSON.
pub(crate) fn write_json(path: &Path, value: &impl serde::Serialize) -> Result<(), FolderError> {
    let mut text = serde_json::to_vec_pretty(value)
        .map_err(|source| FolderError::Malformed { path: path.to_owned(), source })?;
    text.push(b'\n');
    replace(path, &text)
}

/// Replaces the file at `path` atomically, through a temporary file.
pub fn replace(path: &Path, content: &[u8]) -> Result<(), FolderError> {
    let temporary = path.with_extension("tmp");
    let mut file = fs::File::create(&temporary).map_err(io_error("making", &temporary))?;
    let written = file.write_all(content).and_then(|()| file.sync_all());
    if let Err(error) = written {
        // Free the space: the disk may be full.
        let _ = fs::remove_file(&temporary);
        return Err(io_error("writing", path)(error));
    }
    fs::rename(&temporary, path).map_err(io_error("replacing", path))
}

/// Returns a function for `map_err` that adds the path and the `action`, such as "reading".
pub(crate) fn io_error(action: &'static str, path: &Path) -> impl FnOnce(io::Error) -> FolderError {
    let path = path.to_owned();
    move |source| FolderError::Io { action, path, source }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn set_aside_never_overwrites() {
        let dir = tempfile::tempdir().unwrap();
        let folder = RunFolder::create(dir.path()).unwrap();
        assert_eq!(folder.set_aside("naive").unwrap(), None);
        for n in 1..=2 {
            fs::create_dir_all(folder.cell("naive").path()).unwrap();
            fs::write(folder.cell("naive").ops_path(), format!("{n}\n")).unwrap();
            let place = folder.set_aside("naive").unwrap().unwrap();
            assert_eq!(place, format!("set-aside/naive-{n}"));
            let kept = fs::read_to_string(folder.path().join(place).join("ops.jsonl")).unwrap();
            assert_eq!(kept, format!("{n}\n"));
            assert!(!folder.cell("naive").path().exists());
        }
    }

    #[test]
    fn failed_replace_keeps_old_file() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("report.md");
        replace(&path, b"old").unwrap();
        // Writing to it fails as on a full disk.
        std::os::unix::fs::symlink("/dev/full", path.with_extension("tmp")).unwrap();
        let error = replace(&path, b"new").unwrap_err().to_string();
        assert!(error.contains("report.md") && error.contains("No space"), "{error}");
        assert_eq!(fs::read(&path).unwrap(), b"old");
        assert_eq!(fs::read_dir(dir.path()).unwrap().count(), 1);
    }
}
