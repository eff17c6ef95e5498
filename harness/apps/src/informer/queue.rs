//! The informer's work queue: retries each change until it is delivered or becomes a dead letter.
//!
//! Changes of one Todo are delivered in order; different Todos are delivered concurrently.

use std::collections::{HashMap, VecDeque};
use std::panic::{AssertUnwindSafe, resume_unwind};
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use k8s_openapi::api::core::v1::Event;
use kab_evidence::clock::Mono;
use tokio::sync::{Semaphore, mpsc, watch};
use tokio::task::JoinSet;

use super::dead_letter::DeadLetters;
use super::notify::Notifier;
use super::progress::{Progress, Ticket};
use super::reflector::{ReceivedChange, Update};
use super::{Delivery, Stop};
use crate::AppError;

/// How long attempts in flight can continue after SIGTERM.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(2);

/// A change in the queue.
struct Job {
    ticket: Ticket,
    seen: Box<ReceivedChange>,
}

/// State that all delivery tasks share.
struct Worker {
    notifier: Arc<Notifier>,
    dead_letters: DeadLetters,
    /// Limits the number of concurrent notifications.
    slots: Semaphore,
    shutting_down: watch::Sender<bool>,
}

/// A job, and whether it finished (false if shutdown interrupted it).
type JobResult = Result<(Job, bool), AppError>;

/// Delivers the changes from `updates` until shutdown or a fatal error.
pub(super) async fn run(
    notifier: Arc<Notifier>,
    recorder: mpsc::UnboundedSender<Event>,
    mut updates: mpsc::UnboundedReceiver<Update>,
    progress: &Progress,
    stop: Stop,
) -> Result<(), AppError> {
    let slots = usize::try_from(notifier.config.delivery.parallel).unwrap_or(1).max(1);
    let worker = Arc::new(Worker {
        dead_letters: DeadLetters::new(&notifier, recorder),
        notifier,
        slots: Semaphore::new(slots),
        shutting_down: watch::Sender::new(false),
    });
    // By Todo name, the changes that wait for an earlier one. An entry exists while a delivery
    // runs.
    let mut lanes: HashMap<String, VecDeque<Job>> = HashMap::new();
    let mut working: JoinSet<JobResult> = JoinSet::new();
    let begin = |working: &mut JoinSet<JobResult>, job| {
        working.spawn(Arc::clone(&worker).work(job));
    };
    loop {
        tokio::select! {
            next = updates.recv() => match next {
                Some(Update::Reached(revision)) => progress.reached(revision),
                Some(Update::Change(seen)) => {
                    let name = seen.delta.todo.name().to_owned();
                    let job = Job { ticket: progress.begin(), seen };
                    match lanes.get_mut(&name) {
                        Some(lane) => lane.push_back(job),
                        None => {
                            lanes.insert(name, VecDeque::new());
                            begin(&mut working, job);
                        }
                    }
                }
                None => return Ok(()),
            },
            Some(joined) = working.join_next(), if !working.is_empty() => {
                // If even writing the dead letter panics, exit. The next process delivers the
                // change.
                let (job, done) = joined.unwrap_or_else(|lost| resume_unwind(lost.into_panic()))?;
                if done {
                    progress.done(&job.ticket);
                }
                let name = job.seen.delta.todo.name();
                match lanes.get_mut(name).and_then(VecDeque::pop_front) {
                    Some(next) => begin(&mut working, next),
                    None => drop(lanes.remove(name)),
                }
            }
            () = stop.clone() => break,
        }
    }
    // Changes that are queued or in backoff are left to the next process.
    worker.shutting_down.send_replace(true);
    let finishing = async {
        while let Some(joined) = working.join_next().await {
            if let Ok(Ok((job, true))) = joined {
                progress.done(&job.ticket);
            }
        }
    };
    let _ = tokio::time::timeout(DRAIN_TIMEOUT, finishing).await;
    // Shutdown can fall between a change and the `Reached` that follows it. Without that update,
    // the next process would deliver the change again.
    while let Ok(left) = updates.try_recv() {
        match left {
            Update::Reached(revision) => progress.reached(revision),
            // Stays pending, so that the position does not pass it.
            Update::Change(_) => {
                progress.begin();
            }
        }
    }
    Ok(())
}

