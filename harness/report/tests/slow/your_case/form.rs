//! Tests each input of the form, its URL, and its answers for runs whose results are known. `form.html` fills it in.

use kab_test_needs::needs;
use kab_verdict::cost::{CostModel, Shape, Workload};
use serde_json::{Value, from_value, json};

use crate::slow::browser::{chromium, run_probe};
use crate::slow::frozen::PAGES;

/// An object with 250 records of three fields, and one with a single text, as the form keeps a pasted sample.
const RECORDS: &str = "size=10.325&fields=752&structure=254-4-54";
const TEXT: &str = "fields=2&structure=4-3-39";

/// Small records on a server with much memory.
const FLAT: &str = "size=0.284&fields=2&structure=6-4-61&memory=128";

const OVER: &str = "No, not on this control plane, because ";
const UNKNOWN: &str = "Not known yet, because ";

/// Each case has URL parameters that change a small workload, the expected verdict, and a part of the reason.
const CASES: &[(&str, &str, &str)] = &[
    (
        "",
        "Yes, with the remedies below, because ",
        "Every application needs its remedies: admission policies against mass deletion",
    ),
    ("objects=", UNKNOWN, "Enter the number of objects"),
    ("objects=0", UNKNOWN, "Enter the new objects per day"),
    ("objects=0&growth=40&retention=30&TEXT", "Yes,", "The numbers are for 1,200 objects"),
    ("TEXT&managed=on", "Yes,", "run kab inspect --context"),
    ("TEXT", "Yes,", "with up to 20 tenants"),
    ("writes=", UNKNOWN, "Enter the writes per second"),
    ("TEXT&memory=", "Yes, with the remedies below and ", "Each API server needs"),
    (
        "objects=2000&RECORDS&subscribers=20&memory=unknown",
        UNKNOWN,
        "because each API server needs",
    ),
    ("shared=on", "Yes,", "a client that updates in a loop"),
    ("growth=100000&retention=1 h&TEXT", "Yes,", "The numbers are for 4,167 objects"),
    ("objects=30000&size=0.2&TEXT&writes=0&subscribers=1&memory=1.4", "Yes,", "quota=2048MiB"),
    (
        "objects=30000&size=0.2&TEXT&writes=0&subscribers=1&memory=1.4&versions=5",
        "No",
        "--set versions=5",
    ),
    ("objects=2000&RECORDS&writes=0&subscribers=50&selected=4 %25", "Yes,", "--set shares=25"),
    ("TEXT&cores=1", "Yes,", "--set cores=1"),
    ("TEXT&cores=4", "Yes,", "The times are extrapolated"),
    // With enough memory, time is the limit.
    ("FLAT&objects=200000&subscribers=3&streamed=on", "Yes,", "relist=stream"),
    ("FLAT&objects=300000&subscribers=10&queued=on", UNKNOWN, "each LIST takes"),
    ("FLAT&objects=300000&subscribers=20", OVER, "the API server ends it after 60 s"),
    ("FLAT&objects=150000&subscribers=10&queued=on", "Yes,", "noPriorityLevel=false"),
    ("FLAT&objects=150000&subscribers=10&queued=on&cores=1", UNKNOWN, "each LIST takes"),
    // More memory must not take away the priority level as a remedy.
    ("objects=15000&size=10&TEXT&subscribers=20&memory=4", "Yes,", "You need the priority level"),
    ("objects=15000&size=10&TEXT&subscribers=20&memory=64", "Yes,", "You need the priority level"),
    ("objects=35000&size=10&TEXT&subscribers=20&memory=8", OVER, "tick its box"),
    ("objects=35000&size=10&TEXT&subscribers=20&memory=64", OVER, "tick its box"),
    ("objects=1000&size=1&writes=100&subscribers=5", UNKNOWN, "depends on the CPU time of a write"),
    ("need=transactions", "No:", "half done"),
    ("need=erasure", "Yes,", "PostgreSQL fails at this, too"),
    ("need=every-event&writes=0.1", "No:", "API server restart"),
    ("need=every-event&writes=0.1&managed=on", "No:", "API server restart"),
    ("need=unique", "Yes,", "recommended design"),
    ("objects=10&writes=0&size=2000&fields=1", "No:", "Records above 1.5 MiB"),
    ("objects=10&writes=0&size=1.5MiB&fields=1", "No:", "Records above 1.5 MiB"),
    ("objects=200k&size=50&TEXT&quota=16&memory=64", "No:", "8 GiB at most"),
    ("objects=1000&size=100&writes=100&subscribers=2&memory=8", OVER, "because etcd needs"),
    ("growth=100000", "No:", " days"),
    ("objects=30000&size=100&TEXT&memory=64", OVER, "raise etcd's quota"),
    ("objects=30000&size=100&TEXT&memory=64&managed=on", OVER, "cannot raise the quota"),
    ("objects=10000&size=100&TEXT&memory=64&shared=on", OVER, "a cluster of its own"),
    ("TEXT&quota=55 MB", "Yes,", "The limit is 55 MB, which is your quota"),
    ("TEXT&quota=30 MB", UNKNOWN, "too close to the limit"),
    ("TEXT&quota=13 MB", OVER, "It starts with 2,521 objects"),
    ("writes=200&subscribers=100000", "No:", "cannot check this case"),
    // Typed numbers give a range. The same numbers decide once a sample has given their structure.
    ("objects=10000&size=4&fields=200", UNKNOWN, "Paste a sample object"),
    (
        "objects=10000&size=4&fields=200&structure=6-5-74",
        "Yes,",
        "--set size=3207B --set records=18 ",
    ),
    (
        "objects=5000&size=4&writes=10&subscribers=1&memory=16&quota=120MB",
        UNKNOWN,
        "at the upper end of the range",
    ),
    // DNS records, shopping carts and scan reports.
    ("objects=8000&size=0.6&subscribers=60", "Yes,", "noPriorityLevel=false"),
    ("objects=20000&size=4&writes=300&subscribers=0", UNKNOWN, "because etcd needs"),
    ("objects=30000&RECORDS&writes=1&subscribers=0", OVER, "even without a crash"),
    ("objects=30000&size=10&writes=1&subscribers=0", UNKNOWN, "would be killed"),
    // `watch-storm`, and two remedies that ended it.
    ("objects=2000&RECORDS&writes=0&subscribers=50", OVER, "This watch storm needs 10 GB"),
    ("objects=2000&RECORDS&writes=0&subscribers=50&queued=on", "Yes,", "before=30s"),
    ("objects=2000&RECORDS&writes=0&subscribers=50&streamed=on", "Yes,", "relist=stream"),
    // Twice the data of that run.
    ("objects=4000&RECORDS&writes=0&subscribers=50&streamed=on", UNKNOWN, "tick its box"),
    ("objects=4400&RECORDS&writes=0&subscribers=50&streamed=on&queued=on", UNKNOWN, "more memory"),
    // `design-bad-day` with 100 watchers, which did not always recover, and its published load, which did.
    (
        "objects=10000&size=0.989&fields=7&structure=8-10-148&writes=100&subscribers=100&queued=on&streamed=on",
        UNKNOWN,
        "because the recovery from a crash takes",
    ),
    (
        "objects=10000&size=0.989&fields=7&structure=8-10-148&writes=50&subscribers=30&queued=on",
        "Yes,",
        "the recommended design used 1.26",
    ),
    // `design-bad-day` with its default load, which no published run has.
    (
        "objects=10000&size=0.989&fields=7&structure=8-10-148&writes=100&subscribers=50&queued=on",
        UNKNOWN,
        "because it depends on the CPU time of a write",
    ),
    (
        "objects=10000&size=0.989&TEXT&writes=120&subscribers=20&queued=on",
        UNKNOWN,
        "Extrapolated: writes",
    ),
];

