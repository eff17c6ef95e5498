//! Tests that every YAML example in the manual loads and can be planned, and that every verb has an
//! example.

use crate::blocks;

use std::collections::BTreeSet;
use std::fmt::Write;
use std::fs;

use blocks::{add_project_files, completed, examples};
use kab_scenario::model::{Scenario, Verb};
use kab_scenario::{Plan, Style, load, load_text};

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
    add_project_files(folder.path());
    let mut shown = BTreeSet::new();
    let mut errors = String::new();
    let scenarios = files.iter().filter(|file| file.text.contains("\nkind: Scenario\n"));
    let files = scenarios.map(|file| {
        let path = folder.path().join(file.title().unwrap());
        (&file.place, load(path.to_str().unwrap(), &[]))
    });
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
