//! Draws the pages of stored runs that no new publication replaces, and tests what they must say about these runs.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use kab_report::page::Page;
use kab_report::picture::Picture;
use kab_report::publish::{Publication, RunData};
use kab_scenario::model::System;
use kab_verdict::Evaluation;
use kab_verdict::tone::Tone;

/// The data of two published suites, at commit ba0ff9a8.
pub(crate) const DATA: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/frozen");

/// The folder with the pages of both.
pub(crate) static PAGES: LazyLock<PathBuf> = LazyLock::new(|| {
    let pages = Path::new(env!("CARGO_TARGET_TMPDIR")).join("frozen");
    // The front page links to the first.
    for suite in ["thresholds", "published"] {
        let publication = Publication::read(&Path::new(DATA).join(suite)).unwrap().unwrap();
        publication.write(&pages.join(suite), kab_verdict::reevaluate).unwrap();
    }
    pages
});

fn says(page: &str, text: &str) -> bool {
    fs::read_to_string(PAGES.join(page)).unwrap().contains(text)
}

#[test]
fn each_page_says_that_the_machine_was_too_small_only_where_it_was() {
    let says = |page: &str| says(&format!("published/{page}"), "machine was too small");
    assert!(["results.md", "results.html", "design-writes/report.md"].into_iter().all(says));
    assert!(!says("design-size/report.md"));
}

#[test]
fn the_memory_at_a_limit_includes_the_servers_that_were_killed() {
    assert!(says("thresholds/README.md", "**16** (30 failed)<br>API server memory 4."));
}

#[test]
fn the_register_links_only_the_reports_that_exist_and_each_has_its_warning_sign() {
    for page in ["published/findings.md", "published/risks.html"] {
        assert!(
            says(page, "watch-storm/report.") && !says(page, "revision-growth/report."),
            "{page}"
        );
    }
    assert!(says(
        "published/watch-storm/report.md",
        "critical. **Warning sign:** Alert `TooManyWatchers`"
    ));
    assert!(says(
        "published/no-transactions/report.html",
        "major. <b>Warning sign:</b> No warning."
    ));
}

#[test]
fn a_title_has_its_ratio_only_if_both_systems_ran() {
    let data = RunData::read(&Path::new(DATA).join("published/write-throughput")).unwrap().unwrap();
    let mut evaluation = data.evaluated_by(kab_verdict::reevaluate);
    let risk = evaluation.risk.as_mut().unwrap();
    risk.title = Some("PostgreSQL is {ratio} times as fast".to_owned());
    for (system, rate) in [("hardened", 250.0), ("conventional", 1_900.0)] {
        risk.systems.get_mut(system).unwrap().cells[0].number.as_mut().unwrap().value = Some(rate);
    }
    assert_eq!(Page::of(&evaluation).title(), "PostgreSQL is 8 times as fast");
    let mut bounded = evaluation.clone();
    bounded.risk.as_mut().unwrap().title = Some("at least {ratio} times".to_owned());
    assert_eq!(Page::of(&bounded).title(), "at least 7 times");
    for (system, title) in
        [("conventional", "PostgreSQL is at least 8 times"), ("hardened", "For 6 s, the backend")]
    {
        let mut ended = evaluation.clone();
        for system in ["conventional", system] {
            let finding = ended.risk.as_mut().unwrap().systems.get_mut(system).unwrap();
            finding.cells[0].number.as_mut().unwrap().is_end_of_search = true;
        }
        assert!(Page::of(&ended).title().starts_with(title), "{system}");
    }
    evaluation.risk.as_mut().unwrap().systems.remove("conventional");
    assert!(Page::of(&evaluation).title().starts_with("For 6 s, the backend handles"));
}

fn evaluated(run: &str) -> Evaluation {
    let data = RunData::read(&Path::new(DATA).join("published").join(run)).unwrap().unwrap();
    data.evaluated_by(kab_verdict::reevaluate)
}

