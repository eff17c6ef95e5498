//! Scrapes the Prometheus metrics of the API server and etcd throughout a cell.
//!
//! The scraper has its own thread, so that parsing megabytes does not delay the load. It records
//! failed scrapes, because a gap is evidence, and its own cost. A server gathers all values before
//! it responds, so samples get the time at which the response headers arrived.

mod page;
mod source;
mod table;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::thread;
use std::time::Duration;

use kab_evidence::clock::{Mono, thread_cpu};
use kab_evidence::error::with_causes;
use kab_evidence::exposition::Lines;
use kab_evidence::jsonl::JsonlWriter;
use kab_evidence::series::{Sample, UP, WAIT};
use kab_lab::local::ClientError;
use tokio::sync::{mpsc, oneshot};
use tokio::time::MissedTickBehavior;

use page::{Changes, Filter, Page};
pub use source::Source;
use table::{APISERVER, ETCD, ETCD_DISK};

const PERIOD: Duration = Duration::from_secs(2);

/// Time limit for an on-demand scrape. It covers two responses, because a periodic scrape may be in
/// progress. After a timeout, a step's counters start at an earlier sample.
const ON_DEMAND_TIMEOUT: Duration = Duration::from_secs(10);

/// The time limit while a server is down. The scrape continues in the background.
pub const TIMEOUT_WHILE_DOWN: Duration = Duration::from_secs(1);

/// The handle of the scraper thread, which stops on drop.
#[derive(Debug)]
pub struct Scraper {
    requests: mpsc::Sender<oneshot::Sender<()>>,
    /// Whether every server responded to the last scrape.
    responded: Arc<AtomicBool>,
    stop: Option<oneshot::Sender<()>>,
    ended: oneshot::Receiver<()>,
    thread: Option<thread::JoinHandle<()>>,
}

/// A metrics endpoint, and the metrics to keep from it.
#[derive(Debug)]
pub struct Server {
    of: String,
    client: Source,
    path: String,
    table: &'static [table::Metric],
}

impl Server {
    pub fn apiserver(client: Source) -> Self {
        Self {
            of: "kube-apiserver".to_owned(),
            client,
            path: "/metrics".to_owned(),
            table: APISERVER,
        }
    }

    pub fn etcd(client: Source, path: &str) -> Self {
        Self { of: "etcd".to_owned(), client, path: path.to_owned(), table: ETCD }
    }

    pub fn further_etcd_member(index: usize, client: Source) -> Self {
        Self { of: format!("etcd-{index}"), client, path: "/metrics".to_owned(), table: ETCD_DISK }
    }
}

/// A server, and the state between its scrapes.
#[derive(Debug)]
struct Target {
    of: String,
    client: Source,
    path: String,
    filter: Filter,
    changes: Changes,
    up: bool,
    bad: bool,
}

/// The scraper's output.
pub struct Sink {
    pub series: Arc<JsonlWriter<Sample>>,
    /// Receives a message when a server stops responding or sends invalid lines.
    pub warn: Box<dyn Fn(String) + Send>,
    /// Only one scraper of a cell can write that series.
    pub records_own_cpu: bool,
}

impl Scraper {
    /// Starts to scrape `servers` periodically.
    pub fn start(servers: Vec<Server>, sink: Sink) -> Result<Self, ScrapeError> {
        let targets = servers.into_iter().map(Target::new).collect();
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let (requests, requested) = mpsc::channel(4);
        let (stop, stopped) = oneshot::channel();
        let (ending, ended) = oneshot::channel();
        let responded = Arc::new(AtomicBool::new(true));
        let all = Arc::clone(&responded);
        let work = move || {
            runtime.block_on(async {
                tokio::select! {
                    biased;
                    // Stopped or dropped.
                    _ = stopped => {}
                    () = scrape_loop(targets, &sink, requested, &all) => {}
                }
            });
            // Release the series before signalling, so that the caller can close them.
            drop(sink);
            let _ = ending.send(());
        };
        let thread = thread::Builder::new().name("scraper".into()).spawn(work)?;
        Ok(Self { requests, responded, stop: Some(stop), ended, thread: Some(thread) })
    }

