//! Test fixtures: a fake gateway with selectable faults, load settings, and a temporary operation
//! log.

pub mod scripted;

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use kab_evidence::clock::Mono;
use kab_evidence::jsonl::{self, JsonlWriter};
use kab_evidence::oplog::{OpRecord, Outcome};
use kab_load::{
    Arrivals, Deadlines, Gateway, Identities, LoadSpec, Mix, Schedule, Todos, Waiting, Work,
};
use kab_wire::{Peer, Protocol};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

/// What the server does with a request that it has read.
#[derive(Clone)]
pub enum ServerMode {
    /// Responds with this status and body.
    Responds(u16, String),
    /// Announces 100 bytes, sends nine, and closes.
    Truncates,
    /// Closes without a response.
    Disconnects,
    /// Never responds.
    Silent,
    /// Sends an endless body.
    NeverEnds,
    /// Responds once the channel holds true.
    Gated(watch::Receiver<bool>),
    /// Blocks all responses for `lasts`, from request number `at`.
    Stalls { at: usize, lasts: Duration },
}

#[derive(Clone)]
pub struct Request {
    pub traceparent: String,
    pub body: Vec<u8>,
}

pub struct Server {
    pub address: SocketAddr,
    pub state: Arc<State>,
}

pub struct State {
    mode: ServerMode,
    pub connections: Mutex<usize>,
    requests: watch::Sender<Vec<Request>>,
    /// The start and end of the stall. The lock is held during the stall.
    pub stall: tokio::sync::Mutex<Option<(Mono, Mono)>>,
}

impl Server {
    pub async fn start(mode: ServerMode) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let state = Arc::new(State {
            mode,
            connections: Mutex::default(),
            requests: watch::Sender::new(Vec::new()),
            stall: tokio::sync::Mutex::default(),
        });
        let shared = Arc::clone(&state);
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                *shared.connections.lock().unwrap() += 1;
                tokio::spawn(Arc::clone(&shared).serve(stream));
            }
        });
        Self { address, state }
    }

    pub fn requests(&self) -> Vec<Request> {
        self.state.requests.borrow().clone()
    }

    /// Waits until the server has read `count` requests.
    pub fn has_read(&self, count: usize) -> impl Future<Output = ()> + use<> {
        let mut requests = self.state.requests.subscribe();
        async move {
            requests.wait_for(|requests| requests.len() >= count).await.unwrap();
        }
    }
}

