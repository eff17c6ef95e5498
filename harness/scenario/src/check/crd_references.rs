//! Checks the fields and CRDs that steps name against the CRDs of the scenario. Otherwise a typo
//! fails late, or looks like a fault of the cluster: a pruned counter seems to lose every update.

use super::counter;
use super::template::pruned_fields;
use crate::diagnostic::problem::Problem;
use crate::diagnostic::suggest::{quoted, suggestion};
use crate::model::{Entity, Outline, Spec};
use crate::parse::crd::KIND;
use crate::parse::tree::Node;

/// Reports unknown fields and CRDs in the steps. `root` is the document, and `spec` its typed form.
/// Stops at the first step whose effect on CRDs only the run can tell.
pub fn problems(root: &Node, spec: &Spec) -> Vec<Problem> {
    let own = root.at("/spec/entity/manifest").and_then(|found| crd_name(found.node));
    let mut defined: Vec<&str> = own.into_iter().collect();
    defined.extend(root.items_at("/spec/operator/manifests").iter().filter_map(crd_name));
    if spec.systems.iter().any(|system| system.on_kubernetes()) {
        defined.push("todos.k8sasbackend.com");
    }
    // `None` after a step that may have changed the entity's schema.
    let mut entity = spec.entity.as_ref();
    let mut problems = Vec::new();
    for step in root.items_at("/spec/steps") {
        if writes_crds(step) {
            break;
        }
        let deletes = step.at("/apply/delete").is_some_and(|found| found.node.to_json() == true);
        for manifest in step.items_at("/apply/manifests").iter().filter(|_| !deletes) {
            if let Some(name) = crd_name(manifest) {
                defined.push(name);
                entity = entity.filter(|_| Some(name) != own);
            }
            problems.extend(entity.iter().flat_map(|entity| unknown_fields(manifest, entity)));
        }
        let contend = step.get("contend").zip(entity);
        problems.extend(contend.and_then(|(contend, entity)| counter::problem(contend, entity)));
        let converted = step.at("/webhook/converts");
        problems.extend(converted.and_then(|name| undefined_crd(name.node, &defined)));
    }
    problems
}

fn crd_name(manifest: &Node) -> Option<&str> {
    manifest.get("metadata")?.text_at("name").filter(|_| manifest.text_at("kind") == Some(KIND))
}

/// Returns true if `step` creates or changes CRDs in a way that only the run can tell.
fn writes_crds(step: &Node) -> bool {
    let text = |pointer| step.at(pointer).and_then(|found| found.node.text());
    let writes = text("/request/method").is_some_and(|method| method != "GET");
    let path = text("/request/path").filter(|_| writes).or_else(|| text("/copy/of"));
    path.is_some_and(|path| path.contains("/customresourcedefinitions"))
}

fn undefined_crd(node: &Node, defined: &[&str]) -> Option<Problem> {
    let name = node.text()?;
    // A placeholder can become any name.
    (!defined.iter().any(|known| *known == name || known.contains('{'))).then(|| {
        let help = suggestion(name, defined.iter().copied());
        node.problem(format!("no CRD is named {} when this step starts", quoted(name)))
            .help(help.unwrap_or_else(|| "apply the CRD in an earlier step".to_owned()))
    })
}

/// Server-side apply rejects an object with a field that its CRD lacks.
fn unknown_fields(manifest: &Node, entity: &Entity) -> Vec<Problem> {
    let Outline { group, version, kind, .. } = entity.outline();
    let object = manifest.to_json();
    let is_entity = object["kind"] == kind && object["apiVersion"] == format!("{group}/{version}");
    let mut unknown = Vec::new();
    if let Some(schema) = entity.schema().filter(|_| is_entity) {
        pruned_fields(&object, schema, "", &mut unknown);
    }
    let problems = unknown.into_iter().filter_map(|(path, known)| {
        let key = manifest.at(&path)?.key.filter(|key| !key.name.contains('{'))?;
        let message = format!("the CRD does not define {}", quoted(&key.name));
        Some(Problem::new(key.place.clone(), message).maybe_help(suggestion(&key.name, known)))
    });
    problems.collect()
}
