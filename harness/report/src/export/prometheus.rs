//! The headline numbers in Prometheus' text format, for node_exporter's textfile collector or a
//! Pushgateway. <https://prometheus.io/docs/practices/naming/>

use std::fmt::Write as _;

use kab_verdict::number::Unit;
use kab_verdict::results::{HeadlineNumber, RunResults};

/// Renders gauges for the headline numbers of `runs`, their confidence intervals, and the start times.
pub fn text(runs: &[RunResults]) -> String {
    let mut out = String::new();
    for (unit, suffix, what) in [
        (Unit::Seconds, "_seconds", "a length of time"),
        (Unit::Bytes, "_bytes", "a size"),
        (Unit::Number, "", "a count, a share, or a rate per second"),
    ] {
        let value = |headline: &HeadlineNumber<'_>| headline.number.value;
        let low = |headline: &HeadlineNumber<'_>| Some(headline.number.ends?.0);
        let high = |headline: &HeadlineNumber<'_>| Some(headline.number.ends?.1);
        let samples_of =
            |select: fn(&HeadlineNumber<'_>) -> Option<f64>| samples(runs, unit, select);
        let help = format!("Most important number of a scenario that is {what}.");
        gauge(&mut out, &format!("kab_headline{suffix}"), &help, &samples_of(value));
        let help = "Lower end of the 95 % interval of the same number.";
        gauge(&mut out, &format!("kab_headline_low{suffix}"), help, &samples_of(low));
        let help = "Upper end of the 95 % interval of the same number.";
        gauge(&mut out, &format!("kab_headline_high{suffix}"), help, &samples_of(high));
    }
    let began = runs.iter().map(|run| {
        let nanos = run.record.clock.wall.as_nanosecond();
        (labels(&[("scenario", &run.name)]), nanos as f64 / 1e9)
    });
    let help = "When the run of a scenario started, since 1970.";
    gauge(&mut out, "kab_run_start_time_seconds", help, &began.collect::<Vec<_>>());
    out
}

/// Formatted labels, and the value.
type Sample = (String, f64);

fn samples(
    runs: &[RunResults],
    unit: Unit,
    select: fn(&HeadlineNumber<'_>) -> Option<f64>,
) -> Vec<Sample> {
    let mut all = Vec::new();
    for run in runs {
        let what = run.headline.as_ref().map_or("", |headline| &headline.what);
        let numbers = run.headline_numbers();
        for headline in numbers.iter().filter(|headline| headline.number.unit == unit) {
            let labels = labels(&[
                ("scenario", &run.name),
                ("system", &headline.cell.system),
                ("cell", &headline.cell.cell),
                ("number", what),
            ]);
            all.extend(select(headline).map(|value| (labels, value)));
        }
    }
    all
}

/// Writes a gauge, unless it has no samples.
fn gauge(out: &mut String, name: &str, help: &str, samples: &[Sample]) {
    if samples.is_empty() {
        return;
    }
    // Writing to a String cannot fail.
    let _ = writeln!(out, "# HELP {name} {help}\n# TYPE {name} gauge");
    for (labels, value) in samples {
        let _ = writeln!(out, "{name}{{{labels}}} {value}");
    }
}

fn labels(all: &[(&str, &str)]) -> String {
    let escaped = |text: &str| text.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n");
    let all = all.iter().map(|(name, value)| format!("{name}=\"{}\"", escaped(value)));
    all.collect::<Vec<_>>().join(",")
}
