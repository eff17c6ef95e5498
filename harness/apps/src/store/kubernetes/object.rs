//! Encodes Todos for the API server and decodes its responses.
//!
//! Decoded strings borrow from the response, because only a small part of a large body is needed.

use std::borrow::Cow;

use kab_evidence::id::OpId;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::entity::{API_VERSION, KIND, code_of};
use crate::store::{Draft, Entity, Record, Revision, StoreError};

/// The object that a create sends.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct NewObject<'a> {
    api_version: &'static str,
    kind: &'static str,
    metadata: NewMetadata<'a>,
    spec: NewSpec<'a>,
}

#[derive(Serialize)]
struct NewMetadata<'a> {
    name: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    annotations: Option<Annotations>,
}

#[derive(Serialize)]
struct NewSpec<'a> {
    /// Set only if the code differs from the object name.
    #[serde(skip_serializing_if = "Option::is_none")]
    code: Option<&'a str>,
    message: &'a str,
    when: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    records: Option<&'a [Record]>,
}

#[derive(Serialize)]
struct Annotations {
    #[serde(rename = "kab.dev/op")]
    op: Option<OpId>,
}

/// Encodes a new Todo.
pub(super) fn create_body(
    name: &str,
    draft: &Draft<'_>,
    op: Option<OpId>,
) -> Result<Vec<u8>, serde_json::Error> {
    serde_json::to_vec(&NewObject {
        api_version: API_VERSION,
        kind: KIND,
        metadata: NewMetadata { name, annotations: op.map(|op| Annotations { op: Some(op) }) },
        spec: NewSpec {
            code: (name != draft.code).then_some(&draft.code),
            message: &draft.message,
            when: &draft.when,
            records: draft.records.as_deref(),
        },
    })
}

/// Encodes an update as a merge patch. Without `op`, the patch removes the annotation of the
/// previous operation, which did not write this version.
pub(super) fn update_body(
    draft: &Draft<'_>,
    op: Option<OpId>,
    version: Option<&str>,
) -> Result<Vec<u8>, serde_json::Error> {
    #[derive(Serialize)]
    struct Patch<'a> {
        metadata: PatchMetadata<'a>,
        spec: NewSpec<'a>,
    }
    #[derive(Serialize)]
    #[serde(rename_all = "camelCase")]
    struct PatchMetadata<'a> {
        annotations: Annotations,
        #[serde(skip_serializing_if = "Option::is_none")]
        resource_version: Option<&'a str>,
    }
    serde_json::to_vec(&Patch {
        metadata: PatchMetadata { annotations: Annotations { op }, resource_version: version },
        spec: NewSpec {
            code: None,
            message: &draft.message,
            when: &draft.when,
            records: draft.records.as_deref(),
        },
    })
}

/// Encodes `DeleteOptions` that delete only the given resourceVersion.
pub(super) fn delete_body(version: &str) -> Vec<u8> {
    json!({ "preconditions": { "resourceVersion": version } }).to_string().into_bytes()
}

/// A Todo in a response. With `Spec = Value`, decoding accepts a malformed spec.
#[derive(Deserialize)]
pub(super) struct StoredTodo<'a, Spec = StoredSpec<'a>> {
    #[serde(borrow)]
    pub(super) metadata: StoredMetadata<'a>,
    #[serde(default = "Option::default")]
    pub(super) spec: Option<Spec>,
    #[serde(borrow, default)]
    pub(super) status: Option<Status<'a>>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct StoredMetadata<'a> {
    #[serde(borrow, default)]
    pub(super) name: Cow<'a, str>,
    #[serde(borrow)]
    pub(super) uid: Cow<'a, str>,
    #[serde(borrow)]
    pub(super) resource_version: Cow<'a, str>,
    #[serde(default)]
    generation: i64,
    #[serde(borrow, default)]
    annotations: Option<StoredAnnotations<'a>>,
}

#[derive(Deserialize)]
struct StoredAnnotations<'a> {
    #[serde(borrow, default, rename = "kab.dev/op")]
    op: Option<Cow<'a, str>>,
}

