//! All integration tests of this crate, in one binary to save link time.

// Clippy does not treat test helpers as test code.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, clippy::print_stderr)]

mod contention;
mod rules;
mod support;
mod slow {
    mod bounds;
    mod coverage;
    mod difference;
    mod ratio;
}
