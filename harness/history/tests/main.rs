//! All integration tests of this crate, in one binary to save link time.

// Clippy does not treat test helpers as test code.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)]

mod anomalies;
mod generated;
mod support;
mod with_downloads {
    mod agreement;
}
