//! Tests verdicts, validity checks and exit codes on synthetic run folders.

use kab_evidence::oplog::Outcome;
use kab_evidence::record::{LimitRecord, RunRecord, RunState, Verdict};
use kab_scenario::model::{Claim, Expectation, System};
use kab_verdict::claim::evaluate_claim;
use kab_verdict::judgement::{Excuse, Judgement};
use kab_verdict::{Evaluation, evaluate_claims};

use crate::support::*;

const LOST: (&str, &str) = ("write.delivery.lost == 0", "write.delivery.lost > 0");

#[test]
fn a_flawless_run_confirms() {
    let evaluation = evaluated(&Synthetic::flawless(200), &claims());
    for verdict in &evaluation.record.verdicts {
        assert_eq!(verdict.verdict, Verdict::Confirmed, "{}", verdict.reason);
    }
    let first = &evaluation.record.verdicts[0];
    assert_eq!(first.expected, Some(Verdict::Confirmed));
    assert_eq!(first.measurements["write.delivery.lost"], "0");
    assert_eq!(first.measurements["write.coverage.gateway"], "100 %");
    assert_eq!(
        first.reason,
        "No notification was received more than once; none of 200 notifications was lost \
         (200 acknowledged writes x 1 subscriber). `write.delivery.lost == 0 && \
         write.delivery.duplicated == 0` is true: write.delivery.duplicated = 0, \
         write.delivery.lost = 0."
    );
    assert_eq!(evaluation.judgement(), Judgement::Passed);
}

#[test]
fn one_lost_notification_refutes() {
    let mut run = Synthetic::flawless(200);
    run.lose(op(17));
    let evaluation = evaluated(&run, &claims());
    let verdicts: Vec<_> = evaluation.record.verdicts.iter().map(|v| v.verdict).collect();
    assert_eq!(verdicts, [Verdict::Refuted, Verdict::Confirmed, Verdict::Confirmed]);
    let reason = &evaluation.record.verdicts[0].reason;
    assert!(reason.contains("1 of 200 notifications was lost"), "{reason}");
    assert!(reason.contains("(first: create of todo-17 at "), "{reason}");
    assert_eq!(evaluation.judgement(), Judgement::Failed);
}

#[test]
fn durations_are_compared_as_durations() {
    let run = Synthetic::flawless(200);
    let of = |limit: &str| {
        verdict(
            &run,
            &format!("write.delivery.lag.p99 < duration('{limit}')"),
            "false && write.ops.ok < 0",
        )
    };
    assert_eq!(of("7951us").verdict, Verdict::Confirmed);
    assert_eq!(of("7950us").verdict, Verdict::Inconclusive);
    assert_eq!(of("8ms").measurements["write.delivery.lag.p99"], "7.95 ms");
    let ratio = verdict(
        &run,
        "write.coverage.complete >= 0.98 && write.rate.achieved > 39.9",
        "write.coverage.complete < 0.5",
    );
    assert_eq!(ratio.verdict, Verdict::Confirmed, "{}", ratio.reason);
}

#[test]
fn an_unmet_precondition_is_inconclusive() {
    let mut guarded = claims().remove(0);
    guarded.needs = vec!["write.ops.ok >= 1000".into()];
    let evaluation = evaluated(&Synthetic::flawless(200), &[guarded.clone()]);
    let record = &evaluation.record;
    let verdict = &record.verdicts[0];
    assert_eq!(verdict.verdict, Verdict::Inconclusive);
    assert!(
        verdict.reason.contains("`write.ops.ok >= 1000` is false: write.ops.ok = 200"),
        "{}",
        verdict.reason
    );
    assert_eq!(evaluation.judgement(), Judgement::NotTested);
    assert!(!verdict.reason.contains("repeat the run"), "{}", verdict.reason);

    // On a busy machine, it says what to do.
    guarded.needs = vec!["host.foreignCores < 0.1".into()];
    let record = evaluated(&Synthetic::flawless(200), &[guarded]).record;
    let reason = &record.verdicts[0].reason;
    assert!(reason.contains("host.foreignCores = 0.2"), "{reason}");
    assert!(reason.ends_with("repeat the run while they use less."), "{reason}");
}

