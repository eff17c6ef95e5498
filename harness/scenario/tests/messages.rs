//! Tests that common mistakes get advice that fits the scenario, and that following it works.

use kab_scenario::{Plan, Style, load_text};

const CRD: &str = "{ apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, \
    metadata: { name: notes.a.test }, spec: { group: a.test, scope: Namespaced, \
    names: { kind: Note, plural: notes }, versions: [{ name: v1, served: true, storage: true, \
    schema: { openAPIV3Schema: { type: object, properties: { spec: { type: object, properties: { \
    text: { type: string }, likes: { type: integer }, tags: { type: array } } } } } } }] } }";

const INSTALLED: &str =
    "provider: existing, context: a, allowDisruptive: a, useInstalledCrd: notes.a.test";

fn scenario(cluster: &str, step: &str) -> String {
    format!(
        "{{ apiVersion: kab.dev/v1alpha1, kind: Scenario, metadata: {{ name: a, summary: b }}, spec: {{ \
         question: c, systems: [bare], entity: {{ manifest: {CRD}, template: {{ spec: {{ text: '{{text}}' }} }} }}, \
         cluster: {{ {cluster} }}, steps: [{{ name: s, {step} }}], \
         claims: [{{ id: d, statement: e, confirmed: run.valid, refuted: '!run.valid' }}] }} }}"
    )
}

#[test]
fn only_a_headline_without_a_direction_gets_a_warning() {
    let warning = |fields: &str| {
        let headline = format!("headline: {{ what: h, {fields} }}, question:");
        dry_run(&scenario("", "request: { path: /version }").replace("question:", &headline)).err()
    };
    assert!(warning("value: s.outcomes.applied - 1").unwrap().contains("guess that less"));
    assert!(warning("value: s.count").unwrap().contains("does not know"));
    assert_eq!(warning("value: s.outcomes.applied - 1, better: lower"), None);
    assert_eq!(warning("value: s.took"), None);
}

/// Returns the plan, or else the errors or the first warning.
fn dry_run(text: &str) -> Result<String, String> {
    let loaded = load_text("a.yaml", text.to_owned(), None, &[]);
    let loaded = loaded.map_err(|problems| problems.render(Style::Plain))?;
    if let Some(warning) = loaded.warnings.first() {
        return Err(warning.to_string());
    }
    Plan::new(&loaded, 1).map(|plan| plan.describe()).map_err(|error| error.to_string())
}

/// Asserts that `text` gives `message`, and passes once `wrong` is replaced with `right`.
#[track_caller]
fn assert_corrected(text: &str, message: &str, wrong: &str, right: &str) {
    let found = dry_run(text).unwrap_err();
    assert!(found.contains(message), "{found}");
    dry_run(&text.replace(wrong, right)).unwrap();
}

#[test]
fn a_manifest_repeats_a_fixed_number_of_times() {
    let step = "apply: { manifests: [{ apiVersion: a.test/v1, kind: Note, metadata: { name: a }, \
        spec: { tags: [{ '{repeat:1..5}': new }] } }] }";
    assert_corrected(&scenario("", step), "{repeat:5..5}", "1..5", "5..5");
}

#[test]
fn advice_fits_the_cluster() {
    let (sqlite, three) = ("datastore: sqlite", "etcd: { members: 3 }");
    let slow = scenario(sqlite, "fault: { node: { name: store, becomes: slow } }");
    assert_corrected(&slow, "with SQLite, a node", "sqlite", "sqlite, apiserver: { replicas: 2 }");
    assert_corrected(&scenario(sqlite, "etcd: compact"), "`datastore: etcd`", "sqlite", "etcd");
    for (cluster, name, message) in [
        (sqlite, "kine", "there are etcd, kube-apiserver; write `etcd`"),
        (three, "etcd-leader", "`etcd: moveLeader`"),
        (three, "etcd-9", "etcd-2, kube-apiserver; name one of these"),
    ] {
        assert_corrected(
            &scenario(cluster, &format!("fault: {{ pause: {name} }}")),
            message,
            name,
            "etcd",
        );
    }
    let request = scenario("", "request: { server: 5, path: /version }");
    assert_corrected(&request, "has only one", "server: 5,", "");
    let load = scenario("", "load: { server: 1, rate: 1/s, duration: 1s }");
    assert_corrected(&load, "`via`", "server: 1", "via: apiserver");
}

