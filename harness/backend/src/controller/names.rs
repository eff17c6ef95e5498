//! Names and labels of an instance's objects, chosen so that instances never collide.

use kube::ResourceExt;
use serde_json::{Value, json};

use super::resource::K8sAsBackend;
pub use crate::entity::INSTANCE_LABEL;

/// The Deployment annotation with the address of its pods, in clusters without nodes.
pub const ADDRESS_ANNOTATION: &str = "kab.dev/address";

/// The value of the `app.kubernetes.io/managed-by` label.
pub const MANAGED_BY: &str = "kab-operator";

/// The label with the instance's namespace, which cluster-scoped objects do not otherwise have.
pub const NAMESPACE_LABEL: &str = "k8s-as-backend.example.com/namespace";

pub(crate) const COMPONENT_LABEL: &str = "app.kubernetes.io/component";

/// Selects all objects that the operator manages.
pub const MANAGED_SELECTOR: &str = "app.kubernetes.io/managed-by=kab-operator";

/// Maximum length of an instance name. Service names derive from it and are limited to 63.
const MAX_NAME_LEN: usize = 40;

/// Returns the name of an instance's account or quota. The instance that is named after its
/// namespace uses the plain `suffix`, as a system without an operator does, so that scenarios can
/// address both in the same way.
pub(crate) fn short_name(namespace: &str, instance: &str, suffix: &str) -> String {
    if instance == namespace { suffix.to_owned() } else { format!("{instance}-{suffix}") }
}

/// Derives object names and labels from an instance's namespace and name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Names {
    pub(super) namespace: String,
    pub(super) instance: String,
}

/// The instance name is not valid as part of a Service name.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "an instance cannot be named {0:?}: use at most {MAX_NAME_LEN} characters (a-z, 0-9 and -), \
     starting with a letter; create it again with another name"
)]
pub(super) struct InvalidName(String);

impl Names {
    /// Fails if the name of `backend` cannot be part of a Service name.
    pub(super) fn of(backend: &K8sAsBackend) -> Result<Self, InvalidName> {
        let instance = backend.name_any();
        let is_allowed = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
        let starts_with_letter = instance.starts_with(|c: char| c.is_ascii_lowercase());
        if !starts_with_letter || instance.len() > MAX_NAME_LEN || !instance.chars().all(is_allowed)
        {
            return Err(InvalidName(instance));
        }
        Ok(Self { namespace: backend.namespace().unwrap_or_default(), instance })
    }

    /// Returns the name of a namespaced object, such as `kab01-app`.
    pub(super) fn local(&self, suffix: &str) -> String {
        format!("{}-{suffix}", self.instance)
    }

    /// See [`short_name`].
    pub(super) fn short(&self, suffix: &str) -> String {
        short_name(&self.namespace, &self.instance, suffix)
    }

    /// Returns the name for cluster-scoped objects. It is unique, because namespaces contain no
    /// dots.
    pub(super) fn global(&self) -> String {
        format!("{}.{}.{}", self.namespace, self.instance, super::resource::GROUP)
    }

    /// Returns the in-cluster DNS name of a Service.
    pub(super) fn host(&self, suffix: &str) -> String {
        format!("{}.{}.svc", self.local(suffix), self.namespace)
    }

    /// Returns the instance's field manager for shared objects, so that it owns only its own
    /// fields.
    pub(super) fn manager(&self) -> String {
        format!("{MANAGED_BY}.{}.{}", self.namespace, self.instance)
    }

    /// Returns the labels of an object that this instance does not share.
    pub(super) fn labels(&self, component: &str) -> Value {
        let mut labels = self.selector(component);
        labels["app.kubernetes.io/name"] = json!("k8s-as-backend");
        labels["app.kubernetes.io/managed-by"] = json!(MANAGED_BY);
        labels[NAMESPACE_LABEL] = json!(self.namespace);
        labels
    }

    /// Returns the labels that select the pods of `component`.
    pub(super) fn selector(&self, component: &str) -> Value {
        let mut labels = json!({ COMPONENT_LABEL: component });
        labels[INSTANCE_LABEL] = json!(self.instance);
        labels
    }

    /// Returns a label selector for all objects that only this instance owns.
    pub(super) fn all(&self) -> String {
        format!(
            "{MANAGED_SELECTOR},{INSTANCE_LABEL}={},{NAMESPACE_LABEL}={}",
            self.instance, self.namespace
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::controller::resource::BackendSpec;

    fn named(name: &str) -> Result<Names, InvalidName> {
        let spec: BackendSpec = serde_json::from_value(json!({ "productVersion": "1" })).unwrap();
        let mut backend = K8sAsBackend::new(name, spec);
        backend.metadata.namespace = Some("shop".into());
        Names::of(&backend)
    }

    #[test]
    fn names_identify_the_instance() {
        let names = named("kab01").unwrap();
        assert_eq!(names.local("app"), "kab01-app");
        assert_eq!(names.short("gateway"), "kab01-gateway");
        assert_eq!(named("shop").unwrap().short("gateway"), "gateway");
        assert_eq!(names.global(), "shop.kab01.k8s-as-backend.example.com");
        assert_eq!(names.host("webhook"), "kab01-webhook.shop.svc");
    }

    #[test]
    fn invalid_service_names_are_rejected() {
        for bad in ["1st", "a.b", "", &"x".repeat(41)] {
            assert!(named(bad).is_err(), "{bad}");
        }
        assert!(named(&"x".repeat(40)).is_ok());
    }
}
