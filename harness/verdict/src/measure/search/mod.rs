//! Evaluates the probes of a `search` step, which finds the highest rate that meets an objective.

pub(crate) mod capacity;
pub mod objective;
