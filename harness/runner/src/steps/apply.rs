//! `apply`: applies or deletes manifests as an administrator, and can wait until they take effect.
//! The requests are logged in `applied.jsonl`.

use std::collections::HashMap;
use std::time::Duration;

use futures::stream::{self, StreamExt, TryStreamExt};
use kab_backend::deploy::labelled;
use kab_backend::sweep::is_owned_by_kab;
use kab_cluster::client::connect;
use kab_evidence::attempt::{AttemptRecord, Class};
use kab_evidence::clock::Mono;
use kab_evidence::jsonl::JsonlWriter;
use kab_evidence::results::{ApplyResults, ReadyTimes};
use kab_evidence::tenant;
use kab_scenario::describe::counted;
use kab_scenario::model::placeholder::{Form, form};
use kab_scenario::model::{Apply, Ready, fill_placeholders};
use kube::Client;
use serde_json::Value;
use tokio::sync::Mutex;

use super::request::map_strings;
use super::{deletes, nanoseconds, tenants};
use crate::api::{HttpRequest, HttpResponse, RequestError, send};
use crate::cluster::Cluster;
use crate::recorder::CellRecorder;
use crate::system::System;
use crate::workload::Workload;

const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The field manager for server-side apply.
const FIELD_MANAGER: &str = "kab-apply";

/// Objects could not be applied.
#[derive(Debug, thiserror::Error)]
pub enum ApplyError {
    #[error(transparent)]
    Ask(#[from] RequestError),
    #[error(transparent)]
    Client(#[from] kab_cluster::client::ClientError),
    #[error(transparent)]
    System(#[from] kab_backend::deploy::DeployError),
    #[error(transparent)]
    Evidence(#[from] kab_evidence::jsonl::JsonlError),
    #[error("{method} {path} failed: {why}")]
    Rejected { method: String, path: String, status: Option<u16>, why: String },
    #[error(
        "{0} already exists in the cluster and does not belong to kab, which would change and then \
         delete it. kab did not change it; use another name or namespace"
    )]
    Foreign(String),
    #[error(
        "the cluster does not serve {kind} of {api_version}; apply its CRD first, with `until: \
         served`"
    )]
    UnknownKind { api_version: String, kind: String },
    #[error(
        "{path} does not define a kind; use `until: served` and `until: published` only for \
         CustomResourceDefinitions"
    )]
    NotACrd { path: String },
    #[error(
        "timed out after {at_most:?} waiting until {path} returns {wanted}; increase `atMost` if \
         this can take longer"
    )]
    NotReady { path: String, wanted: &'static str, at_most: Duration },
}

impl ApplyError {
    fn rejected(method: &str, path: &str, response: &HttpResponse) -> Self {
        let status = response.status.map_or_else(String::new, |status| format!("{status}: "));
        Self::Rejected {
            method: method.to_owned(),
            path: path.to_owned(),
            status: response.status,
            why: format!("{status}{}", response.excerpt),
        }
    }
}

