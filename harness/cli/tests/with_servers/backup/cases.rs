//! Tests single rules of the script. The cases share two control planes.

use kab_test_needs::needs;
use serde_json::{Value, json};

use super::clusters::{
    ACCOUNT, ALPHA, BETA, CARRIER, CONFIG_MAP, Clusters, DEPOT, EARLIER, FINALIZER, GROUP, Objects,
    PARCEL, ROUTE, SECRET, V1, is_deleting, reference, references,
};
use super::{NEW, OLD, SCRIPT, promise, schemas};
use crate::common::{KabProcess, assert_exit};

#[needs(kubectl, variants)]
#[test]
fn a_restore_keeps_each_live_object() {
    // The first cases need no garbage collector, which finds new kinds only after up to 30 s.
    run_cases(&[
        other_objects_stop_a_restore_before_its_first_write,
        an_export_keeps_an_earlier_one_that_has_more,
        schemas::an_export_fails_if_a_version_hides_a_field,
        schemas::a_status_survives_a_crd_that_rejects_zero,
        a_group_is_moved_in_its_storage_versions,
        another_version_than_the_stored_one_is_reported,
        a_server_can_have_a_path,
        a_pending_change_stays_pending,
        a_new_default_costs_no_status_and_no_delete,
        a_terminating_namespace_is_reported,
        only_some_owners_forbid_the_start,
        a_deleted_outside_owner_stays_deleted,
        outside_owners_and_cycles_are_restored,
        a_repeat_adds_only_the_missing_owner,
        owned_objects_survive,
        a_repeat_revives_no_deleted_object,
        promise::seeded_graphs_survive,
        the_earlier_export_and_role_still_work,
    ]);
}

#[needs(nightly)]
#[test]
fn a_restore_copes_with_rare_objects_and_failures() {
    run_cases(&[
        an_outside_owner_must_survive_too,
        large_and_deep_objects_are_restored,
        a_patch_keeps_a_concurrent_change,
        a_rejected_owner_delays_its_dependents_only_with_the_earlier_role,
    ]);
}

fn run_cases(cases: &[fn(&Clusters)]) {
    let clusters = Clusters::start();
    for case in cases {
        case(&clusters);
        clusters.clear();
        clusters.shell.succeeds("rm -f ./*.gz*");
    }
}

#[track_caller]
fn run(clusters: &Clusters, arguments: &str, code: i32) -> String {
    assert_exit(&clusters.command(SCRIPT, arguments).output().unwrap(), code)
}

#[track_caller]
fn export(clusters: &Clusters) -> String {
    run(clusters, &format!("export {V1} v1.gz --context old"), 0)
}

/// Expects that the export is incomplete, and then gives it the wanted name.
#[track_caller]
fn export_part(clusters: &Clusters, selection: &str, file: &str) -> String {
    let output = run(clusters, &format!("export {selection} {file} --context old"), 1);
    clusters.shell.succeeds(&format!("test ! -e {file}; mv {file}.incomplete {file}"));
    output
}

fn restore(clusters: &Clusters, context: &str, code: i32) -> String {
    run(clusters, &format!("restore {V1} v1.gz --context {context}"), code)
}

#[track_caller]
fn assert_contains(output: &str, texts: &[&str]) {
    for text in texts {
        assert!(output.contains(text), "{text:?} is not in: {output}");
    }
}

#[track_caller]
fn assert_owners(objects: &Objects, dependent: &str, owners: &[&str]) {
    let expected: Vec<_> = owners.iter().map(|&owner| reference(&objects[owner])).collect();
    assert_eq!(references(&objects[dependent]), expected, "{dependent}");
}

fn other_objects_stop_a_restore_before_its_first_write(clusters: &Clusters) {
    let old = &clusters.old;
    old.add(PARCEL, "kept", &[]);
    let returned = old.add(PARCEL, "returned", &[]);
    export(clusters);
    old.delete(&returned, "Background");
    let newer = old.add(DEPOT, "newer", &[]);
    let before = clusters.read_with_kubectl("old");
    assert_contains(
        &restore(clusters, "old", 1),
        &["newer: not in the export", "--allow-other-objects"],
    );
    assert_eq!(clusters.read_with_kubectl("old"), before);

    restore(clusters, "old --allow-other-objects", 0);
    let mut after = clusters.read_with_kubectl("old");
    assert!(after.remove("returned").is_some());
    assert_eq!(after, before);

    old.delete(&newer, "Background");
    restore(clusters, "old", 0);
}

