//! Evidence on disk: the layout of run and suite folders, locking, and crash-safe files.

mod calibrations;
pub mod folder;
pub mod jsonl;
pub mod lock;
pub mod rounds;
pub mod suite;
