//! Methods of [`super::Local`] that access etcd directly, bypassing the API server.

mod backup;
mod grpc;
mod keys;
mod maintenance;
mod members;

pub use maintenance::EtcdStatus;
pub use members::Leadership;
