//! The integration tests of this crate.

mod support;
mod with_servers {
    mod guarantees;
}
