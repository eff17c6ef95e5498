//! Extracts the fields that the operation log needs from an API server response in JSON, CBOR or
//! protobuf.

use std::borrow::Cow;

use kab_wire::Media;
use serde::Deserialize;

use super::{EntityVersion, cbor, protobuf};

/// Returns the UID and resourceVersion of the object in `body`. Unreadable fields are `None`.
pub(super) fn object(media: Media, body: &[u8]) -> EntityVersion {
    match media {
        Media::Cbor => cbor::object(body),
        Media::Protobuf => protobuf::object(body),
        Media::Json | Media::Other | Media::Unspecified => json(body),
    }
}

/// Returns the message of a binary `Status`. Returns `None` for text, which can be logged directly.
pub(super) fn message(media: Media, body: &[u8]) -> Option<String> {
    match media {
        Media::Cbor => cbor::message(body),
        Media::Protobuf => protobuf::message(body),
        Media::Json | Media::Other | Media::Unspecified => None,
    }
}

fn json(body: &[u8]) -> EntityVersion {
    #[derive(Deserialize)]
    struct Object<'a> {
        #[serde(borrow)]
        metadata: Metadata<'a>,
    }
    #[derive(Deserialize)]
    #[serde(rename_all = "camelCase")]
    struct Metadata<'a> {
        #[serde(borrow, default)]
        uid: Option<Cow<'a, str>>,
        #[serde(borrow, default)]
        resource_version: Option<Cow<'a, str>>,
    }
    let Ok(object) = serde_json::from_slice::<Object<'_>>(body) else {
        return EntityVersion::default();
    };
    EntityVersion {
        uid: object.metadata.uid.map(Cow::into_owned),
        rv: object.metadata.resource_version.map(Cow::into_owned),
    }
}
