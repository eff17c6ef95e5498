//! Tests that each kind of operation in a mixed load is measured separately.

use std::time::Duration;

use kab_evidence::oplog::{OpKind, Outcome};
use kab_evidence::record::Verdict;
use kab_evidence::results::LoadResults;
use kab_verdict::kinds::KindMeasurements;
use kab_verdict::path::Paths;
use kab_verdict::{Nanos, StepMeasurements, Value};

use crate::support::*;

/// 600 creates, and after each a get that takes 1 ms; the tenth get fails.
fn mixed() -> Synthetic {
    let mut run = Synthetic::noisy(1_200, 0);
    for (n, op) in run.ops.iter_mut().skip(1).step_by(2).enumerate() {
        op.kind = OpKind::Get;
        op.done = op.sent.map(|sent| sent.plus(Duration::from_millis(1)));
        if n == 9 {
            op.outcome = Outcome::Failed;
        }
    }
    run
}

fn of(step: &StepMeasurements, kind: OpKind) -> &KindMeasurements {
    step.kinds.iter().find(|one| one.kind == kind).unwrap()
}

#[test]
fn each_kind_has_its_own_counts_and_percentiles() {
    let step = written(&mixed());
    assert_eq!(step.kinds.len(), 2);
    let (create, get) = (of(&step, OpKind::Create), of(&step, OpKind::Get));
    assert_eq!((create.ops.sent, create.ops.ok, create.ops.failed), (600, 600, 0));
    assert_eq!((get.ops.sent, get.ops.ok, get.ops.failed), (600, 599, 1));
    assert_eq!((get.ops.scheduled, get.ops.unrecorded), (None, 0));
    // Sent 0.1 ms late each.
    assert_eq!(get.response.all.p50, Some(Nanos(1_100_000)));
    assert_eq!(get.service.all.p99, Some(Nanos(1_000_000)));
    assert_eq!((get.response.all.count, get.response.ok.count), (600, 599));
    // The median of the mix equals the GET latency, and hides the creates.
    assert_eq!(step.response.all.p50, Some(Nanos(1_100_000)));
    let median = create.response.all.p50.unwrap();
    assert!(median > Nanos(6_000_000), "{median}");
    // The creates must measure the same as in a step of their own.
    let mut creates = mixed();
    creates.ops.retain(|op| op.kind == OpKind::Create);
    creates.step_mut("write").results.update(|load: &mut LoadResults| load.scheduled = None);
    let alone = written(&creates);
    assert_eq!(alone.response, create.response);
    assert_eq!(alone.service, create.service);
}

#[test]
fn a_step_with_one_kind_has_no_breakdown() {
    let step = written(&Synthetic::flawless(200));
    assert!(step.kinds.is_empty());
    let json = serde_json::to_value(&step).unwrap();
    assert!(json.get("kinds").is_none());
    let paths = Paths::of(&measured(&Synthetic::flawless(200)));
    assert!(paths.is_measurement("write.kinds.create.response.p99"));
    assert_eq!(paths.get("write.kinds.create.response.p99"), None);
}

#[test]
fn a_claim_about_one_kind_is_evaluated_by_that_kind() {
    let within = |kind: &str, time: &str| {
        verdict(
            &mixed(),
            &format!("write.kinds.{kind}.response.interval.p99.high < duration('{time}')"),
            &format!("write.kinds.{kind}.response.interval.p99.low >= duration('{time}')"),
        )
    };
    let gets = within("get", "2ms");
    assert_eq!(gets.verdict, Verdict::Confirmed, "{}", gets.reason);
    assert!(gets.reason.contains("kind `get`, 99 % of the 600 operations"), "{}", gets.reason);
    let creates = within("create", "2ms");
    assert_eq!(creates.verdict, Verdict::Refuted, "{}", creates.reason);
    let lists = within("list", "2ms");
    assert_eq!(lists.verdict, Verdict::Inconclusive, "{}", lists.reason);
    assert!(lists.reason.contains("no data"), "{}", lists.reason);
}

#[test]
fn failures_are_counted_by_kind() {
    let failed = |kind: &str| {
        let of = format!("write.kinds.{kind}.ops.failed");
        verdict(&mixed(), &format!("{of} == 0"), &format!("{of} > 0")).verdict
    };
    assert_eq!((failed("create"), failed("get")), (Verdict::Confirmed, Verdict::Refuted));
    let paths = Paths::of(&measured(&mixed()));
    assert_eq!(paths.get("write.kinds.get.ops.failed"), Some(Value::Count(1)));
}
