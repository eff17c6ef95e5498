//! Tests the table of needs by changing the verdicts of stored runs, so that every outcome occurs.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::LazyLock;

use kab_evidence::record::{RunState, Verdict};

use super::backends::Backends;
use super::capacity::Capacity;
use super::catalogue::Need;
use super::catalogue::Test;
use super::*;
use crate::publish::RunData;
use crate::publish::frozen::{FOLDER, SUITE};

static FROZEN: LazyLock<Vec<RunResults>> = LazyLock::new(|| {
    let others = CATALOGUE.needs.iter().flat_map(|need| {
        let notes = need.notes.iter().map(|note| &note.test);
        let design = need.design.iter().map(|design| &design.test);
        notes.chain(design).chain(need.baseline.iter().map(|baseline| &baseline.test))
    });
    let others = others
        .chain(load_tests())
        .flat_map(|test| &test.run)
        .chain([&CATALOGUE.backends.speed.run]);
    let names: BTreeSet<_> = CATALOGUE.needs.iter().map(|need| &need.run).chain(others).collect();
    let find = |name: &String| {
        if let Some(run) = SUITE.1.iter().find(|run| run.name == *name) {
            return run.clone();
        }
        // Some runs were stored later than the list of the suite.
        let data = RunData::read(&Path::new(FOLDER).join(name)).unwrap().unwrap();
        data.results(name, data.evaluated_by(kab_verdict::reevaluate))
    };
    names.into_iter().map(find).collect()
});

fn load_tests() -> impl Iterator<Item = &'static Test> {
    let rows = CATALOGUE.capacity.rows.iter();
    rows.flat_map(|row| row.calm.iter().chain(&row.restart)).map(|load| &load.test)
}

fn set_verdicts(runs: &mut [RunResults], name: &str, test: &Test, met: Option<bool>) {
    let name = test.run.as_deref().unwrap_or(name);
    let verdicts = &mut runs.iter_mut().find(|run| run.name == name).unwrap().record.verdicts;
    for (claim, expected) in &test.met_if {
        let found =
            verdicts.iter_mut().find(|found| found.cell == test.cell && found.claim == *claim);
        assert!(found.is_some(), "{name} has no claim {claim} in {}", test.cell);
        let found = found.unwrap();
        found.on_saturated_machine = None;
        found.verdict = match met {
            None => Verdict::Inconclusive,
            Some(met) if met == (*expected == Verdict::Confirmed) => Verdict::Confirmed,
            Some(_) => Verdict::Refuted,
        };
        found.rounds.fill(Some(found.verdict));
    }
}

/// Returns the stored runs, changed so that no note applies and the recommended design passes.
fn without_notes() -> Vec<RunResults> {
    let mut runs = FROZEN.clone();
    for need in &CATALOGUE.needs {
        for note in &need.notes {
            set_verdicts(&mut runs, &need.run, &note.test, Some(false));
        }
        for design in &need.design {
            set_verdicts(&mut runs, &need.run, &design.test, Some(true));
        }
    }
    runs
}

fn row(need: &'static Need, runs: &[RunResults]) -> NeedResult {
    need.result(&runs.iter().collect::<Vec<_>>())
}

fn table(runs: &[RunResults]) -> Vec<NeedResult> {
    evaluate(&runs.iter().collect::<Vec<_>>())
}

fn need(id: &str) -> &'static Need {
    CATALOGUE.needs.iter().find(|need| need.id == id).unwrap()
}

