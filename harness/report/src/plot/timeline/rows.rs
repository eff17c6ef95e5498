//! Draws the readings of one row of a timeline.

use std::ops::Range;

use kab_verdict::number::Unit;
use kab_verdict::value::grouped;
use plotters::style::Color;
use plotters::style::text_anchor::HPos;

use super::{Count, Readings, Request, Row, TimeAxis};
use crate::plot::scale::{Axis, rough_value};
use crate::plot::sheet::{Shape, Sheet, Span};
use crate::plot::{BAD, FIRST, GRID, INK, Limit, MUTED};

/// A level with up to this many readings shows each as a dot.
const MAX_DOTS: usize = 80;

/// Returns the numbers beside a row's label. They are also its legend.
pub(super) fn summary(readings: &Readings) -> Vec<Span> {
    match readings {
        Readings::Level { is_stepped: true, .. } => Vec::new(),
        Readings::Level { unit, lines, .. } => {
            let max = lines.iter().flatten().map(|point| point.1).fold(0.0, f64::max);
            vec![Span::plain(&format!("at most {}", rough_value(max, *unit)), MUTED)]
        }
        Readings::Requests { marks, counts, has_lanes, words } => {
            let fine = total(marks, false) + counts.iter().map(|count| count.fine).sum::<u64>();
            let harmed = total(marks, true) + counts.iter().map(|count| count.harmed).sum::<u64>();
            let signs = match (has_lanes, counts.is_empty()) {
                (true, _) => ["▬", "–"],
                (_, true) => ["|", "×"],
                _ if words[0].is_empty() => ["", "▲"],
                _ => ["▲", "▼"],
            };
            let span = |at: usize, count: u64, paint| {
                Span::bold(&format!("{} {} {}", signs[at], grouped(count), words[at]), paint)
            };
            match (fine, harmed) {
                _ if words[0].is_empty() && harmed == 0 => {
                    vec![Span::bold(&format!("0 {}", words[1]), FIRST)]
                }
                (0, _) => vec![span(1, harmed, BAD)],
                (_, 0) => vec![span(0, fine, FIRST)],
                _ => vec![span(0, fine, FIRST), span(1, harmed, BAD)],
            }
        }
        Readings::Latency { marks, .. } => {
            let longest = marks.iter().map(|mark| mark.longest).fold(0.0, f64::max);
            let longest = format!("slowest: {}", rough_value(longest, Unit::Seconds));
            let failed = Some(total(marks, true)).filter(|count| *count > 0);
            let failed =
                failed.map(|count| Span::bold(&format!("× {} failed", grouped(count)), BAD));
            [Span::plain(&longest, MUTED)].into_iter().chain(failed).collect()
        }
    }
}

fn total(marks: &[Request], is_harm: bool) -> u64 {
    marks.iter().filter(|mark| mark.is_harm == is_harm).map(|mark| mark.count).sum()
}

pub(super) fn height(readings: &Readings, peers: &[&Row], panels: usize) -> f64 {
    match readings {
        Readings::Requests { marks, has_lanes: true, .. } => lanes(marks) * lane_height(peers),
        Readings::Requests { marks, .. } if !marks.is_empty() => 28.0,
        Readings::Requests { .. } | Readings::Level { is_stepped: true, .. } => 44.0,
        _ if panels > 2 => 64.0,
        _ => 96.0,
    }
}

fn lanes(marks: &[Request]) -> f64 {
    marks.iter().map(|mark| f64::from(mark.lane) + 1.0).fold(1.0, f64::max)
}

fn lane_height(peers: &[&Row]) -> f64 {
    let most = peers.iter().map(|row| match &row.readings {
        Readings::Requests { marks, .. } => lanes(marks),
        _ => 1.0,
    });
    (110.0 / most.fold(1.0, f64::max)).min(5.0)
}

/// Draws `readings` into `band`, on the scale of all `peers`. `length` is that of the panel. Returns the bottom.
pub(super) fn draw(
    sheet: &mut Sheet,
    readings: &Readings,
    peers: &[&Row],
    time: &TimeAxis,
    length: f64,
    band: &Range<f64>,
) -> f64 {
    let rule = |y| Shape::Line(vec![(time.x(0.0), y), (time.x(length), y)], GRID, 1.0);
    let values: Vec<_> = peers.iter().flat_map(|row| values(&row.readings)).collect();
    let (max, upwards) = (values.iter().copied().fold(0.0, f64::max), band.end..band.start);
    let (axis, ticks, limit) = match readings {
        Readings::Requests { marks, has_lanes: true, .. } => {
            draw_lanes(sheet, marks, time, band.start, lane_height(peers));
            return band.end;
        }
        Readings::Requests { marks, counts, .. } => {
            // Without requests that are fine, the counts stand on the bottom like any other bars.
            let is_upright =
                matches!(readings, Readings::Requests { words, .. } if words[0].is_empty());
            let base = if is_upright { band.end } else { band.start.midpoint(band.end) };
            sheet.background.push(rule(base));
            draw_counts(
                sheet,
                counts,
                time,
                base,
                (base - band.start) / max.max(f64::MIN_POSITIVE),
                is_upright,
            );
            draw_marks(sheet, marks, time, base);
            return band.end;
        }
        Readings::Level { unit, lines, is_stepped, limit } => {
            let axis = Axis::without_ticks(if *is_stepped { max } else { max * 1.05 });
            for line in lines {
                let points =
                    line.iter().map(|(at, value)| (time.x(*at), axis.position(*value, &upwards)));
                draw_level(sheet, points.collect(), *is_stepped);
            }
            let ticks = limit.iter().map(|limit| limit.value).chain([0.0, max]);
            (axis, ticks.map(|value| (value, rough_value(value, *unit))).collect(), limit)
        }
        Readings::Latency { marks, limit } => {
            let axis = Axis::log(values.into_iter(), Unit::Seconds);
            draw_latencies(sheet, marks, time, |took| axis.position(took, &upwards));
            let ticks =
                limit.iter().map(|limit| (limit.value, rough_value(limit.value, Unit::Seconds)));
            let ticks: Vec<_> = ticks.chain(axis.ticks(4)).collect();
            (axis, ticks, limit)
        }
    };
    let mut labelled = Vec::<f64>::new();
    for (value, text) in ticks {
        let y = axis.position(value, &upwards);
        if labelled.iter().all(|other| (other - y).abs() >= 14.0) {
            labelled.push(y);
            sheet.background.push(rule(y));
            let inside = y.clamp(band.start + 4.0, band.end - 3.0);
            sheet.text((time.pixels.start - 6.0, inside), Span::plain(&text, MUTED), HPos::Right);
        }
    }
    let Some(limit) = limit else { return band.end };
    limit.draw(sheet, &(time.x(0.0)..time.x(length)), axis.position(limit.value, &upwards), band)
}