#[test]
fn a_short_reason_leads_with_its_sentence_or_its_cause() {
    let run = Synthetic::flawless(50);
    let short = |needs: &[&str], confirmed: &str| {
        let needs = needs.iter().map(|need| (*need).to_owned()).collect();
        let claims = [Claim { needs, ..claim(confirmed, "write.ops.ok == 0") }];
        evaluated(&run, &claims).record.verdicts[0].short_reason().to_owned()
    };
    let stored = "write.stored.missing == 0";
    let none_missing = "None of 50 acknowledged writes was missing from the store.";
    assert_eq!(short(&[], stored), none_missing);
    // A value that no sentence states keeps its name.
    assert_eq!(
        short(&[], "write.stored.missing == 0 && write.ops.sent > 0"),
        format!("{none_missing} write.ops.sent = 50.")
    );
    assert_eq!(
        short(&[], "write.response.p99 < duration('1s')"),
        "The run has too few samples for write.response.p99 (n = 50)."
    );
    assert_eq!(
        short(&["write.ops.ok >= 100"], stored),
        "A precondition is not met. 50 of 50 operations were acknowledged. The claim needs \
         `write.ops.ok >= 100`."
    );
    let busy = short(&["host.backgroundCores < 0.1"], stored);
    assert!(busy.starts_with("Other programs or virtual machines used the processors"), "{busy}");
}

#[test]
fn a_short_reason_does_not_repeat_the_number_that_the_claim_shows() {
    let shows = serde_json::json!({ "what": "sent requests", "value": "write.ops.sent" });
    let shows = serde_json::from_value(shows).unwrap();
    let claims = [Claim { shows, ..claim("write.ops.sent > 0", "write.ops.sent == 0") }];
    let verdict = evaluated(&Synthetic::flawless(50), &claims).record.verdicts.remove(0);
    assert_eq!(verdict.short_reason(), "Sent requests: 50.");
    assert!(verdict.reason.ends_with("`write.ops.sent > 0` is true: write.ops.sent = 50."));
}

#[test]
fn both_or_neither_is_inconclusive() {
    let run = Synthetic::flawless(200);
    let both = verdict(&run, "write.ops.ok > 0", "write.ops.ok > 1");
    assert_eq!(both.verdict, Verdict::Inconclusive);
    assert!(both.reason.starts_with("The claim contradicts itself"), "{}", both.reason);
    let neither = verdict(&run, "write.ops.ok > 1000", "write.ops.ok < 100");
    assert_eq!(neither.verdict, Verdict::Inconclusive);
    assert!(neither.reason.contains("neither confirm nor refute"), "{}", neither.reason);
}

#[test]
fn zero_data_neither_confirms_nor_refutes() {
    // Without writes, "0 lost" proves nothing.
    let mut run = Synthetic::new(1);
    run.schedule(0);
    let undecided = verdict(&run, LOST.0, LOST.1);
    assert_eq!(undecided.verdict, Verdict::Inconclusive);
    assert!(undecided.reason.contains("no data for write.delivery.lost"), "{}", undecided.reason);
    assert_eq!(undecided.measurements["write.delivery.lost"], "no data");
    // Nothing was acknowledged.
    run.write(PLAIN, Outcome::Failed);
    run.schedule(1);
    assert_eq!(verdict(&run, LOST.0, LOST.1).verdict, Verdict::Inconclusive);
    // There were no subscribers.
    let mut unsubscribed = Synthetic::new(0);
    unsubscribed.write(PLAIN, Outcome::Ok);
    unsubscribed.schedule(1);
    assert_eq!(verdict(&unsubscribed, LOST.0, LOST.1).verdict, Verdict::Inconclusive);
    // These conditions use no measured value.
    for constant in ["true", "run.valid", "1 < 2", "!has(write.delivery.lag.p99)"] {
        let undecided = verdict(&run, constant, "false");
        assert_eq!(undecided.verdict, Verdict::Inconclusive, "{constant}: {}", undecided.reason);
    }
}

