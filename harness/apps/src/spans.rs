//! Writes an app's spans to a JSONL file, from which kab later computes where each request spent
//! its time.

use std::path::Path;
use std::sync::{Mutex, PoisonError};

use kab_evidence::clock::Mono;
use kab_evidence::jsonl::{JsonlError, JsonlWriter};
use kab_evidence::span::{SPANS_DIR_ENV, SPANS_PREFIX_ENV, Span};

/// The span file of this process. Discards spans unless `KAB_SPANS_DIR` is set.
#[derive(Debug)]
pub(crate) struct Spans(Mutex<Option<JsonlWriter<Span>>>);

impl Spans {
    /// Opens `$KAB_SPANS_DIR/$KAB_SPANS_PREFIX<process>-<pid>.jsonl`. In a container the pid is
    /// always 1, so the pod name and the time replace it.
    pub(crate) fn open(process: &str) -> Result<Self, JsonlError> {
        let Some(folder) = std::env::var_os(SPANS_DIR_ENV) else { return Ok(Self::disabled()) };
        let prefix = std::env::var(SPANS_PREFIX_ENV).unwrap_or_default();
        let suffix = match (std::process::id(), std::env::var("POD_NAME")) {
            (1, Ok(pod)) => format!("{pod}-{}", Mono::now().nanos()),
            (pid, _) => pid.to_string(),
        };
        let file = format!("{prefix}{process}-{suffix}.jsonl");
        let writer = JsonlWriter::append_to(&Path::new(&folder).join(file))?;
        Ok(Self(Mutex::new(Some(writer))))
    }

    /// Returns a writer that discards all spans.
    pub(crate) const fn disabled() -> Self {
        Self(Mutex::new(None))
    }

    /// Writes one span; never waits for the disk.
    pub(crate) fn record(&self, span: Span) {
        if let Some(writer) = &*self.0.lock().unwrap_or_else(PoisonError::into_inner) {
            writer.append(span);
        }
    }

    /// Flushes the file and reports any write error. Later spans, from connections that outlive the
    /// server, are discarded.
    pub(crate) fn finish(&self) -> Result<(), JsonlError> {
        let writer = self.0.lock().unwrap_or_else(PoisonError::into_inner).take();
        writer.map_or(Ok(()), |writer| writer.finish().map(drop))
    }
}
