//! Admission webhooks that are down.

use std::collections::BTreeMap;

use crate::evidence;
use crate::inspection::{About, Findings, Severity};
use crate::read::Snapshot;
use crate::read::webhooks::{Backend, Webhook};
use crate::seen::Unseen;

pub const ABOUT: About = About {
    id: "admission-webhooks",
    looks_for: "dead admission webhooks",
    evidence: evidence::WEBHOOK_FAILURES,
};

/// Fewer failures can be a pod that was restarting.
const MIN_FAILED_CALLS: u64 = 3;

pub fn check(snapshot: &Snapshot, out: &mut Findings<'_>) {
    let mut dead = BTreeMap::<_, (String, Vec<&Webhook>)>::new();
    for (owner, webhook) in all(snapshot, out) {
        out.examined(1);
        let (client, all_calls) = (&webhook.client_config, &snapshot.webhooks.calls);
        let calls =
            all_calls.iter().find_map(|all| all.get(&(webhook.phase, webhook.name.clone())));
        let calls = calls.copied().unwrap_or_default();
        let cause = match (out.seen(snapshot.webhooks.backend(client)), &client.service) {
            (Some(Backend::Dead { why, .. }), Some(service)) => {
                format!("The Service {service} {why}.")
            }
            _ if calls.responded > 0 => continue,
            _ if calls.failed >= MIN_FAILED_CALLS => {
                "Each call failed while kab watched, according to the API server's metrics.".into()
            }
            // Only these depend on the calls. For the others, the endpoints have decided.
            (Some(Backend::External), _) if out.seen(all_calls).is_some() => {
                let why =
                    "the webhook is outside the cluster, and kab saw no successful call of it";
                out.not_seen(&Unseen::new(&format!("webhooks/{owner}"), why));
                continue;
            }
            _ => continue,
        };
        dead.entry(owner).or_insert((cause, Vec::new())).1.push(webhook);
    }
    for (owner, (cause, webhooks)) in dead {
        let is_blocking = webhooks.iter().any(|webhook| blocks_writes(snapshot, webhook));
        let effect = if is_blocking {
            "The API server rejects each write that its rules and selectors match."
        } else if webhooks.iter().any(|webhook| !webhook.fails_closed()) {
            "With `failurePolicy: Ignore`, the API server stores objects without this webhook."
        } else {
            "Its rules match no resource that the cluster serves now."
        };
        let title = format!("The admission webhook {owner} is down");
        out.add(Severity::problem_if(is_blocking), owner, title)
            .detail(cause)
            .detail(effect)
            .objects(webhooks.iter().map(|webhook| &webhook.name).collect())
            .remedy("Restore the webhook, or delete its configuration if its application is uninstalled.");
    }
}

/// Returns each webhook that has rules, with the name of its configuration.
pub fn all<'a>(snapshot: &'a Snapshot, out: &mut Findings<'_>) -> Vec<(&'a str, &'a Webhook)> {
    let lists = snapshot.webhooks.admission.iter().filter_map(|list| out.seen(list));
    let webhooks = lists.flatten().flat_map(|configuration| {
        configuration.webhooks.iter().map(|webhook| (configuration.metadata.name.as_str(), webhook))
    });
    webhooks.filter(|(_, webhook)| !webhook.rules.is_empty()).collect()
}

/// Returns true if writes fail while `webhook` is down.
pub fn blocks_writes(snapshot: &Snapshot, webhook: &Webhook) -> bool {
    let has = |patterns: &Option<Vec<String>>, name: &str| {
        let mut names = patterns.iter().flatten().filter_map(|pattern| pattern.split('/').next());
        names.any(|pattern| pattern == "*" || pattern == name)
    };
    let is_served = webhook.rules.iter().any(|rule| {
        let mut served = snapshot.apis.served.iter();
        served.any(|one| has(&rule.api_groups, &one.group) && has(&rule.resources, &one.resource))
    });
    webhook.fails_closed() && is_served
}
