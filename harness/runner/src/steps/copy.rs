//! `copy`: many of what is there once, written into etcd past the apiserver, or created through it where there
//! is no etcd to write to.
//!
//! The API server needs milliseconds for each object, etcd a fraction of one. What is measured is a full
//! store, not how it was filled.

mod created;

use std::time::Duration;

use kab_backend::client::connect;
use kab_backend::deploy::labelled;
use kab_evidence::clock::Mono;
use kab_lab::local::{LabError, Local};
use kab_scenario::model::{Copies, filled};
use kube::Client;
use serde_json::{Value, json};

use super::{StepError, nanoseconds, request, results};
use crate::ask::{Question, ask};
use crate::cell::{Cell, locked};
use crate::plane::ControlPlane;
use crate::recorder::StepResults;

/// How long the API server may take to notice what is in etcd. A conversion webhook converts a few hundred
/// objects per second.
const TIMEOUT: Duration = Duration::from_secs(600);

/// How often it is asked.
const PAUSE: Duration = Duration::from_millis(50);

/// An object cannot be copied.
#[derive(Debug, thiserror::Error)]
pub enum CopyError {
    /// There is none.
    #[error(
        "cannot copy {path}: the API server has no such object ({said}); create it in an earlier \
         step"
    )]
    Nothing {
        /// Where it was looked for.
        path: String,
        /// What the apiserver said.
        said: String,
    },
    /// It is not where apiservers keep such things.
    #[error("cannot copy {path}: etcd has no such key; tried {}", .keys.join(", "))]
    Hidden {
        /// The object.
        path: String,
        /// Where it was looked for.
        keys: Vec<String>,
    },
    /// Its name has no room for the numbers.
    #[error(
        "cannot copy {name}: the {digits} digits at the end of its name are too few for copy \
             {last}"
    )]
    Narrow {
        /// The object's name.
        name: String,
        /// How many digits it ends with.
        digits: usize,
        /// The last copy's number.
        last: u32,
    },
    /// The API server does not create it.
    #[error("cannot create copy {name}: {why}")]
    Refused {
        /// Its name, or the end of it.
        name: String,
        /// What the API server said.
        why: String,
    },
    /// The apiserver does not take note.
    #[error("timed out after {} s waiting until the API server shows the copy {path}", TIMEOUT.as_secs())]
    Unseen {
        /// The last copy.
        path: String,
    },
}

pub async fn run(step: &Copies, cell: &Cell<'_>) -> Result<StepResults, StepError> {
    let namespace = cell.system().await.namespace().to_owned();
    let path = filled(&step.of, |word| request::meaning(word, &namespace, cell));
    let client = connect(cell.admin()?).await?;
    let (said, object) = get(&path, &client).await?;
    let text = |pointer: &str| object.pointer(pointer).and_then(Value::as_str);
    let (Some(name), Some(uid)) = (text("/metadata/name"), text("/metadata/uid")) else {
        return Err(CopyError::Nothing { path, said }.into());
    };
    let (names, last) = (Names::of(name), step.from.saturating_add(step.count - 1));
    let began = Mono::now();
    let bytes = match cell.local().filter(|local| local.has_etcd()) {
        Some(local) => {
            let original = Original::read(&path, local).await?;
            names.check(last, &original.value)?;
            let mut bytes = 0;
            let copies = (step.from..=last).map(|number| original.copy(&names, uid, number));
            let counted = copies.inspect(|(_, value)| bytes += value.len());
            if text("/kind") == Some("CustomResourceDefinition") {
                // The copies of one transaction share a revision. If the API server's own watch of CRDs
                // ends among them, it resumes after that revision, and never serves the others.
                for copy in counted {
                    local.store_values(std::iter::once(copy)).await.map_err(LabError::from)?;
                }
            } else {
                local.store_values(counted).await.map_err(LabError::from)?;
            }
            bytes
        }
        None => {
            let lives_on = cell.plane.as_ref().is_some_and(ControlPlane::lives_on);
            let object = if lives_on { labelled(&object) } else { object.clone() };
            created::all(&path, object, &names, step.from..=last, &client).await?
        }
    };
    await_seen(names.renamed(&path, last), &client).await?;
    *locked(&cell.copies) = Some(step.from..=last);
    let took = Mono::now().since(began);
    cell.say(&format!(
        "{} copies, {} kB, in {:.1} s",
        step.count,
        bytes / 1000,
        took.as_secs_f64()
    ));
    Ok(results([
        ("copied", json!(step.count)),
        ("bytes", json!(bytes)),
        ("shape", json!(kab_verdict::cost::Shape::of(&object))),
        ("took", json!(nanoseconds(took))),
    ]))
}

