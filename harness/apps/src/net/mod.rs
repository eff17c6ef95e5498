//! Network clients: for NATS ([`broker`]) and other apps ([`outbound`]).

pub mod broker;
pub mod outbound;
