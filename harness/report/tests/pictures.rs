//! Builds each form of picture from known evidence. The tests in `plot` check where its points are drawn.

use std::fs;

use kab_evidence::attempt::{AttemptRecord, Class};
use kab_evidence::event::{Event, EventKind};
use kab_evidence::oplog::Outcome;
use kab_evidence::record::StepRecord;
use kab_evidence::results::RequestResults;
use kab_report::Rendered;
use kab_report::picture::{Form, Picture};
use kab_report::plot::timeline::{Count, Panel, Readings};
use kab_verdict::tone::Tone;
use sha2::{Digest, Sha256};

use crate::support::{CELL, PLAIN, Parts, Synthetic, at, servers, write_lines};

const SECOND: u64 = 1_000_000_000;

/// 30 writes in the first 3 s, of which those in the second second fail, while the webhook is paused. The step
/// `renew` sends requests at 4 s, 5 s and 6 s, and the second one fails.
fn rendered(picture: &str, with_fault: bool) -> (Rendered, tempfile::TempDir) {
    rendered_with(picture, with_fault, Outcome::Failed, 500)
}

/// The same, with another `outcome` of those writes, and another `status` of that request.
fn rendered_with(
    picture: &str,
    with_fault: bool,
    outcome: Outcome,
    status: u16,
) -> (Rendered, tempfile::TempDir) {
    let mut run = Synthetic::new(0);
    for n in 0..30 {
        run.write_at(n * 100_000, PLAIN, if n / 10 == 1 { outcome } else { Outcome::Ok });
    }
    run.schedule(30);
    run.record.cells[0].steps.push(StepRecord {
        name: "renew".into(),
        verb: "attempt".into(),
        started: at(4 * SECOND),
        ended: Some(at(7 * SECOND)),
        results: RequestResults { attempts: Some(3), ..Default::default() }.into(),
    });
    for (second, fault) in [(1, "stop"), (2, "continue")].into_iter().filter(|_| with_fault) {
        let what = EventKind::Fault { fault: fault.into(), target: "webhook".into(), pid: None };
        run.events.push(Event { at: at(second * SECOND), what });
    }
    let size = |second| servers::sample(second, "kube-apiserver", "resident_bytes", 1e8);
    run.series = [1.0, 1.5, 2.0, 9.0, 9.5].map(size).into();
    add_picture(&mut run, picture);
    let dir = tempfile::tempdir().unwrap();
    let folder = run.save(dir.path());
    write_lines(
        &folder.cell(CELL).attempts_path(),
        &[attempt(4, 200), attempt(5, status), attempt(6, 200)],
    );
    (kab_report::render(&folder, kab_verdict::evaluate(&folder).unwrap()).unwrap(), dir)
}

fn add_picture(run: &mut Synthetic, picture: &str) {
    run.add_scenario();
    run.scenario = run.scenario.replace("  steps:", &format!("{picture}\n  steps:"));
    run.record.scenario.sha256 =
        Sha256::digest(&run.scenario).iter().map(|byte| format!("{byte:02x}")).collect();
}

fn attempt(second: u64, status: u16) -> AttemptRecord {
    AttemptRecord {
        step: "renew".into(),
        via: "apiserver".into(),
        identity: "admin".into(),
        method: "PUT".into(),
        path: "/lease".into(),
        intended: None,
        is_awaited: None,
        sent: at(second * SECOND),
        done: at(second * SECOND + SECOND / 4),
        status: Some(status),
        class: Class::of_status(status),
        bytes_out: 0,
        bytes_in: 0,
        selected: None,
        pointer_in_error: None,
        excerpt: String::new(),
    }
}

fn form(picture: &str) -> Form {
    Picture::of(&rendered(&format!("  picture: {{ shows: s, {picture} }}"), true).0.evaluation)
        .unwrap()
        .form
}

fn panel(timeline: &str) -> Panel {
    let Form::Timeline(mut timeline) = form(&format!("timeline: {{ {timeline} }}")) else {
        panic!()
    };
    timeline.panels.remove(0)
}

#[test]
fn marks_and_shades_count_from_the_start_of_the_panel() {
    let shade = "shade: [{ label: down, steps: [renew], whileFailing: true }]";
    let panel = panel(&format!("during: [renew], {shade}, rows: [{{ requests: [renew] }}]"));
    let Readings::Requests { marks, .. } = &panel.rows[0].readings else { panic!() };
    let marks: Vec<_> = marks.iter().map(|mark| (mark.at, mark.is_harm)).collect();
    assert_eq!(marks, [(0.0, false), (1.0, true), (2.0, false)]);
    assert_eq!((panel.length, &panel.periods[0].times[..]), (3.0, &[(1.0, 1.25)][..]));
}

