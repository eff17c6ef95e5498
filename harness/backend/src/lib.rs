//! Deploys the systems under test. Start at [`system::Deployed`], which the runner uses.
//!
//! Each module uses only those above it:
//!
//! | module | content |
//! |---|---|
//! | [`peer`] | turns a kubeconfig into connection settings for the load generator |
//! | [`deploy`] | shared building blocks: objects, accounts, processes, errors |
//! | [`bare`] | an API server with the user's own CRD, and nothing else |
//! | [`kubernetes`] | the naive and hardened systems, which store custom resources |
//! | [`conventional`] | the system that uses PostgreSQL and NATS |
//! | [`controller`] | the operator's process |
//! | [`standin`] | runs pods as local processes, in clusters without nodes |
//! | [`operator`] | deploys a system through the operator |
//! | [`pods`] | runs a system in pods, in clusters with nodes |
//! | [`system`] | one interface to all deployed systems |
//! | [`sweep`] | deletes everything that kab created in a cluster |
//! | [`app`] | entry point of each process of a system |
//!
//! The processes themselves are in `kab-apps`, because they are measured: only they are fully
//! optimised.

pub mod aggregation;
pub mod app;
pub mod bare;
pub mod controller;
pub mod conventional;
pub mod deploy;
pub mod kubernetes;
pub mod operator;
pub mod peer;
pub mod pods;
pub mod standin;
pub mod sweep;
pub mod system;

pub use kab_apps::{defect, entity, rules, store};
