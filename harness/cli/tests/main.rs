//! The integration tests of this crate. They share one binary, because linking each one takes seconds.

// clippy's exemptions for tests do not cover their helper functions.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, clippy::print_stderr)]

mod access;
mod bad_input;
#[path = "../../scenario/tests/support/blocks.rs"]
#[allow(dead_code)]
mod blocks;
mod common;
mod compare;
mod conventional;
mod datastores;
mod durability;
mod encodings;
mod engine_user;
mod existing;
mod export;
mod faults;
mod full_disk;
mod inspect;
mod k3s;
mod kind;
mod kubeconfig;
mod language;
mod links;
mod manual;
mod must_find;
mod oldest;
mod operator;
mod operator_bugs;
mod planted_anomalies;
mod proxies;
mod publish;
mod published;
mod quickstart;
mod random_faults;
mod server_containers;
mod server_metrics;
mod suite;
mod systems;
mod terminal;
mod threshold;
mod tracing;
mod up_down;
mod workers;
mod workload;