#[test]
fn each_row_follows_its_verdicts_and_each_sentence_finds_its_numbers() {
    let mut runs = without_notes();
    for need in CATALOGUE.needs.iter().filter(|need| need.open.is_none()) {
        let mut with = |test: &Test, met| {
            set_verdicts(&mut runs, &need.run, test, met);
            row(need, &runs)
        };
        let id = &need.id;
        assert_eq!(with(&need.plain, None).support, Support::NotTested, "{id}");
        assert_eq!(with(&need.plain, Some(true)).support, Support::Yes, "{id}");
        let mut failed = with(&need.plain, Some(false));
        if let Some(remedy) = &need.remedy {
            assert_eq!(with(&remedy.test, Some(true)).label, remedy.with, "{id}");
            assert_eq!(with(&remedy.test, None).label, "Remedy not tested", "{id}");
            failed = with(&remedy.test, Some(false));
        }
        assert_eq!(failed.support, Support::No, "{id}");
        if let Some(baseline) = &need.baseline {
            if let Some(remedy) = &baseline.remedy {
                with(&baseline.test, Some(false));
                let found = [Some(true), Some(false)].map(|met| with(&remedy.test, met).baseline);
                assert_eq!(found, [Support::WithRemedy, Support::No], "{id}");
            }
            let found =
                [Some(true), Some(false), None].map(|met| with(&baseline.test, met).baseline);
            assert_eq!(found, [Support::Yes, Support::No, Support::NotTested], "{id}");
        }
    }
}

#[test]
fn postgresql_does_not_fail_where_only_kubernetes_got_a_remedy() {
    let (need, mut runs) = (need("mass-delete"), FROZEN.clone());
    let own_remedy = &need.baseline.as_ref().unwrap().remedy.as_ref().unwrap().test;
    set_verdicts(&mut runs, &need.run, own_remedy, None);
    let NeedResult { baseline, baseline_text, .. } = row(need, &runs);
    assert_eq!(baseline, Support::NotTested);
    assert!(baseline_text.ends_with("; remedy not tested"), "{baseline_text}");
    set_verdicts(&mut runs, &need.run, &need.remedy.as_ref().unwrap().test, Some(false));
    assert_eq!(row(need, &runs).baseline, Support::No);
}

#[test]
fn the_recommended_design_decides_each_need_that_is_met() {
    for need in CATALOGUE.needs.iter().filter(|need| need.open.is_none()) {
        let (id, mut runs) = (&need.id, without_notes());
        let alone = row(need, &runs).support;
        assert_eq!(need.design.is_empty(), alone == Support::No, "{id}");
        for design in &need.design {
            let [failed, undecided, passed] = [Some(false), None, Some(true)].map(|met| {
                set_verdicts(&mut runs, &need.run, &design.test, met);
                row(need, &runs)
            });
            assert_eq!([failed.support, undecided.support], [Support::No, alone], "{id}");
            let admits = |row: &NeedResult| row.sentence.contains(&CATALOGUE.without_design);
            assert!(admits(&undecided) && !admits(&passed), "{id}");
            let evidence = Evidence { runs: &runs.iter().collect::<Vec<_>>(), default: &need.run };
            let optional = design.brief.iter().chain(&design.saturated);
            for sentence in [&design.yes, &design.no].into_iter().chain(optional) {
                assert!(evidence.fill_from(&design.test, sentence).is_some(), "{sentence}");
            }
        }
    }
}

#[test]
fn a_test_of_capacity_that_fails_on_a_saturated_machine_decides_nothing() {
    let (need, mut runs) = (need("write-rate"), without_notes());
    assert_eq!(row(need, &runs).support, Support::Yes);
    set_verdicts(&mut runs, "", &need.design[0].test, None);
    for verdict in runs.iter_mut().flat_map(|run| &mut run.record.verdicts) {
        verdict.on_saturated_machine = Some(Verdict::Refuted);
    }
    let NeedResult { support, label, .. } = row(need, &runs);
    assert_eq!((support, label), (Support::NotTested, SATURATED));
}

#[test]
fn a_load_that_the_design_has_not_carried_is_open() {
    let mut runs = without_notes();
    assert_eq!(row(need("subscribers"), &runs).support, Support::Yes);
    runs.retain(|run| run.name != "design-subscribers");
    let NeedResult { label, baseline, .. } = row(need("subscribers"), &runs);
    assert_eq!((label, baseline), ("Open: its test needs a larger machine", Support::NotTested));
}

