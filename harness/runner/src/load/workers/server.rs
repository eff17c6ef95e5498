//! A worker in a pod of an existing cluster: serves the sessions that [`crate::worker_pods`] opens.

use std::fs::File;
use std::io::{BufRead, BufReader};
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use async_recursion::async_recursion as boxed;
use futures::stream::{FuturesUnordered, StreamExt};
use kab_evidence::clock::Mono;
use kab_evidence::error::with_causes;
use kab_evidence::id::OpId;
use kab_load::workers::{WorkerMessage, read};
use kab_watch::{WatchSpec, Watchers};
use tempfile::TempDir;
use tokio::net::TcpListener;

use super::worker::{WorkerError, send_part};
use crate::link::Link;
use crate::load::job::Job;
use crate::load::watchers;
use crate::worker_pods::protocol::{Request, Response};

/// The worker exits if kab does not connect within this time,
const FIRST_SESSION_TIMEOUT: Duration = Duration::from_secs(120);

/// or this long after its last session has ended.
const IDLE_TIMEOUT: Duration = Duration::from_secs(5);

/// The size of the evidence in one response. Those of all workers must arrive before their links time out.
const CHUNK_BYTES: usize = 256 << 10;

/// Runs a worker on `port` of the loopback interface, until kab is gone.
#[boxed(?Send)]
pub async fn run_worker_server(port: u16) -> Result<(), WorkerError> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port)).await?;
    let (mut sessions, mut idle_timeout) = (FuturesUnordered::new(), FIRST_SESSION_TIMEOUT);
    loop {
        tokio::select! {
            accepted = listener.accept() => {
                let (stream, _) = accepted?;
                stream.set_nodelay(true)?;
                sessions.push(serve(Link::kept_alive(stream), tempfile::tempdir()?));
                idle_timeout = IDLE_TIMEOUT;
            }
            Some(()) = sessions.next() => {}
            () = tokio::time::sleep(idle_timeout), if sessions.is_empty() => return Ok(()),
        }
    }
}

/// Serves one session, with its evidence in `folder`.
pub(super) async fn serve(mut link: Link, folder: TempDir) {
    link.send(&Response::Hello { server: api_server() });
    let mut session = Session::default();
    while let Some(line) = link.next().await {
        if let Err(error) = session.handle(&line, &mut link, folder.path()).await {
            link.send(&Response::Failed { reason: with_causes(&error) });
        }
    }
}

/// The URL that the kubelet gives to each pod.
fn api_server() -> String {
    let [host, port] = ["KUBERNETES_SERVICE_HOST", "KUBERNETES_SERVICE_PORT"]
        .map(|name| std::env::var(name).unwrap_or_default());
    match host.contains(':') {
        true => format!("https://[{host}]:{port}"),
        false => format!("https://{host}:{port}"),
    }
}

#[derive(Default)]
struct Session {
    watchers: Option<Watchers>,
    /// The writes that the watchers should receive.
    writes: Vec<OpId>,
    evidence: PathBuf,
    unsent: Option<BufReader<File>>,
}

impl Session {
    async fn handle(
        &mut self,
        line: &str,
        link: &mut Link,
        folder: &Path,
    ) -> Result<(), WorkerError> {
        let response = match read::<Request<Box<Job>>>(line)? {
            Request::ReadClock => Response::Clock { at: Mono::now() },
            Request::Assign { worker, of, job } => {
                self.evidence = folder.join("ops.jsonl");
                let job = Job { oplog: self.evidence.clone(), ..*job };
                let report = Box::new(send_part(&job, worker, of, link).await?);
                link.send(&WorkerMessage::Done { report });
                return Ok(());
            }
            Request::Stop => return Ok(()),
            Request::Watch { spec, client, kubeconfig, timeout } => {
                self.evidence = folder.join(format!("{}.jsonl", spec.step));
                let spec = WatchSpec { watch_dir: folder.to_owned(), ..*spec };
                let group =
                    self.watchers.insert(watchers::start(&spec, client, &kubeconfig).await?);
                Response::Count { count: group.await_opened(timeout).await.into() }
            }
            Request::Await { writes, timeout } => {
                self.writes.extend(writes);
                let group = self.watchers.as_ref().ok_or(WorkerError::Cancelled)?;
                Response::Count { count: group.await_delivered(&self.writes, timeout).await as u64 }
            }
            Request::StopWatchers => {
                let group = self.watchers.take().ok_or(WorkerError::Cancelled)?;
                Response::Count {
                    count: group.stop().await.map_err(watchers::WatchersError::from)?.lines,
                }
            }
            Request::Fetch => {
                Response::Lines { text: self.next_lines().map_err(WorkerError::Evidence)? }
            }
        };
        link.send(&response);
        Ok(())
    }

    fn next_lines(&mut self) -> std::io::Result<String> {
        let file = match &mut self.unsent {
            Some(file) => file,
            None => self.unsent.insert(BufReader::new(File::open(&self.evidence)?)),
        };
        let mut text = String::new();
        while text.len() < CHUNK_BYTES && file.read_line(&mut text)? > 0 {}
        Ok(text)
    }
}
