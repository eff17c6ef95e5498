//! All integration tests of this crate, in one binary to save link time.

// Clippy does not treat helper functions as test code.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, clippy::print_stderr)]

mod process;
mod support;
mod with_servers {
    mod local;
    mod owner;
    mod servers;
}
