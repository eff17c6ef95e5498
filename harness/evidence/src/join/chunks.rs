//! Parses large JSONL files on several threads, and delivers the results in file order.
//!
//! Each file is split into chunks of equal size. A reader thread parses the lines that start in its
//! chunk. Only the chunks in progress are in memory.

use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::mpsc;
use std::thread;

use memchr::memchr;

use crate::jsonl::JsonlError;

/// Large enough to amortise a system call, small enough for the CPU cache.
const CHUNK_BYTES: u64 = 1 << 20;
/// The read size for finishing a line that crosses the end of its chunk.
const TAIL_READ_BYTES: usize = 16 << 10;
/// More readers would only wait for the collector.
const MAX_THREADS: usize = 8;

/// A byte range of one of the files.
#[derive(Debug, Clone, Copy)]
struct Chunk {
    file: usize,
    from: u64,
    to: u64,
}

/// The parsed content of a chunk, and whether its last line is truncated.
type ChunkResult<P> = Result<(P, bool), ChunkError>;

enum ChunkError {
    Io(io::Error),
    /// The line at this byte offset is malformed.
    Line(u64, serde_json::Error),
}

/// Parses all lines of `files` in parallel. `line` adds one line to the accumulator `P` of its
/// chunk. `collect` receives each accumulator with its file's index, in file order.
///
/// Returns the files whose last line is truncated, as happens when a writer is killed.
///
/// # Errors
/// If a file cannot be read, or a complete line is malformed.
pub(super) fn read_in_order<P: Default + Send>(
    files: &[PathBuf],
    line: impl Fn(&mut P, &[u8]) -> Result<(), serde_json::Error> + Sync,
    mut collect: impl FnMut(usize, P),
) -> Result<Vec<PathBuf>, JsonlError> {
    let mut chunks = Vec::new();
    for (file, path) in files.iter().enumerate() {
        let size = std::fs::metadata(path).map_err(io_error("opening", path))?.len();
        let starts = (0..size.div_ceil(CHUNK_BYTES)).map(|n| n * CHUNK_BYTES);
        chunks.extend(starts.map(|from| Chunk { file, from, to: size.min(from + CHUNK_BYTES) }));
    }
    let threads = thread::available_parallelism().map_or(1, usize::from).min(MAX_THREADS);
    let (next, aborted) = (AtomicUsize::new(0), AtomicBool::new(false));
    let mut truncated_files = Vec::new();
    thread::scope(|scope| {
        // Bounded, so that readers cannot outrun the collector.
        let (send, outcomes) = mpsc::sync_channel(2 * threads);
        for _ in 0..threads {
            let (send, chunks, line, next, aborted) =
                (send.clone(), &chunks, &line, &next, &aborted);
            scope.spawn(move || {
                let mut buffer = Vec::new();
                while !aborted.load(Ordering::Relaxed) {
                    let number = next.fetch_add(1, Ordering::Relaxed);
                    let Some(chunk) = chunks.get(number) else { break };
                    let outcome = read_chunk(&files[chunk.file], *chunk, &mut buffer, line);
                    if send.send((number, outcome)).is_err() {
                        break;
                    }
                }
            });
        }
        drop(send);
        let mut out_of_order: BTreeMap<usize, ChunkResult<P>> = BTreeMap::new();
        let mut expected = 0;
        for (number, outcome) in outcomes {
            out_of_order.insert(number, outcome);
            while let Some(outcome) = out_of_order.remove(&expected) {
                let chunk = chunks[expected];
                expected += 1;
                match outcome {
                    Ok((parsed, truncated)) => {
                        collect(chunk.file, parsed);
                        truncated_files.extend(truncated.then(|| files[chunk.file].clone()));
                    }
                    Err(error) => {
                        // Returning also drops the receiver, which unblocks all readers.
                        aborted.store(true, Ordering::Relaxed);
                        return Err(to_jsonl_error(&files[chunk.file], error));
                    }
                }
            }
        }
        Ok(())
    })?;
    Ok(truncated_files)
}

/// Reads the lines that begin in `chunk`.
fn read_chunk<P: Default>(
    path: &Path,
    chunk: Chunk,
    buffer: &mut Vec<u8>,
    line: &(impl Fn(&mut P, &[u8]) -> Result<(), serde_json::Error> + Sync),
) -> ChunkResult<P> {
    // The preceding byte shows whether the chunk starts at a line boundary.
    let from = chunk.from.saturating_sub(1);
    fill(path, from, chunk.to, buffer).map_err(ChunkError::Io)?;
    let mut rest = buffer.as_slice();
    if chunk.from > 0 {
        let Some(end) = memchr(b'\n', rest) else { return Ok((P::default(), false)) };
        rest = &rest[end + 1..];
    }
    let mut parsed = P::default();
    let length = usize::try_from(chunk.to - from).unwrap_or(usize::MAX);
    loop {
        let at = buffer.len() - rest.len();
        if rest.is_empty() || at >= length {
            return Ok((parsed, false));
        }
        let end = memchr(b'\n', rest);
        let (bytes, is_complete) = end.map_or((rest, false), |end| (&rest[..=end], true));
        match line(&mut parsed, bytes) {
            Ok(()) => rest = &rest[bytes.len()..],
            Err(_) if !is_complete => return Ok((parsed, true)),
            Err(error) => return Err(ChunkError::Line(from + at as u64, error)),
        }
    }
}