pub async fn run(
    name: &str,
    step: &Apply,
    cluster: &Cluster<'_>,
    system: &System,
    workload: &Workload,
    recorder: &CellRecorder<'_>,
) -> Result<ApplyResults, ApplyError> {
    let client = connect(cluster.admin()?).await?;
    tenants::prepare(step.namespaces, 1, cluster, system).await?;
    let home = system.namespace().await;
    let namespaces = match step.namespaces {
        Some(tenants) => (0..tenants).map(|tenant| tenant::namespace(&home, tenant)).collect(),
        None => vec![home],
    };
    let file = JsonlWriter::append_to(&recorder.folder.applied_path())?;
    // Objects in a cluster that outlives the run get a label, so that kab can remove them.
    let outlives_run = cluster.outlives_run();
    let kinds = Mutex::default();
    let applier =
        Applier { name, step, client, file: &file, system, workload, outlives_run, kinds };
    let (began, mut bytes, mut ready) = (Mono::now(), 0, Vec::new());
    for manifest in &step.manifests {
        let texts = repeated(&serde_json::to_value(manifest).unwrap_or_default());
        let numbers = step.first..step.first.saturating_add(step.count);
        let objects =
            numbers.flat_map(|number| namespaces.iter().map(move |namespace| (number, namespace)));
        let applied = stream::iter(objects).map(async |(number, namespace): (u32, &String)| {
            let filler = step.filler.map_or(0, |size| usize::try_from(size.get()).unwrap_or(0));
            let fill = |text: &str| {
                fill_placeholders(text, |word| match word {
                    "i" => Some(number.to_string()),
                    "filler" => Some("x".repeat(filler)),
                    word => workload.placeholder(word, namespace),
                })
            };
            let object = map_strings(&texts, &fill);
            applier.apply_one(&applier.collection(&object).await?, object, namespace).await
        });
        let mut applied = applied.buffer_unordered(step.in_flight as usize);
        while let Some((sent, waited)) = applied.try_next().await? {
            bytes += sent;
            ready.extend(waited);
        }
    }
    let took = Mono::now().since(began);
    file.finish()?;
    let what = if step.delete { "deleted" } else { "applied" };
    recorder.notice(&format!(
        "{name}: {} {what} in {:.1} s",
        counted(step.objects(), "object"),
        took.as_secs_f64()
    ));
    ready.sort_unstable();
    let ready = ready.get(ready.len() / 2).zip(ready.last());
    let ready =
        ready.map(|(p50, max)| ReadyTimes { p50: nanoseconds(*p50), max: nanoseconds(*max) });
    Ok(ApplyResults { objects: Some(step.objects()), bytes, took: nanoseconds(took), ready })
}

/// Sends the requests of one `apply` step.
struct Applier<'a> {
    name: &'a str,
    step: &'a Apply,
    client: Client,
    file: &'a JsonlWriter<AttemptRecord>,
    system: &'a System,
    workload: &'a Workload,
    outlives_run: bool,
    /// Discovery cache by `apiVersion` and kind.
    kinds: Mutex<HashMap<(String, String), Collection>>,
}

/// The parts of the path of a kind's objects.
#[derive(Debug, Clone)]
struct Collection {
    /// `/api/v1`, `/apis/apps/v1`.
    group: String,
    plural: String,
    namespaced: bool,
}

/// Writes out each `{repeat:N..N}` of a manifest.
fn repeated(value: &Value) -> Value {
    let copies = |value: &Value| {
        let Form::Repeat(range, item) = form(value.as_object()?) else { return None };
        let item = repeated(item).to_string();
        let copy = |n| serde_json::from_str(&item.replace("{n}", &format!("{n:03}"))).ok();
        (0..range.high).map(copy).collect::<Option<Vec<Value>>>()
    };
    match (value, copies(value)) {
        (_, Some(copies)) => copies
            .iter()
            .filter_map(Value::as_object)
            .flatten()
            .map(|(key, value)| (key.clone(), value.clone()))
            .collect(),
        (Value::Object(fields), _) => {
            fields.iter().map(|(key, value)| (key.clone(), repeated(value))).collect()
        }
        (Value::Array(items), _) => items
            .iter()
            .flat_map(|item| copies(item).unwrap_or_else(|| vec![repeated(item)]))
            .collect(),
        _ => value.clone(),
    }
}

