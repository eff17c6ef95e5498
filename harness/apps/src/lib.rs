//! The processes ("apps") of the systems under test, which all implement the same Todo service.
//!
//! - On Kubernetes: [`gateway`] → API server (which calls the [`webhook`]) → [`informer`].
//! - Conventional: [`gateway`] → PostgreSQL → [`relay`] → NATS → [`consumer`].
//!
//! With all its [`defect`]s, the Kubernetes system imitates the "original application",
//! crixo/k8s-as-backend.
//!
//! [`run`] starts an app. It reads one JSON file, logs to stderr, and serves until SIGTERM. When it
//! is ready, it prints one line to stdout: `{"ready":{"address":"127.0.0.1:41001"}}`.

use std::path::Path;
use std::sync::Arc;

use async_recursion::async_recursion as boxed;
use futures::FutureExt;

mod error;
mod fixtures;
pub mod gateway;
pub mod informer;
mod model;
mod net;
mod outbox;
mod process;
mod spans;
pub mod store;
pub mod webhook;

pub use error::AppError;
use error::io_error;
pub use fixtures::{hook, probe, transfer};
pub use model::{defect, entity, rules};
pub use net::{broker, outbound};
pub use outbox::{consumer, relay};
pub use process::{Readiness, Ready, announce, any_loopback_port, prepare, read, terminated};
use process::{SHUTDOWN_TIMEOUT, Stop, endpoint, listen};
use spans::Spans;

/// Runs the app called `name` with the configuration file `config` until SIGTERM.
#[boxed(?Send)]
pub async fn run(name: &str, config: &Path) -> Result<(), AppError> {
    prepare();
    match name {
        "gateway" => with_spans(name, gateway::run, read(config)?).await,
        "webhook" => with_spans(name, webhook::run, read(config)?).await,
        "informer" => {
            let config: informer::InformerConfig = read(config)?;
            let process = informer::process_name(config.subscriber, config.replica);
            with_spans(&process, informer::run, config).await
        }
        "relay" => with_spans(name, relay::run, read(config)?).await,
        "consumer" => {
            let config: consumer::ConsumerConfig = read(config)?;
            let process = format!("consumer-{}", config.subscriber);
            with_spans(&process, consumer::run, config).await
        }
        "hook" => hook::run(read(config)?).boxed_local().await,
        "probe" => probe::run(read(config)?).boxed_local().await,
        // In place of a file, it gets the path of an object.
        "reader" => fixtures::reader::run(config).boxed_local().await,
        // No spans, because the scenario kills this client.
        "transfer" => transfer::run(read(config)?).boxed_local().await,
        // Its configuration file is a kubeconfig, as for any operator under test.
        "coupon-operator" => fixtures::coupons::run(config).boxed_local().await,
        other => Err(AppError::Unknown(other.to_owned())),
    }
}

/// Runs `app`, and flushes its spans even if it fails.
async fn with_spans<C, F>(
    process: &str,
    app: impl FnOnce(C, Arc<Spans>) -> F,
    config: C,
) -> Result<(), AppError>
where
    F: Future<Output = Result<(), AppError>>,
{
    let spans = Arc::new(Spans::open(process)?);
    // Boxed, or the compiler would inline all apps into one function.
    let outcome = app(config, Arc::clone(&spans)).boxed_local().await;
    outcome.and(spans.finish().map_err(AppError::from))
}
