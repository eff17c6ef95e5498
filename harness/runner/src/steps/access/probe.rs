//! A probe: one HTTP request of the `access` step, with the permissions that it requires.
//!
//! A fixture is an object that kab creates for the probes to address.

use kab_scenario::model::AccessRequest;
use serde_json::{Value, json};

/// The name of the fixture objects, which exist in every tested namespace.
pub const FIXTURE_NAME: &str = "kab-canary";

/// Labels a probe of an object in `resourceNames`.
pub const NAMED: &str = "that a role names";

/// The header that names whom a request impersonates.
pub const IMPERSONATE: &str = "impersonate-user";

/// Replaces the namespace for cluster-scoped resources, and for requests across all namespaces.
pub const CLUSTER: &str = "cluster";

/// The path of SelfSubjectReviews, which every user may create.
pub const WHO_AM_I: &str = "/apis/authentication.k8s.io/v1/selfsubjectreviews";

/// The resource attributes of a SubjectAccessReview. An empty string means unset.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Attributes {
    pub verb: String,
    pub group: String,
    pub resource: String,
    pub subresource: String,
    pub namespace: String,
    pub name: String,
}

/// A request that tests one kind of access.
#[derive(Debug, Clone)]
pub struct Probe {
    /// The access under test. `who` is set when the probe is sent.
    pub access: AccessRequest,
    /// Describes this variant of the request, such as "as a dry run".
    pub how: &'static str,
    pub method: &'static str,
    pub path: String,
    pub headers: Vec<(&'static str, String)>,
    pub body: Option<Value>,
    /// The authorizer must allow all of these.
    pub requires: Vec<Attributes>,
}

impl Probe {
    /// Returns the user that the probe impersonates, if any.
    pub fn impersonated(&self) -> Option<&str> {
        let user = self.headers.iter().find(|(name, _)| *name == IMPERSONATE);
        user.map(|(_, user)| user.as_str())
    }

    /// Adds a header.
    pub fn with(mut self, header: &'static str, value: impl Into<String>) -> Self {
        self.headers.push((header, value.into()));
        self
    }

    pub fn with_body(mut self, body: Value) -> Self {
        self.body = Some(body);
        self
    }

    pub fn also_requires(mut self, attributes: Attributes) -> Self {
        self.requires.push(attributes);
        self
    }
}

/// The body of [`WHO_AM_I`].
pub fn who_am_i() -> Value {
    json!({ "apiVersion": "authentication.k8s.io/v1", "kind": "SelfSubjectReview" })
}
