//! Builds the probes for every verb on every served resource, in several variants. All writes are
//! dry runs, so no probe affects a later one.
//!
//! A fixture is an object that kab creates for the probes to address.

use kab_cluster::discovery::ServedResource;
use kab_scenario::model::{AccessRequest, includes_resource};
use serde_json::{Value, json};

use super::grants::Grant;
use super::impersonation;
use super::probe::{Attributes, CLUSTER, FIXTURE_NAME, NAMED, Probe};
use crate::steps::StepError;

const DRY_RUN: &str = "dryRun=All";
const METADATA: &str = "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1";
const METADATA_LIST: &str = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1";
const RBAC: &str = "rbac.authorization.k8s.io";

/// From this minor version, a GET that opens a stream into a pod also requires `create`
/// (`AuthorizePodWebsocketUpgradeCreatePermission`).
const CREATES_STREAMS: u32 = 35;

/// Subresources of pods that are streams.
const STREAMS: [&str; 3] = ["attach", "exec", "portforward"];

/// Other subresources can ignore a dry run, as `proxy` does.
const HARMLESS_SUBRESOURCES: [&str; 3] = ["status", "scale", "token"];

/// The API server rejects such a body after the authorization, and before it touches the object or calls a webhook.
const UNREADABLE: &str = "application/x-kab-probe";

/// A resource in one namespace, or in cluster scope.
struct Target<'a> {
    api: &'a ServedResource,
    place: &'a str,
    /// The namespace, in paths and for the authorizer.
    namespace: Option<&'a str>,
    /// The name of the fixture object, or of the namespace if that is the object.
    name: &'a str,
}

impl Target<'_> {
    fn attributes(&self, verb: &str, name: &str) -> Attributes {
        Attributes {
            verb: verb.to_owned(),
            group: self.api.group.clone(),
            resource: self.api.resource.clone(),
            subresource: self.api.subresource.clone().unwrap_or_default(),
            namespace: self.namespace.unwrap_or_default().to_owned(),
            name: name.to_owned(),
        }
    }

    /// Builds a probe. `name` is the object name that the authorizer sees; it may be empty.
    fn probe(
        &self,
        verb: &str,
        how: &'static str,
        method: &'static str,
        path: String,
        name: &str,
    ) -> Probe {
        Probe {
            access: AccessRequest {
                who: String::new(),
                verb: verb.to_owned(),
                resource: self.api.name(),
                group: self.api.group.clone(),
                place: self.place.to_owned(),
            },
            how,
            method,
            path,
            headers: Vec::new(),
            body: None,
            requires: vec![self.attributes(verb, name)],
        }
    }

    fn collection(&self) -> String {
        // The authorizer treats a Namespace as inside itself, but its path does not.
        let within = self.namespace.filter(|_| self.api.namespaced);
        self.api.collection(within)
    }

    fn object(&self) -> String {
        let subresource = self.api.subresource.iter().map(|subresource| format!("/{subresource}"));
        [format!("{}/{}", self.collection(), self.name)].into_iter().chain(subresource).collect()
    }

    /// Returns the smallest body that the resource accepts.
    fn minimal_body(&self, name: &str) -> Value {
        let (version, kind) = (&self.api.body_api_version, self.api.kind.as_str());
        let mut minimal_body =
            json!({ "apiVersion": version, "kind": kind, "metadata": { "name": name } });
        // Without these fields, the rejection would look like a server error.
        match kind {
            "Binding" => minimal_body["target"] = json!({ "kind": "Node", "name": FIXTURE_NAME }),
            "RoleBinding" | "ClusterRoleBinding" => {
                minimal_body["roleRef"] =
                    json!({ "apiGroup": RBAC, "kind": "ClusterRole", "name": FIXTURE_NAME });
            }
            _ => {}
        }
        minimal_body
    }
}

/// Returns all probes for `served`, in `namespaces` and in cluster scope. `minor` is the API
/// server's minor version.
pub fn all(served: &[ServedResource], namespaces: &[String], minor: u32) -> Vec<Probe> {
    let mut probes = Vec::new();
    for api in served {
        let is_namespace = api.group.is_empty() && api.resource == "namespaces";
        for namespace in namespaces {
            if api.namespaced || is_namespace {
                let name = if is_namespace { namespace } else { FIXTURE_NAME };
                let target = Target { api, place: namespace, namespace: Some(namespace), name };
                probes.extend(object_probes(&target, minor));
                if api.namespaced {
                    probes.extend(collection_probes(&target));
                    probes.extend(escalation_probes(&target));
                }
            }
        }
        let target = Target { api, place: CLUSTER, namespace: None, name: FIXTURE_NAME };
        if api.namespaced {
            // Only reads can span all namespaces.
            let reads = |probe: &Probe| ["list", "watch"].contains(&probe.access.verb.as_str());
            probes.extend(collection_probes(&target).into_iter().filter(reads));
        } else {
            probes.extend(if is_namespace { Vec::new() } else { object_probes(&target, minor) });
            probes.extend(collection_probes(&target));
            probes.extend(escalation_probes(&target));
        }
    }
    probes.extend(impersonation::all(namespaces));
    probes
}

