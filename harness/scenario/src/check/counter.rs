//! Checks that the CRD lets a `contend` step increment its counter.

use serde_json::Value;

use crate::diagnostic::problem::Problem;
use crate::diagnostic::suggest::{quoted, suggestion};
use crate::model::{Contend, Entity};
use crate::parse::tree::Node;

const HELP: &str = "name a field with `type: integer` in the CRD, or write `counter: annotation`";

pub(super) fn problem(step: &Node, entity: &Entity) -> Option<Problem> {
    let field = step.at("/counter/field")?.node;
    wrong_field(field, entity.schema()?).or_else(|| low_maximum(step, field, entity))
}

fn wrong_field(field: &Node, mut schema: &Value) -> Option<Problem> {
    for name in field.text()?.split('.') {
        let additional = schema.get("additionalProperties").filter(|more| **more != false);
        schema = match schema["properties"].get(name).or(additional) {
            Some(below) => below,
            None if schema["x-kubernetes-preserve-unknown-fields"] == true => return None,
            None => {
                let known = schema["properties"].as_object().into_iter().flatten();
                let similar = suggestion(name, known.map(|(key, _)| key.as_str()));
                let problem = field.problem(format!("the CRD does not define {}", quoted(name)));
                return Some(problem.help(similar.unwrap_or_else(|| HELP.to_owned())));
            }
        };
    }
    if let Some(kind) = schema["type"].as_str().filter(|kind| !["integer", "number"].contains(kind))
    {
        return Some(
            field
                .problem(format!("a counter is a number, but this field has `type: {kind}`"))
                .help(HELP),
        );
    }
    let keyword = ["enum", "multipleOf"]
        .into_iter()
        .find(|key| schema.get(key).is_some_and(|value| *value != 1))?;
    let message = format!(
        "a counter rises by 1, so the API server rejects it once it breaks this field's `{keyword}`"
    );
    Some(field.problem(message).help("use a field without that limit").warning())
}

fn low_maximum(step: &Node, field: &Node, entity: &Entity) -> Option<Problem> {
    let step: Contend = serde_json::from_value(step.to_json()).ok()?;
    let range = entity.counter_range(field.text()?, &step);
    let highest = range.highest?;
    let room = highest.saturating_sub(range.start);
    let help =
        "use a field with a higher `maximum`, raise it in a copy of the CRD, or shorten `for`";
    if room < 1 {
        return Some(
            field
                .problem(format!(
                    "this counter cannot rise, because the CRD allows at most {highest}"
                ))
                .help(help),
        );
    }
    let message = format!(
        "this counter starts at {}, and the CRD allows at most {highest}, so the API server rejects all but the first \
         {room} increments",
        range.start
    );
    let can_reach = step.max_increments() > room;
    can_reach.then(|| field.problem(message).help(help).warning())
}

#[cfg(test)]
mod tests {
    use crate::testing::{entity, with_spec};

    #[test]
    fn the_limits_of_the_field_are_reported_before_the_run() {
        for (schema, template, expected) in [
            ("type: integer, minimum: 3", "level: 7", ""),
            ("type: integer, maximum: 27", "level: 7", ""),
            ("type: integer, maximum: 26", "level: 7", ""),
            ("type: integer, maximum: 19", "level: 7", "starts at 0,"),
            ("type: integer, minimum: 7, maximum: 26", "level: 7", "starts at 7,"),
            ("type: integer, minimum: -2, maximum: 7", "level: 7", "starts at -2,"),
            ("type: integer, minimum: 3, exclusiveMinimum: true, maximum: 9", "", "starts at 4,"),
            ("type: integer, minimum: 3, maximum: 4, exclusiveMaximum: true", "", "cannot rise"),
            ("type: integer, multipleOf: 5", "", "`multipleOf`"),
            ("type: array", "", "`counter: annotation`"),
        ] {
            let entity = entity(&format!("level: {{ {schema} }}"), template);
            let step = "strategy: put, writers: [2], for: 10s, bursts: { pause: 1s }, counter: { field: spec.level }";
            let message =
                with_spec(&format!("{entity}, steps: [{{ name: s, contend: {{ {step} }} }}]"));
            assert!(
                message.contains(expected) && message.is_empty() == expected.is_empty(),
                "{schema}: {message}"
            );
        }
    }
}
