//! Parses measurement paths that name one end of a confidence interval or bound, such as
//! `write.response.interval.p99.high`.

/// The parts of a path `GROUP.KIND.STATISTIC.END`. `end` is `low` or `high`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct IntervalEnd<'a> {
    /// The path of the latency, such as `write.response`.
    pub group: &'a str,
    pub kind: IntervalKind,
    /// For example `p99` or `mean`.
    pub statistic: &'a str,
    pub end: &'a str,
}

/// A two-sided confidence interval, or a pair of one-sided bounds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum IntervalKind {
    Interval,
    Bound,
}

impl IntervalKind {
    const ALL: [Self; 2] = [Self::Interval, Self::Bound];

    /// The segment in a measurement path.
    const fn name(self) -> &'static str {
        match self {
            Self::Interval => "interval",
            Self::Bound => "bound",
        }
    }

    /// The name in messages.
    pub const fn title(self) -> &'static str {
        match self {
            Self::Interval => "95 % interval",
            Self::Bound => "one-sided 95 % bounds",
        }
    }

    /// Explains why `n` samples are not enough for this kind of interval.
    pub fn shortage(self, n: &str) -> String {
        match self {
            Self::Interval => format!("too few of its {n} samples are independent"),
            Self::Bound => format!("{n} samples are too few"),
        }
    }
}

impl<'a> IntervalEnd<'a> {
    /// Parses `path`. Returns `None` if it names any other measurement.
    pub fn parse(path: &'a str) -> Option<Self> {
        IntervalKind::ALL.into_iter().find_map(|kind| {
            let (group, rest) = path.split_once(&format!(".{}.", kind.name()))?;
            let (statistic, end) = rest.split_once('.')?;
            ["low", "high"].contains(&end).then_some(Self { group, kind, statistic, end })
        })
    }

    /// Returns the path of the `low` or `high` end of the same interval.
    pub fn path(&self, end: &str) -> String {
        format!("{}.{}.{}.{end}", self.group, self.kind.name(), self.statistic)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_only_paths_of_interval_ends() {
        let end = IntervalEnd::parse("write.delivery.lag.bound.p99.high").unwrap();
        assert_eq!((end.group, end.kind), ("write.delivery.lag", IntervalKind::Bound));
        assert_eq!(end.path("low"), "write.delivery.lag.bound.p99.low");
        assert_eq!(IntervalEnd::parse("write.response.bound.p99.effectiveSamples"), None);
        assert_eq!(IntervalEnd::parse("write.response.p99"), None);
    }
}