/// Reads the bytes `from..to` into `buffer`, plus the rest of the last line.
fn fill(path: &Path, from: u64, to: u64, buffer: &mut Vec<u8>) -> io::Result<()> {
    let file = File::open(path)?;
    let length = usize::try_from(to - from).unwrap_or(usize::MAX);
    buffer.resize(length, 0);
    let read = read_up_to(&file, from, buffer)?;
    buffer.truncate(read);
    while buffer.len() >= length && buffer.last() != Some(&b'\n') {
        let before = buffer.len();
        buffer.resize(before + TAIL_READ_BYTES, 0);
        let read = read_up_to(&file, from + before as u64, &mut buffer[before..])?;
        let added = &buffer[before..before + read];
        let end = memchr(b'\n', added);
        buffer.truncate(before + end.map_or(read, |end| end + 1));
        if end.is_some() || read == 0 {
            break;
        }
    }
    Ok(())
}

/// Fills `buffer` from `offset` on, as far as the file goes.
fn read_up_to(file: &File, offset: u64, buffer: &mut [u8]) -> io::Result<usize> {
    let mut filled = 0;
    while filled < buffer.len() {
        match file.read_at(&mut buffer[filled..], offset + filled as u64) {
            Ok(0) => break,
            Ok(read) => filled += read,
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
    Ok(filled)
}

fn to_jsonl_error(path: &Path, error: ChunkError) -> JsonlError {
    match error {
        ChunkError::Io(source) => io_error("reading", path)(source),
        ChunkError::Line(offset, source) => {
            // Count lines only on the error path.
            let before = std::fs::read(path).map_or(0, |text| {
                let upto = usize::try_from(offset).unwrap_or(usize::MAX).min(text.len());
                text[..upto].iter().filter(|byte| **byte == b'\n').count()
            });
            JsonlError::Line { path: path.to_owned(), line: before + 1, source }
        }
    }
}

/// Returns a function for `map_err` that adds the path and the `action`, such as "reading".
pub(super) fn io_error(action: &'static str, path: &Path) -> impl FnOnce(io::Error) -> JsonlError {
    let path = path.to_owned();
    move |source| JsonlError::Io { action, path, source }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn read(texts: &[Vec<u8>]) -> Result<(Vec<(usize, u64)>, usize), String> {
        let dir = tempfile::tempdir().unwrap();
        let files: Vec<PathBuf> =
            (0..texts.len()).map(|i| dir.path().join(format!("{i}"))).collect();
        for (file, text) in files.iter().zip(texts) {
            std::fs::write(file, text).unwrap();
        }
        let mut all = Vec::new();
        let truncated_files = read_in_order(
            &files,
            |parsed: &mut Vec<u64>, line| {
                parsed.push(serde_json::from_slice(line)?);
                Ok(())
            },
            |file, parsed| all.extend(parsed.into_iter().map(|n| (file, n))),
        );
        truncated_files
            .map(|truncated_files| (all, truncated_files.len()))
            .map_err(|error| error.to_string())
    }

    fn lines(numbers: impl Iterator<Item = u64>) -> Vec<u8> {
        numbers.flat_map(|n| format!("{n}\n").into_bytes()).collect()
    }

    #[test]
    fn delivers_all_chunks_in_order() {
        let (parsed, truncated_files) =
            read(&[lines(0..500_000), Vec::new(), lines(7..9)]).unwrap();
        let expected = (0..500_000).map(|n| (0, n)).chain([(2, 7), (2, 8)]);
        assert!(parsed.into_iter().eq(expected));
        assert_eq!(truncated_files, 0);
    }

    #[test]
    fn reports_malformed_and_truncated_lines() {
        let mut text = lines(0..300_000);
        text.extend_from_slice(b"x\n5\n");
        let error = read(&[text]).unwrap_err();
        assert!(error.contains("line 300001 of"), "{error}");
        let mut text = lines(0..300_000);
        text.extend_from_slice(b"{\"a");
        let (parsed, truncated_files) = read(&[text]).unwrap();
        assert_eq!((parsed.len(), truncated_files), (300_000, 1));
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(12))]
        #[test]
        fn reads_lines_across_chunk_boundaries(
            blanks in prop::collection::vec(0usize..200_000, 1..40),
        ) {
            // Blanks before a number are part of its line.
            let text = blanks.iter().enumerate().flat_map(|(i, n)| {
                [vec![b' '; *n], format!("{i}\n").into_bytes()].concat()
            });
            let (parsed, truncated_files) = read(&[text.collect()]).unwrap();
            let numbers: Vec<u64> = parsed.into_iter().map(|(_, n)| n).collect();
            prop_assert_eq!(numbers, (0..blanks.len() as u64).collect::<Vec<_>>());
            prop_assert_eq!(truncated_files, 0);
        }
    }
}