impl Worker {
    async fn work(self: Arc<Self>, job: Job) -> JobResult {
        let done = match AssertUnwindSafe(self.deliver(&job.seen)).catch_unwind().await {
            Ok(done) => done?,
            // A panic must not block later changes of the same Todo.
            Err(_) => {
                self.dead_letters
                    .dead_letter(&job.seen, 1, "the informer panicked; see its log")
                    .await;
                true
            }
        };
        Ok((job, done))
    }

    /// Returns true once the change is delivered or a dead letter, and false on shutdown.
    async fn deliver(&self, seen: &ReceivedChange) -> Result<bool, AppError> {
        let delivery = self.notifier.config.delivery;
        let mut attempt = 0;
        loop {
            attempt += 1;
            let outcome = {
                let Ok(_slot) = self.slots.acquire().await else { return Ok(false) };
                if *self.shutting_down.borrow() {
                    return Ok(false);
                }
                let subject = self.notifier.subject(seen).await;
                self.notifier.post(seen, subject.as_ref()).await
            };
            let cause = match &outcome.result {
                Ok(status) if status.is_success() => {
                    self.notifier.record(seen, &outcome);
                    self.dead_letters.clear(seen).await;
                    return Ok(true);
                }
                Ok(status) => format!("the subscriber returned {status}"),
                Err(cause) => cause.clone(),
            };
            let name = seen.delta.todo.name();
            tracing::warn!(name, attempt, cause, "a notification failed");
            let last = attempt >= delivery.attempts;
            if last || self.notifier.crash_if_unreachable(&outcome).is_err() {
                self.notifier.record(seen, &outcome);
                self.notifier.crash_if_unreachable(&outcome)?;
                self.dead_letters.dead_letter(seen, attempt, &cause).await;
                return Ok(true);
            }
            let mut shutting_down = self.shutting_down.subscribe();
            tokio::select! {
                () = tokio::time::sleep(backoff(&delivery, attempt)) => {}
                _ = shutting_down.wait_for(|shutting_down| *shutting_down) => return Ok(false),
            }
        }
    }
}

/// Returns the delay after failure number `attempt`: exponential, with jitter.
fn backoff(delivery: &Delivery, attempt: u32) -> Duration {
    let doubled = 1_u64.checked_shl(attempt.saturating_sub(1)).unwrap_or(u64::MAX);
    let delay = delivery.first_pause_ms.saturating_mul(doubled).min(delivery.longest_pause_ms);
    // Between 50 % and 100 % of the delay. The clock's nanoseconds are random enough.
    let spread = delay / 2;
    let jitter = Mono::now().nanos() % (spread + 1);
    Duration::from_millis(delay - spread + jitter)
}

#[cfg(test)]
mod tests {
    use kab_cluster::client::{connect_plain, install_tls_provider};
    use kab_evidence::span::Change;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpListener;
    use tokio::sync::oneshot;

    use super::super::InformerConfig;
    use super::super::cache::Delta;
    use super::*;
    use crate::entity::Todo;
    use crate::spans::Spans;
    use crate::store::ChangeKind;

    fn created() -> Update {
        let mut todo = Todo::default();
        todo.metadata.name = Some("a".to_owned());
        let delta = Delta { change: Change::Applied, kind: ChangeKind::Created, todo };
        Update::Change(Box::new(ReceivedChange { delta, at: Mono::now() }))
    }

