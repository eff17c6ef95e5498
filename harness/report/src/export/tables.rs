//! Exports the operation log, the traces and the metric samples of stored runs as three CSV files.

use std::io;
use std::path::{Path, PathBuf};

use kab_evidence::clock::{ClockAnchor, Mono};
use kab_evidence::folder::{CellFolder, FolderError, RunFolder};
use kab_evidence::join::{Interval, Joined, Layer, oplog_files};
use kab_evidence::jsonl::{self, JsonlError};
use kab_evidence::oplog::{OpRecord, Outcome};
use kab_evidence::series::Sample;

use super::csv::{CsvWriter, Value};

const OPERATIONS: [&str; 16] = [
    "run",
    "system",
    "cell",
    "step",
    "operation",
    "kind",
    "object",
    "scheduled_at",
    "send_delay_seconds",
    "response_seconds",
    "service_seconds",
    "outcome",
    "result",
    "request_bytes",
    "response_bytes",
    "error",
];
const TRACES: [&str; 8] =
    ["run", "system", "cell", "step", "operation", "part", "start_seconds", "duration_seconds"];
const SERIES: [&str; 9] =
    ["run", "system", "cell", "at", "process", "metric", "labels", "value", "sum"];

/// The tables could not be written.
#[derive(Debug, thiserror::Error)]
pub enum ExportError {
    #[error(transparent)]
    Folder(#[from] FolderError),
    #[error(transparent)]
    Evidence(#[from] JsonlError),
    #[error("cannot write {}: {source}", path.display())]
    Write { path: PathBuf, source: io::Error },
}

/// The number of rows in each file.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct RowCounts {
    pub operations: u64,
    pub traces: u64,
    pub series: u64,
}

/// Writes `operations.csv`, `traces.csv` and `series.csv` into `out`. `runs` pairs each run with its name.
pub fn tables(runs: &[(String, RunFolder)], out: &Path) -> Result<RowCounts, ExportError> {
    std::fs::create_dir_all(out).map_err(write_error(out))?;
    let mut operations = OutputFile::create(out, "operations.csv", &OPERATIONS)?;
    let mut traces = OutputFile::create(out, "traces.csv", &TRACES)?;
    let mut series = OutputFile::create(out, "series.csv", &SERIES)?;
    for (name, folder) in runs {
        let record = folder.read_record()?;
        for cell in &record.cells {
            for file in [&mut operations, &mut traces, &mut series] {
                file.cell = [name, &cell.system, &cell.id].map(String::clone);
            }
            let clock = record.clock_of(cell.part);
            let exporter = CellExporter { folder: folder.cell(&cell.id), clock };
            exporter.operations(&mut operations)?;
            exporter.traces(&mut traces)?;
            exporter.series(&mut series)?;
        }
    }
    Ok(RowCounts {
        operations: operations.finish()?,
        traces: traces.finish()?,
        series: series.finish()?,
    })
}

fn write_error(path: &Path) -> impl FnOnce(io::Error) -> ExportError + use<> {
    let path = path.to_owned();
    move |source| ExportError::Write { path, source }
}

/// A CSV file that counts its rows and defers write errors.
struct OutputFile {
    table: CsvWriter,
    path: PathBuf,
    /// Run, system and cell ID, with which each row starts.
    cell: [String; 3],
    rows: u64,
    /// The first write error. The callbacks that read evidence cannot return one.
    error: Option<io::Error>,
}

impl OutputFile {
    fn create(out: &Path, name: &str, columns: &[&str]) -> Result<Self, ExportError> {
        let path = out.join(name);
        let table = CsvWriter::create(&path, columns).map_err(write_error(&path))?;
        Ok(Self { table, path, cell: Default::default(), rows: 0, error: None })
    }

