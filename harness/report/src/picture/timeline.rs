//! Builds the panels of a timeline: their time, their faults and phases, and their rows.

use kab_evidence::clock::Mono;
use kab_evidence::kinds::StepVerb;
use kab_scenario::describe::counted;
use kab_scenario::model::picture::{Period, TimelineForm, TimelineRow};
use kab_verdict::Evaluation;
use kab_verdict::axes::spaced;

use super::readings::{Window, memory_kills, readings};
use super::{Form, Picture, Shown, names, shown};
use crate::display::labels::cell_name;
use crate::display::numbers::rough;
use crate::ordered;
use crate::page::faults::injected;
use crate::plot::timeline::{NamedPeriod, Panel, Readings, Row, Timeline};

/// More kinds of faults share one label.
const MAX_FAULT_LABELS: usize = 4;
/// A shorter `fault` step only sends a signal.
const MIN_RESTART_SECONDS: f64 = 0.5;
/// The most steps that an automatic timeline shows.
const MAX_STEPS: usize = 3;

pub(super) fn of(
    evaluation: &Evaluation,
    form: &TimelineForm,
    shown: &[Shown<'_>],
) -> Option<Timeline> {
    let mut panels = Vec::new();
    for one in shown {
        let Some(mut panel) = panel(evaluation, form, one) else { continue };
        // A panel that has a part of its cell cannot show the verdict of all parts.
        let is_whole = shown.iter().filter(|other| other.record.id == one.record.id).count() == 1;
        if is_whole && let Some((tone, result)) = one.other_finding(evaluation) {
            panel.tone = Some(tone);
            panel.result = result;
        } else if let Some((tone, number)) = one.finding(evaluation).filter(|_| is_whole) {
            panel.tone = Some(tone);
            let what = evaluation.risk.as_ref().and_then(|risk| risk.headline.as_ref());
            if let Some((number, what)) = number.zip(what).filter(|_| panel.result.is_empty()) {
                panel.result = format!("{}: {}", what.replace('`', ""), rough(number));
            }
            if one.is_reduced(evaluation) {
                panel.tone = None;
                panel.result = format!("↓ a smaller problem, {}", panel.result);
            }
        }
        panels.push(panel);
    }
    (!panels.is_empty()).then_some(Timeline { panels })
}

/// Draws the requests around the faults of the finding's cell.
pub(super) fn automatic(evaluation: &Evaluation) -> Option<Picture> {
    let mut shown = shown(evaluation, &[]).pop()?;
    if shown.setup.label.is_empty() {
        shown.setup.label = cell_name(shown.record);
    }
    let whole = Window::of(&shown, &[])?;
    let faults: Vec<_> =
        faults(evaluation, &shown, whole).into_iter().flat_map(|fault| fault.times).collect();
    let first_fault = faults.iter().map(|(from, _)| *from).reduce(f64::min)?;
    let is_traffic = |name: &str| {
        let marks = shown.measured.marks.iter().find(|of| of.step == name);
        marks.is_some_and(|of| of.marks.len() > 2)
            || shown.measured.step(name).is_some_and(|step| step.verb == StepVerb::Load)
    };
    let steps = shown.record.steps.iter().filter(|step| is_traffic(&step.name));
    let (after, before): (Vec<_>, Vec<_>) =
        steps.partition(|step| step.ended.is_none_or(|end| whole.seconds(end) >= first_fault));
    let names: Vec<_> = before
        .last()
        .into_iter()
        .chain(&after)
        .take(MAX_STEPS)
        .map(|step| step.name.clone())
        .collect();
    let outcomes = names.iter().map(|name| TimelineRow {
        label: format!("Step {name}"),
        requests: vec![name.clone()],
        ..TimelineRow::default()
    });
    let last = match names.is_empty() {
        true => TimelineRow {
            label: "Requests".to_owned(),
            requests: shown.measured.marks.iter().map(|of| of.step.clone()).collect(),
            ..TimelineRow::default()
        },
        false => TimelineRow {
            label: "Response time".to_owned(),
            latency: names.clone(),
            ..TimelineRow::default()
        },
    };
    let form = TimelineForm { rows: outcomes.chain([last]).collect(), ..TimelineForm::default() };
    Some(Picture {
        shows: "What happened before, during and after the faults, which are shaded.".to_owned(),
        note: String::new(),
        form: Form::Timeline(of(evaluation, &form, &[shown])?),
    })
}

fn panel(evaluation: &Evaluation, form: &TimelineForm, shown: &Shown<'_>) -> Option<Panel> {
    let during = if shown.setup.during.is_empty() { &form.during } else { &shown.setup.during };
    let window = Window::of(shown, during)?;
    let rows = form.rows.iter().filter_map(|row| {
        Some(Row { label: row.label.clone(), readings: readings(evaluation, row, shown, window)? })
    });
    let rows: Vec<_> = rows.collect();
    let named = |periods: &[Period], is_fault| {
        let times = periods.iter().filter_map(|of| {
            Some((
                names::period(evaluation, &of.label, shown.record),
                period(evaluation, of, shown, window)?,
            ))
        });
        ordered::group(times).into_iter().map(move |(label, times)| NamedPeriod {
            label,
            times,
            is_fault,
        })
    };
    let mut periods = match form.shade.is_empty() {
        true => faults(evaluation, shown, window),
        false => named(&form.shade, true).collect(),
    };
    periods.extend(kills(shown, window, &rows));
    periods.extend(named(&form.phases, false));
    (!rows.is_empty()).then(|| Panel {
        label: shown.setup.label.clone(),
        result: shown.says(evaluation),
        tone: None,
        length: window.length(),
        periods,
        rows,
    })
}

/// Returns the kills for lack of memory. They need no label if one of `rows` marks and counts them.
fn kills(shown: &Shown<'_>, window: Window, rows: &[Row]) -> Option<NamedPeriod> {
    let times = Vec::from_iter(memory_kills(shown, window).into_iter().map(|at| (at, at)));
    let is_marked = rows
        .iter()
        .any(|row| matches!(&row.readings, Readings::Level { kills, .. } if !kills.is_empty()));
    let label = if is_marked {
        String::new()
    } else {
        format!("out of memory: {}", counted(times.len() as u64, "kill"))
    };
    (!times.is_empty()).then_some(NamedPeriod { label, times, is_fault: true })
}

fn period(
    evaluation: &Evaluation,
    period: &Period,
    shown: &Shown<'_>,
    window: Window,
) -> Option<(f64, f64)> {
    if !period.while_failing {
        let own = Window::of(shown, &period.steps)?;
        return window.clip(window.seconds(own.from), window.seconds(own.to));
    }
    let row = TimelineRow { requests: period.steps.clone(), ..TimelineRow::default() };
    let Readings::Requests { marks, counts, .. } = readings(evaluation, &row, shown, window)?
    else {
        return None;
    };
    let marks = marks.iter().filter(|mark| mark.is_harm).map(|mark| (mark.at, mark.at + mark.took));
    let counts = counts
        .iter()
        .filter(|count| count.harmed + count.unknown > 0)
        .map(|count| (count.from, count.to));
    let (from, to) = marks.chain(counts).reduce(|a, b| (a.0.min(b.0), a.1.max(b.1)))?;
    window.clip(from, to)
}

/// Returns the faults of a history, and those of the `fault` steps.
fn faults(evaluation: &Evaluation, shown: &Shown<'_>, window: Window) -> Vec<NamedPeriod> {
    let seconds = |nanos| window.seconds(Mono::from_nanos(nanos));
    let random = shown.measured.histories.iter().flat_map(|history| history.faults());
    let mut all: Vec<_> = random
        .map(|of| (spaced(&of.fault).replace("api ", "API "), seconds(of.start), seconds(of.end)))
        .collect();
    let in_history = |at: f64| {
        let histories = shown.record.steps.iter().filter(|step| step.verb == StepVerb::History);
        histories.clone().any(|step| {
            window.seconds(step.started) <= at
                && step.ended.is_none_or(|end| at <= window.seconds(end))
        })
    };
    let injected = injected(&evaluation.events, shown.record, window.from).into_iter();
    let injected =
        injected.map(|of| (of.name, of.from.seconds(), of.to.unwrap_or(of.from).seconds()));
    all.extend(injected.filter(|(_, from, _)| !in_history(*from)));
    let ends = Vec::from_iter(all.iter().filter_map(|(_, from, to)| window.clip(*from, *to)));
    // A restart is no period in the events, but its step lasts until the server is ready.
    let steps = shown.record.steps.iter().filter(|step| step.verb == StepVerb::Fault);
    let steps = steps.filter_map(|step| {
        Some((
            format!("step {}", step.name),
            window.seconds(step.started),
            window.seconds(step.ended?),
        ))
    });
    all.extend(steps.filter(|(_, from, to)| to - from > MIN_RESTART_SECONDS));
    let inside: Vec<_> = all
        .into_iter()
        .filter_map(|(label, from, to)| Some((label, window.clip(from, to)?)))
        .collect();
    let groups = ordered::group(inside.iter().cloned());
    if groups.len() > MAX_FAULT_LABELS {
        let times: Vec<_> = inside.iter().map(|(_, times)| *times).collect();
        // A step that ends a fault, or causes one with an event, belongs to that fault.
        let touches =
            |(from, to): &&(f64, f64)| ends.iter().any(|(start, end)| from <= end && start <= to);
        let count = ends.len() + times.iter().filter(|step| !touches(step)).count();
        return vec![NamedPeriod { label: format!("{count} faults"), times, is_fault: true }];
    }
    groups.into_iter().map(|(label, times)| NamedPeriod { label, times, is_fault: true }).collect()
}
