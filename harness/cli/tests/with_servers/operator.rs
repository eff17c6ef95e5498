//! Tests scenarios with a user-supplied operator: reconciliation, webhooks, permissions and project discovery.

use kab_evidence::folder::RunFolder;
use kab_evidence::record::{Verdict, VerdictRecord};
use kab_scenario::parse_yaml;
use kab_test_needs::needs;

use crate::common::{KabProcess, Sandbox, assert_exit};

const SCENARIO: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/operator.yaml");
const CRD: &str = include_str!("../coupons.crd.yaml");
const SMALLEST_ROLE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/smallest-role.yaml");
const OWN_OBJECTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/own-objects.yaml");

#[needs(variants)]
#[test]
fn webhooks_status_and_conditions_of_own_objects_work() {
    let sandbox = Sandbox::new();
    let ended = sandbox.run(&[OWN_OBJECTS], &[]).wait();
    let record = sandbox.completed_record(&ended);
    let confirmed = record.verdicts.iter().filter(|one| one.verdict == Verdict::Confirmed);
    assert_eq!(confirmed.count(), 5, "{:#?}\n{}", record.verdicts, ended.stderr);
}

#[needs(variants)]
#[test]
fn an_operator_that_does_not_work_ends_a_suite_with_its_log_and_advice() {
    let sandbox = Sandbox::new();
    let namespace = "{ name: OWN, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }";
    let missing = "{ name: LICENCE, valueFrom: { configMapKeyRef: { name: none, key: a } } }";
    let container = format!("{{ env: [{{ name: MODE, value: fast }}, {namespace}, {missing}] }}");
    let deployment = format!(
        "{{ apiVersion: apps/v1, kind: Deployment, metadata: {{ name: a, namespace: shop }}, \
         spec: {{ template: {{ spec: {{ containers: [{container}] }} }} }} }}"
    );
    let sets = [
        "operator.command=[sh, -c, 'echo it has $MODE, $OWN and $WATCHED; exec sleep 600']",
        &format!("operator.manifests=[{deployment}]"),
        "operator.env.WATCHED={namespace}",
        "operator.atMost=2s",
        &format!(
            "entity={{ manifest: {}, template: {{ spec: {{ text: '{{text}}' }} }} }}",
            parse_yaml("crd", CRD.to_owned()).unwrap()
        ),
    ];
    let ended = sandbox.run(&["suite:operator"], &sets).wait();
    let record =
        RunFolder::open(&sandbox.out().join("operator-bugs")).unwrap().read_record().unwrap();
    let decided = |one: &&VerdictRecord| one.verdict != Verdict::Inconclusive;
    assert_eq!(record.verdicts.iter().find(decided), None, "{}", ended.stderr);
    for text in [
        "did not reconcile a first object",
        "operator-bugs/cells/bare/logs/operator.log",
        "it has fast, shop and kab01",
        "warning: the operator's manifests have no value for LICENCE",
        "--set 'operator.env.OWN={namespace}'",
        "Not run: operator-scale. The operator already failed",
    ] {
        assert!(ended.stderr.contains(text), "{text} is not in {}", ended.stderr);
    }
    assert!(!sandbox.out().join("operator-restart").exists());
    assert!(!ended.stderr.contains("lack these permissions"), "{}", ended.stderr);
}

#[needs(kubectl)]
#[test]
fn the_denied_requests_of_an_operator_that_reconciles_nothing_are_named() {
    let sandbox = Sandbox::new();
    let manifests = "{ apiVersion: v1, kind: ServiceAccount, metadata: { name: till, namespace: shop } }, \
        { apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRoleBinding, metadata: { name: till }, \
          roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: 'system:auth-delegator' }, \
          subjects: [{ kind: ServiceAccount, name: till, namespace: shop }] }";
    let sets = [
        "operator.command=[sh, -c, 'kubectl --cache-dir= get --raw /api/v1/services > /dev/null 2>&1']",
        &format!("operator.manifests=[{manifests}]"),
        &format!(
            "entity={{ manifest: {}, template: {{ spec: {{ text: '{{text}}' }} }} }}",
            parse_yaml("crd", CRD.to_owned()).unwrap()
        ),
    ];
    let ended = sandbox.run(&["operator-permissions"], &sets).wait();
    for text in [ended.stderr, sandbox.read("report.md")] {
        assert!(text.contains("has tried to use: list services"), "{text}");
    }
}

#[needs(kubectl)]
#[test]
fn the_folder_of_a_project_is_enough() {
    let sandbox = Sandbox::new();
    let project = sandbox.path().join("my shop");
    let file = |name: &str, text: &str| {
        let path = project.join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, text).unwrap();
    };
    file("config/crd/bases/coupons.yaml", CRD);
    let run = |sandbox: &Sandbox| {
        let args = ["run", "operator-idle", "--dry-run", "--operator", project.to_str().unwrap()];
        let output = sandbox.output(&args);
        let message = [output.stdout, output.stderr].map(|text| String::from_utf8(text).unwrap());
        (output.status.code(), message.concat())
    };
    let (code, message) = run(&sandbox);
    assert!(code == Some(2) && message.contains("no PROJECT file"), "{message}");
    file("PROJECT", "");
    file("Makefile", "build:\n\tgo build -o bin/manager cmd/main.go\n");
    file("config/default/kustomization.yaml", "namePrefix: shop-\nresources: [account.yaml]\n");
    let account =
        "apiVersion: v1\nkind: ServiceAccount\nmetadata: { name: manager, namespace: shop }\n";
    file("config/default/account.yaml", account);
    let (code, message) = run(&sandbox);
    assert!(code == Some(0) && message.contains("my shop/bin/manager"), "{message}");
    let unbuilt =
        sandbox.output(&["run", "suite:operator", "--operator", project.to_str().unwrap()]);
    assert_exit(&unbuilt, 2);
    assert!(String::from_utf8_lossy(&unbuilt.stderr).contains("bin/manager does not exist"));
}

