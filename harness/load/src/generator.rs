//! The async entry point of the load generator. It runs the engine on a dedicated thread, so that
//! other tasks cannot delay the schedule.

use std::future::Future;
use std::io;
use std::pin::pin;
use std::sync::Arc;
use std::thread;

use kab_evidence::jsonl::JsonlWriter;
use kab_evidence::oplog::OpRecord;
use kab_wire::{Reactor, Waker};
use tokio::sync::oneshot;

use crate::engine::{Engine, StopSignal};
use crate::live::{Counters, Sample};
use crate::spec::LoadSpec;
use crate::summary::LoadSummary;

/// A load could not be run.
#[derive(Debug, thiserror::Error)]
pub enum LoadError {
    #[error(
        "cannot start the load generator: {0}; check the limits of threads and open files (ulimit \
         -u, ulimit -n)"
    )]
    Start(#[source] io::Error),
    #[error("cannot read the load's connections: {0}")]
    Wait(#[source] io::Error),
    #[error("internal error: the load generator exited without a result; please report it")]
    ThreadExited,
}

/// Runs the load of `spec` to its end, or until `stop` is ready.
///
/// Every operation that reaches its start time is in `oplog` exactly once, even if this future is
/// dropped. After `stop`, operations in flight may finish, up to their deadline.
///
/// `sent` is taken before a connection is chosen or opened. So `sent` − `intended` is only the
/// generator's delay, and connecting counts as service time, as for any client. `done` is when the
/// last byte of the response was read, or the operation failed.
///
/// # Errors
/// If the generator cannot run. Failed operations are not errors.
pub async fn run_load(
    spec: &LoadSpec,
    oplog: &Arc<JsonlWriter<OpRecord>>,
    stop: impl Future<Output = ()>,
) -> Result<LoadSummary, LoadError> {
    run_sampled_load(spec, oplog, stop, |_| {}).await
}

/// Like [`run_load`], and calls `on_sample` once a second, outside the generator's thread.
pub async fn run_sampled_load(
    spec: &LoadSpec,
    oplog: &Arc<JsonlWriter<OpRecord>>,
    stop: impl Future<Output = ()>,
    mut on_sample: impl FnMut(Sample),
) -> Result<LoadSummary, LoadError> {
    let counters = Arc::new(Counters::default());
    let (mut engine, mut result) =
        EngineThread::start(spec.clone(), Arc::clone(oplog), Arc::clone(&counters))?;
    let mut stop = pin!(stop);
    let mut stopped = false;
    let ended = loop {
        tokio::select! {
            biased;
            ended = &mut result => break ended,
            () = &mut stop, if !stopped => {
                stopped = true;
                engine.stop(StopSignal::FINISH);
            }
            sample = counters.next_sample(spec.start) => on_sample(sample),
        }
    };
    engine.join();
    ended.map_err(|_| LoadError::ThreadExited)?
}

/// The engine's thread. Dropping it logs the operations in flight, and joins the thread.
struct EngineThread {
    stop_signal: Arc<StopSignal>,
    waker: Waker,
    thread: Option<thread::JoinHandle<()>>,
}

type LoadResult = Result<LoadSummary, LoadError>;

impl EngineThread {
    fn start(
        spec: LoadSpec,
        oplog: Arc<JsonlWriter<OpRecord>>,
        counters: Arc<Counters>,
    ) -> Result<(Self, oneshot::Receiver<LoadResult>), LoadError> {
        let stop_signal = Arc::new(StopSignal::default());
        let thread_signal = Arc::clone(&stop_signal);
        let (started, waker) = std::sync::mpsc::channel();
        let (result_sender, result) = oneshot::channel();
        let thread = thread::Builder::new().name("load".into()).spawn(move || {
            // Created here, because it sets this thread's timer slack.
            let reactor = match Reactor::new() {
                Ok(reactor) => reactor,
                Err(error) => {
                    let _ = result_sender.send(Err(LoadError::Start(error)));
                    return;
                }
            };
            let _ = started.send(reactor.waker());
            let ended = Engine::new(&spec, &oplog, &thread_signal, &counters, reactor).run();
            // Release the log first, so that the caller can close it when the result arrives.
            drop(oplog);
            let _ = result_sender.send(ended.map_err(LoadError::Wait));
        });
        let thread = Some(thread.map_err(LoadError::Start)?);
        match waker.recv() {
            Ok(waker) => Ok((Self { stop_signal, waker, thread }, result)),
            Err(_) => Err(result
                .blocking_recv()
                .ok()
                .and_then(Result::err)
                .unwrap_or(LoadError::ThreadExited)),
        }
    }

    fn stop(&self, level: u8) {
        self.stop_signal.raise(level);
        self.waker.wake();
    }

    fn join(&mut self) {
        if let Some(thread) = self.thread.take() {
            // The panic hook has already reported a panic.
            let _ = thread.join();
        }
    }
}

impl Drop for EngineThread {
    fn drop(&mut self) {
        if self.thread.is_some() {
            self.stop(StopSignal::ABANDON);
            self.join();
        }
    }
}
