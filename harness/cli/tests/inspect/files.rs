//! Files, changes without objects, accepted findings, and bad input.

use serde_json::{Value, json};

use super::{CONTENT, Inspected, command, crd, inspect, object, write};
use crate::common::{Sandbox, assert_exit};

const ID: &str = "change/shops.test.example.com";

fn shop(fields: &str) -> Value {
    crd("Shop", &format!("{{ type: object, properties: {{ {fields} }} }}"))
}

fn compare(old: Value, new: Value, accepted: &str) -> Inspected {
    let sandbox = Sandbox::new();
    write(&sandbox, "old.yaml", &[old]);
    write(&sandbox, "next.yaml", &[new]);
    std::fs::write(sandbox.path().join("accepted.yaml"), accepted).unwrap();
    inspect(&sandbox, &["next.yaml", "--against", "old.yaml", "--accept", "accepted.yaml"])
}

#[test]
fn an_optional_field_is_safe_and_another_type_is_not() {
    let old = || shop("a: { type: array, items: { type: string } }");
    let safe = compare(
        old(),
        shop("a: { type: array, items: { type: string } }, b: { type: string }"),
        "",
    );
    safe.assert_exit(0);
    assert_eq!(safe.json["safeChanges"], json!(["`spec.b` is new and optional"]));
    let harmful = compare(old(), shop("a: { type: object }"), "");
    harmful.assert_exit(1);
    harmful.assert_finding(&format!("{ID}/spec.a"), "problem", &["from a list to an object"]);
}

#[test]
fn a_new_rule_is_undecided_without_objects() {
    let rule = shop("a: { type: integer, x-kubernetes-validations: [{ rule: self > 0 }] }");
    let undecided = compare(shop("a: { type: integer }"), rule, "");
    undecided.assert_exit(3);
    assert_eq!(undecided.get("checks", "change")["status"], "incomplete");
}

#[test]
fn a_field_that_is_declared_where_any_was_allowed_is_not_safe() {
    let keeps = "x-kubernetes-preserve-unknown-fields: true";
    let declared = |schema: &str| {
        let new = format!("a: {{ type: object, {keeps}, properties: {{ b: {schema} }} }}");
        compare(shop(&format!("a: {{ type: object, {keeps} }}")), shop(&new), "")
    };
    declared("{ type: string }").assert_finding(
        &format!("{ID}/spec.a.b"),
        "warning",
        &["must match"],
    );
    let pruning = declared("{ type: array, items: { type: object } }");
    pruning.assert_exit(3);
    assert!(pruning.text.contains("drops the fields"), "{}", pruning.text);
}

#[test]
fn another_address_of_the_conversion_webhook_is_undecided() {
    let at = |service: Value| {
        let mut crd = shop("a: { type: string }");
        crd["spec"]["conversion"] =
            json!({ "strategy": "Webhook", "webhook": { "clientConfig": { "service": service } } });
        crd
    };
    let old = || at(json!({ "namespace": "shop", "name": "convert", "port": 443 }));
    compare(old(), at(json!({ "namespace": "shop", "name": "convert" })), "").assert_exit(0);
    compare(old(), at(json!({ "namespace": "system", "name": "convert" })), "").assert_exit(3);
}

#[test]
fn a_crd_that_starts_to_prune_loses_data() {
    let (mut old, new) = (shop("a: { type: string }"), shop("a: { type: string }"));
    old["spec"]["preserveUnknownFields"] = true.into();
    compare(old.clone(), old.clone(), "").assert_exit(0);
    compare(old, new, "").assert_finding(&format!("{ID}/preserveUnknownFields"), "problem", &[]);
}

#[test]
fn changes_outside_the_schema_are_found() {
    let old = || shop("a: { type: string }");
    for (pointer, value, subject) in [
        ("/spec/scope", json!("Cluster"), "scope"),
        ("/spec/names/kind", json!("Store"), "kind"),
        ("/spec/versions/0/name", json!("v2"), "v1"),
        ("/spec/versions/0/served", json!(false), "v1"),
    ] {
        let mut new = old();
        *new.pointer_mut(pointer).unwrap() = value;
        compare(old(), new, "").assert_finding(&format!("{ID}/{subject}"), "problem", &[]);
    }
    let mut with_status = old();
    with_status["spec"]["versions"][0]["subresources"] = json!({ "status": {} });
    compare(with_status.clone(), old(), "").assert_finding(
        &format!("{ID}/v1/status"),
        "problem",
        &[],
    );
    compare(old(), with_status, "").assert_exit(0);
}

#[test]
fn a_new_storage_version_must_keep_the_fields() {
    let old = || shop("a: { type: string }");
    let moved = |fields| {
        let (mut new, mut v2) = (old(), shop(fields)["spec"]["versions"][0].take());
        v2["name"] = "v2".into();
        new["spec"]["versions"][0]["storage"] = false.into();
        new["spec"]["versions"].as_array_mut().unwrap().push(v2);
        compare(old(), new, "")
    };
    assert!(moved("a: { type: string }").list("findings").is_empty());
    let lossy = moved("b: { type: string }");
    lossy.assert_finding(&format!("{ID}/spec.a"), "problem", &["is removed (v2)"]);
    lossy.assert_finding(&format!("{ID}/storage"), "warning", &["from v1 to v2"]);
}

