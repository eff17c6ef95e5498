//! One file a step verb.

mod access;
pub(crate) mod apply;
mod audit;
mod boundary;
mod check;
mod contend;
mod copy;
mod etcd;
mod fault;
mod load;
mod request;
mod scan_files;
mod search;
mod seed;
mod servers;
mod sql;
mod subscribe;
mod transfer;
mod wait;
mod webhook;

use std::time::Duration;

use futures::future::LocalBoxFuture;
use kab_scenario::model::{Step, Verb};

pub(crate) use load::waiting;

use crate::cell::Cell;
use crate::recorder::{RecorderError, StepResults};

/// A step could not be done.
#[derive(Debug, thiserror::Error)]
pub enum StepError {
    /// The load's generator.
    #[error(transparent)]
    Load(#[from] kab_load::LoadError),
    /// The seeding.
    #[error(transparent)]
    Seed(#[from] kab_load::SeedError),
    /// A seed with `bulk`.
    #[error(transparent)]
    Bulk(#[from] seed::BulkError),
    /// What the load is.
    #[error(transparent)]
    What(#[from] crate::arrivals::BadLoad),
    /// An account of the load.
    #[error(transparent)]
    Peer(#[from] kab_backend::peer::PeerError),
    /// The kubeconfig of an account.
    #[error("cannot read the kubeconfig {} that kab wrote: {source}", path.display())]
    Kubeconfig {
        /// The file.
        path: std::path::PathBuf,
        /// What the operating system said.
        source: std::io::Error,
    },
    /// What a load is made of.
    #[error(transparent)]
    Job(#[from] crate::share::JobError),
    /// Workers.
    #[error(transparent)]
    Share(#[from] crate::share::ShareError),
    /// A search's range.
    #[error(transparent)]
    Search(#[from] kab_load::capacity::BadSearch),
    /// A search's objective.
    #[error(transparent)]
    Objective(#[from] kab_verdict::expression::BadExpression),
    /// A subscriber.
    #[error(transparent)]
    Subscriber(#[from] kab_load::SubscriberError),
    /// Watchers.
    #[error(transparent)]
    Watch(#[from] kab_watch::WatchError),
    /// The watchers' account.
    #[error(transparent)]
    Account(#[from] kab_backend::client::ClientError),
    /// A single request.
    #[error(transparent)]
    Ask(#[from] crate::ask::AskError),
    /// Objects.
    #[error(transparent)]
    Apply(#[from] apply::ApplyError),
    /// A fault of what is not there.
    #[error(transparent)]
    Fault(#[from] crate::faults::nothing_hit::NothingHit),
    /// What is to be copied.
    #[error(transparent)]
    Copy(#[from] copy::CopyError),
    /// The control plane.
    #[error(transparent)]
    Lab(#[from] kab_lab::local::LabError),
    /// PostgreSQL.
    #[error(transparent)]
    Servers(#[from] kab_lab::servers::ServersError),
    /// The cluster's nodes.
    #[error(transparent)]
    Kind(#[from] kab_lab::kind::KindError),
    /// The system under test.
    #[error(transparent)]
    System(#[from] kab_backend::deploy::DeployError),
    /// A counter that was to be made for writers.
    #[error("cannot create the counter {name} for the writers: {said}")]
    NoCounter {
        /// Its name.
        name: String,
        /// What the apiserver said.
        said: String,
    },
    /// An account that was to be made for a transfer.
    #[error("cannot create the account {code} for the transfers: {said}")]
    NoAccount {
        /// Its code.
        code: String,
        /// What the gateway said.
        said: String,
    },
    /// The configuration of a client.
    #[error("cannot write the client's configuration {}: {source}", path.display())]
    Config {
        /// The file.
        path: std::path::PathBuf,
        /// What the operating system said.
        source: std::io::Error,
    },
    /// The apiserver refused what a step needs.
    #[error("{action} failed: {source}")]
    Api {
        /// What was attempted.
        action: String,
        /// What it said.
        source: Box<kube::Error>,
    },
    /// No such apiserver.
    #[error(
        "no API server has number {0} (numbered from 0); `cluster.apiserver.replicas` sets how \
         many there are"
    )]
    NoServer(u32),
    /// The apiserver does not serve what a step names.
    #[error("the API server does not serve {0:?}; `kubectl api-resources` lists what it serves")]
    NotServed(String),
    /// An identity that is none.
    #[error(
        "{0:?} is not a service account, user or group; write `namespace/name`, `user:jane` or \
         `group:developers`"
    )]
    NotAnAccount(String),
    /// The apiserver accepted something, and did not act on it.
    #[error(
        "timed out waiting until {0}; check the logs of the API server and of the system under \
         test"
    )]
    InVain(String),
    /// What a server keeps could not be searched.
    #[error("cannot search {}: {source}", path.display())]
    Unread {
        /// The file.
        path: std::path::PathBuf,
        /// What the operating system said.
        source: std::io::Error,
    },
    /// A process.
    #[error(transparent)]
    Process(#[from] kab_lab::process::ProcessError),
    /// A condition that is none.
    #[error("{0}")]
    Condition(String),
    /// No audit log.
    #[error(
        "this cluster has no audit log that kab can read; use the provider `local` with \
         `cluster.apiserver.audit: metadata`"
    )]
    NotAudited,
    /// Counters in the database.
    #[error("{action} for the writers in PostgreSQL failed: {said}")]
    Counters {
        /// What was attempted.
        action: &'static str,
        /// What it said.
        said: String,
    },
    /// A step for a database, where there is none.
    #[error(
        "only the conventional system has a database; add `systems: [conventional]` to the step"
    )]
    NoDatabase,
    /// The database's address.
    #[error("cannot connect to PostgreSQL as {role}: {source}")]
    Database {
        /// As whom.
        role: &'static str,
        /// What went wrong.
        source: tokio_postgres::Error,
    },
    /// The evidence.
    #[error(transparent)]
    Evidence(#[from] kab_evidence::jsonl::JsonlError),
    /// The record.
    #[error(transparent)]
    Record(#[from] RecorderError),
}

impl StepError {
    /// What the apiserver said when `action` was attempted.
    pub(crate) fn api(action: &str) -> impl FnOnce(kube::Error) -> Self + use<> {
        let action = action.to_owned();
        move |source| Self::Api { action, source: Box::new(source) }
    }
}

/// What `done` finds out; nothing if the run is to stop before it has. Of steps that
/// can be left where they are.
async fn unless_stopped(
    done: impl Future<Output = Result<StepResults, StepError>>,
    cell: &Cell<'_>,
) -> Result<StepResults, StepError> {
    let stop = cell.stop();
    tokio::select! {
        () = stop.wait() => Ok(StepResults::new()),
        done = done => done,
    }
}

/// A length of time as steps tell it: in nanoseconds.
fn nanoseconds(time: Duration) -> u64 {
    u64::try_from(time.as_nanos()).unwrap_or(u64::MAX)
}

/// Does `step` in `cell`, and says what it found out. Each verb is a future of its own behind a pointer:
/// otherwise the compiler makes one function of all of them, and takes minutes for it.
pub fn run<'a>(
    step: &'a Step,
    cell: &'a Cell<'_>,
) -> LocalBoxFuture<'a, Result<StepResults, StepError>> {
    match &step.verb {
        Verb::Seed(seed) => Box::pin(seed::run(&step.name, seed, cell)),
        Verb::Subscribe(subscribe) => Box::pin(subscribe::run(&step.name, subscribe, cell)),
        Verb::Load(load) => Box::pin(load::run(&step.name, load, cell)),
        Verb::Search(search) => Box::pin(search::run(&step.name, search, cell)),
        Verb::Wait(wait) => Box::pin(wait::run(wait, cell)),
        Verb::Check(check) => Box::pin(check::run(check, cell)),
        Verb::Request(request) => Box::pin(request::run(&step.name, request, cell)),
        Verb::Fault(fault) => Box::pin(fault::run(fault, cell)),
        Verb::Apply(apply) => Box::pin(unless_stopped(apply::run(&step.name, apply, cell), cell)),
        Verb::Contend(contend) => {
            Box::pin(unless_stopped(contend::run(&step.name, contend, cell), cell))
        }
        Verb::Transfer(transfer) => {
            Box::pin(unless_stopped(transfer::run(&step.name, transfer, cell), cell))
        }
        Verb::Boundary(boundary) => {
            Box::pin(unless_stopped(boundary::run(&step.name, boundary, cell), cell))
        }
        Verb::Etcd(task) => Box::pin(unless_stopped(etcd::run(&step.name, *task, cell), cell)),
        Verb::Access(access) => {
            Box::pin(unless_stopped(access::run(&step.name, access, cell), cell))
        }
        Verb::ScanFiles(scan) => Box::pin(scan_files::run(&step.name, scan, cell)),
        Verb::Audit(count) => Box::pin(unless_stopped(audit::run(&step.name, count, cell), cell)),
        Verb::Servers(task) => Box::pin(unless_stopped(servers::run(task, cell), cell)),
        Verb::Sql(sql) => Box::pin(sql::run(&step.name, sql, cell)),
        Verb::Webhook(hook) => Box::pin(unless_stopped(webhook::run(&step.name, hook, cell), cell)),
        Verb::Copy(copies) => Box::pin(unless_stopped(copy::run(copies, cell), cell)),
    }
}

/// Step results from pairs of name and value.
fn results<const N: usize>(pairs: [(&str, serde_json::Value); N]) -> StepResults {
    pairs.into_iter().map(|(name, value)| (name.to_owned(), value)).collect()
}
