//! Tests which cells a remedy adds to the plan, and the errors for invalid remedies.

use kab_scenario::{Plan, Style, load_text};

const SCENARIO: &str = r"
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: { name: arms, summary: A test. }
spec:
  question: Do writes fail?
  systems: [naive, hardened, conventional]
  matrix:
    rate: { path: steps.write.load.rate, values: [1/s, 2/s] }
  remedies:
    - { name: harden, what: Harden., cost: None., managed: true, system: hardened }
    - name: wait
      what: Wait.
      cost: Time.
      managed: true
      system: naive
      where: { rate: 2/s }
      set: { cluster.etcd.fsync: false }
  steps:
    - { name: pause, arms: [wait], wait: { until: elapsed, atMost: 1s } }
    - { name: write, load: { rate: 1/s, duration: 5s } }
    - { name: probe, arms: [problem], request: { path: /api/todo } }
  claims:
    - { id: fail, statement: Writes fail., confirmed: write.ops.failed > 0, refuted: write.ops.failed == 0 }
";

fn plan(sets: &[&str]) -> Result<Plan, String> {
    let sets: Vec<_> = sets.iter().map(ToString::to_string).collect();
    let loaded = load_text("arms.yaml", SCENARIO.to_owned(), None, &sets);
    Ok(Plan::new(&loaded.map_err(|wrong| wrong.render(Style::Plain))?, 1).unwrap())
}

#[test]
fn only_the_cells_of_a_remedy_have_its_changes_and_steps() {
    let plan = plan(&[]).unwrap();
    assert_eq!(plan.cells.len(), 7);
    for cell in &plan.cells {
        let steps: Vec<_> = cell.spec.steps.iter().map(|step| step.name.as_str()).collect();
        let remedied = cell.id == "naive-rate=2_s-with_remedy=wait";
        assert_eq!(
            steps,
            if remedied { ["pause", "write"] } else { ["write", "probe"] },
            "{}",
            cell.id
        );
        assert_eq!(cell.spec.cluster.etcd.fsync, !remedied);
    }
}

#[test]
fn a_remedy_does_not_run_without_its_system_or_when_switched_off() {
    assert_eq!(plan(&["systems=[hardened]"]).unwrap().cells.len(), 2);
    assert_eq!(plan(&["remedies=[]"]).unwrap().cells.len(), 6);
}

#[test]
fn a_remedy_does_not_run_where_the_cluster_lacks_it() {
    let cells = |set| plan(&["remedies.wait.since='1.36'", set]).unwrap().cells.len();
    assert_eq!(cells("cluster.kubernetes='1.36'"), 7);
    assert_eq!(cells("cluster.kubernetes='1.35'"), 6);
    assert_eq!(cells("cluster.datastore=sqlite"), 6);
}

#[test]
fn a_step_that_the_provider_cannot_run_leaves_out_only_its_remedy() {
    let step = "steps.pause={name: pause, arms: [wait], systems: [naive], etcd: compact}";
    let cells = |provider| plan(&[step, provider]).unwrap().cells.len();
    assert_eq!((cells("cluster.provider=local"), cells("cluster.provider=k3s")), (7, 6));
}

#[test]
fn managed_has_three_values() {
    use kab_scenario::model::Managed::{Available, NotAvailable, Provider};
    for (written, managed) in [("true", Available), ("provider", Provider), ("false", NotAvailable)]
    {
        let plan = plan(&[&format!("remedies.harden.managed={written}")]).unwrap();
        assert_eq!(plan.scenario.spec.remedies[0].managed, managed);
        assert_eq!(serde_json::to_string(&managed).unwrap().trim_matches('"'), written);
    }
}

#[test]
fn mistakes_are_named_before_anything_starts() {
    for (set, message) in [
        ("steps.pause.arms=[wiat]", "no remedy is named `wiat`"),
        ("remedies.harden.name=wait", "exists already"),
        ("remedies.harden.name=problem", "cannot be named"),
        ("remedies.harden.system=conventional", "must run on Kubernetes"),
        ("remedies.harden={name: none, what: x, cost: x, managed: true}", "changes nothing"),
        ("remedies.wait.managed=providers", "provider"),
        ("claims.fail.baselineVariant=with an index", "names a result of PostgreSQL and NATS"),
        ("remedies.wait.reducesBy=0.5", "needs a number"),
        ("remedies.wait.where.rate=3/s", "does not have this value"),
        ("remedies.wait.set={steps.wirte.load.rate: 1/s}", "has no `wirte`"),
        ("remedies.wait.set={steps.write.load.rate: fast}", "with the remedy `wait`"),
        ("remedies.wait.set={claims.fail.refuted: run.valid}", "cannot change `claims`"),
        ("remedies.wait.overhead={what: x, value: write.nothing}", "has no `nothing`"),
        (
            "headline={what: x, value: write.ops.ok, for: {wiat: write.ops.ok}}",
            "no system or remedy",
        ),
    ] {
        let error = plan(&[set]).map(drop).unwrap_err();
        assert!(error.contains(message), "{set}: {error}");
    }
}

#[test]
fn other_texts_and_claims_are_the_same_experiment_but_other_steps_are_not() {
    let same = |set| plan(&[]).unwrap().runs_like(&plan(&[set]).unwrap());
    assert!(same("claims.fail.confirmed=write.ops.failed > 1") && same("remedies.wait.cost=More."));
    assert!(!same("steps.write.load.duration=6s") && !same("cluster.etcd.members=3"));
    assert!(!same("remedies.wait.set={cluster.etcd.fsync: true}"));
}
