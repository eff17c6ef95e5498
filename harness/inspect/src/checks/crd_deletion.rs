//! Accounts that can delete a CRD, and with it all its objects.

use std::collections::{BTreeMap, BTreeSet};

use k8s_openapi::api::admissionregistration::v1::{MatchResources, ValidatingAdmissionPolicy};
use kab_report::display::numbers::counted;
use serde_json::{Value, json};

use super::code_list;
use super::rbac::{Account, Grant, Grants, crds_in_use};
use crate::evidence;
use crate::inspection::{About, Findings};
use crate::names::{Examples, MAX_NAMES};
use crate::read::Snapshot;

pub const ABOUT: About = About {
    id: "crd-deletion",
    looks_for: "accounts that can delete a CRD with objects",
    evidence: evidence::CASCADE_DELETE,
};

const GROUP: &str = "apiextensions.k8s.io";
const RESOURCE: &str = "customresourcedefinitions";
const VERBS: [&str; 2] = ["delete", "deletecollection"];

/// The remedy's rule has a JSON list of names between these texts.
const EXPRESSION: (&str, &str) = ("!(oldObject.metadata.name in ", ")");

pub fn check(snapshot: &Snapshot, out: &mut Findings<'_>) {
    let crds: Vec<_> = crds_in_use(snapshot, out).into_iter().map(|(crd, _)| crd.name()).collect();
    out.examined(crds.len());
    let policies = enforced_policies(snapshot, out);
    let can_delete = |grant: &Grant<'_>, crd: &str| {
        VERBS.into_iter().any(|verb| {
            grant.allows(verb, GROUP, RESOURCE)
                && grant.covers(if verb == "delete" { crd } else { "" })
                && !policies.iter().any(|policy| forbids(policy, verb, crd))
        })
    };
    let accounts = Grants::cluster_wide(snapshot, out).reported;
    let is_guarded =
        crds.iter().any(|crd| policies.iter().any(|policy| forbids(policy, "delete", crd)));
    if is_guarded {
        note_who_can_remove_policies(&accounts, out);
    }
    for (Account { kind, name }, grants) in accounts {
        let exposed = crds.iter().filter(|crd| grants.iter().any(|one| can_delete(one, crd)));
        let exposed: Examples = exposed.collect();
        if exposed.count == 0 {
            continue;
        }
        let used = grants.iter().filter(|grant| crds.iter().any(|crd| can_delete(grant, crd)));
        let bindings: BTreeSet<_> = used.map(|grant| grant.binding).collect();
        out.warning(
            &format!("{kind}/{name}"),
            format!("{kind} {name} can delete CRDs that have objects"),
        )
        .detail("One request then deletes all objects of a CRD, without any permission for them.")
        .detail(format!("ClusterRoleBindings: {}.", code_list(bindings)))
        .objects(exposed)
        .remedy("Forbid the deletion with an admission policy, which you must remove before you uninstall a CRD. kab's Helm chart installs one for a whole API group: `helm install NAME release/chart --set group=GROUP`. Or remove the permission, if the account does not need it.")
        .manifest("keep-crds", &policy(&crds));
    }
}

/// This is no warning, because some account must manage the policies, and the removal is a deliberate second step.
fn note_who_can_remove_policies(
    accounts: &BTreeMap<Account, Vec<Grant<'_>>>,
    out: &mut Findings<'_>,
) {
    let removes = |grant: &Grant<'_>| {
        ["validatingadmissionpolicies", "validatingadmissionpolicybindings"].iter().any(
            |resource| {
                let mut verbs = VERBS.iter().chain(&["update", "patch"]);
                verbs.any(|verb| grant.allows(verb, "admissionregistration.k8s.io", resource))
            },
        )
    };
    let deletes = |grant: &Grant<'_>| VERBS.iter().any(|verb| grant.allows(verb, GROUP, RESOURCE));
    let able = accounts
        .iter()
        .filter(|(_, grants)| grants.iter().any(removes) && grants.iter().any(deletes));
    let names: Vec<_> = able.map(|(account, _)| &account.name).collect();
    if !names.is_empty() {
        out.note(format!(
            "A policy protects CRDs, but {} can remove it and then delete them: {}.",
            counted(names.len() as u64, "account"),
            code_list(names.iter().take(MAX_NAMES))
        ));
    }
}