fn a_repeat_revives_no_deleted_object(clusters: &Clusters) {
    let Clusters { old, new, shell, .. } = clusters;
    let cancelled = old.add(PARCEL, "cancelled", &[]);
    let key = old.add(SECRET, "key", &[reference(&cancelled)]);
    // Its absence is no deletion by the application.
    let garbage = old.add(PARCEL, "abandoned", &[DEPOT.gone("closed")]);
    export(clusters);
    shell.succeeds(&format!("{SCRIPT} export-owned {GROUP} owned.gz --context old"));
    let restore_owned = format!("{SCRIPT} restore-owned {GROUP} owned.gz --context new");
    restore(clusters, "new", 0);
    shell.succeeds_twice(&restore_owned);
    new.delete(&garbage, "Background");
    restore(clusters, "new", 0);

    new.delete(&key, "Background");
    new.delete(&cancelled, "Background");
    assert_contains(&restore(clusters, "new", 1), &["cancelled: deleted since the restore"]);
    shell.fails(&restore_owned, "key: deleted since the restore");
    assert!(clusters.read_with_kubectl("new").is_empty());

    shell.succeeds(&format!("{NEW} -n default delete configmap restored.{GROUP}"));
    restore(clusters, "new", 0);
    shell.succeeds(&restore_owned);
    assert_owners(&clusters.read_with_kubectl("new"), "key", &["cancelled"]);
}

fn an_export_keeps_an_earlier_one_that_has_more(clusters: &Clusters) {
    let Clusters { old, shell, .. } = clusters;
    shell.succeeds("echo damaged > v1.gz");
    let first = old.add(PARCEL, "first", &[]);
    assert_contains(&export(clusters), &["kept as v1.gz.old-1"]);
    let second = old.add(PARCEL, "second", &[]);
    old.patch(&first, &json!({ "spec": { "weight": 2 } }));
    old.patch(&first, &json!({ "status": { "shelf": 7 } }));
    assert!(!export(clusters).contains("kept"));
    shell.succeeds("cp v1.gz good.gz");
    old.delete(&second, "Background");
    assert_contains(&export(clusters), &["kept as v1.gz.old-2", "lacks 1 of its objects"]);
    shell.succeeds(
        "grep damaged v1.gz.old-1; cmp good.gz v1.gz.old-2; test $(zcat v1.gz | wc -l) = 2",
    );
    // As if the CRD had lost a field since the earlier export.
    for field in ["weight", "shelf"] {
        shell.succeeds(&format!(
            r#"zcat v1.gz | sed 's/"{field}"/"lost": 1, &/' | gzip > more.gz; mv more.gz v1.gz"#
        ));
        assert_contains(&export(clusters), &["kept as"]);
    }
}

/// No version is served by all three kinds, and the preferred version of parcels is not the stored one.
fn a_group_is_moved_in_its_storage_versions(clusters: &Clusters) {
    let Clusters { old, new, shell, .. } = clusters;
    let route = old.add(ROUTE, "route", &[]);
    let parcel = old.add(PARCEL, "parcel", &[reference(&route)]);
    old.patch(&parcel, &json!({ "status": { "shelf": 7 } }));
    let output = run(clusters, &format!("export {GROUP} all.gz --context old"), 0);
    assert_eq!(output, "exported 2 objects to all.gz\n");
    let paths = shell.succeeds("zgrep -o '/apis/[^\"]*' all.gz | sort");
    assert_eq!(
        paths,
        format!(
            "/apis/{V1}/namespaces/tenant-1/parcels/parcel\n/apis/{BETA}/namespaces/tenant-1/routes/route\n"
        )
    );

    // The export covers depots, although it has none.
    let restore = format!("restore {GROUP} all.gz --context new");
    let depot = new.add(DEPOT, "other", &[]);
    assert_contains(&run(clusters, &restore, 1), &["other: not in the export"]);
    new.delete(&depot, "Background");
    assert_contains(&run(clusters, &restore.replace(GROUP, V1), 1), &["name only its group"]);
    assert!(!run(clusters, &restore, 0).contains("WARNING"));
    let restored = clusters.read_with_kubectl("new");
    assert_owners(&restored, "parcel", &["route"]);
    assert_eq!(restored["parcel"]["spec"], json!({ "weight": 1 }));
    assert_eq!(restored["parcel"]["status"], json!({ "shelf": 7 }));
    new.patch(&restored["route"], &json!({ "spec": { "weight": 2 } }));
    assert_contains(&run(clusters, &restore.replace("restore", "compare"), 1), &["route: spec"]);

    shell.succeeds("zcat all.gz | sed s/v1beta1/v9/g | gzip > later.gz");
    assert_contains(
        &run(clusters, &restore.replace("all", "later"), 1),
        &["does not serve shop.example.com/v9"],
    );
    assert_contains(
        &run(clusters, "export shop.example.org all.gz --context old", 1),
        &["no kind of the group"],
    );
    assert_contains(
        &run(clusters, "export shop.example.com/ all.gz --context old", 2),
        &["is no API group"],
    );
}

