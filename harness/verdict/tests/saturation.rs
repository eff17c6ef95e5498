//! Tests of capacity on a machine with two cores.

use kab_evidence::record::{Verdict, VerdictRecord};
use kab_evidence::series::UP;
use kab_scenario::{Plan, load_text};
use kab_verdict::{Evaluation, StoredRun, reevaluate};

use crate::support::servers::{healthy, histogram, sample};
use crate::support::{Synthetic, evaluated};

/// Returns the verdict on a claim that all `wanted` writes succeed, in a run with 200.
fn verdict(wanted: u32, is_capacity: bool, busy_cores: f64) -> VerdictRecord {
    verdict_on_disk(wanted, is_capacity, busy_cores, [3, 30])
}

/// `millis` are the mean times of etcd's syncs and commits.
fn verdict_on_disk(
    wanted: u32,
    is_capacity: bool,
    busy_cores: f64,
    millis: [i64; 2],
) -> VerdictRecord {
    let mut evaluation = evaluated(&Synthetic::flawless(200), &[]);
    evaluation.cells[0].pressure.as_mut().unwrap().busy_cores = busy_cores;
    for step in &mut evaluation.cells[0].steps {
        let servers = step.servers.get_or_insert_default();
        [servers.wal_fsync, servers.backend_commit] = millis.map(|mean| {
            serde_json::from_value(serde_json::json!({ "count": 100, "mean": mean * 1_000_000 }))
                .unwrap()
        });
    }
    judged(evaluation, &format!("write.ops.ok >= {wanted}"), is_capacity)
}

fn judged(mut evaluation: Evaluation, good: &str, is_capacity: bool) -> VerdictRecord {
    let scenario = format!(
        "
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: {{ name: a, summary: b }}
spec:
  question: Enough?
  systems: [naive]
  steps: [{{ name: write, load: {{ rate: 10/s, duration: 20s }} }}]
  claims:
    - {{ id: enough, statement: c, capacity: {is_capacity}, confirmed: '{good}', refuted: '!({good})' }}
"
    );
    evaluation.record.conditions.host.cores = 2;
    let plan = Plan::new(&load_text("a.yaml", scenario, None, &[]).unwrap(), 1).unwrap();
    reevaluate(StoredRun { evaluation, plan: Some(plan) }).record.verdicts.remove(0)
}

#[test]
fn only_a_failed_test_of_capacity_above_three_quarters_of_the_cores_is_inconclusive() {
    let saturated = verdict(300, true, 1.6);
    assert_eq!(
        (saturated.verdict, saturated.on_saturated_machine),
        (Verdict::Inconclusive, Some(Verdict::Refuted))
    );
    assert!(
        saturated.short_reason().starts_with("The machine was too small: 1.6 of its 2 CPU cores")
    );
    let others = [verdict(300, true, 1.4), verdict(300, false, 1.9), verdict(200, true, 1.9)];
    assert_eq!(
        others.map(|one| one.verdict),
        [Verdict::Refuted, Verdict::Refuted, Verdict::Confirmed]
    );
}

#[test]
fn a_failure_on_a_slow_disk_names_the_disk_and_not_the_cores() {
    for (busy_cores, millis) in [(1.6, [40, 30]), (1.6, [3, 300]), (0.5, [40, 300])] {
        let failed = verdict_on_disk(300, true, busy_cores, millis);
        assert_eq!(failed.verdict, Verdict::Refuted);
        assert!(
            failed.reason.starts_with("The disk was slow") && !failed.reason.contains("more cores")
        );
    }
    assert!(!verdict_on_disk(200, true, 1.6, [40, 300]).reason.contains("disk"));
}

#[test]
fn the_slowest_member_of_etcd_is_named() {
    for (seconds_per_sync, is_named) in [(0.2, true), (0.001, false)] {
        let mut run = Synthetic::flawless(200);
        run.series = healthy();
        for scrape in 0..=32u32 {
            let (seconds, sum) =
                (f64::from(scrape) * 2.0 - 1.0, f64::from(scrape) * seconds_per_sync);
            run.series.push(sample(seconds, "etcd-2", UP, 1.0));
            run.series.push(sample(seconds, "etcd-2", "process_start_time_seconds", 1e9));
            for kind in ["wal_fsync", "backend_commit"] {
                let metric = format!("etcd_disk_{kind}_duration_seconds");
                run.series.push(histogram(
                    seconds,
                    "etcd-2",
                    &metric,
                    sum,
                    &[(1.0, scrape.into())],
                ));
            }
        }
        let reason = judged(evaluated(&run, &[]), "write.ops.ok >= 300", true).reason;
        assert_eq!(reason.starts_with("The disk was slow: etcd-2 waited"), is_named, "{reason}");
    }
}

#[test]
fn only_a_failed_claim_about_speed_names_a_busy_machine() {
    for (other_work, good, is_named) in [
        (1.0, r#"write.response.max < duration("1ms")"#, true),
        (0.0, r#"write.response.max < duration("1ms")"#, false),
        (1.0, r#"write.response.max < duration("1s")"#, false),
        (1.0, "write.ops.scheduled == 7", false),
    ] {
        let mut run = Synthetic::flawless(200);
        run.record.cells[0].pressure.as_mut().unwrap().busy_cores += other_work;
        let found = judged(evaluated(&run, &[]), good, false);
        assert_eq!(found.short_reason().contains("The machine was busy"), is_named, "{found:#?}");
    }
}
