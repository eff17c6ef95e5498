//! Formatting helpers that all reports share, so that a value reads the same on every page.

pub mod html;
pub mod labels;
pub(crate) mod markdown;
pub mod numbers;
pub mod prose;
pub mod table;
pub(crate) mod thresholds;