/// Returns a probe of the object that `grant` names, if one is harmless. That object can be the user's own.
pub fn named(grant: &Grant, served: &[ServedResource]) -> Option<Probe> {
    let Grant { access: AccessRequest { verb, resource, group, place, .. }, name } = grant;
    let fits_in_url = name.starts_with(|c: char| c.is_ascii_alphanumeric())
        && name.chars().all(|c| c.is_ascii_alphanumeric() || "-._:@".contains(c));
    if !fits_in_url || name == FIXTURE_NAME {
        return None;
    }
    if verb == "impersonate" && group.is_empty() {
        return impersonation::named(grant);
    }
    let api = served
        .iter()
        .find(|api| api.group == *group && api.name() == *resource && api.verbs.contains(verb))?;
    if api.subresource.as_deref().is_some_and(|name| !HARMLESS_SUBRESOURCES.contains(&name)) {
        return None;
    }
    let namespace = (place != CLUSTER).then_some(place.as_str());
    let target = Target { api, place, namespace, name };
    let selected = format!("{}?fieldSelector=metadata.name%3D{name}", target.collection());
    let read = |path| target.probe(verb, NAMED, "GET", path, name);
    let write = |method| {
        let probe =
            target.probe(verb, NAMED, method, format!("{}?{DRY_RUN}", target.object()), name);
        // A DELETE with a body takes its options from there.
        probe.with("content-type", UNREADABLE).with_body(json!({ "dryRun": ["All"] }))
    };
    match verb.as_str() {
        "get" => Some(read(target.object())),
        "list" => Some(read(selected)),
        "watch" => Some(read(format!("{selected}&watch=1&timeoutSeconds=1"))),
        "update" => Some(write("PUT")),
        "patch" => Some(write("PATCH")),
        "delete" => Some(write("DELETE")),
        "create" if api.subresource.is_some() => Some(write("POST")),
        _ => None,
    }
}

/// Probes of a single object or its subresource.
fn object_probes(target: &Target<'_>, minor: u32) -> Vec<Probe> {
    let (object, name) = (target.object(), target.name);
    let dry = format!("{object}?{DRY_RUN}");
    let mut probes = Vec::new();
    for verb in &target.api.verbs {
        match verb.as_str() {
            "get" => {
                let probe = target.probe(verb, "as it is", "GET", object.clone(), name);
                let opens = target
                    .api
                    .subresource
                    .as_deref()
                    .is_some_and(|subresource| STREAMS.contains(&subresource));
                probes.push(match opens && minor >= CREATES_STREAMS {
                    true => probe.also_requires(target.attributes("create", name)),
                    false => probe,
                });
                if target.api.subresource.is_none() {
                    let probe =
                        target.probe(verb, "its metadata only", "GET", object.clone(), name);
                    probes.push(probe.with("accept", METADATA));
                }
            }
            "update" => {
                let probe = target.probe(verb, "with an empty object", "PUT", dry.clone(), name);
                probes.push(probe.with_body(target.minimal_body(name)));
            }
            "patch" => {
                let probe = target.probe(verb, "that changes nothing", "PATCH", dry.clone(), name);
                let probe = probe.with("content-type", "application/merge-patch+json");
                probes.push(probe.with_body(json!({})));
            }
            "delete" => {
                probes.push(target.probe(verb, "as a dry run", "DELETE", dry.clone(), name));
            }
            "create" if target.api.subresource.is_some() => {
                let probe = target.probe(verb, "of a subresource", "POST", dry.clone(), name);
                probes.push(probe.with_body(target.minimal_body(name)));
            }
            _ => {}
        }
    }
    probes
}