/// Returns the policies that a binding enforces for all requests.
fn enforced_policies<'a>(
    snapshot: &'a Snapshot,
    out: &mut Findings<'_>,
) -> Vec<&'a ValidatingAdmissionPolicy> {
    let bindings = out.seen(&snapshot.policy_bindings).into_iter().flatten();
    let enforcing = bindings.map(|binding| &binding.spec).filter(|binding| {
        let is_for_all =
            |only: &MatchResources| only.resource_rules.is_none() && has_no_exceptions(only);
        binding.validation_actions.iter().any(|action| action == "Deny")
            && binding.match_resources.as_ref().is_none_or(is_for_all)
    });
    let names: Vec<_> = enforcing.map(|binding| Some(&binding.policy_name)).collect();
    let policies = out.seen(&snapshot.policies).into_iter().flatten();
    policies.filter(|policy| names.contains(&policy.metadata.name.as_ref())).collect()
}

fn has_no_exceptions(matching: &MatchResources) -> bool {
    matching.exclude_resource_rules.is_none()
        && matching.object_selector.as_ref().is_none_or(|selector| *selector == Default::default())
}

/// Recognises the remedy's rule, that of the recommended design and its chart, and one that is always false.
/// kab evaluates no other CEL.
fn forbids(policy: &ValidatingAdmissionPolicy, verb: &str, crd: &str) -> bool {
    let spec = policy.spec.as_ref().filter(|spec| spec.match_conditions.is_none());
    let Some(spec) = spec else { return false };
    let has = |all: &Option<Vec<String>>, name: &str| {
        all.iter().flatten().any(|one| one == "*" || one == name)
    };
    let matching = spec.match_constraints.iter().filter(|matching| has_no_exceptions(matching));
    let matches =
        matching.flat_map(|matching| matching.resource_rules.iter().flatten()).any(|rule| {
            // The deletion of a collection has no name, so `resourceNames` never match it.
            let is_named = verb == "delete" && has(&rule.resource_names, crd);
            has(&rule.operations, "DELETE")
                && has(&rule.api_groups, GROUP)
                && has(&rule.resources, RESOURCE)
                && (rule.resource_names.is_none() || is_named)
        });
    let group = crd.split_once('.').map_or("", |(_, group)| group);
    let of_design = format!("oldObject.spec.group != \"{group}\"");
    let rejects = |expression: &str| {
        let list =
            expression.strip_prefix(EXPRESSION.0).and_then(|rest| rest.strip_suffix(EXPRESSION.1));
        let names = list.and_then(|list| serde_json::from_str::<Vec<String>>(list).ok());
        ["false", of_design.as_str()].contains(&expression)
            || names.is_some_and(|names| names.iter().any(|name| name == crd))
    };
    matches && spec.validations.iter().flatten().any(|rule| rejects(rule.expression.trim()))
}

fn policy(crds: &[&str]) -> [Value; 2] {
    let expression = format!("{}{}{}", EXPRESSION.0, json!(crds), EXPRESSION.1);
    let rule = json!({
        "apiGroups": [GROUP], "apiVersions": ["*"], "operations": ["DELETE"], "resources": [RESOURCE],
    });
    [
        json!({
            "apiVersion": "admissionregistration.k8s.io/v1",
            "kind": "ValidatingAdmissionPolicy",
            "metadata": { "name": "keep-crds" },
            "spec": {
                "matchConstraints": { "resourceRules": [rule] },
                "validations": [{
                    "expression": expression,
                    "message": "deleting this CRD would delete its objects",
                    "reason": "Forbidden",
                }],
            },
        }),
        json!({
            "apiVersion": "admissionregistration.k8s.io/v1",
            "kind": "ValidatingAdmissionPolicyBinding",
            "metadata": { "name": "keep-crds" },
            "spec": { "policyName": "keep-crds", "validationActions": ["Deny"] },
        }),
    ]
}
