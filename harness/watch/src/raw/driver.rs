//! The event loop of the raw watchers' thread. It sends their pending requests through the
//! connection pool, and routes the responses back to them.

use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::thread;
use std::time::Duration;

use kab_evidence::clock::{Mono, thread_cpu};
use kab_wire::{Reactor, ReadBuffer};

use super::group::Group;
use super::health::CHECK_INTERVAL;
use super::pool::{ClosedConnection, Pool};
use crate::progress::Progress;
use crate::spec::Stall;
use crate::watchers::{Summary, WatchError};

/// Runs all watchers until `stop` is set. Pauses reading once if `stall` is given.
pub(super) fn drive(
    mut reactor: Reactor,
    mut pool: Pool,
    mut watchers: Group,
    mut stall: Option<Stall>,
    progress: &Progress,
    stop: &AtomicBool,
) -> Result<Summary, WatchError> {
    let cpu_before = thread_cpu();
    let mut scratch = ReadBuffer::default();
    let mut ready = Vec::new();
    let mut next_check = Mono::now();
    while !stop.load(Relaxed) {
        let now = Mono::now();
        let stall_at = stall.and_then(|stall| Some(watchers.all_opened()?.plus(stall.after)));
        if stall_at.is_some_and(|at| at <= now) {
            // Steps that wait for open streams must be notified before the pause.
            watchers.flush();
            let time = stall.take().and_then(|stall| stall.time);
            pause(time.map(|time| now.plus(time)), stop);
            pool.reset_health(Mono::now());
            continue;
        }
        if next_check <= now {
            for closed in pool.check_health(now, progress.is_awaited()) {
                on_closed(&mut watchers, closed);
            }
            progress.set_silent(pool.silent_streams(now));
            next_check = now.plus(CHECK_INTERVAL);
        }
        watchers.wake(now);
        let closed = send(&reactor, &mut pool, &mut watchers, now);
        // A watcher whose connection failed just now may want the next one at once.
        let again = (!closed.is_empty()).then_some(now);
        closed.into_iter().for_each(|closed| on_closed(&mut watchers, closed));
        watchers.flush();
        let until = [watchers.next_due(), again, stall_at, Some(next_check)];
        reactor.wait(until.into_iter().flatten().min(), &mut ready).map_err(WatchError::Wait)?;
        for readiness in ready.drain(..) {
            let closed = pool.on_ready(&reactor, readiness, &mut scratch, |at, tag, event| {
                watchers.on_event(at, tag, event);
            });
            if let Some(closed) = closed {
                on_closed(&mut watchers, closed);
            }
            for (slot, tag) in watchers.take_cancelled() {
                pool.cancel(slot, tag);
            }
        }
    }
    let events = watchers.events();
    let lines = watchers.finish()?;
    Ok(Summary { events, lines, cpu: thread_cpu().saturating_sub(cpu_before) })
}

/// Stops reading until the deadline or `stop`. Events queue up in the kernel, then in the server.
fn pause(until: Option<Mono>, stop: &AtomicBool) {
    while !stop.load(Relaxed) {
        match until.map(|until| until.since(Mono::now())) {
            None => thread::park(),
            Some(Duration::ZERO) => return,
            Some(left) => thread::park_timeout(left),
        }
    }
}

/// Sends pending requests, and opens connections for the rest. Returns the connections that failed.
fn send(
    reactor: &Reactor,
    pool: &mut Pool,
    watchers: &mut Group,
    now: Mono,
) -> Vec<ClosedConnection> {
    while pool.has_capacity() {
        let Some(pending) = watchers.next_request(now, |tag| pool.can_send(tag)) else { break };
        match pending.with_request(|request| pool.send(pending.tag(), request)) {
            Some(slot) => watchers.on_sent(&pending, slot),
            None => break,
        }
    }
    let grown = pool.grow(reactor, watchers.waiting());
    if let Err(error) = grown {
        watchers.on_connect_error(now, &error.to_string());
    }
    pool.flush(reactor)
}

fn on_closed(watchers: &mut Group, closed: ClosedConnection) {
    let now = Mono::now();
    let error = closed.error.to_string();
    if closed.was_open {
        closed.tags.into_iter().for_each(|tag| watchers.on_connection_lost(now, tag, &error));
    } else {
        watchers.on_connect_error(now, &error);
    }
}