#[test]
fn an_open_need_has_no_verdict_for_either_system() {
    let NeedResult { support, label, baseline, .. } = row(need("tenant-load"), &FROZEN);
    assert_eq!(
        (support, label, baseline),
        (Support::NotTested, "Open: runs disagree", Support::NotTested)
    );
}

#[test]
fn the_table_of_capacity_follows_the_verdicts() {
    let mut runs = FROZEN.clone();
    let [carried, failed, undecided] = [Some(true), Some(false), None].map(|met| {
        load_tests().for_each(|test| set_verdicts(&mut runs, "", test, met));
        Capacity::of(&runs.iter().collect::<Vec<_>>()).map(|table| table.markdown())
    });
    let [carried, failed] = [carried, failed].map(Option::unwrap);
    assert!(carried.contains("[**100 writes/s, 100 subscribers**](postgresql-size/"), "{carried}");
    assert_eq!(["report.md", "Failed"].map(|text| carried.matches(text).count()), [5, 0]);
    assert_eq!(failed.matches("Failed").count(), 5);
    let undecided = undecided.unwrap();
    assert_eq!(["report.md", "[**Not decided"].map(|text| undecided.matches(text).count()), [5, 5]);
    runs.iter_mut().for_each(|run| run.record.validity.invalidate("The disk was full."));
    assert_eq!(Capacity::of(&runs.iter().collect::<Vec<_>>()), None);
}

#[test]
fn postgresql_gets_no_plain_yes_from_an_easier_test() {
    let (need, mut runs) = (need("consistency"), FROZEN.clone());
    assert_eq!(row(need, &runs).baseline_label, "one server only, without failover");
    set_verdicts(&mut runs, &need.run, &need.baseline.as_ref().unwrap().test, None);
    assert_eq!(row(need, &runs).baseline_label, "no result");
}

#[test]
fn a_note_appears_only_if_its_test_passes() {
    let mut runs = without_notes();
    for need in &CATALOGUE.needs {
        for note in &need.notes {
            let mut length = |met| {
                set_verdicts(&mut runs, &need.run, &note.test, met);
                row(need, &runs).sentence.len()
            };
            let [found, undecided, absent] = [Some(true), None, Some(false)].map(&mut length);
            assert!(found > absent && undecided == absent, "{}", note.says);
        }
    }
}

#[test]
fn a_history_that_avoids_the_finalizer_race_is_no_yes_until_that_race_is_ruled_out() {
    let need = need("consistency");
    assert_eq!(row(need, &FROZEN).support, Support::WithRemedy);
    let mut runs = without_notes();
    assert_eq!(row(need, &runs).support, Support::Yes);
    runs.retain(|run| run.name != "finalizer-race");
    assert_eq!(row(need, &runs).support, Support::WithRemedy);
}

#[test]
fn the_answer_names_a_remedy_that_a_managed_cluster_lacks() {
    let mut results = table(&FROZEN);
    assert!(!answer(&results).reason.contains("On a managed cluster"));
    results.iter_mut().find(|result| result.id == "unique").unwrap().managed = false;
    assert!(answer(&results).reason.ends_with("use a database if you need unique values."));
}

#[test]
fn the_answer_follows_the_verdicts_up_to_no() {
    let mut runs = without_notes();
    for need in &CATALOGUE.needs {
        set_verdicts(&mut runs, &need.run, &need.plain, Some(true));
    }
    let mut with = |id: &str, met| {
        set_verdicts(&mut runs, &need(id).run, &need(id).plain, met);
        let mut decided = table(&runs);
        decided.retain(|need| !need.label.starts_with(OPEN));
        let Answer { verdict, reason } = answer(&decided);
        (verdict, reason, table(&runs)[0].id)
    };
    assert_eq!(with("unique", Some(true)).0, "Yes.");
    let (verdict, reason, _) = with("unique", Some(false));
    assert!(verdict == "Yes, with remedies." && !reason.contains("managed"), "{reason}");
    assert!(with("every-event", Some(false)).1.contains("these: every change as an event."));
    with("every-event", Some(true));
    assert_eq!(with("erasure", Some(false)).0, "Yes, with limits that a database has, too.");
    assert_eq!(with("queries", None).0, "Not known yet.");
    let (verdict, reason, first) = with("transactions", Some(false));
    assert_eq!((verdict.as_str(), first), ("Only for some applications.", "transactions"));
    assert!(
        reason.contains("these: transactions.") && reason.contains("resources held"),
        "{reason}"
    );
    assert!(!with("durability", None).1.contains("resources held"));
    let (verdict, _, first) = with("durability", Some(false));
    assert_eq!((verdict.as_str(), first), ("No.", "durability"));
}

