//! The line formats of the JSONL files that processes append to while a run is in progress.

pub mod attempt;
pub mod contend;
pub mod event;
pub mod oplog;
pub mod series;
pub mod span;
pub mod store;
pub mod watch;
