use super::*;
use crate::read::labels::NamespaceLabels;
use crate::read::metrics::{Calls, Phase};
use crate::read::webhooks::Backend;
use crate::seen::Unseen;

const SERVICE: &str = "clientConfig: { service: { namespace: guard, name: guard } }";
const URL: &str = "clientConfig: { url: 'https://localhost' }";

fn ready(replicas: usize) -> Backend {
    Backend::Ready { replicas, nodes: [].into(), selector: parse("app: guard") }
}

fn dead_backend() -> Backend {
    Backend::Dead { why: "has no ready endpoint", selector: parse("app: guard") }
}

/// A webhook for the creation of pods, with the further `keys`.
fn with_webhook(keys: &str, backend: Backend) -> Snapshot {
    let mut snapshot = cluster();
    let rules = "[{ apiGroups: [''], operations: [CREATE], resources: [pods] }]";
    let webhook = format!(
        "[{{ metadata: {{ name: guard }}, webhooks: [{{ name: a, rules: {rules}, {keys} }}] }}]"
    );
    snapshot.webhooks.admission[0] = Ok(parse(&webhook));
    let service: crate::crd::ServiceRef = parse("{ namespace: guard, name: guard }");
    snapshot.webhooks.services.insert(service.backend(), Ok(backend));
    for (namespace, pods) in
        [("guard", "[{ app: guard, skip: x }]"), ("kube-system", "[{ app: dns }]")]
    {
        let labels =
            NamespaceLabels { own: parse(&format!("name: {namespace}")), pods: parse(pods) };
        snapshot.labels.insert(namespace.into(), Ok(labels));
    }
    snapshot
}

#[test]
fn a_webhook_is_dead_without_endpoints_or_after_three_failed_calls() {
    let dead = |keys: &str| severity(&with_webhook(keys, dead_backend()), "admission-webhooks");
    assert_eq!(dead(SERVICE), Some(Severity::Problem));
    assert_eq!(dead(&format!("{SERVICE}, failurePolicy: Ignore")), Some(Severity::Warning));
    for (responded, failed, is_dead, is_seen) in
        [(0, 3, true, true), (0, 1, false, false), (1, 9, false, true)]
    {
        let mut snapshot = with_webhook(URL, ready(2));
        snapshot.webhooks.calls =
            Ok([((Phase::Validating, "a".into()), Calls { responded, failed })].into());
        assert_eq!(
            (finding(&snapshot, "admission-webhooks").is_some(), gaps(&snapshot).is_empty()),
            (is_dead, is_seen)
        );
    }
}

#[test]
fn only_a_webhook_without_a_service_needs_the_calls() {
    for (client, is_seen) in [(SERVICE, true), (URL, false)] {
        let mut snapshot = with_webhook(client, ready(2));
        snapshot.webhooks.calls = Err(Unseen::new("webhooks/calls", "a restart"));
        assert_eq!(gaps(&snapshot).is_empty(), is_seen);
    }
}

#[test]
fn a_webhook_needs_replicas_and_a_ca_bundle_unless_it_is_the_api_server() {
    for (backend, expected) in
        [(ready(1), [true, true]), (ready(2), [false, true]), (Backend::ApiServer, [false, false])]
    {
        let snapshot = with_webhook(SERVICE, backend);
        assert_eq!(
            ["webhook-replicas", "ca-bundles"].map(|check| finding(&snapshot, check).is_some()),
            expected
        );
    }
}

#[test]
fn a_required_webhook_must_not_guard_its_own_pods_or_kube_system() {
    let except = |names| {
        format!(
            "namespaceSelector: {{ matchExpressions: [{{ key: name, operator: NotIn, values: [{names}] }}] }}"
        )
    };
    for (keys, expected) in [
        (String::new(), Some("[guard, kube-system]")),
        (except("guard"), Some("[kube-system]")),
        (except("kube-system"), Some("[guard]")),
        (except("guard, kube-system"), None),
        (
            "objectSelector: { matchExpressions: [{ key: skip, operator: DoesNotExist }] }".into(),
            Some("[kube-system]"),
        ),
        ("objectSelector: { matchLabels: { inject: x } }".into(), None),
        ("failurePolicy: Ignore".into(), None),
    ] {
        let found =
            finding(&with_webhook(&format!("{SERVICE}, {keys}"), ready(2)), "webhook-scope");
        assert_eq!(found.is_some(), expected.is_some(), "{keys}");
        assert!(
            found.zip(expected).is_none_or(|(found, names)| found.remedy.contains(names)),
            "{keys}"
        );
    }
    assert!(finding(&with_webhook(URL, ready(2)), "webhook-scope").is_none());
}

#[test]
fn a_webhook_without_pods_keeps_the_labels_of_its_service() {
    for (test, guards_itself, is_seen) in [
        ("key: app, operator: NotIn, values: [guard]", false, true),
        ("key: app, operator: NotIn, values: [other]", true, true),
        ("key: skip, operator: DoesNotExist", false, false),
    ] {
        let keys = format!("{SERVICE}, objectSelector: {{ matchExpressions: [{{ {test} }}] }}");
        let mut snapshot = with_webhook(&keys, dead_backend());
        snapshot.labels.insert("guard".into(), Ok(NamespaceLabels::default()));
        let title = finding(&snapshot, "webhook-scope").unwrap().title;
        assert_eq!(
            (title.contains("its own pods"), gaps(&snapshot).is_empty()),
            (guards_itself, is_seen),
            "{test}"
        );
    }
}