#[test]
fn a_changed_or_unfinished_run_decides_nothing() {
    let rows = |change: fn(&mut RunResults)| {
        let mut run = FROZEN.iter().find(|run| run.name == "no-transactions").unwrap().clone();
        change(&mut run);
        table(&[run]).len()
    };
    assert_eq!(rows(|_| ()), CATALOGUE.needs.len());
    assert_eq!(rows(|run| run.record.state = RunState::Interrupted), 0);
    assert_eq!(
        rows(|run| run.record.scenario.set.push("steps.killed.transfer.clients=1".into())),
        0
    );
}

#[test]
fn the_backends_are_compared_only_by_runs_that_passed_their_checks() {
    let cells = |runs: &[RunResults], run: &str| {
        let rows = Backends::of(&runs.iter().collect::<Vec<_>>())?.rows;
        rows.into_iter().find(|row| row.run == Some(run)).map(|row| row.cells)
    };
    let mut runs = FROZEN.clone();
    assert_eq!(cells(&runs, "control-plane-outage").unwrap(), ["0 of 420"; 3]);
    let backends = Backends::of(&runs.iter().collect::<Vec<_>>()).unwrap();
    let own_rows = backends.table_of("control-plane-outage").unwrap().rows;
    assert_eq!(own_rows.len(), 1);
    assert_eq!(own_rows[0].cells, ["0 of 420"; 3]);
    assert_eq!(backends.table_of("watch-storm"), None);

    let mut without_original = runs.clone();
    for run in &mut without_original {
        run.record.verdicts.retain(|verdict| verdict.cell != "naive");
    }
    assert_eq!(cells(&without_original, "three-backends").unwrap()[0], "not tested");

    let verdicts = runs.iter_mut().flat_map(|run| &mut run.record.verdicts);
    for verdict in verdicts.filter(|verdict| verdict.cell == "naive") {
        verdict.verdict = Verdict::Refuted;
    }
    assert_eq!(cells(&runs, "control-plane-outage").unwrap()[0], "failed a check");
    for verdict in runs.iter_mut().flat_map(|run| &mut run.record.verdicts) {
        verdict.verdict = Verdict::Refuted;
    }
    assert_eq!(Backends::of(&runs.iter().collect::<Vec<_>>()), None);
}

#[test]
fn the_speeds_have_their_range_and_mark_only_backends_that_are_close() {
    let backends = Backends::of(&FROZEN.iter().collect::<Vec<_>>()).unwrap();
    let row = |what: &str| backends.rows.iter().find(|row| row.what == what).unwrap();
    let creates = row("Creates at full load");
    assert_eq!(
        creates.cells,
        ["441/s (426/s to 447/s)", "387/s (359/s to 392/s)", "2,810/s (2,680/s to 2,941/s)"]
    );
    assert_eq!(creates.ratio, "7.3 (7.0 to 7.6)");
    let reads = row("Reads at full load");
    assert_eq!(reads.cells.each_ref().map(|cell| cell.starts_with('†')), [true, true, false]);
    assert_eq!(row("Median time to their notification").ratio, "");
    assert!(backends.caption.contains("median of 5 rounds"));
    assert!(backends.caption.contains("PostgreSQL 15.18 pays"));
}
