//! Reports each placeholder that its step would send as it is written.
//!
//! Bodies and manifests also have braces that are not meant for kab, as in CEL, SQL or a shell script. So outside of
//! paths, only the names that kab knows, and typos of them, count as placeholders. These get a warning, because a route or
//! a log format can have `{name}`, too. They are errors only where the text cannot be meant.

use crate::diagnostic::problem::Problem;
use crate::diagnostic::source::Place;
use crate::diagnostic::suggest::{quoted, suggestion};
use crate::model::step_view::StepView;
use crate::model::steps::VerbKind;
use crate::model::steps::request::{ITEM, LITERAL, placeholders};
use crate::parse::substring;
use crate::parse::tree::Node;

/// `{namespace2}` and so on, and `{STEP}` for the value that an earlier request selected.
const EARLIER: &str = "STEP";

const OF_REQUEST: &[&str] = &["namespace", EARLIER, "i", "turn", "filler"];
const OF_BOUNDARY: &[&str] = &["namespace", EARLIER, "i", "filler", "before"];
const OF_BEFORE: &[&str] = &["namespace", EARLIER, "i"];
const SHARED: &[&str] = &["namespace", EARLIER];

/// A verb, its fields, and the placeholders that the runner expands in and below these. Any other field has none.
const EXPANDED: [(VerbKind, &[&str], &[&str]); 9] = [
    (VerbKind::Request, &["path", "bodyFrom", "body", "headers", "until/otherThan"], OF_REQUEST),
    (VerbKind::Boundary, &["path", "body", "headers"], OF_BOUNDARY),
    (VerbKind::Boundary, &["before/path", "before/body"], OF_BEFORE),
    (VerbKind::Boundary, &["filler/of"], &["n"]),
    (VerbKind::Apply, &["manifests"], &["namespace", EARLIER, "i", "filler"]),
    (VerbKind::Copy, &["of"], SHARED),
    (
        VerbKind::Access,
        &[
            "objects",
            "identities",
            "namespaces",
            "intent/who",
            "intent/in",
            "planted/who",
            "planted/in",
        ],
        SHARED,
    ),
    (VerbKind::Sql, &["statement"], &["namespace"]),
    (VerbKind::Subscribe, &["selector"], &["i"]),
];

/// The placeholders of all steps, and those of an entity's template.
const ALL: [&str; 14] = [
    "namespace",
    "i",
    "turn",
    "filler",
    "before",
    "n",
    "repeat",
    "name",
    "text",
    "time",
    "op",
    "number",
    "digits",
    "oneOf",
];

const WITH_ARGUMENT: [&str; 4] = ["number", "digits", "oneOf", "repeat"];

/// In these fields, braces have no other use.
const PATHS: [&str; 5] = ["path", "bodyFrom", "of", "before/path", "until/otherThan"];

/// The API server rejects braces in these fields.
const NAMES: [&str; 3] = ["manifests/metadata/name", "manifests/metadata/namespace", "selector"];

/// Shorter words resemble each other by chance.
const MIN_LETTERS_OF_TYPO: usize = 5;

pub fn problems(spec: &Node, steps: &[StepView<'_>], instances: u64) -> Vec<Problem> {
    let mut problems = Vec::new();
    for (index, step) in steps.iter().enumerate() {
        let Some((verb, settings)) = step.verb else { continue };
        let mut check = Check {
            spec,
            steps,
            earlier: &steps[..index],
            verb,
            instances,
            has_items: settings.get("itemsOf").is_some(),
            problems: &mut problems,
        };
        check.visit(settings, "", false);
    }
    problems
}

struct Check<'a> {
    spec: &'a Node,
    steps: &'a [StepView<'a>],
    earlier: &'a [StepView<'a>],
    verb: VerbKind,
    instances: u64,
    has_items: bool,
    problems: &'a mut Vec<Problem>,
}

