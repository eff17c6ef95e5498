//! Collects the points of a curve: from the steps of a cell, from the cells along an axis, or from a search's probes.

use kab_evidence::capacity::ProbeResult;
use kab_scenario::model::picture::CurveForm;
use kab_verdict::Evaluation;
use kab_verdict::axes::{Axes, amount, axes, longest, sentence, spaced};
use kab_verdict::number::{Number, Unit};
use kab_verdict::risk::{Risk, SystemFinding};
use kab_verdict::tone::Tone;

use super::readings::objective;
use super::{Form, Picture, Shown, tone_of};
use crate::display::labels;
use crate::ordered;
use crate::plot::{Curve, CurveLine, Limit, MAX_LINES, Point};

pub(super) fn of(evaluation: &Evaluation, form: &CurveForm, shown: &[Shown<'_>]) -> Option<Curve> {
    let mut unit = Unit::Seconds;
    let mut point = |at: f64, number: Option<&Number>| {
        unit = number.filter(|number| number.value.is_some()).map_or(unit, |number| number.unit);
        point_of(at, number)
    };
    // A tick or a cross would be read as the verdict on the title.
    let has_signs =
        form.search.is_none() && !evaluation.risk.as_ref().is_some_and(Risk::has_other_problem);
    let mut lines = Vec::new();
    for shown in shown {
        let mut tone = tone_of(evaluation, shown.record);
        let mut points = Vec::new();
        if let Some(over) = &form.over {
            let others = axes(&shown.record.axes, over);
            let system =
                evaluation.risk.as_ref().and_then(|risk| risk.systems.get(&shown.record.system));
            let cells = system.iter().flat_map(|system| &system.cells);
            let cells: Vec<_> = cells.filter(|cell| axes(&cell.axes, over) == others).collect();
            tone = cells.iter().map(|cell| cell.tone).min().unwrap_or(tone);
            points.extend(cells.iter().filter_map(|cell| {
                let point = point(amount(cell.axes.get(over)?)?, cell.number.as_ref());
                Some(Point { is_problem: cell.tone == Tone::Bad, ..point })
            }));
        }
        points.extend(form.search.iter().flat_map(|step| probes(shown, step)));
        for of in &form.points {
            points.push(point(of.at, Number::at(&of.value, shown.measured).as_ref()));
        }
        let capacity = form
            .search
            .as_ref()
            .and_then(|step| Number::at(&format!("{step}.capacity.passed"), shown.measured));
        let result = capacity.map(|rate| format!("limit: {}", rate.text));
        points.sort_by(|a, b| a.at.total_cmp(&b.at));
        if points.iter().any(|point| point.value.is_some()) {
            lines.push(CurveLine {
                name: match shown.says(evaluation) {
                    says if says.is_empty() => shown.setup.label.clone(),
                    says => format!("{}; {says}", shown.setup.label),
                },
                tone: has_signs.then_some(tone),
                result,
                points,
            });
        }
    }
    let limit = form.limit.map(objective);
    let (over, what) = (form.x.clone(), form.y.clone());
    (!lines.is_empty()).then(|| Curve { over, what, unit, names: Vec::new(), limit, lines })
}

fn point_of(at: f64, number: Option<&Number>) -> Point {
    let is_beyond = number.is_some_and(|number| number.is_beyond_deadline);
    Point { is_beyond, ..Point::new(at, number.and_then(|number| number.value)) }
}

/// A probe that the load generator could not send says nothing about the system.
fn probes(shown: &Shown<'_>, step: &str) -> Vec<Point> {
    let capacity = shown.measured.step(step).and_then(|step| step.capacity.as_ref());
    let limit = capacity.and_then(|capacity| capacity.found.passed);
    let all =
        capacity.iter().flat_map(|capacity| capacity.found.probes.iter().zip(&capacity.values));
    let valid =
        all.filter(|(probe, value)| probe.outcome != ProbeResult::Invalid && value.is_some());
    let points = valid.map(|(probe, value)| Point {
        is_problem: probe.outcome == ProbeResult::Failed,
        is_limit: probe.outcome != ProbeResult::Failed && Some(probe.rate) == limit,
        ..Point::new(probe.rate, value.map(|value| value.seconds()))
    });
    points.collect()
}

/// Draws the headline number over the longest axis, if that has more than two values.
pub(super) fn automatic(evaluation: &Evaluation) -> Option<Picture> {
    let risk = evaluation.risk.as_ref()?.found();
    let cells = || {
        risk.systems
            .iter()
            .flat_map(|(id, of): (_, &SystemFinding)| of.cells.iter().map(move |cell| (id, cell)))
    };
    let over = longest(cells().map(|(_, cell)| &cell.axes))?;
    let unit = cells()
        .find_map(|(_, cell)| cell.number.as_ref().filter(|number| number.value.is_some()))?
        .unit;
    let name = |system: &str, of: &Axes| match risk.systems.len() {
        1 => axes(of, &over),
        _ => labels::system_with_axes(system, of, &over),
    };
    let points = cells().filter_map(|(system, cell)| {
        let point = point_of(amount(cell.axes.get(&over)?)?, cell.number.as_ref());
        Some((name(system, &cell.axes), Point { is_problem: cell.tone == Tone::Bad, ..point }))
    });
    let mut groups = ordered::group(points);
    // The lines with a problem decide the verdict, so they stay.
    if groups.len() > MAX_LINES {
        groups.sort_by_key(|(_, points)| !points.iter().any(|point| point.is_problem));
    }
    let undrawn = Vec::from_iter(groups.iter().skip(MAX_LINES).map(|(name, _)| name.clone()));
    let lines = groups.into_iter().take(MAX_LINES).map(|(name, mut points)| {
        points.sort_by(|a: &Point, b| a.at.total_cmp(&b.at));
        CurveLine { name, tone: None, result: None, points }
    });
    let lines: Vec<_> = lines.collect();
    let limit = risk.limit.as_ref().and_then(|limit| {
        Some(Limit { value: limit.value?, text: format!("limit: {}", limit.text) })
    });
    let what = sentence(&risk.headline.as_ref()?.replace('`', ""));
    lines.iter().any(|line| line.points.len() > 2).then(|| Picture {
        shows: "Each point is a matrix cell of its own.".to_owned(),
        note: match undrawn.is_empty() {
            true => String::new(),
            false => format!("The picture has no room for these lines: {}.", undrawn.join("; ")),
        },
        form: Form::Curve(Curve {
            over: spaced(&over),
            what,
            unit,
            names: Vec::new(),
            limit,
            lines,
        }),
    })
}
