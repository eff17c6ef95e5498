//! Decides what each operation does: its kind, target entity, identity and payload.

pub mod keys;
pub mod payload;
pub mod rolling;
pub mod work;
pub mod workload;
