//! Provides the certificates for the webhooks and metrics of the operator under test.
//!
//! In a pod, the operator reads them from mounted Secrets. For a process, kab mirrors each Secret
//! to files, and keeps them up to date, because an operator may rotate its certificates.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt;
use std::path::{Component, Path, PathBuf};
use std::{env, fs, io, process};

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use futures::StreamExt;
use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::Secret;
use kab_lab::certificate::{self, Certificate};
use kube::Client;
use kube::api::Api;
use kube::runtime::watcher::{self, Event, watcher};
use serde_json::{Value, json};
use tokio::task::JoinHandle;

use super::NAME;
use super::manifests::list;
use super::webhooks::Webhooks;

/// Kubebuilder's default Secret, and controller-runtime's default path in the temporary folder.
const DEFAULT_SECRET: &str = "webhook-server-cert";
const DEFAULT_FOLDER: &str = "k8s-webhook-server/serving-certs";

/// A file with kab's process id, which marks the folder as kab's.
const OWNER_FILE: &str = ".made-by-kab";

/// The certificates could not be created or written.
#[derive(Debug, thiserror::Error)]
#[error(
    "cannot write the certificates of the operator's webhooks to {}: {why}; stop other operators, and \
     remove the folder",
    folder.display()
)]
pub struct CertificatesError {
    folder: PathBuf,
    why: String,
}

/// The Secret with the certificates, and where the operator reads its files.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Mount {
    pub namespace: String,
    pub secret: String,
    pub folder: PathBuf,
}

impl Mount {
    /// Returns the certificates that the workloads in `objects` mount: Secrets that cert-manager would
    /// issue, or that are in the temporary folder. With `webhooks`, the first is theirs.
    pub fn all(objects: &[Value], namespace: &str, webhooks: &Webhooks) -> Vec<Self> {
        let mount = |secret: &str, folder| Self {
            namespace: namespace.to_owned(),
            secret: secret.to_owned(),
            folder,
        };
        let pods = objects.iter().filter_map(|object| object.pointer("/spec/template/spec"));
        let secrets = pods.flat_map(|pod| list(&pod["volumes"]).map(move |volume| (pod, volume)));
        let mounted = secrets.filter_map(|(pod, volume)| {
            let secret = volume["secret"]["secretName"].as_str()?;
            let mounts = list(&pod["containers"]).flat_map(|one| list(&one["volumeMounts"]));
            let mut mounts = mounts
                .filter(|mount| mount["name"] == volume["name"] && mount["subPath"].is_null());
            Some(mount(secret, mounts.next()?["mountPath"].as_str()?.into()))
        });
        let is_issued = |secret: &str| {
            objects
                .iter()
                .any(|one| one["kind"] == "Certificate" && one["spec"]["secretName"] == secret)
        };
        let mut found: Vec<_> =
            mounted.filter(|one| one.is_temporary() || is_issued(&one.secret)).collect();
        let can_serve = |one: &Self| one.is_temporary() && !one.secret.contains("metrics");
        if !webhooks.is_empty() && !found.iter().any(can_serve) {
            found.push(mount(DEFAULT_SECRET, default_folder()));
        }
        found.sort_by_key(|one| (!can_serve(one), !one.secret.contains("webhook")));
        found
    }

    /// Whether the folder is below the temporary folder, so that kab may write to it.
    pub fn is_temporary(&self) -> bool {
        let is_plain = |below: &Path| {
            below.file_name().is_some()
                && below.components().all(|part| part != Component::ParentDir)
        };
        self.folder.strip_prefix(env::temp_dir()).is_ok_and(is_plain)
    }

    fn failed(&self, why: &dyn Display) -> CertificatesError {
        CertificatesError { folder: self.folder.clone(), why: why.to_string() }
    }

