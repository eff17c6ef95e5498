//! The `Todo` custom resource, which is the business entity of the systems under test, and the
//! mapping from its business code to a valid object name.

use std::borrow::Cow;
use std::collections::BTreeMap;

use kab_evidence::id::{OP_ANNOTATION, OpId};
use kube::api::ObjectMeta;
use kube::core::NamespaceResourceScope;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

/// API group of the CRD.
pub const GROUP: &str = "k8sasbackend.com";
pub const VERSION: &str = "v1";
pub const KIND: &str = "Todo";
pub const PLURAL: &str = "todos";
pub const API_VERSION: &str = "k8sasbackend.com/v1";
pub const CRD_NAME: &str = "todos.k8sasbackend.com";

/// Label on all namespaced objects of one deployed instance.
pub const INSTANCE_LABEL: &str = "app.kubernetes.io/instance";

/// A Todo as the API server stores it. [`name_of`] derives its name from its business code.
///
/// The naive system's CRD has no schema, so `spec` can be anything or missing. Decoding must accept
/// that, or one bad object would stop every reader of the collection.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Todo {
    /// Constant: serialized, but never parsed.
    #[serde(skip_deserializing, default = "api_version")]
    api_version: &'static str,
    #[serde(skip_deserializing, default = "kind")]
    kind: &'static str,
    #[serde(default)]
    pub metadata: ObjectMeta,
    /// `message` and `when` in a well-formed Todo.
    #[serde(default)]
    pub spec: serde_json::Value,
    /// Notifications and dead letters, if the CRD has a status.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub status: Option<serde_json::Value>,
}

const fn api_version() -> &'static str {
    API_VERSION
}

const fn kind() -> &'static str {
    KIND
}

impl Default for Todo {
    fn default() -> Self {
        Self {
            api_version: API_VERSION,
            kind: KIND,
            metadata: ObjectMeta::default(),
            spec: serde_json::Value::Null,
            status: None,
        }
    }
}

impl Todo {
    /// Returns the operation that wrote this version, if the writer annotated it.
    pub fn op(&self) -> Option<OpId> {
        self.metadata.annotations.as_ref()?.get(OP_ANNOTATION)?.parse().ok()
    }

    /// Returns the name, or `""` if unset.
    pub fn name(&self) -> &str {
        self.metadata.name.as_deref().unwrap_or_default()
    }

    /// Returns the business code, by which clients identify the Todo.
    pub fn code(&self) -> &str {
        code_of(self.name(), self.spec.get("code").and_then(serde_json::Value::as_str))
    }

    /// Returns the UID, or `""` if unset.
    pub fn uid(&self) -> &str {
        self.metadata.uid.as_deref().unwrap_or_default()
    }

    /// Returns the resourceVersion, or `""` if unset.
    pub fn revision(&self) -> &str {
        self.metadata.resource_version.as_deref().unwrap_or_default()
    }
}

impl kube::Resource for Todo {
    type DynamicType = ();
    type Scope = NamespaceResourceScope;

    fn kind((): &()) -> Cow<'_, str> {
        KIND.into()
    }

    fn group((): &()) -> Cow<'_, str> {
        GROUP.into()
    }

    fn version((): &()) -> Cow<'_, str> {
        VERSION.into()
    }

    fn plural((): &()) -> Cow<'_, str> {
        PLURAL.into()
    }

    fn meta(&self) -> &ObjectMeta {
        &self.metadata
    }

    fn meta_mut(&mut self) -> &mut ObjectMeta {
        &mut self.metadata
    }
}

/// Longest object name that the API server accepts.
const MAX_NAME_BYTES: usize = 253;

/// Prefix of the names that are a hash of the code.
const HASH_PREFIX: &str = "x-";

/// Hex digits in a hashed name: 160 bits.
const HASH_DIGITS: usize = 40;

