//! What failed requests hide in the measurements of a load.

use super::{BlindSpot, Gap, Part, Reading, UNKNOWN, UNKNOWN_TIME, Withdraws};
use crate::measure::measurements::StepMeasurements;
use crate::measure::operations::outcome::Ops;
use crate::values::value::{Value, grouped};

/// The operations of a step, or those of one kind.
struct Operations<'a> {
    step: &'a StepMeasurements,
    counts: &'a Ops,
    /// The start of the paths of the step's measurements, and of those of these operations.
    step_prefix: &'a str,
    prefix: String,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Error {
    Failed,
    Unknown,
}

impl Error {
    const fn name(self) -> &'static str {
        match self {
            Self::Failed => "failed",
            Self::Unknown => "indeterminate",
        }
    }

    const fn count(self, ops: &Ops) -> u64 {
        match self {
            Self::Failed => ops.failed,
            Self::Unknown => ops.indeterminate,
        }
    }
}

/// The classes of operations that kab did not start. They count neither as failed nor as unknown.
const DROPPED: [&str; 3] = ["no-connection", "own-limit", "in-flight-limit"];

/// The original gateway responds to each error with 400, so that status says nothing.
fn is_certain_failure(class: &str) -> bool {
    let is_rejection = class.starts_with("http-4") && class != "http-400";
    is_rejection || ["not-sent", "not-processed", "no-version", "connect-timeout"].contains(&class)
}

/// Returns the gap of the operations of `step` whose outcome is unknown. `prefix` is its name with a dot.
pub(super) fn unknown_outcomes(step: &StepMeasurements, prefix: &str) -> Option<Gap> {
    let counts = step.ops.as_ref()?;
    Operations { step, counts, step_prefix: prefix, prefix: prefix.to_owned() }.unknown_outcomes()
}

impl Operations<'_> {
    fn gap(&self, error: Error) -> Gap {
        let Self { step, step_prefix, prefix, .. } = self;
        let size = error.count(self.counts);
        let outcome = error.name();
        let of_ops = |prefix: &str, size| Part {
            size,
            errors: format!("{prefix}ops.{outcome}"),
            successes: vec![format!("{prefix}ops.ok"), format!("{prefix}stored.expected")],
            totals: vec![format!("{prefix}ops.sent"), format!("{prefix}ops.scheduled")],
        };
        let mut by_kind = Vec::new();
        for measured in step.kinds.iter().filter(|measured| error.count(&measured.ops) > 0) {
            let of_kind = format!("{step_prefix}kinds.{}.", measured.kind.name());
            if of_kind.starts_with(prefix) {
                by_kind.push(of_ops(&of_kind, error.count(&measured.ops)));
            }
        }
        let by_class = self.classes(error);
        let mut shown_by =
            vec![format!("{prefix}ops.{outcome}"), format!("{step_prefix}ops.{outcome}")];
        // A kind or a class shows the gap only if it has all of it.
        for parts in [&by_kind, &by_class] {
            if let [only] = &parts[..] {
                shown_by.push(only.errors.clone());
            }
        }
        if self.counts.ok == 0 {
            shown_by.push(format!("{prefix}ops.ok"));
        }
        Gap::shown_by(shown_by)
            .counted_in(vec![of_ops(step_prefix, size)])
            .counted_in(by_kind)
            .counted_in(by_class)
    }

    /// Returns the classes that can have operations with `error`. A class does not name its outcome: a 500 makes a read
    /// fail, but leaves the outcome of a write unknown.
    fn classes(&self, error: Error) -> Vec<Part> {
        let Self { step, step_prefix, .. } = self;
        let Some(all) = &step.ops else { return Vec::new() };
        let recorded = step.classes.iter().filter(|(class, _)| !DROPPED.contains(&class.as_str()));
        let (successes, errors): (Vec<_>, Vec<_>) =
            recorded.partition(|(class, _)| class.starts_with("http-2"));
        let (failures, mut possible): (Vec<_>, Vec<_>) =
            errors.into_iter().partition(|(class, _)| is_certain_failure(class));
        if error == Error::Failed {
            if failures.iter().map(|(_, count)| **count).sum::<u64>() >= all.failed {
                possible.clear();
            }
            possible.splice(0..0, failures);
        }
        let success = successes.first().map_or("http-200", |(class, _)| class.as_str());
        let mut left = error.count(self.counts);
        let part = |(class, count): (&String, &u64)| {
            let size = left.min(*count);
            left -= size;
            Part {
                size,
                errors: format!("{step_prefix}classes.{class}"),
                successes: vec![format!("{step_prefix}classes.{success}")],
                totals: Vec::new(),
            }
        };
        possible.into_iter().map(part).collect()
    }

    fn unknown_outcomes(&self) -> Option<Gap> {
        (self.counts.indeterminate > 0).then(|| self.gap(Error::Unknown))
    }

    /// Returns the gap of a load without any success. `names` are the measurements that are 0 because of that.
    fn nothing_acknowledged(&self, names: &[&str], reading: &Reading<'_>) -> Gap {
        let totals = ["ops.sent", "ops.scheduled"];
        let parts = [Error::Failed, Error::Unknown].into_iter().filter_map(|error| {
            let size = error.count(self.counts);
            (size > 0).then(|| reading.part(size, &format!("ops.{}", error.name()), names, &totals))
        });
        let mut shown_by = names.to_vec();
        if self.counts.failed == self.counts.recorded {
            shown_by.push("ops.failed");
        }
        reading.gap(&shown_by).counted_in(parts.collect())
    }

    /// A bound of the failures says nothing about the unknown outcomes, so each has its own spot.
    fn without_success(&self, worst: Option<&Value>, why: &str) -> Vec<BlindSpot> {
        let failures = (self.counts.failed > 0).then(|| self.gap(Error::Failed));
        let spot = |gap| BlindSpot {
            worst: worst.cloned(),
            why: why.to_owned(),
            gap,
            withdraws: Withdraws::GoodNews,
        };
        failures.into_iter().chain(self.unknown_outcomes()).map(spot).collect()
    }
}

