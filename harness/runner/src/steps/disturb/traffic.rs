//! What the proxy has seen of the operator, and the fault that it is to inject.

use std::collections::{BTreeMap, BTreeSet};

use http::StatusCode;
use kab_lab::process::Child;
use serde_json::Value;

use super::call::Call;
use super::case::{Phase, Write, WriteFault, WriteId};

/// The start of the name of each object that the step creates.
pub const NAME_PREFIX: &str = "kab-test-";

#[derive(Debug, Default)]
pub struct Traffic {
    /// The operator's latest process.
    pub operator: Option<Child>,
    /// Requests that wait for their response.
    pub in_flight: usize,
    /// The resources that the operator has listed or watched since its cache was last lost.
    pub listed: BTreeSet<String>,
    /// The resources that it has watched at any time.
    pub watched: BTreeSet<String>,
    /// The paths of the Leases that it renews.
    pub leases: BTreeSet<String>,
    pub life: LifeTraffic,
    /// By resource. The response to a delete may not name the kind.
    kinds: BTreeMap<String, String>,
}

/// The part that starts anew with each life.
#[derive(Debug, Default)]
pub struct LifeTraffic {
    /// The name of the object.
    pub name: String,
    pub phase: Phase,
    pub writes: Vec<Write>,
    /// The paths of the objects that the operator created.
    pub children: BTreeSet<String>,
    /// The UIDs of these objects, and of kab's.
    pub uids: BTreeSet<String>,
    /// The resourceVersions that writes returned. A write that returns one again changed nothing.
    pub versions: BTreeSet<String>,
    /// The write at which to inject a fault, and that fault.
    pub fault: Option<(WriteId, WriteFault)>,
    pub injection: Injection,
}

/// Whether the fault of a life has taken effect.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Injection {
    #[default]
    Pending,
    Done,
    /// The write succeeded after the conflicting change, so it has no resourceVersion. The request
    /// does not show that if it is in Protobuf.
    Overwritten,
}

impl LifeTraffic {
    fn next_id(&self, call: &Call) -> WriteId {
        let mut id = WriteId {
            phase: self.phase,
            verb: call.verb,
            resource: call.resource.clone(),
            subresource: call.subresource.clone(),
            repeats: 0,
        };
        while self.writes.iter().any(|write| write.id == id) {
            id.repeats += 1;
        }
        id
    }

    /// Returns the fault that is waiting for this write.
    pub fn fault_at(&self, call: &Call) -> Option<WriteFault> {
        let (id, fault) = self.fault.as_ref().filter(|_| self.injection == Injection::Pending)?;
        (*id == self.next_id(call)).then_some(*fault)
    }

    /// Notes a written object. Returns false if this version of it is known.
    pub fn note(&mut self, object: &Value, status: StatusCode) -> bool {
        let text = |field: &str| object["metadata"][field].as_str().map(str::to_owned);
        self.uids.extend(text("uid").filter(|_| status == StatusCode::CREATED));
        text("resourceVersion").is_none_or(|version| self.versions.insert(version))
    }
}

impl Traffic {
    /// Records a write. Returns false if it failed, changed nothing, or is late work for an earlier
    /// object.
    pub fn record(
        &mut self,
        call: &Call,
        is_conditional: bool,
        status: StatusCode,
        response: &str,
    ) -> bool {
        let life = &mut self.life;
        let names_an_object = response.contains(NAME_PREFIX) || response.contains("kab-preflight");
        if !status.is_success() || (names_an_object && !response.contains(&life.name)) {
            return false;
        }
        let object: Value = serde_json::from_str(response).unwrap_or_default();
        let metadata = &object["metadata"];
        // The write that removes the last finalizer returns the version before it.
        let deletes = call.verb == "delete" || metadata["deletionTimestamp"].is_string();
        if !life.note(&object, status) && !deletes {
            return false;
        }
        if let (StatusCode::CREATED, None, Some(name)) =
            (status, &call.subresource, metadata["name"].as_str())
        {
            life.children.insert(format!("{}/{name}", call.collection));
        }
        if let Some(kind) = object["kind"].as_str().filter(|_| metadata["uid"].is_string()) {
            self.kinds.entry(call.resource.clone()).or_insert_with(|| kind.to_owned());
        }
        life.writes.push(Write {
            id: life.next_id(call),
            kind: self.kinds.get(&call.resource).unwrap_or(&call.resource).clone(),
            is_conditional,
            is_watched: self.watched.contains(&call.resource),
        });
        true
    }
}
