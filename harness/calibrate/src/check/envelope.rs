//! Compares response times with a lower and an upper bound, for the checks with scripted delays.
//! The script gives the lower bound; the upper one adds time for sending and receiving.

use std::time::Duration;

use kab_verdict::Nanos;
use kab_verdict::distribution::{Sorted, Summary};
use kab_verdict::value::grouped;

use super::{Check, LoadPlan, SEND_DELAY_LIMIT, format_duration, format_nanos, signed_nanos};
use crate::observed::Observed;

/// Allowed overhead per operation: the send delay limit, plus the same for the round trip.
pub(super) const SLACK: Duration = SEND_DELAY_LIMIT.saturating_mul(2);

/// A slower response counts as late.
pub(super) const LATE_THRESHOLD: Duration = Duration::from_millis(10);

/// One in this many operations can exceed its bound, because the OS is not real-time.
const OPS_PER_OUTLIER: u64 = 100;

/// The allowed range of one response time.
#[derive(Debug, Clone, Copy)]
pub(super) struct Bounds {
    pub min: Duration,
    pub max: Duration,
}

/// Checks each response time and the reported percentiles, and fills in `check`. `bounds` receives
/// an operation's scheduled offset from the start.
pub(super) fn check_response_times(
    check: &mut Check,
    plan: &LoadPlan,
    observed: &Observed,
    bounds: impl Fn(Duration) -> Bounds,
) {
    let (mut compared, mut too_fast, mut too_slow) = (0_u64, 0_u64, 0_u64);
    for record in &observed.oplog {
        let Some(done) = record.done else { continue };
        compared += 1;
        let bounds = bounds(record.intended.since(plan.start));
        let response = done.signed_since(record.intended);
        too_fast += u64::from(response < signed_nanos(bounds.min));
        too_slow += u64::from(response > signed_nanos(bounds.max));
    }
    let all = plan.due.len() as u64;
    check.fail_if(compared < all || all == 0, || {
        format!("{} of {} have a response time", grouped(compared), grouped(all))
    });
    check.fail_if(too_fast > 0, || {
        format!("{} are reported faster than the server was", grouped(too_fast))
    });
    check.late_if(too_slow * OPS_PER_OUTLIER > all, || {
        format!("{} took longer than the server explains", grouped(too_slow))
    });

    let due = || plan.due.iter().map(|due| bounds(due.since(plan.start)));
    let min: Vec<_> = due().map(|bounds| signed_nanos(bounds.min)).collect();
    let max: Vec<_> = due().map(|bounds| signed_nanos(bounds.max)).collect();
    let min_late = min.iter().filter(|nanos| **nanos > signed_nanos(LATE_THRESHOLD)).count() as u64;
    let max_late = max.iter().filter(|nanos| **nanos > signed_nanos(LATE_THRESHOLD)).count() as u64;
    let late = count_late(observed);
    check.fail_if(late < min_late, || {
        format!("{} are late, but {} must be", grouped(late), grouped(min_late))
    });
    check.late_if(late > max_late + all / OPS_PER_OUTLIER, || {
        format!("{} are late, but only {} can be", grouped(late), grouped(max_late))
    });
    let (min, max) = (Sorted::from(min).summary(), Sorted::from(max).summary());
    check_percentiles(check, &observed.measured.response.all, &min, &max);
    check.truth = format!(
        "{} responses over {}; {}",
        grouped(min_late),
        format_duration(LATE_THRESHOLD),
        format_percentiles(&min)
    );
    check.observed =
        format!("{} late; {}", grouped(late), format_percentiles(&observed.measured.response.all));
}

/// Checks that p50, p90 and p99 of `reported` lie between those of `min` and `max`.
pub(super) fn check_percentiles(
    check: &mut Check,
    reported: &Summary,
    min: &Summary,
    max: &Summary,
) {
    let of = |name: &'static str, get: fn(&Summary) -> Option<Nanos>| {
        (name, get(reported), get(min), get(max))
    };
    for (name, reported, min, max) in
        [of("p50", |s| s.p50), of("p90", |s| s.p90), of("p99", |s| s.p99)]
    {
        let describe = || format!("the report's {name} is {}", format_nanos(reported));
        check.fail_if(reported < min, || format!("{}, below {}", describe(), format_nanos(min)));
        check.late_if(reported > max, || format!("{}, above {}", describe(), format_nanos(max)));
    }
    check.fail_if(reported.p99.is_none(), || "there are too few operations for a p99".to_owned());
}

/// Counts the responses that are slower than [`LATE_THRESHOLD`].
pub(super) fn count_late(observed: &Observed) -> u64 {
    let late = u64::try_from(LATE_THRESHOLD.as_nanos()).unwrap_or(u64::MAX);
    let of = |record: &&kab_evidence::oplog::OpRecord| {
        record.response_nanos().is_some_and(|nanos| nanos > late)
    };
    observed.oplog.iter().filter(of).count() as u64
}

/// Formats p50, p90 and p99.
pub(super) fn format_percentiles(of: &Summary) -> String {
    format!(
        "p50 {}, p90 {}, p99 {}",
        format_nanos(of.p50),
        format_nanos(of.p90),
        format_nanos(of.p99)
    )
}