pub(super) fn of(step: &StepMeasurements, reading: &Reading<'_>) -> Vec<BlindSpot> {
    let Some(counts) = &step.ops else { return Vec::new() };
    let mut ops =
        Operations { step, counts, step_prefix: reading.prefix, prefix: reading.path("") };
    let mut name = reading.name;
    for measured in &step.kinds {
        let kind = format!("kinds.{}.", measured.kind.name());
        if let Some(rest) = name.strip_prefix(&kind) {
            name = rest;
            ops.counts = &measured.ops;
            ops.prefix = reading.path(&kind);
        }
    }
    let Ops { ok, recorded, .. } = *ops.counts;
    match name.split_once('.').unwrap_or_default() {
        // A request that fails at once lowers the percentiles.
        (time @ ("response" | "service"), statistic)
            if matches!(reading.value, Value::Duration(_)) && !statistic.starts_with("ok.") =>
        {
            let of_successes = |name| reading.paths.get(&format!("{}{time}.ok.{name}", ops.prefix));
            let worst = of_successes(statistic).or_else(|| of_successes("max"));
            let why = format!("{} of {} requests succeeded", grouped(ok), grouped(recorded));
            ops.without_success(Some(&worst.unwrap_or(Value::Duration(UNKNOWN_TIME))), &why)
        }
        ("server" | "cost", _) if writes(step).is_some_and(|writes| writes.ok == 0) => ops
            .without_success(
                None,
                if ok == 0 { "no request succeeded" } else { "no write succeeded" },
            ),
        _ => Vec::from_iter(of_count(name, &ops, reading)),
    }
}

fn of_count(name: &str, ops: &Operations<'_>, reading: &Reading<'_>) -> Option<BlindSpot> {
    let counts = ops.counts;
    match name {
        "ops.failed" => Some(BlindSpot {
            worst: reading.raised(counts.indeterminate),
            why: format!(
                "the outcome of {} of the requests is unknown",
                grouped(counts.indeterminate)
            ),
            gap: ops.unknown_outcomes()?,
            withdraws: Withdraws::AnyPass,
        }),
        "stored.missing" | "delivery.lost" if counts.ok == 0 => {
            let names = ["ops.ok", "stored.expected", "delivery.expected"];
            Some(BlindSpot {
                worst: Some(reading.raised(counts.recorded)?),
                why: "no write was acknowledged".to_owned(),
                gap: ops.nothing_acknowledged(&names, reading),
                withdraws: Withdraws::GoodNews,
            })
        }
        "delivery.duplicated" => {
            let delivery = ops.step.delivery.as_ref().filter(|delivery| delivery.delivered == 0)?;
            let mut shown_by = vec!["delivery.delivered"];
            if delivery.lost > 0 {
                shown_by.push("delivery.lost");
            }
            let lost = reading.part(
                delivery.lost,
                "delivery.lost",
                &["delivery.delivered"],
                &["delivery.expected"],
            );
            Some(BlindSpot {
                worst: reading.raised(UNKNOWN),
                why: "no notification arrived".to_owned(),
                gap: reading.gap(&shown_by).counted_in(vec![lost]),
                withdraws: Withdraws::GoodNews,
            })
        }
        _ => None,
    }
}

/// The servers of a whole cell did not get their load if a mistake in a template made each write of a step invalid.
pub(super) fn of_invalid_writes(step: &StepMeasurements) -> Option<BlindSpot> {
    if *step.classes.get("http-422")? != writes(step)?.recorded {
        return None;
    }
    let prefix = format!("{}.", step.name);
    let ops = Operations {
        step,
        counts: step.ops.as_ref()?,
        step_prefix: &prefix,
        prefix: prefix.clone(),
    };
    Some(BlindSpot {
        worst: None,
        why: format!("the server rejected each write of step {} as invalid", step.name),
        gap: ops.gap(Error::Failed),
        withdraws: Withdraws::GoodNews,
    })
}

/// Sums up the writes of a mixed load. Any other load has no counts by kind, so all of its operations count.
fn writes(step: &StepMeasurements) -> Option<Ops> {
    let mut sum = Ops::default();
    for measured in step.kinds.iter().filter(|measured| measured.kind.is_write()) {
        sum.ok += measured.ops.ok;
        sum.recorded += measured.ops.recorded;
    }
    if sum.recorded > 0 { Some(sum) } else { step.ops.clone() }
}
