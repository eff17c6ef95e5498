//! Raw watchers: minimal watch clients, so cheap that one thread runs thousands of them.
//!
//! All watchers of a group start at the collection's revision when the first connection opens.
//! After a stream ends, its watcher resumes or lists again as client-go does, so the API server has the same work. With
//! HTTP/2, each connection carries as many streams as the server allows, unless each watcher has its own.
//!
//! A group can simulate a hung process with a [`crate::Stall`], during which it reads no socket.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::thread;

use kab_evidence::watch::{WatchClient, WatchLog};
use kab_wire::{Peer, Reactor};
use tokio::sync::oneshot;

use crate::progress::Progress;
use crate::spec::WatchSpec;
use crate::watchers::{Stop, WatchError, Watchers};

pub mod decode;
mod driver;
mod group;
mod gunzip;
mod health;
mod pool;
mod request;
mod retry;
mod skim;

/// Starts the watchers on a new thread, against the API server `peer`. Use
/// [`Watchers::await_opened`] to wait for their streams.
pub fn start(spec: &WatchSpec, mut peer: Peer) -> Result<Watchers, WatchError> {
    // Each request sets its own `accept` header.
    peer.headers.retain(|(name, _)| name != "accept");
    let log = WatchLog::open(&spec.watch_dir, spec.evidence(WatchClient::Raw, true))?;
    let progress = Arc::new(Progress::new(spec.count));
    let stop = Arc::new(AtomicBool::new(false));
    let (thread_stop, thread_progress) = (Arc::clone(&stop), Arc::clone(&progress));
    let (spec, stall) = (spec.clone(), spec.stall);
    let (started, waker) = std::sync::mpsc::channel();
    let (result_sender, result) = oneshot::channel();
    let thread = thread::Builder::new().name("watch".into()).spawn(move || {
        let reactor = match Reactor::new() {
            Ok(reactor) => reactor,
            Err(error) => {
                let _ = result_sender.send(Err(WatchError::Start(error)));
                return;
            }
        };
        let _ = started.send(reactor.waker());
        let pool = pool::Pool::new(peer, spec.own_connections);
        let watchers = group::Group::new(spec, log, Arc::clone(&thread_progress));
        // The receiver may have been dropped.
        let _ = result_sender.send(driver::drive(
            reactor,
            pool,
            watchers,
            stall,
            &thread_progress,
            &thread_stop,
        ));
    });
    let thread = thread.map_err(WatchError::Start)?;
    let Ok(waker) = waker.recv() else {
        return match result.blocking_recv() {
            Ok(Err(error)) => Err(error),
            _ => Err(WatchError::ThreadExited),
        };
    };
    Ok(Watchers {
        progress,
        stop: Stop::Raw { stop, waker, thread: thread.thread().clone() },
        thread: Some(thread),
        result: Some(result),
    })
}
