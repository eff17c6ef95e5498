//! Every integration test of this crate, in one program: a program links in seconds.

// Helpers of tests are tests, to everybody but clippy.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, clippy::print_stderr)]

mod bad;
#[path = "support/blocks.rs"]
#[allow(dead_code)]
mod blocks;
mod entity;
mod guide;
mod kept;
mod measurements;
mod parameters;
mod plan;
mod rates;
mod remedies;
mod robust;
mod shipped;
