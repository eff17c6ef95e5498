//! Finds the unintended permissions that no request has used, such as `update` of `finalizers`, or `bind` without the
//! permission to create a binding. They may be leaks, so they keep "no leak" undecided.

use std::collections::{BTreeMap, BTreeSet};

use kab_scenario::model::{AccessRequest, Permission};
use kube::Client;

use super::defaults;
use super::evaluate::{AuthzResult, ProbeOutcome};
use super::grants::Grant;
use super::identity::Identity;
use crate::steps::StepError;

/// How many resources the results name.
const MAX_NAMED: usize = 10;

pub async fn find<'a>(
    client: &Client,
    identities: &[Identity],
    grants: &'a [Grant],
    outcomes: &[ProbeOutcome],
    intent: &[Permission],
) -> Result<BTreeSet<&'a AccessRequest>, StepError> {
    let allowed = outcomes.iter().filter(|outcome| outcome.decision == AuthzResult::Allowed);
    let tried: BTreeSet<_> = allowed.map(|outcome| &outcome.access).collect();
    let open: Vec<_> = grants
        .iter()
        .filter(|grant| !tried.contains(&grant.access) && !covers(intent, &grant.access))
        .map(|grant| (&grant.access, vec![grant.attributes()]))
        .collect();
    let common = defaults::allowed(client, identities, &open).await?;
    Ok(open
        .into_iter()
        .map(|(access, _)| access)
        .filter(|access| !covers(&common, access))
        .collect())
}

fn covers(permissions: &[Permission], access: &AccessRequest) -> bool {
    permissions.iter().any(|permission| permission.covers(access))
}

/// `patch, update todos/finalizers in shop as shop/clerk; ...`
pub fn describe(untried: &BTreeSet<&AccessRequest>) -> Option<String> {
    let mut verbs: BTreeMap<_, BTreeSet<&str>> = BTreeMap::new();
    for AccessRequest { who, verb, resource, place, .. } in untried {
        verbs.entry((who, place, resource)).or_default().insert(verb);
    }
    let mut texts = Vec::new();
    for ((who, place, resource), verbs) in verbs {
        if texts.len() == MAX_NAMED {
            texts.push("access.jsonl has the others".to_owned());
            break;
        }
        texts.push(format!("{} {resource} in {place} as {who}", Vec::from_iter(verbs).join(", ")));
    }
    (!texts.is_empty()).then(|| texts.join("; "))
}
