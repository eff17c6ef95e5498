//! Tests the HTML, Markdown and JSON reports of synthetic runs, including failed and empty runs.

use kab_evidence::oplog::{OpKind, Outcome};
use kab_evidence::record::{RunState, StepRecord};
use kab_evidence::results::WaitResults;

use crate::files::{read, read_json, render_saved, report};
use crate::support::*;

/// Returns a run of five writes: one is rejected, one is never delivered, and one is delivered twice.
fn small() -> Synthetic {
    let mut run = Synthetic::flawless(4);
    run.write(PLAIN, Outcome::Failed);
    run.schedule(5);
    run.lose(op(1));
    run.deliver(op(2), 0, Some("1002"), at(1_000_000_000));
    run
}

#[test]
fn markdown_of_a_small_run() {
    let (_dir, rendered) = render_saved(|dir| small().save(dir));
    insta::assert_snapshot!(read(&rendered.markdown));
}

#[test]
fn json_of_a_small_run() {
    let (_dir, rendered) = render_saved(|dir| small().save(dir));
    let version = format!("\"renderedBy\": \"{}\"", env!("CARGO_PKG_VERSION"));
    insta::assert_snapshot!(read(&rendered.json).replace(&version, "\"renderedBy\": \"VERSION\""));
}

#[test]
fn kinds_of_operations_have_rows_of_their_own_if_there_are_several() {
    const CAPTION: &str = "By kind of operation";
    let mut run = Synthetic::flawless(200);
    let (_dir, rendered) = render_saved(|dir| run.save(dir));
    for path in [&rendered.markdown, &rendered.html] {
        let page = read(path);
        assert!(!page.contains(CAPTION) && !page.contains("mix several kinds"));
    }
    assert!(!read(&rendered.json).contains("\"kinds\""));

    run.ops.iter_mut().step_by(2).for_each(|op| op.kind = OpKind::List);
    run.ops[2].outcome = Outcome::Failed;
    let (_dir, rendered) = render_saved(|dir| run.save(dir));
    for path in [&rendered.markdown, &rendered.html] {
        let page = read(path);
        for expected in
            [CAPTION, "mix several kinds", "99 acknowledged, 1 failed", "create: service time"]
        {
            assert!(page.contains(expected), "{expected}");
        }
        assert!(page.contains("list: response time, acknowledged only"));
        assert!(!page.contains("create: response time, acknowledged only"));
    }
    let json = read_json(&rendered.json);
    let kinds = &json["measurements"][0]["steps"][0]["kinds"];
    let named: Vec<_> = kinds.as_array().unwrap().iter().map(|one| &one["kind"]).collect();
    assert_eq!(named, ["create", "list"]);
    assert_eq!(kinds[1]["ops"]["failed"], 1);
}

#[test]
fn the_page_is_self_contained_and_accessible() {
    let (_dir, rendered) = render_saved(|dir| Synthetic::flawless(200).save(dir));
    let page = read(&rendered.html);
    let without_own_links = page.replace("href=\"#", "");
    for outside in ["http://", "https://", "src=", "href=", "url(", "@import", "<script", "<link"] {
        assert!(!without_own_links.contains(outside), "{outside}");
    }
    assert!(page.contains("default-src 'none'"));
    // Accessibility: the page declares its language, and each chart has alternative text and a caption.
    assert!(page.contains("<html lang=\"en\">"));
    let count = |what: &str| page.matches(what).count();
    assert_eq!(count("<svg"), count("role=\"img\" aria-label=\""));
    assert_eq!(count("<svg"), count("<desc>"));
    assert_eq!(count("<figure>"), count("<figcaption>"));
    assert_eq!(count("<figure>"), 6);
}

#[test]
fn server_metrics_appear_only_if_they_were_scraped() {
    let mut run = Synthetic::flawless(200);
    let (_dir, rendered) = render_saved(|dir| run.save(dir));
    assert!(!read(&rendered.html).contains("What the servers did"));

    run.series = servers::healthy();
    let (_dir, rendered) = render_saved(|dir| run.save(dir));
    let page = read(&rendered.html);
    for expected in
        ["What the servers did", "CPU cores used", "etcd&#39;s database", "2.00 ms to 4.00 ms"]
    {
        assert!(page.contains(expected), "{expected}");
    }
    assert!(!page.contains("did not respond") && !page.contains("NaN"));
    assert!(read(&rendered.markdown).contains("| etcd WAL fsync, p99 | 2.00 ms to 4.00 ms |"));

    run.series = servers::silent_from(servers::API, 31.0);
    let (_dir, rendered) = render_saved(|dir| run.save(dir));
    let page = read(&rendered.html);
    assert!(page.contains("a server did not respond"));
    let markdown = read(&rendered.markdown);
    assert!(!markdown.contains("API server: CPU time |"), "{markdown}");
    assert!(markdown.contains("etcd: CPU time |"));
}

