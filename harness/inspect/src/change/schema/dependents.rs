//! Finds the constraints that depend on a field without being in its schema. The API server applies defaults before it
//! validates, so another default can break a `oneOf`, a rule or a list key that has not changed itself.

use kab_condition::rules::{can_read, rules_of};
use serde_json::Value;

use super::{EMBEDDED, INT_OR_STRING, ITEM, properties, strings};
use crate::change::{Difference, junctors, merge};

/// An object or a list that contains a field, in the new schema.
pub(super) struct Parent<'a> {
    pub schema: &'a Value,
    pub path: &'a str,
    /// The name, `[]` or `*` that leads from it towards the field.
    pub step: &'a str,
    pub parent: Option<&'a Parent<'a>>,
}

impl Parent<'_> {
    /// Returns true if server-side apply replaces this parent, or one above it, as a whole.
    pub fn is_atomic(&self) -> bool {
        merge::is_atomic(self.schema) || self.parent.is_some_and(Parent::is_atomic)
    }

    /// Returns true if it is invalid without a value for its direct `field`. A null in a list is not removed.
    pub fn needs_value(&self, field: &Value) -> bool {
        strings(self.schema, "required").contains(&self.step)
            || (self.step == ITEM && field["nullable"] != true)
    }
}

/// Returns `difference`, with the first constraint that it can break if there is one. `field` is the new schema.
pub(super) fn checked(
    difference: Difference,
    field: &Value,
    parent: Option<&Parent<'_>>,
) -> Difference {
    let mut steps = Vec::new();
    let mut parents = std::iter::successors(parent, |parent| parent.parent);
    let is_in_map = parents.clone().any(|parent| parent.step == "*");
    let found = own_constraint(field, &difference, is_in_map)
        .map(|constraint| (constraint, None))
        .or_else(|| {
            parents.find_map(|parent| {
                steps.insert(0, parent.step);
                Some((
                    constraint(parent.schema, &steps, &difference)?,
                    Some(parent.path.to_owned()),
                ))
            })
        });
    match found {
        Some((constraint, of)) => {
            Difference::Constrained { cause: difference.into(), constraint, of }
        }
        None => difference,
    }
}

/// When it installs the CRD, the API server checks a default against most of the field's own schema. It does not check a
/// change of the value, the defaults inside it, what [`is_invalid`] finds, or any default in the values of a map.
fn own_constraint(field: &Value, difference: &Difference, is_in_map: bool) -> Option<String> {
    let mut rules = rules_of(field).map(|(rule, _)| rule);
    let rule = match difference {
        Difference::KeepsNull => {
            let rejects_null =
                field["enum"].as_array().is_some_and(|all| !all.contains(&Value::Null));
            return rejects_null.then(|| "the `enum`".to_owned());
        }
        Difference::OtherTypeInRules => rules.next(),
        Difference::OtherListType => rules.find(|rule| can_compare_lists(rule)),
        Difference::DefaultChanged | Difference::DefaultRemoved => {
            rules.find(|rule| rule.contains("oldSelf"))
        }
        _ => None,
    };
    let has_new_default = matches!(
        difference,
        Difference::DefaultAdded | Difference::DefaultChanged | Difference::NewWithDefault
    );
    let is_unchecked = has_new_default
        && (has_constrained_default(field, None)
            || is_invalid(&field["default"], field)
            || (is_in_map && !is_plainly_valid(field)));
    rule.map(named).or_else(|| is_unchecked.then(|| "its own schema".to_owned()))
}

/// Returns true if the default of `field` is a scalar, and meets constraints that are simple enough to check here.
fn is_plainly_valid(field: &Value) -> bool {
    let value = &field["default"];
    let is_met = |(key, wanted): (&String, &Value)| match (key.as_str(), wanted.as_str()) {
        ("type", Some("string")) => value.is_string(),
        ("type", Some("boolean")) => value.is_boolean(),
        ("type", Some("number")) => value.is_number(),
        ("type", Some("integer")) | ("format", Some("int32" | "int64")) => {
            value.as_i64().is_some_and(|whole| i32::try_from(whole).is_ok())
        }
        ("enum", _) => wanted.as_array().is_some_and(|all| all.contains(value)),
        ("minimum", _) => value.as_f64() >= wanted.as_f64(),
        ("maximum", _) => value.as_f64() <= wanted.as_f64(),
        (key, _) => ["default", "description", "nullable"].contains(&key),
    };
    field.as_object().into_iter().flatten().all(is_met)
}

