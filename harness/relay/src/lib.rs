//! TCP relays that simulate network partitions and latency between local cluster members, and a load [`Balancer`].
//!
//! A relay knows its destination, and finds the member that opened each connection in `/proc`. Like
//! a real partition, isolation neither loses data nor resets connections: traffic stalls, and
//! arrives late if the link recovers before a peer times out.

mod balancer;

use std::collections::BTreeMap;
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError, mpsc as std_mpsc};
use std::thread;
use std::time::Duration;

use procfs::process::{FDTarget, Process};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::Instant;

pub use balancer::{Backend, Balancer};

/// The size of one read, and how many reads are buffered per direction.
const CHUNK_BYTES: usize = 64 << 10;
const MAX_CHUNKS: usize = 256;

const ACCEPT_RETRY_DELAY: Duration = Duration::from_millis(100);

/// The state of all connections of a member, ordered from best to worst.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum LinkState {
    /// No added delay.
    #[default]
    Healthy,
    /// Data is delayed by this duration in each direction.
    Slow(Duration),
    /// Data is held until the state changes.
    Isolated,
}

#[derive(Debug, Default)]
struct States {
    /// Keyed by member name. Missing members are healthy.
    members: BTreeMap<String, LinkState>,
    /// Senders and receivers between which data is held, in this direction only.
    blocked: Vec<(String, String)>,
}

/// A set of running relays.
#[derive(Debug)]
pub struct Links {
    shared: Arc<Shared>,
    /// Dropping this sender stops the relays.
    _stop: oneshot::Sender<()>,
}

#[derive(Debug)]
struct Shared {
    states: watch::Sender<States>,
    /// Keyed by member name.
    pids: Mutex<BTreeMap<String, u32>>,
}

/// A relay that is bound to a port, but not serving yet.
#[derive(Debug)]
pub struct Relay {
    to: String,
    target: SocketAddr,
    listener: std::net::TcpListener,
}

impl Relay {
    /// Binds a relay for the member `to`, which will listen on the loopback port `port`.
    pub fn new(to: &str, port: u16) -> io::Result<Self> {
        let listener = std::net::TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
        listener.set_nonblocking(true)?;
        Ok(Self { to: to.to_owned(), target: (Ipv4Addr::LOCALHOST, port).into(), listener })
    }

    /// Returns the port that other members connect to.
    pub fn port(&self) -> u16 {
        self.listener.local_addr().map_or(0, |address| address.port())
    }
}

impl Links {
    /// Serves `relays` on a dedicated thread, so that they do not delay measurements.
    pub fn start(relays: Vec<Relay>) -> io::Result<Self> {
        let shared = Arc::new(Shared { states: watch::Sender::default(), pids: Mutex::default() });
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let (stop, stopped) = oneshot::channel();
        let (lookup_sender, lookups) = std_mpsc::channel();
        let finder = Arc::clone(&shared);
        thread::Builder::new()
            .name("openers".into())
            .spawn(move || finder.resolve_openers(&lookups))?;
        let work = {
            let shared = Arc::clone(&shared);
            move || {
                runtime.block_on(async {
                    for relay in relays {
                        tokio::spawn(serve(relay, Arc::clone(&shared), lookup_sender.clone()));
                    }
                    // Completes with an error when the sender is dropped.
                    let _: Result<(), _> = stopped.await;
                });
            }
        };
        thread::Builder::new().name("links".into()).spawn(work)?;
        Ok(Self { shared, _stop: stop })
    }

    /// Registers the current PID of a member, to recognize the connections that it opens.
    pub fn register(&self, name: &str, pid: u32) {
        self.shared.pids().insert(name.to_owned(), pid);
    }

    /// Sets the state of all connections from and to a member.
    pub fn set(&self, name: &str, state: LinkState) {
        self.shared.states.send_modify(|states| {
            states.members.insert(name.to_owned(), state);
        });
    }

    /// Replaces the pairs of a sender and a receiver between which data is held.
    pub fn block(&self, pairs: Vec<(String, String)>) {
        self.shared.states.send_modify(|states| states.blocked = pairs);
    }
}

impl Shared {
    fn pids(&self) -> MutexGuard<'_, BTreeMap<String, u32>> {
        self.pids.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Finds the member that opened each new connection, until the channel closes. Scanning `/proc`
    /// is slow, so lookups are batched.
    fn resolve_openers(&self, lookups: &std_mpsc::Receiver<OpenerLookup>) {
        while let Ok(first) = lookups.recv() {
            let all: Vec<_> = std::iter::once(first).chain(lookups.try_iter()).collect();
            let openers = self.openers();
            for OpenerLookup { from, to, by } in all {
                let _ = by.set(openers.get(&(from, to)).cloned());
            }
            // Wake the connections that are stalled until their opener is known.
            self.states.send_modify(|_| {});
        }
    }

