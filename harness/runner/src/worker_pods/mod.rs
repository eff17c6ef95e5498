//! The pods that send the loads and run the watchers of one cell, inside an existing cluster.
//!
//! They cannot reach this machine, so kab forwards a port of each through the API server, and opens a
//! [`Session`] for each step. A worker keeps its evidence until kab fetches it, and kab converts
//! its times to the run's clock. The workers' end is in `load/workers/server.rs`.

mod clock;
mod health;
mod logs;
pub mod manifest;
pub mod protocol;
mod session;
mod watchers;

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::Duration;

use futures::future::try_join_all;
use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::{Event, Pod, Secret};
use kab_backend::deploy::{DeployError, apply};
use kab_evidence::error::with_causes;
use kab_evidence::record::WorkerPodRecord;
use kab_lab::progress::Progress;
use kab_scenario::describe::counted;
use kab_scenario::model;
use kube::Client;
use kube::api::{Api, ListParams};
use serde_json::{Value, json};
use tokio::time::{sleep, timeout};

pub use self::clock::Offset;
use self::health::{Health, PodHealth, State};
use self::manifest::{CA_FOLDER, NAME_LABEL, PULL_SECRET};
pub use self::session::{Session, SessionError};
pub use self::watchers::PodWatchers;
use crate::link::Link;
use crate::sync::{into_inner, locked};

const JOB: &str = "kab-workers";

/// The API group of the constraints that give each namespace its own range of users.
const OPENSHIFT_SECURITY: &str = "security.openshift.io";

/// How long a pod's status may take to show why its connection ended.
const CAUSE_TIMEOUT: Duration = Duration::from_secs(15);

const SESSION_TIMEOUT: Duration = Duration::from_secs(60);

const POLL_INTERVAL: Duration = Duration::from_millis(200);

#[derive(Debug, thiserror::Error)]
pub enum PodsError {
    #[error("cannot create the workers' Job: {0}")]
    Job(#[from] DeployError),
    #[error(
        "a worker did not start: {0}. Check that the nodes can pull `--worker-image`, that it has this \
         version of kab, and that they have room for `cluster.workerPods`"
    )]
    NotStarted(String),
    #[error(
        "cannot read the Secret {name}: {source}; correct `cluster.workerPods.imagePullSecret`"
    )]
    PullSecret { name: String, source: Box<kube::Error> },
    #[error("a worker failed: {0}")]
    Lost(String),
}

pub struct WorkerPods {
    api: Api<Pod>,
    health: Health,
    /// One for each pod. A worker exits when it has no session left.
    idle_sessions: Vec<Session>,
    records: Mutex<Vec<WorkerPodRecord>>,
    unfetched: Mutex<Vec<logs::Unfetched>>,
}

impl WorkerPods {
    /// Creates the Job in `namespace`, and waits until each of its pods responds.
    pub async fn start(
        wanted: &model::WorkerPods,
        client: Client,
        namespace: &str,
        progress: &dyn Progress,
    ) -> Result<Self, PodsError> {
        progress.status(&format!("starting {}", counted(wanted.count.into(), "worker pod")));
        if let Some(secret) = &wanted.image_pull_secret {
            copy_pull_secret(&client, secret, namespace).await?;
        }
        let assigns_user = client
            .list_api_groups()
            .await
            .is_ok_and(|all| all.groups.iter().any(|group| group.name == OPENSHIFT_SECURITY));
        let job = manifest::job(JOB, wanted.count, manifest::restricted_pod(wanted, assigns_user));
        apply(&Api::<Job>::namespaced(client.clone(), namespace), "kab", JOB, &job).await?;
        let api = Api::namespaced(client.clone(), namespace);
        let health = health::follow(api.clone(), &format!("{NAME_LABEL}={JOB}"));
        let events = &Api::namespaced(client, namespace);
        let mut pods = Self {
            api,
            health,
            idle_sessions: Vec::new(),
            records: Mutex::default(),
            unfetched: Mutex::default(),
        };
        let (starting, limit) = (&pods, wanted.start_timeout);
        let first_session = |worker| async move {
            let mut state = None;
            let awaited = starting.await_worker(worker, &mut state, progress);
            let Ok(started) = timeout(limit.duration(), awaited).await else {
                let state = match state {
                    Some(state) => state,
                    None => why_no_pod(events).await,
                };
                return Err(format!("after {limit}, {state}"));
            };
            started
        };
        let started = try_join_all((0..wanted.count).map(first_session)).await;
        let (sessions, records) = started.map_err(PodsError::NotStarted)?.into_iter().unzip();
        (pods.idle_sessions, pods.records) = (sessions, Mutex::new(records));
        Ok(pods)
    }

    /// Opens the first session with `worker`. Keeps in `state` what it is waiting for.
    async fn await_worker(
        &self,
        worker: u32,
        state: &mut Option<String>,
        progress: &dyn Progress,
    ) -> Result<(Session, WorkerPodRecord), String> {
        loop {
            let pod = self.health.borrow().get(&worker).cloned();
            let Some(PodHealth { name, node, cpu_limit, state: now }) = pod else {
                sleep(POLL_INTERVAL).await;
                continue;
            };
            let text = match now {
                State::Failed(cause) => return Err(format!("pod {name} {cause}")),
                State::Starting => format!("pod {name} is still starting"),
                State::Blocked(cause) => {
                    let text = format!("pod {name} {cause}");
                    if state.as_ref() != Some(&text) {
                        progress.status(&format!("waiting, because {text}"));
                    }
                    text
                }
                State::Running => {
                    match self.connect(&name).await {
                        Ok(session) => {
                            if let Some(limit) = &cpu_limit {
                                progress.alert(&format!("warning: the cluster has given pod {name} a CPU limit of {limit}"));
                            }
                            return Ok((
                                session,
                                WorkerPodRecord { cpu_limit, ..WorkerPodRecord::new(name, node) },
                            ));
                        }
                        // It may not listen yet.
                        Err(error @ (SessionError::Ended | SessionError::Forward(_))) => {
                            format!("pod {name} runs, but {}", with_causes(&error))
                        }
                        Err(error) => return Err(format!("pod {name}: {}", with_causes(&error))),
                    }
                }
            };
            *state = Some(text);
            sleep(POLL_INTERVAL).await;
        }
    }

