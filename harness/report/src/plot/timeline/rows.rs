//! Draws the readings of one row of a timeline.

use std::ops::Range;

use kab_verdict::number::Unit;
use kab_verdict::value::grouped;
use plotters::style::Color;
use plotters::style::text_anchor::HPos;

use super::{Certainty, Count, Readings, Request, Row, TimeAxis, Totals};
use crate::display::numbers::counted;
use crate::plot::scale::{Axis, rough_value};
use crate::plot::sheet::{Shape, Sheet, Span};
use crate::plot::{BAD, FIRST, GRID, INK, Limit, MUTED, OPEN, Paint};

/// A level with up to this many readings shows each as a dot.
const MAX_DOTS: usize = 80;

/// Returns the numbers beside a row's label. They are also its legend.
pub(super) fn summary(readings: &Readings) -> Vec<Span> {
    match readings {
        Readings::Level { is_stepped: true, .. } => Vec::new(),
        Readings::Level { kills, .. } if !kills.is_empty() => {
            let kills = counted(kills.len() as u64, "kill");
            vec![Span::bold(&format!("× out of memory: {kills}"), BAD)]
        }
        Readings::Level { unit, lines, .. } => {
            let max = lines.iter().flatten().map(|point| point.1).fold(0.0, f64::max);
            // No upper bound, because the line of a long run leaves out readings.
            vec![Span::plain(&format!("highest point: {}", rough_value(max, *unit)), MUTED)]
        }
        Readings::Requests { marks, counts, has_lanes, words } => {
            let signs = match (has_lanes, counts.is_empty()) {
                (true, _) => ["▬"; 3],
                (_, true) => ["|", "×", "●"],
                _ if words[0].is_empty() => ["", "▲", ""],
                _ => ["▲", "▼", "▼"],
            };
            let spans = legend(Totals::of(marks, counts), signs, [&words[0], &words[1]]);
            if spans.is_empty() {
                vec![Span::bold(&format!("0 {}", words[1]), FIRST)]
            } else {
                spans
            }
        }
        Readings::Latency { marks, totals, .. } => {
            let longest = marks.iter().map(|mark| mark.longest).fold(0.0, f64::max);
            let longest = format!("slowest: {}", rough_value(longest, Unit::Seconds));
            let others = legend(Totals { fine: 0, ..*totals }, ["", "×", "●"], ["", "failed"]);
            [vec![Span::plain(&longest, MUTED)], others].concat()
        }
    }
}

/// `signs` are those of fine, harmed and other requests, and `words` those of the first two.
fn legend(totals: Totals, signs: [&str; 3], words: [&str; 2]) -> Vec<Span> {
    let all = [
        (totals.fine, signs[0], words[0], FIRST),
        (totals.harmed, signs[1], words[1], BAD),
        (totals.failed_or_unknown, signs[1], "failed or with unknown outcome", BAD),
        (totals.unknown, signs[2], "with unknown outcome", OPEN),
        (totals.dropped, signs[2], "dropped by kab", MUTED),
    ];
    let occurred = all.into_iter().filter(|(count, ..)| *count > 0);
    occurred
        .map(|(count, sign, words, paint)| {
            Span::bold(&format!("{sign} {} {words}", grouped(count)), paint)
        })
        .collect()
}

const fn paint_of(mark: &Request) -> Paint {
    match mark.certainty {
        Certainty::Unknown => OPEN,
        Certainty::Known if !mark.is_harm => FIRST,
        _ => BAD,
    }
}

/// Returns the requests of `interval` that are not fine, from the axis outwards.
const fn others(interval: &Count) -> [(u64, Paint); 3] {
    [(interval.harmed, BAD), (interval.unknown, OPEN), (interval.dropped, MUTED)]
}

