//! Reads scenario files, validates them, and expands them into the plan that the runner executes.
//!
//! ```text
//! file ─ parse ─> tree ─ expand ─> tree ─ check ─> Loaded ─ plan ─> Plan
//! ```
//!
//! Start at [`load_text`], which runs the first three stages, and at [`Plan::new`]. [`model`] has
//! the types of the format, and [`measure`] the measurements that claims can use.
//!
//! The JSON schema is generated from the types and is checked first, so editors and kab agree.
//! All errors are reported at once, each with its place in the text.

mod check;
mod diagnostic;
mod expand;
pub mod init;
mod listing;
pub mod load;
pub mod measure;
pub mod model;
mod parse;
pub mod plan;
pub mod suite;
#[cfg(test)]
mod testing;

pub use check::template::accepts;
pub use diagnostic::problem::{self, Problem, Problems, Style};
pub use diagnostic::source;
pub use expand::axis;
pub use kab_condition as condition;
pub use listing::{Entry, catalogue, suite_summary};
pub use load::{Loaded, load, load_stored, load_text, parse_yaml};
pub use measure::measured;
pub use model::schema::{self, schema};
pub use model::{cost, unit};
pub use parse::objects::{ObjectInFile, crd_folder, read_objects, read_valid_files};
pub use parse::read::{read, read_manifests};
pub use parse::{built_in, catalogue, renamed};
pub use plan::aggregation::{aggregates, needs_aggregation};
pub use plan::{Cell, Plan, PlanError, describe};
pub use suite::{LoadedSuite, SuiteRun, load_suite};