#[test]
fn losses_refute_without_a_latency() {
    let mut run = Synthetic::flawless(120);
    (0..120).for_each(|i| run.lose(op(i)));
    let (on_time, late) = (
        "write.delivery.lost == 0 && write.delivery.lag.p99 < duration('1s')",
        "write.delivery.lost > 0 || write.delivery.lag.p99 >= duration('1s')",
    );
    let refuted = verdict(&run, on_time, late);
    assert_eq!(refuted.verdict, Verdict::Refuted, "{}", refuted.reason);
    let undecided = verdict(
        &run,
        "write.delivery.lag.p99 < duration('1s')",
        "write.delivery.lag.p99 >= duration('1s')",
    );
    assert_eq!(undecided.verdict, Verdict::Inconclusive);
    assert!(
        undecided.reason.contains("no data for write.delivery.lag.p99"),
        "{}",
        undecided.reason
    );
}

#[test]
fn too_few_samples_are_not_called_no_data() {
    let few = verdict(
        &Synthetic::flawless(50),
        "write.delivery.lag.p99 < duration('1s')",
        "write.delivery.lag.p99 >= duration('1s')",
    );
    assert_eq!(few.verdict, Verdict::Inconclusive);
    assert!(
        few.reason.contains("too few samples for write.delivery.lag.p99 (n = 50)"),
        "{}",
        few.reason
    );
}

#[test]
fn a_mistake_in_a_claim_is_inconclusive_and_named() {
    let run = Synthetic::flawless(200);
    for (bad, message) in [
        ("write.delivery.lots == 0", "there is no measurement `write.delivery.lots`"),
        ("wirte.ops.ok > 0", "there is no measurement `wirte.ops.ok`"),
        ("write.ops.ok >", "is not a CEL expression"),
        ("write.ops.ok + 1", "neither true nor false"),
        ("write.ops.ok > duration('1s')", "cannot be evaluated"),
    ] {
        let undecided = verdict(&run, bad, "write.ops.ok < 0");
        assert_eq!(undecided.verdict, Verdict::Inconclusive, "{bad}");
        assert!(undecided.reason.contains(message), "{bad}: {}", undecided.reason);
    }
}

#[test]
fn validity_can_be_a_precondition() {
    let mut guarded = claim(LOST.0, LOST.1);
    guarded.needs = vec!["run.valid".into()];
    assert_eq!(
        evaluated(&Synthetic::flawless(200), &[guarded]).record.verdicts[0].verdict,
        Verdict::Confirmed
    );
}

#[test]
fn a_class_that_never_occurred_occurred_zero_times() {
    let run = Synthetic::flawless(200);
    let clean = verdict(&run, "write.classes['http-429'] == 0", "write.classes['http-429'] > 0");
    assert_eq!(clean.verdict, Verdict::Confirmed, "{}", clean.reason);
    let all = verdict(&run, "write.classes['http-201'] == write.ops.ok", "write.ops.ok == 0");
    assert_eq!(all.verdict, Verdict::Confirmed, "{}", all.reason);
    let mut none = Synthetic::new(1);
    none.schedule(0);
    let undecided =
        verdict(&none, "write.classes['http-429'] == 0", "write.classes['http-429'] > 0");
    assert_eq!(undecided.verdict, Verdict::Inconclusive);
}

/// Applies `corrupt` to a valid run. Asserts that `message` is reported, all verdicts are inconclusive,
/// and the exit code is 3, or 4 if the run has failed.
fn assert_invalid(message: &str, corrupt: impl FnOnce(&mut Synthetic)) {
    let mut run = Synthetic::flawless(200);
    assert!(evaluated(&run, &claims()).record.cells[0].validity.is_valid());
    corrupt(&mut run);
    let evaluation = evaluated(&run, &claims());
    let record = &evaluation.record;
    let problems = [record.validity.invalid_because.clone(), cell_problems(record)].concat();
    assert!(problems.iter().any(|problem| problem.contains(message)), "{message}: {problems:?}");
    for verdict in &record.verdicts {
        assert_eq!(verdict.verdict, Verdict::Inconclusive);
        assert!(verdict.reason.contains(message), "{}", verdict.reason);
    }
    let has_failed = message.starts_with("The run failed");
    assert_eq!(
        evaluation.judgement(),
        if has_failed { Judgement::Aborted } else { Judgement::NotTested }
    );
}

fn cell_problems(record: &RunRecord) -> Vec<String> {
    record.cells.iter().flat_map(|cell| cell.validity.invalid_because.clone()).collect()
}

