//! `copy`: fills the cluster with numbered copies of one object.
//!
//! The copies are written directly into etcd, which takes a fraction of a millisecond each; the API
//! server takes milliseconds. Scenarios measure the full database, not how it was filled. If etcd
//! is not accessible, the copies go through the API server.

mod through_api;

use std::time::Duration;

use kab_backend::deploy::labelled;
use kab_cluster::client::connect;
use kab_evidence::clock::Mono;
use kab_evidence::results::CopyResults;
use kab_lab::etcd::Etcd;
use kab_lab::local::{ClientError, LabError};
use kab_scenario::model::{Copies, fill_placeholders};
use kube::Client;
use serde_json::{Value, json};

use super::{StepError, nanoseconds};
use crate::api::{HttpRequest, send};
use crate::cluster::Cluster;
use crate::recorder::CellRecorder;
use crate::sync::locked;
use crate::system::System;
use crate::workload::Workload;

/// How long the API server may take to load the copies from etcd. A conversion webhook converts
/// only a few hundred objects per second.
const TIMEOUT: Duration = Duration::from_secs(600);

const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// An object cannot be copied.
#[derive(Debug, thiserror::Error)]
pub enum CopyError {
    #[error(
        "cannot copy {path}: the API server has no such object ({message}); create it in an earlier \
         step"
    )]
    NotFound { path: String, message: String },
    #[error("cannot copy {path}: etcd has no such key; tried {}", .keys.join(", "))]
    NotInEtcd { path: String, keys: Vec<String> },
    #[error(
        "cannot copy {name}: the {digits} digits at the end of its name are too few for copy \
             {last}"
    )]
    TooFewDigits { name: String, digits: usize, last: u32 },
    #[error(
        "a copy of {path} exists already; set `from` to a number after those of the earlier copies"
    )]
    Exists { path: String },
    #[error("cannot create copy {name}: {why}")]
    Rejected { name: String, why: String },
    #[error("timed out after {} s waiting until the API server shows the copy {path}", TIMEOUT.as_secs())]
    NotVisible { path: String },
}

pub async fn run(
    step: &Copies,
    cluster: &Cluster<'_>,
    system: &System,
    workload: &Workload,
    recorder: &CellRecorder<'_>,
) -> Result<CopyResults, StepError> {
    let namespace = system.namespace().await;
    let path = fill_placeholders(&step.of, |word| workload.placeholder(word, &namespace));
    let client = connect(cluster.admin()?).await?;
    let (message, object) = get(&path, &client).await?;
    let text = |pointer: &str| object.pointer(pointer).and_then(Value::as_str);
    let (Some(name), Some(uid)) = (text("/metadata/name"), text("/metadata/uid")) else {
        return Err(CopyError::NotFound { path, message }.into());
    };
    let (names, last) = (NamePattern::of(name), step.from.saturating_add(step.count - 1));
    let began = Mono::now();
    // The clean-up finds copies by a label, which the original does not have.
    // With two etcds, only the API server knows which of them has the original's kind.
    let is_direct = !cluster.outlives_run() && cluster.aggregated.is_none();
    let bytes = match cluster.etcd().filter(|_| is_direct) {
        Some(etcd) => {
            let original = Original::read(&path, etcd).await?;
            names.check(last, &original.value)?;
            let mut bytes = 0;
            let copies = (step.from..=last).map(|number| original.copy(&names, uid, number));
            let counted = copies.inspect(|(_, value)| bytes += value.len());
            let explained = |error| match error {
                ClientError::Response { status, .. } if status == 409 => {
                    StepError::from(CopyError::Exists { path: path.clone() })
                }
                error => LabError::from(error).into(),
            };
            if text("/kind") == Some("CustomResourceDefinition") {
                // The copies of one transaction share a revision. If the API server's own watch of
                // CRDs ends among them, it resumes after that revision, and never serves the
                // others.
                for copy in counted {
                    etcd.store_values(std::iter::once(copy)).await.map_err(explained)?;
                }
            } else {
                etcd.store_values(counted).await.map_err(explained)?;
            }
            bytes
        }
        None => {
            let outlives_run = cluster.outlives_run();
            let object = if outlives_run { labelled(&object) } else { object.clone() };
            through_api::create(&path, object, &names, step.from..=last, &client).await?
        }
    };
    await_visible(names.renamed(&path, last), cluster, &client).await?;
    *locked(&workload.copies) = Some(step.from..=last);
    let took = Mono::now().since(began);
    recorder.notice(&format!(
        "{} {}, {} kB, in {:.1} s",
        step.count,
        if step.count == 1 { "copy" } else { "copies" },
        bytes / 1000,
        took.as_secs_f64()
    ));
    Ok(CopyResults {
        copied: step.count,
        bytes,
        shape: Some(json!(kab_verdict::cost::Shape::of(&object))),
        took: nanoseconds(took),
    })
}

