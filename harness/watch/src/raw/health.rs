//! Notices a server that keeps its connections open but no longer responds, with client-go's times.

use std::time::Duration;

use kab_evidence::clock::Mono;

/// After this silence, client-go sends a PING. It closes the connection if that gets no response in time.
const READ_IDLE_TIMEOUT: Duration = Duration::from_secs(30);
const PING_TIMEOUT: Duration = Duration::from_secs(15);

/// How often the connections are checked.
pub(super) const CHECK_INTERVAL: Duration = Duration::from_millis(200);

/// The state of one connection.
#[derive(Debug, Clone, Copy)]
pub(super) struct Health {
    last_read: Mono,
    /// When the PING was sent after which nothing was read.
    pub pinged: Option<Mono>,
}

impl Health {
    pub const fn read_at(now: Mono) -> Self {
        Self { last_read: now, pinged: None }
    }

    /// A step that waits for the watchers needs a sign of life at once.
    pub fn needs_ping(&self, now: Mono, is_awaited: bool) -> bool {
        let idle = if is_awaited { CHECK_INTERVAL / 2 } else { READ_IDLE_TIMEOUT };
        self.pinged.is_none() && now.since(self.last_read) >= idle
    }

    pub fn is_silent(&self, now: Mono) -> bool {
        self.pinged.is_some_and(|pinged| now.since(pinged) >= CHECK_INTERVAL)
    }

    /// An early PING does not close the connection sooner than client-go would.
    pub fn has_timed_out(&self, now: Mono) -> bool {
        now.since(self.last_read) >= READ_IDLE_TIMEOUT + PING_TIMEOUT
            && self.pinged.is_some_and(|pinged| now.since(pinged) >= PING_TIMEOUT)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_silent_connection_gets_a_ping_after_30_s_and_ends_after_45_s() {
        let at = |seconds: u64| Mono::from_nanos(seconds * 1_000_000_000);
        let mut health = Health::read_at(at(0));
        assert!(!health.needs_ping(at(29), false) && health.needs_ping(at(30), false));
        assert!(health.needs_ping(at(1), true) && !health.has_timed_out(at(100)));
        for (pinged, ends) in [(1, 45), (30, 45), (100, 115)] {
            health.pinged = Some(at(pinged));
            assert!(!health.has_timed_out(at(ends - 1)) && health.has_timed_out(at(ends)));
        }
    }
}