#[test]
fn a_log_shorter_than_the_schedule_is_invalid() {
    assert_invalid(
        "Step write scheduled 200 operations, but the operation log contains 199.",
        |run| {
            run.ops.remove(9);
            run.spans.retain(|span| !format!("{span:?}").contains("sequence: 10 "));
        },
    );
}

#[test]
fn a_log_longer_than_the_schedule_is_invalid() {
    assert_invalid("scheduled 199 operations, but the operation log contains 200", |run| {
        run.schedule(199);
    });
}

#[test]
fn an_unlogged_request_is_invalid() {
    assert_invalid(
        "The gateway received 1 request that the operation log does not contain.",
        |run| {
            run.ops.remove(9);
            run.schedule(199);
        },
    );
}

#[test]
fn a_load_step_that_hides_its_schedule_is_invalid() {
    assert_invalid("did not record how many operations", |run| {
        run.step_mut("write").results = Default::default();
    });
}

#[test]
fn an_unfinished_run_or_step_is_invalid() {
    assert_invalid("The run is incomplete", |run| run.record.state = RunState::Running);
    assert_invalid("The run was interrupted", |run| run.record.state = RunState::Interrupted);
    assert_invalid("The run failed: etcd died.", |run| {
        run.record.state = RunState::Failed { reason: "etcd died".into() };
    });
    assert_invalid("Step settle did not end.", |run| run.step_mut("settle").ended = None);
}

#[test]
fn only_an_exit_during_the_cell_invalidates_it() {
    assert_invalid("webhook exited unexpectedly: signal 9.", |run| run.died("webhook", 5));
    let mut run = Synthetic::flawless(200);
    run.died("webhook", 60_500_000_000);
    assert!(evaluated(&run, &claims()).record.cells[0].validity.is_valid());
}

#[test]
fn an_unknown_subscriber_is_invalid() {
    assert_invalid(
        "1 notification of step write came from a subscriber that no step started",
        |run| {
            run.deliver(op(1), 7, Some("1001"), at(1));
        },
    );
}

#[test]
fn a_high_send_delay_is_invalid() {
    assert_invalid("did not keep the schedule", |run| {
        for _ in 0..10 {
            run.write(Parts { queue: 600_000, ..PLAIN }, Outcome::Ok);
        }
        run.schedule(210);
    });
}

#[test]
fn evidence_cut_off_or_unreadable_is_invalid() {
    let with_appended = |text: &str| {
        let dir = tempfile::tempdir().unwrap();
        let folder = Synthetic::flawless(200).save(dir.path());
        let path = folder.cell(CELL).spans_dir().join("gateway-1.jsonl");
        let whole = std::fs::read_to_string(&path).unwrap();
        std::fs::write(&path, format!("{whole}{text}")).unwrap();
        evaluate_claims(&folder, &claims()).unwrap()
    };
    let cut = with_appended("{\"span\":\"gate");
    assert_eq!(
        cell_problems(&cut.record),
        [
            "spans/gateway-1.jsonl ends in the middle of a line: its writer was killed, or the disk was full."
        ]
    );
    let broken = with_appended("nonsense\n");
    assert!(cell_problems(&broken.record)[0].contains("cannot read line 401 of"), "{broken:?}");
    assert!(cell_problems(&with_appended("").record).is_empty());
    assert_eq!([&cut, &broken].map(Evaluation::judgement), [Judgement::NotTested; 2]);
}

#[test]
fn a_run_that_never_began_is_evaluated_without_a_verdict() {
    let mut run = Synthetic::new(1);
    run.record.cells.clear();
    run.record.state = RunState::Failed { reason: "etcd did not start".into() };
    run.died("etcd", 1);
    let evaluation = evaluated(&run, &claims());
    let record = &evaluation.record;
    assert!(record.verdicts.is_empty());
    assert!(
        record.validity.invalid_because.iter().any(|why| why.contains("etcd exited unexpectedly"))
    );
    assert_eq!(evaluation.judgement(), Judgement::Aborted);
}

#[test]
fn evaluation_is_idempotent() {
    let mut run = Synthetic::flawless(200);
    run.died("webhook", 5);
    let dir = tempfile::tempdir().unwrap();
    let folder = run.save(dir.path());
    let once = evaluate_claims(&folder, &claims()).unwrap();
    folder.write_record(&once.record).unwrap();
    assert_eq!(evaluate_claims(&folder, &claims()).unwrap(), once);
}

