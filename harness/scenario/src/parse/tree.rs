//! The syntax tree of a YAML document: like JSON, but each key and value has a source location for
//! error messages.

use std::sync::Arc;

use serde_json::{Map, Number, Value};

use crate::diagnostic::problem::Problem;
use crate::diagnostic::source::Place;

/// A value with its source location.
#[derive(Debug, Clone)]
pub struct Node {
    /// The whole value, or only the start of a block collection.
    pub place: Place,
    pub data: Data,
}

/// The content of a [`Node`].
#[derive(Debug, Clone)]
pub enum Data {
    Null,
    Bool(bool),
    Number(Number),
    String(String),
    List(Vec<Node>),
    /// A mapping, in the order written. Keys are unique.
    Map(Vec<(Key, Node)>),
    /// A mapping that no check looks into, and that all copies of the tree share. See [`Node::share`].
    Shared(Arc<Value>),
}

/// A key of a mapping.
#[derive(Debug, Clone)]
pub struct Key {
    pub name: String,
    pub place: Place,
}

impl Node {
    /// Converts `value`, and gives all its nodes the location `place`.
    pub fn from_json(value: &Value, place: &Place) -> Self {
        let below = |value: &Value| Self::from_json(value, place);
        let key = |name: &String| Key { name: name.clone(), place: place.clone() };
        let data = match value {
            Value::Null => Data::Null,
            Value::Bool(flag) => Data::Bool(*flag),
            Value::Number(number) => Data::Number(number.clone()),
            Value::String(text) => Data::String(text.clone()),
            Value::Array(items) => Data::List(items.iter().map(below).collect()),
            Value::Object(fields) => {
                Data::Map(fields.iter().map(|(name, value)| (key(name), below(value))).collect())
            }
        };
        Self { place: place.clone(), data }
    }

    /// Drops the locations inside a mapping, so that copies of the tree need not copy it.
    pub fn share(&mut self) {
        if matches!(self.data, Data::Map(_)) {
            self.data = Data::Shared(Arc::new(self.to_json()));
        }
    }

    /// Undoes [`Self::share`], before a change.
    pub fn unshare(&mut self) {
        if let Data::Shared(value) = &self.data {
            *self = Self::from_json(value, &self.place);
        }
    }

    /// Returns the value of `key` in a mapping.
    pub fn get(&self, key: &str) -> Option<&Self> {
        self.entries().iter().find(|(k, _)| k.name == key).map(|(_, node)| node)
    }

    /// Returns the entries of a mapping; empty for other values.
    pub fn entries(&self) -> &[(Key, Self)] {
        match &self.data {
            Data::Map(entries) => entries,
            _ => &[],
        }
    }

    /// Returns the items of a list; empty for other values.
    pub fn items(&self) -> &[Self] {
        match &self.data {
            Data::List(items) => items,
            _ => &[],
        }
    }

    pub fn get_mut(&mut self, key: &str) -> Option<&mut Self> {
        let Data::Map(entries) = &mut self.data else { return None };
        entries.iter_mut().find(|(k, _)| k.name == key).map(|(_, node)| node)
    }

    pub const fn is_list(&self) -> bool {
        matches!(self.data, Data::List(_))
    }

    /// Returns the value if it is a string.
    pub fn text(&self) -> Option<&str> {
        match &self.data {
            Data::String(text) => Some(text),
            _ => None,
        }
    }

    /// Returns the value of `key` if it is a string.
    pub fn text_at(&self, key: &str) -> Option<&str> {
        self.get(key)?.text()
    }

    /// Returns the value if it is a non-negative integer.
    pub fn count(&self) -> Option<u64> {
        self.to_json().as_u64()
    }

    /// Returns the place to underline in an error. See also [`KeyedNode::head`].
    pub fn head(&self) -> Place {
        self.place.first_line()
    }

    /// Creates an error that points at this value.
    pub fn problem(&self, message: impl Into<String>) -> Problem {
        Problem::new(self.head(), message)
    }