fn another_version_than_the_stored_one_is_reported(clusters: &Clusters) {
    let shell = &clusters.shell;
    clusters.old.add(PARCEL, "parcel", &[]);
    assert!(!export(clusters).contains("stored"));
    let warning = format!("the kind Parcel is stored as {V1} but read as {ALPHA}");
    assert_contains(
        &export_part(clusters, ALPHA, "alpha.gz"),
        &["stored as v1, but is read as v1alpha1", "without a version"],
    );
    assert_contains(
        &run(clusters, &format!("compare {GROUP} alpha.gz --context old"), 0),
        &[&warning, "alpha.gz can be incomplete"],
    );

    let serve = |is_served: bool| {
        let patch =
            json!([{ "op": "replace", "path": "/spec/versions/0/served", "value": is_served }]);
        shell.succeeds(&format!("{OLD} patch crd parcels.{GROUP} --type json -p '{patch}'"));
        let is_listed = format!("{OLD} get --raw /apis/{V1} | grep -c parcels || true");
        shell.await_success(&format!("test $({is_listed}) = {}", u8::from(is_served)), "");
    };
    serve(false);
    let output = run(clusters, &format!("export {GROUP} all.gz --context old"), 0);
    // The next version has the same schema.
    assert_eq!(output, "exported 1 objects to all.gz\n");
    shell.succeeds(&format!("zgrep '{GROUP}/v2.*weight' all.gz"));
    serve(true);
    // kubectl may have cached the discovery without that version.
    shell.succeeds("rm -r cache");
}

fn a_server_can_have_a_path(clusters: &Clusters) {
    let shell = &clusters.shell;
    clusters.old.add(PARCEL, "behind-a-gateway", &[]);
    let _gateway = KabProcess::start(shell.command(&format!(
        "exec {OLD} --as {ACCOUNT} proxy --port 0 --api-prefix /clusters/one/ > gateway"
    )));
    shell.await_success(&format!("{OLD} version; grep 127.0.0.1 gateway"), "");
    shell.succeeds(&format!(
        "export KUBECONFIG=gateway-config
        kubectl config set-cluster one --server http://$(grep -o '127.*' gateway)/clusters/one
        kubectl config set-context one --cluster one
        {SCRIPT} export {V1} v1.gz --context one
        zgrep behind-a-gateway v1.gz"
    ));
}

fn a_pending_change_stays_pending(clusters: &Clusters) {
    let status = |observed: i64| json!({ "observedGeneration": observed, "conditions": [{ "observedGeneration": observed }], "route": { "observedGeneration": 2 } });
    for (name, observed) in [("pending", 1), ("current", 2)] {
        let parcel = clusters.old.add(PARCEL, name, &[]);
        clusters.old.patch(&parcel, &json!({ "spec": { "weight": 2 } }));
        clusters.old.patch(&parcel, &json!({ "status": status(observed) }));
    }
    export(clusters);
    run(clusters, &format!("compare {V1} v1.gz --context old"), 0);
    restore(clusters, "new", 0);
    let new = clusters.read_with_kubectl("new");
    for (name, observed) in [("pending", 0), ("current", 1)] {
        assert_eq!(new[name]["metadata"]["generation"], 1);
        assert_eq!(new[name]["status"], status(observed));
    }
    clusters.new.patch(&new["pending"], &json!({ "status": status(1) }));
    assert_contains(&restore(clusters, "new", 1), &["pending: status"]);
}