    async fn connect(&self, pod: &str) -> Result<Session, SessionError> {
        let connect = async {
            let forward = self.api.portforward(pod, &[protocol::PORT]).await;
            let mut forward = forward.map_err(|error| SessionError::Forward(Box::new(error)))?;
            let stream = forward.take_stream(protocol::PORT).ok_or(SessionError::Ended)?;
            Session::open(Link::kept_alive(stream)).await
        };
        timeout(SESSION_TIMEOUT, connect).await.unwrap_or(Err(SessionError::Ended))
    }

    pub fn count(&self) -> u32 {
        u32::try_from(self.idle_sessions.len()).unwrap_or(u32::MAX)
    }

    pub async fn session(&self, worker: u32) -> Result<Session, PodsError> {
        match self.connect(&self.record(worker, |record| record.name.clone())).await {
            Ok(session) => Ok(session),
            Err(error) => Err(PodsError::Lost(self.lose(worker, &error).await)),
        }
    }

    /// Points one of kab's kubeconfigs to the API server's address inside the cluster, without a proxy.
    pub fn kubeconfig(&self, text: &str) -> String {
        let mut config: Value = serde_json::from_str(text).unwrap_or_default();
        let server = self.idle_sessions.first().map(|session| &session.server);
        if let Some(cluster) = config.pointer_mut("/clusters/0/cluster") {
            let authority = format!("{CA_FOLDER}/ca.crt");
            *cluster = json!({ "server": server, "certificate-authority": authority });
        }
        config.to_string()
    }

    /// Measures the clock of `worker` at the end of `session`, and records the error of its times.
    pub async fn check_clock(
        &self,
        worker: u32,
        session: &mut Session,
    ) -> Result<(), SessionError> {
        let error = session.offset.error_until(session.measure_clock().await?);
        let error = u64::try_from(error.as_nanos()).unwrap_or(u64::MAX);
        self.record(worker, |record| {
            if error >= record.clock_error {
                (record.clock_offset, record.clock_error) = (session.offset.ahead(), error);
            }
        });
        Ok(())
    }

    /// Records that `worker` failed, which invalidates the cell. Returns the name of its pod with the
    /// cause, which is `error` unless Kubernetes knows a better one.
    pub async fn lose(&self, worker: u32, error: &SessionError) -> String {
        if let Some(known) = self.record(worker, |record| record.failure.clone()) {
            return known;
        }
        let cause_in = |pods: &BTreeMap<u32, PodHealth>| match &pods.get(&worker)?.state {
            State::Failed(cause) => Some(cause.clone()),
            _ => None,
        };
        let mut health = self.health.clone();
        if matches!(error, SessionError::Ended | SessionError::Forward(_)) {
            let _ = timeout(CAUSE_TIMEOUT, health.wait_for(|pods| cause_in(pods).is_some())).await;
        }
        let cause = cause_in(&health.borrow());
        let cause = cause.unwrap_or_else(|| format!("failed: {}", with_causes(error)));
        self.record(worker, |record| {
            let text = format!("pod {} on node {} {cause}", record.name, record.node);
            record.failure.get_or_insert(text).clone()
        })
    }

    /// Fails if a worker has failed.
    pub fn check(&self) -> Result<(), PodsError> {
        let failure = locked(&self.records).iter().find_map(|record| record.failure.clone());
        failure.map_or(Ok(()), |failure| Err(PodsError::Lost(failure)))
    }

    fn record<T>(&self, worker: u32, access: impl FnOnce(&mut WorkerPodRecord) -> T) -> T {
        access(&mut locked(&self.records)[worker as usize])
    }

    /// Lets the workers exit. Their Job is deleted with kab's namespace.
    pub fn stop(self) -> Vec<WorkerPodRecord> {
        into_inner(self.records)
    }
}

/// A pod can use only the Secrets of its own namespace.
async fn copy_pull_secret(
    client: &Client,
    from: &model::SecretRef,
    namespace: &str,
) -> Result<(), PodsError> {
    let secrets = |namespace| Api::<Secret>::namespaced(client.clone(), namespace);
    let found =
        secrets(&from.namespace).get(&from.name).await.map_err(|source| PodsError::PullSecret {
            name: format!("{}/{}", from.namespace, from.name),
            source: Box::new(source),
        })?;
    let copy = json!({
        "apiVersion": "v1", "kind": "Secret", "metadata": { "name": PULL_SECRET },
        "type": found.type_, "data": found.data,
    });
    Ok(apply(&secrets(namespace), "kab", PULL_SECRET, &copy).await?)
}

/// Returns the Job controller's reason, such as a quota or an admission policy.
async fn why_no_pod(events: &Api<Event>) -> String {
    let selector = format!("involvedObject.name={JOB},reason=FailedCreate");
    let found = events.list(&ListParams::default().fields(&selector)).await;
    let message = found.ok().and_then(|found| found.items.into_iter().next_back()?.message);
    let message = message.as_deref().unwrap_or("it has no event that says why");
    format!("the Job {JOB} has not created its pod ({message})")
}
