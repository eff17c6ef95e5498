//! Tests the table of needs by changing the verdicts of the published runs, so that every outcome occurs.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::LazyLock;

use super::*;
use crate::publish::RunData;

static PUBLISHED: LazyLock<Vec<RunResults>> = LazyLock::new(|| {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../reports/published");
    let names: BTreeSet<_> = CATALOGUE.needs.iter().map(|need| &need.run).collect();
    let read = |name: &String| {
        let RunData { scenario, report, .. } = RunData::read(&folder.join(name)).unwrap().unwrap();
        RunResults::with_scenario(
            name,
            Some(scenario),
            report.record.into_owned(),
            report.measurements.into_owned(),
        )
    };
    names.into_iter().map(read).collect()
});

fn set_verdicts(runs: &mut [RunResults], need: &Need, test: &Test, met: Option<bool>) {
    let verdicts = &mut runs.iter_mut().find(|run| run.name == need.run).unwrap().record.verdicts;
    for (claim, expected) in &test.met_if {
        let found =
            verdicts.iter_mut().find(|found| found.cell == test.cell && found.claim == *claim);
        assert!(found.is_some(), "{} has no claim {claim} in {}", need.run, test.cell);
        found.unwrap().verdict = match met {
            None => Verdict::Inconclusive,
            Some(met) if met == (*expected == Verdict::Confirmed) => Verdict::Confirmed,
            Some(_) => Verdict::Refuted,
        };
    }
}

fn table(runs: &[RunResults]) -> Vec<NeedResult> {
    evaluate(&runs.iter().collect::<Vec<_>>())
}

fn need(id: &str) -> &'static Need {
    CATALOGUE.needs.iter().find(|need| need.id == id).unwrap()
}

#[test]
fn each_row_follows_its_verdicts_and_each_sentence_finds_its_numbers() {
    let mut runs = PUBLISHED.clone();
    for need in &CATALOGUE.needs {
        let mut with = |test: &Test, met| {
            set_verdicts(&mut runs, need, test, met);
            need.result(runs.iter().find(|run| need.is_tested_by(run)))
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
            let found =
                [Some(true), Some(false), None].map(|met| with(&baseline.test, met).baseline);
            assert_eq!(found, [Support::Yes, Support::No, Support::NotTested], "{id}");
        }
    }
}

#[test]
fn the_answer_follows_the_verdicts_up_to_no() {
    let mut runs = PUBLISHED.clone();
    CATALOGUE.needs.iter().for_each(|need| set_verdicts(&mut runs, need, &need.plain, Some(true)));
    let mut with = |id: &str, met| {
        set_verdicts(&mut runs, need(id), &need(id).plain, met);
        let Answer { verdict, reason } = answer(&table(&runs));
        (verdict, reason, table(&runs)[0].id)
    };
    assert_eq!(with("unique", Some(true)).0, "Yes.");
    let (verdict, reason, _) = with("unique", Some(false));
    assert!(verdict == "Yes, with remedies." && !reason.contains("managed"), "{reason}");
    assert!(with("every-event", Some(false)).1.contains("managed cluster"));
    assert_eq!(with("erasure", Some(false)).0, "Yes, with limits that a database has, too.");
    assert_eq!(with("queries", None).0, "Not known yet.");
    let (verdict, reason, first) = with("transactions", Some(false));
    assert_eq!((verdict.as_str(), first), ("Only for some applications.", "transactions"));
    assert!(reason.contains("these: transactions.") && reason.contains(" suit "), "{reason}");
    assert!(!with("durability", None).1.contains(" suit "));
    let (verdict, _, first) = with("durability", Some(false));
    assert_eq!((verdict.as_str(), first), ("No.", "durability"));
}

#[test]
fn a_changed_or_unfinished_run_decides_nothing() {
    let rows = |change: fn(&mut RunResults)| {
        let mut run = PUBLISHED.iter().find(|run| run.name == "no-transactions").unwrap().clone();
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
