//! Tests what the calculator makes of pasted objects.

use kab_test_needs::needs;
use kab_verdict::cost::{Shape, Structure};
use serde_json::{Map, Value, json};

use super::{NEEDS, NO, TIGHT, YES, answers, settings};

fn object(kind: &str, name: &str, spec: Value) -> Value {
    json!({ "apiVersion": "a.example.com/v1", "kind": kind, "metadata": { "name": name }, "spec": spec })
}

fn crd(spec: &Value) -> Value {
    json!({ "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "spec": spec })
}

fn with_records(name: &str, count: usize) -> Value {
    object(
        "Crate",
        name,
        json!({ "items": vec![json!({ "sku": "12345678", "count": 10, "bin": "12" }); count] }),
    )
}

fn with_text(bytes: usize) -> String {
    let mut spec: Map<_, _> = (0..30).map(|n| (format!("field{n}"), json!(n))).collect();
    spec.insert("text".into(), "x".repeat(bytes - 400).into());
    object("Entry", "a", spec.into()).to_string()
}

fn pasted(sample: &str) -> Value {
    json!({ "objects": 9000, "writes": 1, "subscribers": 30, "sample": sample })
}

#[needs(chromium)]
#[test]
fn the_largest_object_counts_and_is_named() {
    let (large, small) = (with_records("full", 150), with_records("light", 1));
    let namespace = "apiVersion: v1\nkind: Namespace\nmetadata: { name: shop, labels: { a: b } }";
    let crd = crd(&json!({ "text": "x".repeat(50_000) }));
    let samples = [
        (large.to_string(), "Read the Crate “full”"),
        (format!("{namespace}\n---\n{large}"), "Skipped a Namespace"),
        (format!("{crd}\n---\n{large}\n---\n"), "Skipped a CRD"),
        (
            json!({ "apiVersion": "v1", "kind": "List", "items": [small, large, small] })
                .to_string(),
            "largest of 3",
        ),
        (json!([small, large]).to_string(), "largest of 2"),
    ];
    let longer = format!("{}\n---\n{large}", with_text(7_000));
    let inputs =
        samples.iter().map(|(sample, _)| sample).chain([&longer]).map(|sample| pasted(sample));
    let (found, _) = answers(&Vec::from_iter(inputs));
    for (answer, (_, words)) in found.iter().zip(&samples) {
        assert!(
            answer.sample.contains("“full”") && answer.sample.contains(words),
            "{}",
            answer.sample
        );
        assert_eq!(answer.text, found[0].text);
    }
    let both = &found[samples.len()];
    assert!(
        both.sample.contains("Entry “a”") && both.sample.contains("“full” cost more"),
        "{}",
        both.sample
    );
    assert!(found.iter().all(|answer| answer.verdict == NO), "{found:#?}");
}

#[needs(chromium)]
#[test]
fn a_record_with_an_empty_error_or_a_count_of_errors_is_a_sample() {
    let records = [r#"{"id":1,"error":null}"#, r#"{"id":1,"error":""}"#, r#"{"id":1,"errors":3}"#];
    for answer in answers(&records.map(pasted)).0 {
        assert!(answer.sample.starts_with("Read "), "{answer:?}");
    }
}

#[needs(chromium)]
#[test]
fn a_crd_or_an_error_message_is_no_sample() {
    let crd = crd(&json!({ "group": "a" })).to_string();
    let others = [
        &crd,
        "Error from server (Forbidden): crates is forbidden",
        r#"error: the server doesn't have a resource type "crate""#,
        "No resources found in default namespace.",
        "zsh: no matches found",
        "Error: UPGRADE FAILED\nUsage: helm upgrade",
        "openAPIV3Schema: { type: object }",
        r#"{"timestamp":"t","status":404,"error":"Not Found","path":"/o"}"#,
        r#"{"type":"ERROR","object":{"kind":"Status","apiVersion":"v1","code":410}}"#,
        r#"{"kind":"Status","apiVersion":"v1","status":"Failure","code":404}"#,
        r#"{"error":{"code":401,"message":"expired"}}"#,
        r#"{"error":true,"message":"expired"}"#,
        r#"{"error":404,"reason":"not found"}"#,
        "apiVersion: v1\nkind: List\nitems: []",
        r#"{"apiVersion":"v1","kind":"List","items":null}"#,
        "apiVersion: a.example.com/v1\nkind: CrateList\nmetadata: { resourceVersion: '7' }",
        "apiVersion: a/v1\nkind: Crate\nmetadata:\n  name: {{ .Release.Name }}\nspec: { a: b }",
        "{{- if .Values.on }}\napiVersion: a/v1\nkind: Crate\n{{- end }}",
    ];
    for answer in answers(&others.map(pasted)).0 {
        assert!(answer.sample.starts_with("Cannot read") && answer.size.is_empty(), "{answer:?}");
        assert_eq!(answer.verdict, "No answer yet");
    }
    let templates =
        answers(&others[others.len() - 2..].iter().map(|text| pasted(text)).collect::<Vec<_>>()).0;
    assert!(templates.iter().all(|answer| answer.sample.contains("helm template")));
    for answer in answers(
        &[
            "spec: { a: b }",
            "{ apiVersion: a/v1, kind: AllowList, entries: [a, b] }",
            r#"{"note":"b"}"#,
            "name: a\nstatus: b",
            "spec: { summary: '{{ $labels.pod }} is down' }",
        ]
        .map(pasted),
    )
    .0
    {
        assert!(answer.sample.starts_with("Read the "), "{answer:?}");
    }
}

#[needs(chromium)]
#[test]
fn ordinary_cases_on_a_shared_cluster_get_a_yes_with_its_conditions() {
    let cases = [
        (
            json!({ "objects": 900, "writes": "5/h", "subscribers": 4, "memory": "", "managed": true }),
            3_000,
            "a third must stay free",
        ),
        (
            json!({ "objects": 8000, "growth": 600, "retention": "2 weeks", "writes": "9000/day", "subscribers": 5 }),
            20_000,
            "count 8,400 objects",
        ),
        (
            json!({ "objects": 300, "writes": "300/min", "subscribers": 300, "selected": 1 }),
            30_000,
            "Size of etcd",
        ),
    ];
    let inputs = cases.clone().map(|(mut input, bytes, _)| {
        (input["sample"], input["shared"]) = (with_text(bytes).into(), true.into());
        input
    });
    for (answer, (_, _, words)) in answers(&inputs).0.iter().zip(cases) {
        let says = |words| answer.text.contains(words);
        assert!(
            (answer.verdict == YES || answer.verdict.starts_with(NEEDS)) && says(words),
            "{}",
            answer.text
        );
        assert!(
            says("Without a budget in a webhook")
                && says("on a fast disk")
                && says("a ResourceQuota")
                && says("half of your quota"),
            "{}",
            answer.text
        );
    }
}

#[needs(chromium)]
#[test]
fn the_objects_of_the_command_cost_as_much_as_the_sample() {
    let keyed: Map<_, _> =
        (0..900).map(|n| (format!("host-{n:04}.example.com"), json!("10.0.0.1"))).collect();
    let samples = [
        object("Zone", "a", keyed.into()).to_string(),
        with_records("a", 80).to_string(),
        with_text(900),
    ];
    let (found, model) =
        answers(&samples.clone().map(
            |sample| json!({ "objects": 50, "writes": 0, "subscribers": 0, "sample": sample }),
        ));
    for (answer, sample) in found.iter().zip(samples) {
        let sets = settings(&answer.command);
        let number = |name: &str| -> usize {
            sets.iter()
                .find_map(|set| set.strip_prefix(name))
                .unwrap()
                .trim_end_matches('B')
                .parse()
                .unwrap()
        };
        let mut run = with_records("a", number("records="));
        run["spec"]["text"] = "x".repeat(number("size=") + 40).into();
        let [run, sample] =
            [run, serde_json::from_str(&sample).unwrap()].map(|object| Shape::of(&object));
        let stored = |shape: &Shape| shape.bytes + shape.structure.managed_bytes;
        let heap = |shape: &Shape| model.objects.per_object(shape).heap;
        for ratio in [stored(&run) / stored(&sample), heap(&run) / heap(&sample)] {
            assert!((0.9..1.1).contains(&ratio), "{ratio}: {}", answer.command);
        }
        assert!(
            answer.text.contains("more than you entered")
                && answer.text.contains("It has one watcher")
        );
    }
}

#[needs(chromium)]
#[test]
fn an_object_near_a_size_limit_gets_no_yes() {
    let annotated = |bytes: usize| {
        let mut object = with_records("a", 1);
        object["metadata"]["annotations"] = json!({ "copy": "\"".repeat(bytes) });
        object.to_string()
    };
    let cases = [
        (with_text(1_000_000), YES),
        (with_text(1_100_000), TIGHT),
        (with_text(1_540_000), NO),
        (annotated(200_000), YES),
        (annotated(210_000), TIGHT),
    ];
    let inputs = cases.each_ref().map(
        |(sample, _)| json!({ "objects": 2, "writes": 0, "subscribers": 1, "sample": sample }),
    );
    for (answer, (_, verdict)) in answers(&inputs).0.iter().zip(cases) {
        assert!(answer.verdict == verdict, "{answer:?}");
        assert_eq!(answer.text.contains("'s limit of"), verdict != YES, "{answer:?}");
    }
}

/// Each row has a kind, and the counts of one public object of it. No object of these API groups is in the model's table.
#[needs(chromium)]
#[test]
fn a_typed_size_covers_most_real_objects_and_its_yes_never_becomes_a_no() {
    let real: Vec<(String, f64, f64, f64, f64, f64)> =
        serde_json::from_str(include_str!("real-objects.json")).unwrap();
    let typed = real.iter().map(|(_, bytes, ..)| {
        json!({ "objects": 1, "size": format!("{bytes} B"), "writes": 10, "subscribers": 12, "queued": true })
    });
    let typed = Vec::from_iter(typed);
    let (found, model) = answers(&typed);
    let mut with_sample = Vec::new();
    let mut covered = 0;
    for ((mut input, answer), row) in typed.into_iter().zip(found).zip(real) {
        let (_, bytes, fields, maps, managed_keys, managed_bytes) = row;
        let most = answer.plan.strip_prefix("Plan with at most ").unwrap().split(' ').next();
        input["objects"] = most.into();
        input["fields"] = fields.into();
        input["structure"] = format!("{maps}-{managed_keys}-{managed_bytes}").into();
        with_sample.push(input);

        let heap = |shape: Shape| model.objects.per_object(&shape).heap;
        let [light, _, heavy] = Shape::of_real_objects(bytes).map(heap);
        let own =
            Shape { bytes, fields, structure: Structure { maps, managed_keys, managed_bytes } };
        covered += usize::from((light..=heavy).contains(&heap(own)));
    }
    assert!(covered >= 35, "{covered} of 50");
    for (input, answer) in with_sample.iter().zip(answers(&with_sample).0) {
        assert!([YES, TIGHT].contains(&answer.verdict.as_str()), "{input}: {}", answer.text);
    }
}
