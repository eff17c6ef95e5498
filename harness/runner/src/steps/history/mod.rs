//! `history`: clients send random requests during random faults, and log every response.
//!
//! The step only records; the evaluation runs the checks of `kab_history` on the log.
//!
//! | module | job |
//! |---|---|
//! | `generator` | chooses the next request |
//! | `kubernetes`, `gateway` | translate requests and responses |
//! | `session` | sends requests, and logs them |
//! | `watcher` | follows the changes |
//! | `faults` | injects faults, and proves their effect |

mod faults;
mod gateway;
mod generator;
mod kubernetes;
mod session;
mod uid;
mod watcher;

use std::cell::{Cell, RefCell};
use std::time::Duration;

use futures::future::try_join_all;
use kab_evidence::clock::Mono;
use kab_evidence::results::HistoryResults;
use kab_history::{Consistency, Request, Response};
use kab_load::draw::Draws;
use kab_scenario::model::History;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use self::faults::Faults;
use self::generator::Generator;
use self::session::{RETRY_DELAY, Session};
use self::watcher::Watcher;
use super::{StepError, Steps};

/// With two watches, the checks can tell a lost write from a dropped event.
const MIN_WATCHERS: u32 = 2;

const CLEANUP_TIMEOUT: Duration = Duration::from_secs(10);

const LIST: Request = Request::List(Consistency::Latest);

pub async fn run(
    name: &str,
    step: &History,
    cell: &Steps<'_>,
) -> Result<HistoryResults, StepError> {
    let Steps { cluster, system, workload, recorder, stop, planned, .. } = *cell;
    let label = format!("h{:06x}{}", workload.nonce & 0xff_ffff, workload.reserve_ids(1));
    let log = recorder.folder.history_path(name);
    let Some(session) = stop.interrupt(Session::open(&label, &log, cluster, system)).await else {
        return Ok(HistoryResults::default());
    };
    let session = session?;
    let draws = |purpose| Draws::new(workload.seed, &format!("{name}/{purpose}"));
    let faults = Faults {
        step,
        planned,
        cluster,
        recorder,
        injector: &cell.injector,
        draws: draws("faults"),
    };
    let generator = RefCell::new(Generator::new(step, session.features()));
    let clients = Clients { step, session: &session, generator, draws: draws("requests") };
    let results = stop.interrupt(Box::pin(clients.record(&faults))).await;
    if !matches!(timeout(CLEANUP_TIMEOUT, session.remove_finalizers()).await, Ok(Ok(true)))
        && cluster.outlives_run()
    {
        recorder.warn(format!(
            "objects named {label}-* may still have the finalizer {}; remove it to delete them",
            kubernetes::FINALIZER
        ));
    }
    let results = results.transpose()?.unwrap_or_default();
    Ok(HistoryResults {
        operations: session.finish()?,
        name_prefix: format!("{label}-"),
        ..results
    })
}

struct Clients<'a> {
    step: &'a History,
    session: &'a Session,
    generator: RefCell<Generator>,
    draws: Draws,
}

impl Clients<'_> {
    async fn record(&self, faults: &Faults<'_>) -> Result<HistoryResults, StepError> {
        let Self { step, session, .. } = *self;
        let revision = self.prepare().await?;
        let count =
            if session.objects().is_some() { session.server_count().max(MIN_WATCHERS) } else { 0 };
        let watchers: Vec<_> =
            (0..count).map(|n| Watcher::new(session, step.clients + n, revision)).collect();
        let (stop_watchers, stopped) = watch::channel(false);
        let requests = async {
            let (start, faults_are_over) = (Mono::now().nanos(), Cell::new(false));
            let inject =
                async { faults.inject_all(session).await.inspect(|_| faults_are_over.set(true)) };
            let clients = (0..step.clients).map(|client| self.send(client, &faults_are_over));
            let ((faults, recovered), _) = tokio::try_join!(inject, try_join_all(clients))?;
            let end = Mono::now().nanos();
            let settled =
                recovered && self.await_watchers(&watchers).await? && self.read_all().await?;
            stop_watchers.send_replace(true);
            let (per_key, servers) = (session.objects().is_none(), session.server_names());
            Ok(HistoryResults {
                per_key,
                servers,
                start,
                end,
                settled,
                faults,
                ..HistoryResults::default()
            })
        };
        let watches = try_join_all(watchers.iter().map(|watcher| watcher.follow(stopped.clone())));
        Ok(tokio::try_join!(requests, watches)?.0)
    }

    /// Checks that every server responds and that the objects are valid. Returns a current revision.
    async fn prepare(&self) -> Result<u64, StepError> {
        let revision = if self.read_all().await? { self.create_marker().await? } else { None };
        revision.ok_or_else(|| StepError::HistoryNotStarted(self.session.last_error()))
    }

    /// Sends the requests of one client.
    async fn send(&self, client: u32, faults_are_over: &Cell<bool>) -> Result<(), StepError> {
        let mut draw = self.draws.at(client.into());
        while !faults_are_over.get() || self.session.sent() < self.step.operations.into() {
            let (key, request) = self.generator.borrow_mut().choose(client, &mut draw);
            let operation =
                self.session.call(client, key, request, self.step.deadline.duration()).await?;
            self.generator.borrow_mut().learn(&operation);
            if matches!(operation.response, Response::Rejected | Response::Unknown) {
                sleep(RETRY_DELAY).await;
            }
        }
        Ok(())
    }

    /// Creates an object that no other request changes, and returns its revision.
    async fn create_marker(&self) -> Result<Option<u64>, StepError> {
        let key = Some(self.generator.borrow_mut().new_key());
        let create =
            self.session.call(0, key, Request::Create { finalizer: false }, History::WAIT_TIMEOUT);
        Ok(match create.await?.response {
            Response::Object(version) => Some(version.revision),
            _ => None,
        })
    }

    /// Waits until every watch has passed the clients' last write. Only a later event shows that.
    async fn await_watchers(&self, watchers: &[Watcher<'_>]) -> Result<bool, StepError> {
        let (give_up, mut goal) = (Mono::now().plus(History::WAIT_TIMEOUT), None);
        while Mono::now() < give_up {
            goal = goal.or(self.create_marker().await?);
            sleep(RETRY_DELAY).await;
            if goal.is_some_and(|goal| watchers.iter().all(|watcher| watcher.revision() >= goal)) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Reads all objects from each server. Returns false if one does not respond.
    async fn read_all(&self) -> Result<bool, StepError> {
        let reads = match self.session.objects() {
            Some(_) => vec![(None, LIST)],
            None => self
                .generator
                .borrow()
                .keys()
                .map(|key| (Some(key), Request::Get(Consistency::Latest)))
                .collect(),
        };
        for client in 0..self.session.server_count() {
            for &(key, request) in &reads {
                if self.session.read_with_retries(client, key, request).await?.is_none() {
                    return Ok(false);
                }
            }
        }
        Ok(true)
    }
}
