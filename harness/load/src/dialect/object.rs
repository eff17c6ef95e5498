//! Implements [`Dialect`] for any resource of the Kubernetes API. Request bodies are concatenated
//! from prepared bytes, which avoids a serializer on the hot path.

use kab_evidence::id::OP_ANNOTATION;
use kab_evidence::oplog::{OpKind, Outcome};
use kab_wire::{Media, Method};

use super::{Dialect, EntityVersion, OpInput, RequestBuffer, Template, response, share};

/// Where an object stores the payload fields.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Fields<'a> {
    /// In `spec`, as custom resources have them.
    Spec,
    /// In `data`, as ConfigMaps have them.
    Data,
    /// In the annotations, for Leases, whose spec is fixed.
    Annotations,
    /// Wherever a template has them.
    Templated(&'a Template),
}

/// A resource of the Kubernetes API. Every implementor is a [`Dialect`].
pub(super) trait KubernetesResource: std::fmt::Debug + Send + Sync {
    fn object(&self) -> Object<'_>;
}

impl<T: KubernetesResource> Dialect for T {
    fn compose(&self, input: &OpInput<'_>, request: &mut RequestBuffer) {
        self.object().compose(input, request);
    }

    fn compose_follow_up(&self, read: &EntityVersion, request: &mut RequestBuffer) -> bool {
        compose_follow_up(read, request)
    }

    fn classify(&self, _: OpKind, status: u16) -> Outcome {
        classify(status)
    }

    fn read(&self, kind: OpKind, media: Media, body: &[u8]) -> EntityVersion {
        if kind == OpKind::List { EntityVersion::default() } else { response::object(media, body) }
    }

    fn error_message(&self, media: Media, body: &[u8]) -> Option<String> {
        response::message(media, body)
    }
}

/// The type and location of the objects that a load targets.
#[derive(Debug, Clone, Copy)]
pub(super) struct Object<'a> {
    pub api_version: &'a str,
    pub kind: &'a str,
    /// Path of the collection.
    pub path: &'a str,
    /// Appended to the object's path: `/status`, or empty.
    pub subresource: &'a str,
    pub fields: Fields<'a>,
    pub shares: u32,
}

impl Object<'_> {
    /// Builds the request for `input`. An update starts with a GET, and prepares the body of its
    /// PUT.
    fn compose(&self, input: &OpInput<'_>, request: &mut RequestBuffer) {
        request.method = match input.kind {
            OpKind::Create => Method::Post,
            OpKind::Get | OpKind::List | OpKind::Update => Method::Get,
            OpKind::Patch => Method::Patch,
            OpKind::Delete => Method::Delete,
        };
        request.content_type = match input.kind {
            OpKind::Patch => "application/merge-patch+json",
            _ => "application/json",
        };
        request.set_path(self.path, input);
        request.path.push_str(self.subresource);
        request.body.clear();
        request.follow_up_body.clear();
        request.has_follow_up = input.kind == OpKind::Update;
        match input.kind {
            OpKind::Get | OpKind::List | OpKind::Delete => {}
            OpKind::Create | OpKind::Patch => {
                self.write(input, &mut request.body);
                request.body.extend_from_slice(b"}}");
            }
            OpKind::Update => self.write(input, &mut request.follow_up_body),
        }
    }

    /// Writes the object with `metadata` last, and without the two closing braces. An update can
    /// then append the resourceVersion.
    fn write(&self, input: &OpInput<'_>, body: &mut Vec<u8>) {
        let mut put = |part: &[u8]| body.extend_from_slice(part);
        put(b"{");
        let is_full_object = input.kind != OpKind::Patch;
        if is_full_object {
            for part in [r#""apiVersion":""#, self.api_version, r#"","kind":""#, self.kind] {
                put(part.as_bytes());
            }
            put(br#"","#);
        }
        match self.fields {
            Fields::Spec | Fields::Data => {
                put(if self.fields == Fields::Spec { br#""spec":{"# } else { br#""data":{"# });
                put(input.fields);
                put(b"},");
            }
            Fields::Annotations if is_full_object => {
                put(br#""spec":{"holderIdentity":""#);
                put(input.name.as_bytes());
                put(br#""},"#);
            }
            Fields::Annotations => {}
            Fields::Templated(template) => {
                let compiled = template.of(input.kind);
                compiled.members.write(input, &mut put);
                put(if compiled.members.is_empty() { b"" } else { b"," });
            }
        }
        put(br#""metadata":{"#);
        if is_full_object {
            put(br#""name":""#);
            put(input.name.as_bytes());
            put(br#"","#);
        }
        let compiled = match self.fields {
            Fields::Templated(template) => Some(template.of(input.kind)),
            _ => None,
        };
        let labels = compiled.map(|compiled| &compiled.labels).filter(|labels| !labels.is_empty());
        // A patch leaves the label of the share alone, but an update would remove it.
        let share = match input.kind {
            OpKind::Update => share::of(input.name, self.shares),
            _ => None,
        };
        if labels.is_some() || share.is_some() {
            put(br#""labels":{"#);
            if let Some(labels) = labels {
                labels.write(input, &mut put);
            }
            if let Some(share) = &share {
                put(if labels.is_some() { b"," } else { b"" });
                for part in ["\"", share::LABEL, r#"":""#, share, "\""] {
                    put(part.as_bytes());
                }
            }
            put(b"},");
        }
        for part in [r#""annotations":{""#, OP_ANNOTATION, r#"":""#, input.op.text().as_str()] {
            put(part.as_bytes());
        }
        put(br#"""#);
        if self.fields == Fields::Annotations && !input.fields.is_empty() {
            put(b",");
            put(input.fields);
        }
        if let Some(compiled) = compiled.filter(|compiled| !compiled.annotations.is_empty()) {
            put(b",");
            compiled.annotations.write(input, &mut put);
        }
        put(b"}");
    }
}

/// Turns the GET of an update into a PUT of the version that was read. Returns false if there is no
/// valid version.
fn compose_follow_up(read: &EntityVersion, request: &mut RequestBuffer) -> bool {
    // Accept only digits, because the version is inserted without escaping.
    let is_numeric = |rv: &&String| !rv.is_empty() && rv.bytes().all(|byte| byte.is_ascii_digit());
    let Some(version) = read.rv.as_ref().filter(is_numeric) else { return false };
    std::mem::swap(&mut request.body, &mut request.follow_up_body);
    for part in [r#","resourceVersion":""#, version, r#""}}"#] {
        request.body.extend_from_slice(part.as_bytes());
    }
    request.method = Method::Put;
    request.has_follow_up = false;
    true
}

/// A 4xx means that the request was not applied. A 5xx is ambiguous: etcd may have committed the
/// write, or a webhook may have failed before it.
const fn classify(status: u16) -> Outcome {
    match status {
        200..=299 => Outcome::Ok,
        400..=499 => Outcome::Failed,
        _ => Outcome::Indeterminate,
    }
}
