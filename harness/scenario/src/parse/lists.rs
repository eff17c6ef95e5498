//! Flattens Kubernetes lists (`List`, `RoleList`, ...) in manifests, so that later code sees only
//! single objects.

use crate::parse::tree::{Data, Key, Node};

/// The verbs that take manifests, and the field that holds them.
const OBJECTS: [(&str, &str); 2] = [("access", "objects"), ("apply", "manifests")];

/// Replaces each list in the document `root` by its items, as kubectl does.
pub fn unpack(root: &mut Node) {
    let Some(spec) = root.get_mut("spec") else { return };
    unpack_in(spec, "operator", "manifests");
    unpack_in(spec, "entity", "roles");
    let Some(Data::List(steps)) = spec.get_mut("steps").map(|steps| &mut steps.data) else {
        return;
    };
    for step in steps {
        OBJECTS.iter().for_each(|(verb, key)| unpack_in(step, verb, key));
    }
}

fn unpack_in(node: &mut Node, parent: &str, key: &str) {
    let objects = node.get_mut(parent).and_then(|parent| parent.get_mut(key));
    if let Some(Data::List(objects)) = objects.map(|objects| &mut objects.data) {
        *objects = std::mem::take(objects).into_iter().flat_map(items).collect();
    }
}

/// Returns the items of a list, recursively, or `object` itself if it is not a list.
pub fn items(object: Node) -> Vec<Node> {
    let kind = object.text_at("kind").and_then(|kind| kind.strip_suffix("List"));
    let listed = object.get("items").filter(|items| items.is_list());
    let (Some(kind), Some(listed)) = (kind, listed) else { return vec![object] };
    let type_fields = type_fields(&object, kind);
    let with_type = |mut item: Node| {
        // The API server leaves both out of the items of a typed list.
        if item.get("apiVersion").is_none()
            && item.get("kind").is_none()
            && let Data::Map(entries) = &mut item.data
        {
            drop(entries.splice(0..0, type_fields.clone()));
        }
        item
    };
    listed.items().iter().cloned().map(with_type).flat_map(items).collect()
}

/// Returns `apiVersion` and `kind` for the items of a typed list, and nothing for a plain `List`.
fn type_fields(list: &Node, kind: &str) -> Vec<(Key, Node)> {
    let entries = list.entries().iter().filter(|_| !kind.is_empty()).cloned();
    let of_item = |(key, node): (Key, Node)| match key.name.as_str() {
        "apiVersion" => Some((key, node)),
        "kind" => Some((key, Node { data: Data::String(kind.to_owned()), ..node })),
        _ => None,
    };
    entries.filter_map(of_item).collect()
}

#[cfg(test)]
mod tests {
    use crate::load_text;
    use crate::model::Verb;
    use crate::testing::scenario;

    fn applied(step: &str) -> Vec<serde_json::Value> {
        let text = scenario(&format!("systems: [naive], steps: [{{ name: s, {step} }}]"));
        match &load_text("a.yaml", text, None, &[]).unwrap().scenario.spec.steps[0].verb {
            Verb::Access(access) => access.objects.clone(),
            Verb::Apply(apply) => {
                apply.manifests.iter().map(|one| serde_json::to_value(one).unwrap()).collect()
            }
            other => unreachable!("{other:?}"),
        }
    }

    #[test]
    fn lists_are_applied_item_by_item() {
        let list = "{ apiVersion: v1, kind: List, metadata: {}, items: [\
             { apiVersion: v1, kind: Secret, metadata: { name: a } }, \
             { apiVersion: rbac.authorization.k8s.io/v1, kind: RoleList, items: [\
               { metadata: { name: b } }, { metadata: { name: c } }] }] }";
        let access = format!(
            "access: {{ identities: [n/a], namespaces: [n], intent: [], objects: [{list}] }}"
        );
        for step in [access, format!("apply: {{ manifests: [{list}] }}")] {
            let applied = applied(&step);
            let field = |key: &str| applied.iter().map(|o| o[key].clone()).collect::<Vec<_>>();
            assert_eq!(field("kind"), ["Secret", "Role", "Role"]);
            let rbac = "rbac.authorization.k8s.io/v1";
            assert_eq!(field("apiVersion"), ["v1", rbac, rbac]);
            assert_eq!(applied[2]["metadata"]["name"], "c");
        }
    }

    #[test]
    fn a_kind_ending_in_list_without_items_is_unchanged() {
        let object = "{ apiVersion: g.io/v1, kind: PriceList, metadata: { name: a }, spec: {} }";
        assert_eq!(applied(&format!("apply: {{ manifests: [{object}] }}"))[0]["kind"], "PriceList");
    }
}
