//! Runs thousands of watchers, and records what each one receives.
//!
//! Describe a group with [`WatchSpec`], start it with one of the clients below, and control it
//! through [`Watchers`]. The evidence ([`kab_evidence::watch`]) is evaluated after the run.
//!
//! | client | description |
//! |---|---|
//! | [`raw`] | minimal watch streams, all on one thread |
//! | [`runtime`] | `kube::runtime::watcher`, as operators use it |
//! | [`nats`] | NATS subscribers, for comparison with the conventional system |
//!
//! [`text`] has a cheaply decoded object type for other users of `kube`'s watcher.

pub mod nats;
pub mod progress;
pub mod raw;
pub mod runtime;
pub mod spec;
pub mod text;
pub mod watchers;

pub use spec::{Relist, Stall, WatchSpec};
pub use watchers::{Summary, WatchError, Watchers};