fn delete_with_finalizer(clusters: &Clusters, object: &Value) {
    clusters.old.patch(object, &json!({ "metadata": { "finalizers": [FINALIZER] } }));
    clusters.old.delete(object, "Background");
}

fn a_new_default_costs_no_status_and_no_delete(clusters: &Clusters) {
    let Clusters { old, shell, .. } = clusters;
    for (name, earlier_copy) in [
        ("fresh", None),
        ("interrupted", Some(("backup.py", 1))),
        ("of-another-export", Some(("backup.py", 2))),
        ("of-a-user", Some(("ann", 1))),
    ] {
        let mut parcel = PARCEL.object(name);
        parcel["spec"]["price"] = json!({});
        parcel["metadata"]["finalizers"] = json!([FINALIZER]);
        old.patch(&old.create(&parcel), &json!({ "status": { "shelf": 7, "price": {} } }));
        old.delete(&parcel, "Background");
        if let Some((manager, weight)) = earlier_copy {
            parcel["spec"]["weight"] = weight.into();
            shell
                .run(&format!("{NEW} create --field-manager {manager} -f -"), &parcel.to_string())
                .unwrap();
        }
    }
    export(clusters);
    assert_contains(&restore(clusters, "new", 1), &["fresh: spec"]);
    let restored = clusters.read_with_kubectl("new");
    assert_eq!(restored.len(), 4);
    for (name, parcel) in restored {
        let is_own = !name.starts_with("of-");
        assert_eq!(parcel["status"]["shelf"] == 7, is_own, "{parcel}");
        assert_eq!(is_deleting(&parcel), is_own, "{parcel}");
    }
}

/// The old cluster has no controller that would empty the namespace.
fn a_terminating_namespace_is_reported(clusters: &Clusters) {
    let shell = &clusters.shell;
    shell.succeeds(&format!("{OLD} create namespace closing; {NEW} create namespace closing"));
    let mut parcel = PARCEL.object("private");
    parcel["metadata"]["namespace"] = "closing".into();
    clusters.old.create(&parcel);
    assert!(!export(clusters).contains("namespace"));
    restore(clusters, "old", 0);
    shell.succeeds(&format!("{OLD} delete namespace closing --wait=false"));
    assert_contains(&restore(clusters, "old", 1), &["being deleted with their objects: closing"]);
    assert_contains(&export(clusters), &["closing was being deleted"]);
    assert_contains(&restore(clusters, "new", 0), &["closing was being deleted"]);
}

fn only_some_owners_forbid_the_start(clusters: &Clusters) {
    let old = &clusters.old;
    let parent = old.add(PARCEL, "parent", &[]);
    old.add(PARCEL, "child", &[reference(&parent), reference(&old.add(CONFIG_MAP, "shelf", &[]))]);
    delete_with_finalizer(clusters, &parent);
    export(clusters);
    assert_contains(&restore(clusters, "new", 1), &["child: would be deleted", "do not start"]);
    clusters.new.add(CONFIG_MAP, "shelf", &[]);
    restore(clusters, "new", 0);
}

fn a_deleted_outside_owner_stays_deleted(clusters: &Clusters) {
    let old = &clusters.old;
    old.add(PARCEL, "kept", &[reference(&old.add(CONFIG_MAP, "shelf", &[]))]);
    old.add(PARCEL, "of-earlier-shelf", &[CONFIG_MAP.gone("shelf")]);
    for (name, kind) in [("leaving", CONFIG_MAP), ("leaving-secret", SECRET)] {
        delete_with_finalizer(clusters, &old.add(PARCEL, name, &[kind.gone("deleted")]));
    }
    export(clusters);
    run(clusters, &format!("compare {V1} v1.gz --context old"), 0);
    clusters.new.add(CONFIG_MAP, "shelf", &[]);
    restore(clusters, "new", 0);
    let new = clusters.survivors();
    assert_eq!(Vec::from_iter(new.keys()), ["kept", "leaving", "leaving-secret", "shelf"]);
    assert!(is_deleting(&new["leaving"]) && is_deleting(&new["leaving-secret"]));
}

