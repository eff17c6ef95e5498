//! The counters of a `contend` step as Kubernetes objects. The value is in the message of a Todo,
//! an entry of a ConfigMap, or an annotation or any field of the scenario's own entity.

use std::time::Duration;

use futures::future::{join_all, try_join_all};
use kab_backend::entity::{GROUP, KIND, PLURAL, VERSION};
use kab_clients::http::parse_json;
use kab_cluster::client::{connect, connect_with_http2};
use kab_evidence::attempt::Class;
use kab_evidence::contend::Exchange;
use kab_evidence::credentials::redact;
use kab_scenario::model::{Contend, Counter, Outline, Strategy};
use kube::api::{ApiResource, DynamicObject, GroupVersionKind};
use kube::{Client, Resource};
use serde_json::{Value, json};

use super::AttemptOutcome;
use super::cache::Cache;
use crate::api::{HttpRequest, HttpResponse, send};
use crate::steps::StepError;
use crate::system::System;

/// How many counters are created at a time.
const MAX_CONCURRENT: usize = 16;

/// The message of a 422 for a failed `test` of a JSON patch. Validation errors have other messages.
const TEST_FAILED: &str = "the server rejected our request due to an error in our request";

/// The text in the template of the scenario's own entity.
const TEXT: &str = "counter";

/// The name has no dot, because dots separate the fields of this path.
const ANNOTATION: &str = "metadata.annotations.kab-counter";

pub struct Objects {
    client: Client,
    strategy: Strategy,
    kind: Kind,
    deadline: Duration,
    cache: Option<Cache>,
}

/// A kind of object, and where it stores the counter.
struct Kind {
    resource: ApiResource,
    /// `None` for a cluster-scoped kind.
    namespace: Option<String>,
    /// The path of the collection.
    path: String,
    /// The other required fields.
    rest: Outline,
    /// The field with the counter, as a JSON pointer.
    field: String,
    /// Whether the value is stored as a string.
    is_text: bool,
    /// The first value of the field. All other code counts from there.
    start: i64,
}

impl Kind {
    /// `custom` is the scenario's own entity, if it has one.
    fn of(counter: &Counter, custom: Option<&Outline>, namespace: &str, start: i64) -> Self {
        let known = |group: &str, version: &str, kind: &str, plural: &str| Outline {
            group: group.to_owned(),
            version: version.to_owned(),
            kind: kind.to_owned(),
            plural: plural.to_owned(),
            namespaced: true,
            ..Outline::default()
        };
        let (rest, field) = match (counter, custom) {
            (Counter::Field(field), Some(custom)) => (custom.clone(), field.as_str()),
            (Counter::Annotation, Some(custom)) => (custom.clone(), ANNOTATION),
            (Counter::ConfigMap, _) => (known("", "v1", "ConfigMap", "configmaps"), "data.n"),
            _ => {
                let mut todo = known(GROUP, VERSION, KIND, PLURAL);
                // Required, and an apply without this field would remove it.
                todo.template.insert("spec".to_owned(), json!({ "when": "2030-01-01T00:00:00Z" }));
                (todo, "spec.message")
            }
        };
        let gvk = GroupVersionKind::gvk(&rest.group, &rest.version, &rest.kind);
        let resource = ApiResource::from_gvk_with_plural(&gvk, &rest.plural);
        let namespace = rest.namespaced.then(|| namespace.to_owned());
        Self {
            path: DynamicObject::url_path(&resource, namespace.as_deref()),
            resource,
            namespace,
            rest,
            field: format!("/{}", field.replace('.', "/")),
            is_text: !matches!(counter, Counter::Field(_)),
            start,
        }
    }

    /// The suffix of the object's path for writing the counter.
    fn subresource(&self) -> &'static str {
        if self.is_in_status() && !self.rest.status_is_field { "/status" } else { "" }
    }

    fn is_in_metadata(&self) -> bool {
        self.field.starts_with("/metadata/")
    }

    fn is_in_status(&self) -> bool {
        self.field.starts_with("/status/")
    }

    fn number(&self, value: u64) -> Value {
        let value = self.start.saturating_add_unsigned(value);
        if self.is_text { value.to_string().into() } else { value.into() }
    }

    /// Puts `value` into the field of `object`.
    fn put(&self, object: &mut Value, value: u64) {
        let mut place = object;
        for part in self.field.split('/').skip(1) {
            if !place.is_object() {
                *place = json!({});
            }
            place = &mut place[part];
        }
        *place = self.number(value);
    }

    /// Reads the counter from `object`.
    fn value(&self, object: &Value) -> Option<u64> {
        let found = object.pointer(&self.field)?;
        let stored = found.as_i64().or_else(|| found.as_str()?.parse().ok())?;
        Some(u64::try_from(stored.saturating_sub(self.start)).unwrap_or(0))
    }

    /// Adds type and name to the fields in `rest`.
    fn object(&self, name: &str, rest: Value) -> Value {
        let mut object = rest;
        object["apiVersion"] = self.resource.api_version.clone().into();
        object["kind"] = self.resource.kind.clone().into();
        object["metadata"]["name"] = name.into();
        object
    }
}

