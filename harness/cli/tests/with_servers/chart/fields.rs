//! Tries the guard for fields on changes of CRDs.

use kab_test_needs::needs;
use serde_json::{Map, Value, json};

use super::shell_with_chart;
use crate::common::Sandbox;
use crate::common::shell::Shell;
use crate::with_servers::existing::Cluster;

const INSTALL: &str = "helm upgrade --install guards release/chart --set group=shop.example.com,crdComesLater=true,guards.crdDeletion=false";
const SPEC: &str = "/spec/versions/0/schema/openAPIV3Schema/properties/spec";
/// As the chart's README states it. `spec` is the first level.
const DEPTH: usize = 24;

#[needs(helm, kubectl)]
#[test]
fn the_guard_rejects_the_changes_that_lose_data_and_no_others() {
    let sandbox = Sandbox::new();
    let cluster = Cluster::start(&sandbox, None);
    let shell = shell_with_chart(&sandbox, &cluster);
    shell.succeeds(INSTALL);
    an_allowance_works_once_and_not_for_a_copy(&shell);
    a_change_beyond_the_cost_limit_passes(&shell);

    // From here on, an error of the policy cannot be mistaken for its consent.
    shell.succeeds(r#"kubectl patch validatingadmissionpolicy shop.example.com-keep-fields -p '{"spec":{"failurePolicy":"Fail"}}'"#);
    shell.await_error("kubectl replace --dry-run=server -f wide.json", "cost limit exceeded");
    each_change_of_a_field_gets_its_verdict(&shell);
    the_walk_ends_at_the_stated_depth(&shell);
    only_versions_in_use_count(&shell);
}

fn object(properties: Value) -> Value {
    let mut schema = json!({ "type": "object" });
    schema["properties"] = properties;
    schema
}

fn with_texts(names: &[&str]) -> Value {
    object(names.iter().map(|&name| (name, json!({ "type": "string" }))).collect())
}

fn version(name: &str, spec: &Value) -> Value {
    let schema = object(json!({ "spec": spec }));
    json!({ "name": name, "served": true, "storage": name == "v1", "schema": { "openAPIV3Schema": schema } })
}

fn crd(kind: &str, versions: &[Value]) -> Value {
    let plural = format!("{}s", kind.to_lowercase());
    json!({
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
        "metadata": { "name": format!("{plural}.shop.example.com") },
        "spec": { "group": "shop.example.com", "scope": "Cluster", "names": { "kind": kind, "plural": plural }, "versions": versions },
    })
}

fn create(shell: &Shell, crd: &Value) {
    let name = shell.run("kubectl create -f - -o name", &crd.to_string()).unwrap();
    // kubectl fails while the CRD has no conditions at all.
    shell.await_success(&format!("kubectl wait --for condition=Established {name}"), "");
}

fn patch(plural: &str, operations: &Value) -> String {
    format!("kubectl patch crd {plural}.shop.example.com --type json -p '{operations}'")
}

fn dry_run(plural: &str, operations: &Value) -> String {
    patch(plural, operations) + " --dry-run=server"
}

fn set(path: &str, value: &Value) -> Value {
    json!({ "op": "add", "path": path, "value": value })
}

fn an_allowance_works_once_and_not_for_a_copy(shell: &Shell) {
    let remove =
        |field: &str| json!([{ "op": "remove", "path": format!("{SPEC}/properties/{field}") }]);
    create(shell, &crd("Letter", &[version("v1", &with_texts(&["fax", "telex", "street"]))]));
    shell.await_error(&dry_run("letters", &remove("fax")), "keep-fields");
    shell.follow_advice(&shell.fails(&patch("letters", &remove("fax")), "v1.spec.fax"));
    shell.succeeds(&patch("letters", &remove("fax")));
    shell.fails(&patch("letters", &remove("telex")), "v1.spec.telex");

    // The copy has the used annotation, and again the generation for which that was set.
    let copy = shell.succeeds("kubectl get crd letters.shop.example.com -o json");
    assert!(copy.contains("may-lose-data"));
    shell.succeeds("kubectl delete crd letters.shop.example.com");
    create(shell, &serde_json::from_str(&copy).unwrap());
    shell.fails(&patch("letters", &remove("telex")), "v1.spec.telex");
    shell.succeeds("kubectl annotate --overwrite crd letters.shop.example.com shop.example.com/may-lose-data=1");
    shell.follow_advice(&shell.fails(&patch("letters", &remove("telex")), "v1.spec.telex"));
    shell.succeeds(&patch("letters", &remove("telex")));
}

/// Leaves the harmless change in `wide.json`.
fn a_change_beyond_the_cost_limit_passes(shell: &Shell) {
    let wide = |description: &str, names: &[&str]| {
        let part = json!({ "type": "object", "description": description });
        let shelf = object((0..100).map(|index| (format!("part{index}"), part.clone())).collect());
        let mut spec = with_texts(names);
        for index in 0..60 {
            spec["properties"][format!("shelf{index}")] = shelf.clone();
        }
        crd("Store", &[version("v1", &spec)])
    };
    create(shell, &wide("old", &["note"]));
    let replace = "tee wide.json | kubectl replace --dry-run=server -f -";
    // A loss above the expensive level is found first.
    let errors = shell.run(replace, &wide("new", &[]).to_string()).unwrap_err();
    assert!(errors.contains("v1.spec.note would be dropped"), "{errors}");
    shell.run(replace, &wide("new", &["note"]).to_string()).unwrap();
}

fn each_change_of_a_field_gets_its_verdict(shell: &Shell) {
    let cases =
        kab_scenario::parse_yaml("changes.yaml", include_str!("changes.yaml").to_owned()).unwrap();
    let cases: &Map<String, Value> = cases.as_object().unwrap();
    let fields = cases.iter().map(|(name, case)| (name.clone(), case["old"].clone()));
    create(shell, &crd("Case", &[version("v1", &object(fields.collect()))]));
    for (name, case) in cases {
        let change =
            dry_run("cases", &json!([set(&format!("{SPEC}/properties/{name}"), &case["new"])]));
        match case["loss"].as_str() {
            Some(loss) => shell.fails(&change, &format!("because v1.spec.{name}{loss}.")),
            None => shell.succeeds(&change),
        };
    }
}

fn the_walk_ends_at_the_stated_depth(shell: &Shell) {
    let nested = |innermost: Value| {
        (2..DEPTH).fold(innermost, |inner, level| match level % 3 {
            0 => json!({ "type": "array", "items": inner }),
            1 => json!({ "type": "object", "additionalProperties": inner }),
            _ => object(json!({ "part": inner })),
        })
    };
    let replace = |innermost: Value| dry_run("nests", &json!([set(SPEC, &nested(innermost))]));
    create(
        shell,
        &crd("Nest", &[version("v1", &nested(object(json!({ "last": with_texts(&["beyond"]) }))))]),
    );
    shell.fails(&replace(with_texts(&[])), ".last would be dropped");
    shell.succeeds(&replace(object(json!({ "last": with_texts(&[]) }))));
}

fn only_versions_in_use_count(shell: &Shell) {
    let full = with_texts(&["article", "note"]);
    let short = with_texts(&["article"]);
    let mut versions =
        [version("v1", &full), version("v2", &short), version("v3", &full), version("v4", &full)];
    versions[0]["subresources"] = json!({ "status": {} });
    versions[3]["served"] = false.into();
    create(shell, &crd("Cart", &versions));
    let of_version = |index: usize, field: &str, value: Value| {
        set(&format!("/spec/versions/{index}/{field}"), &value)
    };
    let store_in = |index| {
        vec![of_version(0, "storage", false.into()), of_version(index, "storage", true.into())]
    };
    let shorten = |index| {
        dry_run("carts", &json!([of_version(index, "schema", versions[1]["schema"].clone())]))
    };

    shell.fails(
        &dry_run("carts", &store_in(1).into()),
        "(v1 stored as v2).spec.note would be dropped",
    );
    shell.succeeds(&dry_run("carts", &store_in(2).into()));
    let webhook = json!({ "conversionReviewVersions": ["v1"], "clientConfig": { "url": "https://127.0.0.1:1" } });
    let mut converted = store_in(1);
    converted.push(set("/spec/conversion", &json!({ "strategy": "Webhook", "webhook": webhook })));
    shell.succeeds(&dry_run("carts", &converted.into()));

    shell.fails(&shorten(2), "v3.spec.note would be dropped");
    shell.succeeds(&shorten(3));
    shell.fails(
        &dry_run("carts", &json!([of_version(0, "subresources", json!({}))])),
        "v1 loses its status subresource",
    );
    let unserved = [0, 1, 2].map(|index| of_version(index, "served", false.into()));
    shell.fails(&dry_run("carts", &json!(unserved)), "no version is served");

    // Objects can still be stored in a version that is no longer served.
    let mut retired = store_in(2);
    retired.push(unserved[0].clone());
    shell.succeeds(&patch("carts", &retired.into()));
    shell.fails(&shorten(0), "v1.spec.note would be dropped");
}
