//! Measurements, claims and three-valued verdicts, from evidence alone.
//!
//! ```text
//! evidence on disk ─> measure ─> validity ─> claim ─> judge
//! ```
//!
//! | module | idea |
//! |---|---|
//! | [`value`] | a measured value, with its unit and as text |
//! | [`distribution`] | percentiles that exist only where there are samples |
//! | [`interval`] | how sure the percentiles are |
//! | [`measurements`] | everything measured in one cell, by step |
//! | [`measure`] | the same, read from the evidence |
//! | [`outcome`] | operations by how they ended, and at which rate they were sent |
//! | [`attempt`] | single requests, and what came of them |
//! | [`found`] | what steps found out themselves |
//! | [`phases`] | how long objects take until each of several conditions |
//! | `deletes` | whether subscribers learn what was deleted |
//! | `reviews` | whose webhooks judged the writes |
//! | [`delivery`] | lost, duplicated and late notifications; coverage of the join |
//! | [`stored`] | the ledger compared with the store |
//! | [`watch`] | what watch streams promise, compared with what they gave |
//! | [`waterfall`] | where the time of a write goes |
//! | [`inner`] | where it goes inside the apiserver, by its own spans |
//! | [`timeline`] | the same over the time of the step, for plots |
//! | [`server`] | what the apiserver and etcd did meanwhile |
//! | [`cost`] | what the whole system used for its work, and the cost model |
//! | [`path`](mod@path) | every measurement by the name that claims use |
//! | [`expression`] | a claim's CEL expression, and what it reads |
//! | [`objective`] | what one probe of a search says |
//! | [`capacity`] | what a search found, and whether its evidence agrees |
//! | [`claim`] | one claim judged for one cell |
//! | `longer` | how much longer a run must be to decide a claim |
//! | `control` | what controls mean for the verdicts beside them |
//! | `remarks` | what a reader must know before the numbers |
//! | `resumed` | what a reader must know of a run that was resumed |
//! | [`unfinished`] | which cells of a run that stopped are judged |
//! | [`compare`](mod@compare) | two runs compared with each other |
//! | [`latencies`] | the latencies of two cells compared |
//! | [`change`] | what changed from one suite, or run, to another |
//! | [`mod@side_by_side`] | the systems of one run compared with each other |
//! | [`conditions`] | where the conditions of two runs differ |
//! | [`validity`] | what forbids to judge at all |
//! | [`tone`] | whether a verdict is good or bad news |
//! | [`extent`] | from which value of an axis on a problem shows |
//! | [`threshold`] | the highest value for which a claim is confirmed, and what runs out there |
//! | [`number`] | the number by which a finding is remembered |
//! | [`results`] | what a past run came to, for comparing it with others |
//! | [`risk`](mod@risk) | what a run says of the risk that it examines |
//! | [`experiment`] | the arms of a finding side by side, and its class |
//! | [`mod@judge`] | a whole run, from its folder |

pub mod attempt;
pub mod capacity;
pub mod change;
pub mod claim;
pub mod compare;
pub mod conditions;
mod control;
pub mod cost;
mod deletes;
pub mod delivery;
pub mod distribution;
mod ends;
pub mod experiment;
pub mod expression;
pub mod extent;
pub mod found;
pub mod inner;
pub mod interval;
pub mod judge;
pub mod kinds;
pub mod latencies;
mod longer;
pub mod loss;
pub mod measure;
pub mod measurements;
pub mod number;
pub mod objective;
pub mod outcome;
pub mod path;
pub mod phases;
mod phrase;
mod remarks;
pub mod results;
mod resumed;
mod reviews;
pub mod risk;
pub mod server;
pub mod side_by_side;
pub mod stored;
pub mod threshold;
pub mod timeline;
pub mod tone;
pub mod unfinished;
mod unwatched;
pub mod validity;
pub mod value;
pub mod watch;
pub mod waterfall;

pub use compare::{Comparison, compare};
pub use judge::{JudgeError, Judged, exit_code, judge, judge_again, judge_claims};
pub use measurements::{CellMeasurements, StepMeasurements};
pub use value::{Nanos, Value};