#[test]
fn steps_must_match_the_crd() {
    for (field, message) in [("spec.lkes", "did you mean `likes`"), ("spec.tags", "`type: array`")]
    {
        let step = format!(
            "contend: {{ strategy: put, writers: [2], for: 1s, counter: {{ field: {field} }} }}"
        );
        assert_corrected(&scenario("", &step), message, field, "spec.likes");
    }
    let webhook = scenario("", "webhook: { behaves: allows, converts: ntoes.a.test }");
    assert_corrected(&webhook, "did you mean `notes.a.test`", "ntoes", "notes");
    let note = "{ apiVersion: a.test/v1, kind: Note, metadata: { name: x }, spec: { txet: a } }";
    let apply = scenario("", &format!("apply: {{ manifests: [{note}] }}"));
    assert_corrected(&apply, "did you mean `text`", "txet", "text");
    let upgraded = format!("{}, {note}", CRD.replace("text:", "txet:"));
    assert_corrected(&apply, "does not define `txet`", note, &upgraded);
}

#[test]
fn requests_that_miss_their_purpose_get_a_warning() {
    let patch = scenario("", "request: { method: PATCH, path: /a, body: [{ op: remove }] }");
    let typed = "PATCH, headers: { content-type: application/json-patch+json }";
    assert_corrected(&patch, "as a merge patch", "PATCH", typed);
    let count = scenario("", "request: { path: /a }").replace(": run.valid", ": s.count == 1");
    assert_corrected(&count, "no `select`", "path: /a", "path: /a, select: /items");
    assert_corrected(&count, "no `select`", "s.count", "s.response.count");
}

#[test]
fn the_plan_shows_what_a_step_does() {
    for (step, text) in [
        ("request: { method: DELETE, path: /a, repeat: 500 }", "500 writes"),
        ("request: { path: /a, repeat: 5 }", " 0 writes"),
        (
            "request: { path: /a, server: 1, filler: 1KiB, select: /b }",
            "API server 1 as load, with 1KiB of filler; selects /b",
        ),
        (
            "contend: { strategy: put, writers: [2], for: 1s, counter: { field: spec.likes } }",
            "in spec.likes",
        ),
    ] {
        let plan = dry_run(&scenario("apiserver: { replicas: 2 }", step)).unwrap();
        assert!(plan.contains(text), "{plan}");
    }
}

#[test]
fn nothing_may_change_an_installed_crd() {
    let seed = scenario(INSTALLED, "seed: { count: 1 }");
    assert_corrected(&seed.replace("Crd: notes", "Crd: other"), "does not test", "other", "notes");
    assert_corrected(
        &seed.replace("Namespaced", "Cluster"),
        "cluster-scoped",
        "Cluster",
        "Namespaced",
    );
    let note = "{ apiVersion: a.test/v1, kind: Note, metadata: { name: x, namespace: 'shop' } }";
    let namespace = "{ apiVersion: v1, kind: Namespace, metadata: { name: shop } }";
    for (step, wrong, right) in [
        (format!("apply: {{ delete: true, manifests: [{CRD}] }}"), INSTALLED, ""),
        (format!("apply: {{ manifests: [{note}] }}"), "shop", "{namespace}"),
        (format!("apply: {{ delete: true, manifests: [{namespace}] }}"), INSTALLED, ""),
        ("request: { as: admin, method: DELETE, path: /a }".to_owned(), "DELETE", "GET"),
    ] {
        assert_corrected(&scenario(INSTALLED, &step), "could change the installed", wrong, right);
    }
}
