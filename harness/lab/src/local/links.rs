//! Links between the members of a control plane, which can be cut or made slow.
//!
//! Where there are several members, they reach each other by way of relays here. A relay
//! knows both ends of each connection: whom it is for, and, by the kernel's tables, who
//! has opened it. What is cut loses nothing and breaks nothing off, as on a real network:
//! it stands still, and comes late if the link is mended before somebody gives up.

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

/// How much is read at a time, in bytes, and how many pieces may be on their way.
const PIECE: usize = 64 << 10;
const PIECES: usize = 256;

/// How long after a connection that could not be accepted the next one is tried.
const ACCEPT_AGAIN: Duration = Duration::from_millis(100);

/// How a member's links are.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Wire {
    /// As fast as loopback, but for the relay.
    #[default]
    Well,
    /// Whatever is sent arrives so much later.
    Slow(Duration),
    /// Nothing arrives.
    Cut,
}

/// All links of a control plane. They end with it.
#[derive(Debug)]
pub(crate) struct Links {
    shared: Arc<Shared>,
    /// Dropped: the relays end.
    _ending: oneshot::Sender<()>,
}

#[derive(Debug)]
struct Shared {
    /// By member, those that are not well.
    wires: watch::Sender<BTreeMap<String, Wire>>,
    /// The members' processes.
    pids: Mutex<BTreeMap<String, u32>>,
}

/// A relay to be: whom it is for, and where that listens.
#[derive(Debug)]
pub(crate) struct Relay {
    pub(super) to: String,
    pub(super) target: SocketAddr,
    listener: std::net::TcpListener,
}

impl Relay {
    /// A relay to the member `to`, which will listen at `port` of loopback.
    pub(crate) fn new(to: &str, port: u16) -> io::Result<Self> {
        let listener = std::net::TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
        listener.set_nonblocking(true)?;
        Ok(Self { to: to.to_owned(), target: (Ipv4Addr::LOCALHOST, port).into(), listener })
    }

    /// Where others reach it.
    pub(crate) fn port(&self) -> u16 {
        self.listener.local_addr().map_or(0, |address| address.port())
    }
}

impl Links {
    /// Has `relays` work, on a thread of their own: whoever measures is not to wait.
    pub(crate) fn start(relays: Vec<Relay>) -> io::Result<Self> {
        let shared = Arc::new(Shared { wires: watch::Sender::default(), pids: Mutex::default() });
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let (ending, ended) = oneshot::channel();
        let (ask, asked) = std_mpsc::channel();
        let finder = Arc::clone(&shared);
        thread::Builder::new().name("openers".into()).spawn(move || finder.tell(&asked))?;
        let work = {
            let shared = Arc::clone(&shared);
            move || {
                runtime.block_on(async {
                    for relay in relays {
                        tokio::spawn(serve(relay, Arc::clone(&shared), ask.clone()));
                    }
                    // Dropped, which is an error here.
                    let _: Result<(), _> = ended.await;
                });
            }
        };
        thread::Builder::new().name("links".into()).spawn(work)?;
        Ok(Self { shared, _ending: ending })
    }

    /// Takes note of the process that is the member `name` now.
    pub(super) fn is(&self, name: &str, pid: u32) {
        self.shared.pids().insert(name.to_owned(), pid);
    }

    /// Has all links of the member `name` be so.
    pub(crate) fn set(&self, name: &str, wire: Wire) {
        self.shared.wires.send_modify(|wires| {
            wires.insert(name.to_owned(), wire);
        });
    }
}

impl Shared {
    fn pids(&self) -> MutexGuard<'_, BTreeMap<String, u32>> {
        self.pids.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Tells who has opened the connections that are `asked` about, until nobody can ask any
    /// more. Looking through the kernel's tables takes long, so it is done once for all that
    /// have come meanwhile.
    fn tell(&self, asked: &std_mpsc::Receiver<Opened>) {
        while let Ok(first) = asked.recv() {
            let all: Vec<_> = std::iter::once(first).chain(asked.try_iter()).collect();
            let openers = self.openers();
            for Opened { from, to, by } in all {
                let _ = by.set(openers.get(&(from, to)).cloned());
            }
            // Whoever stands still until this is known looks again.
            self.wires.send_modify(|_| {});
        }
    }

