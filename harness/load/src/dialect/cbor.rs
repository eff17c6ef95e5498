//! Extracts the fields that the operation log needs from CBOR responses, and skips all others.
//!
//! The API server encodes text as byte strings (apimachinery:
//! `pkg/runtime/serializer/cbor/internal/modes/encode.go`), so both string types count as text.

use minicbor::Decoder;
use minicbor::data::Type;

use super::EntityVersion;

/// Returns the UID and resourceVersion of the object in `body`.
pub(super) fn object(body: &[u8]) -> EntityVersion {
    let metadata = field(Decoder::new(body), b"metadata");
    let read = |key: &[u8]| text(field(metadata.clone()?, key)?);
    EntityVersion { uid: read(b"uid"), rv: read(b"resourceVersion") }
}

/// Returns the message of the `Status` in `body`.
pub(super) fn message(body: &[u8]) -> Option<String> {
    text(field(Decoder::new(body), b"message")?)
}

/// Advances `decoder` from the start of a map to the value of `key`.
fn field<'b>(mut decoder: Decoder<'b>, key: &[u8]) -> Option<Decoder<'b>> {
    skip_tags(&mut decoder)?;
    // A map of indefinite length ends with a break, which `string` rejects.
    for _ in 0..decoder.map().ok()?.unwrap_or(u64::MAX) {
        if string(&mut decoder)? == key {
            return Some(decoder);
        }
        decoder.skip().ok()?;
    }
    None
}

/// Reads a non-empty UTF-8 string.
fn text(mut decoder: Decoder<'_>) -> Option<String> {
    let text = std::str::from_utf8(string(&mut decoder)?).ok()?;
    (!text.is_empty()).then(|| text.to_owned())
}

/// Reads a byte string or text string of definite length.
fn string<'b>(decoder: &mut Decoder<'b>) -> Option<&'b [u8]> {
    match skip_tags(decoder)? {
        Type::Bytes => decoder.bytes().ok(),
        Type::String => decoder.str().ok().map(str::as_bytes),
        _ => None,
    }
}

/// Skips tags, such as the one that starts every response. Returns the type of the next item.
fn skip_tags(decoder: &mut Decoder<'_>) -> Option<Type> {
    loop {
        match decoder.datatype().ok()? {
            Type::Tag => decoder.tag().ok()?,
            other => return Some(other),
        };
    }
}

#[cfg(test)]
mod tests {
    use minicbor::Encoder;
    use proptest::prelude::*;
    use serde_json::{Value, json};

    use super::*;

    /// How strings and containers are written.
    #[derive(Debug, Clone, Copy)]
    struct Style {
        bytes: bool,
        indefinite: bool,
    }

    fn encode(out: &mut Encoder<Vec<u8>>, style: Style, value: &Value) {
        match value {
            Value::Null => out.null(),
            Value::Bool(flag) => out.bool(*flag),
            Value::Number(number) if number.is_u64() => out.u64(number.as_u64().unwrap()),
            Value::Number(number) => out.f64(number.as_f64().unwrap()),
            Value::String(text) if style.bytes => out.bytes(text.as_bytes()),
            Value::String(text) => out.str(text),
            Value::Array(_) if style.indefinite => out.begin_array(),
            Value::Array(items) => out.array(items.len() as u64),
            Value::Object(_) if style.indefinite => out.begin_map(),
            Value::Object(map) => out.map(map.len() as u64),
        }
        .unwrap();
        for item in value.as_array().into_iter().flatten() {
            encode(out, style, item);
        }
        for (key, item) in value.as_object().into_iter().flatten() {
            encode(out, style, &json!(key));
            encode(out, style, item);
        }
        if style.indefinite && (value.is_array() || value.is_object()) {
            out.end().unwrap();
        }
    }

    fn encoded(style: Style, value: &Value) -> Vec<u8> {
        // The API server starts with the tag for self-described CBOR.
        let mut out = Encoder::new(vec![0xd9, 0xd9, 0xf7]);
        encode(&mut out, style, value);
        out.into_writer()
    }

    fn styles() -> impl Strategy<Value = Style> {
        any::<(bool, bool)>().prop_map(|(bytes, indefinite)| Style { bytes, indefinite })
    }

    fn any_value() -> impl Strategy<Value = Value> {
        let leaf = prop_oneof![
            Just(Value::Null),
            any::<bool>().prop_map(Value::from),
            any::<u32>().prop_map(Value::from),
            (-1e9..1e9).prop_map(Value::from),
            ".{0,300}".prop_map(Value::from),
        ];
        leaf.prop_recursive(4, 40, 6, |inner| {
            let key = "[a-z]{0,12}";
            prop_oneof![
                prop::collection::vec(inner.clone(), 0..6).prop_map(Value::from),
                prop::collection::btree_map(key, inner, 0..6)
                    .prop_map(|map| Value::Object(map.into_iter().collect())),
            ]
        })
    }

    #[test]
    fn ignores_nested_metadata() {
        let style = Style { bytes: true, indefinite: false };
        let body = encoded(style, &json!({"a": {"metadata": {"uid": "no"}}, "uid": "no"}));
        assert_eq!(object(&body), EntityVersion::default());
        let status = encoded(style, &json!({"kind": "Status", "message": "not found"}));
        assert_eq!(message(&status).as_deref(), Some("not found"));
        assert_eq!(
            object(&encoded(style, &json!({"metadata": {"uid": 5}}))),
            EntityVersion::default()
        );
    }

    #[test]
    fn deep_nesting_does_not_overflow_the_stack() {
        let mut body = vec![0xa2, 0x61, b'a'];
        body.extend(vec![0x81; 1 << 20]);
        assert_eq!(object(&body), EntityVersion::default());
    }

    proptest! {
        #[test]
        fn skips_arbitrary_other_fields(
            style in styles(), a in any_value(), z in any_value(), b in any_value(),
        ) {
            let body = encoded(style, &json!({
                "aaa": a, "metadata": {"name": b, "uid": "u-1", "resourceVersion": "77"}, "zz": z,
            }));
            let expected = EntityVersion { uid: Some("u-1".into()), rv: Some("77".into()) };
            prop_assert_eq!(object(&body), expected);
        }

        #[test]
        fn corrupt_input_never_panics(
            body: Vec<u8>, style in styles(), value in any_value(), at: u16, byte: u8, cut: u16,
        ) {
            let _ = (object(&body), message(&body));
            let mut whole = encoded(style, &json!({"m": value, "metadata": {"uid": "u"}}));
            let length = whole.len();
            whole[usize::from(at) % length] = byte;
            whole.truncate(usize::from(cut) % length + 1);
            let _ = (object(&whole), message(&whole));
        }
    }
}
