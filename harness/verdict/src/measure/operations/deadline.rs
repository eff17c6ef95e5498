//! Finds the percentiles that show the client's deadline instead of the server's response time.

use kab_evidence::oplog::DEADLINE;

use crate::measure::measurements::StepMeasurements;
use crate::values::value::Nanos;

impl StepMeasurements {
    /// Sets the `deadline` of the response and service times, if operations have reached it. It needs only
    /// stored measurements, so that it also works for published runs.
    pub(crate) fn mark_deadline(&mut self) {
        let Some(&expired) = self.classes.get(DEADLINE) else { return };
        let service = &self.service.all;
        let thousandths_above = [
            (500, service.p50),
            (100, service.p90),
            (10, service.p99),
            (1, service.p999),
            (0, service.max),
        ];
        let first = thousandths_above
            .into_iter()
            .filter(|(above, _)| expired * 1000 > above * service.count)
            .find_map(|(_, value)| value);
        // kab notices a deadline slightly late, so this keeps two digits.
        let deadline =
            first.map(|Nanos(nanos)| Nanos(nanos - nanos % 10_i64.pow(nanos.max(10).ilog10() - 1)));
        (self.response.all.deadline, self.service.all.deadline) = (deadline, deadline);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::values::distribution::Sorted;

    #[test]
    fn a_percentile_is_a_lower_bound_only_if_enough_operations_reached_the_deadline() {
        let p99 = |expired: u64| {
            let times = (0..1000).map(|n| if n < expired { 10_004_000_000 } else { 5_000_000 });
            let mut step = StepMeasurements::default();
            step.service.all = Sorted::from(times.collect::<Vec<_>>()).summary();
            step.classes.insert(DEADLINE.to_owned(), expired);
            step.mark_deadline();
            step.service.all.beyond_deadline(step.service.all.p99.unwrap())
        };
        assert_eq!([p99(10), p99(11)], [None, Some("more than 10 s".to_owned())]);
    }
}
