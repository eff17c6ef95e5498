//! `kab bench-worker`: runs one task with kab's load generator, including its operation log, or
//! with hyper's client. It is a separate process, so that it can be measured like the other tools.
//!
//! The null server is kab's own test server, which stores nothing.

use std::net::SocketAddr;
use std::num::{NonZeroU32, NonZeroU64};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use async_recursion::async_recursion as boxed;
use kab_backend::entity::{GROUP, KIND, PLURAL, VERSION};
use kab_backend::peer::{PeerError, peer};
use kab_calibrate::engine::tls_peer;
use kab_evidence::clock::Mono;
use kab_evidence::error::with_causes;
use kab_evidence::jsonl::{JsonlError, JsonlWriter};
use kab_evidence::oplog::OpKind;
use kab_load::dialect::CustomResource;
use kab_load::draw::Draws;
use kab_load::workload::Existing;
use kab_load::{
    Arrivals, Closed, Deadlines, Identities, Keys, LoadError, LoadSpec, LoadSummary, Mix,
    Popularity, Schedule, ThinkTime, Todos, Until, Waiting, Work, run_load,
};
use kab_wire::{Peer, Protocol};
use serde::{Deserialize, Serialize};

use crate::hyper_client::{ClosedLoop, HyperError};
use crate::task::{MESSAGE_BYTES, Task, dummy_token};

/// Configuration file of the worker.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct WorkerConfig {
    pub target: Target,
    pub task: Task,
    /// False for HTTP/1.1.
    pub http2: bool,
    /// True to send with hyper's client instead of kab's load generator.
    #[serde(default)]
    pub hyper: bool,
    pub connections: u32,
    /// Determines the names of the objects to create or read.
    pub seed: u64,
    /// Path of the operation log.
    pub oplog: PathBuf,
}

/// The server that receives the load.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", rename_all_fields = "camelCase")]
pub enum Target {
    /// An API server, with the credentials in `kubeconfig`.
    Cluster { kubeconfig: PathBuf, namespace: String },
    /// The null server, over TLS.
    Null {
        address: SocketAddr,
        /// CA certificate (PEM).
        ca: String,
        namespace: String,
    },
}

impl WorkerConfig {
    async fn peer(&self) -> Result<Peer, WorkerError> {
        let protocol = if self.http2 { Protocol::Http2 } else { Protocol::Http1 };
        match &self.target {
            Target::Cluster { kubeconfig, .. } => Ok(peer(kubeconfig, protocol).await?),
            Target::Null { address, ca, .. } => {
                let peer = tls_peer(*address, protocol, ca).map_err(|error| invalid(&*error))?;
                Ok(peer.with_header("authorization", &format!("Bearer {}", dummy_token())))
            }
        }
    }

    fn dialect(&self) -> CustomResource {
        let (Target::Cluster { namespace, .. } | Target::Null { namespace, .. }) = &self.target;
        CustomResource::namespaced(&format!("{GROUP}/{VERSION}"), KIND, namespace, PLURAL)
    }

    fn todos(&self) -> Result<Todos, WorkerError> {
        Todos::new("bench", self.seed, MESSAGE_BYTES).map_err(invalid)
    }
}

/// The load generator's own summary, which the worker prints.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct WorkerReport {
    /// Acknowledged operations.
    pub ok: u64,
    /// Operations with any other outcome.
    pub not_ok: u64,
    /// From the first scheduled start to the last response.
    pub seconds: f64,
    /// CPU of the whole process during the task.
    pub cpu_seconds: f64,
    /// CPU of the generator's thread.
    pub generator_cpu_seconds: f64,
    /// 99th percentile of the send delay.
    pub lateness_p99_ms: f64,
}

