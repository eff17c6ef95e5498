//! Tests downloads against a local HTTP server that stalls, disconnects or returns errors.

use std::io::{BufRead, BufReader};
use std::net::{TcpListener, TcpStream};
use std::sync::{Mutex, mpsc};
use std::thread;

use super::*;
use crate::digest::hex;
use crate::progress::Collected;
use sha2::{Digest, Sha256};

/// How the server handles one request.
#[derive(Clone, Copy)]
enum Behavior {
    /// Sends the requested range.
    Whole,
    /// Ignores the `Range` header.
    NoRanges,
    /// Announces the full length, but disconnects after this many bytes.
    CutAfter(usize),
    /// Sends this many bytes, then waits for the client to disconnect.
    StallAfter(usize),
    Status(u16),
    /// Disconnects without a response.
    HangUp,
}

/// A server that applies the nth behavior to the nth request, and then repeats the last one.
struct Server {
    base: String,
    /// The start offset of each request.
    offsets: Arc<Mutex<Vec<usize>>>,
}

impl Server {
    fn start(body: Vec<u8>, behaviors: &'static [Behavior]) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let base = format!("http://{}", listener.local_addr().unwrap());
        let offsets = Arc::new(Mutex::new(vec![]));
        let (recorded, body) = (Arc::clone(&offsets), Arc::new(body));
        thread::spawn(move || {
            for (number, stream) in listener.incoming().enumerate() {
                let behavior = *behaviors.get(number).unwrap_or(behaviors.last().unwrap());
                let (body, recorded) = (Arc::clone(&body), Arc::clone(&recorded));
                thread::spawn(move || serve(stream.unwrap(), &body, behavior, &recorded));
            }
        });
        Self { base, offsets }
    }

    fn url(&self) -> String {
        format!("{}/v1/program", self.base)
    }

    fn offsets(&self) -> Vec<usize> {
        self.offsets.lock().unwrap().clone()
    }
}

fn serve(mut stream: TcpStream, body: &[u8], behavior: Behavior, offsets: &Mutex<Vec<usize>>) {
    let mut from = 0;
    for line in BufReader::new(stream.try_clone().unwrap()).lines() {
        let line = line.unwrap().to_ascii_lowercase();
        if let Some(range) = line.strip_prefix("range: bytes=") {
            from = range.trim_end_matches('-').parse().unwrap();
        }
        if line.is_empty() {
            break;
        }
    }
    offsets.lock().unwrap().push(from);
    let length = body.len();
    let ranged = from > 0 && !matches!(behavior, Behavior::NoRanges);
    let start = if ranged { from } else { 0 };
    let head = match behavior {
        Behavior::HangUp => return,
        Behavior::Status(status) => {
            format!("HTTP/1.1 {status} No\r\nconnection: close\r\ncontent-length: 0\r\n\r\n")
        }
        _ if start >= length => {
            "HTTP/1.1 416 No\r\nconnection: close\r\ncontent-length: 0\r\n\r\n".into()
        }
        _ => {
            let rest = length - start;
            let last = length - 1;
            let status = if ranged { "206 Partial Content" } else { "200 OK" };
            let range = format!("content-range: bytes {start}-{last}/{length}\r\n");
            let range = if ranged { range } else { String::new() };
            format!(
                "HTTP/1.1 {status}\r\nconnection: close\r\ncontent-length: {rest}\r\n{range}\r\n"
            )
        }
    };
    // The client may have disconnected.
    let _ = stream.write_all(head.as_bytes());
    let rest = body.get(start..).unwrap_or_default();
    match behavior {
        Behavior::Whole | Behavior::NoRanges => drop(stream.write_all(rest)),
        Behavior::CutAfter(bytes) => drop(stream.write_all(&rest[..bytes.min(rest.len())])),
        Behavior::StallAfter(bytes) => {
            let _ = stream.write_all(&rest[..bytes.min(rest.len())]);
            let _ = stream.read(&mut [0]);
        }
        Behavior::Status(_) | Behavior::HangUp => {}
    }
}

fn body() -> Vec<u8> {
    (0..1_000_000_u32).flat_map(u32::to_le_bytes).collect()
}

/// Tests count requests, so a busy machine must not cause retries.
const LONG_TIMEOUT: RetryPolicy =
    RetryPolicy { connect: Duration::from_secs(60), stall: Duration::from_secs(60), attempts: 3 };