    /// Scrapes all servers now, and waits for the result; at most a second if one was down.
    pub async fn now(&self) {
        let done = async {
            let (done, finished) = oneshot::channel();
            if self.requests.send(done).await.is_ok() {
                let _ = finished.await;
            }
        };
        let timeout =
            if self.responded.load(Relaxed) { ON_DEMAND_TIMEOUT } else { TIMEOUT_WHILE_DOWN };
        let _ = tokio::time::timeout(timeout, done).await;
    }

    /// Stops the thread, and cancels a scrape in progress.
    pub async fn stop(mut self) {
        drop(self.stop.take());
        let _ = (&mut self.ended).await;
        if let Some(thread) = self.thread.take() {
            // Does not block: the thread has finished its work.
            let _ = thread.join();
        }
    }
}

/// Scrapes periodically and on demand.
async fn scrape_loop(
    mut targets: Vec<Target>,
    sink: &Sink,
    mut requested: mpsc::Receiver<oneshot::Sender<()>>,
    responded: &AtomicBool,
) {
    let mut ticks = tokio::time::interval(PERIOD);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        let asked = tokio::select! {
            biased;
            Some(asked) = requested.recv() => Some(asked),
            _ = ticks.tick() => None,
        };
        futures::future::join_all(targets.iter_mut().map(|target| target.scrape(sink))).await;
        responded.store(targets.iter().all(|target| target.up), Relaxed);
        if sink.records_own_cpu {
            let cpu = thread_cpu().as_secs_f64();
            sink.series.append(Sample::new(Mono::now(), "kab", "scrape_cpu_seconds_total", cpu));
        }
        ticks.reset();
        if let Some(asked) = asked {
            let _ = asked.send(());
        }
    }
}

impl Target {
    fn new(Server { of, client, path, table }: Server) -> Self {
        let changes = Changes::default();
        Self { of, client, path, filter: Filter::new(table), changes, up: true, bad: false }
    }

    /// Scrapes once, and writes the changed samples and the scrape's own metrics.
    async fn scrape(&mut self, sink: &Sink) {
        let asked = Mono::now();
        let mut page = Page::new(&self.filter);
        let (mut lines, mut bytes, mut responded) = (Lines::default(), 0u64, None);
        let status = self
            .client
            .get_in_pieces(&self.path, |at, piece| {
                responded = Some(at);
                bytes += piece.len() as u64;
                lines.feed(piece, |line| page.line(line));
            })
            .await;
        let problem = match status {
            Err(error) => Some(with_causes(&*error)),
            Ok(status) if !status.is_success() => Some(format!("it returned {status}")),
            Ok(_) if !lines.whole() => Some("its response was incomplete".to_owned()),
            Ok(_) if page.is_empty() => Some("its response has none of the metrics".to_owned()),
            Ok(_) => None,
        };
        let at = responded.unwrap_or(asked);
        let put = |metric: &str, value: f64| {
            sink.series.append(Sample::new(at, &self.of, metric, value));
        };
        let took = Mono::now().since(asked);
        put("scrape_duration_seconds", took.as_secs_f64());
        put(WAIT, at.since(asked).as_secs_f64());
        match problem {
            None => {
                put("scrape_bytes", bytes as f64);
                put(UP, 1.0);
                if let Some((lines, why)) = page.bad {
                    put("scrape_bad_lines", lines as f64);
                    if !std::mem::replace(&mut self.bad, true) {
                        (sink.warn)(format!(
                            "cannot read {lines} lines of the metrics of {}: {why}",
                            self.of
                        ));
                    }
                }
                self.changes
                    .of(page, at, &self.of)
                    .into_iter()
                    .for_each(|sample| sink.series.append(sample));
                self.up = true;
            }
            Some(problem) => {
                put(UP, 0.0);
                if std::mem::replace(&mut self.up, false) {
                    (sink.warn)(format!(
                        "Cannot read the metrics of {}; its series have a gap from here: {problem}",
                        self.of
                    ));
                }
                // The next response may come from a restarted server.
                self.changes.forget();
            }
        }
    }
}

/// The scraper could not be started.
#[derive(Debug, thiserror::Error)]
pub enum ScrapeError {
    #[error(transparent)]
    Client(#[from] ClientError),
    #[error("cannot start the thread that reads the servers' metrics: {0}")]
    Thread(#[from] std::io::Error),
}