    /// Maps the local and remote address of each member's sockets to the member's name.
    fn openers(&self) -> BTreeMap<(SocketAddr, SocketAddr), String> {
        let mut holders = BTreeMap::new();
        for (name, pid) in self.pids().clone() {
            let process = i32::try_from(pid).ok().and_then(|pid| Process::new(pid).ok());
            let files = process.and_then(|process| process.fd().ok());
            for file in files.into_iter().flatten().flatten() {
                if let FDTarget::Socket(inode) = file.target {
                    holders.insert(inode, name.clone());
                }
            }
        }
        let sockets = procfs::net::tcp().unwrap_or_default().into_iter();
        sockets
            .filter_map(|s| Some(((s.local_address, s.remote_address), holders.remove(&s.inode)?)))
            .collect()
    }
}

/// A request to find the member that opened a connection.
#[derive(Debug)]
struct OpenerLookup {
    from: SocketAddr,
    to: SocketAddr,
    by: Opener,
}

/// The member that opened a connection. Unset during the lookup, and `None` for other clients.
type Opener = Arc<OnceLock<Option<String>>>;

async fn serve(relay: Relay, shared: Arc<Shared>, lookup_sender: std_mpsc::Sender<OpenerLookup>) {
    let Relay { to, target, listener } = relay;
    let Ok(listener) = TcpListener::from_std(listener) else { return };
    loop {
        // Pause after a failure: without free file descriptors, this loop would spin.
        let Ok((client, from)) = listener.accept().await else {
            tokio::time::sleep(ACCEPT_RETRY_DELAY).await;
            continue;
        };
        let (to, shared, lookup_sender) = (to.clone(), Arc::clone(&shared), lookup_sender.clone());
        tokio::spawn(async move {
            // If the member is not listening, close the client's connection.
            let Ok(server) = TcpStream::connect(target).await else { return };
            let _ = (client.set_nodelay(true), server.set_nodelay(true));
            let Ok(local) = client.local_addr() else { return };
            let (states, by) = (shared.states.subscribe(), Opener::default());
            // Do not wait for the result. On a busy machine, the lookup outlasts the members'
            // timeouts.
            let _ = lookup_sender.send(OpenerLookup { from, to: local, by: Arc::clone(&by) });
            let ends = Endpoints { to, opened_by: by, is_reply: false };
            let ((client_in, client_out), (server_in, server_out)) =
                (client.into_split(), server.into_split());
            let upstream = forward(client_in, server_out, ends.clone(), states.clone());
            let back = forward(server_in, client_out, Endpoints { is_reply: true, ..ends }, states);
            tokio::join!(upstream, back);
        });
    }
}

/// The members at both ends of a connection.
#[derive(Debug, Clone)]
struct Endpoints {
    to: String,
    opened_by: Opener,
    /// True for the direction towards the opener.
    is_reply: bool,
}

impl Endpoints {
    /// Returns the worse state of both ends. While the opener is unknown, traffic stalls unless all
    /// members are healthy.
    fn worst(&self, states: &States) -> LinkState {
        let Some(opened_by) = self.opened_by.get() else {
            let all_healthy = states.blocked.is_empty()
                && states.members.values().all(|state| *state == LinkState::Healthy);
            return if all_healthy { LinkState::Healthy } else { LinkState::Isolated };
        };
        let (opener, acceptor) = (opened_by.as_ref(), Some(&self.to));
        let ends = if self.is_reply { [acceptor, opener] } else { [opener, acceptor] };
        if states.blocked.iter().any(|(from, to)| ends == [Some(from), Some(to)]) {
            return LinkState::Isolated;
        }
        let known = ends.into_iter().flatten();
        known.filter_map(|end| states.members.get(end)).max().copied().unwrap_or_default()
    }
}

/// Forwards one direction of a connection, applying delay and isolation.
async fn forward(
    mut from: impl AsyncRead + Unpin,
    mut to: impl AsyncWrite + Unpin,
    ends: Endpoints,
    mut states: watch::Receiver<States>,
) {
    let (sender, mut chunks) = mpsc::channel::<(Instant, Vec<u8>)>(MAX_CHUNKS);
    let reader = states.clone();
    let read = async {
        let mut buffer = vec![0; CHUNK_BYTES];
        while let Ok(read @ 1..) = from.read(&mut buffer).await {
            let delay = match ends.worst(&reader.borrow()) {
                LinkState::Slow(by) => by,
                LinkState::Healthy | LinkState::Isolated => Duration::ZERO,
            };
            if sender.send((now() + delay, buffer[..read].to_vec())).await.is_err() {
                return;
            }
        }
        drop(sender);
    };
    let write = async {
        while let Some((due, chunk)) = chunks.recv().await {
            if due > now() {
                tokio::time::sleep_until(due).await;
            }
            // Fails only if the relays are shutting down.
            let _ = states.wait_for(|states| ends.worst(states) != LinkState::Isolated).await;
            if to.write_all(&chunk).await.is_err() {
                return;
            }
        }
        let _ = to.shutdown().await;
    };
    tokio::join!(read, write);
}

