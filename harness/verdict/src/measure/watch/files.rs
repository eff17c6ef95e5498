//! First pass over the watch files: reads the watcher group and the distinct events. Receipts are
//! streamed in a second pass, because they may not fit in memory.
//!
//! A receipt is a line that says which watchers received which events, and when.

use std::collections::HashMap;
use std::io;
use std::path::{Path, PathBuf};

use kab_evidence::clock::Mono;
use kab_evidence::jsonl::{self, JsonlError};
use kab_evidence::watch::{ObjectChange, WatchGroup, WatchLine};

/// One file, without its receipts.
pub(super) struct WatchFile {
    pub path: PathBuf,
    /// The first line: who watched which collection.
    pub group: WatchGroup,
    /// Indexed by the event number that receipts refer to.
    pub events: Vec<ObjectChange>,
    /// When any watcher first received each event, by its number.
    pub first_receipts: HashMap<u32, Mono>,
    /// True if the last line is incomplete.
    pub truncated: bool,
}

/// Reads the watch files in `dir`, sorted by name. Skips files without a group line.
pub(super) fn read(dir: &Path) -> Result<Vec<WatchFile>, JsonlError> {
    let entries = match std::fs::read_dir(dir) {
        Ok(entries) => entries,
        Err(e) if e.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
        Err(source) => {
            return Err(JsonlError::Io { action: "listing", path: dir.to_owned(), source });
        }
    };
    let mut paths: Vec<PathBuf> =
        entries.filter_map(Result::ok).map(|entry| entry.path()).collect();
    paths.retain(|path| path.extension().is_some_and(|e| e == "jsonl"));
    paths.sort();
    let files = paths.into_iter().filter_map(|path| read_one(path).transpose());
    files.collect()
}

fn read_one(path: PathBuf) -> Result<Option<WatchFile>, JsonlError> {
    let (mut group, mut events) = (None, Vec::new());
    let mut first_receipts = HashMap::new();
    let truncated = jsonl::for_each(&path, |line| match line {
        WatchLine::Group(found) => group = Some(found),
        WatchLine::Event(event) => events.push(event),
        WatchLine::Got { at, e, .. } => {
            for event in e {
                first_receipts.entry(event).or_insert(at);
            }
        }
        _ => {}
    })?;
    // Events are normally numbered in file order.
    if events.iter().enumerate().any(|(n, event)| event.e as usize != n) {
        events.sort_by_key(|event| event.e);
    }
    Ok(group.map(|group| WatchFile { path, group, events, first_receipts, truncated }))
}