impl State {
    async fn serve(self: Arc<Self>, mut stream: TcpStream) -> Option<()> {
        stream.set_nodelay(true).unwrap();
        let mut buffer = Vec::new();
        loop {
            let request = read(&mut stream, &mut buffer).await?;
            let mut number = 0;
            self.requests.send_modify(|requests| {
                requests.push(request);
                number = requests.len();
            });
            match &self.mode {
                ServerMode::Responds(status, body) => respond(&mut stream, *status, body).await?,
                ServerMode::Truncates => {
                    let part = b"HTTP/1.1 201 Created\r\ncontent-length: 100\r\n\r\n{\"id\":\"a\"";
                    return stream.write_all(part).await.ok();
                }
                ServerMode::Disconnects => return None,
                ServerMode::Silent => std::future::pending().await,
                ServerMode::NeverEnds => {
                    stream.write_all(b"HTTP/1.1 201 Created\r\n\r\n").await.ok()?;
                    while stream.write_all(b"and so on, ").await.is_ok() {}
                    return None;
                }
                ServerMode::Gated(gate) => {
                    gate.clone().wait_for(|open| *open).await.ok()?;
                    respond(&mut stream, 201, r#"{"id":"gated"}"#).await?;
                }
                ServerMode::Stalls { at, lasts } => {
                    {
                        let mut stall = self.stall.lock().await;
                        if number == *at {
                            let start = Mono::now();
                            tokio::time::sleep(*lasts).await;
                            *stall = Some((start, Mono::now()));
                        }
                    }
                    respond(&mut stream, 201, r#"{"id":"stalled"}"#).await?;
                }
            }
        }
    }
}

async fn respond(stream: &mut TcpStream, status: u16, body: &str) -> Option<()> {
    let length = body.len();
    let text = format!("HTTP/1.1 {status} Whatever\r\ncontent-length: {length}\r\n\r\n{body}");
    stream.write_all(text.as_bytes()).await.ok()
}

async fn read(stream: &mut TcpStream, buffer: &mut Vec<u8>) -> Option<Request> {
    loop {
        if let Some(end) = buffer.windows(4).position(|four| four == b"\r\n\r\n") {
            let head = String::from_utf8(buffer[..end].to_vec()).unwrap();
            let header = |name: &str| {
                let lines = head.lines().filter_map(|line| line.split_once(": "));
                lines.filter(|(key, _)| *key == name).map(|(_, value)| value.to_owned()).next()
            };
            let length: usize = header("content-length").unwrap().parse().unwrap();
            if buffer.len() >= end + 4 + length {
                assert!(head.starts_with("POST /api/todo HTTP/1.1\r\n"), "{head}");
                assert_eq!(header("content-type").unwrap(), "application/json");
                let body = buffer[end + 4..end + 4 + length].to_vec();
                let traceparent = header("traceparent").unwrap();
                buffer.drain(..end + 4 + length);
                return Some(Request { traceparent, body });
            }
        }
        if stream.read_buf(buffer).await.ok()? == 0 {
            return None;
        }
    }
}

/// 2xx succeeded, 4xx failed, and any other status has an unknown outcome.
pub fn classify(status: u16) -> Outcome {
    match status {
        200..300 => Outcome::Ok,
        400..500 => Outcome::Failed,
        _ => Outcome::Indeterminate,
    }
}

pub fn work(address: SocketAddr) -> Work {
    Work {
        step: "write".to_owned(),
        mix: Mix::creates(),
        todos: Todos::new("write", 7, 100).unwrap(),
        existing: None,
        deadlines: Deadlines::all(Duration::from_secs(60)),
        identities: Identities::ONE,
        peers: vec![Peer::plain(address, Protocol::Http1)],
        dialect: Arc::new(Gateway { path: "/api/todo".to_owned(), classify }),
        nonce: 0xfeed,
        first_sequence: 1000,
    }
}

/// Returns a load of `count` creates at `rate` per second, starting now.
pub fn load(address: SocketAddr, rate: f64, count: u32) -> LoadSpec {
    let duration = Duration::from_secs_f64(f64::from(count) / rate);
    LoadSpec {
        work: work(address),
        arrivals: Arrivals::Open(Schedule::constant(rate, duration).unwrap()),
        start: Mono::now(),
        max_in_flight: 10_000,
        connections: None,
        waiting: Waiting::Timer,
        must_succeed: false,
        retries: 0,
    }
}

/// Returns the schedule of an open-loop `spec`.
pub fn schedule(spec: &LoadSpec) -> &Schedule {
    let Arrivals::Open(schedule) = &spec.arrivals else { panic!("no schedule: {spec:?}") };
    schedule
}

/// An operation log in a temporary folder.
pub struct TempOplog {
    pub writer: Arc<JsonlWriter<OpRecord>>,
    path: PathBuf,
    _dir: tempfile::TempDir,
}

impl TempOplog {
    pub fn new() -> Self {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("ops.jsonl");
        Self { writer: Arc::new(JsonlWriter::append_to(&path).unwrap()), path, _dir: dir }
    }

    pub fn lines_so_far(&self) -> usize {
        std::fs::read(&self.path).unwrap().iter().filter(|&&byte| byte == b'\n').count()
    }

    /// Closes the log, and returns its records. Asserts that no operation occurs twice.
    pub fn finish(self) -> Vec<OpRecord> {
        Arc::into_inner(self.writer).unwrap().finish().unwrap();
        let records: Vec<OpRecord> = lines(&self.path);
        let ops: BTreeSet<_> = records.iter().map(|record| record.op).collect();
        assert_eq!(ops.len(), records.len(), "an operation is in the ledger twice");
        records
    }
}

pub fn lines<T: serde::de::DeserializeOwned>(path: &Path) -> Vec<T> {
    let lines = jsonl::read(path).unwrap();
    assert!(!lines.truncated);
    lines.values
}

/// Asserts that `records` are exactly the first `reached` operations of the schedule, and that none
/// was sent early.
pub fn assert_on_schedule(spec: &LoadSpec, reached: u64, records: &[OpRecord]) {
    let mut records: Vec<_> = records.iter().collect();
    records.sort_by_key(|record| record.intended);
    assert_eq!(records.len() as u64, reached);
    for (record, (index, due)) in records.iter().zip(schedule(spec).from(spec.start)) {
        assert_eq!(record.op, spec.work.op(index));
        assert_eq!(record.intended, due);
        assert_eq!(record.key.as_deref(), Some(&*spec.work.todos.code(index)));
        assert!(record.sent.is_none_or(|sent| sent >= due), "{record:?}");
        assert!(record.done.is_none_or(|done| Some(done) >= record.sent), "{record:?}");
    }
}
