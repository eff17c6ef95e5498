//! Runs loads against an HTTP/2 server that is scripted frame by frame, to check the outcomes after
//! GOAWAY, stream resets and lost connections.

use std::future::pending;
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::num::NonZeroU16;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use kab_evidence::clock::Mono;
use kab_evidence::oplog::{OpRecord, Outcome};
use kab_load::{Identities, LoadSpec, LoadSummary, run_load};
use kab_wire::{Peer, Protocol};

use crate::support::{TempOplog, assert_on_schedule, load};

/// The server's side of a connection (RFC 9113).
struct Conn {
    stream: TcpStream,
    /// The header block of the latest request.
    block: Vec<u8>,
}

impl Conn {
    fn open(mut stream: TcpStream, max_streams: u32) -> Self {
        let mut preface = [0; 24];
        stream.read_exact(&mut preface).unwrap();
        assert_eq!(&preface, b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
        let mut conn = Self { stream, block: Vec::new() };
        conn.send(4, 0, 0, &[&[0, 3][..], &max_streams.to_be_bytes()].concat());
        conn
    }

    fn send(&mut self, kind: u8, flags: u8, stream: u32, payload: &[u8]) {
        let length = u32::try_from(payload.len()).unwrap().to_be_bytes();
        let head = [&length[1..], &[kind, flags], &stream.to_be_bytes()].concat();
        // The client may have disconnected.
        let _ = self.stream.write_all(&[&head, payload].concat());
    }

    /// Reads the next complete request, and returns its stream id. Returns `None` on
    /// disconnect.
    fn request(&mut self) -> Option<u32> {
        loop {
            let mut head = [0; 9];
            self.stream.read_exact(&mut head).ok()?;
            let length = u32::from_be_bytes([0, head[0], head[1], head[2]]);
            let mut payload = vec![0; usize::try_from(length).unwrap()];
            self.stream.read_exact(&mut payload).ok()?;
            let stream = u32::from_be_bytes(head[5..].try_into().unwrap());
            let last = head[4] & 1 != 0;
            match head[3] {
                0 if last => return Some(stream),
                1 => {
                    self.block = payload;
                    if last {
                        return Some(stream);
                    }
                }
                4 if !last => self.send(4, 1, 0, &[]),
                _ => {}
            }
        }
    }

    fn requests(&mut self, count: usize) -> Vec<u32> {
        (0..count).map(|_| self.request().unwrap()).collect()
    }

    /// Responds with status 200 and no body.
    fn respond(&mut self, stream: u32) {
        self.send(1, 5, stream, &[0x88]);
    }

    fn reset(&mut self, stream: u32, code: u32) {
        self.send(3, 0, stream, &code.to_be_bytes());
    }

    fn goaway(&mut self, last: u32) {
        self.send(7, 0, 0, &[last.to_be_bytes(), [0; 4]].concat());
    }
}

fn serve(max_streams: u32, script: impl Fn(Conn) + Send + Sync + 'static) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    let script = Arc::new(script);
    std::thread::spawn(move || {
        for stream in listener.incoming().map_while(Result::ok) {
            let script = Arc::clone(&script);
            std::thread::spawn(move || script(Conn::open(stream, max_streams)));
        }
    });
    address
}

fn over_http2(address: SocketAddr, count: u32) -> LoadSpec {
    let mut spec = load(address, 1000.0, count);
    spec.work.peers = vec![Peer::plain(address, Protocol::Http2)];
    spec.connections = Some(1);
    spec
}

async fn run(spec: &LoadSpec) -> (LoadSummary, Vec<OpRecord>) {
    let oplog = TempOplog::new();
    let summary = run_load(spec, &oplog.writer, pending()).await.unwrap();
    let mut records = oplog.finish();
    assert_on_schedule(spec, summary.reached, &records);
    records.sort_by_key(|record| record.intended);
    (summary, records)
}

fn outcomes(records: &[OpRecord]) -> Vec<(Outcome, &str)> {
    records.iter().map(|record| (record.outcome, &*record.class)).collect()
}

#[tokio::test]
async fn lost_connection_makes_all_outcomes_unknown() {
    let address = serve(100, |mut conn| drop(conn.requests(5)));
    let (_, records) = run(&over_http2(address, 5)).await;
    assert_eq!(outcomes(&records), [(Outcome::Indeterminate, "connection-lost"); 5]);
}

#[tokio::test]
async fn resends_streams_after_goaway() {
    let is_first = Mutex::new(true);
    let address = serve(100, move |mut conn| {
        if !std::mem::take(&mut *is_first.lock().unwrap()) {
            while let Some(stream) = conn.request() {
                conn.respond(stream);
            }
            return;
        }
        let streams = conn.requests(5);
        conn.respond(streams[0]);
        conn.goaway(streams[1]);
        // GOAWAY covers the second stream, so the server may have processed it.
        conn.reset(streams[1], 2);
        while conn.request().is_some() {}
    });
    let (_, records) = run(&over_http2(address, 5)).await;
    let expected = [
        (Outcome::Ok, "http-200"),
        (Outcome::Indeterminate, "stream-reset"),
        (Outcome::Ok, "http-200-resent"),
        (Outcome::Ok, "http-200-resent"),
        (Outcome::Ok, "http-200-resent"),
    ];
    assert_eq!(outcomes(&records), expected);
}

#[tokio::test]
async fn a_request_that_is_never_processed_fails() {
    let address = serve(100, |mut conn| {
        while let Some(stream) = conn.request() {
            conn.reset(stream, 7);
        }
    });
    let (_, records) = run(&over_http2(address, 2)).await;
    assert_eq!(outcomes(&records), [(Outcome::Failed, "not-processed"); 2]);
}

#[tokio::test]
async fn prepends_path_prefix() {
    let address = serve(100, |mut conn| {
        while let Some(stream) = conn.request() {
            match String::from_utf8_lossy(&conn.block).contains("/k8s/one/") {
                true => conn.respond(stream),
                false => conn.reset(stream, 2),
            }
        }
    });
    for (prefix, succeeded) in [("/k8s/one", 2), ("", 0)] {
        let mut spec = over_http2(address, 2);
        spec.work.peers[0].path_prefix = prefix.to_owned();
        assert_eq!(run(&spec).await.0.outcomes.ok, succeeded);
    }
}

#[tokio::test]
async fn resends_refused_streams_but_not_reset_ones() {
    let address = serve(100, |mut conn| {
        while let Some(stream) = conn.request() {
            match stream {
                3 => conn.reset(stream, 2),
                5 => conn.reset(stream, 7),
                _ => conn.respond(stream),
            }
        }
    });
    let (_, records) = run(&over_http2(address, 6)).await;
    let mut classes: Vec<_> = outcomes(&records);
    classes.sort_unstable();
    let mut expected = vec![(Outcome::Ok, "http-200"); 4];
    expected.extend([(Outcome::Ok, "http-200-resent")]);
    expected.extend([(Outcome::Indeterminate, "stream-reset")]);
    assert_eq!(classes, expected);
}

#[tokio::test]
async fn operations_wait_at_the_stream_limit() {
    let peak = Arc::new(Mutex::new(0));
    let shared = Arc::clone(&peak);
    let address = serve(2, move |mut conn| {
        let mut open = Vec::new();
        while let Some(stream) = conn.request() {
            open.push(stream);
            let mut peak = shared.lock().unwrap();
            *peak = open.len().max(*peak);
            if open.len() == 2 {
                open.drain(..).for_each(|stream| conn.respond(stream));
            }
        }
    });
    let mut spec = over_http2(address, 50);
    // Leave time to connect and to receive the server's stream limit.
    spec.start = Mono::now().plus(Duration::from_millis(300));
    let (summary, records) = run(&spec).await;
    assert_eq!(outcomes(&records), vec![(Outcome::Ok, "http-200"); 50]);
    assert_eq!(summary.outcomes.ok, 50);
    assert_eq!(*peak.lock().unwrap(), 2);
}

#[tokio::test]
async fn each_identity_has_its_own_connection_and_header() {
    let seen = Arc::new(Mutex::new(Vec::new()));
    let shared = Arc::clone(&seen);
    let address = serve(100, move |mut conn| {
        // Only the first request has the header's text. Later ones use an HPACK index.
        let mut identity = None;
        while let Some(stream) = conn.request() {
            let names = |id: &&&str| conn.block.windows(4).any(|w| w == id.as_bytes());
            let identity =
                *identity.get_or_insert_with(|| *["id-0", "id-1"].iter().find(names).unwrap());
            shared.lock().unwrap().push(identity);
            conn.respond(stream);
        }
    });
    let mut spec = over_http2(address, 20);
    let peer = |id| Peer::plain(address, Protocol::Http2).with_header("x-id", id);
    spec.work.peers = vec![peer("id-0"), peer("id-1")];
    spec.work.identities = Identities::RoundRobin(NonZeroU16::new(2).unwrap());
    let (summary, _) = run(&spec).await;
    assert_eq!(summary.outcomes.ok, 20);
    let seen = seen.lock().unwrap();
    assert_eq!(seen.iter().filter(|identity| **identity == "id-0").count(), 10);
    assert_eq!(seen.len(), 20);
}
