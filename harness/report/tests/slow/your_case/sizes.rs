//! Holds the limit in the answer, and `suite:sizes`, to the published calculator.

use std::path::Path;

use kab_scenario::suite::list_suite;
use kab_test_needs::needs;
use kab_verdict::cost::{CostModel, Shape};
use serde_json::json;

use super::{answers_of, settings};

#[needs(chromium)]
#[test]
fn the_answer_states_and_the_suite_runs_the_last_thousand_objects_that_get_a_yes() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").canonicalize().unwrap();
    let suite = list_suite(root.join("scenarios/suites/sizes.yaml").to_str().unwrap()).unwrap();
    let sets = |name: &str| &suite.iter().find(|run| run.name == name).unwrap().sets;
    let model = CostModel::published();
    let readme = std::fs::read_to_string(root.join("README.md")).unwrap();
    let answer = readme.split_once("<!-- answer -->").unwrap().1;
    let answer = answer.split_once("<!-- /answer -->").unwrap().0;
    for condition in
        ["with 4 GB", "10 watchers and 5 writes per second", "only a few lists at a time"]
    {
        assert!(answer.contains(condition), "{condition}");
    }
    for (name, shape, noun) in [
        ("budgets-flat", "one short text", "flat records"),
        ("budgets-orders", "order with 20 lines", "orders with 20 lines"),
    ] {
        let objects = sets(name).iter().find_map(|set| set.strip_prefix("objects="));
        let objects: u64 = objects.unwrap().parse().unwrap();
        assert!(answer.contains(&format!(" {},000 {noun}", objects / 1_000)), "{answer}");
        let sample = model.objects.samples.iter().find(|sample| sample.name == shape).unwrap();
        let Shape { bytes, fields, structure } = sample.shape;
        let inputs = [objects, objects + 1_000].map(|objects| {
            json!({
                "objects": objects, "size": format!("{bytes} B"), "fields": fields, "writes": 5, "subscribers": 10, "queued": true,
                "structure": format!("{}-{}-{}", structure.maps, structure.managed_keys, structure.managed_bytes),
            })
        });
        let (answers, _) = answers_of(&root.join("reports/published/index.html"), &inputs);
        assert!(
            answers.iter().map(|answer| answer.verdict.starts_with("Yes")).eq([true, false]),
            "{answers:#?}"
        );

        let mut advised = settings(&answers[0].command);
        advised.retain(|set| !set.starts_with("before="));
        assert!(
            advised.len() > 5 && advised.iter().all(|set| sets(name).contains(set)),
            "{advised:?}"
        );
        for larger in ["tripled", "streamed"] {
            assert!(
                sets(&format!("{name}-{larger}")).contains(&format!("objects={}", 3 * objects))
            );
        }
    }
}