/// Returns the Markdown and the HTML of a published run, each split before the section of its claims.
fn head_and_rest(run: &str) -> [(String, String); 2] {
    ["report.md", "report.html"].map(|file| {
        let page = fs::read_to_string(PAGES.join("published").join(run).join(file)).unwrap();
        let (head, rest) = page.split_once("What was tested").unwrap();
        (head.to_owned(), rest.to_owned())
    })
}

#[test]
fn a_comparison_has_no_verdict_unless_the_run_found_a_problem() {
    let badge =
        |evaluation: &Evaluation| Page::of(evaluation).finding.unwrap().badge().1.to_owned();
    let mut evaluation = evaluated("write-throughput");
    evaluation.risk.as_mut().unwrap().title = Some("It is slow".to_owned());
    assert_eq!(badge(&evaluation), "No problem found");
    evaluation.risk.as_mut().unwrap().title = Some("{ratio} times as fast".to_owned());
    assert_eq!(badge(&evaluation), "Comparison");
    let risk = evaluation.risk.as_mut().unwrap();
    risk.systems.values_mut().for_each(|system| system.tone = Tone::Bad);
    risk.systems.values_mut().for_each(|system| system.cells[0].tone = Tone::Bad);
    assert_eq!(badge(&evaluation), "Problem found");
}

#[test]
fn the_original_design_is_named_only_beside_another_or_if_the_user_chose_it() {
    let is_named = |evaluation: &Evaluation| {
        format!("{:?}", Page::of(evaluation).finding).contains("original design")
    };
    let alone = evaluated("watch-fan-out");
    assert!(!is_named(&alone) && is_named(&evaluated("three-backends")));
    let mut chosen = alone.clone();
    chosen.record.scenario.set.push("systems=[naive]".to_owned());
    let mut own_scenario = alone;
    own_scenario.record.scenario.name = "mine".to_owned();
    assert!(is_named(&chosen) && is_named(&own_scenario));
}

#[test]
fn the_answer_to_a_need_follows_the_claims() {
    for (head, rest) in head_and_rest("write-throughput") {
        assert!(!head.contains("If you need") && rest.contains("If you need"));
    }
    assert!(!says("published/cost-of-objects/report.md", "What follows from"));
}

#[test]
fn a_published_head_says_that_settings_changed_and_the_notes_list_them() {
    for (head, rest) in head_and_rest("design-size-replicated") {
        assert!(head.contains("changed some defaults") && !head.contains("members=3"), "{head}");
        assert!(rest.contains("replaced defaults with --set: cluster.etcd.members=3"));
    }
    for (head, _) in head_and_rest("watch-storm") {
        assert!(!head.contains("changed some defaults"));
    }
}

#[test]
fn only_the_report_of_an_outage_with_a_runbook_names_it() {
    for (run, file) in [("watch-storm", "oom-killed.md"), ("etcd-quota-brownout", "etcd-full.md")] {
        for (head, _) in head_and_rest(run) {
            assert!(head.contains("follow the runbook") && head.contains(file), "{run}");
        }
    }
    assert!(!says("published/no-transactions/report.md", "runbook"));
}

#[test]
fn the_rounds_name_their_first_system_only_if_there_are_several() {
    let is_named = |evaluation: &Evaluation| {
        format!("{:?}", Page::of(evaluation).rounds.unwrap().results).contains("first system")
    };
    let mut evaluation = evaluated("three-backends");
    assert!(is_named(&evaluation));
    evaluation.record.cells.iter_mut().for_each(|cell| cell.system = "hardened".to_owned());
    assert!(!is_named(&evaluation));
}