/// `all_rows` counts the rows of all panels. The fewer they are, the more room a metric gets.
pub(super) fn height(readings: &Readings, peers: &[&Row], all_rows: usize) -> f64 {
    match readings {
        Readings::Requests { marks, has_lanes: true, .. } => lanes(marks) * lane_height(peers),
        Readings::Requests { marks, .. } if !marks.is_empty() => 28.0,
        Readings::Requests { .. } | Readings::Level { is_stepped: true, .. } => 44.0,
        _ if peers.len() > 2 && all_rows > 3 => 64.0,
        _ if all_rows <= 2 => 128.0,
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
        Readings::Level { unit, lines, is_stepped, limit, kills } => {
            let axis = Axis::without_ticks(if *is_stepped { max } else { max * 1.05 });
            for line in lines {
                let points =
                    line.iter().map(|(at, value)| (time.x(*at), axis.position(*value, &upwards)));
                draw_level(sheet, points.collect(), *is_stepped);
            }
            if let Some(limit) = limit {
                let y = axis.position(limit.value, &upwards);
                kills.iter().for_each(|at| sheet.cross((time.x(*at), y), BAD, 6.0));
            }
            let ticks = limit.iter().map(|limit| limit.value).chain([0.0, max]);
            (axis, ticks.map(|value| (value, rough_value(value, *unit))).collect(), limit)
        }
        Readings::Latency { marks, counts, limit, .. } => {
            let axis = Axis::log(values.into_iter(), Unit::Seconds);
            draw_latencies(sheet, marks, time, |took| axis.position(took, &upwards));
            // A few failures do not move the median of their moment, so the upper edge shows when they occurred.
            for interval in counts {
                for (_, paint) in others(interval).into_iter().rev().filter(|(count, _)| *count > 0)
                {
                    draw_outcome(
                        sheet,
                        (time.x(interval.from.midpoint(interval.to)), band.start),
                        paint,
                    );
                }
            }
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
        Readings::Latency { marks, limit, .. } => {
            marks.iter().flat_map(|mark| [mark.took, mark.longest]).chain(with(limit)).collect()
        }
        Readings::Requests { counts, .. } => counts
            .iter()
            .map(|count| rate(count, count.fine.max(count.harmed + count.unknown + count.dropped)))
            .collect(),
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
    for interval in counts {
        let (from, to) = (time.x(interval.from), time.x(interval.to));
        let width = if to - from > 4.0 { to - from - 1.0 } else { (to - from).max(1.0) };
        let mut bar = |start: f64, count: u64, direction: f64, paint| {
            let (x, end) =
                (from.midpoint(to), start + direction * (rate(interval, count) * scale).max(2.0));
            if count == 0 {
                return start;
            }
            sheet.line(vec![(x, start), (x, end)], paint, width);
            end
        };
        bar(base, interval.fine, -1.0, FIRST);
        let direction = if is_upright { -1.0 } else { 1.0 };
        others(interval)
            .into_iter()
            .fold(base, |start, (count, paint)| bar(start, count, direction, paint));
    }
}

/// Marks a request that is not fine.
fn draw_outcome(sheet: &mut Sheet, at: (f64, f64), paint: Paint) {
    if paint == BAD { sheet.cross(at, BAD, 3.0) } else { sheet.dot(at, paint, 2.75) }
}

fn draw_marks(sheet: &mut Sheet, marks: &[Request], time: &TimeAxis, base: f64) {
    for mark in marks {
        match (time.x(mark.at), paint_of(mark)) {
            (x, paint) if paint == FIRST => {
                sheet.line(vec![(x, base), (x, base - 12.0)], FIRST, 1.5);
            }
            (x, paint) => draw_outcome(sheet, (x, base + 7.0), paint),
        }
    }
}

fn draw_lanes(sheet: &mut Sheet, marks: &[Request], time: &TimeAxis, top: f64, height: f64) {
    for (paint, share) in [(BAD, 0.35), (OPEN, 0.35), (FIRST, 0.8)] {
        for mark in marks.iter().filter(|mark| paint_of(mark) == paint) {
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
    let (fine, others): (Vec<_>, Vec<_>) = marks.iter().partition(|mark| paint_of(mark) == FIRST);
    fine.into_iter().for_each(|mark| sheet.dot(at(mark), FIRST, 1.75));
    others.into_iter().for_each(|mark| draw_outcome(sheet, at(mark), paint_of(mark)));
}
