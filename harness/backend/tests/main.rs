//! All integration tests of this crate, in one binary so that it is linked only once.

// Clippy does not recognise helper functions as test code.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, clippy::print_stderr)]

mod conformance;
mod conventional {
    mod delivery;
    mod postgres;
    mod system;
}
mod kubernetes {
    mod conformance;
    mod defects;
    mod delivery;
    mod hardened;
    mod kubectl;
    mod naive;
    mod rules;
}
mod operator;
mod preconditions;
mod support;
