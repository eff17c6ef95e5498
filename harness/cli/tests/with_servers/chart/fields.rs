//! Tries the guard for fields on changes of CRDs.

use kab_test_needs::needs;
use serde_json::{Map, Value, json};

use super::{ROOT, shell_with_chart};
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
    an_unused_allowance_ends_after_an_hour(&shell);
    a_change_beyond_the_cost_limit_needs_an_allowance(&shell);
    each_change_of_a_field_gets_its_verdict(&shell);
    the_walk_ends_at_the_stated_depth(&shell);
    only_versions_in_use_count(&shell);
    each_served_version_needs_a_new_field(&shell);
    an_old_crd_cannot_start_to_drop_unknown_fields(&shell, &cluster);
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

fn an_unused_allowance_ends_after_an_hour(shell: &Shell) {
    create(shell, &crd("Memo", &[version("v1", &with_texts(&["fax"]))]));
    let remove = dry_run("memos", &json!([set(SPEC, &with_texts(&[]))]));
    let now = || shell.succeeds("date +%s").trim().parse::<u64>().unwrap();
    let before = now();
    let rejection = shell.fails(&remove, "within an hour");
    let (advice, deadline) = rejection.trim().rsplit_once('.').unwrap();
    assert!((before + 3600..=now() + 3600).contains(&deadline.parse().unwrap()), "{rejection}");

    for unusable in [format!("{advice}.{}", before - 1), format!("{advice}.soon"), advice.into()] {
        shell.follow_advice(&unusable);
        shell.fails(&remove, "v1.spec.fax");
    }
    let readme = std::fs::read_to_string(format!("{ROOT}/release/chart/README.md")).unwrap();
    let allow = readme.lines().find(|line| line.starts_with("kubectl annotate")).unwrap();
    shell.succeeds(&allow.replace("NAME", "memos.GROUP").replace("GROUP", "shop.example.com"));
    shell.succeeds(&remove);

    // Without managedFields, the guard has no clock, and its advice must still work.
    shell.succeeds(&patch("memos", &json!([set("/metadata/managedFields", &json!([{}]))])));
    shell.follow_advice(advice);
    shell.follow_advice(&shell.fails(&remove, "v1.spec.fax"));
    shell.succeeds(&remove);
}

