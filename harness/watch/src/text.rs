//! A `kube` resource type that keeps an object as raw JSON. It decodes only the metadata that
//! `kube`'s watcher needs, and builds no tree of values as `DynamicObject` does.

use std::borrow::Cow;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use kab_evidence::id::OpId;
use kube::Resource;
use kube::api::{ApiResource, DynamicObject};
use serde::de::Error;
use serde::{Deserialize, Deserializer};
use serde_json::value::RawValue;

use crate::raw::decode::{Metadata, Object};

/// An object of any kind: its JSON text, name, UID and resourceVersion.
#[derive(Debug, Clone)]
pub struct ObjectText {
    metadata: ObjectMeta,
    op: Option<OpId>,
    json: Box<RawValue>,
}

impl ObjectText {
    /// The operation that wrote it.
    pub fn op(&self) -> Option<OpId> {
        self.op
    }

    /// The whole object, in JSON.
    pub fn json(&self) -> &str {
        self.json.get()
    }
}

impl<'de> Deserialize<'de> for ObjectText {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        let json = Box::<RawValue>::deserialize(from)?;
        let object: Object<'_> = serde_json::from_str(json.get()).map_err(D::Error::custom)?;
        let Metadata { name, uid, resource_version, annotations, .. } = object.metadata;
        let metadata = ObjectMeta {
            name: Some(name.into_owned()),
            uid: Some(uid.into_owned()),
            resource_version: Some(resource_version.into_owned()),
            ..ObjectMeta::default()
        };
        Ok(Self { metadata, op: annotations.op, json })
    }
}

impl Resource for ObjectText {
    type DynamicType = ApiResource;
    type Scope = <DynamicObject as Resource>::Scope;

    fn kind(of: &ApiResource) -> Cow<'_, str> {
        DynamicObject::kind(of)
    }

    fn group(of: &ApiResource) -> Cow<'_, str> {
        DynamicObject::group(of)
    }

    fn version(of: &ApiResource) -> Cow<'_, str> {
        DynamicObject::version(of)
    }

    fn plural(of: &ApiResource) -> Cow<'_, str> {
        DynamicObject::plural(of)
    }

    fn meta(&self) -> &ObjectMeta {
        &self.metadata
    }

    fn meta_mut(&mut self) -> &mut ObjectMeta {
        &mut self.metadata
    }
}
