//! Generates objects from a scenario's JSON template, with placeholders such as `{name}` and
//! `{number}`. The template is compiled once into segments, so each request only concatenates
//! bytes.

use kab_evidence::oplog::OpKind;
use kab_scenario::model::placeholder::{Bounds, DEFAULT_BOUNDS, Form, Piece, form, pieces};
use serde_json::{Map, Value};

use super::OpInput;
use crate::payload::split_fields;

/// A piece of a compiled template: literal JSON, or a placeholder.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Segment {
    Literal(Vec<u8>),
    Name,
    Text,
    Time,
    Op,
    Number(RandomInt),
    /// A random choice among these values.
    OneOf(RandomInt, Vec<Segments>),
    /// The items of a list, each with an optional random repeat count.
    List(Vec<(Option<RandomInt>, Segments)>),
}

type Segments = Vec<Segment>;

/// A random integer. Within one object, integers with the same `id` are equal.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct RandomInt {
    range: Bounds,
    id: u64,
}

/// Fills in the placeholders for one object.
struct Renderer<'a> {
    input: &'a OpInput<'a>,
    text: &'a [u8],
    time: &'a [u8],
    /// Distinguishes the items of a list, so that each gets its own random values.
    item_seed: u64,
}

/// The compiled members of a JSON object, without braces.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Members(Segments);

impl Members {
    fn of(object: &Map<String, Value>) -> Self {
        let mut compiler = Compiler::default();
        compiler.members(object);
        Self(compiler.finish())
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Renders the members for `input`, and passes the bytes to `put`.
    pub(super) fn write(&self, input: &OpInput<'_>, put: &mut impl FnMut(&[u8])) {
        let (text, time) = split_fields(input.fields).unwrap_or_default();
        Renderer { input, text, time, item_seed: 0 }.write(&self.0, put);
    }
}

/// Splits JSON into segments at its placeholders.
#[derive(Default)]
struct Compiler {
    segments: Segments,
    literal: String,
    /// The last id given to a [`RandomInt`].
    last_id: u64,
}

impl Compiler {
    fn members(&mut self, fields: &Map<String, Value>) {
        for (index, (key, value)) in fields.iter().enumerate() {
            if index > 0 {
                self.literal.push(',');
            }
            self.text(pieces(key).0);
            self.literal.push(':');
            self.value(value);
        }
    }

    fn value(&mut self, value: &Value) {
        match value {
            Value::String(text) => match pieces(text).0[..] {
                [Piece::Number(range)] => {
                    let number = self.number(range);
                    self.push(number);
                }
                ref found => self.text(found.to_vec()),
            },
            Value::Array(items) => self.list(items),
            Value::Object(fields) => match form(fields) {
                Form::OneOf(values) => {
                    let high = i64::try_from(values.len()).unwrap_or(i64::MAX) - 1;
                    let drawn = self.random_int(Bounds { low: 0, high });
                    let values = values.iter().map(|value| self.compile_nested(value)).collect();
                    self.push(Segment::OneOf(drawn, values));
                }
                Form::Repeat(_, item) => self.value(item),
                Form::Fields(fields) => {
                    self.literal.push('{');
                    self.members(fields);
                    self.literal.push('}');
                }
            },
            other => self.literal.push_str(&other.to_string()),
        }
    }

    fn list(&mut self, items: &[Value]) {
        let repeated = |item: &Value| matches!(item.as_object().map(form), Some(Form::Repeat(..)));
        self.literal.push('[');
        if items.iter().any(repeated) {
            let item = |item: &Value| match item.as_object().map(form) {
                Some(Form::Repeat(range, item)) => {
                    (Some(self.random_int(range)), self.compile_nested(item))
                }
                _ => (None, self.compile_nested(item)),
            };
            let items = items.iter().map(item).collect();
            self.push(Segment::List(items));
        } else {
            for (index, item) in items.iter().enumerate() {
                if index > 0 {
                    self.literal.push(',');
                }
                self.value(item);
            }
        }
        self.literal.push(']');
    }

