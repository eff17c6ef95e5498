//! A JSON Lines writer that never blocks on the disk, so that recording does not delay the load.
//!
//! Lines go to a buffer, which a background thread writes every 10 ms. A killed process loses only
//! the buffered lines. If a slow disk lets the buffer reach 64 MiB, further lines are counted as
//! lost, which makes the cell invalid.

use std::fs::{File, OpenOptions};
use std::io::{self, Write};
use std::marker::PhantomData;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::Duration;

use serde::Serialize;

use super::JsonlError;

/// How long lines are batched. A wake-up and a system call per line would dominate the cost.
const FLUSH_INTERVAL: Duration = Duration::from_millis(10);
/// A batch of this size is written immediately.
const BATCH_BYTES: usize = 256 << 10;
/// Lines beyond this backlog are dropped, counted and reported.
const MAX_BUFFERED_BYTES: usize = 64 << 20;

/// Appends values to one file from any number of threads or tasks, without blocking on the disk.
#[derive(Debug)]
pub struct JsonlWriter<T> {
    shared: Arc<Shared>,
    thread: Option<thread::JoinHandle<()>>,
    _value: PhantomData<fn(T)>,
}

/// A handle to check a [`JsonlWriter`] for errors without owning it.
#[derive(Debug, Clone)]
pub struct Health(Arc<Shared>);

impl Health {
    /// See [`JsonlWriter::check`].
    pub fn check(&self) -> Result<(), JsonlError> {
        self.0.check(&self.0.lock())
    }
}

#[derive(Debug)]
struct Shared {
    path: PathBuf,
    max_buffered: usize,
    flush_interval: Duration,
    state: Mutex<State>,
    /// Wakes the thread to write or to close the file.
    work: Condvar,
    /// Signals that a batch was written.
    done: Condvar,
}

#[derive(Debug, Default)]
struct State {
    /// Complete lines that are not written yet.
    waiting: Vec<u8>,
    appended: u64,
    written: u64,
    lost: u64,
    /// The thread is asleep until the next append.
    idle: bool,
    /// A caller waits in `flush`, so the batch must be written now.
    flush_requested: bool,
    closed: bool,
    /// The error that stopped all writing.
    failure: Option<StoredError>,
}

/// A copy of an `io::Error`, which is not `Clone`, so that every check can report it.
#[derive(Debug)]
struct StoredError {
    code: Option<i32>,
    kind: io::ErrorKind,
    text: String,
}

impl<T: Serialize> JsonlWriter<T> {
    /// Opens `path` for appending, and creates its folder if needed.
    pub fn append_to(path: &Path) -> Result<Self, JsonlError> {
        Self::bounded(path, MAX_BUFFERED_BYTES, FLUSH_INTERVAL)
    }

    fn bounded(
        path: &Path,
        max_buffered: usize,
        flush_interval: Duration,
    ) -> Result<Self, JsonlError> {
        let fail = |action| move |source| JsonlError::Io { action, path: path.to_owned(), source };
        if let Some(dir) = path.parent() {
            std::fs::create_dir_all(dir).map_err(fail("making the folder of"))?;
        }
        let file =
            OpenOptions::new().create(true).append(true).open(path).map_err(fail("opening"))?;
        let shared = Arc::new(Shared {
            path: path.to_owned(),
            max_buffered,
            flush_interval,
            state: Mutex::default(),
            work: Condvar::new(),
            done: Condvar::new(),
        });
        let thread = thread::Builder::new()
            .name("evidence".into())
            .spawn({
                let shared = Arc::clone(&shared);
                move || shared.write_all(file)
            })
            .map_err(fail("starting the writer of"))?;
        Ok(Self { shared, thread: Some(thread), _value: PhantomData })
    }

    /// Buffers one value. Errors are reported by [`Self::check`], [`Self::flush`] and
    /// [`Self::finish`].
    #[allow(clippy::needless_pass_by_value)]
    pub fn append(&self, value: T) {
        let mut state = self.shared.lock();
        let before = state.waiting.len();
        if state.failure.is_some() || before >= self.shared.max_buffered {
            state.lost += 1;
            return;
        }
        if let Err(error) = serde_json::to_writer(&mut state.waiting, &value) {
            // Remove the partly serialized line.
            state.waiting.truncate(before);
            state.lost += 1;
            state.failure = Some(StoredError::new(&error.into()));
            return;
        }
        state.waiting.push(b'\n');
        state.appended += 1;
        // A full batch ends the flush interval early.
        let full = before < BATCH_BYTES && state.waiting.len() >= BATCH_BYTES;
        if state.idle || full {
            state.idle = false;
            drop(state);
            self.shared.work.notify_one();
        }
    }