    /// Converts to JSON, which drops the locations.
    pub fn to_json(&self) -> Value {
        match &self.data {
            Data::Null => Value::Null,
            Data::Bool(b) => Value::Bool(*b),
            Data::Number(n) => Value::Number(n.clone()),
            Data::String(s) => Value::String(s.clone()),
            Data::List(items) => items.iter().map(Self::to_json).collect(),
            Data::Map(entries) => {
                let entries = entries.iter().map(|(k, node)| (k.name.clone(), node.to_json()));
                Value::Object(entries.collect::<Map<_, _>>())
            }
            Data::Shared(value) => Value::clone(value),
        }
    }

    /// Like [`Self::to_json`], with empty mappings in place of the shared ones.
    pub fn to_shallow_json(&self) -> Value {
        match &self.data {
            Data::List(items) => items.iter().map(Self::to_shallow_json).collect(),
            Data::Map(entries) => entries
                .iter()
                .map(|(key, node)| (key.name.clone(), node.to_shallow_json()))
                .collect(),
            Data::Shared(_) => Map::new().into(),
            _ => self.to_json(),
        }
    }

    /// Names the type of the value for a message.
    pub fn kind(&self) -> &'static str {
        match &self.data {
            Data::Null => "nothing",
            Data::Bool(_) => "a boolean",
            Data::Number(_) => "a number",
            Data::String(_) => "a text",
            Data::List(_) => "a list",
            Data::Map(_) | Data::Shared(_) => "a mapping",
        }
    }

    /// Looks up a value by JSON pointer.
    pub fn at(&self, pointer: &str) -> Option<KeyedNode<'_>> {
        let mut found = KeyedNode { key: None, node: self };
        for part in pointer.split('/').skip(1) {
            let part = part.replace("~1", "/").replace("~0", "~");
            found = match &found.node.data {
                Data::List(items) => {
                    KeyedNode { key: None, node: items.get(part.parse::<usize>().ok()?)? }
                }
                Data::Map(entries) => {
                    let (key, node) = entries.iter().find(|(k, _)| k.name == part)?;
                    KeyedNode { key: Some(key), node }
                }
                _ => return None,
            };
        }
        Some(found)
    }

    /// Returns the items of the list at a JSON pointer; empty if there is none.
    pub fn items_at(&self, pointer: &str) -> &[Self] {
        self.at(pointer).map(|found| found.node.items()).unwrap_or_default()
    }

    /// Returns the items of the list under `key`; empty if there is none.
    pub fn items_of(&self, key: &str) -> &[Self] {
        self.get(key).map(Self::items).unwrap_or_default()
    }

    /// Returns the entries of the mapping under `key`; empty if there is none.
    pub fn entries_of(&self, key: &str) -> &[(Key, Self)] {
        self.get(key).map(Self::entries).unwrap_or_default()
    }

    /// Adds `key` to a mapping that does not have it yet.
    pub fn set_default(&mut self, key: &str, value: Self) {
        if self.get(key).is_none()
            && let Data::Map(entries) = &mut self.data
        {
            entries.push((Key { name: key.to_owned(), place: value.place.clone() }, value));
        }
    }

    /// Like [`Self::at`], but mutable and without `~` escapes.
    pub fn at_mut(&mut self, pointer: &str) -> Option<&mut Self> {
        let mut found = self;
        for part in pointer.split('/').skip(1) {
            found = match &mut found.data {
                Data::List(items) => items.get_mut(part.parse::<usize>().ok()?)?,
                Data::Map(entries) => &mut entries.iter_mut().find(|(key, _)| key.name == part)?.1,
                _ => return None,
            };
        }
        Some(found)
    }
}

/// A value with its key, if its parent is a mapping.
#[derive(Debug, Clone, Copy)]
pub struct KeyedNode<'a> {
    pub key: Option<&'a Key>,
    pub node: &'a Node,
}

impl KeyedNode<'_> {
    /// Creates an error that points at this value.
    pub fn problem(&self, message: impl Into<String>) -> Problem {
        Problem::new(self.head(), message)
    }

    /// Returns the place to underline in an error: a scalar itself, or the key of a collection or
    /// an empty value.
    pub fn head(&self) -> Place {
        let place = self.node.place.first_line();
        let use_key = matches!(self.node.data, Data::List(_) | Data::Map(_)) || place.is_empty();
        match self.key {
            // A value from `--set` is in another source than its key.
            Some(key) if use_key && key.place.source() == place.source() => key.place.clone(),
            _ => place,
        }
    }
}
