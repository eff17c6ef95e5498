//! Limits the size of a kept system's logs and spans. The processes append to their open files, so kab empties the
//! files in place.

use std::fs::{self, File};
use std::io::{self, Read, Seek, SeekFrom};
use std::path::{Path, PathBuf};

use kab_evidence::folder::CellFolder;
use kab_lab::kind::Kind;
use tokio::task::block_in_place;

/// The limit for all logs together, and that for all spans and watch logs.
const MAX_BYTES: u64 = 50_000_000;

/// How much of an emptied log remains in `NAME.1`.
const KEPT_BYTES: u64 = 1_000_000;

pub fn limit(folder: &CellFolder, kind: Option<&Kind>) -> io::Result<()> {
    for log in excess(files_below(&folder.logs_dir())) {
        // On a full disk the copy fails, and it is then all the more important to empty the log.
        let copied = copy_end(&log);
        File::create(&log).and(copied)?;
    }
    for file in
        excess([files_below(&folder.spans_dir()), files_below(&folder.watch_dir())].concat())
    {
        match kind {
            Some(kind) => empty_on_node(&file, kind)?,
            None => drop(File::create(&file)?),
        }
    }
    Ok(())
}

/// Returns the size and the path of each file.
fn files_below(folder: &Path) -> Vec<(u64, PathBuf)> {
    let mut files = Vec::new();
    for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
        match entry.metadata() {
            Ok(metadata) if metadata.is_dir() => files.extend(files_below(&entry.path())),
            Ok(metadata) if metadata.is_file() => files.push((metadata.len(), entry.path())),
            _ => {}
        }
    }
    files
}

/// Returns the largest files, without which the others are within the limit.
fn excess(mut files: Vec<(u64, PathBuf)>) -> Vec<PathBuf> {
    files.sort();
    let mut total = 0;
    files.retain(|(bytes, _)| {
        total += bytes;
        total > MAX_BYTES
    });
    files.into_iter().map(|(_, path)| path).collect()
}

/// Copies nothing from a small file, because that would free no space.
fn copy_end(log: &Path) -> io::Result<()> {
    let mut file = File::open(log)?;
    let bytes = file.metadata()?.len();
    if bytes > KEPT_BYTES {
        file.seek(SeekFrom::Start(bytes - KEPT_BYTES))?;
        io::copy(&mut file.take(KEPT_BYTES), &mut File::create(log.with_added_extension("1"))?)?;
    }
    Ok(())
}

/// The files of pods belong to root, and kab may run as another user.
fn empty_on_node(file: &Path, kind: &Kind) -> io::Result<()> {
    let relative = file.strip_prefix(kind.evidence()).map_err(io::Error::other)?;
    let path = kind.evidence_on_nodes().join(relative).display().to_string();
    let command = ["exec", &kind.nodes()[0].name, "truncate", "--size=0", &path];
    block_in_place(|| kind.engine().run(command)).map(drop).map_err(io::Error::other)
}