#[needs(variants)]
#[test]
fn planted_faults_of_an_operator_are_found_and_no_others() {
    let sandbox = Sandbox::new();
    let ended = sandbox.run(&[SCENARIO], &[]).wait();
    let record = sandbox.completed_record(&ended);
    let refuted = record.verdicts.iter().filter(|one| one.verdict != Verdict::Confirmed);
    let refuted: Vec<_> = refuted.map(|one| (one.claim.as_str(), one.verdict)).collect();
    let expected = [
        ("idle-without-writes-with-the-fault", Verdict::Refuted),
        ("permissions-are-enough-with-the-fault", Verdict::Refuted),
    ];
    assert_eq!(refuted, expected, "{:#?}\n{}", record.verdicts, ended.stderr);
    let reconciled = &record.verdicts[0].reason;
    assert!(reconciled.contains("was true after each of 20 writes"), "{reconciled}");
    let changed = &record.verdicts[2].reason;
    assert!(changed.contains(" x status.turn of Coupon looper-"), "{changed}");
    assert!(ended.stderr.contains("lacks permissions: list secrets"), "{}", ended.stderr);
    let role = sandbox.read("cells/bare/requests-role.yaml");
    assert!(role.contains("resources: [\"coupons/status\"], verbs: [patch]"), "{role}");
}

#[needs(variants)]
#[test]
fn a_condition_that_holds_without_the_operator_ends_the_run() {
    let sandbox = Sandbox::new();
    let file = sandbox.path().join("crd.yaml");
    let status = "            status:\n";
    std::fs::write(&file, CRD.replace(status, &format!("{status}              default: {{}}\n")))
        .unwrap();
    let scenario = sandbox.path().join("idle.yaml");
    let (file, scenario) = (file.to_str().unwrap(), scenario.to_str().unwrap());
    let open = sandbox.output(&["init", file, "--operator", "sh -c 'sleep", "--out", scenario]);
    assert_exit(&open, 2);
    let idle = "sh -c 'exec sleep 600'";
    assert_exit(&sandbox.output(&["init", file, "--operator", idle, "--out", scenario]), 0);
    assert!(std::fs::read_to_string(scenario).unwrap().contains(r#"["sh","-c","exec sleep 600"]"#));
    let ended = sandbox.run(&[scenario], &[]).wait();
    assert!(ended.stderr.contains("any operator would pass"), "{}", ended.stderr);
    assert!(sandbox.record().verdicts.iter().all(|one| one.verdict == Verdict::Inconclusive));
}

#[test]
fn init_selects_a_crd_of_a_project_and_copies_its_sample() {
    let sandbox = Sandbox::new();
    let file = |name: &str, text: &str| {
        let path = sandbox.path().join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, text).unwrap();
    };
    file(
        "PROJECT",
        "resources: [{ kind: Cart, api: {} }, { kind: Coupon, api: {}, controller: true }]",
    );
    file("config/crd/bases/coupons.yaml", CRD);
    file("bin/manager", "");
    file("config/crd/bases/carts.yaml", &CRD.replace("oupon", "art"));
    file(
        "config/samples/one.yaml",
        "{ apiVersion: shop.example.com/v1, kind: Coupon, spec: { uses: 42 } }",
    );
    let project = sandbox.path().to_str().unwrap();
    let (out, samples) = (format!("{project}/own.yaml"), format!("{project}/config/samples"));
    let other =
        sandbox.output(&["init", project, "--out", &out, "--name", "Cart", "--sample", &samples]);
    assert_exit(&other, 2);
    assert!(String::from_utf8_lossy(&other.stderr).contains("has no object of the CRD `carts`"));
    assert_exit(&sandbox.output(&["init", project, "--out", &out]), 0);
    let text = std::fs::read_to_string(out).unwrap();
    assert!(text.contains("uses: 42") && text.contains("{args}"), "{text}");
}

#[needs(variants)]
#[test]
fn the_smallest_role_is_completed_by_its_test_and_fails_if_the_operator_does() {
    let sandbox = Sandbox::new();
    let starts = format!("operator.env.STARTS={}", sandbox.path().join("starts").display());
    let mut kab = sandbox.kab(&["run", SMALLEST_ROLE, "--set", &starts, "--out"]);
    // The operator exits if it inherits this variable. kab's own downloads skip a SOCKS proxy.
    kab.arg(sandbox.out()).env("all_proxy", "socks5://127.0.0.1:9");
    let ended = KabProcess::start(kab).wait();
    let record = sandbox.record();
    let confirmed = record.verdicts.iter().filter(|one| one.verdict == Verdict::Confirmed);
    assert_eq!(confirmed.count(), 3, "{:#?}\n{}", record.verdicts, ended.stderr);
    let role = sandbox.read("cells/bare/passes-role.yaml");
    assert!(role.contains("[\"secrets\"], verbs: [list]"), "{role}");
    assert!(role.contains("Not tested: updates, leader election"), "{role}");
}