#[test]
fn an_unexpected_verdict_outweighs_an_inconclusive_one() {
    let mut run = Synthetic::flawless(200);
    run.lose(op(1));
    let mut claims = claims();
    claims[1].needs.push("write.ops.ok > 1000".into());
    assert_eq!(evaluated(&run, &claims).judgement(), Judgement::Failed);
    claims[0].expect = [(System::Naive, Expectation::Refuted)].into();
    assert_eq!(evaluated(&run, &claims).judgement(), Judgement::NotTested);
    claims.truncate(1);
    assert_eq!(evaluated(&run, &claims).judgement(), Judgement::Excused(Excuse::Expected));
}

/// A run folder with `text` as the scenario that was run.
fn with_scenario(
    run: &mut Synthetic,
    text: &str,
) -> (tempfile::TempDir, kab_evidence::folder::RunFolder) {
    run.scenario = text.to_owned();
    run.record.scenario.set.clear();
    run.record.scenario.sha256 =
        kab_scenario::load_text("x", text.into(), None, &[]).unwrap().sha256;
    let dir = tempfile::tempdir().unwrap();
    let folder = run.save(dir.path());
    (dir, folder)
}

/// Evaluates a run whose record says that it ran `text`, which today's checks reject.
fn evaluated_although_rejected(text: &str) -> Evaluation {
    assert!(kab_scenario::load_text("x", text.into(), None, &[]).is_err());
    let mut run = Synthetic::flawless(200);
    run.add_scenario();
    run.scenario = text.to_owned();
    run.record.scenario.sha256 = kab_scenario::load::sha256(text);
    let dir = tempfile::tempdir().unwrap();
    kab_verdict::evaluate(&run.save(dir.path())).unwrap()
}

#[test]
fn a_stricter_check_does_not_cost_a_stored_run_its_verdicts() {
    // A check of the schema, one of a step, and one of a claim.
    for (valid, rejected) in [
        ("name: synthetic", "name: Not A Name"),
        ("duration: 5s", "duration: 0s"),
        ("[run.valid, ", "['true', "),
    ] {
        let text = SCENARIO.replace(valid, rejected);
        let evaluation = evaluated_although_rejected(&text);
        let record = &evaluation.record;
        assert_eq!(record.verdicts.len(), 1, "{rejected}: {:?}", record.validity);
        assert_eq!(evaluation.judgement(), Judgement::Passed, "{rejected}");

        // A file that changed after the run has never been accepted.
        let (_dir, folder) = with_scenario(&mut Synthetic::flawless(200), SCENARIO);
        std::fs::write(folder.scenario_path(), text).unwrap();
        assert_eq!(kab_verdict::evaluate(&folder).unwrap().record.verdicts, []);
    }
}

#[test]
fn a_stored_expression_that_could_exhaust_the_stack_is_not_evaluated() {
    let deep = format!("{}write.delivery.lost{} == 0", "(".repeat(900), ")".repeat(900));
    let Evaluation { record, .. } =
        evaluated_although_rejected(&SCENARIO.replace("write.delivery.lost == 0", &deep));
    assert!(record.verdicts.is_empty());
    assert!(record.validity.invalid_because[0].contains("cannot read scenario.yaml"));
}

#[test]
fn a_run_is_evaluated_again_by_its_own_scenario() {
    let mut run = Synthetic::flawless(200);
    let (_dir, folder) = with_scenario(&mut run, SCENARIO);
    let evaluation = kab_verdict::evaluate(&folder).unwrap();
    assert_eq!(evaluation.record.verdicts.len(), 1);
    assert_eq!(evaluation.record.verdicts[0].verdict, Verdict::Confirmed);
    assert_eq!(evaluation.judgement(), Judgement::Passed);
    // A changed scenario file makes the verdicts inconclusive.
    std::fs::write(folder.scenario_path(), SCENARIO.replace("lost == 0", "lost < 5")).unwrap();
    let other = kab_verdict::evaluate(&folder).unwrap();
    assert_eq!(other.record.verdicts[0].verdict, Verdict::Inconclusive);
    assert!(other.record.verdicts[0].reason.contains("has changed since the run"));
    // A deleted scenario file also removes the stored verdicts.
    folder.write_record(&evaluation.record).unwrap();
    std::fs::remove_file(folder.scenario_path()).unwrap();
    let evaluation = kab_verdict::evaluate(&folder).unwrap();
    let deleted = &evaluation.record;
    assert!(deleted.verdicts.is_empty());
    assert!(deleted.validity.invalid_because[0].contains("cannot read scenario.yaml"));
    assert_eq!(evaluation.judgement(), Judgement::NotTested);
}

