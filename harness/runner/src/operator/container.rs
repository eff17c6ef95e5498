//! Takes arguments, variables and configuration files from the operator's Deployment, and adapts
//! them to a process on this machine.
//!
//! Leader election is turned off: controller-runtime reads its namespace from a file that only a pod
//! has. Mounted files get another path, which replaces the old one in arguments and variables.

use std::collections::BTreeMap;
use std::path::Path;
use std::{fs, io};

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use serde_json::Value;

use super::NAME;
use super::account::account_name;
use super::manifests::list;
use crate::system::operator_process::Account;

/// Variables whose values in a container are wrong on this machine.
const LOCAL_VARIABLES: [&str; 6] =
    ["PATH", "HOME", "TMPDIR", "KUBECONFIG", "KUBERNETES_SERVICE_HOST", "KUBERNETES_SERVICE_PORT"];

/// Kubebuilder's and Operator SDK's variable for the namespaces to watch; empty for all.
const WATCH_NAMESPACE: &str = "WATCH_NAMESPACE";

#[derive(Debug, Default)]
pub struct Container {
    pub args: Vec<String>,
    pub env: BTreeMap<String, String>,
    /// Variables whose values are not in the manifests.
    pub unresolved: Vec<String>,
    /// Variables that contain the namespace of the pod.
    pub own_namespace: Vec<String>,
    /// Whether the manifests have workloads, but none is the operator's.
    pub is_missing: bool,
    /// Whether the Deployment uses leader election.
    pub elects_leader: bool,
    config_maps: Vec<ConfigMount>,
}

#[derive(Debug)]
struct ConfigMount {
    path: String,
    sub_path: Option<String>,
    files: BTreeMap<String, String>,
}

impl Container {
    /// Reads the main container of the workload of `account`. `watched` is the namespace of kab's
    /// objects.
    pub fn of(objects: &[Value], account: &Account, watched: &str) -> Self {
        let mut found = Self::default();
        let Some(workload) = workload(objects, account) else {
            return Self { is_missing: workloads(objects).next().is_some(), ..found };
        };
        let template = &workload["spec"]["template"];
        let (pod, container) = (&template["spec"], main_container(template));
        let namespace = workload["metadata"]["namespace"].as_str().unwrap_or(&account.namespace);
        let account = &Account { namespace: namespace.to_owned(), ..account.clone() };
        found.read_variables(container, objects, account, watched);
        let words = list(&container["command"]).skip(1).chain(list(&container["args"]));
        for word in words.filter_map(Value::as_str) {
            found.add_argument(found.expanded(word));
        }
        for mount in list(&container["volumeMounts"]) {
            let volume = list(&pod["volumes"]).find(|volume| volume["name"] == mount["name"]);
            if let (Some(source), Some(path)) =
                (volume.and_then(|one| one.get("configMap")), mount["mountPath"].as_str())
            {
                let sub_path = mount["subPath"].as_str().map(str::to_owned);
                let files = data(objects, "ConfigMap", source);
                found.config_maps.push(ConfigMount { path: path.to_owned(), sub_path, files });
            }
        }
        found
    }

    fn read_variables(
        &mut self,
        container: &Value,
        objects: &[Value],
        account: &Account,
        watched: &str,
    ) {
        for source in list(&container["envFrom"]) {
            let prefix = source["prefix"].as_str().unwrap_or_default();
            let mut all = data(objects, "ConfigMap", &source["configMapRef"]);
            all.extend(data(objects, "Secret", &source["secretRef"]));
            self.env
                .extend(all.into_iter().map(|(name, value)| (format!("{prefix}{name}"), value)));
        }
        for variable in list(&container["env"]) {
            let name = variable["name"].as_str().unwrap_or_default().to_owned();
            let value = match variable.get("valueFrom") {
                Some(source) => referenced(source, objects, account),
                None => Some(self.expanded(variable["value"].as_str().unwrap_or_default())),
            };
            if variable["valueFrom"]["fieldRef"]["fieldPath"] == "metadata.namespace"
                && name != WATCH_NAMESPACE
            {
                self.own_namespace.push(name.clone());
            }
            match value {
                Some(value) => drop(self.env.insert(name, value)),
                None => self.unresolved.push(name),
            }
        }
        self.env.retain(|name, _| !LOCAL_VARIABLES.contains(&name.as_str()));
        if let Some(namespaces) = self.env.get_mut(WATCH_NAMESPACE).filter(|own| !own.is_empty()) {
            watched.clone_into(namespaces);
        }
    }

