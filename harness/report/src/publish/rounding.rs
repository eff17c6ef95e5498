//! Rounds chart points in published data. They are most of its size, their last digits do not compress, and no claim
//! reads them.

use kab_evidence::clock::Mono;
use kab_verdict::server::{Line, OverTime};
use kab_verdict::timeline::Timeline;
use kab_verdict::{CellMeasurements, Nanos};

const MILLISECOND: i64 = 1_000_000;

/// Rounds the points of all charts of `cell`. A second call changes nothing.
pub(super) fn round_charts(cell: &mut CellMeasurements) {
    cell.steps.iter_mut().filter_map(|step| step.timeline.as_mut()).for_each(round_timeline);
    for mark in cell.marks.iter_mut().flat_map(|step| &mut step.marks) {
        // Downwards, a request could start before its step.
        mark.at = Mono::from_nanos(mark.at.nanos().div_ceil(100_000).saturating_mul(100_000));
        mark.took = round_latency(mark.took);
    }
    if let Some(OverTime { cpu, memory, apf, disk, db, watch, .. }) = &mut cell.servers_over_time {
        [cpu, memory, apf, disk, db, watch].into_iter().flatten().for_each(round_line);
    }
}

fn round_timeline(timeline: &mut Timeline) {
    for point in timeline.response.iter_mut().chain(&mut timeline.lag) {
        point.at = round_to(point.at, MILLISECOND);
        (point.p50, point.max) = (round_latency(point.p50), round_latency(point.max));
        point.p99 = point.p99.map(round_latency);
    }
    for bucket in &mut timeline.outcomes {
        bucket.p99 = bucket.p99.map(round_latency);
    }
    let Timeline { response_curve, service_curve, lag_curve, .. } = timeline;
    for point in [response_curve, service_curve, lag_curve].into_iter().flatten() {
        point.value = round_latency(point.value);
    }
}

fn round_line(line: &mut Line) {
    for (at, value) in &mut line.points {
        *at = round_to(*at, 10 * MILLISECOND);
        *value = format!("{value:.2e}").parse().unwrap_or(*value);
    }
    // A chart adds up the lines of small processes by time, so a line may have each time only once.
    line.points.dedup_by(|next, kept| {
        if next.0 == kept.0 {
            kept.1 = kept.1.max(next.1);
        }
        next.0 == kept.0
    });
}

/// Rounds to three significant digits.
fn round_latency(value: Nanos) -> Nanos {
    let exponent = value.0.unsigned_abs().checked_ilog10().unwrap_or(0);
    round_to(value, 10_i64.pow(exponent.saturating_sub(2)))
}

fn round_to(value: Nanos, unit: i64) -> Nanos {
    Nanos(value.0.saturating_add(unit / 2).div_euclid(unit).saturating_mul(unit))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn latencies_keep_three_digits() {
        for (exact, rounded) in
            [(0, 0), (87, 87), (3_028_964, 3_030_000), (999_600, 1_000_000), (-1_234, -1_230)]
        {
            assert_eq!(round_latency(Nanos(exact)), Nanos(rounded));
            assert_eq!(round_latency(Nanos(rounded)), Nanos(rounded));
        }
    }

    #[test]
    fn readings_at_one_rounded_time_keep_their_peak() {
        let points =
            vec![(Nanos(-3_049_288), 1.0), (Nanos(1), 2.0), (Nanos(499_046_348), 0.119_499)];
        let mut line = Line { points, ..Line::default() };
        round_line(&mut line);
        assert_eq!(line.points, [(Nanos(0), 2.0), (Nanos(500_000_000), 0.119)]);
    }
}