#[test]
fn the_p99_has_a_point_for_each_interval_with_enough_requests() {
    let mut run = Synthetic::new(0);
    // Intervals of 100 ms, of which the second has a few slow writes, and the third too few writes.
    for n in 0..410 {
        let parts = if (200..210).contains(&n) { Parts { store: 900_000, ..PLAIN } } else { PLAIN };
        run.write_at(n * 500, parts, Outcome::Ok);
    }
    run.schedule(410);
    add_picture(&mut run, "  picture: { shows: s, timeline: { rows: [{ p99: [write] }] } }");
    let dir = tempfile::tempdir().unwrap();
    let evaluation = kab_verdict::evaluate(&run.save(dir.path())).unwrap();
    let Form::Timeline(timeline) = Picture::of(&evaluation).unwrap().form else { panic!() };
    let Readings::Level { lines, .. } = &timeline.panels[0].rows[0].readings else { panic!() };
    let are_slow: Vec<_> = lines.iter().flatten().map(|(_, p99)| *p99 > 0.9).collect();
    assert_eq!(are_slow, [false, true]);
}

#[test]
fn the_failures_of_a_load_are_counted_within_the_fault() {
    let panel = panel("rows: [{ requests: [write] }]");
    let Readings::Requests { counts, .. } = &panel.rows[0].readings else { panic!() };
    let (during, outside): (Vec<_>, Vec<_>) =
        counts.iter().copied().partition(|count: &Count| (0.99..1.99).contains(&count.from));
    assert!(during.len() == 10 && during.iter().all(|count| (count.fine, count.harmed) == (0, 1)));
    assert!(
        outside.len() == 20 && outside.iter().all(|count| (count.fine, count.harmed) == (1, 0))
    );
    assert_eq!(
        (&*panel.periods[0].label, &panel.periods[0].times[..]),
        ("webhook: pause", &[(1.0, 2.0)][..])
    );
}

#[test]
fn missing_readings_are_a_gap_and_a_row_without_any_is_left_out() {
    let panel = panel("rows: [{ level: etcdSize }, { level: apiServerMemory }]");
    let [row] = &panel.rows[..] else { panic!("{panel:?}") };
    let Readings::Level { lines, .. } = &row.readings else { panic!() };
    assert_eq!(lines.iter().map(Vec::len).collect::<Vec<_>>(), [3, 2]);
}

#[test]
fn only_a_run_with_faults_gets_a_timeline_without_asking() {
    let form = |with_fault| {
        Picture::of(&rendered("", with_fault).0.evaluation).map(|picture| picture.form)
    };
    assert!(matches!([form(true), form(false)], [Some(Form::Timeline(_)), None]));
}

#[test]
fn a_curve_has_its_measurements_in_order_and_a_gap_for_a_missing_one() {
    let points = "{ at: 3, value: write.ops.ok }, { at: 1, value: write.ops.failed * 2 }, { at: 2, value: gone.took }";
    let Form::Curve(curve) = form(&format!("curve: {{ x: x, y: y, points: [{points}] }}")) else {
        panic!()
    };
    let points: Vec<_> =
        curve.lines[0].points.iter().map(|point| (point.at, point.value)).collect();
    assert_eq!(points, [(1.0, Some(20.0)), (2.0, None), (3.0, Some(20.0))]);
}

#[test]
fn a_bar_shows_its_share_of_a_total_or_else_of_the_largest_in_its_unit() {
    let rows = "{ label: a, value: write.ops.failed, of: write.ops.sent, harm: above 0 }, \
        { label: b, value: write.ops.failed, harm: above 10 }, { label: c, value: write.ops.ok }, \
        { label: d, value: renew.response.max }, { label: gone, value: gone.took }, \
        { label: e, value: write.ops.dropped, of: write.ops.dropped, harm: above 0 }";
    let Form::Bars(chart) = form(&format!("bars: [{rows}]")) else { panic!() };
    let [group] = &chart.groups[..] else { panic!("{chart:?}") };
    let bars = group.bars.iter().map(|bar| (&*bar.name, &*bar.text, bar.length, bar.tone));
    let expected = [
        ("a", "10 of 30", 1.0 / 3.0, Tone::Bad),
        ("b", "10 of 30", 0.5, Tone::Good),
        ("c", "20 of 30", 1.0, Tone::Neutral),
        ("d", "250 ms", 1.0, Tone::Neutral),
        ("e", "0 of 0", 0.0, Tone::Neutral),
    ];
    assert_eq!(Vec::from_iter(bars), expected);
}

