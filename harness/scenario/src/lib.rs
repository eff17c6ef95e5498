//! Scenario files: what to run, and what would confirm or refute what is claimed.
//!
//! ```text
//! file ─ read ─> text ─ yaml ─> tree ─ path (--set) ─> tree ─ shape, references, claim ─> Loaded ─ plan ─> Plan
//! ```
//!
//! The JSON schema is generated from the Rust types and checks the file first, so editors and kab agree.
//! All errors are reported at once, each with its place in the text.

mod bulk;
pub mod catalogue;
pub mod condition;
pub mod cost;
pub mod load;
pub mod measure;
pub mod model;
pub mod plan;
pub mod problem;
pub mod schema;
pub mod source;
pub mod suite;
pub mod unit;
mod unquoted;

mod aggregation;
mod audit;
pub mod axis;
mod claim;
mod consent;
mod curve;
mod datastore;
mod defaults;
mod defects;
pub mod describe;
mod entity;
mod files;
pub mod init;
mod inside;
mod listing;
mod lists;
mod minor;
mod moved;
mod operator;
mod optional;
mod parameters;
mod path;
mod provider;
mod read;
mod references;
mod remedy;
pub mod renamed;
mod risk;
mod scalar;
mod servers;
mod shape;
mod steps;
mod suggest;
mod suite_format;
mod system;
mod system_checks;
mod targets;
mod traffic;
mod tree;
mod view;
mod yaml;
mod zero_checks;

pub use aggregation::{aggregates, needs_aggregation};
pub use listing::{Entry, catalogue};
pub use load::{Loaded, load, load_text, plain};
pub use plan::{Cell, Plan, PlanError};
pub use problem::{Problem, Problems, Style};
pub use read::{read, read_manifests};
pub use schema::schema;
pub use steps::{measured, results};
pub use suite::{LoadedSuite, SuiteRun, load_suite};