fn a_change_beyond_the_cost_limit_needs_an_allowance(shell: &Shell) {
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
    let replace = "kubectl replace --dry-run=server -f -";
    // A loss above the expensive level is found first.
    let errors = shell.run(replace, &wide("new", &[]).to_string()).unwrap_err();
    assert!(errors.contains("v1.spec.note would be dropped"), "{errors}");
    let harmless = wide("new", &["note"]).to_string();
    let errors = shell.run(replace, &harmless).unwrap_err();
    assert!(errors.contains("too large for the guard to check"), "{errors}");
    shell.follow_advice(&errors);
    // `kubectl replace` sends no annotation, so this also ends the allowance.
    shell.run("kubectl replace -f -", &harmless).unwrap();
    shell.run(replace, &wide("old", &["note"]).to_string()).unwrap_err();
    shell.succeeds("kubectl label crd stores.shop.example.com a=b");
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
    shell.fails(&replace(object(json!({ "last": with_texts(&[]) }))), ".last changes below the 24");
    let mut described = with_texts(&["beyond"]);
    described["description"] = "new".into();
    shell.succeeds(&replace(object(json!({ "last": described }))));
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
    shell.succeeds(&dry_run("carts", &converted.clone().into()));

    let add = |spec: &Value| set("/spec/versions/-", &version("v5", spec));
    shell.fails(&dry_run("carts", &json!([add(&short)])), "(v1 served as v5).spec.note would be");
    shell.succeeds(&dry_run("carts", &json!([add(&full)])));
    let with_webhook = converted.pop().unwrap();
    shell.succeeds(&dry_run("carts", &json!([add(&short), with_webhook])));
    shell.succeeds(&patch("carts", &json!([with_webhook])));
    let without_webhook = set("/spec/conversion", &json!({ "strategy": "None" }));
    shell.fails(&patch("carts", &json!([without_webhook])), "(v1 served as v2).spec.note would be");
    shell.succeeds(&patch(
        "carts",
        &json!([without_webhook, of_version(1, "served", false.into())]),
    ));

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

/// The served version has always lacked `gift`, `free` and `lines[].discount`.
fn each_served_version_needs_a_new_field(shell: &Shell) {
    let text = json!({ "type": "string" });
    let open = json!({ "type": "object", "x-kubernetes-preserve-unknown-fields": true });
    let list = |names: &[&str]| json!({ "type": "array", "items": with_texts(names) });
    let map =
        |names: &[&str]| json!({ "type": "object", "additionalProperties": with_texts(names) });
    let any_key = json!({ "type": "object", "additionalProperties": true });
    let stored = object(json!({
        "note": text, "lines": list(&["article", "discount"]), "boxes": map(&["size"]),
        "gift": with_texts(&["from"]), "free": open, "tags": any_key, "extra": open,
    }));
    let served = object(json!({
        "note": text, "lines": list(&["article"]), "boxes": map(&["size"]), "tags": with_texts(&[]), "extra": with_texts(&[]),
    }));
    create(shell, &crd("Bill", &[version("v1", &stored), version("v2", &served)]));
    let in_stored =
        |field: &str, schema: &Value| set(&format!("{SPEC}/properties/{field}"), schema);
    let in_served = |field: &str, schema: &Value| {
        set(&format!("{}/properties/{field}", SPEC.replace("/0/", "/1/")), schema)
    };

    for (field, schema, loss) in [
        ("tip", &text, " would be dropped"),
        ("lines/items/properties/tax", &text, "[].tax would be dropped"),
        ("boxes", &map(&["size", "weight"]), ".*.weight would be dropped"),
        ("note", &json!({ "type": "string", "nullable": true }), " stops keeping null"),
    ] {
        let name = field.split('/').next().unwrap();
        let add = in_stored(field, schema);
        let rejection = format!("(new v1 served as v2).spec.{name}{loss}");
        shell.fails(&dry_run("bills", &json!([add])), &rejection);
        shell.succeeds(&dry_run("bills", &json!([add, in_served(field, schema)])));
    }
    let add = in_stored("tip", &with_texts(&["amount", "currency"]));
    let add_less = in_served("tip", &with_texts(&["amount"]));
    shell.fails(&dry_run("bills", &json!([add, add_less])), ".spec.tip.currency would be dropped");
    let webhook = json!({ "conversionReviewVersions": ["v1"], "clientConfig": { "url": "https://127.0.0.1:1" } });
    for remedy in [
        in_served("tip", &open),
        set("/spec/versions/1/served", &false.into()),
        set("/spec/conversion", &json!({ "strategy": "Webhook", "webhook": webhook })),
    ] {
        shell.succeeds(&dry_run("bills", &json!([add, remedy])));
    }

    let fields = ["lines/items/properties/discount", "gift", "free", "tags", "extra"];
    let described = fields.map(|field| in_stored(&format!("{field}/description"), &"new".into()));
    shell.succeeds(&dry_run("bills", &json!(described)));
    shell.succeeds(&dry_run("bills", &json!([in_stored("gift/properties/to", &text)])));
}

/// Today's API cannot create such a CRD, but a cluster keeps those that it got through apiextensions.k8s.io/v1beta1.
fn an_old_crd_cannot_start_to_drop_unknown_fields(shell: &Shell, cluster: &Cluster) {
    for (kind, has_schema) in [("Fax", true), ("Telegram", false)] {
        let plural = format!("{}s", kind.to_lowercase());
        let name = format!("{plural}.shop.example.com");
        let new = crd(kind, &[version("v1", &with_texts(&["note", "page"]))]).to_string();
        let with_defaults =
            shell.run("kubectl create --dry-run=server -o json -f -", &new).unwrap();
        let mut old: Value = serde_json::from_str(&with_defaults).unwrap();
        old["spec"]["preserveUnknownFields"] = true.into();
        if !has_schema {
            old["spec"]["versions"][0]["schema"] = Value::Null;
        }
        let key = format!("/registry/apiextensions.k8s.io/customresourcedefinitions/{name}");
        let entry = std::iter::once((key, old.to_string().into_bytes()));
        cluster.runtime.block_on(cluster.local.etcd().store_values(entry)).unwrap();
        shell.await_success(&format!("kubectl get crd {name} -o json | grep 'Fields.: true'"), "");

        let with_root =
            |root: Value| set("/spec/versions/0/schema", &json!({ "openAPIV3Schema": root }));
        let closed = with_root(object(json!({ "spec": with_texts(&["note"]) })));
        let open =
            with_root(json!({ "type": "object", "x-kubernetes-preserve-unknown-fields": true }));
        let prune = set("/spec/preserveUnknownFields", &false.into());
        shell.fails(
            &dry_run(&plural, &json!([closed, prune])),
            "without spec.preserveUnknownFields",
        );
        shell.succeeds(&dry_run(&plural, &json!([closed])));
        shell.succeeds(&dry_run(&plural, &json!([open, prune])));
    }
}