    /// Waits until everything appended so far is in the file.
    ///
    /// # Errors
    /// As [`Self::check`].
    pub fn flush(&self) -> Result<(), JsonlError> {
        let mut state = self.shared.lock();
        let target = state.appended;
        state.flush_requested = true;
        self.shared.work.notify_one();
        let pending = |state: &mut State| state.written < target && state.failure.is_none();
        let waited = self.shared.done.wait_while(state, pending);
        drop(waited.unwrap_or_else(PoisonError::into_inner));
        self.check()
    }

    /// Returns an error if a write has failed, or lines were lost because the disk was too slow.
    pub fn check(&self) -> Result<(), JsonlError> {
        self.shared.check(&self.shared.lock())
    }

    pub fn health(&self) -> Health {
        Health(Arc::clone(&self.shared))
    }

    /// Flushes and closes the file. Returns the number of lines written.
    ///
    /// # Errors
    /// As [`Self::check`].
    pub fn finish(mut self) -> Result<u64, JsonlError> {
        self.close();
        let state = self.shared.lock();
        self.shared.check(&state)?;
        Ok(state.written)
    }
}

impl<T> JsonlWriter<T> {
    fn close(&mut self) {
        self.shared.lock().closed = true;
        self.shared.work.notify_one();
        if let Some(thread) = self.thread.take()
            && thread.join().is_err()
        {
            let panicked = io::Error::other("its writer panicked");
            self.shared.lock().failure = Some(StoredError::new(&panicked));
        }
    }
}

impl<T> Drop for JsonlWriter<T> {
    fn drop(&mut self) {
        self.close();
    }
}

impl Shared {
    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn check(&self, state: &State) -> Result<(), JsonlError> {
        let path = self.path.clone();
        match &state.failure {
            Some(failure) => {
                Err(JsonlError::Io { action: "appending to", path, source: failure.to_io_error() })
            }
            None if state.lost > 0 => {
                Err(JsonlError::Lost { path, lines: state.lost, waiting: self.max_buffered >> 20 })
            }
            None => Ok(()),
        }
    }

    fn write_all(&self, mut file: File) {
        let mut batch = Vec::new();
        while let Some(lines) = self.next_batch(&mut batch) {
            let written = file.write_all(&batch);
            let mut state = self.lock();
            match written {
                Ok(()) => state.written += lines,
                Err(error) => {
                    // The file may end in a partial line. Stop writing, so that readers see it as
                    // truncated.
                    state.failure = Some(StoredError::new(&error));
                    state.waiting = Vec::new();
                }
            }
            self.done.notify_all();
        }
    }

    /// Waits for the next batch, and swaps it into `batch`. Returns its number of lines, or `None`
    /// once the writer is closed and drained.
    fn next_batch(&self, batch: &mut Vec<u8>) -> Option<u64> {
        let mut state = self.lock();
        state.idle = true;
        let is_empty = |state: &mut State| state.waiting.is_empty() && !state.closed;
        state = self.work.wait_while(state, is_empty).unwrap_or_else(PoisonError::into_inner);
        state.idle = false;
        let keep_batching = |state: &mut State| {
            !state.closed && !state.flush_requested && state.waiting.len() < BATCH_BYTES
        };
        let waited = self.work.wait_timeout_while(state, self.flush_interval, keep_batching);
        (state, _) = waited.unwrap_or_else(PoisonError::into_inner);
        if state.waiting.is_empty() {
            return None;
        }
        state.flush_requested = false;
        batch.clear();
        // Release the memory of an earlier backlog.
        batch.shrink_to(BATCH_BYTES);
        std::mem::swap(batch, &mut state.waiting);
        Some(state.appended - state.written)
    }
}

impl StoredError {
    fn new(error: &io::Error) -> Self {
        Self { code: error.raw_os_error(), kind: error.kind(), text: error.to_string() }
    }