/// The prefix of built-in objects in etcd. They are protobuf, with length-prefixed strings; custom
/// resources are JSON.
const PROTOBUF: &[u8] = b"k8s\0";

/// The numbered end of a name, which is replaced throughout each copy: all of `plain-000`, but only
/// the group of the CRD `things.g000.example.com`. `text` consists of `stem`, digits and `rest`.
struct NamePattern<'a> {
    text: &'a str,
    stem: &'a str,
    digits: usize,
    rest: &'a str,
}

impl<'a> NamePattern<'a> {
    fn of(name: &'a str) -> Self {
        let is_numbered = |text: &str| text.ends_with(|last: char| last.is_ascii_digit());
        let first = |text: &'a str| text.split('.').next().unwrap_or(text);
        let mut groups = name.match_indices('.').map(|(dot, _)| &name[dot + 1..]);
        let group = groups.rfind(|group| is_numbered(first(group)));
        let (text, numbered) = match group.filter(|_| !is_numbered(name)) {
            Some(group) => (group, first(group)),
            None => (name, name),
        };
        let stem = numbered.trim_end_matches(|c: char| c.is_ascii_digit());
        let digits = numbered.len() - stem.len();
        Self { text, stem, digits, rest: &text[numbered.len()..] }
    }

    /// Checks that the number `last` fits into the name in the stored `value`.
    fn check(&self, last: u32, value: &[u8]) -> Result<(), CopyError> {
        // A longer name would invalidate protobuf's length prefixes.
        if last.to_string().len() > self.digits && value.starts_with(PROTOBUF) {
            let (name, digits) = (self.text.to_owned(), self.digits);
            return Err(CopyError::TooFewDigits { name, digits, last });
        }
        Ok(())
    }

    /// Returns `text` for copy `number`, padded to at least the original's digits.
    fn number(&self, number: u32) -> String {
        let Self { stem, digits, rest, .. } = self;
        format!("{stem}{number:0digits$}{rest}")
    }

    /// Returns the path or key `place` of the original, renamed for copy `number`.
    fn renamed(&self, place: &str, number: u32) -> String {
        format!("{}{}", place.strip_suffix(self.text).unwrap_or(place), self.number(number))
    }

    /// `object` with the name of copy `number`.
    fn replaced(&self, object: &[u8], number: u32) -> Vec<u8> {
        replaced(object, self.text.as_bytes(), self.number(number).as_bytes())
    }
}

/// An object as it is in etcd.
pub(super) struct Original {
    pub key: String,
    pub value: Vec<u8>,
}

impl Original {
    /// Reads from etcd the object that has the API path `path`.
    pub async fn read(path: &str, etcd: &Etcd) -> Result<Self, StepError> {
        let keys = keys(path);
        for key in &keys {
            if let Some(value) = etcd.stored_value(key).await.map_err(LabError::from)? {
                return Ok(Self { key: key.clone(), value });
            }
        }
        Err(CopyError::NotInEtcd { path: path.to_owned(), keys }.into())
    }

    /// Key and value of copy `number` of the object with this `uid`.
    fn copy(&self, names: &NamePattern<'_>, uid: &str, number: u32) -> (String, Vec<u8>) {
        let (value, new) = (names.replaced(&self.value, number), numbered_uid(uid, number.into()));
        (names.renamed(&self.key, number), replaced(&value, uid.as_bytes(), new.as_bytes()))
    }
}

/// `uid` with `number` as its last eight digits.
pub(super) fn numbered_uid(uid: &str, number: u64) -> String {
    format!("{}{number:08x}", &uid[..uid.len().saturating_sub(8)])
}

