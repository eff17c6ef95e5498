//! The HTTP and SQL calls whose time a step measures.
//!
//! They are generic in their libraries, and so would be compiled by the crate that calls them. `kab-runner` is too
//! large to optimise fully, and would even reuse the unoptimised copies in `kab-backend`. Each function here is
//! therefore not generic, and boxed if it is `async`.

pub mod http;
pub mod sql;