    /// Replaces each `$(VARIABLE)`.
    fn expanded(&self, text: &str) -> String {
        self.env
            .iter()
            .fold(text.to_owned(), |text, (name, value)| text.replace(&format!("$({name})"), value))
    }

    fn add_argument(&mut self, word: String) {
        self.args.push(match word.split_once('=').unwrap_or((&word, "true")) {
            (flag @ ("--leader-elect" | "--enable-leader-election"), "true") => {
                self.elects_leader = true;
                format!("{flag}=false")
            }
            // kab does not use these ports, and another program may.
            (flag @ ("--metrics-bind-address" | "--health-probe-bind-address"), address)
                if address.contains(':') =>
            {
                format!("{flag}=127.0.0.1:0")
            }
            _ => word,
        });
    }

    /// Writes the mounted ConfigMaps below `folder`.
    pub fn write_files(&mut self, folder: &Path) -> io::Result<()> {
        for (index, mount) in std::mem::take(&mut self.config_maps).into_iter().enumerate() {
            let mut path = folder.join(format!("config-{index}"));
            fs::create_dir_all(&path)?;
            // The API server rejects keys with a slash.
            for (name, text) in mount.files.iter().filter(|(name, _)| !name.contains('/')) {
                let adapted = text.replace("leaderElect: true", "leaderElect: false");
                self.elects_leader |= adapted != *text;
                fs::write(path.join(name), adapted)?;
            }
            path.extend(mount.sub_path);
            self.relocate(Path::new(&mount.path), &path);
        }
        Ok(())
    }

    /// Changes the paths below `from` to paths below `to`.
    pub fn relocate(&mut self, from: &Path, to: &Path) {
        for text in self.args.iter_mut().chain(self.env.values_mut()) {
            let (flag, value) = text.split_at(text.find('=').map_or(0, |at| at + 1));
            if let Ok(below) = Path::new(value).strip_prefix(from) {
                let mut path = to.to_owned();
                path.extend(below);
                *text = format!("{flag}{}", path.display());
            }
        }
    }
}

fn workloads(objects: &[Value]) -> impl Iterator<Item = &Value> {
    objects.iter().filter(|one| one["kind"] == "Deployment" || one["kind"] == "StatefulSet")
}

/// Returns the workload that runs as `account`, or else the only one that names no account.
fn workload<'a>(objects: &'a [Value], account: &Account) -> Option<&'a Value> {
    let with = |name: Option<&str>| {
        Vec::from_iter(workloads(objects).filter(|one| account_name(one) == name))
    };
    let only_other = <[_; 1]>::try_from(with(None)).ok().map(|[only]| only);
    with(Some(&account.name)).first().copied().or(only_other)
}

/// Returns the default container of a pod, its `manager`, or else its first one.
fn main_container(pod: &Value) -> &Value {
    let name = pod["metadata"]["annotations"]["kubectl.kubernetes.io/default-container"].as_str();
    let containers = list(&pod["spec"]["containers"]);
    containers.min_by_key(|one| one["name"] != name.unwrap_or("manager")).unwrap_or(&Value::Null)
}

/// Resolves a `valueFrom`.
fn referenced(source: &Value, objects: &[Value], account: &Account) -> Option<String> {
    let entry =
        |kind, reference: &Value| data(objects, kind, reference).remove(reference["key"].as_str()?);
    match source["fieldRef"]["fieldPath"].as_str() {
        Some("metadata.namespace") => Some(account.namespace.clone()),
        Some("metadata.name") => Some(NAME.to_owned()),
        Some("spec.serviceAccountName") => Some(account.name.clone()),
        _ => entry("ConfigMap", &source["configMapKeyRef"])
            .or_else(|| entry("Secret", &source["secretKeyRef"])),
    }
}