#[test]
fn several_setups_share_a_group_for_each_measurement() {
    let setups = "setups: [{ label: x }, { label: y }, { label: not, in: conventional }]";
    let rows =
        "{ label: a, value: renew.attempts, harm: below 4 }, { label: gone, value: gone.took }";
    let Form::Bars(chart) = form(&format!("{setups}, bars: [{rows}]")) else { panic!() };
    assert_eq!(chart.description(), "a; x: ✗ 3; y: ✗ 3");
}

#[test]
fn a_kill_is_counted_once_and_in_the_row_of_the_memory_if_there_is_one() {
    for (row, is_in_row) in [("level: apiServerMemory", true), ("requests: [renew]", false)] {
        let picture = format!("  picture: {{ shows: s, timeline: {{ rows: [{{ {row} }}] }} }}");
        let mut evaluation = rendered(&picture, false).0.evaluation;
        evaluation.record.cells[0].memory_limit = Some(100_000_000);
        evaluation.record.cells[0].memory_kills = vec![at(2 * SECOND), at(99 * SECOND)];
        let picture = Picture::of(&evaluation).unwrap();
        assert_eq!(picture.description().contains("× out of memory: 1 kill"), is_in_row);
        let drawing = picture.plot().unwrap().wide.content;
        assert_eq!(drawing.matches("out of memory: 1 kill").count(), 1, "{row}");
    }
}

#[test]
fn a_table_says_what_each_step_did_and_whether_that_is_the_harm() {
    let rows = "{ label: a, value: renew, harm: fails }, { label: band }, { label: gone, value: gone }, \
        { label: b, value: write, harm: works }, { label: c, value: write.ops.failed, harm: above 10 }, \
        { label: d, value: renew.status, for: { naive: renew.attempts }, words: { '3': three } }";
    let setups = "setups: [{ label: ran }, { label: not, in: conventional }]";
    let Form::Steps(table) = form(&format!("{setups}, steps: [{rows}]")) else { panic!() };
    let cells = table
        .rows
        .iter()
        .map(|row| row.cells.iter().flatten().map(|cell| (&*cell.text, cell.tone)).next());
    let expected = [
        Some(("1 of 3 fail", Tone::Bad)),
        None,
        Some(("20 of 30 work", Tone::Bad)),
        Some(("10 of 30", Tone::Good)),
        Some(("three", Tone::Neutral)),
    ];
    assert_eq!((cells.collect::<Vec<_>>(), table.columns.len()), (expected.to_vec(), 1));
}

#[test]
fn requests_that_did_not_end_as_awaited_keep_their_cross_but_get_no_tick() {
    let rows = "{ label: a, value: renew, harm: works }, { label: b, value: renew, harm: fails }, \
        { label: c, value: renew.response.max, harm: above 1 }";
    let picture = format!("  picture: {{ shows: s, steps: [{rows}] }}");
    let mut evaluation = rendered_with(&picture, false, Outcome::Ok, 200).0.evaluation;
    let cells = |evaluation: &_| {
        let picture = Picture::of(evaluation).unwrap();
        let cells = picture.table().unwrap().rows.iter().map(|row| row.cells[0].as_ref().unwrap());
        Vec::from_iter(cells.map(|cell| format!("{}{} {}", cell.sign(), cell.text, cell.detail)))
    };
    assert_eq!(cells(&evaluation), ["✗ all 3 work 200", "✓ all 3 work 200", "✓ 250 ms "]);
    evaluation.cells[0].attempts[0].gave_up = 1;
    assert_eq!(
        cells(&evaluation)[..2],
        ["✗ all 3 work 200, kab gave up waiting", "kab gave up waiting 200"]
    );
    evaluation.cells[0].attempts[0].outcomes = [("denied".to_owned(), 3)].into();
    assert_eq!(cells(&evaluation)[2], "✗ none of 3 succeeded ");
}