/// The worker could not run its task.
#[derive(Debug, thiserror::Error)]
pub enum WorkerError {
    #[error(transparent)]
    Peer(#[from] PeerError),
    #[error(transparent)]
    Load(#[from] LoadError),
    #[error(transparent)]
    OpLog(#[from] JsonlError),
    #[error("hyper's client failed: {0}")]
    Hyper(#[from] HyperError),
    /// The task or its target is invalid.
    #[error("the task failed: {0}")]
    Task(String),
}

/// Runs the task of `config`. Failed requests are counted in the report, and are not an error.
#[boxed(?Send)]
pub async fn work(config: &WorkerConfig) -> Result<WorkerReport, WorkerError> {
    let todos = config.todos()?;
    let (arrivals, mix) = arrivals(config.task)?;
    let spec = LoadSpec {
        work: Work {
            step: "bench".to_owned(),
            mix,
            todos: todos.clone(),
            existing: Some(todos),
            deadlines: Deadlines::all(Duration::from_secs(30)),
            identities: Identities::ONE,
            peers: vec![config.peer().await?],
            dialect: Arc::new(config.dialect()),
            nonce: config.seed,
            first_sequence: 0,
        },
        arrivals,
        start: Mono::now().plus(Duration::from_millis(20)),
        max_in_flight: 1_000,
        connections: Some(config.connections),
        waiting: Waiting::Timer,
        must_succeed: false,
        retries: 0,
    };
    let oplog = Arc::new(JsonlWriter::append_to(&config.oplog)?);
    let start = spec.start;
    let summary = run_load(&spec, &oplog, std::future::pending()).await?;
    let elapsed = Mono::now().since(start);
    if let Some(oplog) = Arc::into_inner(oplog) {
        oplog.finish()?;
    }
    Ok(report(&summary, elapsed))
}

/// Like [`work`], with hyper's client. Returns the number of successful requests. The caller's
/// runtime must have one thread.
#[boxed(?Send)]
pub async fn work_with_hyper(config: &WorkerConfig) -> Result<u64, WorkerError> {
    let (kind, count, in_flight) = match config.task {
        Task::Create { count, in_flight } => (OpKind::Create, count, in_flight),
        Task::Get { count, in_flight } | Task::NullGet { count, in_flight } => {
            (OpKind::Get, count, in_flight)
        }
        Task::Rate { .. } => return Err(WorkerError::Task("hyper has no open loop".to_owned())),
    };
    let (peer, dialect, todos) = (config.peer().await?, config.dialect(), config.todos()?);
    let (nonce, connections) = (config.seed, config.connections);
    let load = ClosedLoop { peer, dialect, todos, kind, nonce, count, in_flight, connections };
    Ok(load.run().await?)
}

fn invalid(error: impl std::error::Error) -> WorkerError {
    WorkerError::Task(with_causes(&error))
}

fn arrivals(task: Task) -> Result<(Arrivals, Mix), WorkerError> {
    let closed = |count: u64, in_flight: u32| {
        Arrivals::closed(Closed {
            clients: NonZeroU32::new(in_flight).unwrap_or(NonZeroU32::MIN),
            think: ThinkTime::None,
            until: Until::Operations(count),
            draws: Draws::new(0, "bench"),
        })
    };
    Ok(match task {
        Task::Create { count, in_flight } => (closed(count, in_flight), Mix::creates()),
        Task::Rate { per_second, seconds } => {
            let duration = Duration::from_secs(seconds);
            let schedule = Schedule::constant(per_second, duration).map_err(invalid)?;
            (Arrivals::Open(schedule), Mix::creates())
        }
        Task::Get { count, in_flight } | Task::NullGet { count, in_flight } => {
            let draws = Draws::new(0, "bench/keys");
            let keys = Keys::new(NonZeroU64::MIN, Popularity::Uniform, draws);
            let draws = Draws::new(0, "bench/mix");
            let gets = [(Existing::Get, 1)];
            let mix = Mix::over(keys.map_err(invalid)?, [], gets, draws);
            (closed(count, in_flight), mix.map_err(invalid)?)
        }
    })
}

fn report(summary: &LoadSummary, elapsed: Duration) -> WorkerReport {
    let outcomes = summary.outcomes;
    let p99 = summary.lateness.quantile(0.99).unwrap_or_default();
    WorkerReport {
        ok: outcomes.ok,
        not_ok: outcomes.total() - outcomes.ok,
        seconds: elapsed.as_secs_f64(),
        cpu_seconds: summary.cpu.as_secs_f64(),
        generator_cpu_seconds: summary.generator_cpu.as_secs_f64(),
        lateness_p99_ms: p99.as_secs_f64() * 1e3,
    }
}