impl Objects {
    /// Creates the counters `names` at `start`, and opens the connections of the writers.
    pub async fn set_up(
        names: &[String],
        step: &Contend,
        start: i64,
        writers: u32,
        system: &System,
    ) -> Result<Self, StepError> {
        let account = system.read().await.load_account(0).await?;
        let namespace = system.namespace().await;
        let mut objects = Self {
            // On one connection, the writers stay in step, and so they give up more updates.
            client: match step.retry.is_immediate() {
                true => connect(&account).await?,
                false => connect_with_http2(&account).await?,
            },
            strategy: step.strategy,
            kind: Kind::of(&step.counter, system.entity.as_ref(), &namespace, start),
            deadline: step.deadline.duration(),
            cache: None,
        };
        for names in names.chunks(MAX_CONCURRENT) {
            try_join_all(names.iter().map(|name| objects.create(name))).await?;
        }
        // Open a connection per writer now, so that connecting is not measured.
        if let Some(name) = names.first() {
            join_all((0..writers).map(|_| objects.get(name))).await;
        }
        if step.cached {
            let Self { client, kind, deadline, .. } = &objects;
            let cache = Cache::start(
                client.clone(),
                kind.resource.clone(),
                kind.namespace.clone(),
                *deadline,
            )
            .await?;
            objects.cache = Some(cache);
        }
        Ok(objects)
    }

    /// Creates a counter as writer 0, so that one of the writers' field managers owns the field.
    async fn create(&self, name: &str) -> Result<(), StepError> {
        if !self.kind.subresource().is_empty() {
            let object = self.kind.object(name, self.kind.rest.example(name, TEXT));
            self.applied(name, self.apply(name, "", 0, false, &object)).await?;
        }
        self.applied(name, self.count(name, 0, false, 0)).await?;
        // A large status makes each update slower, and so conflicts more likely.
        let entity = &self.kind.rest;
        if self.kind.is_in_metadata() && !entity.status.is_empty() {
            let status = json!({ "status": entity.of_status().example(name, TEXT)["status"] });
            let path = if entity.status_is_field { name } else { &format!("{name}/status") };
            let patch = self.build_request("PATCH", path, "application/merge-patch+json", &status);
            self.applied(name, patch).await?;
        }
        Ok(())
    }

    async fn applied(&self, name: &str, request: HttpRequest) -> Result<(), StepError> {
        let response = self.send(request).await?;
        match response.class {
            Class::Applied => Ok(()),
            _ => Err(StepError::NoCounter { name: name.to_owned(), message: message(response) }),
        }
    }

    /// Builds the server-side apply with which `writer` sets `value`.
    fn count(&self, name: &str, writer: u32, force: bool, value: u64) -> HttpRequest {
        let subresource = self.kind.subresource();
        let rest = if self.kind.is_in_status() {
            self.kind.rest.of_status().example(name, TEXT)
        } else {
            self.kind.rest.example(name, TEXT)
        };
        let mut object = self.kind.object(name, rest);
        self.kind.put(&mut object, value);
        self.apply(name, subresource, writer, force, &object)
    }

    /// Makes one attempt to increment the counter `name`: reads it, and writes the next value.
    pub async fn add(&self, writer: u32, name: &str) -> Result<AttemptOutcome, StepError> {
        if let Some(object) = self.cache.as_ref().and_then(|cache| cache.get(name))
            && let Some(value) = self.kind.value(&object)
        {
            return self.write_next(writer, name, object, value).await;
        }
        let read = self.get(name).await?;
        let before = exchange(&read, 0);
        let object = parse_json(&read.body).ok();
        let value = object.as_ref().and_then(|object| self.kind.value(object));
        let (Some(object), Some(value), Class::Applied) = (object, value, read.class) else {
            // Nothing was written, so the outcome is known even if that of the read is not.
            let outcome = match read.class {
                Class::Applied | Class::Indeterminate => Class::Unavailable,
                class => class,
            };
            let message = read.excerpt;
            return Ok(AttemptOutcome {
                outcome,
                read: Some(before),
                write: None,
                value: None,
                message,
            });
        };
        let written = self.write_next(writer, name, object, value).await?;
        Ok(AttemptOutcome { read: Some(before), ..written })
    }

    async fn write_next(
        &self,
        writer: u32,
        name: &str,
        object: Value,
        value: u64,
    ) -> Result<AttemptOutcome, StepError> {
        let request = self.write(writer, name, object, value);
        let sent = request.body.len();
        let written = self.send(request).await?;
        let outcome = self.outcome(&written);
        Ok(AttemptOutcome {
            outcome,
            read: None,
            write: Some(exchange(&written, sent)),
            value: Some(value + 1),
            message: if outcome == Class::Applied { String::new() } else { message(written) },
        })
    }

