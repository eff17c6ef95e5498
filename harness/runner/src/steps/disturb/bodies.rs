//! The request bodies of a life. They are generated once, so that lives differ only in their name.

use kab_evidence::id::OpId;
use kab_evidence::oplog::OpKind;
use kab_load::dialect::{OpInput, RequestBuffer};
use kab_scenario::model::{Outline, Payload, Resource};
use serde_json::Value;

use crate::load::job::dialect;
use crate::load::todos;
use crate::steps::StepError;
use crate::workload::Workload;

/// Each life replaces it with the name of its object.
pub const PLACEHOLDER: &str = "kab-test-name";

/// How many random patches to try for one that changes the object.
const MAX_DRAWS: u64 = 20;

pub struct Bodies {
    /// The path of the collection.
    pub collection: String,
    /// The object of the first create.
    pub original: Value,
    /// A merge patch that changes more than metadata, if the template has one.
    pub patch: Option<Value>,
}

impl Bodies {
    /// Builds the bodies from the template in `entity`, the scenario's custom resource.
    pub fn generate(
        step: &str,
        payload: &Payload,
        entity: &Outline,
        namespace: &str,
        workload: &Workload,
    ) -> Result<Self, StepError> {
        let todos = todos(step, workload.seed, payload)?;
        let dialect = dialect(Resource::Entity, Some(entity), namespace);
        let compose = |kind: OpKind, draw: u64| {
            let (mut fields, mut request) = (Vec::new(), RequestBuffer::default());
            todos.write_fields(draw, &mut fields);
            let op = OpId::new(workload.nonce, workload.reserve_ids(1));
            dialect
                .compose(&OpInput { op, kind, name: PLACEHOLDER, fields: &fields }, &mut request);
            (request.path, serde_json::from_slice::<Value>(&request.body).unwrap_or_default())
        };
        let (collection, original) = compose(OpKind::Create, 0);
        let patch = (1..=MAX_DRAWS).find_map(|draw| {
            let (_, mut patch) = compose(OpKind::Patch, draw);
            patch.as_object_mut()?.remove("metadata");
            (merged(&original, &patch) != original).then_some(patch)
        });
        Ok(Self { collection, original, patch })
    }

    /// The object of the second create. It has the updated spec, which shows what the update should
    /// have led to.
    pub fn updated(&self) -> Value {
        self.patch
            .as_ref()
            .map_or_else(|| self.original.clone(), |patch| merged(&self.original, patch))
    }
}

/// Applies a JSON merge patch (RFC 7386).
fn merged(object: &Value, patch: &Value) -> Value {
    let Some(changes) = patch.as_object() else { return patch.clone() };
    let mut fields = object.as_object().cloned().unwrap_or_default();
    for (key, change) in changes {
        match change {
            Value::Null => fields.remove(key),
            _ => fields.insert(key.clone(), merged(&object[key], change)),
        };
    }
    fields.into()
}