/// How built-in objects begin in etcd: protobuf, which says how long each text
/// is. Custom resources are JSON.
const PROTOBUF: &[u8] = b"k8s\0";

/// The end of a name, which differs between copies, wherever it is in the object: all of `plain-000`, but only the
/// group of the CRD `things.g000.example.com`.
struct Names<'a> {
    text: &'a str,
    stem: &'a str,
    digits: usize,
    rest: &'a str,
}

impl<'a> Names<'a> {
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

    /// Whether copy `last` of `value` can have its number.
    fn check(&self, last: u32, value: &[u8]) -> Result<(), CopyError> {
        // The length that the value gives for the name must stay true.
        if last.to_string().len() > self.digits && value.starts_with(PROTOBUF) {
            let (name, digits) = (self.text.to_owned(), self.digits);
            return Err(CopyError::Narrow { name, digits, last });
        }
        Ok(())
    }

    /// What copy `number` has instead: with as many digits, or more.
    fn number(&self, number: u32) -> String {
        let Self { stem, digits, rest, .. } = self;
        format!("{stem}{number:0digits$}{rest}")
    }

    /// `place`, which ends with the name of the original, for copy `number`.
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
    pub async fn read(path: &str, local: &Local) -> Result<Self, StepError> {
        let keys = keys(path);
        for key in &keys {
            if let Some(value) = local.stored_value(key).await.map_err(LabError::from)? {
                return Ok(Self { key: key.clone(), value });
            }
        }
        Err(CopyError::Hidden { path: path.to_owned(), keys }.into())
    }

    /// Key and value of copy `number` of the object with this `uid`.
    fn copy(&self, names: &Names<'_>, uid: &str, number: u32) -> (String, Vec<u8>) {
        let (value, new) = (names.replaced(&self.value, number), numbered_uid(uid, number.into()));
        (names.renamed(&self.key, number), replaced(&value, uid.as_bytes(), new.as_bytes()))
    }
}

/// `uid` with `number` as its last eight digits.
pub(super) fn numbered_uid(uid: &str, number: u64) -> String {
    format!("{}{number:08x}", &uid[..uid.len().saturating_sub(8)])
}

/// Where apiservers keep what they show at `path`: custom resources by group,
/// built-in ones without.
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

/// `bytes` with `new` wherever `old` was.
fn replaced(bytes: &[u8], old: &[u8], new: &[u8]) -> Vec<u8> {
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

/// What the apiserver says, in short and as JSON.
async fn get(path: &str, client: &Client) -> Result<(String, Value), StepError> {
    let question =
        Question { method: "GET".into(), path: path.to_owned(), headers: vec![], body: vec![] };
    let answer = ask(client, &question, TIMEOUT).await?;
    let object = match answer.status {
        Some(200) => serde_json::from_slice(&answer.body).unwrap_or_default(),
        _ => Value::Null,
    };
    Ok((answer.excerpt, object))
}

/// Waits until the apiserver's cache has the last copy, at `path`: it takes in
/// what is in the database in its order.
pub(super) async fn await_seen(path: String, client: &Client) -> Result<(), StepError> {
    let cached = format!("{path}?resourceVersion=0");
    let seen = async {
        while get(&cached, client).await?.1.is_null() {
            tokio::time::sleep(PAUSE).await;
        }
        Ok::<_, StepError>(())
    };
    let timeout = tokio::time::timeout(TIMEOUT, seen).await;
    timeout.unwrap_or_else(|_| Err(CopyError::Unseen { path }.into()))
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
            let (key, value) = original(name).copy(&Names::of(name), UID, 12);
            assert_eq!(key, format!("/registry/g/todos/ns/{copied}"));
            let value: Value = serde_json::from_slice(&value).unwrap();
            assert_eq!(value["metadata"]["name"], copied);
            assert_eq!(value["metadata"]["uid"], "11111111-2222-3333-4444-55550000000c");
        }
        let name = "things.g000.example.com";
        let (_, value) = original(name).copy(&Names::of(name), UID, 12);
        let value: Value = serde_json::from_slice(&value).unwrap();
        assert_eq!(value["group"], "g012.example.com");
    }

    #[test]
    fn only_in_json_a_name_may_grow() {
        let names = Names::of("plain-0");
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