/// What failed in a run, with the limits of that run, and the run that the answer must cite.
const FAILURES: &[(&str, &str)] = &[
    ("objects=16000&size=50&TEXT&writes=25&quota=8", "threshold-bytes"),
    ("objects=80000&size=50&TEXT&writes=25&quota=8", "threshold-bytes"),
    ("objects=56000&size=10&TEXT&quota=8", "threshold-bytes"),
    ("objects=190000&size=10&TEXT&quota=8", "threshold-bytes"),
    ("objects=40000&size=10&fields=602&structure=304-4-54", "threshold-list-many-fields"),
    ("objects=1&size=1&TEXT&writes=830", "threshold-writes"),
    ("objects=1&size=0.3&TEXT&writes=10&subscribers=5600", "threshold-watchers"),
    ("objects=1&size=0.3&TEXT&writes=10&subscribers=6800", "threshold-watchers"),
    ("objects=10000&size=1&TEXT&writes=250&managed=on", "threshold-writes"),
    ("objects=2000&RECORDS&subscribers=40&memory=4GiB", "watch-storm"),
    ("objects=2000&RECORDS&subscribers=1000&selected=100&memory=4GiB", "watch-storm"),
    ("objects=500&RECORDS&subscribers=80&memory=1.5GiB", "watch-storm"),
    ("objects=5000&RECORDS&subscribers=100&memory=4GiB", "watch-storm"),
    ("objects=5000&RECORDS&subscribers=100&memory=4GiB&streamed=on", "watch-storm"),
    ("objects=2000&RECORDS&subscribers=120&memory=4GiB&streamed=on", "watch-storm"),
    ("objects=9000&RECORDS&memory=2GiB", "memory-crash-loop"),
    // `update-rate-limit`
    ("objects=10&size=1&TEXT&writes=90&quota=8MiB", "etcd-quota-brownout"),
    // From reports/budgets.md.
    (
        "objects=6000&size=5.485&fields=362&structure=124-4-54&writes=2&subscribers=3&memory=1.3",
        "memory-crash-loop",
    ),
    ("objects=2000&size=3&TEXT&writes=40&subscribers=10&quota=55MB", "etcd-quota-brownout"),
    (
        "objects=12000&size=0.88&fields=47&structure=19-4-54&writes=5&subscribers=30&memory=3",
        "watch-storm",
    ),
];

