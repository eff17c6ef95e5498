//! Decides what a raw watcher sends after a request has ended, and when. The rules are those of client-go's reflector
//! and REST client (v0.37), because they shape the load after a restart.

use std::time::Duration;

use kab_evidence::clock::Mono;
use kab_evidence::watch::{EXPIRED, StreamEnd};

use super::request::RequestKind;

/// The delay doubles from the first value to the second, and a random share of up to 100 % is added.
const INITIAL_BACKOFF: Duration = Duration::from_millis(800);
const MAX_BACKOFF: Duration = Duration::from_secs(30);
const BACKOFF_RESET: Duration = Duration::from_secs(120);

/// How often the REST client repeats a request before the reflector sees the error.
const MAX_REPEATS: u32 = 10;
const REPEAT_DELAY: Duration = Duration::from_secs(1);

const TOO_MANY_REQUESTS: u16 = 429;

/// How a request ended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Failure {
    pub how: StreamEnd,
    pub status: Option<u16>,
    pub detail: String,
    pub retry_after: Option<Duration>,
}

impl Failure {
    pub const fn new(how: StreamEnd, detail: String) -> Self {
        Self { how, status: None, detail, retry_after: None }
    }
}

/// How far a request got before it ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Stage {
    NoResponse,
    /// It lasted less than a second, and delivered nothing.
    VeryShort,
    Working,
}

#[derive(Debug, Default)]
pub(super) struct Retries {
    /// When the backoff was last reset, and its next delay.
    backoff: Option<(Mono, Duration)>,
    repeats: u32,
    /// The server no longer has the watcher's revision, so the next list must ask for the latest.
    pub is_revision_lost: bool,
}

impl Retries {
    pub const fn on_accepted(&mut self) {
        self.repeats = 0;
    }

    /// Returns the request that follows `kind`, and its delay. `relist` is how the watcher lists.
    pub fn next(
        &mut self,
        (kind, stage): (RequestKind, Stage),
        failure: &Failure,
        relist: RequestKind,
        now: Mono,
    ) -> (RequestKind, Duration) {
        let Failure { how, status, detail, retry_after } = failure;
        let is_cut = matches!(how, StreamEnd::Closed | StreamEnd::Lost);
        let repeat = retry_after.or((is_cut && stage == Stage::NoResponse).then_some(REPEAT_DELAY));
        if let Some(delay) = repeat.filter(|_| self.repeats < MAX_REPEATS) {
            self.repeats += 1;
            return (kind, delay);
        }
        self.repeats = 0;
        let is_temporary = *how == StreamEnd::Unconnected || *status == Some(TOO_MANY_REQUESTS);
        let is_stale = *status == Some(EXPIRED) || detail.contains("Too large resource version");
        match kind {
            RequestKind::StartRevision => (kind, self.backoff(now)),
            RequestKind::List | RequestKind::StreamedList if is_stale && !self.is_revision_lost => {
                self.is_revision_lost = true;
                (kind, Duration::ZERO)
            }
            RequestKind::List => (relist, self.backoff(now)),
            _ if is_cut && stage == Stage::Working => (kind, Duration::ZERO),
            _ if is_temporary => (kind, self.backoff(now)),
            RequestKind::StreamedList => (RequestKind::List, Duration::ZERO),
            RequestKind::Watch => (relist, self.backoff(now)),
        }
    }

    fn backoff(&mut self, now: Mono) -> Duration {
        let current = self.backoff.filter(|(since, _)| now.since(*since) <= BACKOFF_RESET);
        let (since, delay) = current.unwrap_or((now, INITIAL_BACKOFF));
        self.backoff = Some((since, (delay * 2).min(MAX_BACKOFF)));
        delay.mul_f64(1.0 + rand::random::<f64>())
    }
}

#[cfg(test)]
mod tests {
    use RequestKind::{List, StreamedList, Watch};
    use StreamEnd::{Closed, Failed, Lost, Refused, Unconnected};

    use super::*;

    fn failure(how: StreamEnd, status: Option<u16>) -> Failure {
        Failure { status, ..Failure::new(how, String::new()) }
    }

    #[test]
    fn each_end_leads_to_the_request_that_a_reflector_sends() {
        for (kind, stage, how, status, next, waits) in [
            (Watch, Stage::Working, Lost, None, Watch, false),
            (Watch, Stage::VeryShort, Closed, None, StreamedList, true),
            (Watch, Stage::NoResponse, Unconnected, None, Watch, true),
            (Watch, Stage::VeryShort, Refused, Some(429), Watch, true),
            (Watch, Stage::VeryShort, Failed, Some(410), StreamedList, true),
            (StreamedList, Stage::Working, Lost, None, StreamedList, false),
            (StreamedList, Stage::VeryShort, Refused, Some(422), List, false),
            (StreamedList, Stage::VeryShort, Failed, Some(410), StreamedList, false),
            (List, Stage::Working, Lost, None, StreamedList, true),
        ] {
            let (actual, delay) = Retries::default().next(
                (kind, stage),
                &failure(how, status),
                StreamedList,
                Mono::now(),
            );
            assert_eq!((actual, !delay.is_zero()), (next, waits), "{kind:?} {how:?} {status:?}");
        }
    }

    #[test]
    fn the_backoff_doubles_up_to_30_s_and_starts_again_after_two_minutes() {
        let mut retries = Retries::default();
        for (at, least) in [0, 1, 2, 3, 4, 5, 6, 7, 121]
            .into_iter()
            .zip([0.8, 1.6, 3.2, 6.4, 12.8, 25.6, 30.0, 30.0, 0.8])
        {
            let delay = retries.backoff(Mono::from_nanos(at * 1_000_000_000)).as_secs_f64();
            assert!((least..=least * 2.0).contains(&delay), "{at} s: {delay}");
        }
    }

    #[test]
    fn retry_after_is_obeyed_ten_times() {
        let (mut retries, asked) = (Retries::default(), Duration::from_secs(7));
        let busy = Failure { retry_after: Some(asked), ..failure(Refused, Some(429)) };
        let mut delay = || retries.next((List, Stage::VeryShort), &busy, List, Mono::now()).1;
        assert_eq!([(); 10].map(|()| delay()), [asked; 10]);
        assert!(delay() < Duration::from_secs(2));
    }
}