/// For servers that stall on purpose. A working server responds well within this timeout.
const SHORT_TIMEOUT: RetryPolicy = RetryPolicy { stall: Duration::from_secs(1), ..LONG_TIMEOUT };

struct Download {
    dir: tempfile::TempDir,
    progress: Collected,
    retry: RetryPolicy,
}

impl Download {
    fn new() -> Self {
        let dir = tempfile::tempdir().unwrap();
        Self { dir, progress: Collected::default(), retry: LONG_TIMEOUT }
    }

    fn partial(&self) -> PathBuf {
        self.dir.path().join("partial")
    }

    fn run(&self, url: &str, sha256: &str) -> Result<(), DownloadError> {
        let partial = self.partial();
        let target = DownloadRequest { name: "program", url, sha256, partial: &partial };
        download(target, self.retry, &self.progress)
    }
}

fn digest() -> String {
    hex(&Sha256::digest(body()))
}

#[test]
fn downloads_in_one_request() {
    let (server, download) = (Server::start(body(), &[Behavior::Whole]), Download::new());
    download.run(&server.url(), &digest()).unwrap();
    assert_eq!(fs::read(download.partial()).unwrap(), body());
    assert_eq!(server.offsets(), [0]);
}

#[test]
fn resumes_after_disconnect() {
    static BEHAVIORS: [Behavior; 2] = [Behavior::CutAfter(1_500_000), Behavior::Whole];
    let (server, download) = (Server::start(body(), &BEHAVIORS), Download::new());
    download.run(&server.url(), &digest()).unwrap();
    assert_eq!(fs::read(download.partial()).unwrap(), body());
    assert_eq!(server.offsets(), [0, 1_500_000]);
    assert!(download.progress.messages()[0].contains("1500000 bytes"), "{:?}", download.progress);
}

#[test]
fn resumes_existing_partial_file() {
    let (server, download) = (Server::start(body(), &[Behavior::Whole]), Download::new());
    fs::write(download.partial(), &body()[..1_000]).unwrap();
    download.run(&server.url(), &digest()).unwrap();
    assert_eq!(server.offsets(), [1_000]);
    // The partial file is complete now.
    download.run(&server.url(), &digest()).unwrap();
    assert_eq!(server.offsets(), [1_000, 4_000_000]);
}

#[test]
fn restarts_if_server_ignores_ranges() {
    let (server, download) = (Server::start(body(), &[Behavior::NoRanges]), Download::new());
    fs::write(download.partial(), &body()[..1_000]).unwrap();
    download.run(&server.url(), &digest()).unwrap();
    assert_eq!(fs::read(download.partial()).unwrap(), body());
}

#[test]
fn discards_unrelated_partial_file() {
    let (server, download) = (Server::start(body(), &[Behavior::Whole]), Download::new());
    fs::write(download.partial(), "of another file").unwrap();
    download.run(&server.url(), &digest()).unwrap();
    assert_eq!(fs::read(download.partial()).unwrap(), body());
    assert_eq!(server.offsets(), [15, 0]);
}

#[test]
fn a_wrong_digest_is_an_error_and_leaves_nothing() {
    let (server, download) = (Server::start(body(), &[Behavior::Whole]), Download::new());
    let pinned = "0".repeat(64);
    let error = download.run(&server.url(), &pinned).unwrap_err().to_string();
    assert!(error.contains(&pinned) && error.contains(&digest()), "{error}");
    assert!(error.contains(&server.url()), "{error}");
    assert!(!download.partial().exists());
    assert_eq!(server.offsets(), [0], "asked again for the same wrong file");
}

#[test]
fn gives_up_after_max_attempts() {
    let (server, download) = (Server::start(body(), &[Behavior::CutAfter(10)]), Download::new());
    let error = download.run(&server.url(), &digest()).unwrap_err();
    assert!(matches!(error, DownloadError::Disconnected { done: 30, .. }), "{error}");
    assert_eq!(server.offsets(), [0, 10, 20]);
    let server = Server::start(body(), &[Behavior::HangUp]);
    let error = download.run(&server.url(), &digest()).unwrap_err();
    assert!(matches!(error, DownloadError::Disconnected { .. }), "{error}");
}

