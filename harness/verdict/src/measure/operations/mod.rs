//! Measurements of one step from its *traces*: the logged operations, joined with their spans.

pub mod apiserver_time;
mod deadline;
pub mod delivery;
pub mod kinds;
pub mod outcome;
pub mod phases;
pub mod stored;
pub mod timeline;
pub mod waterfall;
