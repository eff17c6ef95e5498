//! Tests that invalid input produces a clear error and the right exit code, before any cluster starts.

use crate::common::{Sandbox, assert_exit};

fn assert_rejected(sandbox: &Sandbox, content: &[u8]) -> String {
    let file = sandbox.path().join("bad.yaml");
    std::fs::write(&file, content).unwrap();
    assert_path_rejected(sandbox, file.to_str().unwrap())
}

fn assert_path_rejected(sandbox: &Sandbox, path: &str) -> String {
    let out = sandbox.output(&["run", path, "--out", sandbox.out().to_str().unwrap()]);
    let stderr = assert_exit(&out, 2);
    assert!(!sandbox.out().exists(), "a run folder was made");
    assert!(out.stdout.is_empty());
    stderr
}

const QUICKSTART: &str = include_str!("../../../scenarios/quickstart.yaml");

#[test]
fn an_unknown_key_is_reported_with_line_and_suggestion() {
    let bad = QUICKSTART.replacen("rate:", "raet:", 1);
    assert_ne!(bad, QUICKSTART);
    let line = bad.lines().position(|l| l.contains("raet:")).unwrap() + 1;
    let message = assert_rejected(&Sandbox::new(), bad.as_bytes());
    assert!(message.contains(&format!("bad.yaml:{line}:")), "{message}");
    assert!(message.contains("raet") && message.contains("`rate`"), "{message}");
}

#[test]
fn malformed_files_are_rejected() {
    let sandbox = Sandbox::new();
    assert_rejected(&sandbox, b"");
    assert_rejected(&sandbox, b"\x7fELF\x00\x01\x02");
    assert_rejected(&sandbox, &vec![b'a'; 10 << 20]);
    assert_rejected(&sandbox, b"a: &x 1\nb: *x\n");
    assert_rejected(&sandbox, b"apiVersion: kab.dev/v1alpha1\napiVersion: kab.dev/v1alpha1\n");
    assert_path_rejected(&sandbox, sandbox.path().to_str().unwrap());
    assert_path_rejected(&sandbox, "/nonexistent.yaml");
    let message = assert_path_rejected(&sandbox, "quickstrat");
    assert!(message.contains("quickstart"), "{message}");
}

#[test]
fn invalid_overrides_are_rejected() {
    let sandbox = Sandbox::new();
    for set in ["steps.write.load.raet=1/s", "steps.write.load.rate=fast", "nonsense"] {
        let out = sandbox.output(&["run", "quickstart", "--set", set]);
        assert_eq!(out.status.code(), Some(2), "{set}");
    }
    // A flag that kab sets itself is rejected even in a dry run.
    let own = "cluster.apiserver.flags.encryption-provider-config=a";
    let out = sandbox.output(&["run", "quickstart", "--dry-run", "--set", own]);
    assert_eq!(out.status.code(), Some(2));
}

#[test]
fn a_crd_from_stdin_may_be_in_utf_16() {
    let sandbox = Sandbox::new();
    let crd = "apiVersion: apiextensions.k8s.io/v1\nkind: CustomResourceDefinition\n\
               metadata: { name: as.b.io }\nspec: { group: b.io, scope: Namespaced, \
               names: { plural: as, kind: A }, versions: [{ name: v1, served: true, storage: true, \
               schema: { openAPIV3Schema: { type: object } } }] }\n";
    let bytes: Vec<u8> =
        [0xff, 0xfe].into_iter().chain(crd.encode_utf16().flat_map(u16::to_le_bytes)).collect();
    let (file, out) = (sandbox.path().join("crd"), sandbox.path().join("a.yaml"));
    std::fs::write(&file, bytes).unwrap();
    let mut command = sandbox.kab(&["init", "-", "--out", out.to_str().unwrap()]);
    let made = command.stdin(std::fs::File::open(&file).unwrap()).output().unwrap();
    assert_exit(&made, 0);
    assert!(std::fs::read_to_string(out).unwrap().contains("kind: Scenario"));
}

#[test]
fn missing_and_newer_records_are_usage_errors() {
    let sandbox = Sandbox::new();
    let empty = sandbox.output(&["report", sandbox.path().to_str().unwrap()]);
    assert_eq!(empty.status.code(), Some(2));
    std::fs::write(sandbox.path().join("record.json"), br#"{"schemaVersion": 9999}"#).unwrap();
    let newer = sandbox.output(&["report", sandbox.path().to_str().unwrap()]);
    assert!(assert_exit(&newer, 2).contains("newer kab"));
}

#[test]
fn missing_binaries_are_an_environment_error() {
    let sandbox = Sandbox::new();
    let nowhere = sandbox.path().join("nowhere");
    let (assets, out) = (nowhere.to_str().unwrap(), sandbox.out());
    let out =
        sandbox.output(&["run", "quickstart", "--assets", assets, "--out", out.to_str().unwrap()]);
    let message = assert_exit(&out, 4);
    assert!(message.contains("nowhere"), "{message}");
    // Even a run that could not start has a report with the error.
    let report = sandbox.read("report.md");
    assert!(report.contains("nowhere"), "{report}");
}

#[test]
fn a_scenario_that_the_provider_cannot_run_is_rejected_in_one_line() {
    let message =
        assert_exit(&Sandbox::new().output(&["run", "stale-reads", "--provider=kind"]), 2);
    assert_eq!(message.lines().count(), 1, "{message}");
    assert!(
        message.contains("does not support `cluster.") && message.contains("`local`"),
        "{message}"
    );
}

#[test]
fn kab_asks_to_allow_a_disruption_only_if_the_scenario_could_then_run() {
    let on_my_cluster = |scenario| {
        let args = ["run", scenario, "--provider=existing", "--context=mine", "--dry-run"];
        assert_exit(&Sandbox::new().output(&args), 2)
    };
    let message = on_my_cluster("own-api-server");
    assert_eq!(message.lines().count(), 1, "{message}");
    assert!(!message.contains("--allow-disruptive"), "{message}");
    let message = on_my_cluster("design-size");
    assert!(message.contains("add `--allow-disruptive mine`"), "{message}");
}