    /// Stores `issued` in the Secret unless it has data. Adds the Secret if `objects` lack it.
    fn fill(&self, objects: &mut Vec<Value>, issued: &Certificate) {
        let is_it = |object: &&mut Value| {
            object["kind"] == "Secret" && object["metadata"]["name"] == self.secret.as_str()
        };
        let encoded = |text: &str| BASE64_STANDARD.encode(text);
        let data = json!({
            "ca.crt": encoded(&issued.authority),
            "tls.crt": encoded(&issued.certificate),
            "tls.key": encoded(&issued.key),
        });
        match objects.iter_mut().find(is_it) {
            Some(secret) if secret["data"].is_null() => secret["data"] = data,
            Some(_) => {}
            None => objects.push(json!({
                "apiVersion": "v1", "kind": "Secret", "data": data,
                "metadata": { "name": self.secret, "namespace": self.namespace },
            })),
        }
    }
}

/// Returns the folder from which controller-runtime reads webhook certificates by default.
pub fn default_folder() -> PathBuf {
    env::temp_dir().join(DEFAULT_FOLDER)
}

/// Adds a new certificate and its CA to `objects`, except where they already have one.
pub fn certify(
    mounts: &[Mount],
    webhooks: &Webhooks,
    objects: &mut Vec<Value>,
) -> Result<(), CertificatesError> {
    let Some(first) = mounts.first() else { return Ok(()) };
    let hosts = [webhooks.hosts(), vec!["localhost".to_owned()]].concat();
    let issued = certificate::for_hosts(NAME, hosts, None).map_err(|error| first.failed(&error))?;
    webhooks.trust(objects, &issued.authority);
    for mount in mounts {
        mount.fill(objects, &issued);
    }
    Ok(())
}

/// The files of a Secret. They are removed on drop.
#[derive(Debug)]
pub struct Certificates {
    folder: PathBuf,
    task: JoinHandle<()>,
}

impl Certificates {
    /// Writes the files of `mount`, and writes them again when the Secret changes.
    pub async fn mirror(mount: &Mount, client: Client) -> Result<Self, CertificatesError> {
        let folder = mount.folder.clone();
        let secrets: Api<Secret> = Api::namespaced(client, &mount.namespace);
        let first = secrets.get(&mount.secret).await.map_err(|error| mount.failed(&error))?;
        if !is_free(&folder) {
            return Err(mount.failed(&"another operator uses them"));
        }
        // No other user may read the key.
        let written = fs::create_dir_all(&folder)
            .and_then(|()| fs::set_permissions(&folder, Permissions::from_mode(0o700)))
            .and_then(|()| fs::write(folder.join(OWNER_FILE), process::id().to_string()))
            .and_then(|()| write(&folder, first.data));
        written.map_err(|error| mount.failed(&error))?;
        let changed = watcher::Config::default().fields(&format!("metadata.name={}", mount.secret));
        let into = folder.clone();
        let task = tokio::spawn(async move {
            let mut events = std::pin::pin!(watcher(secrets, changed));
            while let Some(event) = events.next().await {
                if let Ok(Event::InitApply(secret) | Event::Apply(secret)) = event
                    && let Err(error) = write(&into, secret.data)
                {
                    tracing::warn!("cannot write certificates to {}: {error}", into.display());
                }
            }
        });
        Ok(Self { folder, task })
    }
}

impl Drop for Certificates {
    fn drop(&mut self) {
        self.task.abort();
        let _ = fs::remove_dir_all(&self.folder);
        // Only if nothing else is in it.
        let _ = self.folder.parent().map(fs::remove_dir);
    }
}

/// Returns true if `folder` is empty, or belongs to this kab or to one that has exited.
fn is_free(folder: &Path) -> bool {
    match fs::read_to_string(folder.join(OWNER_FILE)) {
        Ok(pid) => pid == process::id().to_string() || !Path::new("/proc").join(pid).exists(),
        Err(_) => fs::read_dir(folder).map_or(true, |mut files| files.next().is_none()),
    }
}

