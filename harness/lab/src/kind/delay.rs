//! Delays the packets that a node receives.
//!
//! Many kernels lack `netem`. Instead, an iptables rule sends packets to an NFQUEUE, and a thread
//! releases each after the delay. If kab is killed, `--queue-bypass` lets packets pass immediately.

use std::collections::VecDeque;
use std::fs::File;
use std::io::{self, PipeReader, PipeWriter};
use std::os::fd::AsFd;
use std::sync::mpsc;
use std::thread::{self, JoinHandle};
use std::time::Duration;

use kab_evidence::clock::Mono;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::thread::{LinkNameSpaceType, move_into_link_name_space};

use super::nfqueue::Queue;

/// Sends all incoming packets to the queue [`QUEUE_NUMBER`].
pub(super) const RULE: &str = "-i eth0 -j NFQUEUE --queue-num 4001 --queue-bypass";
const QUEUE_NUMBER: u16 = 4001;

/// The thread that delays packets. Dropping it releases all waiting packets.
///
/// Delete the rule first, or packets that arrive during the shutdown have to wait for it.
#[derive(Debug)]
pub(super) struct PacketDelay {
    /// Closing this pipe stops the thread.
    stop_writer: Option<PipeWriter>,
    thread: Option<JoinHandle<()>>,
}

impl PacketDelay {
    /// Starts serving the queue in the network namespace of `pid`. The caller then inserts
    /// [`RULE`].
    pub(super) fn start(pid: u32, delay: Duration) -> io::Result<Self> {
        let network = File::open(format!("/proc/{pid}/ns/net"))?;
        let (stop_reader, stop_writer) = io::pipe()?;
        let (ready, started) = mpsc::channel();
        let work = move || {
            // Only this thread enters the namespace.
            let moved =
                move_into_link_name_space(network.as_fd(), Some(LinkNameSpaceType::Network));
            match moved.map_err(io::Error::from).and_then(|()| Queue::open(QUEUE_NUMBER)) {
                Ok(queue) => {
                    let _ = ready.send(Ok(()));
                    if let Err(error) = delay_packets(&queue, delay, &stop_reader) {
                        tracing::warn!(%error, "packets are no longer delayed");
                    }
                }
                Err(error) => drop(ready.send(Err(error))),
            }
        };
        let thread = thread::Builder::new().name("late".into()).spawn(work)?;
        started.recv().unwrap_or_else(|_| Err(io::Error::other("the thread has exited")))?;
        Ok(Self { stop_writer: Some(stop_writer), thread: Some(thread) })
    }
}

impl Drop for PacketDelay {
    fn drop(&mut self) {
        drop(self.stop_writer.take());
        let _ = self.thread.take().map(JoinHandle::join);
    }
}

/// Releases each packet after the delay, until the write end of `stop_reader` is closed.
fn delay_packets(queue: &Queue, delay: Duration, stop_reader: &PipeReader) -> io::Result<()> {
    // The delay is constant, so arrival order is also release order.
    let mut waiting: VecDeque<(Mono, u32)> = VecDeque::new();
    loop {
        let next = waiting.front().map(|(due, _)| due.since(Mono::now()));
        let next = next.and_then(|time| Timespec::try_from(time).ok());
        let (packets, end) =
            (PollFd::new(queue, PollFlags::IN), PollFd::new(stop_reader, PollFlags::IN));
        let mut fds = [packets, end];
        rustix::io::retry_on_intr(|| poll(&mut fds, next.as_ref()))?;
        let stopping = !fds[1].revents().is_empty();
        while let Some(id) = queue.next()? {
            waiting.push_back((Mono::now().plus(delay), id));
        }
        let now = Mono::now();
        let due = waiting.partition_point(|(due, _)| stopping || *due <= now);
        if let Some((_, last)) = waiting.drain(..due).next_back() {
            queue.release(last)?;
        }
        if stopping {
            return Ok(());
        }
    }
}