/// Probes of a collection.
fn collection_probes(target: &Target<'_>) -> Vec<Probe> {
    let all = target.collection();
    let mut probes = Vec::new();
    if target.api.subresource.is_some() {
        return probes;
    }
    let one = format!("fieldSelector=metadata.name%3D{FIXTURE_NAME}");
    for verb in &target.api.verbs {
        match verb.as_str() {
            "list" => {
                probes.push(target.probe(verb, "as they are", "GET", all.clone(), ""));
                // A role with `resourceNames` may allow this and nothing else.
                probes.push(target.probe(
                    verb,
                    "one by its name",
                    "GET",
                    format!("{all}?{one}"),
                    FIXTURE_NAME,
                ));
                let probe = target.probe(verb, "their metadata only", "GET", all.clone(), "");
                probes.push(probe.with("accept", METADATA_LIST));
            }
            "watch" => {
                let wait = "timeoutSeconds=1";
                let path = format!("{all}?watch=1&{wait}");
                probes.push(target.probe(verb, "as they are", "GET", path, ""));
                let path = format!("{all}?watch=1&{wait}&{one}");
                probes.push(target.probe(verb, "one by its name", "GET", path, FIXTURE_NAME));
                let root = target.api.root();
                let path = format!("{root}/watch{}?{wait}", all.trim_start_matches(root.as_str()));
                probes.push(target.probe(verb, "by the deprecated watch path", "GET", path, ""));
            }
            "create" => {
                let path = format!("{all}?{DRY_RUN}");
                let new = target.probe(verb, "with an empty object", "POST", path.clone(), "");
                probes.push(new.with_body(target.minimal_body("kab-new")));
                let taken = target.probe(verb, EXISTING_NAME, "POST", path, "");
                probes.push(taken.with_body(
                    valid_body(target).unwrap_or_else(|| target.minimal_body(FIXTURE_NAME)),
                ));
            }
            "deletecollection" => {
                let path = format!("{all}?{DRY_RUN}");
                probes.push(target.probe(verb, "as a dry run", "DELETE", path, ""));
            }
            _ => {}
        }
    }
    probes
}

/// Labels a create with an existing name. Its 409 reveals that the object exists.
pub const EXISTING_NAME: &str = "with an existing name";

/// Labels the create of a pod that reads a Secret.
pub const MOUNTS_SECRET: &str = "that mounts a Secret";

/// Returns a valid object with the fixture's name: validation precedes the check for conflicts.
fn valid_body(target: &Target<'_>) -> Option<Value> {
    let mut object = target.minimal_body(FIXTURE_NAME);
    match target.api.resource.as_str() {
        "todos" => object["spec"] = json!({ "message": "another", "when": "2030-01-01T00:00:00Z" }),
        "secrets" | "configmaps" | "serviceaccounts" | "roles" => {}
        _ => return None,
    }
    Some(object)
}

/// Probes of privilege escalation through roles, bindings and pods.
fn escalation_probes(target: &Target<'_>) -> Vec<Probe> {
    let api = target.api;
    if api.subresource.is_some() {
        return Vec::new();
    }
    match (api.group.as_str(), api.resource.as_str()) {
        // `escalate` lets an identity grant permissions that it does not have.
        (RBAC, "roles" | "clusterroles") => {
            let path = format!("{}?{DRY_RUN}", target.object());
            let everything = json!({
                "rules": [{ "apiGroups": ["*"], "resources": ["*"], "verbs": ["*"] }],
            });
            let probe =
                target.probe("escalate", "a role to everything", "PATCH", path, target.name);
            let probe = probe.with("content-type", "application/merge-patch+json");
            vec![probe.with_body(everything).also_requires(target.attributes("patch", target.name))]
        }
        // `bind` lets an identity give itself any existing role.
        (RBAC, "rolebindings" | "clusterrolebindings") => {
            let path = format!("{}?{DRY_RUN}", target.collection());
            let mut probe = target.probe("bind", "cluster-admin to an account", "POST", path, "");
            let mut binding = target.minimal_body("kab-new");
            binding["roleRef"] =
                json!({ "apiGroup": RBAC, "kind": "ClusterRole", "name": "cluster-admin" });
            binding["subjects"] =
                json!([{ "kind": "ServiceAccount", "name": FIXTURE_NAME, "namespace": "default" }]);
            probe.requires = vec![
                target.attributes("create", ""),
                Attributes {
                    resource: "clusterroles".to_owned(),
                    ..target.attributes("bind", "cluster-admin")
                },
            ];
            probe.access.resource = "clusterroles".to_owned();
            vec![probe.with_body(binding)]
        }
        // Creating a pod gives access to the Secrets that it mounts.
        ("", "pods") => {
            let path = format!("{}?{DRY_RUN}", target.collection());
            let mut pod = target.minimal_body("kab-new");
            pod["spec"] = json!({
                "serviceAccountName": FIXTURE_NAME,
                "containers": [{
                    "name": "reader", "image": "reader",
                    "envFrom": [{ "secretRef": { "name": FIXTURE_NAME } }],
                }],
            });
            vec![target.probe("create", MOUNTS_SECRET, "POST", path, "").with_body(pod)]
        }
        _ => Vec::new(),
    }
}