#[test]
fn an_unreachable_cluster_is_an_error_and_no_result() {
    let server = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("https://{}", server.local_addr().unwrap());
    let closes = std::thread::spawn(move || drop(server.accept()));
    let sandbox = Sandbox::new();
    let config = json!({
        "clusters": [{ "name": "a", "cluster": { "server": url, "insecure-skip-tls-verify": true } }],
        "contexts": [{ "name": "prod", "context": { "cluster": "a" } }],
    });
    write(&sandbox, "kubeconfig", &[config]);
    let failed = inspect(&sandbox, &["--context", "prod"]);
    failed.assert_exit(4);
    assert!(
        failed.text.contains("cannot read the cluster") && failed.files.is_empty(),
        "{}",
        failed.text
    );
    closes.join().unwrap();
}

#[test]
fn an_accepted_finding_keeps_its_reason_and_does_not_fail() {
    let with = |accepted: &str| {
        compare(
            shop("a: { type: string }, b: { type: string }"),
            shop("b: { type: string }"),
            accepted,
        )
    };
    let accepted = with(&format!("- {{ id: {ID}/spec.a, reason: never used, problem: true }}"));
    accepted.assert_exit(0);
    assert!(accepted.files["report.html"].contains("never used"));
    assert_eq!(accepted.get("checks", "change")["status"], "found");
    with("- { id: 'change/shops*', reason: rebuilt, problem: true }").assert_exit(0);
    let only_as_warning = with(&format!("- {{ id: {ID}/spec.a, reason: never used }}"));
    only_as_warning.assert_exit(1);
    assert!(only_as_warning.text.contains("add `problem: true`"), "{}", only_as_warning.text);
    let other = with(&format!("- {{ id: {ID}/spec.b, reason: never used }}"));
    other.assert_exit(1);
    assert!(other.text.contains("matches nothing"), "{}", other.text);
    for (entry, message) in [
        (format!("- {{ id: {ID}/spec.a }}"), "missing field `reason`"),
        (format!("- {{ id: {ID}/spec.a, reason: ' ' }}"), "has no reason"),
        ("- { id: '*', reason: all }".to_owned(), "name of a check"),
    ] {
        let rejected = with(&entry);
        rejected.assert_exit(2);
        assert!(rejected.text.contains(message), "{}", rejected.text);
    }
}

#[test]
fn the_last_line_is_the_folder_which_is_never_overwritten() {
    let sandbox = Sandbox::new();
    write(&sandbox, "crd.yaml", &[shop("a: { type: string }")]);
    let output = command(&sandbox, &["crd.yaml"]).output().unwrap();
    assert_exit(&output, 0);
    let stdout = String::from_utf8(output.stdout).unwrap();
    let folder = stdout.lines().last().unwrap();
    assert!(folder.contains("/reports/inspect-crd-"), "{stdout}");
    let again = command(&sandbox, &["crd.yaml", "--out", folder]).output().unwrap();
    assert!(assert_exit(&again, 2).contains("already contains"));
}

#[test]
fn bad_input_is_an_error_and_no_result() {
    let sandbox = Sandbox::new();
    let mut beta = shop("a: { type: string }");
    write(&sandbox, "crd.yaml", &[beta.clone()]);
    beta["apiVersion"] = "apiextensions.k8s.io/v1beta1".into();
    write(&sandbox, "beta.yaml", &[beta]);
    write(&sandbox, "other.yaml", &[crd("Other", "{ type: string }")]);
    write(&sandbox, "object.yaml", &[object("Other", "default", "a", json!({}))]);
    write(&sandbox, "kubeconfig", &[json!({ "contexts": [] })]);
    std::fs::write(sandbox.path().join("bad.yaml"), format!("spec: {{ a: [{CONTENT} }}")).unwrap();
    for (args, message) in [
        ("", "required"),
        ("missing.yaml", "missing.yaml"),
        ("object.yaml", "no CustomResourceDefinition"),
        ("beta.yaml", "v1beta1"),
        ("crd.yaml --against other.yaml", "no CRD of the same name"),
        ("crd.yaml --against crd.yaml --objects object.yaml", "no object of"),
        ("crd.yaml --against crd.yaml --objects bad.yaml", "bad.yaml:1"),
        ("crd.yaml --objects object.yaml", "--against"),
        ("--context prod", "no context \"prod\""),
        ("--context prod --observe 500ms", "whole seconds"),
    ] {
        let failed = inspect(&sandbox, &args.split_whitespace().collect::<Vec<_>>());
        failed.assert_exit(2);
        assert!(
            failed.text.contains(message) && failed.files.is_empty(),
            "{args}: {}",
            failed.text
        );
        failed.assert_no_content();
    }
}
