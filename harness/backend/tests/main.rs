//! All integration tests of this crate, in one binary so that it is linked only once.

// Clippy does not recognise helper functions as test code.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, clippy::print_stderr)]

mod conformance;
mod support;
mod with_servers;
