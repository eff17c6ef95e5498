//! Plain NATS subscribers, measured like [`crate::raw`] watchers: one thread reads all connections,
//! takes the time when the bytes arrive, and decodes only what the evidence needs.
//!
//! Each subscriber reads its own subject, to which the caller directs a JetStream consumer. A
//! subscriber does not reconnect: changes after a lost connection count as cut off.

use std::cell::RefCell;
use std::io;
use std::net::SocketAddr;
use std::ops::Range;
use std::sync::Arc;
use std::thread;

use futures::FutureExt;
use futures::future::join_all;
use kab_evidence::clock::{Mono, thread_cpu};
use kab_evidence::error::with_causes;
use kab_evidence::watch::{Revision, StreamEnd, WatchClient, WatchLine, WatchLog, Watcher};
use serde_json::json;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::sync::oneshot;

use crate::progress::Progress;
use crate::spec::WatchSpec;
use crate::watchers::{Stop, Summary, WatchError, Watchers};

mod decode;

use decode::{Frame, Message};

/// Subscribers share connections, as plain watchers do over HTTP/2.
const PER_CONNECTION: u32 = 100;

const READ_BYTES: usize = 64 << 10;

/// Where subscribers receive changes.
#[derive(Debug, Clone)]
pub struct Source {
    /// The address of nats-server.
    pub address: SocketAddr,
    pub user: String,
    pub password: String,
    /// One for each subscriber.
    pub subjects: Vec<String>,
    /// Changes up to this revision are older than the subscribers, which ignore them.
    pub after: Revision,
}

/// Starts the subscribers on a new thread. Use [`Watchers::await_opened`] to wait for their
/// subscriptions.
pub fn start(spec: &WatchSpec, source: Source) -> Result<Watchers, WatchError> {
    let mut evidence = spec.evidence(WatchClient::Nats, false);
    evidence.path = format!("/{}", spec.plural);
    let log = RefCell::new(WatchLog::open(&spec.watch_dir, evidence)?);
    let count = spec.count;
    let progress = Arc::new(Progress::new(count));
    let group = Group { source, log, progress: Arc::clone(&progress) };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build();
    let runtime = runtime.map_err(WatchError::Start)?;
    let (stop, stopped) = oneshot::channel::<()>();
    let (done, result) = oneshot::channel();
    let thread = thread::Builder::new().name("watch".into()).spawn(move || {
        let stopped = stopped.map(drop).shared();
        let connections = (0..count)
            .step_by(PER_CONNECTION as usize)
            .map(|first| group.follow(first..count.min(first + PER_CONNECTION), stopped.clone()));
        runtime.block_on(join_all(connections));
        let (events, cpu) = (group.progress.events(), thread_cpu());
        let lines = group.log.into_inner().finish();
        // The receiver may have been dropped.
        let _ = done.send(lines.map(|lines| Summary { events, cpu, lines }).map_err(Into::into));
    });
    Ok(Watchers {
        progress,
        stop: Stop::Async(Some(stop)),
        thread: Some(thread.map_err(WatchError::Start)?),
        result: Some(result),
    })
}

struct Group {
    source: Source,
    log: RefCell<WatchLog>,
    progress: Arc<Progress>,
}

impl Group {
    /// Runs one connection until it fails or is `stopped`.
    async fn follow(&self, watchers: Range<Watcher>, stopped: impl Future<Output = ()>) {
        let rv = Some(self.source.after);
        self.record(&watchers, |w, at| WatchLine::Asked { w, at, rv, initial: false });
        let (how, detail) = tokio::select! {
            () = stopped => (StreamEnd::Ours, String::new()),
            ended = self.read(&watchers) => match ended {
                Ok(()) => (StreamEnd::Closed, String::new()),
                Err(error) => (StreamEnd::Lost, with_causes(&error)),
            },
        };
        let ended = |w, at| WatchLine::Ended { w, at, how, status: None, detail: detail.clone() };
        self.record(&watchers, ended);
    }

    async fn read(&self, watchers: &Range<Watcher>) -> io::Result<()> {
        let mut socket = TcpStream::connect(self.source.address).await?;
        socket.write_all(self.handshake(watchers).as_bytes()).await?;
        let mut buffer = Vec::with_capacity(READ_BYTES);
        while socket.read_buf(&mut buffer).await? > 0 {
            let (at, mut used) = (Mono::now(), 0);
            while let Some((frame, length)) = decode::first(&buffer[used..])? {
                used += length;
                match frame {
                    Frame::Message(message) => self.receive(&message, at),
                    Frame::Ping => socket.write_all(b"PONG\r\n").await?,
                    Frame::Pong => {
                        self.record(watchers, |w, at| WatchLine::Opened { w, at });
                        watchers.clone().for_each(|w| self.progress.opened(w));
                    }
                    Frame::Info => {}
                }
            }
            buffer.drain(..used);
            self.log.borrow_mut().flush();
            self.progress.notify();
        }
        Ok(())
    }

    /// Logs in and subscribes. The server responds to the final PING when it has done both.
    fn handshake(&self, watchers: &Range<Watcher>) -> String {
        let Source { user, password, subjects, .. } = &self.source;
        let options = json!({ "user": user, "pass": password, "headers": true, "verbose": false });
        let subjects = watchers.clone().zip(subjects.iter().skip(watchers.start as usize));
        let all: String = subjects.map(|(w, subject)| format!("SUB {subject} {w}\r\n")).collect();
        format!("CONNECT {options}\r\n{all}PING\r\n")
    }

    fn receive(&self, message: &Message<'_>, at: Mono) {
        let Some(rv) = message.revision().filter(|rv| *rv > self.source.after) else { return };
        let (kind, uid) = (message.kind(), message.uid);
        let mut log = self.log.borrow_mut();
        // Progress follows the order of the stream, which is not that of revisions.
        let position = |event: u32| u64::from(event) + 1;
        let event = log.known(rv, kind, uid).unwrap_or_else(|| {
            let op = message.op();
            let event = log.describe(rv, kind, uid, uid, op);
            if let Some(op) = op {
                self.progress.seen(op, position(event));
            }
            event
        });
        log.got(message.watcher, at, event);
        self.progress.count_event();
        self.progress.reached(message.watcher, position(event));
    }

    fn record(&self, watchers: &Range<Watcher>, line: impl Fn(Watcher, Mono) -> WatchLine) {
        let (mut log, at) = (self.log.borrow_mut(), Mono::now());
        watchers.clone().for_each(|w| log.line(line(w, at)));
    }
}
