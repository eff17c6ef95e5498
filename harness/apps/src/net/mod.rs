//! Network clients: for NATS ([`broker`]), the API server ([`client`]) and other apps ([`outbound`]).

pub mod broker;
pub mod client;
pub mod outbound;
