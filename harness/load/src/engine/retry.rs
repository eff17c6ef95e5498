//! Starts a rejected operation again after a pause, as a careful client does. It stays one operation, with one
//! deadline and one response time. An unknown outcome is never retried, because the write could then happen twice.

use std::cmp::Reverse;
use std::time::Duration;

use kab_evidence::clock::Mono;
use kab_evidence::oplog::OpKind;

use super::Engine;

const FIRST_PAUSE: Duration = Duration::from_millis(10);
/// Also the `Retry-After` with which the API server starts.
const LONGEST_PAUSE: Duration = Duration::from_secs(1);

/// Returns the pause before the next attempt of operation `index`, or `None` if the response is final.
pub(super) fn pause(
    kind: OpKind,
    status: u16,
    body: &[u8],
    index: u64,
    retried: u32,
) -> Option<Duration> {
    // A create also gets 409 if its name is taken, with the reason `AlreadyExists`.
    let is_conflict = || kind != OpKind::Create || body.windows(8).any(|word| word == b"Conflict");
    match status {
        429 => Some(LONGEST_PAUSE),
        409 if is_conflict() => {
            let pause = FIRST_PAUSE.saturating_mul(1 << retried.min(16)).min(LONGEST_PAUSE);
            // Up to twice as long, so that the operations of one conflict do not meet again.
            Some(pause + pause * u32::try_from(index % 8).unwrap_or_default() / 8)
        }
        _ => None,
    }
}

impl Engine<'_> {
    /// Returns when the first pause ends.
    pub(super) fn next_retry(&self) -> Option<Mono> {
        self.paused.peek().map(|Reverse((until, ..))| *until)
    }

    /// Sends the operations whose pause has ended. An update starts with its read again.
    pub(super) fn retry_due(&mut self) {
        while let Some(&Reverse((until, slot, op))) = self.paused.peek()
            && until <= Mono::now()
        {
            self.paused.pop();
            let Some(flight) = self.flights.get(slot).filter(|flight| flight.record.op == op)
            else {
                continue;
            };
            let (buffers, intended) = (std::mem::take(&mut flight.request), flight.record.intended);
            let again = self.spec.work.prepare(flight.index, intended, buffers, &mut self.fields);
            flight.request = again.request;
            self.pools[again.peer].waiting.push_front(slot);
            self.dispatch(again.peer);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_conflicts_and_throttling_are_retried_with_growing_pauses() {
        let millis = |kind, status, body: &str, retried| {
            pause(kind, status, body.as_bytes(), 0, retried).map(|pause| pause.as_millis())
        };
        assert_eq!(
            [0, 3, 99].map(|n| millis(OpKind::Update, 409, "", n)),
            [10, 80, 1000].map(Some)
        );
        assert_eq!(millis(OpKind::Create, 409, r#"{"reason":"Conflict"}"#, 0), Some(10));
        assert_eq!(millis(OpKind::Create, 409, r#"{"reason":"AlreadyExists"}"#, 0), None);
        assert_eq!(
            [429, 403, 504].map(|status| millis(OpKind::Get, status, "", 0)),
            [Some(1000), None, None]
        );
    }
}