#[test]
fn the_details_of_repeated_runs_are_from_the_round_with_the_most_medians() {
    let data = RunData::read(&Path::new(DATA).join("published/write-throughput")).unwrap().unwrap();
    let single = data.evaluated_by(kab_verdict::reevaluate);
    let mut scenario = kab_scenario::load("write-throughput", &[]).unwrap().scenario;
    scenario.spec.systems = vec![System::Hardened, System::Conventional];
    // Takes the limits of both systems in each round, and returns the number of the round that is shown.
    let shown = |limits: [[f64; 2]; 3]| {
        let round = |(limits, number): ([f64; 2], u64)| {
            let mut round = single.clone();
            round.record.scenario.seed = number;
            for (system, limit) in ["hardened", "conventional"].into_iter().zip(limits) {
                let cell = round.cells.iter_mut().find(|cell| cell.system == system).unwrap();
                let search = cell.steps.iter_mut().find_map(|step| step.capacity.as_mut()).unwrap();
                search.found.passed = Some(limit);
            }
            Some(round)
        };
        let rounds = limits.into_iter().zip(1..).map(round).collect();
        kab_verdict::rounds::combine(rounds, &scenario).unwrap().record.scenario.seed
    };
    assert_eq!(shown([[40.0, 200.0], [45.0, 280.0], [45.0, 200.0]]), 3);
    assert_eq!(shown([[40.0, 200.0], [45.0, 280.0], [50.0, 200.0]]), 2);
    assert_eq!(shown([[45.0, 200.0]; 3]), 2);
}

#[test]
fn a_baseline_with_an_easier_task_gets_no_verdict() {
    let data = RunData::read(&Path::new(DATA).join("published/watch-storm")).unwrap().unwrap();
    let mut evaluation = data.evaluated_by(kab_verdict::reevaluate);
    let [compared, easier] = [None, Some("It has less to do.".to_owned())].map(|reason| {
        evaluation.risk.as_mut().unwrap().experiment.as_mut().unwrap().no_baseline = reason;
        Page::of(&evaluation).finding.unwrap().arms.pop().unwrap()
    });
    assert_eq!([compared.value(), easier.value()], ["0", "not comparable"]);
}

#[test]
fn a_summary_keeps_what_limits_its_finding_and_leaves_out_the_formulas() {
    let says = |text| says("published/etcd-quota-brownout/report.md", text);
    for limit in
        ["updates between two compactions fill etcd", "clients can still read", "Measured once"]
    {
        assert!(says(limit), "{limit}");
    }
    assert!(!says("How this was decided") && !says("## Events"));
}

/// Returns the picture of a published run, with the current texts of its scenario.
fn published_picture(run: &str) -> String {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../reports/published").join(run);
    let evaluation = RunData::read(&folder).unwrap().unwrap().evaluated_by(kab_verdict::reevaluate);
    Picture::of(&evaluation).unwrap().plot().unwrap().wide.content
}

#[test]
fn a_picture_draws_the_number_of_its_headline() {
    for (run, headline, drawn) in [
        ("uniqueness-race", "18 of 300", "✗ 18 of 300"),
        ("watch-is-not-a-log", "30 of 50", "✗ 30 of 50"),
        ("etcd-quota-brownout", "10 of 10", "× 10 failed"),
    ] {
        let picture = published_picture(run);
        assert!(picture.contains(headline) && picture.contains(drawn), "{run}");
    }
}

#[test]
fn the_memory_of_one_of_two_servers_is_not_marked_with_the_kills_of_both() {
    let is_marked = |run| Picture::of(&evaluated(run)).unwrap().description().contains("× out of");
    assert_eq!(["watch-storm", "rolling-restart-storm"].map(is_marked), [true, false]);
}

#[test]
fn a_picture_has_a_cross_and_no_tick_if_a_later_claim_gives_the_title() {
    for run in ["design-bad-day", "design-bad-day-rolling"] {
        let picture = published_picture(run);
        assert!(picture.contains('✗') && !picture.contains('✓'), "{run}");
    }
    assert!(published_picture("design-size-replicated").contains('✓'));
}
