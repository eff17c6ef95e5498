//! Fills in what a scenario knows only after `--set`: `{parameter:NAME}` in expressions, and the names of its CRD, such
//! as `{entity:group}`, in steps.

use kab_terms::counts::grouped;

use crate::diagnostic::problem::Problem;
use crate::diagnostic::suggest::quoted;
use crate::expand::path;
use crate::model::unit::{Bytes, Rate, Span};
use crate::parse::tree::{Data, Node};

const EXPRESSIONS: [&str; 3] = ["/spec/claims", "/spec/headline", "/spec/picture"];

const NAMES: [(&str, &str); 2] = [
    ("{entity:group}", "/spec/entity/manifest/spec/group"),
    ("{entity:plural}", "/spec/entity/manifest/spec/names/plural"),
];

/// Replaces each `{parameter:NAME}` with a double: a count, bytes, a rate per second, or seconds. A sentence
/// gets the value as it was written.
pub fn fill_parameters(root: &mut Node, arguments: &[String]) -> Vec<Problem> {
    let parameters = root.at("/spec/parameters").map(|found| found.node.entries().to_vec());
    let mut problems = Vec::new();
    for (key, parameter) in parameters.unwrap_or_default() {
        let reference = format!("{{parameter:{}}}", key.name);
        let Some(default) = parameter.get("default") else { continue };
        let assignment = format!("{}=", key.name);
        let argument = arguments.iter().rfind(|argument| argument.starts_with(&assignment));
        let given = argument.and_then(|argument| path::parse(argument).ok());
        let value = given.as_ref().map_or(default, |(_, value)| value);
        fill_sentences(root, &reference, &as_written(value));
        let mut expressions = EXPRESSIONS.iter().filter_map(|pointer| root.at(pointer));
        if !expressions.any(|found| mentions(found.node, &reference)) {
            continue;
        }
        let number = number(value, default).unwrap_or_else(|message| {
            problems.push(value.problem(message));
            1.0
        });
        for pointer in EXPRESSIONS {
            if let Some(node) = root.at_mut(pointer) {
                replace(node, &reference, &format!("{number:?}"));
            }
        }
    }
    problems
}

/// Fills in the title, the sentence of the picture, and the sentences of the claims, any of which can head a report.
fn fill_sentences(root: &mut Node, reference: &str, text: &str) {
    for pointer in ["/metadata/title", "/spec/picture/shows"] {
        if let Some(sentence) = root.at_mut(pointer) {
            replace(sentence, reference, text);
        }
    }
    if let Some(claims) = root.at_mut("/spec/claims") {
        fill_statements(claims, reference, text);
    }
}

fn fill_statements(node: &mut Node, reference: &str, text: &str) {
    match &mut node.data {
        Data::List(items) => {
            items.iter_mut().for_each(|item| fill_statements(item, reference, text));
        }
        Data::Map(entries) => {
            for (key, value) in entries {
                if key.name == "statement" || key.name == "otherwise" {
                    replace(value, reference, text);
                } else {
                    fill_statements(value, reference, text);
                }
            }
        }
        _ => {}
    }
}

fn as_written(value: &Node) -> String {
    let json = value.to_json();
    match (value.text(), json.as_u64()) {
        (Some(text), _) => spaced_size(text).unwrap_or_else(|| text.to_owned()),
        (None, Some(count)) => grouped(count),
        (None, None) => json.to_string(),
    }
}

/// Turns `4000MB` into `4,000 MB`. Returns `None` if `text` is not a whole number with a unit of bytes.
fn spaced_size(text: &str) -> Option<String> {
    text.parse::<Bytes>().ok()?;
    let (amount, unit) = text.split_at(text.find(char::is_alphabetic)?);
    Some(format!("{} {unit}", grouped(amount.parse().ok()?)))
}

/// Reads `value` in the unit of `default`.
fn number(value: &Node, default: &Node) -> Result<f64, String> {
    let text = value.text().map_or_else(|| value.to_json().to_string(), str::to_owned);
    let Some(example) = default.text() else {
        return value
            .to_json()
            .as_f64()
            .ok_or_else(|| format!("{} is not a number", quoted(&text)));
    };
    let number = if example.parse::<Rate>().is_ok() {
        text.parse().map(Rate::per_second)
    } else if example.parse::<Span>().is_ok() {
        text.parse().map(|span: Span| span.duration().as_secs_f64())
    } else {
        text.parse().map(|size: Bytes| size.get() as f64)
    };
    number.map_err(|error| error.to_string())
}

