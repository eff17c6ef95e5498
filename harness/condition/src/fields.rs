//! The fields of an object that a condition reads. Only these are decoded: a watch delivers thousands of
//! objects, and most of each object does not matter.

use std::borrow::Cow;
use std::collections::HashMap;
use std::fmt;

use cel::common::ast::{EntryExpr, Expr, IdedExpr, MapExpr, StructExpr};
use cel::common::types::{
    CelBool, CelDouble, CelInt, CelList, CelMap, CelMapKey, CelNull, CelString,
};
use cel::common::value::Val;
use serde::de::{self, DeserializeSeed, IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};

/// A value in CEL that borrows the text it was decoded from.
pub(super) type Borrowed<'de> = Box<dyn Val + 'de>;

/// A tree of the fields to decode. As a `DeserializeSeed`, it skips all other fields.
#[derive(Debug, Default)]
pub(super) struct Fields {
    all: bool,
    children: Vec<(String, Fields)>,
    /// For a list, the fields to decode in each item.
    items: Option<Box<Fields>>,
}

impl Fields {
    /// Collects the fields of the variable `name` that `expression` reads.
    pub fn of(name: &str, expression: &IdedExpr) -> Self {
        let mut fields = Self::default();
        fields.add(name, &expression.expr);
        fields
    }

    fn add(&mut self, name: &str, expression: &Expr) {
        if let Some(read) = self.read(name, expression) {
            read.all = true;
            return;
        }
        let mut add = |part: &IdedExpr| self.add(name, &part.expr);
        match expression {
            Expr::Unspecified | Expr::Ident(_) | Expr::Literal(_) => {}
            Expr::Select(select) => add(&select.operand),
            Expr::Call(call) => call.target.as_deref().into_iter().chain(&call.args).for_each(add),
            Expr::List(list) => list.elements.iter().for_each(add),
            Expr::Map(MapExpr { entries }) | Expr::Struct(StructExpr { entries, .. }) => {
                for entry in entries {
                    match &entry.expr {
                        EntryExpr::StructField(field) => add(&field.value),
                        EntryExpr::MapEntry(entry) => {
                            add(&entry.key);
                            add(&entry.value);
                        }
                    }
                }
            }
            Expr::Comprehension(over) => {
                let each = [&over.loop_cond, &over.loop_step];
                each.into_iter().chain([&over.accu_init, &over.result]).for_each(add);
                match self.read(name, &over.iter_range.expr) {
                    Some(list) if over.iter_var2.is_none() => {
                        let item = list.items.get_or_insert_default();
                        each.into_iter().for_each(|part| item.add(&over.iter_var, &part.expr));
                    }
                    _ => self.add(name, &over.iter_range.expr),
                }
            }
        }
    }

    /// Returns true if they can include the field at `path`, in which `[]` is any item, and `*` any key.
    pub fn include(&self, path: &[&str]) -> bool {
        let Some((step, below)) = path.split_first().filter(|_| !self.all) else { return true };
        if *step == "[]" {
            return self.items.as_ref().is_some_and(|items| items.include(below));
        }
        // A name with two underscores is the escaped form of another one.
        let is_it = |name: &str| name == *step || *step == "*" || name.contains("__");
        self.items.is_some()
            || self.children.iter().any(|(name, child)| is_it(name) && child.include(below))
    }

    /// Returns the subtree for a field, or `None` to skip it.
    fn child(&self, name: &str) -> Option<&Self> {
        // Iterating over a map needs all its keys.
        if self.all || self.items.is_some() {
            return Some(EVERYTHING);
        }
        self.children.iter().find(|(field, _)| field == name).map(|(_, of)| of)
    }

    /// If `expression` is a path such as `object.status.phase`, adds it and returns its subtree.
    fn read(&mut self, name: &str, expression: &Expr) -> Option<&mut Self> {
        match expression {
            Expr::Ident(variable) if variable == name => Some(self),
            Expr::Select(select) => {
                let parent = self.read(name, &select.operand.expr)?;
                let known = parent.children.iter().position(|(field, _)| *field == select.field);
                let at = known.unwrap_or_else(|| {
                    parent.children.push((select.field.clone(), Self::default()));
                    parent.children.len() - 1
                });
                Some(&mut parent.children[at].1)
            }
            _ => None,
        }
    }
}

/// The name of a field, copied only if it has escapes.
#[derive(Deserialize)]
struct Name<'a>(#[serde(borrow)] Cow<'a, str>);

const EVERYTHING: &Fields = &Fields { all: true, children: Vec::new(), items: None };

impl<'de> DeserializeSeed<'de> for &Fields {
    type Value = Borrowed<'de>;

    fn deserialize<D: Deserializer<'de>>(self, from: D) -> Result<Self::Value, D::Error> {
        from.deserialize_any(self)
    }
}

/// Integers are `int`, as in a CRD's own rules.
impl<'de> Visitor<'de> for &Fields {
    type Value = Borrowed<'de>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("JSON")
    }

    fn visit_unit<E>(self) -> Result<Self::Value, E> {
        Ok(Box::new(CelNull))
    }

    fn visit_bool<E>(self, value: bool) -> Result<Self::Value, E> {
        Ok(Box::new(CelBool::from(value)))
    }

    fn visit_i64<E>(self, value: i64) -> Result<Self::Value, E> {
        Ok(Box::new(CelInt::from(value)))
    }

    fn visit_u64<E: de::Error>(self, value: u64) -> Result<Self::Value, E> {
        match i64::try_from(value) {
            Ok(whole) => self.visit_i64(whole),
            Err(_) => self.visit_f64(value as f64),
        }
    }

    fn visit_f64<E>(self, value: f64) -> Result<Self::Value, E> {
        Ok(Box::new(CelDouble::from(value)))
    }

    fn visit_str<E>(self, text: &str) -> Result<Self::Value, E> {
        Ok(Box::new(CelString::from(text.to_owned())))
    }

    fn visit_borrowed_str<E>(self, text: &'de str) -> Result<Self::Value, E> {
        Ok(Box::new(CelString::from(text)))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<Self::Value, A::Error> {
        let mut list = Vec::new();
        let wanted = self.items.as_deref().filter(|_| !self.all).unwrap_or(EVERYTHING);
        while let Some(item) = items.next_element_seed(wanted)? {
            list.push(item);
        }
        Ok(Box::new(CelList::from(list)))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut fields: A) -> Result<Self::Value, A::Error> {
        let mut map = HashMap::new();
        while let Some(Name(name)) = fields.next_key()? {
            match self.child(&name) {
                Some(wanted) => {
                    let value = fields.next_value_seed(wanted)?;
                    map.insert(CelMapKey::String(name.into()), value);
                }
                None => drop(fields.next_value::<IgnoredAny>()?),
            }
        }
        Ok(Box::new(CelMap::from(map)))
    }
}
