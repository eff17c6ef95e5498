//! The checks of a cluster, and what makes an inspection safe.

use super::story::{ODD_GROUP, story};

/// Asserts that the fault causes the finding `id`, and that its remedy removes it.
#[track_caller]
fn assert_found_and_repaired(id: &str, severity: &str, parts: &[&str]) {
    let repaired = &story().repaired;
    story().broken.assert_finding(id, severity, parts);
    assert!(!repaired.ids("findings").contains(&id), "{}", repaired.text);
}

#[test]
fn a_new_cluster_passes_every_check() {
    let new = &story().new;
    new.assert_exit(0);
    assert!(new.list("checks").iter().all(|check| check["status"] == "passed"), "{}", new.text);
}

#[test]
fn the_hardened_system_has_no_finding() {
    let hardened = &story().hardened;
    assert!(hardened.list("findings").is_empty(), "{}", hardened.text);
    let todos = kab_backend::entity::CRD_NAME;
    let kinds = hardened.json["storage"]["kinds"].as_array().unwrap();
    assert!(kinds.iter().any(|kind| kind["name"] == todos && kind["objects"] == 1), "{kinds:?}");
}

#[test]
fn the_faults_cause_a_finding_of_every_check() {
    let broken = &story().broken;
    broken.assert_exit(1);
    // These have a cluster of their own, in `memory.rs`.
    let others = ["api-server-memory", "watch-storm"];
    let mut checks =
        broken.list("checks").iter().filter(|check| others.iter().all(|id| check["id"] != *id));
    assert!(checks.all(|check| check["status"] == "found"), "{}", broken.text);
    assert!(broken.files["junit.xml"].contains("<failure"));
}

/// Kinds that kab cannot read would hide findings, too.
#[test]
fn the_printed_role_shows_that_the_remedies_leave_no_problem() {
    let (repaired, role) = (&story().repaired, &story().role);
    repaired.assert_exit(3);
    assert!(
        repaired.ids("notSeen").iter().all(|id| id.starts_with("not-seen/webhooks/")),
        "{}",
        repaired.text
    );
    assert!(!role.contains("secrets") && !role.contains('*'), "{role}");
    assert!(role.contains("# A guess"), "{role}");
}

#[test]
fn a_dead_conversion_webhook() {
    let parts =
        ["cannot be read as v2", "default/deleted", "does not exist", "deletes no namespace"];
    assert_found_and_repaired("readable-versions/orders.outage.example.com", "problem", &parts);
    assert_found_and_repaired(
        "storage-version/orders.outage.example.com",
        "warning",
        &["stores v1"],
    );
}

#[test]
fn a_dead_conversion_webhook_that_no_read_needs() {
    let id = "readable-versions/orders.idle.example.com";
    assert_found_and_repaired(id, "problem", &["Writes fail in `v2`"]);
}

#[test]
fn an_unavailable_aggregated_api() {
    assert_found_and_repaired(
        "readable-versions/down.example.com/v1",
        "problem",
        &["unavailable", "Service default/deleted"],
    );
}

#[test]
fn dead_admission_webhooks() {
    assert_found_and_repaired(
        "admission-webhooks/dead",
        "problem",
        &["default/dead does not exist"],
    );
    assert_found_and_repaired("admission-webhooks/leftover", "warning", &["match no resource"]);
    assert_found_and_repaired("admission-webhooks/expired", "warning", &["Each call failed"]);
}

#[test]
fn a_single_webhook_replica() {
    assert_found_and_repaired("webhook-replicas/default/single", "warning", &["only one"]);
}

#[test]
fn a_webhook_that_guards_its_own_pods() {
    assert_found_and_repaired(
        "webhook-scope/guard",
        "warning",
        &["its own pods", "[default, kube-system]"],
    );
}

#[test]
fn a_webhook_in_the_api_server_needs_no_replicas_and_no_ca_bundle() {
    let ids = story().broken.ids("findings");
    assert!(
        !ids.iter().any(|id| id.contains("loopback") || id.ends_with("/kubernetes")),
        "{ids:?}"
    );
}

#[test]
fn an_expired_ca_bundle() {
    assert_found_and_repaired("ca-bundles/expired", "warning", &["days ago"]);
}

#[test]
fn a_running_webhook_without_a_ca_bundle() {
    story().broken.assert_finding("ca-bundles/single", "warning", &["has no `caBundle`"]);
    assert!(!story().broken.ids("findings").contains(&"ca-bundles/dead"));
}

#[test]
fn stuck_deletes() {
    let parts = ["orphaned/archive", "stuck.example.com/cleanup"];
    assert_found_and_repaired("stuck-deletes/buckets.stuck.example.com", "problem", &parts);
    assert_found_and_repaired("stuck-deletes/namespaces", "problem", &["orphaned"]);
}

