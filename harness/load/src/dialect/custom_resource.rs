//! The dialect for custom resources, which sends requests directly to the API server without a
//! gateway.

use super::Template;
use super::object::{Fields, KubernetesResource, Object};

/// The collection of custom resources that a load targets.
#[derive(Debug, Clone)]
pub struct CustomResource {
    /// For example `k8sasbackend.com/v1`.
    pub api_version: String,
    pub kind: String,
    /// Path of the collection:
    /// `/apis/k8sasbackend.com/v1/namespaces/kab01/todos`.
    pub path: String,
    /// The shape of written objects. Without a template, the payload fields go into `spec`.
    pub template: Option<Template>,
    /// `/status`, or empty for the main resource.
    pub subresource: &'static str,
    /// The number of [shares](super::share) of the existing objects, whose label an update must send again.
    pub shares: u32,
}

impl CustomResource {
    /// The resource `plural` of `kind` in `namespace`.
    pub fn namespaced(api_version: &str, kind: &str, namespace: &str, plural: &str) -> Self {
        Self {
            api_version: api_version.to_owned(),
            kind: kind.to_owned(),
            path: format!("/apis/{api_version}/namespaces/{namespace}/{plural}"),
            template: None,
            subresource: "",
            shares: 1,
        }
    }

    /// The cluster-scoped resource `plural` of `kind`.
    pub fn in_cluster(api_version: &str, kind: &str, plural: &str) -> Self {
        Self {
            api_version: api_version.to_owned(),
            kind: kind.to_owned(),
            path: format!("/apis/{api_version}/{plural}"),
            template: None,
            subresource: "",
            shares: 1,
        }
    }

    /// Targets the `status` subresource.
    #[must_use]
    pub fn status(self) -> Self {
        Self { subresource: "/status", ..self }
    }

    /// Generates objects from `template`.
    #[must_use]
    pub fn with_template(self, template: Template) -> Self {
        Self { template: Some(template), ..self }
    }
}

impl KubernetesResource for CustomResource {
    fn object(&self) -> Object<'_> {
        let Self { api_version, kind, path, template, subresource, shares } = self;
        let fields = template.as_ref().map_or(Fields::Spec, Fields::Templated);
        Object { api_version, kind, path, subresource, fields, shares: *shares }
    }
}

#[cfg(test)]
mod tests {
    use kab_evidence::id::OpId;
    use kab_evidence::oplog::OpKind;
    use kab_wire::Media;

    use super::super::{Dialect, EntityVersion, OpInput, RequestBuffer};
    use super::*;

    fn composed(kind: OpKind) -> (RequestBuffer, serde_json::Value) {
        let dialect = CustomResource::namespaced("g.io/v1", "Todo", "ns", "todos");
        let fields = br#""message":"m","when":"w""#;
        let input = OpInput { op: OpId::new(1, 2), kind, name: "a-1", fields };
        let mut request = RequestBuffer::default();
        dialect.compose(&input, &mut request);
        let body = match request.body.is_empty() {
            true => serde_json::Value::Null,
            false => serde_json::from_slice(&request.body).unwrap(),
        };
        (request, body)
    }

    #[test]
    fn create_sets_name_and_operation_id() {
        let (request, body) = composed(OpKind::Create);
        assert_eq!(request.path, "/apis/g.io/v1/namespaces/ns/todos");
        assert_eq!(
            body,
            serde_json::json!({
                "apiVersion": "g.io/v1", "kind": "Todo",
                "metadata": {
                    "name": "a-1",
                    "annotations": { "kab.dev/op": OpId::new(1, 2).to_string() },
                },
                "spec": { "message": "m", "when": "w" },
            })
        );
    }

    #[test]
    fn patch_sets_only_fields_and_operation_id() {
        let (request, body) = composed(OpKind::Patch);
        assert_eq!(request.path, "/apis/g.io/v1/namespaces/ns/todos/a-1");
        assert_eq!(request.content_type, "application/merge-patch+json");
        assert_eq!(body.as_object().unwrap().len(), 2);
        assert_eq!(body["metadata"].as_object().unwrap().len(), 1);
    }