#[derive(Deserialize)]
pub(super) struct StoredSpec<'a> {
    #[serde(borrow, default)]
    code: Option<Cow<'a, str>>,
    #[serde(borrow)]
    message: Cow<'a, str>,
    #[serde(borrow)]
    when: Cow<'a, str>,
    records: Option<Vec<Record>>,
}

/// What the gateway writes into an entity's status.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Status<'a> {
    /// Time of the last notification.
    #[serde(borrow, default)]
    pub(super) last_notified: Option<Cow<'a, str>>,
    /// The version of the Todo that this status describes.
    #[serde(borrow, default)]
    pub(super) of: Option<ObservedVersion<'a>>,
}

/// Identifies a version of a Todo across status writes, which also change the resourceVersion.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct ObservedVersion<'a> {
    pub(super) generation: i64,
    /// The operation that wrote it. `None` is sent as `null`, so that a patch removes the old
    /// value.
    #[serde(borrow, default)]
    pub(super) op: Option<Cow<'a, str>>,
    /// The resourceVersion that this write received.
    #[serde(borrow)]
    pub(super) revision: Cow<'a, str>,
}

impl<'a, Spec> StoredTodo<'a, Spec> {
    fn op_text(&self) -> Option<&str> {
        self.metadata.annotations.as_ref()?.op.as_deref()
    }

    fn op(&self) -> Option<OpId> {
        self.op_text()?.parse().ok()
    }

    /// Returns the resourceVersion of the last write, ignoring writes of the status.
    pub(super) fn revision(&self) -> &str {
        let of = self.status.as_ref().and_then(|status| status.of.as_ref());
        let same = of.filter(|of| {
            of.generation == self.metadata.generation && of.op.as_deref() == self.op_text()
        });
        same.map_or(&*self.metadata.resource_version, |of| &*of.revision)
    }

    /// Returns the value for [`Status::of`].
    pub(super) fn observed_version(&self) -> ObservedVersion<'_> {
        ObservedVersion {
            generation: self.metadata.generation,
            op: self.op_text().map(Cow::Borrowed),
            revision: Cow::Borrowed(self.revision()),
        }
    }
}

impl StoredTodo<'_> {
    /// Converts to an entity. Fails if the spec is missing.
    pub(super) fn entity(&self) -> Result<Entity, StoreError> {
        let Some(spec) = &self.spec else {
            return Err(unreadable("missing field `spec`"));
        };
        Ok(Entity {
            id: self.metadata.uid.clone().into_owned(),
            code: code_of(&self.metadata.name, spec.code.as_deref()).to_owned(),
            message: spec.message.clone().into_owned(),
            when: spec.when.clone().into_owned(),
            records: spec.records.clone(),
            revision: Revision(self.revision().to_owned()),
            op: self.op(),
        })
    }
}

impl StoredTodo<'_, Value> {
    /// Converts to an entity, with empty strings for malformed fields. One bad Todo must not block
    /// the changes of all others.
    pub(super) fn entity_lossy(&self) -> Entity {
        let spec = self.spec.as_ref();
        let text = |field: &str| spec.and_then(|spec| spec.get(field)?.as_str());
        Entity {
            id: self.metadata.uid.clone().into_owned(),
            code: code_of(&self.metadata.name, text("code")).to_owned(),
            message: text("message").unwrap_or_default().to_owned(),
            when: text("when").unwrap_or_default().to_owned(),
            records: spec.and_then(|spec| Deserialize::deserialize(spec.get("records")?).ok()),
            revision: Revision(self.revision().to_owned()),
            op: self.op(),
        }
    }
}

/// Returns the error for a successful response that cannot be decoded.
pub(super) fn unreadable(reason: impl std::fmt::Display) -> StoreError {
    StoreError::Unavailable(format!("cannot read a Todo in the response: {reason}"))
}

