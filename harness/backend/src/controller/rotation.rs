//! The state machine that rotates a webhook's certificate without failing any write.
//!
//! A rotation has two steps, each one update of the Secret. *Stage* stores the new certificate
//! beside the current one and adds its CA to the bundle. *Promote* starts to serve it, but only
//! after the API server has that bundle and so trusts both certificates. The old CA stays in the
//! bundle until the next rotation; its private key was never stored.

use std::time::Duration;

use jiff::{SignedDuration, Timestamp, tz::TimeZone};
use kab_lab::certificate::Certificate;

/// Maximum number of CAs in the bundle.
const MAX_AUTHORITIES: usize = 2;

const PEM_END: &str = "-----END CERTIFICATE-----";

/// The timing of rotations.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Schedule {
    /// How long each certificate is served.
    pub(super) every: Duration,
    /// The delay between staging and promotion.
    pub(super) settle: Duration,
}

/// The current certificate, its staged successor, and the trusted CAs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct TlsState {
    pub(super) certificate: String,
    pub(super) key: String,
    /// The CA bundle in PEM format, newest first.
    pub(super) authorities: String,
    /// When the current certificate came into use.
    pub(super) issued: Timestamp,
    /// The successor, during a rotation.
    pub(super) next: Option<Staged>,
}

/// A certificate that is stored but not yet served.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Staged {
    pub(super) certificate: String,
    pub(super) key: String,
    /// When it was stored.
    pub(super) staged: Timestamp,
}

/// The next action in a rotation.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum RotationStep {
    /// Do nothing for this long.
    Keep(Duration),
    /// Create the next certificate.
    Stage,
    /// Start to serve the staged certificate.
    Promote,
}

impl TlsState {
    /// Returns the initial state. `trusted` has the CAs of a lost certificate, which running
    /// servers may still present.
    pub(super) fn first(new: Certificate, trusted: &str, now: Timestamp) -> Self {
        let authorities = with_newest(&new.authority, trusted);
        Self { certificate: new.certificate, key: new.key, authorities, issued: now, next: None }
    }

    /// Returns the action that is due. `registered` is the CA bundle that the API server has.
    pub(super) fn step(
        &self,
        schedule: Schedule,
        now: Timestamp,
        registered: Option<&str>,
    ) -> RotationStep {
        let remaining = |since: Timestamp, span: Duration| {
            let span = SignedDuration::try_from(span).unwrap_or(SignedDuration::MAX);
            span.saturating_sub(now.duration_since(since))
        };
        let (remaining, due) = match &self.next {
            Some(next) => (remaining(next.staged, schedule.settle), RotationStep::Promote),
            None => (remaining(self.issued, schedule.every), RotationStep::Stage),
        };
        match Duration::try_from(remaining) {
            Ok(wait) if !wait.is_zero() => RotationStep::Keep(wait),
            // The API server does not have the new CA yet.
            _ if due == RotationStep::Promote && registered != Some(&self.authorities) => {
                RotationStep::Keep(schedule.settle)
            }
            _ => due,
        }
    }

    /// Stages `new` and adds its CA to the bundle.
    pub(super) fn staged(mut self, new: Certificate, now: Timestamp) -> Self {
        self.authorities = with_newest(&new.authority, &self.authorities);
        self.next = Some(Staged { certificate: new.certificate, key: new.key, staged: now });
        self
    }

    /// Makes the staged certificate the current one.
    pub(super) fn promoted(mut self, now: Timestamp) -> Self {
        if let Some(next) = self.next.take() {
            (self.certificate, self.key, self.issued) = (next.certificate, next.key, now);
        }
        self
    }
}

/// Prepends `newest` to the bundle `others`, dropping the oldest CAs beyond the limit.
fn with_newest(newest: &str, others: &str) -> String {
    let others = others.split_inclusive(PEM_END).filter(|one| one.ends_with(PEM_END));
    let all = std::iter::once(newest.trim()).chain(others.map(str::trim));
    let mut bundle = all.take(MAX_AUTHORITIES).collect::<Vec<_>>().join("\n");
    bundle.push('\n');
    bundle
}

/// Returns the expiry date for a new certificate, which outlasts two failed rotations and a day.
pub(super) fn expiry_date(schedule: Schedule, now: Timestamp) -> Option<jiff::civil::Date> {
    let span = SignedDuration::try_from(schedule.every.saturating_mul(3)).ok()?;
    let end = now.checked_add(span).ok()?.to_zoned(TimeZone::UTC).date();
    // A certificate expires at the start of its date, so one full day of margin needs two.
    end.checked_add(jiff::Span::new().days(2)).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    const SCHEDULE: Schedule =
        Schedule { every: Duration::from_secs(100), settle: Duration::from_secs(10) };

    fn new(name: &str) -> Certificate {
        Certificate {
            authority: format!("{name} authority\n{PEM_END}\n"),
            certificate: format!("{name} certificate"),
            key: format!("{name} key"),
        }
    }

    fn at(second: i64) -> Timestamp {
        Timestamp::from_second(second).unwrap()
    }

    #[test]
    fn an_authority_is_registered_before_its_certificate_is_used() {
        let state = TlsState::first(new("a"), "", at(0));
        assert_eq!(state.step(SCHEDULE, at(40), None), RotationStep::Keep(Duration::from_secs(60)));
        assert_eq!(state.step(SCHEDULE, at(100), None), RotationStep::Stage);

        let state = state.staged(new("b"), at(100));
        assert_eq!(state.certificate, "a certificate");
        assert_eq!(state.authorities, format!("b authority\n{PEM_END}\na authority\n{PEM_END}\n"));
        let trusted = Some(state.authorities.as_str());
        assert_eq!(
            state.step(SCHEDULE, at(105), trusted),
            RotationStep::Keep(Duration::from_secs(5))
        );
        assert_eq!(state.step(SCHEDULE, at(110), trusted), RotationStep::Promote);
        for outdated in [None, Some("a authority")] {
            let wait = RotationStep::Keep(SCHEDULE.settle);
            assert_eq!(state.step(SCHEDULE, at(110), outdated), wait);
        }

        let state = state.clone().promoted(at(110));
        assert_eq!((state.certificate.as_str(), state.issued), ("b certificate", at(110)));
        assert!(state.authorities.contains("a authority"), "{}", state.authorities);
        let state = state.staged(new("c"), at(210));
        assert!(!state.authorities.contains("a authority"), "{}", state.authorities);
    }

    #[test]
    fn authorities_of_a_lost_certificate_stay_trusted() {
        let state = TlsState::first(new("b"), &new("a").authority, at(0));
        assert_eq!(state.authorities.matches(PEM_END).count(), 2);
        let state = TlsState::first(new("b"), "not a certificate", at(0));
        assert_eq!(state.authorities.matches(PEM_END).count(), 1);
    }

    #[test]
    fn a_certificate_outlasts_its_schedule() {
        let end = expiry_date(SCHEDULE, at(0)).unwrap().to_zoned(TimeZone::UTC).unwrap();
        assert!(end.timestamp() > at(300));
    }
}