#[test]
fn missing_evidence_is_not_reported_as_loss() {
    let mut run = Synthetic::flawless(200);
    let (_dir, folder) = with_scenario(&mut run, SCENARIO);
    let mut record = folder.read_record().unwrap();
    let cell = folder.cell(&record.cells[0].id);
    record.cells[0].evidence = Some(cell.inventory().unwrap());
    folder.write_record(&record).unwrap();
    assert_eq!(kab_verdict::evaluate(&folder).unwrap().judgement(), Judgement::Passed);

    // Truncate, delete and restore a file: validity must follow its current state.
    let ops = std::fs::read_to_string(cell.ops_path()).unwrap();
    let half: String = ops.split_inclusive('\n').take(100).collect();
    std::fs::write(cell.ops_path(), half).unwrap();
    let cut = kab_verdict::evaluate(&folder).unwrap().record;
    let message = "ops.jsonl had 200 lines when the cell ended, but now has 100.";
    assert!(
        cell_problems(&cut).iter().any(|problem| problem == message),
        "{:?}",
        cell_problems(&cut)
    );
    folder.write_record(&cut).unwrap();
    std::fs::remove_file(cell.ops_path()).unwrap();
    let evaluation = kab_verdict::evaluate(&folder).unwrap();
    let deleted = &evaluation.record;
    assert!(
        cell_problems(deleted).iter().any(|problem| problem.ends_with("but no longer exists."))
    );
    assert_eq!(evaluation.judgement(), Judgement::NotTested);
    std::fs::write(cell.ops_path(), ops).unwrap();
    assert_eq!(kab_verdict::evaluate(&folder).unwrap().judgement(), Judgement::Passed);
}

#[test]
fn the_claims_of_the_quickstart_can_be_decided() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../scenarios/quickstart.yaml");
    let text = std::fs::read_to_string(path).unwrap();
    let loaded = kab_scenario::load_text("quickstart.yaml", text, None, &[]).unwrap();
    // The control checks need steps that this run lacks.
    let mut claims = loaded.scenario.spec.claims;
    claims.retain(|claim| !claim.control);
    let claims = &claims;
    let mut run = Synthetic::flawless(800);
    for verdict in evaluated(&run, claims).record.verdicts {
        assert_eq!(verdict.verdict, Verdict::Confirmed, "{}: {}", verdict.claim, verdict.reason);
    }
    // And the other way: nothing stored, nothing delivered in time.
    run.store = Some(Vec::new());
    for span in &mut run.spans {
        if let kab_evidence::span::Span::Delivery { received, .. } = span {
            *received = received.plus(std::time::Duration::from_secs(5));
        }
    }
    (0..800).for_each(|i| run.deliver(op(i), 0, None, at(50_000_000_000)));
    run.ops.iter_mut().for_each(|op| {
        op.done = op.done.map(|done| done.plus(std::time::Duration::from_secs(2)));
    });
    for verdict in evaluated(&run, claims).record.verdicts {
        assert_eq!(verdict.verdict, Verdict::Refuted, "{}: {}", verdict.claim, verdict.reason);
    }
}

#[test]
fn the_quickstart_tells_a_backlog_from_a_loss() {
    use kab_evidence::span::Span;
    let mut claims = kab_scenario::load("quickstart", &[]).unwrap().scenario.spec.claims;
    claims.retain(|claim| claim.id == "delivered-exactly-once");
    for (lag, arrived, expected) in
        [(0, 700, Verdict::Refuted), (0, 0, Verdict::Refuted), (20, 700, Verdict::Inconclusive)]
    {
        let (mut run, mut count) = (Synthetic::flawless(800), 0);
        run.spans.retain_mut(|span| {
            let Span::Delivery { received, .. } = span else { return true };
            *received = received.plus(std::time::Duration::from_secs(lag));
            count += 1;
            count <= arrived
        });
        let found = evaluated(&run, &claims).record.verdicts.remove(0);
        assert_eq!(found.verdict, expected, "{}", found.reason);
    }
}

