//! Watchers that use `kube::runtime::watcher` with its default backoff, to show what a real
//! operator receives. Each lists, then watches, resumes ended streams, and lists again after 410
//! Gone.
//!
//! The library hides requests, bookmarks and normal stream ends. A tower layer (`observe`) records
//! the requests, and infers a normal end from the next request. Bookmarks are not recorded.

use std::fmt::Debug;
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;

use futures::{StreamExt, pin_mut};
use kab_evidence::clock::{Mono, thread_cpu};
use kab_evidence::error::with_causes;
use kab_evidence::id::{OP_ANNOTATION, OpId};
use kab_evidence::watch::{StreamEnd, WatchClient, WatchKind, WatchLine, WatchLog, Watcher};
use kube::Resource;
use kube::api::{Api, ApiResource, DynamicObject};
use kube::config::Config;
use kube::core::{DynamicResourceScope, GroupVersionKind, Object};
use kube::runtime::{WatchStreamExt, watcher};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use tokio::sync::{oneshot, watch};

use crate::progress::Progress;
use crate::spec::WatchSpec;
use crate::watchers::{Stop, Summary, WatchError, Watchers};

mod connector;
mod observe;

use connector::Connector;
use observe::Recorder;

/// What all watchers of a group share.
pub(crate) struct Shared {
    log: Mutex<Option<WatchLog>>,
    progress: Arc<Progress>,
}

impl Shared {
    /// Calls `act` with the log, then flushes it. Returns `None` if the log is closed.
    pub(crate) fn with_log<T>(&self, act: impl FnOnce(&mut WatchLog) -> T) -> Option<T> {
        let mut log = self.log.lock().unwrap_or_else(PoisonError::into_inner);
        let done = log.as_mut().map(act);
        if let Some(log) = log.as_mut() {
            log.flush();
        }
        done
    }
}

/// A Todo with a typed spec, as an operator would declare it. Malformed objects fail to decode.
pub type TypedTodo = Object<TypedSpec, serde_json::Value>;

#[derive(Debug, Clone, Deserialize)]
pub struct TypedSpec {
    pub message: String,
    /// The due date.
    pub when: String,
}

/// An object type that a watcher can decode.
trait Readable:
    Resource<DynamicType = ApiResource, Scope = DynamicResourceScope>
    + Clone
    + Debug
    + DeserializeOwned
    + Send
    + 'static
{
}

impl Readable for DynamicObject {}
impl Readable for TypedTodo {}

/// Starts watchers of untyped objects on a new thread. Use [`Watchers::await_opened`] to wait for
/// their streams.
pub fn start(spec: &WatchSpec, config: &Config) -> Result<Watchers, WatchError> {
    start_as::<DynamicObject>(spec, config, WatchClient::Runtime)
}

/// Like [`start`], but decodes objects as [`TypedTodo`].
pub fn start_typed(spec: &WatchSpec, config: &Config) -> Result<Watchers, WatchError> {
    start_as::<TypedTodo>(spec, config, WatchClient::Typed)
}

fn start_as<K: Readable>(
    spec: &WatchSpec,
    config: &Config,
    client: WatchClient,
) -> Result<Watchers, WatchError> {
    let connector = Connector::new(config)?;
    let log = WatchLog::open(&spec.watch_dir, spec.evidence(client, false))?;
    let progress = Arc::new(Progress::new(spec.count));
    let shared = Arc::new(Shared { log: Mutex::new(Some(log)), progress: Arc::clone(&progress) });
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let runtime = runtime.map_err(WatchError::Start)?;
    let (stop, stopped) = oneshot::channel::<()>();
    let (result_sender, result) = oneshot::channel();
    let spec = spec.clone();
    let thread = thread::Builder::new().name("watch".into()).spawn(move || {
        let cpu_before = thread_cpu();
        runtime.block_on(run_all::<K>(&spec, &connector, &shared, stopped));
        drop(runtime);
        let log = shared.log.lock().unwrap_or_else(PoisonError::into_inner).take();
        let lines = log.map_or(Ok(0), WatchLog::finish);
        let events = shared.progress.events();
        let cpu = thread_cpu().saturating_sub(cpu_before);
        // The receiver may have been dropped.
        let _ = result_sender
            .send(lines.map(|lines| Summary { events, cpu, lines }).map_err(Into::into));
    });
    Ok(Watchers {
        progress,
        stop: Stop::Async(Some(stop)),
        thread: Some(thread.map_err(WatchError::Start)?),
        result: Some(result),
    })
}