    /// Compiles a JSON string. Generated values never need escaping.
    fn text(&mut self, found: Vec<Piece<'_>>) {
        self.literal.push('"');
        for piece in found {
            match piece {
                Piece::Plain(text) => {
                    let text = Value::from(text).to_string();
                    self.literal.push_str(&text[1..text.len() - 1]);
                }
                Piece::Name => self.push(Segment::Name),
                Piece::Text => self.push(Segment::Text),
                Piece::Time => self.push(Segment::Time),
                Piece::Op => self.push(Segment::Op),
                Piece::Number(range) | Piece::Digits(range) => {
                    let number = self.number(range);
                    self.push(number);
                }
            }
        }
        self.literal.push('"');
    }

    fn push(&mut self, segment: Segment) {
        if !self.literal.is_empty() {
            self.segments.push(Segment::Literal(std::mem::take(&mut self.literal).into_bytes()));
        }
        self.segments.push(segment);
    }

    /// All plain `{number}`s of an object are equal. Each one with a range is independent.
    fn number(&mut self, range: Bounds) -> Segment {
        Segment::Number(if range == DEFAULT_BOUNDS {
            RandomInt { range, id: 0 }
        } else {
            self.random_int(range)
        })
    }

    fn random_int(&mut self, range: Bounds) -> RandomInt {
        self.last_id += 1;
        RandomInt { range, id: self.last_id }
    }

    /// Compiles `value` into its own list of segments.
    fn compile_nested(&mut self, value: &Value) -> Segments {
        let mut compiler = Self { last_id: self.last_id, ..Self::default() };
        compiler.value(value);
        self.last_id = compiler.last_id;
        compiler.finish()
    }

    fn finish(mut self) -> Segments {
        if !self.literal.is_empty() {
            self.segments.push(Segment::Literal(self.literal.into_bytes()));
        }
        self.segments
    }
}

impl Renderer<'_> {
    fn write(&self, segments: &[Segment], put: &mut dyn FnMut(&[u8])) {
        for segment in segments {
            match segment {
                Segment::Literal(bytes) => put(bytes),
                Segment::Name => put(self.input.name.as_bytes()),
                Segment::Text => put(self.text),
                Segment::Time => put(self.time),
                Segment::Op => put(self.input.op.text().as_str().as_bytes()),
                Segment::Number(drawn) => put(self.number(*drawn).to_string().as_bytes()),
                Segment::OneOf(drawn, values) => {
                    let chosen = usize::try_from(self.number(*drawn)).unwrap_or_default();
                    self.write(&values[chosen], put);
                }
                Segment::List(items) => self.items(items, put),
            }
        }
    }

    fn items(&self, items: &[(Option<RandomInt>, Segments)], put: &mut dyn FnMut(&[u8])) {
        let mut written = 0;
        for (times, item) in items {
            for _ in 0..times.map_or(1, |drawn| self.number(drawn)) {
                if written > 0 {
                    put(b",");
                }
                written += 1;
                Renderer {
                    item_seed: self.item_seed.wrapping_mul(1_000).wrapping_add(written),
                    ..*self
                }
                .write(item, put);
            }
        }
    }

    /// Derives the integer from the entity's name and its seeded timestamp, so it is reproducible.
    fn number(&self, RandomInt { range, id }: RandomInt) -> i64 {
        let own = [id, self.item_seed].into_iter().flat_map(u64::to_le_bytes);
        let bytes = self.input.name.bytes().chain(self.time.iter().copied());
        // FNV-1a, 64 bits.
        let hash = bytes
            .chain(own.take(if id > 0 { 16 } else { 0 }))
            .fold(0xcbf2_9ce4_8422_2325, |hash: u64, byte| {
                (hash ^ u64::from(byte)).wrapping_mul(0x0000_0100_0000_01b3)
            });
        range.low + i64::from((hash >> 32) as u32) % (range.high - range.low + 1)
    }
}

/// A compiled template for objects and their patches. The dialect adds the kind and the name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Template {
    whole: CompiledObject,
    patch: CompiledObject,
}

/// A compiled object or patch.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct CompiledObject {
    /// All top-level members except `metadata`.
    pub(super) members: Members,
    pub(super) labels: Members,
    pub(super) annotations: Members,
}

impl Template {
    /// Compiles the templates for `whole` objects and for patches. Only labels and annotations are
    /// taken from their metadata.
    pub fn new(whole: &Map<String, Value>, patch: &Map<String, Value>) -> Self {
        Self { whole: CompiledObject::new(whole), patch: CompiledObject::new(patch) }
    }