/// Returns the object name for a business code: the code itself if it is a valid name, else its
/// hash. Different codes get different names, so the API server enforces that codes are unique.
pub fn name_of(code: &str) -> Cow<'_, str> {
    if is_name(code) && !code.starts_with(HASH_PREFIX) {
        return Cow::Borrowed(code);
    }
    let mut name = String::with_capacity(HASH_PREFIX.len() + HASH_DIGITS);
    name.push_str(HASH_PREFIX);
    for byte in &Sha256::digest(code.as_bytes())[..HASH_DIGITS / 2] {
        for nibble in [byte >> 4, byte & 15] {
            name.push(char::from_digit(nibble.into(), 16).unwrap_or_default());
        }
    }
    Cow::Owned(name)
}

/// Returns the business code of an object. `spec.code` is only set if it differs from the name.
pub fn code_of<'a>(name: &'a str, spec_code: Option<&'a str>) -> &'a str {
    spec_code.unwrap_or(name)
}

/// Returns true if `text` is a valid object name: a DNS subdomain (RFC 1123).
pub fn is_name(text: &str) -> bool {
    let allowed = |b: u8| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'-';
    let label = |label: &str| {
        !label.is_empty()
            && label.bytes().all(allowed)
            && !label.starts_with('-')
            && !label.ends_with('-')
    };
    text.len() <= MAX_NAME_BYTES && text.split('.').all(label)
}

/// The part of a Todo that [`op_of`] decodes.
#[derive(Debug, Default, Deserialize)]
struct Annotated {
    #[serde(default)]
    metadata: Annotations,
}

#[derive(Debug, Default, Deserialize)]
struct Annotations {
    #[serde(default)]
    annotations: Option<BTreeMap<String, String>>,
}

/// Returns the operation that wrote the Todo in `json`, without decoding the other fields. Returns
/// `None` if the annotation is missing or the JSON is invalid.
pub fn op_of(json: &str) -> Option<OpId> {
    let entity: Annotated = serde_json::from_str(json).ok()?;
    entity.metadata.annotations?.get(OP_ANNOTATION)?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn any_spec_decodes() {
        for spec in [json!(null), json!(5), json!("x"), json!({ "when": [] })] {
            let todo: Todo =
                serde_json::from_value(json!({ "metadata": { "name": "a" }, "spec": spec }))
                    .unwrap();
            assert_eq!((todo.name(), &todo.spec), ("a", &spec));
        }
        assert!(serde_json::from_value::<Todo>(json!({ "metadata": {} })).is_ok());
    }

    #[test]
    fn the_operation_is_in_an_annotation() {
        let op = OpId::new(7, 9);
        let entity = json!({
            "metadata": { "annotations": { OP_ANNOTATION: op.to_string() } }, "spec": 1
        });
        assert_eq!(op_of(&entity.to_string()), Some(op));
        assert_eq!(serde_json::from_value::<Todo>(entity).unwrap().op(), Some(op));
        for none in ["", "null", "{}", r#"{"metadata":{"annotations":null}}"#] {
            assert_eq!(op_of(none), None, "{none}");
        }
    }

    #[test]
    fn only_invalid_names_are_hashed() {
        for code in ["a", "milk-2", "a.b-c.9", &"x".repeat(253)] {
            assert_eq!(name_of(code), code);
        }
        let others = ["", "Milk", "a b", "-a", "a-", "a..b", "a.", "ä", "x-a", &"x".repeat(254)];
        for code in others {
            let name = name_of(code).into_owned();
            assert!(name.starts_with("x-") && name.len() == 42 && is_name(&name), "{code}: {name}");
            assert_eq!(code_of(&name, Some(code)), code);
        }
        // `printf Milk | sha256sum`
        assert_eq!(name_of("Milk"), "x-8189b8409b18b1ef215ec2f2d8da515cdc7cc21a");
    }

    proptest::proptest! {
        #[test]
        fn names_are_valid_and_unique(one in ".{0,300}", other in "[a-cx.A-]{0,6}") {
            for code in [&one, &other] {
                proptest::prop_assert!(is_name(&name_of(code)));
            }
            proptest::prop_assert_eq!(name_of(&one) == name_of(&other), one == other);
        }

        /// A client cannot occupy the name of another code by using that name as its code.
        #[test]
        fn a_hashed_name_used_as_code_is_hashed_again(code in "[A-Z]{1,9}") {
            let name = name_of(&code).into_owned();
            proptest::prop_assert_ne!(name_of(&name).into_owned(), name);
        }
    }
}
