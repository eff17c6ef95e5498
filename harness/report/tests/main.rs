//! Every integration test of this crate, in one program: a program links in seconds.

// Helpers of tests are tests, to everybody but clippy.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, clippy::print_stderr)]

mod arms;
mod browser;
mod changes;
mod charts;
mod comparison;
mod contrast;
mod costs;
mod history;
mod hostile;
mod kept;
mod report;
mod schemas;
mod search;
mod suite;
#[path = "../../verdict/tests/support/mod.rs"]
mod support;
mod systems;
mod versions;
mod your_case;