#[test]
fn a_control_that_fails_with_one_database_says_nothing_of_another() {
    let with = |datastore: &str| {
        let mut run = Synthetic::flawless(200);
        let cell = &mut run.record.cells[0];
        cell.axes = [("datastore".to_owned(), datastore.into())].into();
        cell.id = format!("naive-datastore={datastore}");
        run
    };
    let mut runs = [with("etcd"), with("nats")];
    runs[1].ops[0].outcome = Outcome::Failed;
    let found = Claim { id: "found".into(), ..claim("write.ops.ok > 0", "write.ops.ok == 0") };
    let works = claim("write.ops.failed == 0", "write.ops.failed > 0");
    let works = Claim { id: "works".into(), control: true, ..works };
    let dir = tempfile::tempdir().unwrap();
    let folder = systems::save(&runs, dir.path());
    let record = kab_verdict::evaluate_claims(&folder, &[found, works]).unwrap().record;
    let verdicts: Vec<_> = record.verdicts.iter().map(|one| one.verdict).collect();
    use Verdict::{Confirmed, Inconclusive, Refuted};
    assert_eq!(verdicts, [Confirmed, Inconclusive, Confirmed, Refuted], "{:?}", record.verdicts);
}

/// A resource limit of kab's own process is not a fault of the system.
#[test]
fn a_resource_limit_of_kab_invalidates_the_cell() {
    let mut run = Synthetic::flawless(200);
    let last = run.ops.last_mut().unwrap();
    (last.outcome, last.sent, last.done) = (Outcome::Dropped, None, None);
    last.class = "own-limit".into();
    let evaluation = evaluated(&run, &claims());
    assert!(evaluation.record.verdicts.iter().all(|v| v.verdict == Verdict::Inconclusive));
    assert!(evaluation.record.verdicts[0].reason.contains("kab reached a limit"));
    assert_eq!(evaluation.judgement(), Judgement::NotTested);
}

#[test]
fn a_failed_proxy_invalidates_the_cell_but_a_refusing_server_does_not() {
    for (class, is_valid) in [("proxy-failed", false), ("connect-refused", true)] {
        let mut run = Synthetic::flawless(200);
        let last = run.ops.last_mut().unwrap();
        (last.outcome, last.class) = (Outcome::Failed, class.into());
        assert_eq!(evaluated(&run, &claims()).record.cells[0].validity.is_valid(), is_valid);
    }
}

#[test]
fn a_value_at_which_the_steps_fail_refutes_the_claim_that_was_searched() {
    let mut run = Synthetic::flawless(200);
    let limit =
        |claim: &str| LimitRecord { claim: claim.into(), reason: "the disk is full".into() };
    let claims = claims();
    run.record.cells[0].limit = Some(limit(&claims[0].id));
    let record = evaluated(&run, &claims).record;
    assert_eq!(record.verdicts.len(), 1, "other claims say nothing there");
    assert_eq!(record.verdicts[0].verdict, Verdict::Refuted);
    assert_eq!(record.verdicts[0].reason, "The steps failed: the disk is full.");
    assert!(record.cells[0].validity.is_valid());
}

#[test]
fn a_missing_write_is_named_also_after_a_json_round_trip() {
    let mut run = Synthetic::flawless(200);
    run.store.as_mut().unwrap().drain(5..10);
    let kept = claim("write.stored.missing == 0", "write.stored.missing > 0");
    let cell = evaluated(&run, &claims()).cells.remove(0);
    let reason = evaluate_claim(&kept, &cell, &[]).reason;
    assert!(reason.contains("from the store (first: create of todo-5 at "), "{reason}");
    assert_eq!(reason.matches(" of step write").count(), 3, "{reason}");

    let again = serde_json::from_value(serde_json::to_value(&cell).unwrap()).unwrap();
    assert_eq!(cell, again);
    assert_eq!(evaluate_claim(&kept, &again, &[]).reason, reason);
}

