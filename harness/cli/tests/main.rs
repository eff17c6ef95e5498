//! Every integration test of this crate, in one program: a program links in seconds.

// Helpers of tests are tests, to everybody but clippy.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, clippy::print_stderr)]

mod access;
mod bad_input;
#[path = "../../scenario/tests/support/blocks.rs"]
#[allow(dead_code)]
mod blocks;
mod common;
mod compare;
mod contained;
mod conventional;
mod data;
mod datastores;
mod durability;
mod encodings;
mod existing;
mod faults;
mod full_disk;
mod guide;
mod kind;
mod kubeconfig;
mod language;
mod links;
mod must_find;
mod oldest;
mod operator;
mod publish;
mod published;
mod quickstart;
mod servers;
mod suite;
mod systems;
mod terminal;
mod threshold;
mod tracing;
mod up_down;
mod workers;
mod workload;