    fn outcome(&self, written: &HttpResponse) -> Class {
        match (self.strategy, written.status) {
            (Strategy::JsonPatch, Some(422)) if written.excerpt.contains(TEST_FAILED) => {
                Class::Conflict
            }
            // After a timeout, etcd may still have committed the write.
            (_, Some(500..)) => Class::Indeterminate,
            _ => written.class,
        }
    }

    /// Builds the request that changes the counter in `object` from `value` to `value + 1`.
    fn write(&self, writer: u32, name: &str, mut object: Value, value: u64) -> HttpRequest {
        let (next, path) = (value + 1, format!("{name}{}", self.kind.subresource()));
        match self.strategy {
            Strategy::MergePatch => {
                let mut patch = json!({});
                self.kind.put(&mut patch, next);
                self.build_request("PATCH", &path, "application/merge-patch+json", &patch)
            }
            Strategy::JsonPatch => {
                let (field, number) = (&self.kind.field, |value| self.kind.number(value));
                let patch = json!([
                    { "op": "test", "path": field, "value": number(value) },
                    { "op": "replace", "path": field, "value": number(next) },
                ]);
                self.build_request("PATCH", &path, "application/json-patch+json", &patch)
            }
            Strategy::Apply | Strategy::ForceApply => {
                self.count(name, writer, self.strategy == Strategy::ForceApply, next)
            }
            // The SQL strategies never get here.
            Strategy::Put
            | Strategy::BlindPut
            | Strategy::SqlIncrement
            | Strategy::SqlVersion
            | Strategy::SqlBlind => {
                self.kind.put(&mut object, next);
                let metadata = object.get_mut("metadata").and_then(Value::as_object_mut);
                if let (Some(metadata), Strategy::BlindPut) = (metadata, self.strategy) {
                    metadata.remove("resourceVersion");
                }
                self.build_request("PUT", &path, "application/json", &object)
            }
        }
    }

    fn apply(
        &self,
        name: &str,
        subresource: &str,
        writer: u32,
        force: bool,
        object: &Value,
    ) -> HttpRequest {
        let options = format!("{name}{subresource}?fieldManager=writer-{writer}&force={force}");
        self.build_request("PATCH", &options, "application/apply-patch+yaml", object)
    }

    fn build_request(&self, method: &str, name: &str, kind: &str, body: &Value) -> HttpRequest {
        let path = format!("{}/{name}", self.kind.path);
        HttpRequest::new(method, &path).accept_json().with_body(kind, body.to_string())
    }

    async fn get(&self, name: &str) -> Result<HttpResponse, StepError> {
        let path = format!("{}/{name}", self.kind.path);
        self.send(HttpRequest::new("GET", &path).accept_json()).await
    }

    async fn send(&self, request: HttpRequest) -> Result<HttpResponse, StepError> {
        Ok(send(&self.client, &request, self.deadline).await?)
    }

    /// Returns a counter's value, and how often it changed since its creation.
    pub async fn read_final(&self, name: &str) -> Result<(Option<u64>, Option<u64>), StepError> {
        let response = self.get(name).await?;
        let Ok(object) = parse_json(&response.body) else {
            return Ok((None, None));
        };
        // Updates of the status or the metadata do not increase the generation.
        let counts = self.kind.subresource().is_empty() && !self.kind.is_in_metadata();
        let generation = object.pointer("/metadata/generation").and_then(Value::as_u64);
        let generation = generation.filter(|_| counts);
        Ok((self.kind.value(&object), generation.map(|generation| generation.saturating_sub(1))))
    }
}

/// Returns the sentence in the API server's error, or else the start of the response.
fn message(response: HttpResponse) -> String {
    // Conflicts are frequent, and the writer's next attempt is measured.
    if response.class == Class::Conflict {
        return response.excerpt;
    }
    let status = parse_json(&response.body).unwrap_or_default();
    status["message"].as_str().map_or(response.excerpt, redact)
}

fn exchange(response: &HttpResponse, sent: usize) -> Exchange {
    let bytes = (sent + response.body.len()) as u64;
    Exchange {
        sent: response.sent,
        done: response.done,
        status: response.status,
        bytes: Some(bytes),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_counter_has_its_own_name_in_the_template() {
        let template = [("spec".to_owned(), json!({ "id": "{name}" }))].into_iter().collect();
        let custom = Outline { template, ..Outline::default() };
        let kind = Kind::of(&Counter::Field("spec.n".to_owned()), Some(&custom), "shop", 0);
        assert_eq!(kind.rest.example("counter-1", TEXT)["spec"]["id"], "counter-1");
    }
}
