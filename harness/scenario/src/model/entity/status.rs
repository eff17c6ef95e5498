//! How clients write the status of an entity: through its subresource, or else as an ordinary field.

use serde_json::{Map, Value, json};

use super::{Entity, Outline};
use crate::model::{Spec, Verb};

/// `version` is an item of a CRD's `versions`.
pub(super) fn has_subresource(version: &Value) -> bool {
    version["subresources"]["status"].is_object()
}

impl Outline {
    /// Returns a copy whose templates write the status. Without the subresource, an update must send the whole object.
    #[must_use]
    pub fn of_status(&self) -> Self {
        let patch = Map::from_iter([("status".to_owned(), self.status.clone().into())]);
        let template = if self.status_is_field { self.with_status() } else { patch.clone() };
        Self { template, patch, ..self.clone() }
    }

    /// Returns the template of an object after a write of its status.
    pub(crate) fn with_status(&self) -> Map<String, Value> {
        let mut template = self.template.clone();
        merge(template.entry("status").or_insert(Value::Null), &self.status.clone().into());
        template
    }
}

/// A key with a brace is a placeholder such as `{oneOf}`, which must stay the only key of its mapping.
fn merge(target: &mut Value, patch: &Value) {
    match (target, patch) {
        (Value::Object(target), Value::Object(patch))
            if !target.keys().chain(patch.keys()).any(|key| key.starts_with('{')) =>
        {
            for (name, value) in patch {
                merge(target.entry(name).or_insert(Value::Null), value);
            }
        }
        (target, patch) => target.clone_from(patch),
    }
}

impl Spec {
    /// Returns the outline of the entity for all steps. If a step adds the status subresource, clients use it, because
    /// the API server then silently ignores a status in any other write.
    pub fn outline(&self) -> Option<Outline> {
        let entity = self.entity.as_ref()?;
        let mut outline = entity.outline();
        for step in &self.steps {
            let Verb::Apply(apply) = &step.verb else { continue };
            for manifest in apply.manifests.iter().map(|manifest| json!(manifest)) {
                if manifest["metadata"]["name"] == entity.manifest["metadata"]["name"] {
                    let version = Some(outline.version.clone());
                    let upgraded = Entity { manifest, version, ..Entity::default() };
                    outline.status_is_field &= !upgraded.has_status_subresource();
                }
            }
        }
        Some(outline)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{entity, scenario};

    #[test]
    fn the_status_is_a_field_unless_a_step_adds_the_subresource() {
        let is_field = |subresources: Value| {
            let crd = json!({
                "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
                "metadata": { "name": "fans.a.example.com" },
                "spec": { "versions": [{ "name": "v1", "subresources": subresources }] },
            });
            let text = scenario(&format!(
                "{}, steps: [{{ name: a, apply: {{ manifests: [{crd}] }} }}]",
                entity("", "")
            ));
            let loaded = crate::load_text("a.yaml", text, None, &[]).unwrap();
            loaded.scenario.spec.outline().unwrap().status_is_field
        };
        assert!(is_field(json!({})) && !is_field(json!({ "status": {} })));
    }
}