#[cfg(test)]
mod tests {
    use kab_evidence::id::OP_ANNOTATION;

    use super::*;

    const OP: OpId = OpId::new(7, 9);

    fn todo(status: Value) -> String {
        json!({
            "metadata": {
                "name": "a", "uid": "u", "resourceVersion": "12", "generation": 3,
                "annotations": { OP_ANNOTATION: OP.to_string(), "other": "x" },
            },
            "spec": { "message": "m", "when": "w" },
            "status": status,
        })
        .to_string()
    }

    fn revision(status: Value) -> String {
        let todo = todo(status);
        let todo: StoredTodo<'_> = serde_json::from_str(&todo).unwrap();
        let entity = todo.entity().unwrap();
        assert_eq!((entity.op, entity.code.as_str()), (Some(OP), "a"));
        entity.revision.0
    }

    #[test]
    fn a_status_write_keeps_the_revision() {
        assert_eq!(revision(json!(null)), "12");
        assert_eq!(revision(json!({ "deadLetters": 4 })), "12");
        let of = |generation: i64, op: Option<OpId>| {
            let op = op.map(|op| op.to_string());
            json!({ "lastNotified": "t", "of": { "generation": generation, "op": op, "revision": "9" } })
        };
        assert_eq!(revision(of(3, Some(OP))), "9");
        // The status describes another version if the generation or the operation differs.
        for status in [of(2, Some(OP)), of(3, None), of(3, Some(OpId::new(1, 1)))] {
            assert_eq!(revision(status), "12");
        }
    }

    #[test]
    fn a_second_status_write_keeps_the_revision() {
        let text =
            todo(json!({ "of": { "generation": 3, "op": OP.to_string(), "revision": "9" } }));
        let todo: StoredTodo<'_> = serde_json::from_str(&text).unwrap();
        assert_eq!(todo.observed_version().revision, "9");
    }

    #[test]
    fn an_update_removes_the_previous_operation() {
        let draft =
            Draft { code: "a".into(), message: "m".into(), when: "w".into(), records: None };
        let patch: Value =
            serde_json::from_slice(&update_body(&draft, None, None).unwrap()).unwrap();
        assert_eq!(
            patch,
            json!({
                "metadata": { "annotations": { OP_ANNOTATION: null } },
                "spec": { "message": "m", "when": "w" },
            })
        );
        let patch = update_body(&draft, Some(OP), Some("5")).unwrap();
        let patch: Value = serde_json::from_slice(&patch).unwrap();
        assert_eq!(
            patch["metadata"],
            json!({ "annotations": { OP_ANNOTATION: OP.to_string() }, "resourceVersion": "5" })
        );
    }

    #[test]
    fn spec_code_is_set_only_for_hashed_names() {
        for (code, spec_code) in [("milk", Value::Null), ("Milk", json!("Milk"))] {
            let draft =
                Draft { code: code.into(), message: "m".into(), when: "w".into(), records: None };
            let new = create_body(&crate::entity::name_of(code), &draft, None).unwrap();
            let new: Value = serde_json::from_slice(&new).unwrap();
            assert_eq!(new["spec"]["code"], spec_code);
            assert_eq!(new["metadata"].as_object().unwrap().len(), 1);
        }
    }

    #[test]
    fn lossy_conversion_accepts_any_spec() {
        for spec in [json!(null), json!(5), json!({ "when": [] })] {
            let text = json!({
                "metadata": { "name": "a", "uid": "u", "resourceVersion": "1" }, "spec": spec,
            });
            let text = text.to_string();
            assert!(
                serde_json::from_str::<StoredTodo<'_>>(&text).map_or(true, |t| t.entity().is_err())
            );
            let todo: StoredTodo<'_, Value> = serde_json::from_str(&text).unwrap();
            assert_eq!(todo.entity_lossy().when, "");
        }
    }
}
