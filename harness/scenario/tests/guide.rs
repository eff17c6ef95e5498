//! Tests that every YAML example in the manual loads and can be planned, and that every verb has an
//! example.

use crate::blocks;

use std::collections::BTreeSet;
use std::fmt::Write;
use std::fs;

use blocks::{Block, examples};
use kab_scenario::model::{Scenario, Verb};
use kab_scenario::{Plan, Style, load, load_text};

/// Default fields that complete a fragment, unless it sets them itself.
const DEFAULTS: [(&str, &str); 4] = [
    ("question", "question: Is this fragment right?\n"),
    ("systems", "systems: [naive, hardened]\n"),
    (
        "steps",
        "\
steps:
  - name: listen
    subscribe: { count: 1 }
  - name: fill
    seed: { count: 200 }
  - name: write
    load: { rate: 40/s, duration: 20s }
  - name: stored
    check: { stored: write }
",
    ),
    (
        "claims",
        "\
claims:
  - { id: some, statement: Some are written., confirmed: write.ops.ok > 0, refuted: write.ops.ok == 0 }
",
    ),
];

/// An entity whose CRD allows any field, up to its template.
const ENTITY: &str = "\
systems: [bare]
entity:
  manifest:
    apiVersion: apiextensions.k8s.io/v1
    kind: CustomResourceDefinition
    metadata: { name: orders.example.com }
    spec:
      group: example.com
      scope: Namespaced
      names: { plural: orders, kind: Order }
      versions:
        - name: v1
          served: true
          storage: true
          schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } }
  template:
    metadata: { annotations: { example.com/note: \"{text}\" } }
";

fn indented(text: &str) -> String {
    text.lines().map(|line| format!("  {line}\n")).collect()
}

/// Completes a fragment of `steps`, `claims`, `spec` or `template` to a whole scenario.
fn completed(fragment: &Block) -> String {
    let text = &fragment.text;
    let fields = match fragment.info.as_str() {
        "steps" => format!("{}{}", DEFAULTS[2].1, indented(text)),
        "claims" => format!("claims:\n{}", indented(text)),
        "spec" => text.clone(),
        "template" => format!("{ENTITY}{}", indented(&indented(text))),
        other => panic!("{}: a fragment of {other:?}; see CONTRIBUTING.md", fragment.place),
    };
    let has_field = |key: &str| fields.lines().any(|line| line.starts_with(&format!("{key}:")));
    let rest = DEFAULTS.iter().filter(|(key, _)| !has_field(key)).map(|(_, text)| *text);
    let spec: String = rest.chain([fields.as_str()]).collect();
    format!(
        "apiVersion: kab.dev/v1alpha1\nkind: Scenario\n\
         metadata: {{ name: fragment, summary: A fragment }}\nspec:\n{}",
        indented(&spec)
    )
}

fn verbs(scenario: &Scenario) -> impl Iterator<Item = &'static str> {
    scenario.spec.steps.iter().map(|step| step.verb.name())
}

#[test]
fn every_example_works_and_every_verb_has_one() {
    let folder = tempfile::tempdir().unwrap();
    let (files, fragments): (Vec<_>, Vec<_>) =
        examples("yaml").into_iter().partition(|block| block.title().is_some());
    for file in &files {
        fs::write(folder.path().join(file.title().unwrap()), &file.text).unwrap();
    }
    let crd = folder.path().join("coupon-crd.yaml");
    fs::copy(&crd, crd.with_file_name("coupon-crd-next.yaml")).unwrap();
    let mut shown = BTreeSet::new();
    let mut errors = String::new();
    let scenarios = files.iter().filter(|file| file.text.contains("\nkind: Scenario\n"));
    let files = scenarios.map(|file| {
        let path = folder.path().join(file.title().unwrap());
        (&file.place, load(path.to_str().unwrap(), &[]))
    });
    // Manifests of an operator, as a project has them.
    let roles = folder.path().join("config/default");
    fs::create_dir_all(&roles).unwrap();
    let account = "apiVersion: v1\nkind: ServiceAccount\nmetadata: { name: manager }\n";
    fs::write(roles.join("account.yaml"), account).unwrap();
    let completed = fragments.iter().map(|fragment| {
        let path = Some(folder.path().join("fragment.yaml"));
        let loaded = load_text("fragment.yaml", completed(fragment), path, &[]);
        (&fragment.place, loaded)
    });
    for (place, loaded) in files.chain(completed) {
        match loaded {
            Ok(loaded) => {
                assert!(loaded.warnings.is_empty(), "{place}: {:?}", loaded.warnings);
                let plan = Plan::new(&loaded, 1).unwrap_or_else(|e| panic!("{place}: {e}"));
                assert!(!plan.describe().is_empty());
                shown.extend(verbs(&loaded.scenario));
            }
            Err(problems) => {
                write!(errors, "{place}\n{}\n", problems.render(Style::Plain)).unwrap();
            }
        }
    }
    assert!(errors.is_empty(), "{errors}");
    let missing: Vec<_> = Verb::NAMES.iter().filter(|verb| !shown.contains(*verb)).collect();
    assert!(
        missing.is_empty(),
        "the manual shows no step with {missing:?}: add a section to docs/steps-*.md, with \
         an example that begins with ```yaml steps"
    );
}
