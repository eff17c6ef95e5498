//! The JSON documents that summarise a run: the run record, and the types that it embeds.

pub mod calibration;
pub mod capacity;
pub mod host;
pub mod record;