    #[test]
    fn reads_have_no_body() {
        for kind in [OpKind::Get, OpKind::List, OpKind::Delete] {
            assert!(composed(kind).0.body.is_empty());
        }
    }

    #[test]
    fn reads_only_top_level_metadata() {
        let dialect = CustomResource::namespaced("g.io/v1", "Todo", "ns", "todos");
        let body = br#"{"spec":{"metadata":{"uid":"no"}},"metadata":{"managedFields":[{}],"uid":"u","resourceVersion":"7"}}"#;
        let version = dialect.read(OpKind::Create, Media::Json, body);
        assert_eq!(version, EntityVersion { uid: Some("u".into()), rv: Some("7".into()) });
        assert_eq!(dialect.read(OpKind::Create, Media::Json, b"[1"), EntityVersion::default());
    }

    #[test]
    fn template_is_merged_with_generated_metadata() {
        let json = |value: serde_json::Value| value.as_object().cloned().unwrap();
        let whole = json(serde_json::json!({
            "metadata": { "labels": { "of": "{name}" }, "annotations": { "a": "{number}" } },
            "spec": { "note": "{text}" },
        }));
        let patch = json(serde_json::json!({ "spec": { "note": "again {text}" } }));
        let dialect = CustomResource::namespaced("g.io/v1", "Order", "ns", "orders")
            .with_template(Template::new(&whole, &patch));
        let mut fields = Vec::new();
        crate::Todos::new("s", 1, 4).unwrap().write_fields(0, &mut fields);
        let write = |kind| {
            let input = OpInput { op: OpId::new(1, 2), kind, name: "a-1", fields: &fields };
            let mut request = RequestBuffer::default();
            dialect.compose(&input, &mut request);
            if request.has_follow_up {
                let read = EntityVersion { uid: None, rv: Some("41".to_owned()) };
                assert!(dialect.compose_follow_up(&read, &mut request));
            }
            serde_json::from_slice::<serde_json::Value>(&request.body).unwrap()
        };
        let created = write(OpKind::Create);
        assert_eq!(
            (&created["kind"], &created["metadata"]["name"]),
            (&"Order".into(), &"a-1".into())
        );
        assert_eq!(created["metadata"]["labels"]["of"], "a-1");
        let annotations = created["metadata"]["annotations"].as_object().unwrap();
        assert_eq!(annotations["kab.dev/op"], OpId::new(1, 2).to_string());
        assert_eq!(annotations.len(), 2);
        assert_eq!(created["spec"]["note"].as_str().unwrap().len(), 4);
        assert_eq!(write(OpKind::Update)["metadata"]["resourceVersion"], "41");
        let patched = write(OpKind::Patch);
        assert!(patched["spec"]["note"].as_str().unwrap().starts_with("again "));
        assert_eq!(patched["metadata"].as_object().unwrap().len(), 1, "{patched}");
        assert_eq!(patched.as_object().unwrap().len(), 2);
    }

    #[test]
    fn an_update_reads_and_then_writes_the_version_that_it_read() {
        let dialect = CustomResource::namespaced("g.io/v1", "Todo", "ns", "todos");
        let (mut request, _) = composed(OpKind::Update);
        assert_eq!(request.method, kab_wire::Method::Get);
        assert!(request.has_follow_up && request.body.is_empty());
        for version in [None, Some(String::new()), Some("7\"".to_owned())] {
            assert!(
                !dialect.compose_follow_up(&EntityVersion { uid: None, rv: version }, &mut request)
            );
        }
        let read = EntityVersion { uid: None, rv: Some("41".to_owned()) };
        assert!(dialect.compose_follow_up(&read, &mut request) && !request.has_follow_up);
        assert_eq!(request.method, kab_wire::Method::Put);
        assert_eq!(request.path, "/apis/g.io/v1/namespaces/ns/todos/a-1");
        let body: serde_json::Value = serde_json::from_slice(&request.body).unwrap();
        assert_eq!(
            body,
            serde_json::json!({
                "apiVersion": "g.io/v1", "kind": "Todo",
                "metadata": {
                    "name": "a-1", "resourceVersion": "41",
                    "annotations": { "kab.dev/op": OpId::new(1, 2).to_string() },
                },
                "spec": { "message": "m", "when": "w" },
            })
        );
    }
}
