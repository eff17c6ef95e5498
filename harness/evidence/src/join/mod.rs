//! Joins the operation log with the spans of all processes. The result is one [`Trace`] per
//! operation, from its scheduled start to its delivery to subscribers.
//!
//! Spans match operations by id. A notification must also match the write's resourceVersion, if
//! both are known. A later change of the same entity carries the same id in its annotation, and
//! must not count as a duplicate.
//!
//! A million traces must join in seconds on two cores. Several threads parse lines without
//! allocating. One thread merges their results in file order, so the result is deterministic.

mod chunks;
mod index;
mod line;
mod receipts;
mod server;
#[cfg(test)]
mod tests;

use std::num::NonZeroU64;
use std::path::{Path, PathBuf};

use crate::clock::Mono;
use crate::folder::CellFolder;
use crate::id::OpId;
use crate::jsonl::JsonlError;
use crate::oplog::{OpKind, Outcome};
use chunks::{io_error, read_in_order};
pub use index::OpIndex;
use line::SpanLine;
pub use receipts::{Receipt, Receipts};
use server::Unresolved;
pub use server::{Layer, ServerSpan};

/// The time that one process spent on an operation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Interval {
    pub start: Mono,
    pub end: Mono,
}

/// The gateway's timestamps for one write.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct GatewayTimes {
    /// From reading the request to returning the response.
    pub whole: Interval,
    /// From sending the request to the store to reading its response.
    pub api: Interval,
}

/// Everything known about one operation in the operation log.
#[derive(Debug, Clone, PartialEq)]
pub struct Trace {
    pub op: OpId,
    /// Its step, as an index into [`Joined::steps`].
    pub step: u16,
    pub kind: OpKind,
    pub outcome: Outcome,
    /// The outcome's class, as an index into [`Joined::classes`].
    pub class: u16,
    /// The scheduled start.
    pub intended: Mono,
    /// When the request was sent; `None` if it never was.
    pub sent: Option<Mono>,
    /// When its outcome was known.
    pub done: Option<Mono>,
    pub gateway: Option<GatewayTimes>,
    /// The gateway's validation on behalf of the webhook.
    pub validate: Option<Interval>,
    /// The admission webhook's review of the write.
    pub webhook: Option<Interval>,
    /// When an informer first decoded the change.
    pub seen: Option<Mono>,
    /// resourceVersion of the write, if the gateway or an informer knew it.
    pub revision: Option<NonZeroU64>,
    /// Notifications of this write, in order of arrival.
    pub receipts: Receipts,
}

/// The joined evidence of one cell.
#[derive(Debug, Default)]
pub struct Joined {
    /// One trace per line of the operation log, in the same order.
    pub traces: Vec<Trace>,
    /// Names of the steps.
    pub steps: Vec<String>,
    /// Names of the outcome classes.
    pub classes: Vec<String>,
    /// The total number of notifications received.
    pub notifications: u64,
    /// Notifications without an entity UID.
    pub nameless: u64,
    /// Notifications with a known operation id but another resourceVersion: later changes of the
    /// entity.
    pub other_revisions: u64,
    /// Notifications that belong to no operation in the operation log.
    pub unexplained_deliveries: u64,
    /// Gateway spans of operations that are not in the operation log, because their sender was
    /// killed before it could record them.
    pub unfinished: u64,
    /// The API server's own spans of operations in the operation log, in the order of
    /// [`Self::traces`]; none unless its tracing was on.
    pub server: Vec<ServerSpan>,
    /// Spans of the API server that belong to no operation in the operation log.
    pub other_server_spans: u64,
    /// Evidence files with a truncated last line.
    pub truncated: Vec<PathBuf>,
}

/// Spans that can be resolved only after all files are read.
#[derive(Default)]
struct Deferred {
    notifications: Vec<PendingDelivery>,
    server: Unresolved,
}

/// A notification that waits until every write's resourceVersion is known.
struct PendingDelivery {
    trace: u32,
    receipt: Receipt,
    revision: Option<NonZeroU64>,
}

impl Joined {
    /// Reads and joins all evidence of `cell`.
    ///
    /// # Errors
    /// If a file cannot be read, or a complete line is malformed.
    pub fn read(cell: &CellFolder) -> Result<Self, JsonlError> {
        let mut joined = Self::default();
        joined.read_oplogs(&oplog_files(cell)?)?;
        let index: OpIndex = joined.traces.iter().map(|trace| trace.op).collect();
        let mut deferred = Deferred::default();
        let truncated = read_in_order(
            &span_files(cell)?,
            |spans: &mut Vec<SpanLine>, line| {
                spans.push(line::parse_span(line)?);
                Ok(())
            },
            |_, spans| spans.into_iter().for_each(|span| joined.add(&index, span, &mut deferred)),
        )?;
        joined.truncated.extend(truncated);
        // By now every write's resourceVersion is known.
        deferred.notifications.into_iter().for_each(|pending| joined.deliver(pending));
        (joined.server, joined.other_server_spans) = deferred.server.resolve(&index);
        joined.traces.iter_mut().for_each(|trace| trace.receipts.sort());
        Ok(joined)
    }

    /// Reads only the operation logs `files`, without spans. Steps use this to get outcomes while
    /// the cell is still running.
    pub fn from_oplogs(files: &[PathBuf]) -> Result<Self, JsonlError> {
        let mut joined = Self::default();
        joined.read_oplogs(files)?;
        Ok(joined)
    }

