//! All integration tests of this crate, in one binary to save link time.

// Clippy's exemptions for tests do not cover their helper functions.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, clippy::print_stderr)]

mod bad;
#[path = "support/blocks.rs"]
#[allow(dead_code)]
mod blocks;
mod entity;
mod guide;
mod messages;
mod objects;
mod parameters;
mod plan;
mod rates;
mod remedies;
mod robust;
mod samples;
mod shipped;
mod stored;