#[test]
fn validity_problems_are_shown() {
    let mut run = small();
    run.died("webhook", 5);
    let (_dir, rendered) = render_saved(|dir| run.save(dir));
    for file in [&rendered.html, &rendered.markdown] {
        let text = read(file);
        for expected in [
            "measurements are not valid",
            "Process webhook exited unexpectedly: signal 9.",
            "No verdict was reached",
            "not decided",
        ] {
            assert!(text.contains(expected), "{expected} is not in {}", file.display());
        }
    }
    // A flawless run shows none of these warnings.
    let (_dir, rendered) = render_saved(|dir| Synthetic::flawless(200).save(dir));
    let page = read(&rendered.html);
    assert!(page.contains("No problem was found by 3 claims."));
    assert!(!page.contains("measurements are not valid") && !page.contains("class=\"bad\""));
}

#[test]
fn a_failed_run_gives_its_reason_once_and_does_not_suggest_resuming() {
    let mut run = small();
    run.record.state = RunState::Failed { reason: "step write: no such resource".into() };
    run.died("webhook", 5);
    let (_dir, rendered) = render_saved(|dir| run.save(dir));
    let printed = rendered.verdicts + &rendered.evaluation.notes.concat();
    for text in [printed, read(&rendered.markdown)] {
        assert!(!text.contains("kab resume"), "{text}");
        let (_, claims) = text.split_once("not decided").unwrap();
        // The table of conditions has the run's state.
        let claims = claims.split("## Conditions").next().unwrap();
        assert!(!claims.contains("no such resource"), "{text}");
        assert!(text.contains("no such resource") && text.contains("signal 9"), "{text}");
    }
}

#[test]
fn only_a_step_that_waits_for_something_can_miss_it() {
    let has_row = |until: &str| {
        let mut run = small();
        let results = WaitResults { missing: 0, until: until.into() };
        let steps = &mut run.record.cells[0].steps;
        let lull = StepRecord { name: "lull".into(), verb: "wait".into(), ..steps[0].clone() };
        steps.push(StepRecord { results: results.into(), ..lull });
        let (_dir, rendered) = render_saved(|dir| run.save(dir));
        read(&rendered.markdown).contains("| lull | missing | 0 |")
    };
    assert!(has_row("delivered") && !has_row("elapsed"));
}

#[test]
fn a_run_without_evidence_has_a_report_that_says_so() {
    let mut run = Synthetic::new(1);
    run.record.cells.clear();
    run.record.ended = None;
    run.record.conditions = Default::default();
    run.record.state = RunState::Interrupted;
    let (_dir, rendered) = render_saved(|dir| run.save(dir));
    for file in [&rendered.html, &rendered.markdown] {
        let text = read(file);
        assert!(text.contains("No claim was evaluated. The run was interrupted."), "{text}");
        assert!(text.contains("no matrix cell was started"));
        assert!(!text.contains("0 ms") && !text.contains("NaN") && !text.contains("inf"), "{text}");
    }
    assert!(read(&rendered.html).contains("No measurements: no step with a load was started."));
}

#[test]
fn a_cell_without_operations_shows_no_numbers() {
    let mut run = Synthetic::new(1);
    run.step_mut("write").ended = None;
    let (_dir, rendered) = render_saved(|dir| run.save(dir));
    let page = read(&rendered.html);
    assert!(page.contains("Step write did not end."));
    assert!(page.contains("The operation log has no operations."));
    assert!(!page.contains("NaN") && !page.contains("<svg"));
}

