//! Error reporting for all stages: source locations, problems, and suggestions.

pub mod problem;
pub mod source;
pub mod suggest;