impl Check<'_> {
    /// `field` is the path of `node` in the step, without the indices of lists.
    fn visit(&mut self, node: &Node, field: &str, is_repeated: bool) {
        if self.is_from_other_file(node) {
            return;
        }
        if let Some(text) = node.text() {
            self.text(text, field, is_repeated, |range| substring::place(node, range));
        }
        node.items().iter().for_each(|item| self.visit(item, field, is_repeated));
        for (key, value) in node.entries() {
            let repeats =
                self.verb == VerbKind::Apply && node.entries().len() == 1 && is_repeat(&key.name);
            if !repeats {
                // The names of headers are sent as they are.
                let field = if field == "headers" { "" } else { field };
                self.text(&key.name, field, is_repeated, |_| key.place.clone());
            }
            // The API documentation in a CRD often has paths such as `/pods/{name}`.
            if !(key.name == "description" && field.contains("openAPIV3Schema")) {
                let below = format!("{field}/{}", key.name);
                self.visit(value, below.trim_start_matches('/'), is_repeated || repeats);
            }
        }
    }

    /// Such a manifest may not be written for kab.
    fn is_from_other_file(&self, node: &Node) -> bool {
        let source = node.place.source();
        source != self.spec.place.source() && source.name() != "--set"
    }

    fn text(
        &mut self,
        text: &str,
        field: &str,
        is_repeated: bool,
        place: impl Fn(std::ops::Range<usize>) -> Place,
    ) {
        let expanded = self.expanded_in(field);
        let well_formed = placeholders(text);
        for (inside, range) in braced_words(text) {
            let is_well_formed = well_formed.iter().any(|(_, other)| *other == range);
            if is_well_formed && self.is_expanded(inside, expanded) || is_repeated && inside == "n"
            {
                continue;
            }
            let is_path = PATHS.contains(&field) && !expanded.is_empty();
            let is_placeholder = is_path || self.is_placeholder(inside);
            let is_certain =
                is_path || (is_placeholder && (NAMES.contains(&field) || is_only_for_kab(inside)));
            let is_foreign = !is_path && is_foreign(&text[..range.start], &text[range.end..]);
            if !is_foreign && (is_placeholder || self.resembles_placeholder(inside)) {
                let (message, help) = self.explain(inside, expanded, is_well_formed);
                let problem = Problem::new(place(range), message).help(help);
                self.problems.push(if is_certain { problem } else { problem.warning() });
            }
        }
    }

    fn expanded_in(&self, field: &str) -> &'static [&'static str] {
        let contains = |parent: &&str| {
            field.strip_prefix(parent).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
        };
        let row = EXPANDED
            .iter()
            .find(|(verb, fields, _)| *verb == self.verb && fields.iter().any(contains));
        row.map_or(&[], |(.., names)| names)
    }

    fn is_expanded(&self, inside: &str, expanded: &[&str]) -> bool {
        let of_others = instance_of(inside)
            .is_some_and(|number| (1..=self.instances).contains(&number))
            || self.selecting_steps().any(|name| name == inside);
        expanded.contains(&inside)
            || (expanded.contains(&EARLIER) && of_others)
            || (self.has_items && !expanded.is_empty() && inside.starts_with(ITEM))
            || (expanded.contains(&"namespace") && inside.starts_with(LITERAL))
    }

    /// Returns the names of the earlier requests that have a value.
    fn selecting_steps(&self) -> impl Iterator<Item = &str> {
        let selects = |step: &&StepView<'_>| {
            step.verb.is_some_and(|(verb, request)| {
                verb == VerbKind::Request && request.get("select").is_some()
            })
        };
        self.earlier.iter().filter(selects).filter_map(|step| step.name)
    }

    fn is_placeholder(&self, inside: &str) -> bool {
        let mut requests = self.steps.iter().filter(|step| step.is(&[VerbKind::Request]));
        match inside.split_once(':') {
            // CEL has maps such as `{name:1}` and `{number: 5}`.
            Some((name, argument)) => {
                let is_range = argument
                    .split_once("..")
                    .is_some_and(|(low, _)| low.trim().parse::<f64>().is_ok());
                is_range
                    || inside.starts_with(LITERAL)
                    || (inside.starts_with(ITEM)
                        && argument.contains('.')
                        && !argument.starts_with(' '))
                    || (WITH_ARGUMENT.contains(&name) && !argument.starts_with(' '))
            }
            None => {
                instance_of(inside).is_some()
                    || ALL.contains(&inside)
                    || requests.any(|step| step.name == Some(inside))
            }
        }
    }

    fn resembles_placeholder(&self, inside: &str) -> bool {
        let word = inside.trim().to_lowercase();
        ALL.into_iter()
            .chain(self.selecting_steps())
            .any(|name| is_same_or_typo(&word, &name.to_lowercase()))
    }

    /// Returns the message and the help for a placeholder that is not among those `expanded`.
    fn explain(&self, inside: &str, expanded: &[&str], can_escape: bool) -> (String, String) {
        let name = inside.split(':').next().unwrap_or_default().trim();
        let shown = quoted(&format!("{{{inside}}}"));
        let own = || expanded.iter().copied().filter(|name| *name != EARLIER);
        let escape = match can_escape && expanded.contains(&"namespace") {
            true => format!("; for the text itself, write `{{{LITERAL}{inside}}}`"),
            false => String::new(),
        };
        if expanded.is_empty() {
            let message =
                format!("kab does not expand {shown}, because this field has no placeholders");
            return (message, "write the value itself".to_owned());
        }
        if self.verb == VerbKind::Request && inside.starts_with(ITEM) {
            let help = match self.has_items {
                true => {
                    "name the field with letters, digits, dashes and dots, as in `{item:spec.customer}`"
                }
                false => "add `itemsOf` with the name of a step that reads a list",
            };
            return (format!("{shown} has no value"), help.to_owned());
        }
        if expanded.contains(&EARLIER) && instance_of(inside).is_some() {
            return (format!("{shown} has no instance"), "raise `instances`".to_owned());
        }
        if expanded.contains(&EARLIER)
            && self
                .earlier
                .iter()
                .any(|step| step.name == Some(name) && step.is(&[VerbKind::Request]))
        {
            let help = "add a JSON pointer to that step, such as `select: /metadata/name`";
            return (
                format!("{shown} has no value, because that step has no `select`"),
                format!("{help}{escape}"),
            );
        }
        if ALL.contains(&name) || !expanded.contains(&EARLIER) {
            let own: Vec<_> = own().map(|name| format!("`{{{name}}}`")).collect();
            let spread = match name {
                "number" | "digits" => {
                    "; to spread objects over namespaces, use `namespaces` in a `seed` or `load` step"
                }
                _ => "",
            };
            let help = format!("this field has {}{spread}{escape}", own.join(", "));
            return (format!("kab does not expand {shown} here"), help);
        }
        let similar = suggestion(name, self.selecting_steps().chain(own())).unwrap_or_default();
        (
            format!("no earlier `request` is named {}", quoted(name)),
            (similar + &escape).replace("?; for", "? For"),
        )
    }
}

