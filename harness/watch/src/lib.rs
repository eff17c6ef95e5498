//! Watchers by the thousand, and what each of them received, as evidence.
//!
//! | module | idea |
//! |---|---|
//! | [`spec`] | what is watched, and by how many |
//! | [`raw`] | bare streams: one thread drives them all and decodes only what the evidence needs |
//! | [`runtime`] | real `kube::runtime::watcher` clients |
//! | [`nats`] | plain NATS subscribers, measured like bare streams |
//! | [`text`] | objects for those clients that are decoded only in part |
//! | [`progress`] | how far each watcher has got, for whoever waits |
//! | [`watchers`] | running watchers, of any kind |
//!
//! Every watcher writes down what happened to it ([`kab_evidence::watch`]);
//! what it means is judged afterwards, offline.

pub mod nats;
pub mod progress;
pub mod raw;
pub mod runtime;
pub mod spec;
mod stopper;
pub mod text;
pub mod watchers;

pub use spec::{Stall, WatchSpec};
pub use watchers::{Summary, WatchError, Watchers};