    /// Repeats, because `select!` picks randomly among ready branches.
    #[tokio::test]
    async fn a_delivery_during_shutdown_advances_the_position() {
        install_tls_provider();
        for _ in 0..20 {
            let subscriber = TcpListener::bind("127.0.0.1:0").await.unwrap();
            let url = format!("http://{}", subscriber.local_addr().unwrap());
            let client = connect_plain(url.parse().unwrap()).unwrap();
            let config = InformerConfig { subscriber_url: url, ..InformerConfig::default() };
            let notifier = Notifier::new(&config, client, Arc::new(Spans::disabled())).unwrap();
            let (recorder, _events) = mpsc::unbounded_channel();
            let (sender, updates) = mpsc::unbounded_channel();
            let (end, ended) = oneshot::channel::<()>();
            let stop: Stop = ended.map(drop).boxed().shared();
            let progress = Progress::default();
            sender.send(created()).unwrap();
            let subscribing = async {
                let (mut stream, _) = subscriber.accept().await.unwrap();
                assert_ne!(stream.read(&mut [0; 4096]).await.unwrap(), 0);
                sender.send(Update::Reached(7)).unwrap();
                end.send(()).unwrap();
                stream.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n").await.unwrap();
                stream
            };
            let running = run(Arc::new(notifier), recorder, updates, &progress, stop);
            let (outcome, _stream) = tokio::join!(running, subscribing);
            outcome.unwrap();
            assert_eq!(progress.delivered(), Some(7));
        }
    }

    /// A log subscriber that injects a panic into a delivery, at the queue's first warning.
    struct PanicOnWarning(std::sync::atomic::AtomicBool);

    impl tracing::Subscriber for PanicOnWarning {
        fn enabled(&self, _: &tracing::Metadata<'_>) -> bool {
            true
        }

        fn new_span(&self, _: &tracing::span::Attributes<'_>) -> tracing::span::Id {
            tracing::span::Id::from_u64(1)
        }

        fn record(&self, _: &tracing::span::Id, _: &tracing::span::Record<'_>) {}

        fn record_follows_from(&self, _: &tracing::span::Id, _: &tracing::span::Id) {}

        fn event(&self, event: &tracing::Event<'_>) {
            let here = event.metadata().module_path() == module_path!().strip_suffix("::tests");
            if here && !self.0.swap(true, std::sync::atomic::Ordering::Relaxed) {
                panic!("as the test wants");
            }
        }

        fn enter(&self, _: &tracing::span::Id) {}

        fn exit(&self, _: &tracing::span::Id) {}
    }

    #[tokio::test]
    async fn a_panic_does_not_block_the_next_change() {
        let _panics = tracing::subscriber::set_default(PanicOnWarning(false.into()));
        install_tls_provider();
        let (on_request, mut notified) = mpsc::unbounded_channel();
        // The error status triggers the warning.
        let app = axum::Router::new().fallback(async move || {
            on_request.send(()).unwrap();
            http::StatusCode::INTERNAL_SERVER_ERROR
        });
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        tokio::spawn(async move { axum::serve(listener, app).await.unwrap() });
        let client = connect_plain(url.parse().unwrap()).unwrap();
        let config = InformerConfig { subscriber_url: url, ..InformerConfig::default() };
        let notifier = Notifier::new(&config, client, Arc::new(Spans::disabled())).unwrap();
        let (recorder, mut events) = mpsc::unbounded_channel();
        let (sender, updates) = mpsc::unbounded_channel();
        // Deletes, because their dead letters need no status write.
        for _ in 0..2 {
            let Update::Change(mut seen) = created() else { unreachable!() };
            seen.delta.kind = ChangeKind::Deleted;
            sender.send(Update::Change(seen)).unwrap();
        }
        let progress = Progress::default();
        let next = async {
            notified.recv().await.unwrap();
            assert!(events.recv().await.is_some(), "a dead letter");
            notified.recv().await.unwrap();
        };
        let running = run(
            Arc::new(notifier),
            recorder,
            updates,
            &progress,
            std::future::pending().boxed().shared(),
        );
        tokio::select! {
            ended = running => panic!("{:?}", ended.err()),
            () = next => {}
        }
    }

    #[test]
    fn backoff_doubles_up_to_the_maximum() {
        let delivery = Delivery::default();
        for (attempt, max) in [(1, 100), (2, 200), (5, 1_600), (9, 25_600), (10, 30_000)] {
            let backoff = backoff(&delivery, attempt);
            let max = Duration::from_millis(max);
            assert!(max / 2 <= backoff && backoff <= max, "{attempt}: {backoff:?}");
        }
        assert!(backoff(&delivery, u32::MAX) <= Duration::from_millis(30_000));
    }
}
