//! Stage 1: turns the evidence of a matrix cell into [`measurements`].
//!
//! Start at `cell`, which calls the others. [`operations`], [`requests`], [`server`], [`resources`],
//! [`history`] and [`watch`] each measure one kind of evidence. [`query`] reads the result by name.

mod cell;
pub mod history;
pub mod loss;
pub mod marks;
pub mod measurements;
pub mod operations;
pub mod query;
pub mod requests;
pub mod resources;
pub mod search;
mod second_pass;
pub mod server;
pub mod step_results;
pub(crate) mod step_setup;
pub mod watch;

pub use cell::probe;
