//! The integration tests of this crate. They share one binary, because linking each one takes seconds.

// clippy's exemptions for tests do not cover their helper functions.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, clippy::print_stderr)]

mod architecture;
mod bad_input;
#[path = "../../scenario/tests/support/blocks.rs"]
#[allow(dead_code)]
mod blocks;
mod causes;
mod commit;
mod common;
mod compare;
mod credentials;
mod design_coverage;
mod dry_run;
mod end_users;
mod export;
mod init;
mod inspect;
mod language;
mod links;
mod open_files;
mod other_hosts;
mod publish;
mod release;
mod repetition;
mod rounds;
mod samples;
mod terminal;
mod your_crd;
mod with_downloads {
    mod duckdb;
    mod prometheus_operator;
}
mod with_servers;
mod slow {
    mod list;
    pub mod manual;
    mod nightly;
    mod published;
    mod quoted;
}