    /// Writes the current cell's columns, followed by `values`.
    fn row(&mut self, values: &[Value<'_>]) {
        if self.error.is_none() {
            let cell = self.cell.iter().map(|text| Value::Text(text));
            self.error = self.table.row(cell.chain(values.iter().copied())).err();
            self.rows += 1;
        }
    }

    fn finish(self) -> Result<u64, ExportError> {
        let written = self.error.map_or_else(|| self.table.finish(), Err);
        written.map_err(write_error(&self.path))?;
        Ok(self.rows)
    }
}

/// Writes the rows of one matrix cell.
struct CellExporter<'a> {
    folder: CellFolder,
    clock: &'a ClockAnchor,
}

impl CellExporter<'_> {
    fn operations(&self, file: &mut OutputFile) -> Result<(), JsonlError> {
        use Value::{Float, Integer, Text};
        for path in oplog_files(&self.folder)? {
            jsonl::for_each(&path, |op: OpRecord| {
                file.row(&[
                    Text(&op.step),
                    Text(&op.op.to_string()),
                    Text(op.kind.name()),
                    Text(op.key.as_deref().unwrap_or_default()),
                    Text(&self.timestamp(op.intended)),
                    Float(op.send_delay_nanos().map(seconds)),
                    Float(op.response_nanos().map(seconds)),
                    Float(op.service_nanos().map(seconds)),
                    Text(outcome_name(op.outcome)),
                    Text(&op.class),
                    Integer(op.bytes_out),
                    Integer(op.bytes_in),
                    Text(op.detail.as_deref().unwrap_or_default()),
                ]);
            })?;
        }
        Ok(())
    }

    fn traces(&self, file: &mut OutputFile) -> Result<(), JsonlError> {
        let joined = Joined::read(&self.folder)?;
        let mut server = joined.server.iter().peekable();
        for (index, trace) in joined.traces.iter().enumerate() {
            let operation = trace.op.to_string();
            let step = joined.steps.get(usize::from(trace.step)).map_or("", String::as_str);
            let mut part = |name: &str, from: Mono, to: Option<Mono>| {
                let duration = to.map(|to| signed_seconds(to.signed_since(from)));
                file.row(&[
                    Value::Text(step),
                    Value::Text(&operation),
                    Value::Text(name),
                    Value::Float(Some(signed_seconds(from.signed_since(trace.intended)))),
                    Value::Float(duration),
                ]);
            };
            if let Some(sent) = trace.sent {
                part("client", sent, trace.done);
            }
            let spans = [
                ("gateway", trace.gateway.map(|times| times.whole)),
                ("store", trace.gateway.map(|times| times.api)),
                ("webhook", trace.webhook),
                ("rules", trace.validate),
            ];
            for (name, interval) in spans {
                if let Some(Interval { start, end }) = interval {
                    part(name, start, Some(end));
                }
            }
            while let Some(span) = server.next_if(|span| span.trace as usize <= index) {
                part(layer_name(span.layer), span.interval.start, Some(span.interval.end));
            }
            if let Some(seen) = trace.seen {
                part("informer", seen, None);
            }
            for receipt in trace.receipts.iter() {
                part("subscriber", receipt.received, None);
            }
        }
        Ok(())
    }

    fn series(&self, file: &mut OutputFile) -> Result<(), JsonlError> {
        let path = self.folder.series_path();
        if !path.is_file() {
            return Ok(());
        }
        jsonl::for_each(&path, |sample: Sample| {
            // Serializing a map of strings cannot fail.
            let labels = serde_json::to_string(&sample.labels).unwrap_or_default();
            file.row(&[
                Value::Text(&self.timestamp(sample.at)),
                Value::Text(&sample.of),
                Value::Text(&sample.metric),
                Value::Text(&labels),
                Value::Float(Some(sample.value)),
                Value::Float(sample.histogram.map(|buckets| buckets.sum)),
            ]);
        })?;
        Ok(())
    }

    /// Formats `at` in UTC with a fixed number of digits, so that the strings sort by time.
    fn timestamp(&self, at: Mono) -> String {
        let since = at.signed_since(self.clock.monotonic);
        let nanos = self.clock.wall.as_nanosecond() + i128::from(since);
        jiff::Timestamp::from_nanosecond(nanos).map(|at| format!("{at:.9}")).unwrap_or_default()
    }
}

const fn outcome_name(value: Outcome) -> &'static str {
    match value {
        Outcome::Ok => "ok",
        Outcome::Failed => "failed",
        Outcome::Indeterminate => "indeterminate",
        Outcome::Dropped => "missed",
    }
}

const fn layer_name(value: Layer) -> &'static str {
    match value {
        Layer::Request => "apiServer.request",
        Layer::Filter => "apiServer.filter",
        Layer::Handler => "apiServer.handler",
        Layer::Webhook => "apiServer.webhook",
        Layer::Storage => "apiServer.storage",
        Layer::Etcd => "apiServer.etcd",
        Layer::Answer => "apiServer.answer",
        Layer::Other => "apiServer.other",
    }
}

fn seconds(nanos: u64) -> f64 {
    nanos as f64 / 1e9
}

fn signed_seconds(nanos: i64) -> f64 {
    nanos as f64 / 1e9
}
