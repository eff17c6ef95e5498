//! The files that a run writes, and the code that reads them back.
//!
//! Verdicts and reports are derived from these files alone. The crate has no Kubernetes client, and
//! the formats are the same for every system under test.
//!
//! | stage | modules |
//! |---|---|
//! | measure | [`clock`], [`id`], [`tenant`], [`process`], [`histogram`], [`exposition`] (Prometheus text) |
//! | log (`raw/`) | [`oplog`], [`span`], [`watch`], [`series`], [`attempt`], [`store`], [`event`] |
//! | summarise (`summary/`) | [`record`], [`capacity`], [`calibration`], [`host`]; the [`kinds`] and [`results`] of steps, with their units in [`measure`] |
//! | store (`storage/`) | [`folder`], [`rounds`], [`suite`], [`jsonl`], [`lock`] |
//! | read back | [`join`]: one trace per operation |
//! | report a failure | [`error`]: an error with its causes, as text; [`credentials`]: what no text may contain |

pub mod clock;
pub mod error;
pub mod exposition;
pub mod histogram;
pub mod id;
pub mod join;
pub mod kinds;
pub mod measure;
pub mod process;
mod raw;
pub mod results;
mod storage;
mod summary;
pub mod tenant;

pub use kab_terms::{controllers, counts, credentials};
pub use raw::{attempt, contend, event, oplog, series, span, store, watch};
pub use storage::{folder, jsonl, lock, rounds, suite};
pub use summary::{calibration, capacity, host, record};