/// Returns what the vertical axis must cover.
fn values(readings: &Readings) -> Vec<f64> {
    let with = |limit: &Option<Limit>| limit.as_ref().map(|limit| limit.value);
    match readings {
        Readings::Level { lines, limit, .. } => {
            lines.iter().flatten().map(|point| point.1).chain(with(limit)).collect()
        }
        Readings::Latency { marks, limit } => {
            marks.iter().flat_map(|mark| [mark.took, mark.longest]).chain(with(limit)).collect()
        }
        Readings::Requests { counts, .. } => {
            counts.iter().map(|count| rate(count, count.fine.max(count.harmed))).collect()
        }
    }
}

/// Steps have intervals of different lengths, so the height of a bar is a rate.
fn rate(interval: &Count, count: u64) -> f64 {
    count as f64 / (interval.to - interval.from).max(1e-9)
}

fn draw_counts(
    sheet: &mut Sheet,
    counts: &[Count],
    time: &TimeAxis,
    base: f64,
    scale: f64,
    is_upright: bool,
) {
    for is_harm in [false, true] {
        for interval in counts {
            let count = if is_harm { interval.harmed } else { interval.fine };
            let (from, to) = (time.x(interval.from), time.x(interval.to));
            let height = (rate(interval, count) * scale).max(2.0);
            let end = if is_harm && !is_upright { base + height } else { base - height };
            let width = if to - from > 4.0 { to - from - 1.0 } else { (to - from).max(1.0) };
            if count > 0 {
                let x = from.midpoint(to);
                sheet.line(vec![(x, base), (x, end)], if is_harm { BAD } else { FIRST }, width);
            }
        }
    }
}

fn draw_marks(sheet: &mut Sheet, marks: &[Request], time: &TimeAxis, base: f64) {
    let of = |is_harm| {
        marks.iter().filter(move |mark| mark.is_harm == is_harm).map(|mark| time.x(mark.at))
    };
    of(false).for_each(|x| sheet.line(vec![(x, base), (x, base - 12.0)], FIRST, 1.5));
    of(true).for_each(|x| sheet.cross((x, base + 7.0), BAD, 3.0));
}

fn draw_lanes(sheet: &mut Sheet, marks: &[Request], time: &TimeAxis, top: f64, height: f64) {
    for (is_harm, paint, share) in [(true, BAD, 0.35), (false, FIRST, 0.8)] {
        for mark in marks.iter().filter(|mark| mark.is_harm == is_harm) {
            let y = top + (f64::from(mark.lane) + 0.5) * height;
            // The gap separates the requests of one client.
            let (from, to) = (time.x(mark.at), time.x(mark.at + mark.took) - 1.0);
            sheet.line(
                vec![(from, y), (to.max(from + 0.75), y)],
                paint,
                (height * share).max(0.75),
            );
        }
    }
}

fn draw_level(sheet: &mut Sheet, points: Vec<(f64, f64)>, is_stepped: bool) {
    if is_stepped {
        let corners = points.windows(2).flat_map(|pair| [pair[0], (pair[1].0, pair[0].1)]);
        let mut corners: Vec<_> = corners.chain(points.last().copied()).collect();
        corners.dedup();
        return sheet.line(corners, INK, 2.0);
    }
    if points.len() <= MAX_DOTS {
        points.iter().for_each(|at| sheet.dot(*at, INK, 2.0));
    }
    sheet.line(points, INK, 1.5);
}

fn draw_latencies(sheet: &mut Sheet, marks: &[Request], time: &TimeAxis, y: impl Fn(f64) -> f64) {
    let at = |mark: &Request| (time.x(mark.at), y(mark.took));
    for mark in marks.iter().filter(|mark| mark.longest > mark.took) {
        sheet.line(vec![at(mark), (time.x(mark.at), y(mark.longest))], FIRST.mix(0.35), 1.0);
    }
    marks.iter().filter(|mark| !mark.is_harm).for_each(|mark| sheet.dot(at(mark), FIRST, 1.75));
    marks.iter().filter(|mark| mark.is_harm).for_each(|mark| sheet.cross(at(mark), BAD, 2.5));
}
