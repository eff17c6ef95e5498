//! Clusters for kab: assets, providers, child processes.

pub mod assets;
pub mod cgroup;
pub mod container;
pub mod disk;
pub mod engine;
mod folders;
pub mod image;
pub mod k3s;
pub mod keep;
pub mod kind;
pub mod local;
mod places;
pub mod process;
pub mod progress;
pub mod servers;