#[test]
fn resumes_after_stall() {
    static BEHAVIORS: [Behavior; 3] =
        [Behavior::StallAfter(100_000), Behavior::StallAfter(0), Behavior::Whole];
    let download = Download { retry: SHORT_TIMEOUT, ..Download::new() };
    let server = Server::start(body(), &BEHAVIORS);
    download.run(&server.url(), &digest()).unwrap();
    assert_eq!(server.offsets(), [0, 100_000, 100_000]);

    let download = Download { retry: SHORT_TIMEOUT, ..Download::new() };
    let server = Server::start(body(), &[Behavior::StallAfter(0)]);
    let error = download.run(&server.url(), &digest()).unwrap_err();
    assert!(matches!(error, DownloadError::Stalled { done: 0, .. }), "{error}");
}

#[test]
fn retries_503_but_not_404() {
    let (server, download) = (Server::start(body(), &[Behavior::Status(404)]), Download::new());
    let error = download.run(&server.url(), &digest()).unwrap_err().to_string();
    assert!(error.contains("404") && error.contains("mirror"), "{error}");
    assert_eq!(server.offsets(), [0]);

    static BEHAVIORS: [Behavior; 2] = [Behavior::Status(503), Behavior::Whole];
    let server = Server::start(body(), &BEHAVIORS);
    download.run(&server.url(), &digest()).unwrap();
    assert_eq!(server.offsets(), [0, 0]);
}

#[test]
fn unreachable_server_fails_immediately() {
    let port = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().port();
    let error = Download::new().run(&format!("http://127.0.0.1:{port}/x"), &digest());
    assert!(matches!(error.unwrap_err(), DownloadError::Unreachable { .. }));
}

#[test]
fn retries_a_connect_timeout_once() {
    // The kernel accepts the connections, but the TLS handshake gets no response.
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let retry = RetryPolicy { connect: Duration::from_millis(500), ..LONG_TIMEOUT };
    let download = Download { retry, ..Download::new() };
    let url = format!("https://{}/x", listener.local_addr().unwrap());
    let error = download.run(&url, &digest()).unwrap_err();
    assert!(matches!(error, DownloadError::Timeout { .. }), "{error}");
    assert_eq!(download.progress.messages(), [format!("{error}; retrying")]);
}

#[test]
fn progress_increases_to_total() {
    struct Last(mpsc::Sender<(u64, Option<u64>)>);
    impl Progress for Last {
        fn status(&self, _: &str) {}
        fn bytes(&self, _: &str, done: u64, total: Option<u64>) {
            self.0.send((done, total)).unwrap();
        }
    }
    static BEHAVIORS: [Behavior; 2] = [Behavior::CutAfter(1_000), Behavior::Whole];
    let (server, download) = (Server::start(body(), &BEHAVIORS), Download::new());
    let (sender, receiver) = mpsc::channel();
    let (partial, url, sha256) = (download.partial(), server.url(), digest());
    let target = DownloadRequest { name: "program", url: &url, sha256: &sha256, partial: &partial };
    super::download(target, LONG_TIMEOUT, &Last(sender)).unwrap();
    let updates: Vec<_> = receiver.iter().collect();
    assert!(updates.is_sorted(), "{updates:?}");
    assert_eq!(*updates.last().unwrap(), (4_000_000, Some(4_000_000)));
}

#[test]
fn extracts_one_archive_member() {
    let dir = tempfile::tempdir().unwrap();
    let (archive, into) = (dir.path().join("a.tar.gz"), dir.path().join("etcd"));
    let gzip = flate2::write::GzEncoder::new(File::create(&archive).unwrap(), <_>::default());
    let mut tar = tar::Builder::new(gzip);
    for (name, text) in [("etcd-v1/README", "read"), ("etcd-v1/etcd", "program")] {
        let mut header = tar::Header::new_gnu();
        header.set_size(text.len() as u64);
        tar.append_data(&mut header, name, text.as_bytes()).unwrap();
    }
    tar.into_inner().unwrap().finish().unwrap();

    unpack(&archive, "the url", "etcd-v1/etcd", &into).unwrap();
    assert_eq!(fs::read_to_string(&into).unwrap(), "program");
    let error = unpack(&archive, "the url", "etcd-v1/other", &into).unwrap_err().to_string();
    assert!(error.contains("the url") && error.contains("etcd-v1/other"), "{error}");
    let whole = fs::read(&archive).unwrap();
    fs::write(&archive, &whole[..whole.len() / 2]).unwrap();
    assert!(unpack(&archive, "the url", "etcd-v1/etcd", &into).is_err());
}
