//! Reads measurements by the names that scenarios use: by [`path`], in a CEL [`expression`], or
//! as a [`number`] for display.

pub mod errors;
pub mod expression;
pub(crate) mod interval_end;
mod median;
pub mod number;
pub mod path;
pub mod ratio;
