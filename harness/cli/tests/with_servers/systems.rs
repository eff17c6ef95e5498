//! Tests `--system`, which compares several systems in one run.

use kab_evidence::folder::RunFolder;
use kab_test_needs::needs;

use crate::common::{KabProcess, SHORT_QUICKSTART, Sandbox};

/// Long enough to measure what the systems use at rest.
const REST: &str = "steps.linger.wait.atMost=2s";

fn start(sandbox: &Sandbox, systems: &str) -> KabProcess {
    sandbox.run(&["quickstart", "--system", systems], &[&SHORT_QUICKSTART[..], &[REST]].concat())
}

#[needs(variants)]
#[test]
fn two_systems_make_one_report_with_a_column_for_each() {
    let sandbox = Sandbox::new();
    let ended = start(&sandbox, "naive,hardened").wait();
    let record = sandbox.completed_record(&ended);
    // The record stores the option, so that a resumed or repeated run uses it.
    assert!(record.scenario.set.contains(&"systems=[naive, hardened]".to_owned()));
    let systems: Vec<_> = record.cells.iter().map(|cell| cell.system.as_str()).collect();
    assert_eq!(systems, ["naive", "hardened"]);
    assert_eq!(record.cells[0].defects.len(), 15);
    assert!(record.cells[0].differences.contains(&"noTransaction".to_owned()));
    assert_eq!(record.cells[1].defects, Vec::<String>::new());
    assert_eq!(record.cells[0].settings["etcd fsync"], "on");

    let evaluation = kab_verdict::evaluate(&RunFolder::open(&sandbox.out()).unwrap()).unwrap();
    assert_eq!(evaluation.side_by_side[0].columns.len(), 2);
    for cell in &evaluation.cells {
        let step = cell.step("write").unwrap();
        let (ops, cost) = (step.ops.clone().unwrap(), step.cost.clone().unwrap());
        let has = |name: &str| cost.processes.iter().any(|share| share.name.starts_with(name));
        for part in ["etcd", "kube-apiserver", "gateway", "informer"] {
            assert!(has(part), "{part} is not in {:?}", cost.processes);
        }
        assert!(!has("kab") && !has("host"), "{:?}", cost.processes);
        // Cross-check: the API server's CPU time is a part of the system's total.
        let servers = step.servers.clone().unwrap();
        assert!(cost.cpu.unwrap() > servers.apiserver.unwrap().cpu);
        assert_eq!(cost.written.unwrap(), {
            let each = cost.processes.iter().filter_map(|share| share.written);
            each.sum::<u64>()
        });
        // Every write had 256 bytes, and etcd has synced each to its log.
        assert!(cost.written.unwrap() > ops.ok * 256, "{cost:?}");
        assert!(cost.rest_cores.unwrap() < cost.cores.unwrap(), "{cost:?}");
    }
    for expected in ["The systems side by side: step write", "CPU time for each acknowledged"] {
        assert!(ended.stderr.contains(expected), "{}", ended.stderr);
    }
}

#[test]
fn unknown_and_duplicate_systems_are_rejected() {
    let sandbox = Sandbox::new();
    for (systems, expected) in
        [("naive,hardend", "did you mean `hardened`?"), ("naive,naive", "exists already")]
    {
        let ended = start(&sandbox, systems).wait();
        assert_eq!(ended.code, Some(2), "{}", ended.stderr);
        assert!(ended.stderr.contains(expected), "{}", ended.stderr);
        assert!(!sandbox.out().exists());
    }
}

#[test]
fn a_dry_run_plans_a_cell_for_each_system() {
    let sandbox = Sandbox::new();
    let args = ["run", "quickstart", "--system", "naive,conventional", "--dry-run"];
    let out = sandbox.output(&args);
    let text = String::from_utf8(out.stdout).unwrap();
    assert!(text.contains("2 cells") && text.contains("systems=[naive, conventional]"), "{text}");
}