/// A field, a typed text, and what the form shows below it.
const TYPED: &[(&str, &str, &str)] = &[
    ("size", "0,6", "= 600 bytes"),
    ("size", "600 B", "= 600 bytes"),
    ("size", "2MB", "= 2 MB"),
    ("size", "1.234", "= 1.234 kB"),
    ("size", "1,500", "Do you mean 1500 or 1.5? Write one of these."),
    ("size", "1.500 B", "Do you mean 1500 or 1.5? Write one of these."),
    ("size", "2.5 B", "Write a whole number of bytes."),
    ("writes", "10.000/h", "Do you mean 10000 or 10? Write one of these."),
    ("objects", "1000,000", "Write a whole number from 0."),
    ("size", "2 pages", "Write a size such as 600 B, 2 kB or 4 GiB."),
    ("size", "0", "Write a size of at least 1 byte."),
    ("objects", "8k", "= 8,000"),
    ("objects", "8,000", ""),
    ("objects", "8.000", "= 8,000"),
    ("objects", " 1 200 000 ", "= 1,200,000"),
    ("objects", "1,2M", "= 1,200,000"),
    ("objects", "1e5", "= 100,000"),
    ("objects", "1.5", "Write a whole number from 0."),
    ("objects", "5-10", "Write a number such as 8000 or 8k."),
    ("writes", "30/min", "= 0.5 per second"),
    ("writes", "1.2.3", "Write the number with at most one decimal point."),
    ("writes", "-1", "Write a number that is not negative."),
    ("growth", "10 per hour", "= 240 per day"),
    ("growth", "1M", "= 1,000,000 per day"),
    ("writes", "5m", "Write a rate such as 5, 0.5 or 30/min."),
    ("objects", "1e308", "Write a smaller number."),
    ("quota", "2147483648", "Add the unit, as in 2147483648 B."),
    ("memory", "512Mi", "= 536.9 MB"),
    ("memory", "512", "Add the unit, as in 512 MB."),
    ("quota", "8", "= 8.59 GB"),
    ("retention", "2 weeks", "= 14 days"),
    ("retention", "36h", "= 1.5 days"),
    ("retention", "6m", "Write a time such as 12 h, 7 days or 6 months."),
    ("retention", "forever", ""),
    ("retention", "1.095", "Do you mean 1095 or 1.09? Write one of these."),
    ("growth", "unknown", "Write a number that is not negative."),
    ("selected", "1", "= 1 of the objects"),
    ("selected", "2,5%", "= 2.5 % of the objects"),
    ("selected", "1/500", "= 0.2 % of the objects"),
    ("selected", "0.1", "Write a number of objects, or a share such as 10 %."),
    ("selected", "120 %", "Write a number of objects, or a share such as 10 %."),
    ("versions", "0", "Write a whole number from 1."),
];

