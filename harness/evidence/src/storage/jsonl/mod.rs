//! Reads and writes append-only JSON Lines files, the format of all raw evidence. Other tools can
//! read them, and a killed writer damages at most the last line.

mod writer;

use std::fs::File;
use std::io::{self, BufRead, BufReader};
use std::path::{Path, PathBuf};

use serde::de::DeserializeOwned;

pub use writer::{Health, JsonlWriter};

/// A file of JSON lines could not be written or read.
#[derive(Debug, thiserror::Error)]
pub enum JsonlError {
    #[error("{action} {} failed: {source}", path.display())]
    Io { action: &'static str, path: PathBuf, source: io::Error },
    #[error("cannot read line {line} of {}: {source}", path.display())]
    Line { path: PathBuf, line: usize, source: serde_json::Error },
    #[error(
        "{lines} lines are missing in {}: the disk was too slow, with {waiting} MiB waiting; write \
         to a faster disk (--out), or reduce the rate",
        path.display()
    )]
    Lost { path: PathBuf, lines: u64, waiting: usize },
}

/// Removes a truncated last line, so that appending can resume. Returns true if there was one. A
/// missing file is not an error.
pub fn remove_partial_line(path: &Path) -> Result<bool, JsonlError> {
    let fail = |action| move |source| JsonlError::Io { action, path: path.to_owned(), source };
    let text = match std::fs::read(path) {
        Ok(text) => text,
        Err(e) if e.kind() == io::ErrorKind::NotFound => return Ok(false),
        Err(e) => return Err(fail("reading")(e)),
    };
    let complete_len = memchr::memrchr(b'\n', &text).map_or(0, |end| end + 1);
    if complete_len == text.len() {
        return Ok(false);
    }
    let file = File::options().write(true).open(path).map_err(fail("opening"))?;
    file.set_len(complete_len as u64).map_err(fail("mending"))?;
    Ok(true)
}

/// The content of a JSON Lines file.
#[derive(Debug)]
pub struct Lines<T> {
    /// The values, in file order.
    pub values: Vec<T>,
    /// Whether the last line was incomplete, as happens when a writer is killed.
    pub truncated: bool,
}

/// Reads all lines of `path`. A missing file counts as empty. A truncated last line is skipped and
/// reported.
pub fn read<T: DeserializeOwned>(path: &Path) -> Result<Lines<T>, JsonlError> {
    let mut lines = Lines { values: Vec::new(), truncated: false };
    lines.truncated = for_each(path, |value| lines.values.push(value))?;
    Ok(lines)
}

/// Like [`read`], but streams the values to `each`. Returns true if the last line is truncated.
pub fn for_each<T: DeserializeOwned>(
    path: &Path,
    mut each: impl FnMut(T),
) -> Result<bool, JsonlError> {
    let fail = |action| move |source| JsonlError::Io { action, path: path.to_owned(), source };
    let file = match File::open(path) {
        Ok(file) => file,
        Err(e) if e.kind() == io::ErrorKind::NotFound => return Ok(false),
        Err(e) => return Err(fail("opening")(e)),
    };
    let mut reader = BufReader::with_capacity(256 * 1024, file);
    let mut line = Vec::with_capacity(512);
    for number in 1.. {
        line.clear();
        if reader.read_until(b'\n', &mut line).map_err(fail("reading"))? == 0 {
            break;
        }
        match serde_json::from_slice(&line) {
            Ok(value) => each(value),
            Err(_) if line.last() != Some(&b'\n') => return Ok(true),
            Err(source) => {
                return Err(JsonlError::Line { path: path.to_owned(), line: number, source });
            }
        }
    }
    Ok(false)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn skips_and_reports_truncated_line() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("a.jsonl");
        std::fs::write(&path, b"{\"a\":1}\n{\"a\":").unwrap();
        let lines = read::<serde_json::Value>(&path).unwrap();
        assert_eq!(lines.values.len(), 1);
        assert!(lines.truncated);
    }

    #[test]
    fn appends_after_removing_partial_line() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("a.jsonl");
        assert!(!remove_partial_line(&path).unwrap());
        std::fs::write(&path, b"1\n2\n3").unwrap();
        assert!(remove_partial_line(&path).unwrap());
        assert!(!remove_partial_line(&path).unwrap());
        let writer = JsonlWriter::append_to(&path).unwrap();
        writer.append(4u32);
        writer.finish().unwrap();
        assert_eq!(read::<u32>(&path).unwrap().values, [1, 2, 4]);
    }

    #[test]
    fn reports_number_of_malformed_line() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("a.jsonl");
        std::fs::write(&path, b"1\nx\n2\n").unwrap();
        let error = read::<u32>(&path).unwrap_err().to_string();
        assert!(error.contains("line 2 of") && error.contains("a.jsonl"), "{error}");
    }

    #[test]
    fn a_missing_file_has_no_lines() {
        assert!(read::<u32>(Path::new("/nonexistent/a")).unwrap().values.is_empty());
    }
}
