//! Tests each input of the form, its URL, and its answers for runs whose results are known. `form.html` fills it in.

use kab_test_needs::needs;
use kab_verdict::cost::{CostModel, Shape, Workload};
use serde_json::{Value, from_value, json};

use super::{DATABASE, NEEDS, NO, PROBABLY, TIGHT, UNKNOWN, UNLIKELY, YES};
use crate::slow::browser::{chromium, run_probe};
use crate::slow::frozen::PAGES;

/// An object with 250 records of three fields, and one with a single text, as the form keeps a pasted sample.
const RECORDS: &str = "size=10.325&fields=752&structure=254-4-54";
const TEXT: &str = "fields=2&structure=4-3-39";

/// Small records on a server with much memory.
const FLAT: &str = "size=0.284&fields=2&structure=6-4-61&memory=128";

const MISSING: &str = "No answer yet";

/// Each case has URL parameters that change a small workload, the expected verdict, and a part of the reason.
const CASES: &[(&str, &str, &str)] = &[
    ("", YES, "Use admission policies against mass deletion"),
    ("objects=", MISSING, "Enter the number of objects"),
    ("objects=0", MISSING, "Enter the new objects per day"),
    ("writes=", MISSING, "Enter the writes per second"),
    ("objects=0&growth=40&retention=30&TEXT", YES, "count 1,200 objects"),
    ("growth=100000&retention=1 h&TEXT", YES, "count 4,167 objects"),
    ("growth=100000", NO, "which you have in two years"),
    ("objects=1000&growth=20&retention=10 years", NO, "count 73,000 objects"),
    ("TEXT", YES, "with up to 20 tenants"),
    ("TEXT", YES, "3 hung clients"),
    ("TEXT&managed=on", YES, "9 hung clients"),
    ("TEXT&streamed=on", YES, "so also install the priority level"),
    ("memory=256Mi", NO, "Plan with more memory"),
    ("memory=256Mi", NO, "--set memory=512MiB"),
    ("writes=5000", NO, "Plan with a lighter load"),
    ("shared=on", YES, "a client that updates in a loop"),
    // Without the memory.
    ("TEXT&memory=", NEEDS, "kab inspect --context"),
    ("objects=2000&RECORDS&subscribers=20&memory=unknown", NEEDS, "Install the priority level"),
    ("FLAT&objects=300000&subscribers=10&queued=on&memory=", NEEDS, "the case has no margin"),
    ("FLAT&objects=300000&subscribers=40&memory=", NO, "each LIST takes"),
    ("FLAT&objects=300000&subscribers=40&memory=", NO, "GB for each API server. More memory"),
    // More seats run more LISTs at a time.
    ("objects=2300&RECORDS&subscribers=20&queued=on", YES, "The answer assumes the priority level"),
    ("objects=2300&RECORDS&subscribers=20&queued=on&managed=on", UNLIKELY, "assume 2,000 seats"),
    (
        "objects=2300&RECORDS&subscribers=20&queued=on&managed=on&seats=600",
        YES,
        "kab tested no managed",
    ),
    ("TEXT&seats=1000", YES, "max-requests-inflight=800"),
    ("objects=30000&size=0.2&TEXT&writes=0&subscribers=1&memory=1.4", YES, "quota=2048MiB"),
    (
        "objects=30000&size=0.2&TEXT&writes=0&subscribers=1&memory=1.4&versions=5",
        NO,
        "--set versions=5",
    ),
    ("objects=2000&RECORDS&writes=0&subscribers=50&selected=4 %25", YES, "--set shares=25"),
    ("TEXT&cores=1", YES, "--set cores=1"),
    ("TEXT&cores=4", YES, "The times are extrapolated"),
    ("TEXT&cores=500m", UNKNOWN, "less than one core"),
    // With enough memory, time is the limit.
    ("FLAT&objects=200000&subscribers=3&streamed=on", YES, "relist=stream"),
    ("FLAT&objects=300000&subscribers=10&queued=on", TIGHT, "each LIST takes"),
    ("FLAT&objects=300000&subscribers=8", UNLIKELY, "the API server ends it after 60 s"),
    ("FLAT&objects=300000&subscribers=20", NO, "more than its timeout of 60 s"),
    ("FLAT&objects=150000&subscribers=10&queued=on", YES, "of 128 GB"),
    ("FLAT&objects=150000&subscribers=10&queued=on&cores=1", TIGHT, "each LIST takes"),
    (
        "objects=1000&size=1&writes=100&subscribers=5",
        UNKNOWN,
        "more than in our largest published load",
    ),
    ("need=transactions", DATABASE, "half done"),
    ("need=erasure", NO, "PostgreSQL fails at this, too"),
    ("need=every-event&writes=0.1", DATABASE, "API server restart"),
    ("need=every-event&writes=0.1&managed=on", DATABASE, "API server restart"),
    ("need=references", YES, "You also need a remedy for foreign keys"),
    ("need=references", YES, "relies on timing"),
    (
        "objects=10000&size=1&writes=50&subscribers=30&queued=on",
        PROBABLY,
        "paste a sample to be sure",
    ),
    ("need=tenant-load", UNKNOWN, "we have no result for your need"),
    ("objects=10&writes=0&size=2000&fields=1", DATABASE, "Records above 1.5 MiB"),
    ("objects=10&writes=0&size=1.5MiB&fields=1", DATABASE, "Records above 1.5 MiB"),
    ("objects=300k&size=50&TEXT&quota=16&memory=64", NO, "the 8 GiB that it advises at most"),
    (
        "objects=1000&size=100&writes=100&subscribers=2&memory=8",
        NO,
        "Old versions are etcd's largest cost",
    ),
    ("objects=30000&size=100&TEXT&memory=64", NO, "more than its quota of 2 GiB"),
    ("objects=12000&size=100&TEXT&memory=64&shared=on", NO, "your half of its quota"),
    ("TEXT&quota=55 MB", YES, "of 55 MB"),
    ("TEXT&quota=30 MB", TIGHT, "within its quota of 30 MB"),
    ("TEXT&quota=13 MB", NO, "It starts with 2,521 objects"),
    ("writes=200&subscribers=100000", NO, "cannot test this case"),
    // A typed size stands for real objects. The same size decides once a sample has given its structure.
    ("objects=7000&size=6", PROBABLY, "if your objects are deeply nested"),
    ("objects=7000&size=6&TEXT", YES, "chosen for the stored size and the memory of yours"),
    ("objects=7000&size=6&fields=1000", NO, "for a typical object"),
    ("objects=10000&size=4&fields=200&structure=6-5-74", YES, "--set size=3207B --set records=18 "),
    // Shopping carts and scan reports.
    (
        "objects=20000&size=4&writes=300&subscribers=0&memory=16",
        UNKNOWN,
        "Not all of our tests passed above 500 MB",
    ),
    ("objects=30000&RECORDS&writes=1&subscribers=0", NO, "even without a crash"),
    // `watch-storm`, and two remedies that ended it.
    ("objects=2000&RECORDS&writes=0&subscribers=50", NO, "needs 10 GB after a crash"),
    ("objects=2000&RECORDS&writes=0&subscribers=50&queued=on", YES, "before=30s"),
    ("objects=2000&RECORDS&writes=0&subscribers=50&streamed=on", YES, "relist=stream"),
    // Twice the data of that run.
    ("objects=4000&RECORDS&writes=0&subscribers=50&streamed=on", TIGHT, "can fall back"),
    // `design-bad-day` with 100 watchers, which did not always recover, and its published load, which did.
    (
        "objects=10000&size=0.989&fields=7&structure=8-10-148&writes=100&subscribers=100&queued=on&streamed=on",
        UNKNOWN,
        "? Time to recover",
    ),
    (
        "objects=10000&size=0.989&fields=7&structure=8-10-148&writes=50&subscribers=30&queued=on",
        YES,
        "the recommended design used 1.26",
    ),
    (
        "objects=10000&size=0.989&TEXT&writes=120&subscribers=20&queued=on",
        UNKNOWN,
        "fitted to fewer writes",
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
    ("growth", "unknown", "Start with a number."),
    ("growth", "1000/month", "= 33.33 per day"),
    ("cores", "500m", "= 0.5"),
    ("cores", "2k", "Write from 0.1 to 1024 cores, such as 2 or 500m."),
    ("crd", "orders.a.b", ""),
    ("crd", "orders", "Write the plural and the group, as in orders.shop.example.com."),
    ("namespace", "a\": x", "Write the name of a namespace, in lower case."),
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
        run_probe(&chromium, &probe, &PAGES.join("published/calculator.html"));
    let text = |name: &str| seen[name].as_str().unwrap();
    assert_eq!(console, Vec::<String>::new());

    assert!(text("atStart").starts_with("Yes, because"), "{}", text("atStart"));
    assert_eq!(seen["provider"], json!([["6 GB", true, "cloud.google.com"], ["1 GB", true, ""]]));
    let changes = seen["changes"].as_object().unwrap();
    assert!(changes.len() > 15 && changes.values().all(|changed| changed == true), "{changes:#?}");
    assert_eq!(text("url"), "?objects=3000&size=2&writes=5&subscribers=10&need=unique&shared=on");
    assert_eq!(text("fromUrl"), text("typed"));
    assert!(text("oldLink").starts_with("Yes,") && text("oldLink").contains("It has one watcher"));
    assert!(text("sampleUrl").contains("structure=") && !text("sampleUrl").contains("secret"));
    let [url, verdict]: [String; 2] = from_value(seen["preset"].clone()).unwrap();
    assert!(url.contains("size=747+B") && url.contains("structure=16-22-371"), "{url}");
    assert!(verdict.starts_with("Yes"), "{verdict}");
    assert_eq!(seen["forgotten"], json!(["3", ""]));
    let restored = "nested as in “cert-manager Certificate”, 18 fields";
    assert_eq!(seen["restored"], json!(["gke", "cert-manager Certificate (750 bytes)", restored]));
    assert_eq!(seen["memoryIfManaged"], json!(["", "4 GB", "8", "8"]));
    assert!(text("oldManagedLink").contains("of 4 GB"), "{}", text("oldManagedLink"));
    assert_eq!(seen["onlyProvider"], json!([true, "8 GB"]));
    let [command, printed]: [String; 2] = from_value(seen["commands"].clone()).unwrap();
    assert_eq!(printed.replace(" \\\n", ""), command);
    assert!(command.len() > 100 && printed.lines().all(|line| line.len() < 100), "{printed}");
    assert!(text("badSample").starts_with("Cannot read the sample"));
    assert!(text("onManaged").contains("does not allow the remedy"));
    assert!(text("badNumber").starts_with("Writes per second:"));

    let mut wrong = Vec::new();
    for (index, (input, verdict, reason)) in CASES.iter().enumerate() {
        let result = seen["cases"][index].as_str().unwrap();
        let start =
            if *verdict == NEEDS { NEEDS.to_owned() } else { format!("{verdict}, because") };
        if !(result.starts_with(&start) && result.contains(reason)) {
            wrong.push(format!("{input}: {result}"));
        }
        let sets = super::settings(result);
        assert!(sets.len() >= 7 || *verdict != YES, "{result}");
        kab_scenario::Plan::new(&kab_scenario::load("budgets", &sets).unwrap(), 1).unwrap();
    }
    for (index, (input, run)) in FAILURES.iter().enumerate() {
        let [result, links] = [0, 1].map(|part| seen["failures"][index][part].as_str().unwrap());
        let is_hopeful = [YES, PROBABLY].iter().any(|verdict| result.starts_with(verdict));
        if is_hopeful || !links.contains(&format!("{run}/report.html")) {
            wrong.push(format!("{input}: {result} {links}"));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n\n"));
    assert_eq!(seen["readings"], json!(TYPED));

    // The cost model in JavaScript must agree with the one in Rust.
    assert_eq!(from_value::<Shape>(seen["shape"].clone()).unwrap(), Shape::of(&sample));
    assert_eq!(from_value::<Shape>(seen["storedShape"].clone()).unwrap(), Shape::of(&stored));
    let real: Vec<[Shape; 3]> = from_value(seen["realShapes"].clone()).unwrap();
    for [light, typical, heavy] in real {
        for (browser, rust) in
            [light, typical, heavy].iter().zip(Shape::of_real_objects(typical.bytes))
        {
            let sum =
                |shape: &Shape| shape.fields + shape.structure.maps + shape.structure.managed_bytes;
            assert!((sum(browser) - sum(&rust)).abs() < 1e-6, "{browser:?} and {rust:?}");
        }
    }
    let model: CostModel = from_value(seen["model"].clone()).unwrap();
    for (index, workload) in
        from_value::<[Workload; 8]>(seen["workloads"].clone()).unwrap().iter().enumerate()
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
            "/restart/memory",
            "/restart/seconds",
            "/restart/loadSeconds",
            "/restart/listSeconds",
            "/restart/faster/seconds",
            "/restart/faster/listSeconds",
        ] {
            let number = |prediction: &Value| prediction.pointer(name).unwrap().as_f64().unwrap();
            let difference = (number(&rust) - number(browser)).abs();
            assert!(difference <= 1e-9 * number(browser), "{name}: {rust} and {browser}");
        }
    }
}
