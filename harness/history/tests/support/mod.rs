//! Generated histories, and a second opinion on them. The benchmark uses both, too.

pub mod database;
pub mod porcupine;
pub mod simulation;
