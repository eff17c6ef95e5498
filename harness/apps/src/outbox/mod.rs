//! Notifications in the conventional system, with the transactional outbox pattern.
//!
//! The [`relay`] publishes PostgreSQL's outbox rows to NATS, and one [`consumer`] per subscriber
//! delivers them over HTTP.

mod announcement;
pub mod consumer;
pub mod relay;
