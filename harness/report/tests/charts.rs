//! Tests the SVG of charts: ticks, marks, tooltips and faults, on the page and as files.

use kab_report::plot::{self, Bar, Curves, Dot, FaultWindow, Point};
use kab_verdict::Nanos;
use kab_verdict::interval::Range;
use kab_verdict::number::{Number, Unit};
use kab_verdict::server::{Line, OverTime, StepSpan};
use kab_verdict::tone::Tone;

/// The content of each element `tag`.
fn texts<'a>(svg: &'a str, tag: &str) -> Vec<&'a str> {
    let end = format!("</{tag}>");
    svg.match_indices(&end).map(|(at, _)| svg[..at].rsplit('>').next().unwrap()).collect()
}

/// Counts the separate lines in the first series colour.
fn strokes(svg: &str) -> usize {
    svg.lines()
        .filter(|line| line.contains("stroke=\"var(--s1)"))
        .flat_map(|line| line.matches('M'))
        .count()
}

fn curve(unit: Unit, values: &[f64]) -> Curves {
    let points = values.iter().map(|&value| Some(Point { value, tone: None })).collect();
    let (values, lines) = (vec!["x".into(); values.len()], vec![("a".into(), points)]);
    Curves { over: "n".into(), values, what: "y".into(), unit, limit: None, lines }
}

#[test]
fn ticks_are_round_and_have_units() {
    for (unit, values, ticks) in [
        (Unit::Seconds, [0.003, 0.07], "2 ms|5 ms|10 ms|20 ms|50 ms|100 ms|y"),
        (Unit::Seconds, [0.0003, 7.0], "1 ms|10 ms|100 ms|1 s|10 s|y"),
        (Unit::Seconds, [0.0, 0.0], "1 µs|2 µs|y"),
        (Unit::Number, [1.0, 3000.0], "0|1,000|2,000|3,000|y"),
        (Unit::Number, [-10.0, 20.0], "-10|0|10|20|y"),
        (Unit::Number, [f64::NAN, f64::INFINITY], "0|0.5|1|y"),
        (Unit::Bytes, [0.0, 3e6], "0|1|2|3|y, MiB"),
    ] {
        let svg = curve(unit, &values).plot().wide.content;
        let mut labels = texts(&svg, "text");
        labels.retain(|label| !["x", "n"].contains(label));
        assert_eq!(labels.join("|"), ticks);
    }
}

#[test]
fn only_measured_points_have_a_mark_and_a_hover_value() {
    let point = |value, tone| Some(Point { value, tone: Some(tone) });
    let mut curves = curve(Unit::Seconds, &[2.0; 3]);
    curves.lines.push(("b".into(), vec![point(1.0, Tone::Good), None, point(3.0, Tone::Bad)]));
    curves.limit = Some(Number { text: "1 s".into(), value: Some(1.0), ..Number::default() });
    for svg in [curves.plot().wide.content, curves.small().content] {
        assert_eq!(texts(&svg, "title")[3..], ["b, n x: 1.00 s", "b, n x: 3.00 s"]);
        assert_eq!(svg.matches("<circle").count(), 4);
        assert_eq!(svg.matches("<polygon fill=\"var(--bad)\"").count(), 1);
        assert!(texts(&svg, "text").ends_with(&["limit: 1 s", "a", "b"]), "{svg}");
    }
}

#[test]
fn a_chart_over_time_shows_faults_gaps_and_the_step_names_that_fit() {
    let at = |seconds: i64| Nanos(seconds * 1_000_000_000);
    let step =
        |name: &str, from, to| StepSpan { name: name.into(), from: at(from), to: Some(at(to)) };
    let steps = vec![step("write", 0, 99), step("short", 99, 100)];
    let points = [0, 2, 4, 6, 60, 62, 64].map(|s| (at(s), 1.0)).to_vec();
    let faults = [("paused", Some(at(50))), ("killed", None)].map(|(name, to)| FaultWindow {
        name: name.into(),
        from: at(7),
        to,
    });
    let (cell, line) =
        (OverTime { steps, ..OverTime::default() }, Line { name: "etcd".into(), points });
    let svg = plot::lines(&cell, &[line], Unit::Number, "cores", &faults).wide.content;
    assert!(svg.contains("write") && !svg.contains("short"), "{svg}");
    assert!(
        svg.contains("paused</title></rect>") && svg.contains("killed</title></path>"),
        "{svg}"
    );
    assert_eq!(strokes(&svg), 2);
}

#[test]
fn a_dot_has_an_interval_only_if_one_is_known() {
    for (range, lines) in [(None, 0), (Some(Range { low: Nanos(4_000), high: Nanos(7_000) }), 3)] {
        let plot = plot::dots(&["naive"], &[Dot { row: 0, series: 0, value: Nanos(5_000), range }]);
        assert_eq!(strokes(&plot.wide.content), lines);
    }
}

#[test]
fn a_bar_shows_its_number_and_whether_it_is_good() {
    let number = Number { text: "12".into(), value: Some(12.0), ..Number::default() };
    let bars =
        [Tone::Bad, Tone::Good].map(|tone| Bar { name: "a".into(), number: number.clone(), tone });
    assert_eq!(texts(&plot::small_bars(&bars, None).content, "text"), ["a", "✗ 12", "a", "✓ 12"]);
}

#[test]
fn a_file_has_both_themes_a_wrapped_title_and_escaped_texts() {
    let svg = plot::bar_file(&"word ".repeat(16), &[("<b x=\"\0&".into(), 1.0, "1 kB".into())]);
    assert_eq!(texts(&svg, "text")[1..], ["word", "&lt;b x=&quot; &amp;", "1 kB"]);
    assert_eq!(svg.matches("--s1:").count(), 2);
    assert!(!svg.contains("body"), "{svg}");
    assert_eq!(texts(&plot::bar_file("empty", &[]), "text"), ["empty"]);
}

#[test]
fn markdown_shows_the_files_beside_it_and_curves_only_of_a_threshold_search() {
    let dir = crate::files::copy_fixture("version-2/watch-fan-out");
    // The run has too few events for a p99, and a finding without a number has no chart.
    let path = dir.path().join("scenario.yaml");
    let scenario = std::fs::read_to_string(&path).unwrap();
    std::fs::write(path, scenario.replace("value: watch.lag.p99", "value: watch.lag.max")).unwrap();
    let folder = kab_evidence::folder::RunFolder::open(dir.path()).unwrap();
    let mut evaluation = kab_verdict::evaluate(&folder).unwrap();
    let threshold = r#"{"axis":"a","what":"w","system":"bare","others":{},"objective":"o"}"#;
    for searched in [false, true] {
        if searched {
            evaluation.thresholds.push(serde_json::from_str(threshold).unwrap());
        }
        let rendered = kab_report::render(&folder, evaluation.clone()).unwrap();
        let markdown = std::fs::read_to_string(rendered.markdown).unwrap();
        for (name, expected) in [("finding.svg", true), ("curve-1.svg", searched)] {
            assert_eq!(markdown.contains(&format!("]({name})")), expected, "{name}");
            assert_eq!(dir.path().join(name).exists(), expected, "{name}");
        }
    }
}