#[test]
fn labels_from_a_scenario_stay_text() {
    let forms = [
        "timeline: { rows: [{ label: L, requests: [renew], words: [L, L] }], shade: [{ label: L, steps: [renew] }] }",
        "curve: { x: L, y: L, points: [{ at: 1, value: renew.took }, { at: 2, value: renew.took }] }",
        "bars: [{ label: L, value: renew.took }]",
        "steps: [{ label: L }, { label: L, value: renew.status, words: { '200': L } }]",
    ];
    for form in forms {
        let picture = format!(
            "  picture: {{ shows: L, note: L, setups: [{{ label: L, says: L }}], {form} }}"
        );
        let (rendered, _dir) = rendered(&picture.replace('L', r#"'"><xss a="'"#), false);
        let svg = rendered.html.with_file_name("finding.svg");
        for file in [rendered.html, rendered.markdown, svg].iter().filter(|file| file.exists()) {
            let text = fs::read_to_string(file).unwrap();
            assert!(text.contains("xss") && !text.contains("<xss"), "{}", file.display());
        }
    }
}

#[test]
fn an_unknown_outcome_is_not_called_a_failure() {
    let rows = "{ requests: [write] }, { requests: [renew] }, { latency: [write] }";
    let timeline = format!("  picture: {{ shows: s, timeline: {{ rows: [{rows}] }} }}");
    let table = "  picture: { shows: s, steps: [{ label: a, value: write, harm: fails }] }";
    for (outcome, status, words, cell) in [
        (Outcome::Failed, 500, "failed", "10 of 30 fail"),
        (Outcome::Indeterminate, 504, "with unknown outcome", "20 work, 10 with unknown outcome"),
    ] {
        let mut evaluation = rendered_with(&timeline, false, outcome, status).0.evaluation;
        for is_old in [false, true] {
            if is_old {
                let cell = &mut evaluation.cells[0];
                cell.marks
                    .iter_mut()
                    .flat_map(|of| &mut of.marks)
                    .for_each(|mark| mark.unknown = None);
                let timelines = cell.steps.iter_mut().flat_map(|step| &mut step.timeline);
                timelines.flat_map(|of| &mut of.response).for_each(|point| point.outcome = None);
            }
            let picture = Picture::of(&evaluation).unwrap();
            let text = picture.description();
            let counts = [10, 1].map(|count| text.matches(&format!(" {count} {words}")).count());
            assert_eq!((counts, text.contains("failed")), ([2, 1], status == 500), "{text}");
            let Form::Timeline(drawn) = picture.form else { panic!() };
            let Readings::Latency { marks, .. } = &drawn.panels[0].rows[2].readings else {
                panic!()
            };
            assert!(marks.iter().enumerate().all(|(n, mark)| mark.is_harm == (n / 10 == 1)));
        }
        let picture =
            Picture::of(&rendered_with(table, false, outcome, status).0.evaluation).unwrap();
        assert_eq!(picture.table().unwrap().rows[0].cells[0].as_ref().unwrap().text, cell);
    }
}

#[test]
fn a_panel_names_its_cell() {
    let picture = "  picture: { shows: s, setups: [{ label: Kubernetes }], timeline: { rows: [{ requests: [write] }] } }";
    let label = |change: &dyn Fn(&mut kab_evidence::record::RunRecord)| {
        let mut evaluation = rendered(picture, false).0.evaluation;
        evaluation.risk = None;
        change(&mut evaluation.record);
        let Form::Timeline(mut timeline) = Picture::of(&evaluation).unwrap().form else { panic!() };
        timeline.panels.remove(0).label
    };
    assert_eq!(label(&|_| {}), "Kubernetes");
    let with_axis =
        label(&|record| drop(record.cells[0].axes.insert("datastore".into(), "postgres".into())));
    assert_eq!(with_axis, "Kubernetes (kine on PostgreSQL)");
    let with_kine = label(&|record| {
        record.conditions.versions = [("kine".into(), "v1 on NATS 2.15.4".into())].into();
    });
    assert_eq!(with_kine, "Kubernetes (kine on NATS)");
    let with_other_name = label(&|record| {
        record.cells[0].axes.insert("database".into(), "sqlite".into());
        record.conditions.versions = [("kine".into(), "v1 on SQLite or v1 on NATS".into())].into();
    });
    assert_eq!(with_other_name, "Kubernetes (kine on SQLite)");
    let with_three = label(&|record| record.scenario.set.push("cluster.etcd.members=3".into()));
    assert_eq!(with_three, "Kubernetes (3 etcd members)");
}

#[test]
fn restarts_without_events_are_counted() {
    let mut evaluation =
        rendered("  picture: { shows: s, timeline: { rows: [{ requests: [write] }] } }", false)
            .0
            .evaluation;
    evaluation.record.cells[0].steps.extend((10..15).map(|second| StepRecord {
        name: format!("restart{second}"),
        verb: "fault".into(),
        started: at(second * SECOND),
        ended: Some(at(second * SECOND + SECOND * 3 / 4)),
        results: Default::default(),
    }));
    let Form::Timeline(timeline) = Picture::of(&evaluation).unwrap().form else { panic!() };
    assert_eq!(timeline.panels[0].periods[0].label, "5 faults");
}

#[test]
fn a_place_on_a_curve_keeps_its_digits() {
    let points = "{ at: 50, value: write.ops.ok }, { at: 99.9, value: write.ops.failed }";
    let Form::Curve(curve) = form(&format!("curve: {{ x: x, y: y, points: [{points}] }}")) else {
        panic!()
    };
    assert!(curve.description().ends_with("20 at 50, 10 at 99.9"), "{}", curve.description());
}
