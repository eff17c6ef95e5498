//! Checks `--use-installed-crd`. The CRD and its objects in other namespaces belong to the user, so
//! the scenario must have nothing that can change them.

use crate::diagnostic::problem::Problem;
use crate::model::step_view::StepView;
use crate::model::steps::VerbKind;
use crate::parse::crd::KIND;
use crate::parse::tree::Node;

const HELP_OWN_CLUSTER: &str = "run this scenario with `--provider local` or `kind`";

/// Reports a flag that names the wrong CRD, and each part of the scenario `root` that could change
/// the user's CRD or objects. Reports nothing without the flag.
pub(crate) fn problems(root: &Node, steps: &[StepView<'_>]) -> Vec<Problem> {
    let Some(consent) = root.at("/spec/cluster/useInstalledCrd") else { return Vec::new() };
    let of_crd = |field: &str| root.at(&format!("/spec/entity/manifest{field}"))?.node.text();
    let name = of_crd("/metadata/name");
    if name != consent.node.text() {
        let help = match name {
            Some(name) => format!("write `--use-installed-crd {name}`"),
            None => "omit `--use-installed-crd`, or add an `entity` with this CRD".to_owned(),
        };
        return vec![
            consent.problem("the scenario does not test this CRD").help(help).unsupported(),
        ];
    }
    let mut problems = Vec::new();
    if of_crd("/spec/scope") == Some("Cluster") {
        problems.push(consent.problem(
            "this CRD is cluster-scoped, so kab cannot keep its objects apart from yours",
        ));
    }
    problems.extend(root.at("/spec/operator").map(|operator| {
        operator.problem("this operator would also reconcile your objects of the installed CRD")
    }));
    for (verb, node) in steps.iter().filter_map(|step| step.verb) {
        if can_change(verb, node, of_crd("/spec/names/kind")) {
            problems.push(node.problem(
                "this step could change the installed CRD, or its objects in other namespaces",
            ));
        }
    }
    problems.into_iter().map(|problem| problem.help(HELP_OWN_CLUSTER).unsupported()).collect()
}

/// Only steps that use the user's own account can: kab's accounts are limited to its namespace.
fn can_change(verb: VerbKind, step: &Node, kind: Option<&str>) -> bool {
    let is_outside =
        |key| step.text_at(key).is_some_and(|path| !path.contains("/namespaces/{namespace}/"));
    let as_admin = step.text_at("as") == Some("admin");
    match verb {
        VerbKind::Request => {
            as_admin
                && is_outside("path")
                && step.text_at("method").is_some_and(|method| method != "GET")
        }
        VerbKind::Boundary => as_admin && is_outside("path"),
        VerbKind::Copy => is_outside("of"),
        VerbKind::Access => true,
        VerbKind::Apply => step.items_of("manifests").iter().any(|manifest| {
            let namespace = manifest.get("metadata").and_then(|named| named.text_at("namespace"));
            matches!(manifest.text_at("kind"), Some(KIND | "Namespace"))
                || manifest.text_at("kind") == kind
                    && namespace.is_some_and(|name| name != "{namespace}")
        }),
        _ => false,
    }
}
