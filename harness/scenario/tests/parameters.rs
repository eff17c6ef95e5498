//! Tests `spec.parameters`: setting values by name, precedence over defaults, and error messages.

use kab_scenario::{Loaded, Plan, Problems, Style, load, load_text};

const SCENARIO: &str = "\
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: { name: sized, summary: Does it work with my numbers? }
spec:
  question: Does it work with my numbers?
  systems: [naive]
  parameters:
    size:
      description: Size of each object
      default: 1kB
      sets: [steps.fill.seed.payload.size, steps.write.load.payload.size]
    writes: { description: Writes per second, default: 10/s, sets: [steps.write.load.rate] }
  steps:
    - { name: fill, seed: { count: 5 } }
    - { name: write, load: { duration: 2s } }
  claims:
    - { id: some, statement: Some are written., confirmed: write.ops.ok > 0, refuted: write.ops.ok == 0 }
";

fn loaded(text: &str, sets: &[&str]) -> Result<Loaded, Problems> {
    let sets: Vec<_> = sets.iter().map(|&set| set.to_owned()).collect();
    load_text("sized.yaml", text.to_owned(), None, &sets)
}

/// Size in both steps, and the rate.
fn values(sets: &[&str]) -> [serde_json::Value; 3] {
    let loaded = loaded(SCENARIO, sets).unwrap_or_else(|p| panic!("{}", p.render(Style::Plain)));
    let steps = serde_json::to_value(&loaded.scenario.spec.steps).unwrap();
    ["/0/seed/payload/size", "/1/load/payload/size", "/1/load/rate"]
        .map(|path| steps.pointer(path).unwrap().clone())
}

#[test]
fn a_parameter_sets_all_its_fields_and_a_path_wins() {
    assert_eq!(values(&[]), ["1kB", "1kB", "10/s"]);
    assert_eq!(values(&["size=4kB", "writes=80/s"]), ["4kB", "4kB", "80/s"]);
    assert_eq!(values(&["size=4kB", "size=5kB"]), ["5kB", "5kB", "10/s"]);
    let path = "steps.write.load.payload.size=9kB";
    assert_eq!(values(&[path, "size=4kB"]), ["4kB", "9kB", "10/s"]);
}

#[test]
fn the_plan_shows_and_keeps_what_was_set() {
    let plan = Plan::new(&loaded(SCENARIO, &["size=4kB"]).unwrap(), 1).unwrap();
    assert_eq!(plan.sets, ["size=4kB"]);
    let described = plan.describe();
    assert!(described.contains("\n  size=4kB     Size of each object\n"), "{described}");
    assert!(described.contains("\n  writes=10/s  Writes per second\n"), "{described}");
}

#[test]
fn the_workload_scenario_accepts_parameters() {
    let sets = ["objects=30000", "size=4kB", "writes=80/s", "subscribers=400"];
    let loaded = load("workload", &sets.map(str::to_owned));
    let loaded = loaded.unwrap_or_else(|p| panic!("{}", p.render(Style::Plain)));
    let plan = Plan::new(&loaded, 1).unwrap().describe();
    assert!(plan.contains("subscribers=400"), "{plan}");
    assert!(plan.contains("400 plain watchers"), "{plan}");
}

#[test]
fn mistakes() {
    let load_error =
        |text: &str, sets: &[&str]| loaded(text, sets).unwrap_err().render(Style::Plain);
    let all = [
        load_error(SCENARIO, &["sise=4kB", "colour=red"]),
        // One value in two fields is one mistake.
        load_error(SCENARIO, &["size=much"]),
        load_error(SCENARIO, &["questio=1"]),
        load_error(&SCENARIO.replace("steps.write.load.rate", "steps.write.load.raet"), &[]),
        load_error(&SCENARIO.replace("    writes:", "    tier:"), &[]),
    ];
    insta::with_settings!({ omit_expression => true, prepend_module_to_snapshot => false }, {
        insta::assert_snapshot!("parameters", all.join("\n"));
    });
}
