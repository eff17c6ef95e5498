//! Units, summaries and formatting that all stages share.

pub mod axes;
pub mod distribution;
pub mod interval;
pub mod value;
