//! Loopback networking for child processes: port allocation, and relays for network faults.

pub(crate) mod links;
pub(crate) mod ports;