/// Returns the possible etcd keys of the object at `path`. Those of custom resources include the
/// API group.
fn keys(path: &str) -> Vec<String> {
    let parts: Vec<&str> = path.trim_start_matches('/').split('/').collect();
    let (group, rest) = match parts.as_slice() {
        ["api", _, rest @ ..] => (None, rest),
        ["apis", group, _, rest @ ..] => (Some(*group), rest),
        _ => return Vec::new(),
    };
    let below = match rest {
        ["namespaces", namespace, plural, name] => format!("{plural}/{namespace}/{name}"),
        rest => rest.join("/"),
    };
    let of_group = group.map(|group| format!("/registry/{group}/{below}"));
    of_group.into_iter().chain([format!("/registry/{below}")]).collect()
}

/// Replaces every occurrence of `old`.
pub(super) fn replaced(bytes: &[u8], old: &[u8], new: &[u8]) -> Vec<u8> {
    let mut out = Vec::with_capacity(bytes.len());
    let mut rest = bytes;
    while let Some(at) = memchr::memmem::find(rest, old) {
        out.extend_from_slice(&rest[..at]);
        out.extend_from_slice(new);
        rest = &rest[at + old.len()..];
    }
    out.extend_from_slice(rest);
    out
}

/// Returns an excerpt of the response, and the object; `Null` unless the status is 200.
async fn get(path: &str, client: &Client) -> Result<(String, Value), StepError> {
    let request = HttpRequest::new("GET", path);
    let response = send(client, &request, TIMEOUT).await?;
    let object = match response.status {
        Some(200) => serde_json::from_slice(&response.body).unwrap_or_default(),
        _ => Value::Null,
    };
    Ok((response.excerpt, object))
}

/// Waits until the watch cache has the last copy, at `path`. It then has all earlier ones too.
pub(super) async fn await_visible(
    path: String,
    cluster: &Cluster<'_>,
    client: &Client,
) -> Result<(), StepError> {
    let cached = format!("{path}?resourceVersion=0");
    let began = Mono::now();
    let seen = async {
        // A cache that does not fit into the memory limit never has it.
        while !cluster.outages.any_since(began) && get(&cached, client).await?.1.is_null() {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        Ok::<_, StepError>(())
    };
    let timeout = tokio::time::timeout(TIMEOUT, seen).await;
    timeout.unwrap_or_else(|_| Err(CopyError::NotVisible { path }.into()))
}

#[cfg(test)]
mod tests {
    use super::*;

    const UID: &str = "11111111-2222-3333-4444-555555555555";

    fn original(name: &str) -> Original {
        let group = name.split_once('.').map_or("", |(_, group)| group);
        let value = json!({ "metadata": { "name": name, "uid": UID }, "group": group });
        let key = format!("/registry/g/todos/ns/{name}");
        Original { key, value: value.to_string().into_bytes() }
    }

    #[test]
    fn a_copy_is_the_original_but_for_its_name_and_uid() {
        for (name, copied) in [
            ("plain-000", "plain-012"),
            ("plain.0", "plain.12"),
            ("plain-a", "plain-a12"),
            ("a.crt", "a.crt12"),
            // A CRD's name contains its group.
            ("things.g000.example.com", "things.g012.example.com"),
        ] {
            let (key, value) = original(name).copy(&NamePattern::of(name), UID, 12);
            assert_eq!(key, format!("/registry/g/todos/ns/{copied}"));
            let value: Value = serde_json::from_slice(&value).unwrap();
            assert_eq!(value["metadata"]["name"], copied);
            assert_eq!(value["metadata"]["uid"], "11111111-2222-3333-4444-55550000000c");
        }
        let name = "things.g000.example.com";
        let (_, value) = original(name).copy(&NamePattern::of(name), UID, 12);
        let value: Value = serde_json::from_slice(&value).unwrap();
        assert_eq!(value["group"], "g012.example.com");
    }

    #[test]
    fn only_in_json_a_name_may_grow() {
        let names = NamePattern::of("plain-0");
        assert!(names.check(10, b"{}").is_ok() && names.check(9, PROTOBUF).is_ok());
        assert!(names.check(10, PROTOBUF).is_err());
    }

    #[test]
    fn custom_resources_are_looked_for_in_their_group_first() {
        assert_eq!(
            keys("/apis/a.b/v1/namespaces/ns/todos/x-1"),
            ["/registry/a.b/todos/ns/x-1", "/registry/todos/ns/x-1"]
        );
        assert_eq!(keys("/api/v1/namespaces/ns/configmaps/x-1"), ["/registry/configmaps/ns/x-1"]);
        assert_eq!(keys("/api/v1/nodes/x-1"), ["/registry/nodes/x-1"]);
    }
}
