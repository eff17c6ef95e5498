//! The integration tests of this crate. They share one binary, because linking each one takes seconds.

// clippy's exemptions for tests do not cover their helper functions.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, clippy::print_stderr)]

mod baseline;
mod changes;
mod charts;
mod compatibility;
mod consistency;
mod contrast;
mod files;
mod history;
mod latencies;
mod pictures;
mod report;
mod revision;
mod rounds;
mod schemas;
mod search;
#[path = "../../verdict/tests/support/mod.rs"]
mod support;
mod systems;
mod versions;
mod slow {
    mod arms;
    pub mod browser;
    mod calculator;
    mod costs;
    pub mod frozen;
    mod hostile;
    pub mod suite;
}
