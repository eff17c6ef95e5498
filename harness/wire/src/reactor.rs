//! An epoll loop that waits for sockets and a deadline in one system call.
//!
//! `epoll_pwait2` has a timeout in nanoseconds, so requests start on time without a timer thread or
//! a millisecond timer wheel. The reactor also disables the thread's timer slack (50 us by
//! default).
//!
//! Linux before 5.11 lacks `epoll_pwait2`. The fallback waits on the epoll descriptor with `ppoll`,
//! which is equally precise, and fetches the events with a second call.

use std::fmt;
use std::io;
use std::num::NonZeroU64;
use std::os::fd::{AsFd, OwnedFd};
use std::sync::Arc;
use std::time::Duration;

use kab_evidence::clock::Mono;
use nix::sys::epoll::{Epoll, EpollEvent, EpollTimeout};
use rustix::event::epoll::{self, CreateFlags, EventData, EventFlags};
use rustix::event::{EventfdFlags, PollFd, PollFlags, Timespec, eventfd, poll};
use rustix::io::Errno;

const WAKER_KEY: u64 = u64::MAX;

const MAX_EVENTS: usize = 256;

/// A readiness event of a socket. A closed socket is both readable and writable.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Ready {
    /// The key that it was registered under.
    pub key: u64,
    pub readable: bool,
    pub writable: bool,
}

/// Waits for sockets, a deadline, or a [`Waker`]. Use it on the thread that created it.
pub struct Reactor {
    epoll: OwnedFd,
    waker: Waker,
    events: Vec<epoll::Event>,
    /// A duplicate of `epoll`, created if the kernel lacks `epoll_pwait2`.
    fallback: Option<Epoll>,
}

/// Ends a reactor's wait from any thread.
#[derive(Debug, Clone)]
pub struct Waker(Arc<OwnedFd>);

impl Waker {
    /// Interrupts the current wait, or else the next one.
    pub fn wake(&self) {
        // A full eventfd means that a wake-up is already pending.
        let _ = rustix::io::write(&*self.0, &1_u64.to_ne_bytes());
    }
}

impl Reactor {
    /// Creates a reactor, and minimises the timer slack of the calling thread.
    pub fn new() -> io::Result<Self> {
        // A failure only costs precision, which shows in the measured send delay.
        let _ = rustix::thread::set_current_timer_slack(Some(NonZeroU64::MIN));
        let epoll = epoll::create(CreateFlags::CLOEXEC)?;
        let waker = Waker(Arc::new(eventfd(0, EventfdFlags::CLOEXEC | EventfdFlags::NONBLOCK)?));
        epoll::add(&epoll, &*waker.0, EventData::new_u64(WAKER_KEY), EventFlags::IN)?;
        Ok(Self { epoll, waker, events: Vec::with_capacity(MAX_EVENTS), fallback: None })
    }

    pub fn waker(&self) -> Waker {
        self.waker.clone()
    }

    /// Registers `socket` for read events, and optionally for write events.
    pub(crate) fn add(&self, socket: impl AsFd, key: u64, writing: bool) -> io::Result<()> {
        Ok(epoll::add(&self.epoll, socket, EventData::new_u64(key), interest(writing))?)
    }

    /// Enables or disables write events.
    pub(crate) fn modify(&self, socket: impl AsFd, key: u64, writing: bool) -> io::Result<()> {
        Ok(epoll::modify(&self.epoll, socket, EventData::new_u64(key), interest(writing))?)
    }

    /// Blocks until a socket is ready, the deadline `until` passes, or the waker fires. Appends the
    /// events to `ready`.
    pub fn wait(&mut self, until: Option<Mono>, ready: &mut Vec<Ready>) -> io::Result<()> {
        let timeout = until.map(|at| timespec(at.since(Mono::now())));
        self.events.clear();
        let mut waited = match self.fallback {
            None => self.wait_with_pwait2(timeout.as_ref()),
            Some(_) => Err(Errno::NOSYS),
        };
        if waited == Err(Errno::NOSYS) {
            waited = self.wait_with_ppoll(timeout.as_ref());
        }
        match waited {
            Ok(()) => {}
            Err(Errno::INTR) => return Ok(()),
            Err(error) => return Err(error.into()),
        }
        for event in &self.events {
            let (key, flags) = (event.data.u64(), event.flags);
            if key == WAKER_KEY {
                let _ = rustix::io::read(&*self.waker.0, &mut [0_u8; 8]);
                continue;
            }
            let ended = flags.intersects(EventFlags::ERR | EventFlags::HUP | EventFlags::RDHUP);
            ready.push(Ready {
                key,
                readable: ended || flags.contains(EventFlags::IN),
                writable: ended || flags.contains(EventFlags::OUT),
            });
        }
        Ok(())
    }