/// Fills in the names of the CRD. `written_group` is the one that it had before `--set`. Returns a warning if the steps
/// still name that one.
pub fn fill_names(root: &mut Node, written_group: Option<&str>) -> Option<Problem> {
    for (reference, pointer) in NAMES {
        let name = root.at(pointer)?.node.text()?.to_owned();
        replace(root.at_mut("/spec/steps")?, reference, &name);
    }
    let version = tested_version(root)?.to_owned();
    replace(root.at_mut("/spec/steps")?, "{entity:version}", &version);
    let old = written_group.filter(|old| Some(*old) != group(root))?;
    let step = root
        .items_at("/spec/steps")
        .iter()
        .find(|step| mentions(step, old) && group(root).is_some_and(|new| !mentions(step, new)))?;
    let message =
        format!("this step names the group {}, so it does not test your CRD", quoted(old));
    let help = "use `suite:your-crd`, or write `{entity:group}` and `{entity:plural}` in a copy of this scenario";
    Some(step.problem(message).help(help).warning())
}

fn tested_version(root: &Node) -> Option<&str> {
    let entity = root.at("/spec/entity")?.node;
    if let Some(version) = entity.text_at("version") {
        return Some(version);
    }
    let is_stored = |version: &&Node| version.get("storage").is_some_and(|on| on.to_json() == true);
    entity.items_at("/manifest/spec/versions").iter().find(is_stored)?.text_at("name")
}

pub fn group(root: &Node) -> Option<&str> {
    root.at(NAMES[0].1)?.node.text()
}

fn mentions(node: &Node, text: &str) -> bool {
    node.to_json().to_string().contains(text)
}

fn replace(node: &mut Node, old: &str, new: &str) {
    match &mut node.data {
        Data::String(text) if text.contains(old) => *text = text.replace(old, new),
        Data::List(items) => items.iter_mut().for_each(|item| replace(item, old, new)),
        Data::Map(entries) => entries.iter_mut().for_each(|(_, value)| replace(value, old, new)),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use crate::{Style, load, load_text};

    fn confirmed(sets: &[&str]) -> Result<String, String> {
        let text = "{ apiVersion: kab.dev/v1alpha1, kind: Scenario, metadata: { name: a, summary: b }, \
             spec: { question: c, systems: [naive], steps: [{ name: s, seed: { count: 1 } }], \
             parameters: { room: { description: d, default: 1KiB }, rate: { description: e, default: 2/s } }, \
             claims: [{ id: f, statement: g, confirmed: 'double(s.ops.ok) * {parameter:rate} < {parameter:room}', \
             refuted: '!run.valid' }] } }";
        let sets = Vec::from_iter(sets.iter().map(|&set| set.to_owned()));
        let loaded = load_text("a.yaml", text.to_owned(), None, &sets);
        let loaded = loaded.map_err(|problems| problems.render(Style::Plain))?;
        Ok(loaded.scenario.spec.claims[0].confirmed.clone())
    }

    #[test]
    fn a_claim_computes_with_a_parameter_in_the_unit_of_its_default() {
        assert_eq!(confirmed(&[]).unwrap(), "double(s.ops.ok) * 2.0 < 1024.0");
        let changed = confirmed(&["room=1GB", "rate=30/m", "room=2MB"]).unwrap();
        assert_eq!(changed, "double(s.ops.ok) * 0.5 < 2000000.0");
        assert!(confirmed(&["room=2/s"]).unwrap_err().contains("\"2/s\" is not"));
    }

    #[test]
    fn the_title_and_the_sentences_of_claims_name_a_parameter_as_text() {
        let sets = ["objects=9000", "noun=orders", "memory=4000MB"].map(str::to_owned);
        let scenario = load("budgets", &sets).unwrap().scenario;
        let title = scenario.metadata.title.unwrap();
        assert!(title.starts_with("9,000 orders fit an API server with 4,000 MB"), "{title}");
        let claims = serde_json::to_string(&scenario.spec.claims).unwrap();
        assert!(claims.contains("With 9,000 orders, ") && !claims.contains("9000.0"), "{claims}");
    }

    #[test]
    fn only_a_size_gets_a_space() {
        let spaced = ["16GiB", "5/s", "11m", "2 orders"].map(super::spaced_size);
        assert_eq!(spaced, [Some("16 GiB".to_owned()), None, None, None]);
    }

    #[test]
    fn the_sentence_of_a_picture_names_a_parameter_as_it_was_written() {
        let sets = ["objects=54000", "writes=5/s"].map(str::to_owned);
        let shows = load("budgets", &sets).unwrap().scenario.spec.picture.unwrap().shows;
        assert!(
            shows.starts_with("20 clients watch 54,000 objects, while others send updates at 5/s."),
            "{shows}"
        );
    }

    #[test]
    fn a_step_that_names_the_replaced_group_gets_a_warning() {
        let warns = |scenario: &str| {
            let sets = ["entity.manifest.spec.group=zoo.example.org".to_owned()];
            let warnings = load(scenario, &sets).unwrap().warnings;
            warnings.iter().any(|warning| warning.to_string().contains("does not test your CRD"))
        };
        assert!(warns("quick-watches") && !warns("your-crd-watches"));
    }
}
