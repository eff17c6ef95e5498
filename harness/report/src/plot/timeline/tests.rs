//! Checks where the shapes of a timeline are. The axis has 10 s on 300 pixels.

use super::*;
use crate::plot::{FIRST, Paint};

const WIDTH: u32 = 335;

fn x(seconds: f64) -> f64 {
    12.0 + 30.0 * seconds
}

fn sheet(readings: Readings, periods: Vec<NamedPeriod>) -> Sheet {
    let rows = vec![Row { label: "row".into(), readings }];
    Timeline { panels: vec![Panel { length: 10.0, periods, rows, ..Panel::default() }] }
        .layout(WIDTH)
        .0
}

fn requests(marks: Vec<Request>, counts: Vec<Count>, has_lanes: bool) -> Readings {
    Readings::Requests { marks, counts, has_lanes, words: ["stored".into(), "rejected".into()] }
}

fn mark(at: f64, is_harm: bool) -> Request {
    Request { at, took: 1.0, longest: 1.0, count: 1, is_harm, ..Request::default() }
}

fn lines(sheet: &Sheet, of: Paint) -> Vec<Vec<(f64, f64)>> {
    let lines = sheet.shapes.iter().filter_map(|shape| match shape {
        Shape::Line(points, paint, _) if *paint == of => Some(points.clone()),
        _ => None,
    });
    lines.collect()
}

fn texts(sheet: &Sheet) -> Vec<(Range<f64>, f64, &str)> {
    let texts = sheet.shapes.iter().filter_map(|shape| match shape {
        Shape::Text((x, y), span, alignment) => {
            let left = x - span.width() * alignment;
            Some((left..left + span.width(), *y, span.text.as_str()))
        }
        _ => None,
    });
    texts.collect()
}

#[test]
fn marks_and_shades_are_at_their_times() {
    let fault = NamedPeriod { label: "down".into(), times: vec![(4.0, 6.0)], is_fault: true };
    let marks = vec![mark(1.0, false), Request { count: 7, ..mark(5.0, true) }];
    let sheet = sheet(requests(marks, Vec::new(), false), vec![fault]);
    assert_eq!(lines(&sheet, FIRST)[0][0].0, x(1.0));
    let middles: Vec<_> =
        lines(&sheet, BAD).iter().map(|line| line[0].0.midpoint(line[1].0)).collect();
    assert_eq!(middles, [x(5.0); 3], "the bar of the fault, and both lines of the cross");
    assert!(
        matches!(sheet.background[0], Shape::Area([(from, _), (to, _)], _) if [from, to] == [x(4.0), x(6.0)])
    );
    let texts: Vec<_> = texts(&sheet).into_iter().map(|text| text.2).collect();
    assert_eq!(texts[..4], ["down", "row", "| 1 stored", "× 7 rejected"]);
}

#[test]
fn bars_are_rates_and_failures_point_down() {
    let counts = vec![
        Count { from: 0.0, to: 1.0, fine: 10, ..Count::default() },
        Count { from: 4.0, to: 6.0, harmed: 10, ..Count::default() },
    ];
    let sheet = sheet(requests(Vec::new(), counts, false), Vec::new());
    let bar = |paint| {
        lines(&sheet, paint)
            .iter()
            .map(|line| (line[0].0, line[1].1 - line[0].1))
            .collect::<Vec<_>>()
    };
    assert_eq!([bar(FIRST), bar(BAD)], [[(x(0.5), -22.0)], [(x(5.0), 11.0)]]);
}

#[test]
fn a_request_in_a_lane_reaches_from_its_start_to_its_end() {
    let sheet = sheet(
        requests(vec![mark(2.0, false), Request { lane: 3, ..mark(2.0, true) }], Vec::new(), true),
        Vec::new(),
    );
    let (fine, harmed) = (&lines(&sheet, FIRST)[0], &lines(&sheet, BAD)[0]);
    assert_eq!((fine[0].0, fine[1].0, harmed[0].1 - fine[0].1), (x(2.0), x(3.0) - 1.0, 15.0));
}

#[test]
fn crowded_labels_are_neither_cut_nor_overlap() {
    let period = |n: u32| NamedPeriod {
        label: "a fault with a long name ".repeat(n as usize % 3 + 1),
        times: vec![(f64::from(n), 10.0)],
        is_fault: true,
    };
    let limit = Some(Limit { value: 1.0, text: "objective".into() });
    let marks = (0..100).map(|n| mark(f64::from(n) / 10.0, n == 3)).collect();
    let sheet = sheet(
        Readings::Latency { marks, counts: Vec::new(), totals: Totals::default(), limit },
        (5..10).map(period).collect(),
    );
    let texts = texts(&sheet);
    assert!(texts.iter().any(|text| text.2.contains("objective")));
    for (index, (xs, y, text)) in texts.iter().enumerate() {
        assert!(xs.start >= 0.0 && xs.end <= f64::from(WIDTH), "{text}");
        let is_apart = |(other, at, _): &(Range<f64>, f64, &str)| {
            (at - y).abs() >= 11.0 || other.end <= xs.start || xs.end <= other.start
        };
        assert!(texts[..index].iter().all(is_apart), "{text}");
    }
}
