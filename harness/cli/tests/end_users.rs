//! Tests that `end-users` keeps its steps of scale out of a user's own cluster.

use kab_scenario::{Plan, load, load_suite};

#[test]
fn the_suite_has_only_a_small_shop_in_an_existing_cluster_and_says_so() {
    let sets = ["provider=existing", "context=mine", "allowDisruptive=mine"]
        .map(|set| format!("cluster.{set}"));
    let suite = load_suite("rbac", &sets, &[]).unwrap();
    assert!(suite.left_out_lines().concat().contains("leaves out the steps of scale"));
    let small = &suite.runs.iter().find(|run| run.name == "end-users").unwrap().loaded;
    let whole = load("end-users", &[]).unwrap();
    assert!(whole.warnings.is_empty());
    for (loaded, is_large) in [(small, false), (&whole, true)] {
        let plan = Plan::new(loaded, 1).unwrap();
        let steps = serde_json::to_string(&loaded.scenario.spec.steps).unwrap();
        assert_eq!(plan.cells.len(), 4);
        assert_eq!(
            [steps.contains("ClusterRoleBinding"), plan.cost().requests > 300],
            [is_large; 2]
        );
    }
}

mod with_servers {
    use kab_test_needs::needs;

    use crate::common::Sandbox;
    use crate::common::kept_system::Terminal;

    #[needs(nightly)]
    #[test]
    fn the_small_shop_gives_the_expected_verdicts() {
        let sandbox = Sandbox::new();
        let terminal = Terminal::open(&sandbox, "default");
        terminal.run("KUBECONFIG=$(kab up)").unwrap();
        let run = "kab run end-users --provider existing --context kab --allow-disruptive kab";
        assert!(terminal.run(run).unwrap().contains("Problem found"));
    }
}
