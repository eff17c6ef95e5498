//! The output of `kab export`: a run's evidence as CSV, and its headline numbers as Prometheus text.
//! `docs/data.md` describes both.

mod csv;
pub mod prometheus;
mod tables;

pub use tables::{ExportError, RowCounts, tables};
