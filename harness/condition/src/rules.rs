//! Evaluates the validation rules of a CRD (`x-kubernetes-validations`) without an API server.
//!
//! Rules that need more than standard CEL are skipped: `oldSelf`, escaped field names, and the
//! functions of Kubernetes. The API server checks them before the first step.

use std::collections::HashMap;

use cel::{ExecutionError, Program};
use serde::de::DeserializeSeed;
use serde_json::Value;

use super::fields::Fields;
use crate::context;

/// A rule that a value breaks.
#[derive(Debug)]
pub struct Violation<'a> {
    /// JSON pointer to the value.
    pub at: String,
    /// The part of the CRD's schema that describes the value and contains the rule.
    pub schema: &'a Value,
    /// The rule's CEL text.
    pub rule: &'a str,
    /// The rule's message, or else the rule.
    pub message: &'a str,
}

/// Checks objects. It keeps the compiled rules, because compiling is slow.
#[derive(Default)]
pub struct Rules(HashMap<String, Option<Program>>);

impl Rules {
    /// Returns the rules of `schema` that `object` breaks. Defaults must already be applied.
    pub fn violations<'a>(&mut self, object: &Value, schema: &'a Value) -> Vec<Violation<'a>> {
        let mut found = Vec::new();
        self.visit(object, schema, "", &mut found);
        found
    }

    fn visit<'a>(
        &mut self,
        value: &Value,
        schema: &'a Value,
        at: &str,
        found: &mut Vec<Violation<'a>>,
    ) {
        for (rule, message) in rules_of(schema) {
            if self.is_broken(rule, value) {
                found.push(Violation { at: at.to_owned(), schema, rule, message });
            }
        }
        for (name, field) in value.as_object().into_iter().flatten() {
            let schema = schema["properties"].get(name).unwrap_or(&schema["additionalProperties"]);
            let at = format!("{at}/{}", name.replace('~', "~0").replace('/', "~1"));
            self.visit(field, schema, &at, found);
        }
        for (index, item) in value.as_array().into_iter().flatten().enumerate() {
            self.visit(item, &schema["items"], &format!("{at}/{index}"), found);
        }
    }

    fn is_broken(&mut self, rule: &str, value: &Value) -> bool {
        if value.is_null() || rule.contains("oldSelf") || rule.contains("__") {
            return false;
        }
        let program = self.0.entry(rule.to_owned()).or_insert_with(|| Program::compile(rule).ok());
        let Some(program) = program else { return false };
        let reads = Fields::of("self", program.expression());
        let Ok(value) = reads.deserialize(value) else { return false };
        let mut context = context();
        context.add_variable_as_val("self", value);
        matches!(
            program.execute(&context),
            Ok(cel::Value::Bool(false)) | Err(ExecutionError::NoSuchKey(_))
        )
    }
}

/// Returns false only if the result of `rule` cannot depend on the field at `path` below `self`. In the path, `[]` is
/// any item of a list, and `*` any key of a map.
pub fn can_read(rule: &str, path: &[&str]) -> bool {
    let Ok(program) = Program::compile(rule) else { return true };
    ["self", "oldSelf"].iter().any(|name| Fields::of(name, program.expression()).include(path))
}

/// Returns true if two rules differ at most in white space, comments and brackets that have no meaning.
pub fn is_same_rule(a: &str, b: &str) -> bool {
    let parse = |rule| Program::compile(rule).ok();
    one_line(a) == one_line(b)
        || parse(a).zip(parse(b)).is_some_and(|(a, b)| a.expression() == b.expression())
}

/// Returns `rule` with one space in place of each run of white space, except in its strings. A rule with a comment or a
/// special form of string stays as it is.
pub fn one_line(rule: &str) -> String {
    let (mut line, mut quote, mut is_escaped) = (String::new(), None, false);
    for (at, c) in rule.char_indices() {
        let is_quote = ['"', '\''].contains(&c);
        match quote {
            Some(open) => {
                quote = quote.filter(|_| c != open || is_escaped);
                is_escaped = c == '\\' && !is_escaped;
            }
            None if ["//", "'''", "\"\"\""].iter().any(|start| rule[at..].starts_with(start))
                || (is_quote && line.ends_with(['r', 'R'])) =>
            {
                return rule.trim().to_owned();
            }
            None if c.is_whitespace() => {
                line.extend((!line.ends_with(' ')).then_some(' '));
                continue;
            }
            None => quote = is_quote.then_some(c),
        }
        line.push(c);
    }
    line.trim().to_owned()
}

/// Returns each rule directly in `schema`, with its message.
pub fn rules_of(schema: &Value) -> impl Iterator<Item = (&str, &str)> {
    schema["x-kubernetes-validations"].as_array().into_iter().flatten().filter_map(|entry| {
        let rule = entry["rule"].as_str()?;
        Some((rule, entry["message"].as_str().unwrap_or(rule)))
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_rules_that_are_known_to_fail_are_reported() {
        let broken = |rule: &str| {
            let item = json!({ "x-kubernetes-validations": [{ "rule": rule }] });
            let schema = json!({ "properties": { "list": { "items": item } } });
            let found = Rules::default().violations(&json!({ "list": [{ "n": 1 }] }), &schema);
            found.into_iter().map(|one| one.at).collect::<Vec<_>>()
        };
        for rule in ["self.n > 1", "self.missing > 1", "has(self.n) == has(self.missing)"] {
            assert_eq!(broken(rule), ["/list/0"], "{rule}");
        }
        for rule in ["self.n == 1", "self != oldSelf", "isURL(self.n)", "has(self.__in__)", "("] {
            assert!(broken(rule).is_empty(), "{rule}");
        }
    }

    #[test]
    fn only_white_space_without_a_meaning_is_removed() {
        assert_eq!(
            one_line(" self ==\n  'a  b' ||  self == \"\\\"  \"\n"),
            "self == 'a  b' || self == \"\\\"  \""
        );
        for rule in ["self > 1 // or\n || true", "self == r'\\' || self == '  '"] {
            assert_eq!(one_line(rule), rule);
        }
    }

    #[test]
    fn rules_are_the_same_if_they_parse_alike() {
        assert!(is_same_rule("self==oldSelf", "(self == oldSelf) // never changes"));
        for (a, b) in [
            ("self == 'a b'", "self == 'a  b'"),
            ("self > 1", "self > 1.0"),
            ("self > 1", "self >= 1"),
            ("(", "(("),
        ] {
            assert!(!is_same_rule(a, b), "{a}, {b}");
        }
    }

    #[test]
    fn a_rule_reads_the_fields_that_it_names_and_all_below_them() {
        for (rule, path, expected) in [
            ("has(self.a)", &["a"][..], true),
            ("has(self.a)", &["b"], false),
            ("self.a == oldSelf.b", &["b", "c"], true),
            ("self.a.b > 1", &["a", "c"], false),
            ("self.all(x, x.a > 1)", &["[]", "a"], true),
            ("self.all(x, x.a > 1)", &["[]", "b"], false),
            ("self.all(key, key != '')", &["*", "b"], true),
            ("self.a__dash__b > 1", &["a-b"], true),
            ("self.?a.orValue(1) > 0", &["a"], true),
        ] {
            assert_eq!(can_read(rule, path), expected, "{rule}, {path:?}");
        }
    }
}
