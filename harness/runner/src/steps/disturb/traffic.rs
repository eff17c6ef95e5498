//! What the proxy has seen of the operator, and the fault that it is to inject.

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};

use http::StatusCode;
use kab_lab::process::Child;
use serde_json::Value;

use super::call::Call;
use super::case::{Phase, Write, WriteFault, WriteId};
use super::state::NAME;
use crate::steps::changed_fields::{changed_fields, listed};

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
    /// Whether it has read objects that only a cluster with nodes has, such as the pods of its StatefulSet.
    pub reads_missing: bool,
    /// The resources that it has tried to watch with a WebSocket.
    pub declined: BTreeSet<String>,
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
    pub recent: RecentWrites,
    /// The first phase in which no `StorageClass` let the operator resize a claim.
    pub rejected_resize: Option<Phase>,
    /// Whether a write of the operator timed out in the API server. It may have created a child that kab does not know.
    pub has_unknown_write: bool,
    /// The last version that a write returned, by UID.
    pub objects: BTreeMap<String, Value>,
}

/// The writes since the current wait began.
#[derive(Debug, Default)]
pub struct RecentWrites {
    /// How often the operator sent each request, even if it failed.
    pub requests: BTreeMap<String, usize>,
    /// The writes that took effect, until the wait takes them.
    pub changes: Vec<Change>,
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Change {
    pub kind: String,
    /// The object's name, or its `generateName`.
    pub name: String,
    /// `None` for a create.
    pub field: Option<String>,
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
        id.repeats = self.writes.iter().filter(|write| write.id.is_like(&id)).count();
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
        self.objects.extend(text("uid").map(|uid| (uid, object.clone())));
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
        let object: Value = serde_json::from_str(response).unwrap_or_default();
        let metadata = &object["metadata"];
        let name = metadata["generateName"].as_str().or(metadata["name"].as_str());
        let name = name.or(call.name.as_deref()).unwrap_or_default();
        let request = format!("{} {}/{name}", call.verb, call.collection);
        *life.recent.requests.entry(request).or_default() += 1;
        if status == StatusCode::FORBIDDEN
            && call.resource == "persistentvolumeclaims"
            && response.contains("resize")
        {
            life.rejected_resize.get_or_insert(life.phase);
        }
        life.has_unknown_write |= status == StatusCode::GATEWAY_TIMEOUT;
        let names_an_object = response.contains(NAME_PREFIX) || response.contains("kab-preflight");
        if !status.is_success() || (names_an_object && !response.contains(&life.name)) {
            return false;
        }
        let before = metadata["uid"].as_str().and_then(|uid| life.objects.get(uid));
        // The response of a subresource such as `scale` has another kind.
        let before = before.filter(|one| call.verb != "delete" && one["kind"] == object["kind"]);
        let fields = before.map(|before| changed_fields(before, &object)).unwrap_or_default();
        let effect = before.and_then(|before| effect(before, &object, &fields));
        // The write that removes the last finalizer returns the version before it.
        let deletes = call.verb == "delete" || metadata["deletionTimestamp"].is_string();
        if !life.note(&object, status) && !deletes {
            return false;
        }
        let creates = status == StatusCode::CREATED && call.subresource.is_none();
        if let Some(name) = metadata["name"].as_str().filter(|_| creates) {
            life.children.insert(format!("{}/{name}", call.collection));
        }
        if let Some(kind) = object["kind"].as_str().filter(|_| metadata["uid"].is_string()) {
            self.kinds.entry(call.resource.clone()).or_insert_with(|| kind.to_owned());
        }
        let effect = effect.or((creates && call.verb != "create").then(|| "created it".to_owned()));
        let kind = self.kinds.get(&call.resource).unwrap_or(&call.resource);
        let change = |field| Change { kind: kind.clone(), name: name.to_owned(), field };
        let changes = fields.into_iter().map(Some).chain(creates.then_some(None));
        life.recent.changes.extend(changes.map(change));
        life.writes.push(Write {
            id: life.next_id(call),
            kind: kind.clone(),
            name: name.replace(&life.name, NAME),
            effect: effect.map(|effect| effect.replace(&life.name, NAME)),
            is_conditional,
            is_watched: self.watched.contains(&call.resource)
                || self.declined.contains(&call.resource),
        });
        true
    }
}

/// Says what a write did: `added the finalizer`, or `changed data.text`.
fn effect(before: &Value, after: &Value, fields: &[String]) -> Option<String> {
    let finalizers = |of: &Value| of["metadata"]["finalizers"].as_array().map_or(0, Vec::len);
    let own = match finalizers(after).cmp(&finalizers(before)) {
        Ordering::Greater => Some("added the finalizer".to_owned()),
        Ordering::Less => Some("removed the finalizer".to_owned()),
        Ordering::Equal => None,
    };
    let mut others = fields.to_vec();
    others.retain(|field| own.is_none() || !field.starts_with("metadata.finalizers"));
    let others = (!others.is_empty()).then(|| format!("changed {}", listed(&others)));
    own.into_iter().chain(others).reduce(|own, others| format!("{own} and {others}"))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_outcome_of_a_write_is_unknown_after_a_timeout_but_not_after_a_rejection() {
        let call = Call::parse(&http::Method::POST, &"/api/v1/maps".parse().unwrap()).unwrap();
        let mut traffic = Traffic::default();
        traffic.record(&call, false, StatusCode::CONFLICT, "{}");
        assert!(!traffic.life.has_unknown_write);
        traffic.record(&call, false, StatusCode::GATEWAY_TIMEOUT, "{}");
        traffic.record(&call, false, StatusCode::CREATED, "{}");
        assert!(traffic.life.has_unknown_write);
    }

    #[test]
    fn a_write_says_what_it_changed() {
        let mut traffic = Traffic::default();
        traffic.life.name = "a".repeat(9);
        let versions = [
            (StatusCode::CREATED, json!([]), 1),
            (StatusCode::OK, json!(["f"]), 1),
            (StatusCode::OK, json!(["f"]), 2),
            (StatusCode::OK, json!([]), 3),
        ];
        for (version, (status, finalizers, size)) in versions.into_iter().enumerate() {
            let metadata = json!({
                "name": format!("{}-data", traffic.life.name), "uid": "u",
                "resourceVersion": version.to_string(), "finalizers": finalizers,
            });
            let object = json!({ "kind": "Map", "metadata": metadata, "size": size });
            let call = Call::parse(&http::Method::PATCH, &"/api/v1/maps/a".parse().unwrap());
            assert!(traffic.record(&call.unwrap(), false, status, &object.to_string()));
        }
        let expected = [
            "patch Map NAME-data, created it",
            "patch Map NAME-data, added the finalizer",
            "patch Map NAME-data, changed size",
            "patch Map NAME-data, removed the finalizer and changed size",
        ];
        assert_eq!(Vec::from_iter(traffic.life.writes.iter().map(Write::label)), expected);
    }
}