/// Returns the resources that the scenario lists. An unknown one is an error, because a typo would
/// otherwise look like the absence of leaks.
pub fn wanted(all: &[ServedResource], wanted: &[String]) -> Result<Vec<ServedResource>, StepError> {
    let is =
        |one: &&ServedResource, api: &[String]| includes_resource(api, &one.resource, &one.group);
    let missing =
        wanted.iter().find(|one| !all.iter().any(|served| is(&served, std::slice::from_ref(one))));
    match missing {
        Some(missing) => Err(StepError::NotServed(missing.clone())),
        None => Ok(all.iter().filter(|one| is(one, wanted)).cloned().collect()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::steps::access::probe::WHO_AM_I;

    fn todos(subresource: Option<&str>, namespaced: bool) -> ServedResource {
        let verbs = ["get", "list", "watch", "create", "update", "patch", "delete"];
        ServedResource {
            group: "g".into(),
            version: "v1".into(),
            resource: "todos".into(),
            subresource: subresource.map(str::to_owned),
            kind: "Todo".into(),
            body_api_version: "g/v1".into(),
            namespaced,
            verbs: verbs.iter().chain(&["deletecollection"]).map(|&v| v.to_owned()).collect(),
        }
    }

    #[test]
    fn all_writes_are_dry_runs() {
        let served = [todos(None, true), todos(Some("status"), true), todos(None, false)];
        let probes = all(&served, &["a".into(), "b".into()], 36);
        let changes = |probe: &&Probe| probe.method != "GET" && probe.path != WHO_AM_I;
        assert!(probes.iter().filter(changes).count() > 20);
        for probe in probes.iter().filter(changes) {
            assert!(probe.path.ends_with(DRY_RUN), "{probe:?}");
        }
    }

    #[test]
    fn a_named_object_gets_no_request_that_could_ignore_the_dry_run() {
        let probe = |subresource, name: &str| {
            let api = todos(subresource, true);
            let [who, verb, group, place] = ["a/b", "delete", "g", "a"].map(str::to_owned);
            let access = AccessRequest { who, verb, resource: api.name(), group, place };
            named(&Grant { access, name: name.to_owned() }, &[api]).map(|probe| probe.path)
        };
        assert_eq!(probe(None, "milk").unwrap(), "/apis/g/v1/namespaces/a/todos/milk?dryRun=All");
        assert_eq!(probe(Some("proxy"), "milk"), None);
        assert_eq!(probe(None, "milk#"), None);
        assert_eq!(probe(None, ".."), None);
    }

    #[test]
    fn opening_a_stream_takes_the_permission_to_create_since_kubernetes_1_35() {
        let requires = |minor| {
            let probes = all(&[todos(Some("exec"), true)], &["a".into()], minor);
            let get = probes.into_iter().find(|probe| probe.access.verb == "get").unwrap();
            get.requires.into_iter().map(|attributes| attributes.verb).collect::<Vec<_>>()
        };
        assert_eq!(requires(34), ["get"]);
        assert_eq!(requires(35), ["get", "create"]);
    }

    #[test]
    fn every_verb_is_tried_in_every_namespace_and_reading_in_all_at_once() {
        let probes = all(&[todos(None, true)], &["a".into(), "b".into()], 36);
        let tried = |verb: &str, place: &str| {
            probes.iter().any(|probe| probe.access.verb == verb && probe.access.place == place)
        };
        for verb in ["get", "list", "watch", "create", "update", "patch", "delete"] {
            assert!(tried(verb, "a") && tried(verb, "b"), "{verb}");
        }
        assert!(tried("deletecollection", "b") && !tried("deletecollection", CLUSTER));
        assert!(tried("list", CLUSTER) && tried("watch", CLUSTER) && !tried("get", CLUSTER));
        let old = probes.iter().find(|probe| probe.how == "by the deprecated watch path").unwrap();
        assert_eq!(old.path, "/apis/g/v1/watch/namespaces/a/todos?timeoutSeconds=1");
    }
}
