//! Tests the SVG of charts: ticks, marks, tooltips and faults, on the page and as files.

use kab_report::plot::{self, Bar, Dot, FaultWindow};
use kab_verdict::Nanos;
use kab_verdict::interval::Range;
use kab_verdict::number::Unit;
use kab_verdict::server::{Line, OverTime, StepSpan};

/// The content of each element `tag`.
fn texts<'a>(svg: &'a str, tag: &str) -> Vec<&'a str> {
    let end = format!("</{tag}>");
    svg.match_indices(&end).map(|(at, _)| svg[..at].rsplit('>').next().unwrap()).collect()
}

/// Counts the separate lines in the first series colour.
fn strokes(svg: &str) -> usize {
    svg.lines()
        .filter(|line| line.contains("stroke=\"var(--s1)"))
        .flat_map(|line| line.split(" d=\"").skip(1))
        .flat_map(|rest| rest.split('"').next().unwrap().matches('m'))
        .count()
}

#[test]
fn ticks_are_round_and_have_units() {
    for (unit, values, ticks) in [
        (Unit::Seconds, [0.003, 0.07], "2 ms|5 ms|10 ms|20 ms|50 ms|100 ms"),
        (Unit::Seconds, [0.0003, 7.0], "1 ms|10 ms|100 ms|1 s|10 s"),
        (Unit::Seconds, [0.0, 0.0], "1 µs|2 µs"),
        (Unit::Number, [1.0, 3000.0], "0|1,000|2,000|3,000"),
        (Unit::Number, [-10.0, 20.0], "-10|0|10|20"),
        (Unit::Number, [f64::NAN, f64::INFINITY], "0|0.5|1"),
        (Unit::Bytes, [0.0, 3e6], "0|1|2|3"),
    ] {
        let line = Line { name: "a".into(), points: values.map(|value| (Nanos(0), value)).into() };
        let svg = plot::lines(&OverTime::default(), &[line], unit, "y", &[]).wide.content;
        assert!(texts(&svg, "text").join("|").starts_with(&format!("{ticks}|0 s")), "{svg}");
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
fn a_file_has_both_themes_a_wrapped_title_and_escaped_texts() {
    let bars = plot::bars(&[Bar { name: "<b x=\"\0&".into(), value: 1.0, text: "1 kB".into() }]);
    let svg = plot::file(&"word ".repeat(16), ["", "note"], &[], &bars.file.unwrap());
    assert_eq!(texts(&svg, "text")[2..], ["note", "1 kB", "&lt;b x=&quot; &amp;"]);
    assert_eq!(svg.matches("--s1: light-dark(").count(), 1);
    for used in svg.split("var(").skip(1) {
        let name = used.split(')').next().unwrap();
        assert!(svg.contains(&format!("{name}: light-dark(#")), "{name} in {svg}");
    }
    assert!(!svg.contains("--p7"), "{svg}");
    assert!(svg.contains("color-scheme: light dark"), "{svg}");
    assert!(!svg.contains("body"), "{svg}");
}

#[test]
fn markdown_shows_the_files_beside_it_and_curves_only_of_a_threshold_search() {
    let dir = crate::files::copy_fixture("version-2/watch-fan-out");
    // The run has too few events for a p99.
    let path = dir.path().join("scenario.yaml");
    let scenario = std::fs::read_to_string(&path).unwrap();
    let picture = "  picture: { shows: s, curve: { x: x, y: y, over: watchers } }\n  steps:";
    let scenario = scenario
        .replace("value: watch.lag.p99", "value: watch.lag.max")
        .replace("  steps:", picture);
    std::fs::write(path, scenario).unwrap();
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