/// Restores into the old cluster, which is like one whose garbage collector has not found a new kind yet.
fn an_outside_owner_must_survive_too(clusters: &Clusters) {
    let old = &clusters.old;
    let carrier = old.add(CARRIER, "carrier", &[]);
    let closed = old.add(ROUTE, "closed", &[CARRIER.gone("carrier")]);
    let open = old.add(ROUTE, "open", &[reference(&closed), reference(&carrier)]);
    let parcels = [("on-closed", &closed), ("on-open", &open)]
        .map(|(name, route)| old.add(PARCEL, name, &[reference(route)]));
    export_part(clusters, V1, "v1.gz");
    parcels.iter().for_each(|parcel| old.delete(parcel, "Background"));
    assert_contains(
        &restore(clusters, "old", 1),
        &["depends on Carrier carrier", "but 1 lack an owner"],
    );
    let restored = clusters.read_with_kubectl("old");
    assert_owners(&restored, "on-closed", &[]);
    assert_owners(&restored, "on-open", &["open"]);
}

fn large_and_deep_objects_are_restored(clusters: &Clusters) {
    let shell = &clusters.shell;
    let deep = "[".repeat(1200) + &"]".repeat(1200);
    let large = format!("\"{}\"", "ü".repeat(600_000));
    let mut parcel = PARCEL.object("odd");
    parcel["spec"] = "SPEC".into();
    let spec = format!(r#"{{"deep":{deep},"large":{large}}}"#);
    shell
        .run(&format!("{OLD} create -f -"), &parcel.to_string().replace("\"SPEC\"", &spec))
        .unwrap();
    export(clusters);
    restore(clusters, "new", 0);
    assert!(shell.succeeds(&format!("{NEW} get parcel odd -o 'jsonpath={{.spec}}'")) == spec);
    // serde_json cannot read this depth.
    shell.succeeds(&format!("{OLD} delete parcel odd; {NEW} delete parcel odd"));
}

fn outside_owners_and_cycles_are_restored(clusters: &Clusters) {
    let old = &clusters.old;
    for (kind, name) in [(ROUTE, "route"), (CARRIER, "carrier"), (CONFIG_MAP, "tariff")] {
        old.add(PARCEL, &format!("of-{name}"), &[reference(&old.add(kind, name, &[]))]);
        if kind != ROUTE {
            clusters.new.add(kind, name, &[]);
        }
    }
    let left = old.add(PARCEL, "left", &[]);
    old.set_owners(&left, &[reference(&old.add(PARCEL, "right", &[reference(&left)]))]);
    let output = export_part(clusters, V1, "v1.gz");
    assert_contains(
        &output,
        &[
            "the kind Route is left out",
            "of-tariff: a restore needs its owner ConfigMap tariff",
            "Route route",
            "Carrier carrier",
        ],
    );
    assert!(!output.contains("Parcel"), "{output}");
    export_part(clusters, BETA, "beta.gz");
    run(clusters, &format!("restore {BETA} beta.gz --context new"), 0);
    assert_eq!(restore(clusters, "new", 0).matches("was found by name").count(), 3);
    let new = clusters.survivors();
    for owner in ["route", "carrier", "tariff"] {
        assert_owners(&new, &format!("of-{owner}"), &[owner]);
    }
    assert_owners(&new, "left", &["right"]);
    assert_owners(&new, "right", &["left"]);
}

fn a_repeat_adds_only_the_missing_owner(clusters: &Clusters) {
    let Clusters { old, new, .. } = clusters;
    let mut unknown = CARRIER.gone("unknown");
    unknown["apiVersion"] = "no group/ü".into();
    let owners = [
        ("waiting", CONFIG_MAP.gone("late"), "late (v1) is missing"),
        ("replaced", CONFIG_MAP.gone("late"), "late (v1) is missing"),
        ("of-leaving", CONFIG_MAP.gone("leaving"), "leaving (v1) is being deleted"),
        ("of-secret", SECRET.gone("secret"), "secrets/secret: 403"),
        ("of-path", CONFIG_MAP.gone("../configmaps/late"), "no object can have that name"),
        ("of-text", CONFIG_MAP.gone("late?ü\nx"), "late?ü x (v1) is missing"),
        ("of-unknown", unknown, "does not serve that kind"),
    ];
    for (name, owner, _) in &owners {
        old.add(PARCEL, name, std::slice::from_ref(owner));
    }
    new.add(SECRET, "secret", &[]);
    let leaving = new.add(CONFIG_MAP, "leaving", &[]);
    new.delete(
        &new.patch(&leaving, &json!({ "metadata": { "finalizers": [FINALIZER] } })),
        "Background",
    );
    assert_contains(
        &export(clusters),
        &[
            "of-secret: a restore needs",
            "of-path: a restore needs",
            "of-unknown: a restore needs",
            "late?ü x (v1) was already deleted",
        ],
    );
    // The earlier script exported these objects without looking up their owners, which the old cluster lacks.
    clusters.shell.succeeds(&format!("gzip < {EARLIER}/export-with-outside-owners.jsonl > v1.gz"));
    let output = restore(clusters, "new", 1);
    let restored = clusters.survivors();
    for (name, _, message) in owners {
        assert_contains(&output, &[&format!("{name}: its owner"), message]);
        assert_owners(&restored, name, &[]);
    }

    let late = new.add(CONFIG_MAP, "late", &[]);
    let added = reference(&new.add(CARRIER, "added", &[]));
    new.patch(
        &restored["waiting"],
        &json!({ "spec": { "weight": 9 }, "metadata": { "ownerReferences": [added] } }),
    );
    let mut replacement = PARCEL.object("replaced");
    replacement["spec"]["weight"] = 9.into();
    new.delete(&replacement, "Background");
    new.create(&replacement);
    let mut expected = clusters.read_with_kubectl("new");
    restore(clusters, "new", 1);
    let found = clusters.survivors();
    let metadata = &mut expected.get_mut("waiting").unwrap()["metadata"];
    metadata["ownerReferences"] = json!([reference(&late), added]);
    metadata["resourceVersion"] = found["waiting"]["metadata"]["resourceVersion"].clone();
    assert_eq!(found, expected);
}

fn owned_objects_survive(clusters: &Clusters) {
    let Clusters { old, new, shell, .. } = clusters;
    let parcel = old.add(PARCEL, "parcel", &[]);
    let leaving = old.add(PARCEL, "leaving", &[]);
    delete_with_finalizer(clusters, &leaving);
    old.add(SECRET, "for-cleanup", &[reference(&leaving)]);
    let label = old.add(SECRET, "label", &[reference(&parcel)]);
    // This one comes before its owner in the file.
    old.add(CONFIG_MAP, "copy", &[reference(&label)]);
    let depot = old.add(DEPOT, "depot", &[]);
    let carrier = old.add(CARRIER, "carrier", &[reference(&depot)]);
    old.add(SECRET, "licence", &[reference(&carrier)]);
    old.add(SECRET, "unrelated", &[]);
    old.add(SECRET, "garbage-of-parcel", &[PARCEL.gone("parcel")]);
    export(clusters);
    let export_owned = format!("export-owned {GROUP} owned.gz --context old");
    assert_contains(&run(clusters, &export_owned, 1), &["as an administrator"]);
    shell.fails(&format!("{SCRIPT} {export_owned} --kinds secret"), "has no kind secret;");
    assert_contains(
        &shell.succeeds(&format!("{SCRIPT} {export_owned} 2>&1")),
        &["not exported: 1 owned carriers.fleet.example.com", "exported 4 objects"],
    );
    shell.fails(&format!("{SCRIPT} restore {GROUP} owned.gz --context new"), "use restore-owned");

    // In the wrong order, the objects get no reference that would cost their life.
    let restore_owned = format!("{SCRIPT} restore-owned {GROUP} owned.gz --context new");
    shell.fails(&restore_owned, "label: exists, but its owner Parcel parcel");
    restore(clusters, "new", 0);
    shell.fails(&restore_owned, "1 of 4 objects");
    new.add(CARRIER, "carrier", &[]);
    shell.succeeds_twice(&restore_owned);
    // A backup from kubectl works, too.
    new.delete(&CONFIG_MAP.object("copy"), "Background");
    shell.succeeds(&format!("{OLD} get configmap/copy secret/label -o yaml > kubectl.yaml"));
    shell.succeeds(&restore_owned.replace("owned.gz", "kubectl.yaml"));
    let restored = clusters.survivors();
    assert_eq!(restored.len(), 8, "{:?}", restored.keys());
    for (dependent, owner) in
        [("label", "parcel"), ("copy", "label"), ("licence", "carrier"), ("for-cleanup", "leaving")]
    {
        assert_owners(&restored, dependent, &[owner]);
    }

    new.patch(&restored["label"], &json!({ "metadata": { "labels": { "test": "changed" } } }));
    shell.fails(&restore_owned, "label: the cluster has another object");
    assert_eq!(clusters.read_with_kubectl("new")["label"]["metadata"]["labels"]["test"], "changed");
}

fn a_patch_keeps_a_concurrent_change(clusters: &Clusters) {
    let Clusters { old, new, shell, .. } = clusters;
    old.add(PARCEL, "waiting", &[reference(&old.add(CONFIG_MAP, "late", &[]))]);
    old.add(PARCEL, "delayed", &[]);
    export(clusters);
    let waiting = new.add(PARCEL, "waiting", &[]);
    new.add(CONFIG_MAP, "late", &[]);
    let hold = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/with_servers/backup/hold-creates.yaml");
    shell.succeeds(&format!("{NEW} create -f {hold}"));
    let probe = format!(
        "echo '{}' | {NEW} create --validate=false --dry-run=server -f -",
        PARCEL.object("probe")
    );
    shell.await_error(&probe, "status unknown");
    let mut repeat = KabProcess::start(
        clusters.command(SCRIPT, &format!("restore {V1} v1.gz --context new --v=6")),
    );
    repeat.await_line("403 Forbidden");
    new.set_owners(&waiting, &[reference(&new.add(CARRIER, "added", &[]))]);
    shell.succeeds(&format!("{NEW} delete -f {hold}"));
    assert_contains(&repeat.wait().stderr, &["409 Conflict", "waiting: metadata"]);
    assert_owners(&clusters.survivors(), "waiting", &["late", "added"]);
}

/// Exports a depot that owns a parcel, and restores them while the CRD rejects the depot, and again afterwards.
/// Returns the objects between the two restores.
fn restore_rejected_owner(clusters: &Clusters) -> Objects {
    let shell = &clusters.shell;
    let depot = clusters.old.add(DEPOT, "depot", &[]);
    clusters.old.add(PARCEL, "stored", &[reference(&depot)]);
    export(clusters);
    let require = |fields: Value| {
        let patch = json!([{ "op": "add", "path": "/spec/versions/0/schema/openAPIV3Schema/required", "value": fields }]);
        shell
            .succeeds(&format!("{NEW} patch crd depots.shop.example.com --type json -p '{patch}'"));
    };
    let probe = format!(
        "echo '{}' | {NEW} create --validate=false --dry-run=server -f -",
        DEPOT.object("probe")
    );
    require(json!(["status"]));
    shell.await_error(&probe, "Required");
    assert_contains(&restore(clusters, "new", 1), &["422", "depot: missing"]);
    require(json!([]));
    shell.await_success(&probe, "");
    let between = clusters.survivors();
    restore(clusters, "new", 0);
    assert_owners(&clusters.survivors(), "stored", &["depot"]);
    between
}

/// The role stays, so only the last case of a test can call this.
fn install_earlier_role(clusters: &Clusters) {
    clusters.shell.succeeds(&format!("{NEW} apply -f {EARLIER}/backup-role.yaml"));
    clusters.shell.await_error(&format!("{NEW} auth can-i patch parcels --as {ACCOUNT} >&2"), "no");
}

fn a_rejected_owner_delays_its_dependents_only_with_the_earlier_role(clusters: &Clusters) {
    assert_owners(&restore_rejected_owner(clusters), "stored", &[]);
    clusters.clear();
    install_earlier_role(clusters);
    assert!(restore_rejected_owner(clusters).is_empty());
}

fn the_earlier_export_and_role_still_work(clusters: &Clusters) {
    install_earlier_role(clusters);
    clusters.shell.succeeds(&format!("gzip < {EARLIER}/backup-export.jsonl > v1.gz"));
    clusters.new.add(ROUTE, "route", &[]);
    for selection in [GROUP, V1] {
        assert_contains(
            &run(clusters, &format!("restore {selection} v1.gz --context new"), 0),
            &["abandoned: not compared", "cannot read the namespaces"],
        );
        let new = clusters.survivors();
        assert_eq!(Vec::from_iter(new.keys()), ["depot", "returned", "route", "routed", "stored"]);
        assert_owners(&new, "stored", &["depot"]);
        assert_owners(&new, "routed", &["route"]);
        assert_eq!(new["stored"]["status"], json!({ "shelf": 7 }));
        assert!(is_deleting(&new["returned"]));
    }
    assert_contains(
        &run(clusters, &format!("export {GROUP} all.gz --context new"), 1),
        &["apply the current role", "5 objects are in all.gz.incomplete"],
    );
}