/// Replaces each changed file atomically.
fn write(folder: &Path, files: Option<BTreeMap<String, ByteString>>) -> io::Result<()> {
    for (name, ByteString(content)) in files.unwrap_or_default() {
        let path = folder.join(&name);
        if fs::read(&path).is_ok_and(|there| there == content) {
            continue;
        }
        let new = folder.join(format!(".{name}.new"));
        fs::write(&new, content)?;
        fs::rename(new, path)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn deployment(secret: &str, folder: &Path) -> Value {
        json!({ "spec": { "template": { "spec": {
            "containers": [{ "volumeMounts": [
                { "name": "config", "mountPath": "/config" }, { "name": "cert", "mountPath": folder },
            ] }],
            "volumes": [
                { "name": "config", "configMap": {} },
                { "name": "cert", "secret": { "secretName": secret } },
            ],
        } } } })
    }

    #[test]
    fn files_are_where_the_workload_has_them() {
        let client =
            json!({ "clientConfig": { "service": { "namespace": "shop", "name": "hooks" } } });
        let webhooks = Webhooks::of(&[
            json!({ "kind": "MutatingWebhookConfiguration", "webhooks": [client] }),
        ]);
        let secrets = |objects: &[Value]| -> Vec<_> {
            Mount::all(objects, "shop", &webhooks).into_iter().map(|one| one.secret).collect()
        };
        let temporary = |name: &str| deployment(name, &env::temp_dir().join(name));
        assert_eq!(secrets(&[temporary("metrics"), temporary("shop")]), ["shop", "metrics"]);
        assert_eq!(secrets(&[temporary("metrics")]), [DEFAULT_SECRET, "metrics"]);
        assert_eq!(secrets(&[temporary("../etc"), temporary("")]), [DEFAULT_SECRET]);
        let issued = json!({ "kind": "Certificate", "spec": { "secretName": "shop" } });
        let outside = [deployment("shop", Path::new("/etc/shop")), issued];
        assert_eq!(secrets(&outside[..1]), [DEFAULT_SECRET]);
        assert_eq!(secrets(&outside), [DEFAULT_SECRET, "shop"]);
        assert!(Mount::all(&[], "shop", &Webhooks::default()).is_empty());
    }

    #[test]
    fn certificates_of_others_are_not_replaced() {
        let folder = tempfile::tempdir().unwrap();
        let mark = |pid: &str| fs::write(folder.path().join(OWNER_FILE), pid).unwrap();
        assert!(is_free(folder.path()) && is_free(&folder.path().join("missing")));
        fs::write(folder.path().join("tls.crt"), "theirs").unwrap();
        assert!(!is_free(folder.path()));
        // Process 1 always runs; no process has the other id.
        mark("1");
        assert!(!is_free(folder.path()));
        mark("4194305");
        assert!(is_free(folder.path()));
    }

    #[test]
    fn a_secret_with_certificates_stays_as_it_is() {
        let text = |name: &str| format!("{name} PEM");
        let (authority, certificate, key) = (text("ca"), text("cert"), text("key"));
        let issued = Certificate { authority, certificate, key };
        let mount = Mount {
            namespace: "shop".into(),
            secret: DEFAULT_SECRET.into(),
            folder: default_folder(),
        };
        let secret = |data: Value| json!({ "kind": "Secret", "metadata": { "name": DEFAULT_SECRET }, "data": data });
        let filled = |mut objects: Vec<Value>| {
            mount.fill(&mut objects, &issued);
            assert_eq!(objects.len(), 1);
            objects.remove(0)["data"]["tls.crt"].as_str().unwrap().to_owned()
        };
        assert_eq!(filled(vec![secret(json!({ "tls.crt": "theirs" }))]), "theirs");
        assert_eq!(filled(vec![secret(Value::Null)]), BASE64_STANDARD.encode("cert PEM"));
        assert_eq!(filled(Vec::new()), BASE64_STANDARD.encode("cert PEM"));
    }
}