    fn to_io_error(&self) -> io::Error {
        match self.code {
            Some(code) => io::Error::from_raw_os_error(code),
            None => io::Error::new(self.kind, self.text.clone()),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::io::{BufRead, BufReader};

    use super::*;
    use crate::jsonl::read;

    #[test]
    fn appended_lines_round_trip() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("deep/er/a.jsonl");
        let writer = JsonlWriter::append_to(&path).unwrap();
        (0..1000u32).for_each(|n| writer.append(n));
        writer.flush().unwrap();
        assert_eq!(read::<u32>(&path).unwrap().values.len(), 1000);
        (1000..70_000u32).for_each(|n| writer.append(n));
        assert_eq!(writer.finish().unwrap(), 70_000);
        let lines = read::<u32>(&path).unwrap();
        assert_eq!(lines.values, (0..70_000).collect::<Vec<_>>());
        assert!(!lines.truncated);
        // Reopening appends to the existing file.
        let writer = JsonlWriter::append_to(&path).unwrap();
        writer.append(70_000u32);
        writer.flush().unwrap();
        writer.flush().unwrap();
        drop(writer);
        assert_eq!(read::<u32>(&path).unwrap().values.len(), 70_001);
    }

    #[test]
    fn many_threads_lose_nothing() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("a.jsonl");
        let writer = JsonlWriter::append_to(&path).unwrap();
        thread::scope(|scope| {
            for t in 0..4u32 {
                let writer = &writer;
                scope.spawn(move || (0..5_000).for_each(|n| writer.append((t, n))));
            }
        });
        assert_eq!(writer.finish().unwrap(), 20_000);
        let lines = read::<(u32, u32)>(&path).unwrap().values;
        for t in 0..4 {
            let own = lines.iter().filter(|line| line.0 == t).map(|line| line.1);
            assert!(own.eq(0..5_000));
        }
    }

    #[test]
    fn a_full_batch_is_written_at_once() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("a.jsonl");
        let hour = Duration::from_secs(3_600);
        let writer = JsonlWriter::bounded(&path, MAX_BUFFERED_BYTES, hour).unwrap();
        let line = "x".repeat(1_000);
        (0..=BATCH_BYTES / line.len()).for_each(|_| writer.append(line.clone()));
        let is_empty = |state: &mut State| state.written == 0;
        drop(writer.shared.done.wait_while(writer.shared.lock(), is_empty).unwrap());
        assert!(writer.finish().is_ok());
    }

    #[test]
    fn every_check_reports_full_disk() {
        let writer = JsonlWriter::append_to(Path::new("/dev/full")).unwrap();
        assert!(writer.check().is_ok());
        writer.append(1);
        assert!(writer.flush().is_err());
        writer.append(2);
        for error in [writer.check(), writer.finish().map(drop)] {
            let error = error.unwrap_err().to_string();
            assert!(error.contains("/dev/full") && error.contains("No space"), "{error}");
        }
    }

    #[test]
    fn slow_disk_loses_lines_with_bounded_memory() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("pipe");
        // An unread pipe simulates a blocked disk.
        let mode = rustix::fs::Mode::from_raw_mode(0o600);
        let fifo = rustix::fs::FileType::Fifo;
        rustix::fs::mknodat(rustix::fs::CWD, &path, fifo, mode, 0).unwrap();
        let reader = OpenOptions::new().read(true).write(true).open(&path).unwrap();
        let limit = 1 << 20;
        let writer = JsonlWriter::bounded(&path, limit, FLUSH_INTERVAL).unwrap();
        let sent = 5_000;
        (0..sent).for_each(|_| writer.append("x".repeat(1_000)));
        assert!(writer.check().is_err());
        assert!(writer.shared.lock().waiting.capacity() <= 2 * limit + 2_000);
        // Drain the pipe: received and lost lines must add up.
        let reading = thread::spawn(move || {
            let lines = BufReader::new(reader).lines().map_while(Result::ok);
            lines.take_while(|line| line != "\"end\"").count() as u64
        });
        assert!(writer.flush().is_err());
        writer.append("end".to_owned());
        let error = writer.finish().unwrap_err();
        let JsonlError::Lost { lines, waiting, .. } = error else { panic!("{error}") };
        assert_eq!((lines + reading.join().unwrap(), waiting), (sent, 1));
    }
}