#[test]
fn only_the_branch_that_is_taken_is_shown() {
    let run = Synthetic::flawless(200);
    let of = |condition: &str| {
        let rule = format!("{condition} ? write.ops.ok > 0 : skipped.rows > 0");
        verdict(&run, &rule, "write.ops.ok == 0")
    };
    let taken = of("run.valid");
    assert_eq!(taken.verdict, Verdict::Confirmed);
    assert_eq!(taken.measurements.keys().collect::<Vec<_>>(), ["run.valid", "write.ops.ok"]);
    assert!(!taken.reason.contains("no such"), "{}", taken.reason);
    assert!(of("!run.valid").reason.contains("there is no measurement `skipped.rows`"));
}

#[test]
fn a_decided_claim_shows_its_number() {
    let reason = |confirmed| {
        let shows = serde_json::json!({ "what": "pairs", "value": "write.ops.ok / 2" });
        let shows = serde_json::from_value(shows).unwrap();
        let claims = [Claim { shows, ..claim(confirmed, "write.ops.ok == 0") }];
        evaluated(&Synthetic::flawless(200), &claims).record.verdicts.remove(0).reason
    };
    assert!(reason("write.ops.ok > 0").starts_with("Pairs: 100. "));
    assert!(!reason("write.ops.ok > 200").contains("Pairs"));
}

#[test]
fn both_outcomes_are_those_of_one_claim() {
    let both_outcomes = |first_is_about: &str| {
        let (none_lost, lost) = LOST;
        let text = format!(
            "
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: {{ name: lost, summary: A test. }}
spec:
  risk: lost
  question: Are changes lost?
  systems: [naive, conventional]
  steps:
    - {{ name: listen, subscribe: {{ count: 1 }} }}
    - {{ name: write, load: {{ rate: 40/s, duration: 5s }} }}
  claims:
    - {{ id: a, statement: A., systems: [{first_is_about}], confirmed: {lost}, refuted: {none_lost} }}
    - {{ id: b, statement: B., confirmed: {lost}, refuted: {none_lost} }}
"
        );
        let loaded = kab_scenario::load_text("lost.yaml", text, None, &[]).unwrap();
        let mut cells = ["naive", "conventional"].map(|system| {
            let mut run = Synthetic::flawless(200).of_system(system);
            run.scenario.clone_from(&loaded.text);
            run.record.scenario.set.clear();
            run.record.scenario.sha256.clone_from(&loaded.sha256);
            run
        });
        cells[0].lose(op(17));
        let dir = tempfile::tempdir().unwrap();
        kab_verdict::evaluate(&systems::save(&cells, dir.path()))
            .unwrap()
            .risk
            .unwrap()
            .both_outcomes
    };
    assert!(both_outcomes("naive, conventional"));
    assert!(!both_outcomes("naive"));
}

#[test]
fn a_claim_within_the_clock_error_is_inconclusive() {
    // The p99 of the delivery latency is 7.95 ms.
    let mut cell = evaluated(&Synthetic::flawless(200), &claims()).cells.remove(0);
    let mut of = |path: &str, limit: &str, error_ms: i64| {
        cell.clock_error = Some(kab_verdict::value::Nanos(error_ms * 1_000_000));
        let [confirmed, refuted] = ["<", ">="].map(|is| format!("{path} {is} duration('{limit}')"));
        let claim = serde_json::json!({ "id": "a", "statement": "A.", "confirmed": confirmed, "refuted": refuted });
        evaluate_claim(&serde_json::from_value(claim).unwrap(), &cell, &[])
    };
    let lag = "write.delivery.lag.p99";
    assert_eq!(of(lag, "10ms", 2).verdict, Verdict::Confirmed);
    assert_eq!(of(lag, "5ms", 2).verdict, Verdict::Refuted);
    for undecided in [of(lag, "10ms", 3), of(lag, "5ms", 3)] {
        assert_eq!(undecided.verdict, Verdict::Inconclusive);
        assert!(undecided.reason.contains("clocks are known only to within 3"), "{undecided:?}");
    }
    assert_eq!(of("write.response.p99", "1s", 5_000).verdict, Verdict::Confirmed);
}
