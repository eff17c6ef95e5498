//! Required webhooks that guard their own pods, or those of kube-system. Once such a webhook is down, the pods that
//! would bring it back cannot be created.

use std::collections::BTreeMap;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use kube::core::{Selector, SelectorExt};

use super::admission_webhooks;
use crate::evidence;
use crate::inspection::{About, Findings};
use crate::read::Snapshot;
use crate::read::labels::{KUBE_SYSTEM, Labels, NamespaceLabels};
use crate::read::webhooks::{Backend, Webhook};
use crate::seen::Unseen;

pub const ABOUT: About = About {
    id: "webhook-scope",
    looks_for: "required webhooks that guard their own pods, or those of kube-system",
    evidence: evidence::ADMISSION_OUTAGE,
};

#[derive(Default)]
struct Guarded<'a> {
    /// The namespace of its own pods, if it guards them.
    own: Option<&'a str>,
    is_system_guarded: bool,
    webhooks: Vec<&'a Webhook>,
}

pub fn check(snapshot: &Snapshot, out: &mut Findings<'_>) {
    let mut found = BTreeMap::<_, Guarded<'_>>::new();
    for (owner, webhook) in admission_webhooks::all(snapshot, out) {
        out.examined(1);
        let client = &webhook.client_config;
        let Some(service) = client.service.as_ref().filter(|_| webhook.guards_pods()) else {
            continue;
        };
        let all_pods = Labels::new();
        let (own_pods, is_dead) = match out.seen(snapshot.webhooks.backend(client)) {
            Some(Backend::Ready { selector, .. }) => (selector, false),
            Some(Backend::Dead { selector, .. }) => (selector, true),
            _ => continue,
        };
        let mut labels_of =
            |namespace: &str| snapshot.labels.get(namespace).and_then(|labels| out.seen(labels));
        let (own, system) = (labels_of(&service.namespace), labels_of(KUBE_SYSTEM));
        let is_system = system.is_some_and(|labels| guards(webhook, labels, &all_pods));
        let mut is_own = own.is_some_and(|labels| guards(webhook, labels, own_pods));
        if is_own && is_dead && own.is_some_and(|labels| lacks_labels(webhook, labels, own_pods)) {
            let why = "it has no pod whose labels kab could compare with its `objectSelector`";
            out.not_seen(&Unseen::new(&format!("webhooks/{owner}"), why));
            is_own = false;
        }
        if is_own || is_system {
            let guarded = found.entry(owner).or_default();
            guarded.own = guarded.own.or(is_own.then_some(&service.namespace));
            guarded.is_system_guarded |= is_system;
            guarded.webhooks.push(webhook);
        }
    }
    for (owner, guarded) in found {
        report(owner, &guarded, out);
    }
}

/// Returns true if `webhook` matches a pod in `namespace` that has the labels `wanted`.
fn guards(webhook: &Webhook, namespace: &NamespaceLabels, wanted: &Labels) -> bool {
    let matches = |selector: &LabelSelector, labels: &Labels| {
        Selector::try_from(selector.clone()).is_ok_and(|selector| selector.matches(labels))
    };
    let mut pods = pods_with(wanted, namespace);
    if pods.is_empty() {
        pods.push(wanted);
    }
    matches(&webhook.namespace_selector, &namespace.own)
        && pods.into_iter().any(|pod| matches(&webhook.object_selector, pod))
}

fn pods_with<'a>(wanted: &Labels, namespace: &'a NamespaceLabels) -> Vec<&'a Labels> {
    let is_wanted = |pod: &&Labels| wanted.iter().all(|(key, value)| pod.get(key) == Some(value));
    namespace.pods.iter().filter(is_wanted).collect()
}

/// Returns true if the `objectSelector` tests a label that neither a pod of the webhook nor its Service's `selector` shows.
fn lacks_labels(webhook: &Webhook, namespace: &NamespaceLabels, selector: &Labels) -> bool {
    let mut tests = webhook.object_selector.match_expressions.iter().flatten();
    (selector.is_empty() || pods_with(selector, namespace).is_empty())
        && tests.any(|test| !selector.contains_key(&test.key))
}

fn report(owner: &str, guarded: &Guarded<'_>, out: &mut Findings<'_>) {
    let title = match guarded.own {
        Some(_) => format!("The webhook {owner} must admit its own pods"),
        None => format!("The webhook {owner} must admit the pods of {KUBE_SYSTEM}"),
    };
    let finding = out.warning(owner, title);
    if guarded.own.is_some() {
        finding.detail("If all its replicas stop, Kubernetes cannot create new ones.");
    }
    if guarded.is_system_guarded {
        finding.detail("While it is down, no pod can be created in kube-system, such as those for DNS and the network.");
    }
    if guarded.webhooks.iter().any(|webhook| !webhook.match_conditions.is_empty()) {
        finding.detail("Its `matchConditions` may exclude these pods; kab does not evaluate them.");
    }
    let mut namespaces: Vec<_> =
        guarded.own.into_iter().chain(guarded.is_system_guarded.then_some(KUBE_SYSTEM)).collect();
    namespaces.dedup();
    finding.objects(guarded.webhooks.iter().map(|webhook| &webhook.name).collect()).remedy(format!(
        "Add `{{key: kubernetes.io/metadata.name, operator: NotIn, values: [{}]}}` to the `matchExpressions` of its \
         `namespaceSelector`. The webhook then skips these pods, so check first that they work without it, and that \
         only administrators can create pods there.",
        namespaces.join(", ")
    ));
}
