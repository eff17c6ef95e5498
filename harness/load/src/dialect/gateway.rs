//! The dialect for the gateway's REST API, which addresses entities by their business code. All
//! systems under test offer this API, whatever store they use.

use std::borrow::Cow;
use std::fmt;

use kab_evidence::oplog::{OpKind, Outcome};
use kab_wire::{Media, Method};
use serde::Deserialize;

use super::{Dialect, EntityVersion, OpInput, RequestBuffer};

/// The gateway that a load targets.
#[derive(Clone)]
pub struct Gateway {
    /// The path of the collection, such as `/api/todo`.
    pub path: String,
    /// Maps a status to an outcome. This differs between the systems.
    pub classify: fn(u16) -> Outcome,
}

impl fmt::Debug for Gateway {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Gateway").field("path", &self.path).finish_non_exhaustive()
    }
}

impl Dialect for Gateway {
    fn compose(&self, input: &OpInput<'_>, request: &mut RequestBuffer) {
        request.method = match input.kind {
            OpKind::Create => Method::Post,
            OpKind::Get | OpKind::List => Method::Get,
            // A patch sets both fields, so it equals a PUT.
            OpKind::Update | OpKind::Patch => Method::Put,
            OpKind::Delete => Method::Delete,
        };
        request.set_path(&self.path, input);
        request.body.clear();
        request.has_follow_up = false;
        let body = &mut request.body;
        match input.kind {
            OpKind::Get | OpKind::List | OpKind::Delete => return,
            OpKind::Create => {
                body.extend_from_slice(br#"{"code":""#);
                // Resource names need no JSON escaping.
                body.extend_from_slice(input.name.as_bytes());
                body.extend_from_slice(br#"","#);
            }
            OpKind::Update | OpKind::Patch => body.push(b'{'),
        }
        body.extend_from_slice(input.fields);
        body.push(b'}');
    }

    fn classify(&self, _: OpKind, status: u16) -> Outcome {
        (self.classify)(status)
    }

    fn read(&self, kind: OpKind, _: Media, body: &[u8]) -> EntityVersion {
        #[derive(Deserialize)]
        struct Entity<'a> {
            #[serde(borrow)]
            id: Cow<'a, str>,
            /// The original application omits this for creates.
            #[serde(borrow, default)]
            revision: Option<Cow<'a, str>>,
        }
        if kind == OpKind::List {
            return EntityVersion::default();
        }
        let Ok(Entity { id, revision }) = serde_json::from_slice(body) else {
            return EntityVersion::default();
        };
        // A delete returns the entity's old revision, not the revision of the delete.
        let revision = revision.filter(|_| kind != OpKind::Delete);
        EntityVersion { uid: Some(id.into_owned()), rv: revision.map(Cow::into_owned) }
    }
}

#[cfg(test)]
mod tests {
    use kab_evidence::id::OpId;

    use super::*;

    fn dialect() -> Gateway {
        Gateway { path: "/api/todo".to_owned(), classify: |_| Outcome::Ok }
    }

    #[test]
    fn composes_each_kind_of_operation() {
        let fields = br#""message":"m","when":"w""#;
        let mut request = RequestBuffer::default();
        let body = r#"{"message":"m","when":"w"}"#;
        let table = [
            (
                OpKind::Create,
                Method::Post,
                "/api/todo",
                r#"{"code":"a-1","message":"m","when":"w"}"#,
            ),
            (OpKind::Get, Method::Get, "/api/todo/a-1", ""),
            (OpKind::Update, Method::Put, "/api/todo/a-1", body),
            (OpKind::List, Method::Get, "/api/todo", ""),
            (OpKind::Patch, Method::Put, "/api/todo/a-1", body),
            (OpKind::Delete, Method::Delete, "/api/todo/a-1", ""),
        ];
        for (kind, method, path, body) in table {
            let fields: &[u8] = if body.is_empty() { b"" } else { fields };
            let input = OpInput { op: OpId::new(1, 2), kind, name: "a-1", fields };
            dialect().compose(&input, &mut request);
            assert_eq!((request.method, request.path.as_str()), (method, path), "{kind:?}");
            assert_eq!(request.body, body.as_bytes(), "{kind:?}");
            assert!(!request.has_follow_up);
        }
    }

    #[test]
    fn reads_uid_and_revision() {
        let read = |kind, body: &str| {
            let EntityVersion { uid, rv } = dialect().read(kind, Media::Json, body.as_bytes());
            (uid, rv)
        };
        let some = |text: &str| Some(text.to_owned());
        let whole = r#"{"id":"u","code":"a","message":"m","when":"w","revision":"7"}"#;
        for kind in [OpKind::Create, OpKind::Get, OpKind::Update, OpKind::Patch] {
            assert_eq!(read(kind, whole), (some("u"), some("7")));
        }
        assert_eq!(read(OpKind::Delete, whole), (some("u"), None));
        let without_revision = r#"{"id":"u","code":"a","message":"m","when":"w"}"#;
        assert_eq!(read(OpKind::Create, without_revision), (some("u"), None));
        for no_entity in ["", "[]", r#"{"items":[]}"#] {
            assert_eq!(read(OpKind::List, no_entity), (None, None));
            assert_eq!(read(OpKind::Get, no_entity), (None, None));
        }
    }
}
