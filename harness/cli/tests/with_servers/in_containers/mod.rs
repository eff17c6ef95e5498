//! The tests that start containers. They run one at a time.

mod engine_user;
mod k3s;
mod kind;
mod long_kind;
mod server_containers;