    /// The members' connections, by their own and by the other end.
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

/// A connection of which it is asked who has opened it.
#[derive(Debug)]
struct Opened {
    from: SocketAddr,
    to: SocketAddr,
    by: Opener,
}

/// The member that has opened a connection: nothing until it is known, none if it is no member.
type Opener = Arc<OnceLock<Option<String>>>;

async fn serve(relay: Relay, shared: Arc<Shared>, ask: std_mpsc::Sender<Opened>) {
    let Relay { to, target, listener } = relay;
    let Ok(listener) = TcpListener::from_std(listener) else { return };
    loop {
        // What a failed accept says of one connection is no matter of the next; but where there
        // are no files left, the next one fails at once, too.
        let Ok((near, from)) = listener.accept().await else {
            tokio::time::sleep(ACCEPT_AGAIN).await;
            continue;
        };
        let (to, shared, ask) = (to.clone(), Arc::clone(&shared), ask.clone());
        tokio::spawn(async move {
            // Its member may not listen yet, or not any more: then the other end hears so.
            let Ok(far) = TcpStream::connect(target).await else { return };
            let _ = (near.set_nodelay(true), far.set_nodelay(true));
            let Ok(here) = near.local_addr() else { return };
            let (wires, by) = (shared.wires.subscribe(), Opener::default());
            // Not waited for: on a busy machine that takes longer than members wait for
            // each other.
            let _ = ask.send(Opened { from, to: here, by: Arc::clone(&by) });
            let ends = Ends { to, opened_by: by };
            let ((near_in, near_out), (far_in, far_out)) = (near.into_split(), far.into_split());
            let there = carry(near_in, far_out, ends.clone(), wires.clone());
            let back = carry(far_in, near_out, ends, wires);
            tokio::join!(there, back);
        });
    }
}

/// Whose connection it is.
#[derive(Debug, Clone)]
struct Ends {
    to: String,
    opened_by: Opener,
}

impl Ends {
    /// How the worse of both ends' links are. As long as nobody knows who has opened it, it
    /// stands still unless all are well.
    fn worst(&self, wires: &BTreeMap<String, Wire>) -> Wire {
        let Some(opened_by) = self.opened_by.get() else {
            let all_well = wires.values().all(|wire| *wire == Wire::Well);
            return if all_well { Wire::Well } else { Wire::Cut };
        };
        let known = [Some(&self.to), opened_by.as_ref()].into_iter().flatten();
        known.filter_map(|end| wires.get(end)).max().copied().unwrap_or_default()
    }
}

/// Carries everything one way, as the wires of both ends allow.
async fn carry(
    mut from: impl AsyncRead + Unpin,
    mut to: impl AsyncWrite + Unpin,
    ends: Ends,
    mut wires: watch::Receiver<BTreeMap<String, Wire>>,
) {
    let (sender, mut pieces) = mpsc::channel::<(Instant, Vec<u8>)>(PIECES);
    let reader = wires.clone();
    let read = async {
        let mut buffer = vec![0; PIECE];
        while let Ok(read @ 1..) = from.read(&mut buffer).await {
            let late = match ends.worst(&reader.borrow()) {
                Wire::Slow(by) => by,
                Wire::Well | Wire::Cut => Duration::ZERO,
            };
            if sender.send((now() + late, buffer[..read].to_vec())).await.is_err() {
                return;
            }
        }
        drop(sender);
    };
    let write = async {
        while let Some((due, piece)) = pieces.recv().await {
            if due > now() {
                tokio::time::sleep_until(due).await;
            }
            // An error means that the links are gone.
            let _ = wires.wait_for(|wires| ends.worst(wires) != Wire::Cut).await;
            if to.write_all(&piece).await.is_err() {
                return;
            }
        }
        let _ = to.shutdown().await;
    };
    tokio::join!(read, write);
}

#[allow(clippy::disallowed_methods, reason = "tokio's timers know no other time")]
fn now() -> Instant {
    Instant::now()
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::*;

    /// Sends `text` through the relay, to a server that sends it back; whether it came
    /// within `time`.
    async fn echoed(stream: &mut TcpStream, text: &[u8], time: Duration) -> bool {
        stream.write_all(text).await.unwrap();
        let mut back = vec![0; text.len()];
        let read = tokio::time::timeout(time, stream.read_exact(&mut back)).await;
        read.is_ok_and(|read| read.is_ok() && back == text)
    }

    #[tokio::test]
    async fn what_is_cut_stands_still_and_comes_when_it_is_mended() {
        let server = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let relay = Relay::new("etcd", server.local_addr().unwrap().port()).unwrap();
        let port = relay.port();
        let links = Links::start(vec![relay]).unwrap();
        // The client is this process.
        links.is("kube-apiserver", std::process::id());
        tokio::spawn(async move {
            let (mut stream, _) = server.accept().await.unwrap();
            let (mut reader, mut writer) = stream.split();
            tokio::io::copy(&mut reader, &mut writer).await.unwrap();
        });
        let mut stream = TcpStream::connect(("127.0.0.1", port)).await.unwrap();
        let minute = Duration::from_secs(60);
        assert!(echoed(&mut stream, b"one", minute).await);
        // Either end's links are the connection's.
        for end in ["etcd", "kube-apiserver"] {
            links.set(end, Wire::Cut);
            assert!(!echoed(&mut stream, b"two", Duration::from_millis(100)).await);
            links.set(end, Wire::Well);
            let mut late = [0; 3];
            stream.read_exact(&mut late).await.unwrap();
            assert_eq!(&late, b"two");
        }
        links.set("kube-apiserver-1", Wire::Cut);
        assert!(echoed(&mut stream, b"three", minute).await);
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
    async fn a_relay_that_can_accept_nothing_waits_before_it_tries_again() {
        use rustix::net::{AddressFamily, SocketType};
        // Accepting from a socket that does not listen fails at once, every time.
        let deaf = rustix::net::socket(AddressFamily::INET, SocketType::STREAM, None).unwrap();
        let listener = std::net::TcpListener::from(deaf);
        listener.set_nonblocking(true).unwrap();
        let relay = Relay { to: "etcd".to_owned(), target: ([127, 0, 0, 1], 1).into(), listener };
        let shared = Shared { wires: watch::Sender::default(), pids: Mutex::default() };
        let mut serving = std::pin::pin!(serve(relay, Arc::new(shared), std_mpsc::channel().0));
        let woken = Arc::new(Woken::default());
        let waker = Arc::clone(&woken).into();
        let mut poll = || serving.as_mut().poll(&mut std::task::Context::from_waker(&waker));
        // The kernel says that there is something to accept, ...
        assert!(poll().is_pending());
        woken.0.notified().await;
        // ... and there is not.
        assert!(poll().is_pending());
        tokio::task::yield_now().await;
        assert!(woken.0.notified().now_or_never().is_none(), "it tries again at once");
    }
}