    fn read_oplogs(&mut self, files: &[PathBuf]) -> Result<(), JsonlError> {
        let truncated = read_in_order(
            files,
            |chunk: &mut Self, line| {
                chunk.traces.push(line::parse_operation(
                    line,
                    &mut chunk.steps,
                    &mut chunk.classes,
                )?);
                Ok(())
            },
            |_, chunk| self.append_traces(chunk),
        )?;
        self.truncated.extend(truncated);
        Ok(())
    }

    /// Appends the traces of one chunk, and translates its indices of step and class names.
    fn append_traces(&mut self, chunk: Self) {
        let intern_all = |known: &mut Vec<String>, names: &[String]| {
            names.iter().map(|name| intern(known, name)).collect::<Vec<u16>>()
        };
        let steps = intern_all(&mut self.steps, &chunk.steps);
        let classes = intern_all(&mut self.classes, &chunk.classes);
        let translate =
            |table: &[u16], index: u16| table.get(usize::from(index)).copied().unwrap_or(u16::MAX);
        self.traces.extend(chunk.traces.into_iter().map(|trace| Trace {
            step: translate(&steps, trace.step),
            class: translate(&classes, trace.class),
            ..trace
        }));
    }

    fn add(&mut self, index: &OpIndex, span: SpanLine, deferred: &mut Deferred) {
        match span {
            SpanLine::Gateway { op, times, revision } => {
                let Some(trace) = self.find(index, op) else {
                    self.unfinished += u64::from(op.is_some());
                    return;
                };
                trace.gateway = Some(times);
                trace.revision = revision.or(trace.revision);
            }
            SpanLine::Validate { op, interval } => {
                if let Some(trace) = self.find(index, op) {
                    trace.validate = Some(interval);
                }
            }
            SpanLine::Webhook { op, interval } => {
                if let Some(trace) = self.find(index, op) {
                    trace.webhook = Some(interval);
                }
            }
            SpanLine::Informer { op, seen, revision } => {
                if let Some(trace) = self.find(index, op)
                    && trace.seen.is_none_or(|first| seen < first)
                {
                    trace.seen = Some(seen);
                    trace.revision = trace.revision.or(revision);
                }
            }
            SpanLine::Delivery { op, receipt, revision, nameless } => {
                self.notifications += 1;
                self.nameless += u64::from(nameless);
                match op.and_then(|op| index.get(op)) {
                    Some(trace) => {
                        deferred.notifications.push(PendingDelivery { trace, receipt, revision });
                    }
                    None => self.unexplained_deliveries += 1,
                }
            }
            SpanLine::Server(line) => deferred.server.add(index, line),
        }
    }

    fn deliver(&mut self, PendingDelivery { trace, receipt, revision }: PendingDelivery) {
        let Some(trace) = self.traces.get_mut(trace as usize) else { return };
        if matches!((revision, trace.revision), (Some(a), Some(b)) if a != b) {
            self.other_revisions += 1;
        } else {
            trace.receipts.push(receipt);
        }
    }

    fn find(&mut self, index: &OpIndex, op: Option<OpId>) -> Option<&mut Trace> {
        self.traces.get_mut(index.get(op?)? as usize)
    }
}

/// The operation that last wrote the entity of each line in `store.jsonl`. Each `check` step appends its list.
pub type StoredOps = Vec<Option<OpId>>;

/// Reads the operation ids in the cell's `store.jsonl`, and whether that file is truncated. Returns
/// `None` if the file does not exist.
pub fn read_store(cell: &CellFolder) -> Result<Option<(StoredOps, bool)>, JsonlError> {
    let path = cell.store_path();
    if !path.is_file() {
        return Ok(None);
    }
    let mut found = Vec::new();
    let truncated = read_in_order(
        &[path],
        |ops: &mut StoredOps, line| {
            ops.push(line::parse_stored_op(line)?);
            Ok(())
        },
        |_, ops| found.extend(ops),
    )?;
    Ok(Some((found, !truncated.is_empty())))
}

/// Lists the cell's operation logs: `ops.jsonl` and `ops-*.jsonl`.
pub fn oplog_files(cell: &CellFolder) -> Result<Vec<PathBuf>, JsonlError> {
    let mut files = jsonl_files(cell.path())?;
    files.retain(|path| {
        let stem = path.file_stem().and_then(|stem| stem.to_str());
        stem.is_some_and(|stem| stem == "ops" || stem.starts_with("ops-"))
    });
    Ok(files)
}

/// Lists the cell's span files, one per process, sorted by name.
pub fn span_files(cell: &CellFolder) -> Result<Vec<PathBuf>, JsonlError> {
    jsonl_files(&cell.spans_dir())
}

/// Lists the JSONL files in `dir`, sorted by name. A missing folder counts as empty.
fn jsonl_files(dir: &Path) -> Result<Vec<PathBuf>, JsonlError> {
    let entries = match std::fs::read_dir(dir) {
        Ok(entries) => entries,
        Err(e) if e.kind() == std::io::ErrorKind::NotFound => return Ok(Vec::new()),
        Err(source) => return Err(io_error("listing", dir)(source)),
    };
    let mut files: Vec<PathBuf> =
        entries.filter_map(Result::ok).map(|entry| entry.path()).collect();
    files.retain(|path| path.extension().is_some_and(|e| e == "jsonl"));
    files.sort();
    Ok(files)
}

/// Returns the index of `name` in `names`, adding it if needed. A linear search is fast enough for
/// these few names.
fn intern(names: &mut Vec<String>, name: &str) -> u16 {
    let position = names.iter().position(|known| known == name).unwrap_or_else(|| {
        names.push(name.to_owned());
        names.len() - 1
    });
    u16::try_from(position).unwrap_or(u16::MAX)
}