/// Returns true if `value` has an embedded object without a header, a list with duplicates that it forbids, or another
/// type where it needs an integer or a string.
fn is_invalid(value: &Value, schema: &Value) -> bool {
    let lacks_header =
        value.is_object() && ["apiVersion", "kind"].iter().any(|key| value.get(key).is_none());
    let items = value.as_array().map_or(&[][..], Vec::as_slice);
    let keys = strings(schema, "x-kubernetes-list-map-keys");
    let is_same = |a: &Value, b: &Value| match schema["x-kubernetes-list-type"].as_str() {
        Some("map") => keys.iter().all(|key| a[key] == b[key]),
        list => list == Some("set") && a == b,
    };
    let of_field = |name| schema["properties"].get(name).unwrap_or(&schema["additionalProperties"]);
    let is_int_or_string =
        value.is_i64() || value.is_string() || (value.is_null() && schema["nullable"] == true);
    (schema[EMBEDDED] == true && lacks_header)
        || (schema[INT_OR_STRING] == true && !is_int_or_string)
        || items.iter().enumerate().any(|(at, item)| {
            items[..at].iter().any(|other| is_same(item, other))
                || is_invalid(item, &schema["items"])
        })
        || value
            .as_object()
            .into_iter()
            .flatten()
            .any(|(name, field)| is_invalid(field, of_field(name)))
}

fn has_constrained_default(schema: &Value, parent: Option<&Parent<'_>>) -> bool {
    let others = [("items", ITEM), ("additionalProperties", "*")];
    let others = others.into_iter().filter_map(|(key, step)| Some((step, schema.get(key)?)));
    properties(schema).map(|(name, field)| (name.as_str(), field)).chain(others).any(
        |(step, field)| {
            let parent = Parent { schema, path: "", step, parent };
            let is_constrained = || {
                checked(Difference::DefaultAdded, field, Some(&parent)) != Difference::DefaultAdded
            };
            (field.get("default").is_some() && is_constrained())
                || has_constrained_default(field, Some(&parent))
        },
    )
}

/// Returns a constraint in `schema` that `difference` of the field at `steps` below it can break.
fn constraint(schema: &Value, steps: &[&str], difference: &Difference) -> Option<String> {
    let mut rules = rules_of(schema).map(|(rule, _)| rule).filter(|rule| can_read(rule, steps));
    match difference {
        Difference::OtherTypeInRules => return rules.next().map(named),
        Difference::OtherListType => return rules.find(|rule| can_compare_lists(rule)).map(named),
        _ => {}
    }
    let is_key = |name: &&str| strings(schema, "x-kubernetes-list-map-keys").contains(name);
    let is_unique = match schema["x-kubernetes-list-type"].as_str() {
        Some("set") => true,
        Some("map") => steps.get(1).is_none_or(is_key),
        _ => false,
    };
    let count = match difference {
        Difference::DefaultRemoved => Some("minProperties"),
        Difference::DefaultChanged => None,
        _ => Some("maxProperties"),
    };
    let whole = count.filter(|_| steps.len() == 1).into_iter().chain(["enum"]);
    let branches = junctors::KEYS.into_iter().filter(|key| can_test(&schema[key], steps[0]));
    let key = whole.chain(branches).find(|key| schema.get(key).is_some());
    let key = key.or(is_unique.then_some("x-kubernetes-list-type"));
    key.map(|key| format!("the `{key}`")).or_else(|| rules.next().map(named))
}

/// Returns true if the branches of a `oneOf` or the like can test the field or the items `step`.
fn can_test(branches: &Value, step: &str) -> bool {
    let text = branches.to_string();
    let words = [step, "enum", "minProperties", "maxProperties"];
    [ITEM, "*"].contains(&step)
        || words.iter().any(|word| text.contains(&Value::from(*word).to_string()))
}

/// The type of a list decides whether the order of its items matters to `==`, `!=` and `+`.
fn can_compare_lists(rule: &str) -> bool {
    ["==", "!=", "+", " in "].iter().any(|operator| rule.contains(operator))
}

fn named(rule: &str) -> String {
    format!("the rule `{}`", kab_condition::rules::one_line(rule))
}
