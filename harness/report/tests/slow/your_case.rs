//! Tests the form "Your case" of the published front page in Chromium. `your_case.html` fills it in.

use std::path::Path;

use kab_test_needs::needs;
use kab_verdict::cost::{CostModel, Shape, Workload};
use serde_json::{Value, from_value, json};

use crate::slow::browser::{FRONT_PAGE, chromium, run_probe};

/// Each case has URL parameters that change a small workload, the expected verdict, and a part of the reason.
const CASES: [(&str, &str, &str); 19] = [
    ("", "Yes, with these remedies.", "never"),
    ("objects=", "Not known yet.", "Enter the number of objects"),
    ("need=transactions", "No:", "half done"),
    ("need=erasure", "Yes,", "PostgreSQL fails at this, too"),
    ("need=every-event&writes=0.1", "No:", "API server restart"),
    ("need=every-event&writes=0.1&managed=on", "No:", "API server restart"),
    ("need=unique", "Yes,", "recommended design"),
    ("objects=10&writes=0&size=2000&fields=1", "No:", "Records above 1.5 MiB"),
    ("growth=100000", "No:", " days"),
    ("objects=30000&size=100&fields=1", "Yes,", "Raise etcd's quota"),
    ("objects=30000&size=100&fields=1&managed=on", "No:", "cannot raise the quota"),
    ("objects=10000&size=100&fields=1&shared=on", "Yes,", "a cluster of its own"),
    ("objects=800000&size=2", "Not known yet.", "Extrapolated: objects"),
    ("writes=200&subscribers=100000", "No:", "cannot check so large a case"),
    // Typed numbers give a range. The same numbers decide once a sample has given their structure.
    ("objects=100000&size=4&fields=200", "Not known yet.", "Paste a sample object"),
    ("objects=100000&size=4&fields=200&structure=6-5-74", "Yes,", "That fits into"),
    ("objects=1000&size=4&fields=200", "Yes,", " MiB to "),
    ("writes=300&size=0.3&fields=2&structure=6-4-61", "Not known yet.", "Measure your load"),
    ("objects=20000&size=100&fields=1&quota=8", "Yes,", "a compaction can stall"),
];

#[needs(chromium)]
#[test]
fn every_input_changes_the_decision_and_the_url_keeps_it() {
    let chromium = chromium();
    let sample = json!({"apiVersion": "a/v1", "metadata": {"name": "x", "labels": {"a": "b"}},
        "spec": {"secret": "ä & ö", "items": [{"count": 2}, {"count": null}]}});
    let probe = include_str!("your_case.html")
        .replace("CASES", &json!(CASES.map(|case| case.0)).to_string())
        .replace("SAMPLE", &sample.to_string());
    let (seen, console): (Value, _) = run_probe(&chromium, &probe, Path::new(FRONT_PAGE));
    let text = |name: &str| seen[name].as_str().unwrap();
    assert_eq!(console, Vec::<String>::new());

    assert_eq!(text("atStart"), "");
    let changes = seen["changes"].as_object().unwrap();
    assert!(changes.len() > 15 && changes.values().all(|changed| changed == true), "{changes:#?}");
    assert_eq!(text("url"), "?need=unique&objects=3000&size=2&writes=5&subscribers=10&shared=on");
    assert_eq!(text("fromUrl"), text("typed"));
    assert!(text("sampleUrl").contains("structure=") && !text("sampleUrl").contains("secret"));
    assert!(text("badSample").starts_with("Cannot read the sample"));
    assert!(text("onManaged").contains("does not allow the remedy"));
    assert!(!text("typed").contains("a compaction can stall"));
    assert!(text("badNumber").starts_with("Writes per second:"));

    for (index, (input, verdict, reason)) in CASES.into_iter().enumerate() {
        let result = seen["cases"][index].as_str().unwrap();
        assert!(result.starts_with(verdict) && result.contains(reason), "{input}: {result}");
    }
    for result in [text("typed"), seen["cases"][9].as_str().unwrap()] {
        let sets: Vec<_> = result.trim().split(" --set ").skip(1).map(str::to_owned).collect();
        assert!(sets.len() >= 4, "{result}");
        kab_scenario::Plan::new(&kab_scenario::load("workload", &sets).unwrap(), 1).unwrap();
    }

    // The cost model in JavaScript must agree with the one in Rust.
    assert_eq!(from_value::<Shape>(seen["shape"].clone()).unwrap(), Shape::of(&sample));
    let extremes: [Shape; 2] = from_value(seen["extremes"].clone()).unwrap();
    assert_eq!(extremes, Shape::extremes(1200.0, 500.0));
    let model: CostModel = from_value(seen["model"].clone()).unwrap();
    for (index, workload) in
        from_value::<[Workload; 2]>(seen["workloads"].clone()).unwrap().iter().enumerate()
    {
        let (rust, browser) = (json!(model.predict(workload)), &seen["predictions"][index]);
        assert_eq!(rust["extrapolated"], browser["extrapolated"]);
        for name in ["etcd", "etcdVersions", "heap", "resident", "cores"] {
            let ratio = rust[name].as_f64().unwrap() / browser[name].as_f64().unwrap();
            assert!((ratio - 1.0).abs() < 1e-9, "{name}: {rust} and {browser}");
        }
    }
}
