//! Reproducible random numbers and distributions, so that a seed determines the whole load.

pub mod draw;
#[cfg(test)]
pub mod testing;
pub mod weighted;
pub mod zipf;
