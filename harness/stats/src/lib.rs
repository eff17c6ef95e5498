//! Confidence intervals for autocorrelated latencies, and comparisons of two runs.
//!
//! Latencies within a run are correlated: one disk stall delays a hundred operations. Formulas for
//! independent samples would give intervals that are far too narrow. This crate orders samples by
//! scheduled start, and works on *blocks* of consecutive samples:
//!
//! ```text
//! Series ─────────> PrefixSums ─ dependence ─> block length ─ draws ─> Estimate ─┐
//!                                                          the same of run B ──┴─> Difference
//! ```
//!
//! | module | purpose |
//! |---|---|
//! | [`series`] | samples, and their prefix sums |
//! | [`dependence`] | correlation between samples, and the block length |
//! | [`bootstrap`] | resampled deviations of a statistic, from whole blocks |
//! | [`estimate`] | a statistic with its 95 % interval, or why there is none |
//! | [`bound`] | one-sided bounds of a percentile, for claims that ask on which side of a limit it is |
//! | [`difference`] | two runs: difference, ratio, and minimum detectable effect |
//! | [`ratio`] | the ratio of two runs where many numbers are compared |
//! | [`student`] | two groups of runs, by the spread of their values |
//! | [`contention`] | unrelated to the rest: a model of write conflicts |
//!
//! # Method
//! Each statistic is expressed as a mean; for a percentile, that is the share of samples at or
//! below it. A circular moving-block bootstrap (Künsch 1989; Politis and Romano 1992) gives its
//! sampling error, and order statistics convert that to latencies (Woodruff 1952). Bootstrapping
//! the percentile directly would give too low an upper end when few samples exceed it. It would
//! also take 2,000 sorts, instead of 2,000 sums of at most 1,000 blocks.
//!
//! # Limits
//! - The series is assumed to be stationary. A trend, such as a store that fills up, widens or
//!   removes the interval, but is not modelled.
//! - Correlation over more than about a sixteenth of the run looks like a trend, and gives no
//!   interval.
//! - Events must occur several times per run: no interval or bound rules out an hourly stall.
//! - A run with only a few stalls may have fewer or shorter ones than usual, so its upper bound may
//!   be a fifth too low.
//! - An interval describes one run. Only more runs show the variation that page cache, placement
//!   and other tenants cause.

pub mod bootstrap;
pub mod bound;
pub mod contention;
pub mod dependence;
pub mod difference;
pub mod estimate;
pub mod ratio;
pub mod series;
pub mod student;

pub use bound::Bounds;
pub use difference::Difference;
pub use estimate::{Blocks, Estimate, Interval, NoInterval};
pub use series::{Percentile, Series, Statistic};

/// The confidence level of all intervals and bounds.
pub const LEVEL: f64 = 0.95;

/// The standard normal's 97.5 % quantile: both ends of a 95 % interval.
pub(crate) const Z95: f64 = 1.959_963_985;

/// The standard normal's 80 % quantile: the power of a minimum detectable effect.
pub(crate) const Z80: f64 = 0.841_621_234;
