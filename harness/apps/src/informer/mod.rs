//! The informer process: watches Todos and notifies one subscriber of every change.
//!
//! A change passes through these modules:
//!
//! 1. [`reflector`] lists and watches; [`watch_recorder`] logs what it receives.
//! 2. [`cache`] drops changes that are already known.
//! 3. [`queue`] delivers with retries, or [`callback`] without; both use [`notify`].
//! 4. [`dead_letter`] records failed deliveries, and [`recorder`] writes Kubernetes Events.
//! 5. [`progress`] tracks the delivered revision, which [`lease`] stores for the next leader.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use k8s_openapi::api::core::v1::Event;
use kab_cluster::client::connect;
use kube::Client;
use kube::api::Api;
use serde::{Deserialize, Serialize};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::task::JoinSet;

use crate::defect::{Defect, Defects, has_status};
use crate::entity::Todo;
use crate::spans::Spans;
use crate::{AppError, Stop, announce, terminated};

mod cache;
mod callback;
mod dead_letter;
mod lease;
mod notify;
mod progress;
mod queue;
mod recorder;
mod reflector;
mod watch_recorder;

use cache::Cache;
use lease::{Candidate, Leader};
use notify::Notifier;
use progress::Progress;
use reflector::{Reflector, ReflectorOptions, Start};
use watch_recorder::WatchRecorder;

/// Configuration file of the informer process.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct InformerConfig {
    /// Empty in a pod, which uses its service account.
    #[serde(default)]
    pub kubeconfig: PathBuf,
    pub namespace: String,
    /// Index of the subscriber, from 0.
    pub subscriber: u32,
    /// Base URL of the subscriber, which receives `POST /api/todonotifications`.
    pub subscriber_url: String,
    /// Index of this replica, from 0.
    #[serde(default)]
    pub replica: u32,
    /// Holder identity in the Lease, unique among running replicas. Generated if absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub identity: Option<String>,
    /// The deliberate flaws that this process has.
    #[serde(default)]
    pub defects: Defects,
    #[serde(default)]
    pub delivery: Delivery,
}

/// Retry, concurrency and resync settings.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Delivery {
    /// Delivery attempts before a change becomes a dead letter.
    pub attempts: u32,
    /// Backoff after the first failure. Doubles with each further failure.
    pub first_pause_ms: u64,
    /// Maximum backoff.
    pub longest_pause_ms: u64,
    /// Maximum number of concurrent notifications.
    pub parallel: u32,
    /// Timeout for the subscriber's response.
    pub timeout_ms: u64,
    /// Interval between full lists, which find changes that the watch missed.
    pub resync_s: u64,
}

impl Default for Delivery {
    fn default() -> Self {
        Self {
            attempts: 12,
            first_pause_ms: 100,
            longest_pause_ms: 30_000,
            parallel: 16,
            timeout_ms: 5_000,
            resync_s: 300,
        }
    }
}

/// Returns the process name of a replica, such as `informer-0` or `informer-0-1`.
pub fn process_name(subscriber: u32, replica: u32) -> String {
    match replica {
        0 => format!("informer-{subscriber}"),
        n => format!("informer-{subscriber}-{n}"),
    }
}

/// `source.component` of the informer's Kubernetes Events.
pub const EVENT_SOURCE: &str = "todos-informer";

/// Runs until SIGTERM or a fatal error.
pub(super) async fn run(config: InformerConfig, spans: Arc<Spans>) -> Result<(), AppError> {
    let client = connect(&config.kubeconfig).await?;
    let stop: Stop = terminated()?.boxed().shared();
    let (recorder, events) = mpsc::unbounded_channel();
    let events_api = Api::namespaced(client.clone(), &config.namespace);
    let mut background = JoinSet::new();
    background.spawn(recorder::record_all(events, events_api));
    let notifier = Arc::new(Notifier::new(&config, client.clone(), spans)?);
    let mut informer = Informer { config, client, notifier, recorder, stop, announced: false };
    if informer.needs_lease() {
        informer.run_with_lease().await
    } else {
        informer.watch_and_deliver(Start::Listing, None).await.map(drop)
    }
}

struct Informer {
    config: InformerConfig,
    client: Client,
    notifier: Arc<Notifier>,
    recorder: mpsc::UnboundedSender<Event>,
    stop: Stop,
    /// Whether the readiness line was printed.
    announced: bool,
}

