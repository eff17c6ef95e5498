//! Tests `--crd` and `suite:your-crd`, with a CRD that has all the traits which make such a test hard.

mod with_servers;

use serde_json::json;

use crate::common::{Sandbox, assert_exit};

const FILES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/your_crd");

fn file(name: &str) -> String {
    format!("{FILES}/{name}")
}

/// Returns the scenario that `kab init` writes for a sample with 2,000 points, and with `roles`.
fn init(sandbox: &Sandbox, roles: &str) -> String {
    let [sample, manifests, scenario] = ["sample.json", "roles.yaml", "surveys.yaml"]
        .map(|name| sandbox.path().join(name).display().to_string());
    let survey = json!({
        "apiVersion": "maps.example.org/v2", "kind": "Survey", "metadata": { "name": "north" },
        "area": { "since": "2030-01-01T00:00:00Z" }, "status": { "points": vec!["a point"; 2_000] },
    });
    std::fs::write(&sample, survey.to_string()).unwrap();
    std::fs::write(&manifests, roles).unwrap();
    let crd = file("crd.yaml");
    let args = ["init", &crd, "--sample", &sample, "--manifests", &manifests, "--out", &scenario];
    let stderr = assert_exit(&sandbox.output(&args), 0);
    let last = stderr.lines().last().unwrap();
    assert!(last.contains(&format!("kab run suite:your-crd --crd {scenario}")), "{stderr}");
    scenario
}

fn dry_run(sandbox: &Sandbox, args: &[&str], code: i32) -> String {
    let output = sandbox.output(&[&["run", "suite:your-crd", "--dry-run"], args].concat());
    assert_exit(&output, code) + &String::from_utf8_lossy(&output.stdout)
}

#[test]
fn the_dry_run_says_what_is_missing() {
    let sandbox = Sandbox::new();
    let warnings = ["generated objects are smaller", "kab init CRD --manifests"];
    let direct = dry_run(&sandbox, &["--crd", &file("crd.yaml")], 0);
    assert!(warnings.iter().all(|text| direct.contains(text)), "{direct}");
    let scenario = init(&sandbox, include_str!("roles.yaml"));
    let complete =
        dry_run(&sandbox, &["--crd", &scenario, "--set=quota=1MB", "--set=writes=1/m"], 0);
    assert!(!warnings.iter().any(|text| complete.contains(text)), "{complete}");
    assert!(complete.contains("no conversion webhook"), "{complete}");

    let too_many =
        dry_run(&sandbox, &["--crd", &scenario, "--set=objects=1000000", "--set=memory=900GB"], 4);
    assert!(too_many.contains("need at least"), "{too_many}");
}

#[test]
fn wrong_arguments_are_rejected_before_anything_starts() {
    let sandbox = Sandbox::new();
    let existing = ["--provider=existing", "--context=mine", "--allow-disruptive=mine"];
    for (args, reason) in [
        (&existing[..], "can run none of the scenarios"),
        (&["--set=object=5"], "no parameter `object`"),
        (&["--set=quota=much"], "\"much\" is not"),
        (&["--fail-on=problem", "--reference=a"], "cannot be used with"),
        (&["--fail-on=problem", "--with-remedy=luck"], "`streamed-lists`"),
        (&["--crd=absent.yaml"], "absent.yaml"),
        (&["--crd=scenarios/crds/items-and-payments.yaml"], "contains 2 CRDs"),
        (&["--crd=scenarios/quickstart.yaml"], "has no `entity`"),
    ] {
        let printed = dry_run(&sandbox, args, 2);
        assert!(printed.contains(reason), "{args:?}: {printed}");
    }
    let out = sandbox.path().join("surveys.yaml").display().to_string();
    let crd = file("crd.yaml");
    let no_roles = sandbox.output(&["init", &crd, "--manifests", &crd, "--out", &out]);
    assert!(assert_exit(&no_roles, 2).contains("has no role and no binding"));
}

#[test]
fn objects_of_different_sizes_are_not_copied() {
    let plan = |points: &str| {
        let set = format!("--set=entity.status.points=[{{ '{{repeat:{points}}}': a }}]");
        let output = Sandbox::new().output(&["run", &file("copies.yaml"), "--dry-run", &set]);
        let warns = assert_exit(&output, 0).contains("through the API server");
        (warns, String::from_utf8_lossy(&output.stdout).contains("directly into the database"))
    };
    assert_eq!([plan("9..9"), plan("1..9")], [(false, true), (true, false)]);
}

#[test]
fn a_wrong_parameter_gets_one_error_with_its_own_name() {
    let sandbox = Sandbox::new();
    dry_run(&sandbox, &["--set=memory=1.5Gi", "--set=quota=512M", "--set=watchers=0"], 0);
    for set in ["memory=lots", "watchers=-1", "writes=7", "objects=few", "watcher=3"] {
        let printed = dry_run(&sandbox, &["--set", set], 2);
        let name = format!("`{}`", set.split('=').next().unwrap());
        assert!(printed.contains("\n1 problem in --set"), "{printed}");
        assert!(printed.contains(&name) && printed.lines().count() < 12, "{printed}");
    }
}

#[test]
fn roles_for_other_kinds_are_no_test_of_rbac() {
    let sandbox = Sandbox::new();
    let scenario = init(&sandbox, &include_str!("roles.yaml").replace("[surveys]", "[atlases]"));
    let printed = dry_run(&sandbox, &["--crd", &scenario], 0);
    assert!(printed.contains("a rule for `surveys.maps.example.org`"), "{printed}");
}

#[test]
fn the_dry_run_counts_the_bytes_of_the_sample() {
    let sandbox = Sandbox::new();
    let scenario = init(&sandbox, include_str!("roles.yaml"));
    let output = sandbox.output(&["run", "your-crd-etcd", "--dry-run", "--crd", &scenario]);
    // 1,001 objects of 20 kB.
    let plan = String::from_utf8(output.stdout).unwrap();
    assert!(plan.contains("1,101 writes with 20 MB of payload"), "{plan}");
}