#[needs(chromium)]
#[test]
fn every_input_changes_the_decision_and_the_url_keeps_it() {
    let chromium = chromium();
    let sample = json!({"apiVersion": "a/v1", "metadata": {"name": "x", "labels": {"a": "b"}},
        "spec": {"secret": "ä & ö", "items": [{"count": 2}, {"count": null}]}});
    let mut stored = sample.clone();
    let items = json!({ "k:{\"count\":2}": { ".": {}, "f:count": {} } });
    stored["metadata"]["managedFields"] = json!([
        { "fieldsV1": { "f:metadata": { "f:labels": { "f:a": {} } }, "f:spec": {} } },
        { "fieldsV1": { "f:spec": { "f:items": items } } },
    ]);
    let expanded =
        |query: &str| query.replace("RECORDS", RECORDS).replace("TEXT", TEXT).replace("FLAT", FLAT);
    let cases: Vec<_> = CASES.iter().map(|case| expanded(case.0)).collect();
    let unlimited =
        |(query, _): &(&str, &str)| expanded(&format!("writes=0&subscribers=0&memory=24&{query}"));
    let probe = include_str!("form.html")
        .replace("CASES", &json!(cases).to_string())
        .replace("FAILURES", &json!(FAILURES.iter().map(unlimited).collect::<Vec<_>>()).to_string())
        .replace("TYPED", &json!(TYPED).to_string())
        .replace("STORED", &stored.to_string())
        .replace("SAMPLE", &sample.to_string());
    let (seen, console): (Value, _) =
        run_probe(&chromium, &probe, &PAGES.join("published/index.html"));
    let text = |name: &str| seen[name].as_str().unwrap();
    assert_eq!(console, Vec::<String>::new());

    assert_eq!(text("atStart"), "4 GB2 GiB");
    let first_sight = text("atFirstSight");
    assert!(2 * first_sight.len() < text("fromUrl").len(), "{first_sight}");
    assert!(first_sight.contains("What to do") && !first_sight.contains("3,000 IOPS"));
    assert!(text("fromUrl").contains("3,000 IOPS"));
    assert_eq!(seen["provider"], json!([["6 GB", true, "cloud.google.com"], ["1 GB", true, ""]]));
    let changes = seen["changes"].as_object().unwrap();
    assert!(changes.len() > 15 && changes.values().all(|changed| changed == true), "{changes:#?}");
    assert_eq!(text("url"), "?need=unique&objects=3000&size=2&writes=5&subscribers=10&shared=on");
    assert_eq!(text("fromUrl"), text("typed"));
    assert!(text("oldLink").starts_with("Yes,") && text("oldLink").contains("Without watchers"));
    assert!(text("sampleUrl").contains("structure=") && !text("sampleUrl").contains("secret"));
    let [url, verdict]: [String; 2] = from_value(seen["preset"].clone()).unwrap();
    assert!(url.contains("size=747+B") && url.contains("structure=16-22-371"), "{url}");
    assert!(verdict.starts_with("Yes"), "{verdict}");
    assert_eq!(text("presetAfterTyping"), "");
    assert_eq!(seen["memoryIfManaged"], json!(["", "4 GB", "8", "8"]));
    assert!(text("oldManagedLink").contains("and have 4 GB"), "{}", text("oldManagedLink"));
    assert!(text("badSample").starts_with("Cannot read the sample"));
    assert!(text("onManaged").contains("does not allow the remedy"));
    assert!(text("badNumber").starts_with("Writes per second:"));

    for (index, (input, verdict, reason)) in CASES.iter().enumerate() {
        let result = seen["cases"][index].as_str().unwrap();
        assert!(result.starts_with(verdict) && result.contains(reason), "{input}: {result}");
        let sets = super::settings(result);
        assert!(sets.len() >= 7 || !verdict.starts_with("Yes"), "{result}");
        kab_scenario::Plan::new(&kab_scenario::load("budgets", &sets).unwrap(), 1).unwrap();
    }
    for (index, (input, run)) in FAILURES.iter().enumerate() {
        let [result, links] = [0, 1].map(|part| seen["failures"][index][part].as_str().unwrap());
        assert!(
            result.starts_with("No") && links.contains(&format!("{run}/report.html")),
            "{input}: {result} {links}"
        );
    }
    assert_eq!(seen["fold"], json!([false, true]));
    assert_eq!(seen["readings"], json!(TYPED));

    // The cost model in JavaScript must agree with the one in Rust.
    assert_eq!(from_value::<Shape>(seen["shape"].clone()).unwrap(), Shape::of(&sample));
    assert_eq!(from_value::<Shape>(seen["storedShape"].clone()).unwrap(), Shape::of(&stored));
    let extremes: [Shape; 2] = from_value(seen["extremes"].clone()).unwrap();
    assert_eq!(extremes, Shape::extremes(1200.0, 500.0));
    let model: CostModel = from_value(seen["model"].clone()).unwrap();
    for (index, workload) in
        from_value::<[Workload; 6]>(seen["workloads"].clone()).unwrap().iter().enumerate()
    {
        let (rust, browser) = (json!(model.predict(workload)), &seen["predictions"][index]);
        assert_eq!(rust["extrapolated"], browser["extrapolated"]);
        for name in [
            "/etcd",
            "/etcdVersions",
            "/heap",
            "/resident",
            "/cores",
            "/restart/cpu",
            "/restart/lists",
            "/restart/countedLists",
            "/restart/memory",
            "/restart/seconds",
            "/restart/loadSeconds",
            "/restart/listSeconds",
        ] {
            let number = |prediction: &Value| prediction.pointer(name).unwrap().as_f64().unwrap();
            let difference = (number(&rust) - number(browser)).abs();
            assert!(difference <= 1e-9 * number(browser), "{name}: {rust} and {browser}");
        }
    }
}
