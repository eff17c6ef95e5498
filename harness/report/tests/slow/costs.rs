//! Checks that the embedded cost model matches the published runs, and tests its tables.

use std::path::Path;

use kab_report::costs::tables;
use kab_report::output::html::html;
use kab_report::output::markdown::markdown;
use kab_report::page::Page;
use kab_report::publish::RunData;
use kab_verdict::cost::{CostModel, Shape, Workload};
use kab_verdict::number::Number;
use kab_verdict::results::RunResults;

fn frozen(name: &str) -> RunData {
    RunData::read(&Path::new(super::frozen::DATA).join("published").join(name))
        .unwrap()
        .expect(name)
}

fn cost_runs(read: impl Fn(&str) -> RunData) -> [RunResults; 3] {
    ["cost-of-objects", "cost-of-requests", "crd-count-cost"].map(|name| {
        let data = read(name);
        let evaluation = data.evaluated_by(kab_verdict::reevaluate);
        RunResults::with_scenario(name, Some(data.scenario), evaluation.record, evaluation.cells)
    })
}

#[test]
fn the_embedded_model_is_the_fit_of_the_published_runs_and_needs_valid_ones() {
    let mut runs = cost_runs(|name| {
        RunData::read(&Path::new("../../reports/published").join(name)).unwrap().expect(name)
    });
    let model = CostModel::fit(&runs).unwrap().with_safe_cpu_times();
    // After any write of this file, cargo compiles `kab-verdict` and all that depends on it again.
    if std::env::var_os("UPDATE").is_some() && CostModel::published() != model {
        let json = serde_json::to_string_pretty(&model).unwrap() + "\n";
        std::fs::write("../verdict/src/cost/published.json", json).unwrap();
    } else {
        assert_eq!(CostModel::published(), model, "run `just regenerate`");
    }
    assert!(model.heap_per_crd.is_some());
    assert_eq!(CostModel::fit(&runs[1..]), None);
    runs[1].record.cells[0].validity.invalidate("kab sent requests late.");
    assert_eq!(CostModel::fit(&runs), None);
}

#[test]
fn the_peak_memory_of_the_long_runs_is_predicted_within_a_quarter() {
    let address = serde_json::json!({ "street": "1 Main Street", "city": "Springfield" });
    let order = serde_json::json!({
        "annotations": { "kab.dev/op": "x".repeat(20) },
        "spec": { "number": "x".repeat(16), "customer": "ann", "quantity": 12, "note": "x".repeat(800), "address": address },
    });
    let Shape { bytes, fields, structure } = Shape::of(&order);
    let model = CostModel::fit(&cost_runs(frozen)).unwrap();
    // The orders at the end of the run.
    for (name, objects, writes, subscribers) in [
        ("design-size", 15_000.0, 100.0, 100.0),
        ("design-size-replicated", 10_000.0, 50.0, 100.0),
        ("design-writes", 14_500.0, 100.0, 10.0),
        ("design-subscribers", 5_500.0, 50.0, 500.0),
    ] {
        let cells = frozen(name).evaluated_by(kab_verdict::reevaluate).cells;
        let measured =
            Number::at("server.apiserver.residentPeak", &cells[0]).unwrap().value.unwrap();
        let workload = Workload {
            objects,
            bytes,
            fields,
            writes,
            subscribers,
            structure: Some(structure),
            ..Workload::default()
        };
        let ratio = model.predict(&workload).resident / measured;
        assert!((0.75..1.25).contains(&ratio), "{name}: {ratio}");
    }
}

#[test]
fn only_runs_that_fit_or_check_the_model_show_costs() {
    for (name, text) in [
        ("cost-of-objects", "Heap, from a sample"),
        ("cost-of-requests", "CPU time per listed object"),
        ("workload", "Predicted after 10 min"),
    ] {
        let page = Page::of(&frozen(name).evaluated_by(kab_verdict::reevaluate));
        assert!(markdown(&page).contains(text) && html(&page).unwrap().contains(text), "{name}");
    }
    assert!(
        Page::of(&frozen("crd-count-cost").evaluated_by(kab_verdict::reevaluate)).costs.is_empty()
    );
}

#[test]
fn an_error_above_its_target_is_marked() {
    let mut model = CostModel::published();
    let index = model.objects.samples.iter().position(|of| of.held_out).unwrap();
    let predicted = model.objects.per_object(&model.objects.samples[index].shape);
    let measured = &mut model.objects.samples[index].some;
    (measured.etcd, measured.heap) = (predicted.etcd / 0.8, predicted.heap / 1.2);
    assert_eq!(tables(&model)[2].rows[0].cells[1..3], ["✗ -20 %", "✓ +20 %"]);
}