    /// Returns the template for operations of this kind.
    pub(super) fn of(&self, kind: OpKind) -> &CompiledObject {
        if kind == OpKind::Patch { &self.patch } else { &self.whole }
    }
}

impl CompiledObject {
    fn new(object: &Map<String, Value>) -> Self {
        let mut members = object.clone();
        let metadata = members.remove("metadata").unwrap_or_default();
        let own = |key: &str| metadata[key].as_object().map(Members::of).unwrap_or_default();
        Self {
            members: Members::of(&members),
            labels: own("labels"),
            annotations: own("annotations"),
        }
    }
}

#[cfg(test)]
mod tests {
    use kab_evidence::id::OpId;
    use serde_json::json;

    use super::*;
    use crate::Todos;

    fn render(object: Value) -> Value {
        render_with_seed(1, &object)
    }

    fn render_with_seed(seed: u64, object: &Value) -> Value {
        let mut fields = Vec::new();
        Todos::new("s", seed, 7).unwrap().write_fields(3, &mut fields);
        let input =
            OpInput { op: OpId::new(1, 2), kind: OpKind::Create, name: "a-1", fields: &fields };
        let mut out = b"{".to_vec();
        let members = Members::of(object.as_object().unwrap());
        members.write(&input, &mut |segment| out.extend_from_slice(segment));
        out.push(b'}');
        serde_json::from_slice(&out).unwrap_or_else(|e| {
            unreachable!("{e}: {}", String::from_utf8_lossy(&out));
        })
    }

    #[test]
    fn fills_placeholders_in_keys_and_values() {
        let object = render(json!({
            "spec": { "of": "{name}", "note": "say {text}!", "lines": [{ "count": "{number}" }] },
            "due": "{time}", "by": "{op}", "{name}": true,
        }));
        assert_eq!(object["spec"]["of"], "a-1");
        let note = object["spec"]["note"].as_str().unwrap();
        assert!(note.starts_with("say ") && note.len() == "say !".len() + 7, "{note}");
        let count = object["spec"]["lines"][0]["count"].as_u64().unwrap();
        assert!((1..=100).contains(&count));
        assert!(object["due"].as_str().unwrap().starts_with("2030-"));
        assert_eq!(object["by"], OpId::new(1, 2).to_string());
        assert_eq!(object["a-1"], true);
    }

    #[test]
    fn ranges_choices_and_lists_are_drawn() {
        let template = json!({
            "port": "{number:8000..8009}", "id": "{digits:5..5}", "path": "/users/{{id}}",
            "kind": { "{oneOf}": ["a", { "b": "{name}" }, 3] },
            "items": ["first", { "{repeat:0..3}": { "count": "{number:1..1000}" } }],
        });
        let all: Vec<Value> = (0..60).map(|seed| render_with_seed(seed, &template)).collect();
        let mut lengths = [0; 4];
        let mut kinds = std::collections::BTreeSet::new();
        for object in &all {
            assert!((8000..=8009).contains(&object["port"].as_i64().unwrap()));
            assert_eq!((&object["id"], &object["path"]), (&json!("5"), &json!("/users/{id}")));
            kinds.insert(object["kind"].to_string());
            let items = object["items"].as_array().unwrap();
            assert_eq!(items[0], "first");
            lengths[items.len() - 1] += 1;
            assert!(items.len() < 3 || items[1] != items[2]);
        }
        assert!(lengths.iter().all(|found| *found > 0), "{lengths:?}");
        assert_eq!(kinds.into_iter().collect::<Vec<_>>(), ["\"a\"", "3", "{\"b\":\"a-1\"}"]);
    }

    #[test]
    fn embedded_numbers_and_unknown_braces_stay_text() {
        let object = render(json!({
            "a": "no. {number}", "b": "\"{number}", "c": "\"{number}\"", "d": "{other} {", "{number}": 1,
            "e": {},
        }));
        let text = |key: &str| object[key].as_str().unwrap().to_owned();
        assert!(text("a").strip_prefix("no. ").unwrap().parse::<u64>().is_ok());
        assert!(text("b").strip_prefix('"').unwrap().parse::<u64>().is_ok());
        assert!(text("c").trim_matches('"').parse::<u64>().is_ok());
        assert_eq!((text("d").as_str(), &object["e"]), ("{other} {", &json!({})));
    }
}
