//! Stage 4: compares the systems of one run ([`side_by_side`]), and finds regressions between runs
//! ([`change`]). Both report the [`conditions`] that may explain a difference.

pub mod change;
pub mod conditions;
pub mod latencies;
pub mod side_by_side;
