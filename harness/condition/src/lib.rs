//! CEL conditions on a Kubernetes object, such as `object.status.phase == "Ready"`. Steps use them
//! to decide whether an operator has reconciled the object.
//!
//! They run for each watch event of a measurement, so this crate is optimised, unlike `kab-scenario`.

pub mod absent;
mod fields;
pub mod rules;
mod simplify;

use std::fmt;
use std::sync::{Arc, LazyLock};

use cel::{Context, Env, Program, Value};
use serde::de::DeserializeSeed;
use serde_json::Deserializer;

use fields::Fields;

/// The CEL variable that holds the object.
const OBJECT: &str = "object";

/// A context with CEL's own functions and no variables. Declaring the functions takes
/// milliseconds, so that is done once.
pub fn context<'a, 'b>() -> Context<'a, 'b> {
    static FUNCTIONS: LazyLock<Arc<Env>> = LazyLock::new(|| Arc::new(Env::stdlib()));
    Context::with_env(Arc::clone(&FUNCTIONS))
}

/// A compiled condition.
pub struct Condition {
    program: Program,
    reads: Fields,
}

impl fmt::Debug for Condition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Condition")
    }
}

impl Condition {
    /// Compiles `text`.
    ///
    /// # Errors
    /// Returns a message if `text` is invalid CEL or does not use `object`.
    pub fn compile(text: &str) -> Result<Self, String> {
        let program = Program::compile(text).map_err(|errors| {
            let why: Vec<_> = errors.to_string().split_whitespace().map(str::to_owned).collect();
            format!("this is not a CEL expression: {}", why.join(" "))
        })?;
        if !program.references().has_variable(OBJECT) {
            return Err("this condition does not read `object`".to_owned());
        }
        let reads = Fields::of(OBJECT, program.expression());
        Ok(Self { program, reads })
    }

    /// Evaluates the condition on a JSON object. Returns false if it reads a missing field.
    pub fn holds(&self, object: &str) -> bool {
        let Ok(object) = self.reads.deserialize(&mut Deserializer::from_str(object)) else {
            return false;
        };
        let mut context = context();
        context.add_variable_as_val(OBJECT, object);
        matches!(self.program.execute(&context), Ok(Value::Bool(true)))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn evaluates_status_conditions() {
        let ready = "object.status.observedGeneration >= object.metadata.generation && \
                     object.status.conditions.exists(c, c.type == 'Ready' && c.status == 'True')";
        let ready = Condition::compile(ready).unwrap();
        let object = |observed: u64, status: &str| {
            let object = json!({ "metadata": { "generation": 2 }, "status": {
                "observedGeneration": observed, "conditions": [{ "type": "Ready", "status": status }],
            } });
            object.to_string()
        };
        assert!(ready.holds(&object(2, "True")));
        assert!(!ready.holds(&object(1, "True")) && !ready.holds(&object(2, "False")));
        assert!(!ready.holds(r#"{"metadata": {"generation": 1}}"#));
    }

    #[test]
    fn decodes_every_field_that_a_condition_reads() {
        let object = r#"{"metadata": {"name": "a", "labels": {"x/y": "\u0041"}}, "kind": "Big\n",
            "spec": {"n": 3, "big": 18446744073709551615, "half": 0.5, "none": null, "on": true},
            "status": {"list": [{"a": 1}, {"a": 2, "b": "B"}]}}"#;
        for condition in [
            "size(object) == 4 && object.kind == 'Big\\n'",
            "object.metadata.labels['x/y'] == 'A'",
            "object['spec']['n'] == 3 && object.spec.half < 1.0 && object.spec.big > 1.0",
            "has(object.spec.none) && object.spec.none == null && !has(object.spec.other)",
            "object.status.list.map(item, item.a) == [1, 2] && object.metadata.name in ['a']",
            "object.spec.on ? {'is': object.spec.n}.is == 3 : object.spec.n == 0",
            "[object].exists(each, each.kind.startsWith('Big'))",
            "object.status.list.all(item, item.a < object.spec.n)",
            "object.status.list.exists(item, item.a == 2) && object.status.list[1].b == 'B'",
            "object.status.list.filter(item, item.a == 2)[0].b == 'B'",
            "object.spec.all(field, field != 'a') && object.spec.exists(field, object.spec[field] == 3)",
        ] {
            assert!(Condition::compile(condition).unwrap().holds(object), "{condition}");
        }
    }

    #[test]
    fn rejects_invalid_conditions() {
        assert!(Condition::compile("object.status ==").unwrap_err().contains("not a CEL"));
        assert!(Condition::compile("status.phase == 'Ready'").unwrap_err().contains("`object`"));
    }
}