#[allow(clippy::disallowed_methods, reason = "tokio's timers need its own Instant")]
fn now() -> Instant {
    Instant::now()
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::*;

    /// Returns true if `text` is echoed within `time`.
    async fn echoed(stream: &mut TcpStream, text: &[u8], time: Duration) -> bool {
        stream.write_all(text).await.unwrap();
        let mut back = vec![0; text.len()];
        let read = tokio::time::timeout(time, stream.read_exact(&mut back)).await;
        read.is_ok_and(|read| read.is_ok() && back == text)
    }

    #[tokio::test]
    async fn isolation_holds_data_until_link_recovers() {
        let server = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let relay = Relay::new("etcd", server.local_addr().unwrap().port()).unwrap();
        let port = relay.port();
        let links = Links::start(vec![relay]).unwrap();
        // The client is this process.
        links.register("kube-apiserver", std::process::id());
        tokio::spawn(async move {
            let (mut stream, _) = server.accept().await.unwrap();
            let (mut reader, mut writer) = stream.split();
            tokio::io::copy(&mut reader, &mut writer).await.unwrap();
        });
        let mut stream = TcpStream::connect(("127.0.0.1", port)).await.unwrap();
        let minute = Duration::from_secs(60);
        assert!(echoed(&mut stream, b"one", minute).await);
        // Isolating either end stalls the connection.
        for end in ["etcd", "kube-apiserver"] {
            links.set(end, LinkState::Isolated);
            assert!(!echoed(&mut stream, b"two", Duration::from_millis(100)).await);
            links.set(end, LinkState::Healthy);
            let mut late = [0; 3];
            stream.read_exact(&mut late).await.unwrap();
            assert_eq!(&late, b"two");
        }
        links.set("kube-apiserver-1", LinkState::Isolated);
        assert!(echoed(&mut stream, b"three", minute).await);
    }

    #[test]
    fn a_block_holds_one_direction_whichever_member_opened_the_connection() {
        let states = States { blocked: vec![("a".into(), "b".into())], ..States::default() };
        let held = |opener: &str, to: &str| {
            [false, true].map(|is_reply| {
                let opened_by = Arc::new(Some(opener.to_owned()).into());
                Endpoints { to: to.to_owned(), opened_by, is_reply }.worst(&states)
                    == LinkState::Isolated
            })
        };
        assert_eq!(held("a", "b"), [true, false]);
        assert_eq!(held("b", "a"), [false, true]);
        assert_eq!(held("c", "b"), [false, false]);
    }

    /// Notices when a future wants to be polled again.
    #[derive(Default)]
    struct Woken(tokio::sync::Notify);

    impl std::task::Wake for Woken {
        fn wake(self: Arc<Self>) {
            self.0.notify_one();
        }
    }

    #[tokio::test]
    async fn failed_accept_does_not_spin() {
        use rustix::net::{AddressFamily, SocketType};
        // Accepting from a socket that does not listen fails at once, every time.
        let not_listening =
            rustix::net::socket(AddressFamily::INET, SocketType::STREAM, None).unwrap();
        let listener = std::net::TcpListener::from(not_listening);
        listener.set_nonblocking(true).unwrap();
        let relay = Relay { to: "etcd".to_owned(), target: ([127, 0, 0, 1], 1).into(), listener };
        let shared = Shared { states: watch::Sender::default(), pids: Mutex::default() };
        let mut serving = std::pin::pin!(serve(relay, Arc::new(shared), std_mpsc::channel().0));
        let woken = Arc::new(Woken::default());
        let waker = Arc::clone(&woken).into();
        let mut poll = || serving.as_mut().poll(&mut std::task::Context::from_waker(&waker));
        // The socket reports readiness, ...
        assert!(poll().is_pending());
        woken.0.notified().await;
        // ... but accepting fails.
        assert!(poll().is_pending());
        tokio::task::yield_now().await;
        assert!(woken.0.notified().now_or_never().is_none(), "it tries again at once");
    }
}