/// Like [`placeholders`], but also finds those with spaces or other wrong characters.
fn braced_words(text: &str) -> impl Iterator<Item = (&str, std::ops::Range<usize>)> {
    text.match_indices('{').filter_map(|(open, _)| {
        let rest = &text[open + 1..];
        let end = rest.find(['{', '}']).filter(|end| rest[*end..].starts_with('}'))?;
        let name = rest[..end].split(':').next()?.trim();
        let is_word = name.starts_with(|c: char| c.is_ascii_alphabetic())
            && name.chars().all(|c| c.is_ascii_alphanumeric() || "_-".contains(c));
        is_word.then_some((&rest[..end], open..open + end + 2))
    })
}

/// Returns true for the braces of other tools, by the text around them: `${name}`, `{{name}}` and GraphQL's `{items{name}}`.
fn is_foreign(before: &str, after: &str) -> bool {
    before.ends_with(['$', '%'])
        || (after.trim_start().starts_with('}') && !before.trim_end().ends_with(':'))
}

/// Returns true for the forms that other languages do not have, such as `{number:1..5}`.
fn is_only_for_kab(inside: &str) -> bool {
    let has_range = inside
        .split_once(':')
        .is_some_and(|(name, argument)| WITH_ARGUMENT.contains(&name) && argument.contains(".."));
    has_range || instance_of(inside).is_some()
}

/// Returns 2 for `namespace2`.
fn instance_of(inside: &str) -> Option<u64> {
    inside.strip_prefix("namespace")?.parse().ok()
}

fn is_repeat(key: &str) -> bool {
    key.starts_with("{repeat:") && key.ends_with('}') && key.contains("..")
}

fn is_same_or_typo(word: &str, name: &str) -> bool {
    let is_long = word.len().min(name.len()) >= MIN_LETTERS_OF_TYPO;
    word == name || (is_long && strsim::osa_distance(word, name) == 1)
}

#[cfg(test)]
mod tests {
    use crate::testing::{load_errors, scenario, with_steps};

    /// `step` follows the request `made`, which selects a value, and `plain`, which does not.
    fn message(step: &str) -> String {
        let earlier = "{ name: made, request: { path: /a, select: /id } }, { name: plain, request: { path: /a } }";
        with_steps(&format!("{earlier}, {{ name: last, {step} }}"))
    }

    const MAP: &str = "apiVersion: v1, kind: ConfigMap, metadata: { name: a }";

