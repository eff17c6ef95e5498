//! Combines this crate's integration tests into one binary, to save link time.

// clippy's exceptions for tests do not cover helper functions.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, clippy::print_stderr)]

mod closed_loop;
mod http2;
mod open_loop;
mod seed;
mod subscriber;
mod support;
mod update;