/// Runs all watchers until the sender of `stopped` fires or is dropped.
async fn run_all<K: Readable>(
    spec: &WatchSpec,
    connector: &Connector,
    shared: &Arc<Shared>,
    stopped: oneshot::Receiver<()>,
) {
    let (end, stopping) = watch::channel(false);
    let mut tasks = tokio::task::JoinSet::new();
    let gvk = GroupVersionKind::gvk(&spec.group, &spec.version, &spec.kind);
    let resource = ApiResource::from_gvk_with_plural(&gvk, &spec.plural);
    for w in 0..spec.count {
        let recorder = Arc::new(Recorder::new(w, Arc::clone(shared)));
        let client = connector.client(w, &recorder);
        let api: Api<K> = match &spec.namespace {
            Some(namespace) => Api::namespaced_with(client, namespace, &resource),
            None => Api::all_with(client, &resource),
        };
        tasks.spawn(run_watcher(api, recorder, Arc::clone(shared), stopping.clone()));
    }
    let _ = stopped.await;
    let _ = end.send(true);
    while tasks.join_next().await.is_some() {}
}

/// Runs one watcher until `stopping` becomes true.
async fn run_watcher<K: Readable>(
    api: Api<K>,
    recorder: Arc<Recorder>,
    shared: Arc<Shared>,
    mut stopping: watch::Receiver<bool>,
) {
    let stream = watcher(api, watcher::Config::default()).default_backoff();
    pin_mut!(stream);
    loop {
        let event = tokio::select! {
            biased;
            _ = stopping.wait_for(|stopping| *stopping) => break,
            event = stream.next() => event,
        };
        let at = Mono::now();
        match event {
            None => break,
            Some(Ok(event)) => on_event(&recorder, &shared, at, &event),
            Some(Err(error)) => on_error(&recorder, at, &error),
        }
        shared.progress.notify();
    }
    recorder.end(Mono::now(), StreamEnd::Ours, None, String::new());
}

fn on_event<K: Readable>(
    recorder: &Recorder,
    shared: &Shared,
    at: Mono,
    event: &watcher::Event<K>,
) {
    match event {
        watcher::Event::Init => recorder.begin_list(),
        watcher::Event::InitApply(object) => {
            if let Some((e, _)) = describe(shared, WatchKind::Listed, object) {
                recorder.list_item(e);
            }
        }
        watcher::Event::InitDone => recorder.list_done(at),
        watcher::Event::Apply(object) => {
            on_change(recorder.watcher(), shared, at, WatchKind::Applied, object);
        }
        watcher::Event::Delete(object) => {
            on_change(recorder.watcher(), shared, at, WatchKind::Deleted, object);
        }
    }
}

fn on_change<K: Readable>(w: Watcher, shared: &Shared, at: Mono, kind: WatchKind, object: &K) {
    let Some((e, rv)) = describe(shared, kind, object) else { return };
    shared.with_log(|log| log.got(w, at, e));
    shared.progress.count_event();
    shared.progress.reached(w, rv);
}

/// Logs a change, and returns its event number and revision. Returns `None` if the object has no
/// numeric revision or no UID.
fn describe<K: Readable>(shared: &Shared, kind: WatchKind, object: &K) -> Option<(u32, u64)> {
    let meta = object.meta();
    let rv = meta.resource_version.as_deref()?.parse().ok()?;
    let annotations = meta.annotations.as_ref();
    let op: Option<OpId> = annotations.and_then(|all| all.get(OP_ANNOTATION)?.parse().ok());
    // A delete event carries the id of the previous write.
    if let Some(op) = op.filter(|_| kind != WatchKind::Deleted) {
        shared.progress.seen(op, rv);
    }
    let (uid, name) = (meta.uid.as_deref()?, meta.name.as_deref().unwrap_or_default());
    let e = shared.with_log(|log| log.describe(rv, kind, uid, name, op))?;
    Some((e, rv))
}

fn on_error(recorder: &Recorder, at: Mono, error: &watcher::Error) {
    use watcher::Error;
    let detail = with_causes(error);
    match error {
        Error::InitialListFailed(e) => recorder.list_failed(at, status_of(e), detail),
        // If there was a response, the layer has already recorded the end.
        Error::WatchStartFailed(e) => {
            recorder.end(at, StreamEnd::Unconnected, status_of(e), detail);
        }
        Error::WatchError(status) => {
            recorder.end(at, StreamEnd::Failed, Some(status.code), detail);
        }
        // The client skips an event that it cannot decode, and the stream continues.
        Error::WatchFailed(kube::Error::SerdeError(_)) => {}
        Error::WatchFailed(_) => recorder.end(at, StreamEnd::Lost, None, detail),
        Error::NoResourceVersion => recorder.end(at, StreamEnd::Malformed, None, detail),
    }
}

fn status_of(error: &kube::Error) -> Option<u16> {
    match error {
        kube::Error::Api(status) => Some(status.code),
        _ => None,
    }
}

/// Appends `line` to the group's log, unless that is closed.
pub(crate) fn write(shared: &Shared, line: WatchLine) {
    shared.with_log(|log| log.line(line));
}