impl Applier<'_> {
    /// Discovers the collection of `object`. Unknown kinds refresh the cache: their CRD may be new.
    async fn collection(&self, object: &Value) -> Result<Collection, ApplyError> {
        let text = |key: &str| object[key].as_str().unwrap_or_default().to_owned();
        let (api_version, kind) = (text("apiVersion"), text("kind"));
        let cache_key = (api_version.clone(), kind.clone());
        let mut kinds = self.kinds.lock().await;
        if let Some(known) = kinds.get(&cache_key) {
            return Ok(known.clone());
        }
        let root = if api_version.contains('/') { "/apis" } else { "/api" };
        let group = format!("{root}/{api_version}");
        let discovery = self.read(&group).await?;
        for resource in discovery["resources"].as_array().into_iter().flatten() {
            let name = resource["name"].as_str().filter(|name| !name.contains('/'));
            if let (Some(plural), Some(kind)) = (name, resource["kind"].as_str()) {
                let namespaced = resource["namespaced"] == true;
                let collection =
                    Collection { group: group.clone(), plural: plural.to_owned(), namespaced };
                kinds.entry((api_version.clone(), kind.to_owned())).or_insert(collection);
            }
        }
        let found = kinds.get(&cache_key).cloned();
        found.ok_or(ApplyError::UnknownKind { api_version, kind })
    }

    /// Returns `null` if nothing is at `path`. Any other failure must not look like that.
    async fn read(&self, path: &str) -> Result<Value, ApplyError> {
        let response = self.send("GET", path, Vec::new()).await?;
        match (response.status, serde_json::from_slice(&response.body)) {
            (Some(200), Ok(object)) => Ok(object),
            (Some(404), _) => Ok(Value::Null),
            _ => Err(ApplyError::rejected("GET", path, &response)),
        }
    }

    /// Applies or deletes `object`. Returns the bytes sent and, with `until`, the time until ready.
    async fn apply_one(
        &self,
        to: &Collection,
        object: Value,
        namespace: &str,
    ) -> Result<(u64, Option<Duration>), ApplyError> {
        let path = object_path(to, &object, namespace);
        if self.outlives_run && !self.step.delete && is_foreign(&self.read(&path).await?) {
            return Err(ApplyError::Foreign(path));
        }
        let object = if self.outlives_run { labelled(&object) } else { object };
        let (method, full, body) = match self.step.delete {
            true => ("DELETE", path.clone(), Vec::new()),
            false => (
                "PATCH",
                format!("{path}?fieldManager={FIELD_MANAGER}&force=true"),
                serde_json::to_vec(&object).unwrap_or_default(),
            ),
        };
        let bytes = body.len() as u64;
        let response = self.send(method, &full, body).await?;
        self.log(method, &full, bytes, None, &response);
        let gone = self.step.delete && response.status == Some(404);
        if response.class != Class::Applied && !gone {
            return Err(ApplyError::rejected(method, &full, &response));
        }
        let ready = match self.step.until {
            Some(until) => Some(self.wait(until, &path, &object, response.done).await?),
            None => None,
        };
        Ok((bytes, ready))
    }

    /// Waits until `object` at `path`, acknowledged at `since`, is ready.
    async fn wait(
        &self,
        until: Ready,
        path: &str,
        object: &Value,
        since: Mono,
    ) -> Result<Duration, ApplyError> {
        let at_most = self.step.at_most.duration();
        let (poll_path, marker) = readiness_check(until, path, object)
            .ok_or_else(|| ApplyError::NotACrd { path: path.to_owned() })?;
        let (wanted, description) = match until {
            Ready::Gone => (404, "404"),
            Ready::Served | Ready::Published => (200, "200 and the new kind"),
        };
        loop {
            let response = self.send("GET", &poll_path, Vec::new()).await?;
            let there = response.status == Some(wanted) && contains(&response.body, &marker);
            let took = response.done.since(since);
            if there || took >= at_most {
                self.log("GET", &poll_path, 0, Some(since), &response);
                let late =
                    || ApplyError::NotReady { path: poll_path, wanted: description, at_most };
                return there.then_some(took).ok_or_else(late);
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    async fn send(
        &self,
        method: &str,
        path: &str,
        body: Vec<u8>,
    ) -> Result<HttpResponse, ApplyError> {
        let mut request = HttpRequest::new(method, path).accept_json();
        if !body.is_empty() {
            request = request.with_body("application/apply-patch+yaml", body);
        }
        let response = send(&self.client, &request, self.step.at_most.duration()).await?;
        deletes::note(&request, &response, self.system, self.workload);
        Ok(response)
    }

    /// Logs a request. Of a wait, only the last poll is logged, with the start as `since`.
    fn log(
        &self,
        method: &str,
        path: &str,
        bytes: u64,
        since: Option<Mono>,
        response: &HttpResponse,
    ) {
        self.file.append(AttemptRecord {
            step: self.name.to_owned(),
            via: "apiserver".to_owned(),
            identity: "admin".to_owned(),
            method: method.to_owned(),
            path: path.to_owned(),
            intended: since,
            is_awaited: None,
            sent: response.sent,
            done: response.done,
            status: response.status,
            class: response.class,
            bytes_out: bytes,
            bytes_in: response.body.len() as u64,
            selected: None,
            pointer_in_error: None,
            excerpt: match response.class {
                Class::Applied => String::new(),
                _ => response.excerpt.clone(),
            },
        });
    }
}

/// Returns true if the response `object` is an existing object that kab did not create.
pub fn is_foreign(object: &Value) -> bool {
    !object["metadata"]["uid"].is_null() && !is_owned_by_kab(object)
}

/// Returns the path of `object`, with `namespace` as the default.
fn object_path(of: &Collection, object: &Value, namespace: &str) -> String {
    let metadata = &object["metadata"];
    let name = metadata["name"].as_str().unwrap_or_default();
    let Collection { group, plural, namespaced } = of;
    match namespaced {
        true => {
            let namespace = metadata["namespace"].as_str().unwrap_or(namespace);
            format!("{group}/namespaces/{namespace}/{plural}/{name}")
        }
        false => format!("{group}/{plural}/{name}"),
    }
}

/// Returns the path to poll until `object` is ready, and a text that the response must contain.
/// Returns `None` if `until` needs a CRD and `object` is not one.
fn readiness_check(until: Ready, path: &str, object: &Value) -> Option<(String, String)> {
    let spec = &object["spec"];
    let defined = || {
        let names = &spec["names"];
        let version = spec["versions"].as_array()?.iter().find(|version| version["served"] == true);
        let version = format!("{}/{}", spec["group"].as_str()?, version?["name"].as_str()?);
        Some((version, names["plural"].as_str()?, names["kind"].as_str()?))
    };
    Some(match until {
        Ready::Gone => (path.to_owned(), String::new()),
        Ready::Served => {
            let (version, plural, _) = defined()?;
            (format!("/apis/{version}/{plural}?limit=1"), String::new())
        }
        Ready::Published => {
            let (version, _, kind) = defined()?;
            (format!("/openapi/v3/apis/{version}"), format!("\"{kind}\""))
        }
    })
}

fn contains(body: &[u8], marker: &str) -> bool {
    marker.is_empty() || body.windows(marker.len()).any(|part| part == marker.as_bytes())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn object_paths_follow_scope_and_namespace() {
        let collection = |namespaced| Collection {
            group: "/api/v1".into(),
            plural: "things".into(),
            namespaced,
        };
        let object = json!({ "metadata": { "name": "a" } });
        assert_eq!(object_path(&collection(false), &object, "n"), "/api/v1/things/a");
        assert_eq!(object_path(&collection(true), &object, "n"), "/api/v1/namespaces/n/things/a");
        let object = json!({ "metadata": { "name": "a", "namespace": "m" } });
        assert_eq!(object_path(&collection(true), &object, "n"), "/api/v1/namespaces/m/things/a");
    }

    #[test]
    fn existing_objects_without_kabs_label_are_foreign() {
        let object = |labels: Value| json!({ "metadata": { "uid": "u", "labels": labels } });
        assert!(is_foreign(&object(Value::Null)) && is_foreign(&object(json!({ "a": "b" }))));
        assert!(!is_foreign(&labelled(&object(Value::Null))));
        // The response for a missing object.
        assert!(!is_foreign(&json!({ "kind": "Status", "metadata": {}, "code": 404 })));
    }

    #[test]
    fn only_a_definition_can_be_served() {
        let definition = json!({ "spec": {
            "group": "g.io", "names": { "plural": "things", "kind": "Thing" },
            "versions": [{ "name": "v1", "served": false }, { "name": "v2", "served": true }],
        } });
        let readiness_check = |until, object: &Value| readiness_check(until, "/x", object);
        let (served, _) = readiness_check(Ready::Served, &definition).unwrap();
        assert_eq!(served, "/apis/g.io/v2/things?limit=1");
        let published = readiness_check(Ready::Published, &definition).unwrap();
        assert_eq!(published, ("/openapi/v3/apis/g.io/v2".into(), "\"Thing\"".into()));
        assert_eq!(readiness_check(Ready::Served, &json!({ "spec": {} })), None);
        assert!(readiness_check(Ready::Gone, &json!({})).is_some());
    }

    #[test]
    fn repeats_the_items_of_a_list_and_the_fields_of_a_mapping() {
        let manifest = serde_json::json!({
            "list": ["first", { "{repeat:2..2}": { "id": "{n}" } }],
            "map": { "{repeat:2..2}": { "f{n}": 1 } },
        });
        let expected = serde_json::json!({
            "list": ["first", { "id": "000" }, { "id": "001" }], "map": { "f000": 1, "f001": 1 },
        });
        assert_eq!(super::repeated(&manifest), expected);
    }
}