    #[test]
    fn a_placeholder_that_would_be_sent_as_text_is_reported_in_any_field() {
        for (step, expected) in [
            ("request: { path: '/shelf-{number:0..3}' }", "use `namespaces`"),
            ("request: { path: '/shelf-{number: 0..3}' }", "use `namespaces`"),
            ("request: { path: '/{Namespace}' }", "did you mean `namespace`"),
            ("request: { path: '/{ i }' }", "does not expand"),
            ("request: { path: /, body: 'a-{digits:4}' }", "does not expand"),
            ("request: { path: '/{unheard}' }", "no earlier `request`"),
            ("request: { path: /, body: { a: ['x-{name}'] } }", "does not expand `{name}` here"),
            ("request: { path: /, body: { '{op}': 1 } }", "`{op}`"),
            ("request: { path: /, body: '{namespce}' }", "did you mean `namespace`"),
            ("request: { path: /, body: '{plain}' }", "no `select`"),
            ("request: { path: /, body: '{last}' }", "no earlier `request`"),
            ("request: { path: /, headers: { a: '{namespace2}' } }", "no instance"),
            ("request: { path: /, headers: { 'a-{i}': b } }", "no placeholders"),
            ("request: { path: /, select: '/items/{i}' }", "no placeholders"),
            (
                "request: { path: /, select: /a, until: { status: 200, value: '{made}', atMost: 1s } }",
                "no placeholders",
            ),
            ("copy: { of: '/api/v1/a-{i}', count: 2 }", "`{i}` here"),
            ("webhook: { behaves: slow, ignore: ['{namespace}'] }", "no placeholders"),
            ("subscribe: { client: raw, selector: 'a={namespace}' }", "this field has `{i}`"),
            ("scanFiles: { find: 'secret of {made}' }", "no placeholders"),
            (
                "boundary: { path: '/{turn}', body: '{filler}', filler: { upTo: 1kB } }",
                "`{turn}` here",
            ),
            (
                &format!("apply: {{ manifests: [{{ {MAP}, data: {{ a: '{{n}}' }} }}] }}"),
                "`{n}` here",
            ),
            (
                &format!("apply: {{ manifests: [{{ {MAP}, data: {{ a: '{{digits:1..9}}' }} }}] }}"),
                "here",
            ),
        ] {
            assert!(message(step).contains(expected), "{step}: {}", message(step));
        }
    }

    #[test]
    fn a_plain_word_is_an_error_only_in_paths_and_names() {
        let apply = |fields: &str| {
            format!("apply: {{ manifests: [{{ apiVersion: v1, kind: ConfigMap, {fields} }}] }}")
        };
        for (step, sign) in [
            ("request: { path: /, body: '{filter}' }", '!'),
            ("request: { path: /, body: 'Dear {name}, {number:03d} {plain}' }", '!'),
            ("scanFiles: { find: 'logged at {time}' }", '!'),
            (&apply("metadata: { name: a }, data: { link: '/carts/{name}/{op}' }"), '!'),
            (&apply("metadata: { name: 'a-{name}' }"), 'x'),
            ("request: { path: '/carts/{name}' }", 'x'),
            ("request: { path: /, body: '{number:1..5}' }", 'x'),
        ] {
            assert!(message(step).trim_start().starts_with(sign), "{step}: {}", message(step));
        }
        let sql = r#"systems: [conventional], steps: [{ name: a, sql: { statement: "select doc #> '{text}' from t" } }]"#;
        assert_eq!(load_errors(scenario(sql)), "");
    }

    #[test]
    fn expanded_placeholders_and_other_braces_pass() {
        for text in [
            "{namespace}/{made}/{i}/{filler}",
            "{literal:name}",
            "size({name:1}) > 0 && self.a.orValue({}) == {number: 5} && Object{spec: {id}}",
            "^[a-z]{2,5}$ ${name} {{name}} {.metadata.name} {orders{id items{name}}}",
        ] {
            for step in [
                format!("request: {{ path: /, body: '{text}' }}"),
                format!("apply: {{ manifests: [{{ {MAP}, data: {{ a: '{text}' }} }}] }}"),
            ] {
                assert_eq!(message(&step), "", "{step}");
            }
        }
        let repeated = "data: { '{repeat:2..2}': { 'k{n}': v } }";
        assert_eq!(message(&format!("apply: {{ manifests: [{{ {MAP}, {repeated} }}] }}")), "");
    }
}