/// Why [`Informer::watch_and_deliver`] returned.
enum Exit {
    /// The process received SIGTERM.
    Stopped,
    /// Another replica may be the leader now.
    LeaseLost,
}

impl Informer {
    fn has(&self, defect: Defect) -> bool {
        self.config.defects.has(defect)
    }

    /// Returns true if the informer stores its position or elects a leader.
    fn needs_lease(&self) -> bool {
        !self.has(Defect::ReplayOnStart) || !self.has(Defect::EveryReplicaNotifies)
    }

    /// Competes for the Lease, and notifies while this replica is the leader.
    async fn run_with_lease(&mut self) -> Result<(), AppError> {
        let mut candidate = Candidate::new(&self.config, self.client.clone());
        // After a failed renewal, this process has delivered more than the Lease says.
        let mut own_position = None;
        loop {
            let stop = self.stop.clone();
            let mut leader = loop {
                let other_leader = candidate.other_leader();
                tokio::select! {
                    leader = candidate.acquire() => break leader,
                    () = other_leader, if !self.announced => self.announce()?,
                    () = stop.clone() => return Ok(()),
                }
            };
            let start = match leader.delivered().max(own_position) {
                Some(position) if !self.has(Defect::ReplayOnStart) => Start::After(position),
                _ => Start::Listing,
            };
            let progress = Progress::default();
            match self.watch_and_deliver(start, Some((&mut leader, &progress))).await? {
                Exit::Stopped => {
                    leader.release(progress.delivered()).await;
                    return Ok(());
                }
                Exit::LeaseLost => {
                    tracing::warn!("the Lease is lost; another replica may notify now");
                    own_position = own_position.max(progress.delivered());
                }
            }
        }
    }

    /// Watches and delivers changes until shutdown or the loss of the Lease.
    async fn watch_and_deliver(
        &mut self,
        start: Start,
        leadership: Option<(&mut Leader, &Progress)>,
    ) -> Result<Exit, AppError> {
        let todos: Api<Todo> = Api::namespaced(self.client.clone(), &self.config.namespace);
        let no_retry = self.has(Defect::NoRetry);
        let options = ReflectorOptions {
            start,
            from_watch_cache: self.has(Defect::ReplayOnStart),
            resync: (!no_retry).then(|| Duration::from_secs(self.config.delivery.resync_s)),
        };
        let cache = Cache::new(self.has(Defect::ReplayOnStart), has_status(&self.config.defects));
        let log = WatchRecorder::open(self.config.subscriber, &self.config.namespace)?;
        let (updates, queue) = mpsc::unbounded_channel();
        let (established, watching) = oneshot::channel();
        let mut reader = JoinSet::new();
        reader.spawn(Reflector::new(todos, options, cache, updates, established, log).run());

        let unsaved = Progress::default();
        let (leader, progress) =
            leadership.map_or((None, &unsaved), |(leader, saved)| (Some(leader), saved));
        let (saved, is_saved) = watch::channel(leader.is_none());
        let renewal = async {
            match leader {
                Some(leader) => leader.renew_until_lost(progress, &saved).await,
                None => std::future::pending().await,
            }
        };
        let (notifier, stop) = (Arc::clone(&self.notifier), self.stop.clone());
        let recorder = self.recorder.clone();
        let handling = async {
            if no_retry {
                callback::run(&notifier, &recorder, queue, progress, stop).await
            } else {
                queue::run(notifier, recorder, queue, progress, stop).await
            }
        };
        let ready = async {
            // Report readiness only once the watch is open and a position is stored. Otherwise a
            // failover could lose a change. The senders outlive this future.
            let _ = watching.await;
            let _ = is_saved.clone().wait_for(|saved| *saved).await;
            if !self.announced {
                self.announce()?;
            }
            std::future::pending::<Result<Exit, AppError>>().await
        };
        tokio::select! {
            outcome = ready => outcome,
            outcome = handling => outcome.map(|()| Exit::Stopped),
            () = renewal => Ok(Exit::LeaseLost),
        }
    }

    fn announce(&mut self) -> Result<(), AppError> {
        self.announced = true;
        announce(None)
    }
}