#[test]
fn a_run_is_rendered_again_from_its_folder_alone() {
    let mut run = Synthetic::flawless(200);
    run.scenario = SCENARIO.into();
    run.record.scenario.set.clear();
    run.record.scenario.sha256 =
        kab_scenario::load_text("x", SCENARIO.into(), None, &[]).unwrap().sha256;
    let dir = tempfile::tempdir().unwrap();
    let folder = run.save(dir.path());
    let record = read(&folder.record_path());
    let first = report(&folder).unwrap();
    let page = read(&first.html);
    assert!(page.contains("Every acknowledged write is delivered."));
    // Rendering is repeatable, and does not change the record.
    assert_eq!(report(&folder).unwrap(), first);
    assert_eq!(read(&first.html), page);
    assert_eq!(read(&folder.record_path()), record);
}

#[test]
fn a_successful_read_is_not_called_applied() {
    let dir = crate::files::copy_fixture("cfd0910/suite/steps");
    let folder = kab_evidence::folder::RunFolder::open(dir.path()).unwrap();
    let text = read(&report(&folder).unwrap().markdown);
    assert!(text.contains("| 200 (succeeded) |") && !text.contains("200, applied"), "{text}");
}

/// Returns the warnings at the start of the summary in the terminal, of the Markdown report and of the page.
fn warnings(run: &Synthetic) -> [String; 3] {
    let dir = tempfile::tempdir().unwrap();
    let rendered = report(&run.save(dir.path())).unwrap();
    let markdown = read(&rendered.markdown);
    let html = read(&rendered.html);
    let below_head = html.split_once("</header>").unwrap().1;
    [
        rendered.verdicts.lines().take(2).collect(),
        markdown
            .split_once("\n## ")
            .unwrap()
            .0
            .lines()
            .filter(|line| line.starts_with("> - "))
            .collect(),
        below_head.split_once("<dl").unwrap().0.to_owned(),
    ]
}

#[test]
fn the_head_has_the_verdict_and_the_workload_but_no_warning() {
    let mut run = Synthetic::flawless(5);
    run.add_scenario();
    run.record.scenario.question = "Five clients write 1.5 kB each. Is it delivered?".into();
    run.record.scenario.set = vec!["steps.write.load.duration=3s".into()];
    let dir = tempfile::tempdir().unwrap();
    let rendered = report(&run.save(dir.path())).unwrap();
    assert_eq!(read(&rendered.markdown).lines().nth(4), Some("Five clients write 1.5 kB each."));
    let html = read(&rendered.html);
    let head = html.split_once("</header>").unwrap().0;
    assert!(
        head.contains(">Five clients write 1.5 kB each.</p>") && !head.contains("--set"),
        "{head}"
    );
}

#[test]
fn a_change_of_the_test_is_named_below_the_verdict() {
    let mut run = Synthetic::flawless(5);
    run.add_scenario();
    for (set, is_named) in
        [("steps.write.load.duration=3s", true), ("cluster.provider=kind", false)]
    {
        run.record.scenario.set = vec![set.into()];
        for head in warnings(&run) {
            assert_eq!(
                [head.contains(set), head.contains("replaced defaults")],
                [is_named; 2],
                "{head}"
            );
        }
    }
}

#[test]
fn invalid_requests_that_no_claim_counts_are_named_below_the_verdict() {
    let mut run = small();
    run.add_scenario();
    for (class, is_named) in [("http-409", false), ("http-422", true)] {
        run.ops[4].class = class.into();
        for head in warnings(&run) {
            assert_eq!(head.contains("rejected 1 of the requests"), is_named, "{head}");
        }
    }
    let counting = evaluated(&run, &[claim("write.ops.failed == 0", "write.ops.failed > 0")]);
    assert!(kab_report::page::Page::of(&counting).reservations.is_empty());
}

#[test]
fn rejected_increments_are_named_below_the_verdict() {
    for refused in [0, 3] {
        let mut evaluation =
            evaluated(&Synthetic::flawless(20), &[claim("write.ops.ok > 0", "write.ops.ok == 0")]);
        evaluation.record.scenario.set.clear();
        let step = evaluation.record.cells[0].steps.last_mut().unwrap();
        step.verb = "contend".into();
        let results = serde_json::json!({ "acknowledged": 9, "conflicts": 5, "indeterminate": 0, "refused": refused, "with": {} });
        step.results = serde_json::from_value(results).unwrap();
        let reservations = kab_report::page::Page::of(&evaluation).reservations;
        assert_eq!(reservations.is_empty(), refused == 0);
    }
}
