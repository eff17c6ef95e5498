use super::*;
use crate::read::owners::{Cause, Orphan};

fn with_order(metadata: &str, bytes: usize) -> Snapshot {
    let mut snapshot = cluster();
    add_object(&mut snapshot.kinds[0], "a", metadata, bytes);
    snapshot
}

#[test]
fn a_deletion_becomes_a_warning_and_then_a_problem() {
    for (seconds, expected) in
        [(9, None), (10, Some(Severity::Warning)), (300, Some(Severity::Problem))]
    {
        let snapshot = with_order(&format!("deletionTimestamp: '{}'", seconds_ago(seconds)), 0);
        assert_eq!(severity(&snapshot, "stuck-deletes"), expected);
    }
}

#[test]
fn a_terminating_crd_is_named_at_once() {
    let mut snapshot = cluster();
    let mut crds = Kind::new(built_in("apiextensions.k8s.io", "customresourcedefinitions"), None);
    add_object(&mut crds, "null", &format!("deletionTimestamp: '{NOW}'"), 0);
    snapshot.kinds.push(crds);
    let title = finding(&snapshot, "stuck-deletes").unwrap().title;
    assert!(title.starts_with("The CRD first has been Terminating"), "{title}");
}

#[test]
fn an_object_near_the_limit_is_reported() {
    for (kib, expected) in
        [(1000, None), (1100, Some(Severity::Warning)), (1500, Some(Severity::Problem))]
    {
        assert_eq!(severity(&with_order("", kib << 10), "object-size"), expected);
    }
}

#[test]
fn managed_fields_must_name_a_version_of_the_crd() {
    for (version, expected) in [("v1", None), ("v1beta1", Some(Severity::Problem))] {
        let snapshot = with_order(
            &format!("managedFields: [{{ manager: a, apiVersion: shop.example.com/{version} }}]"),
            0,
        );
        assert_eq!(severity(&snapshot, "managed-fields"), expected);
    }
}

#[test]
fn an_owner_that_still_exists_makes_an_orphan_a_problem() {
    for (cause, expected) in
        [(Cause::Deleted, Severity::Warning), (Cause::OtherUid, Severity::Problem)]
    {
        let mut snapshot = cluster();
        snapshot.orphans.found.push(Orphan { kind: ORDERS.into(), name: "a/first".into(), cause });
        assert_eq!(severity(&snapshot, "owner-references"), Some(expected));
    }
}
