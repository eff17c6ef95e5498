use kab_cluster::discovery::UnavailableApi;

use super::*;
use crate::read::api::Failure;

const WEBHOOK: &str =
    "conversion: { strategy: Webhook, webhook: { clientConfig: { url: 'https://localhost' } } }";

#[test]
fn versions_must_keep_their_fields_and_be_readable_without_a_webhook() {
    let stored = "storage: true";
    for (versions, more, expected) in [
        ([("v1", stored), ("v2", "")], "", None),
        ([("v1", stored), ("v2", "field: title")], "", Some("version-schemas")),
        ([("v1", stored), ("v2", "field: title")], WEBHOOK, Some("storage-version")),
        ([("v2", stored), ("v1", "field: title")], WEBHOOK, None),
        ([("v1", "storage: true, field: kind"), ("v2", "field: kind")], "", Some("empty-schema")),
    ] {
        let findings = inspect(&cluster_with(orders(&versions, more))).findings;
        assert_eq!(findings.first().map(|finding| finding.check), expected, "{versions:?}");
    }
}

#[test]
fn an_old_stored_version_is_a_warning() {
    for (stored, expected) in [("v1", None), ("v1beta1, v1", Some(Severity::Warning))] {
        let mut crd = orders(&[("v1", "storage: true")], "");
        crd.status = Some(parse(&format!("storedVersions: [{stored}]")));
        assert_eq!(severity(&cluster_with(crd), "stored-versions"), expected);
    }
}

#[test]
fn a_failed_read_is_a_problem_unless_kab_lacks_the_permission() {
    for (why, expected) in
        [(Failure::Undecodable, Some(Severity::Problem)), (Failure::Forbidden, None)]
    {
        let mut snapshot = cluster();
        snapshot.kinds[0].custom.as_mut().unwrap().versions[0].1 = Err(why);
        assert_eq!(severity(&snapshot, "readable-versions"), expected);
        assert_eq!(gaps(&snapshot).is_empty(), expected.is_some());
    }
}

#[test]
fn an_unavailable_api_names_its_service() {
    let mut snapshot = cluster();
    snapshot.apis.unavailable.push(UnavailableApi {
        group_version: "a/v1".into(),
        status: 503,
        message: String::new(),
    });
    snapshot.api_services.insert("a/v1".into(), parse("{ namespace: metrics, name: server }"));
    assert!(finding(&snapshot, "readable-versions").unwrap().details[0].contains("metrics/server"));
    snapshot.apis.unavailable[0].status = 403;
    assert_eq!(
        (severity(&snapshot, "readable-versions"), gaps(&snapshot)),
        (None, vec!["a/v1".to_owned()])
    );
}

#[test]
fn a_version_that_keeps_all_fields_loses_only_the_undeclared_ones() {
    let mut crd = orders(&[("v1", "storage: true")], "");
    let schema = "openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true }";
    crd.spec
        .versions
        .push(parse(&format!("{{ name: v1beta1, served: true, schema: {{ {schema} }} }}")));
    let found = finding(&cluster_with(crd), "version-schemas").unwrap();
    assert!(found.details[0].ends_with("only the fields that v1 does not declare."), "{found:?}");
    assert!(
        json!(found.objects).to_string().contains("undeclared fields at the top level"),
        "{found:?}"
    );
}