#[test]
fn invalid_owner_references() {
    let parts = ["another namespace", r#"{"count":1,"names":["other/far"]}"#];
    assert_found_and_repaired("owner-references/parts.test.example.com", "problem", &parts);
    let parts = ["another UID", "default/restored"];
    assert_found_and_repaired("owner-references/blobs.test.example.com", "problem", &parts);
    story().broken.get("notSeen", "not-seen/owners/secrets");
}

#[test]
fn a_filling_etcd() {
    assert_found_and_repaired("etcd-size/etcd", "problem", &["blobs.test.example.com"]);
    assert_found_and_repaired("growth/logins.test.example.com", "warning", &["1,000 objects"]);
    assert!(story().broken.files["report.html"].contains(">logins.test.example.com</text>"));
}

#[test]
fn an_object_that_is_rewritten() {
    assert_found_and_repaired(
        "rewrites/notes.test.example.com",
        "warning",
        &["default/busy", "`test`"],
    );
    assert_found_and_repaired("old-versions/notes.test.example.com", "warning", &["default/busy"]);
}

#[test]
fn large_objects() {
    assert_found_and_repaired("object-size/blobs.test.example.com", "problem", &["default/full"]);
    let annotations = "object-size/blobs.test.example.com/annotations";
    assert_found_and_repaired(annotations, "warning", &["other/annotated"]);
}

#[test]
fn old_versions_of_a_crd() {
    assert_found_and_repaired("stored-versions/orders.moved.example.com", "warning", &["as v1"]);
    assert_found_and_repaired(
        "managed-fields/orders.moved.example.com/v1",
        "warning",
        &["`sales`"],
    );
    let parts = ["`sales`", "\"count\":3"];
    assert_found_and_repaired("managed-fields/orders.removed.example.com/v1", "problem", &parts);
}

#[test]
fn schemas_that_lose_fields() {
    assert_found_and_repaired("empty-schema/voids.test.example.com/v1", "problem", &[]);
    let parts = ["spec.text", "spec.title"];
    assert_found_and_repaired("version-schemas/twins.test.example.com/v2", "warning", &parts);
}

#[test]
fn broad_permissions() {
    let id = "crd-deletion/User/packages";
    assert_found_and_repaired(id, "warning", &["logins.test.example.com"]);
    // The scenario's policy protects this CRD from the account.
    assert!(!story().broken.get("findings", id)["objects"].to_string().contains("invoices"));
    let id = format!("tenant-access/Group/{ODD_GROUP}");
    assert_found_and_repaired(&id, "warning", &["parts.test.example.com"]);
}

#[test]
fn names_stay_text() {
    let broken = &story().broken;
    let page = &broken.files["report.html"];
    assert!(page.contains("alert(1)") && !page.contains("<script"), "{page}");
    assert!(broken.text.contains("alert(1)") && !broken.text.contains('\u{1b}'));
}

#[test]
fn no_output_has_the_content_of_an_object() {
    let story = story();
    for inspected in [&story.hardened, &story.broken, &story.repaired, &story.change] {
        inspected.assert_no_content();
    }
}

#[test]
fn the_audit_log_has_only_paged_reads_and_no_secrets() {
    let events = &story().audit_log;
    for verb in ["get", "list", "watch"] {
        assert!(events.iter().any(|event| event["verb"] == verb), "{verb}");
    }
    for event in events {
        let verb = event["verb"].as_str().unwrap();
        assert!(["get", "list", "watch"].contains(&verb), "{event}");
        assert_ne!(event["objectRef"]["resource"], "secrets", "{event}");
        assert!(
            verb != "list" || event["requestURI"].as_str().unwrap().contains("limit="),
            "{event}"
        );
    }
}

#[test]
fn without_permissions_no_check_passes() {
    let forbidden = &story().forbidden;
    forbidden.assert_exit(3);
    let checks = forbidden.list("checks");
    assert!(checks.iter().all(|check| check["status"] == "incomplete"), "{}", forbidden.text);
    assert!(forbidden.text.contains("--print-role"));
    assert_eq!(forbidden.files["junit.xml"].matches("<skipped").count(), checks.len());
}

#[test]
fn a_sample_is_named_and_does_not_pass() {
    let sampled = &story().sampled;
    let gap = sampled.get("notSeen", "not-seen/logins.test.example.com");
    assert!(gap["why"].as_str().unwrap().contains("150 of 1,000"), "{gap}");
    assert_eq!(sampled.get("checks", "object-size")["status"], "incomplete");
}

#[test]
fn the_json_of_a_cluster_keeps_its_fields() {
    story().broken.assert_has_fields_of("cluster.json");
}
