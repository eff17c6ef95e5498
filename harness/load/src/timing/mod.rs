//! Decides when each operation starts: by an open-loop schedule, or in a closed loop.

pub mod arrivals;
pub mod closed;
pub mod schedule;