/// Returns the entries of the ConfigMap or Secret that `reference` names.
fn data(objects: &[Value], kind: &str, reference: &Value) -> BTreeMap<String, String> {
    let is_it = |one: &&Value| one["kind"] == kind && one["metadata"]["name"] == reference["name"];
    let object = objects.iter().find(is_it).unwrap_or(&Value::Null);
    let entries = |key: &'static str| {
        object[key].as_object().into_iter().flatten().filter_map(move |(name, value)| {
            let text = match (kind, key) {
                ("Secret", "data") => {
                    String::from_utf8(BASE64_STANDARD.decode(value.as_str()?).ok()?).ok()?
                }
                _ => value.as_str()?.to_owned(),
            };
            Some((name.clone(), text))
        })
    };
    entries("data").chain(entries("stringData")).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn container(mut manager: Value) -> Container {
        manager["name"] = "manager".into();
        let pod = json!({
            "serviceAccountName": "shop",
            "containers": [{ "name": "proxy", "args": ["--upstream"] }, manager],
            "volumes": [{ "name": "config", "configMap": { "name": "own" } }],
        });
        let own = json!({ "name": "own" });
        let objects = [
            json!({ "kind": "Deployment", "spec": { "template": { "spec": pod } } }),
            json!({ "kind": "ConfigMap", "metadata": own, "data": { "a": "leaderElect: true" } }),
            json!({ "kind": "Secret", "metadata": own, "data": { "KEY": "YQ==" } }),
        ];
        Container::of(
            &objects,
            &Account { namespace: "system".into(), name: "shop".into() },
            "kab01",
        )
    }

    #[test]
    fn arguments_and_variables_fit_a_process() {
        let namespace = json!({ "fieldRef": { "fieldPath": "metadata.namespace" } });
        let found = container(json!({
            "command": ["/manager", "--in=$(OWN)"],
            "args": ["--leader-elect", "--metrics-bind-address=:8443"],
            "envFrom": [{ "secretRef": { "name": "own" } }],
            "env": [
                { "name": "OWN", "valueFrom": namespace },
                { "name": "WATCH_NAMESPACE", "valueFrom": namespace },
                { "name": "KUBECONFIG", "value": "/other" },
                { "name": "TOKEN", "valueFrom": { "secretKeyRef": { "name": "no", "key": "KEY" } } },
            ],
        }));
        assert_eq!(
            found.args,
            ["--in=system", "--leader-elect=false", "--metrics-bind-address=127.0.0.1:0"]
        );
        assert_eq!(
            json!(found.env),
            json!({ "KEY": "a", "OWN": "system", "WATCH_NAMESPACE": "kab01" })
        );
        assert_eq!(found.unresolved, ["TOKEN"]);
        assert!(found.elects_leader && !container(json!({})).elects_leader);
    }

    #[test]
    fn arguments_follow_a_mounted_file() {
        let mut found = container(json!({
            "args": ["--config=/config", "/configure"],
            "volumeMounts": [{ "name": "config", "mountPath": "/config", "subPath": "a" }],
        }));
        let folder = tempfile::tempdir().unwrap();
        found.write_files(folder.path()).unwrap();
        let file = found.args[0].strip_prefix("--config=").unwrap();
        assert_eq!(fs::read_to_string(file).unwrap(), "leaderElect: false");
        assert_eq!(found.args[1], "/configure");
    }

    #[test]
    fn the_only_workload_without_an_account_is_the_operator() {
        let namespace = json!({ "fieldRef": { "fieldPath": "metadata.namespace" } });
        let pod = json!({ "containers": [{ "env": [{ "name": "OWN", "valueFrom": namespace }] }] });
        let workload = json!({
            "kind": "Deployment", "metadata": { "namespace": "shop" }, "spec": { "template": { "spec": pod } },
        });
        let of = |count| {
            Container::of(
                &vec![workload.clone(); count],
                &Account { namespace: "a".into(), name: "b".into() },
                "",
            )
        };
        assert_eq!(
            (json!(of(1).env), of(1).own_namespace),
            (json!({ "OWN": "shop" }), vec!["OWN".to_owned()])
        );
        assert_eq!([0, 1, 2].map(|count| of(count).is_missing), [false, false, true]);
    }
}