    fn wait_with_pwait2(&mut self, timeout: Option<&Timespec>) -> rustix::io::Result<()> {
        let spare = rustix::buffer::spare_capacity(&mut self.events);
        epoll::wait(&self.epoll, spare, timeout).map(|_| ())
    }

    fn wait_with_ppoll(&mut self, timeout: Option<&Timespec>) -> rustix::io::Result<()> {
        let errno = |error: nix::errno::Errno| Errno::from_raw_os_error(error as i32);
        let fallback = match &mut self.fallback {
            Some(fallback) => fallback,
            none => {
                let copy = rustix::io::fcntl_dupfd_cloexec(&self.epoll, 0)?;
                none.insert(Epoll(copy))
            }
        };
        poll(&mut [PollFd::new(&self.epoll, PollFlags::IN)], timeout)?;
        let mut events = [EpollEvent::empty(); MAX_EVENTS];
        let count = fallback.wait(&mut events, EpollTimeout::ZERO).map_err(errno)?;
        self.events.extend(events[..count].iter().map(|event| epoll::Event {
            flags: EventFlags::from_bits_retain(event.events().bits().cast_unsigned()),
            data: EventData::new_u64(event.data()),
        }));
        Ok(())
    }
}

/// Returns true if the kernel supports `epoll_pwait2`.
pub fn has_exact_epoll() -> bool {
    let reactor = Reactor::new();
    reactor.is_ok_and(|mut reactor| {
        reactor.wait_with_pwait2(Some(&timespec(Duration::ZERO))) != Err(Errno::NOSYS)
    })
}

impl fmt::Debug for Reactor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Reactor").field("epoll", &self.epoll).finish_non_exhaustive()
    }
}

fn interest(writing: bool) -> EventFlags {
    let reading = EventFlags::IN | EventFlags::RDHUP;
    if writing { reading | EventFlags::OUT } else { reading }
}

fn timespec(left: Duration) -> Timespec {
    Timespec {
        tv_sec: i64::try_from(left.as_secs()).unwrap_or(i64::MAX),
        tv_nsec: i64::from(left.subsec_nanos()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn waits_end_at_the_deadline() {
        let mut reactor = Reactor::new().unwrap();
        let mut ready = Vec::new();
        reactor.wait(Some(Mono::from_nanos(0)), &mut ready).unwrap();
        for micros in [20, 300, 1500] {
            let at = Mono::now().plus(Duration::from_micros(micros));
            while Mono::now() < at {
                reactor.wait(Some(at), &mut ready).unwrap();
            }
        }
        assert!(ready.is_empty());
    }

    #[test]
    fn fallback_reports_the_same_events() {
        use std::io::Write;
        let mut reactor = Reactor::new().unwrap();
        let (reader, mut writer) = std::os::unix::net::UnixStream::pair().unwrap();
        reactor.add(&reader, 7, false).unwrap();
        reactor.wait_with_ppoll(Some(&timespec(Duration::ZERO))).unwrap();
        assert!(reactor.events.is_empty());
        writer.write_all(b"x").unwrap();
        let mut ready = Vec::new();
        reactor.wait(None, &mut ready).unwrap();
        assert_eq!(ready, [Ready { key: 7, readable: true, writable: false }]);
    }

    #[test]
    fn waker_interrupts_wait() {
        let mut reactor = Reactor::new().unwrap();
        let waker = reactor.waker();
        let thread = std::thread::spawn(move || waker.wake());
        let mut ready = Vec::new();
        reactor.wait(None, &mut ready).unwrap();
        assert!(ready.is_empty());
        thread.join().unwrap();
    }
}
