//! What failed requests hide in the measurements of a load.

use super::{BlindSpot, Gap, Reading, UNKNOWN, UNKNOWN_TIME, Withdraws};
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

impl Operations<'_> {
    /// Returns the gap of the operations with one `outcome`, which `count` reads.
    fn gap(&self, outcome: &str, count: fn(&Ops) -> u64) -> Gap {
        let Self { step, step_prefix, prefix, .. } = self;
        let size = count(self.counts);
        let mut paths =
            vec![format!("{prefix}ops.{outcome}"), format!("{step_prefix}ops.{outcome}")];
        // A kind or a class shows the gap only if it has all of it.
        for measured in step.kinds.iter().filter(|measured| count(&measured.ops) == size) {
            paths.push(format!("{step_prefix}kinds.{}.ops.{outcome}", measured.kind.name()));
        }
        for (class, in_class) in &step.classes {
            if *in_class == size && !class.starts_with("http-2") {
                paths.push(format!("{step_prefix}classes.{class}"));
            }
        }
        if self.counts.ok == 0 {
            paths.push(format!("{prefix}ops.ok"));
        }
        let totals = vec![format!("{prefix}ops.sent"), format!("{prefix}ops.scheduled")];
        Gap::shown_by(paths).or_share(format!("{prefix}ops.ok"), totals)
    }

    fn unknown_outcomes(&self) -> Option<Gap> {
        (self.counts.indeterminate > 0).then(|| self.gap("indeterminate", |ops| ops.indeterminate))
    }

    /// A bound of the failures says nothing about the unknown outcomes, so each has its own spot.
    fn without_success(&self, worst: Option<&Value>, why: &str) -> Vec<BlindSpot> {
        let failures = (self.counts.failed > 0).then(|| self.gap("failed", |ops| ops.failed));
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
            let mut shown_by = vec!["ops.ok", "stored.expected", "delivery.expected"];
            if counts.failed == counts.recorded {
                shown_by.push("ops.failed");
            }
            Some(BlindSpot {
                worst: Some(reading.raised(counts.recorded)?),
                why: "no write was acknowledged".to_owned(),
                gap: reading.gap(&shown_by),
                withdraws: Withdraws::GoodNews,
            })
        }
        "delivery.duplicated" => {
            let delivery = ops.step.delivery.as_ref().filter(|delivery| delivery.delivered == 0)?;
            let mut shown_by = vec!["delivery.delivered"];
            if delivery.lost > 0 {
                shown_by.push("delivery.lost");
            }
            Some(BlindSpot {
                worst: reading.raised(UNKNOWN),
                why: "no notification arrived".to_owned(),
                gap: reading.gap(&shown_by),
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
        gap: ops.gap("failed", |ops| ops.failed),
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
