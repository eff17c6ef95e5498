//! Remedies: the same steps once more, with a change that should remove the problem.
//!
//! A remedy runs in matrix cells of its own, which have its name on the axis [`REMEDY`]. So the runner, the
//! evidence and comparisons of runs treat them like all other cells.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::axis::REMEDY;
use crate::load::settle;
use crate::model::{Expectation, Headline, Minor, Spec, System};
use crate::path::Path;
use crate::problem::Problem;
use crate::suggest::{quoted, suggestion};
use crate::tree::Node;
use crate::{references, shape};

/// The name in `arms` for the cells without a remedy.
const PROBLEM: &str = "problem";

/// Fields that a remedy must leave alone, so that all arms answer the same question.
const FIXED: [&str; 6] = ["claims", "headline", "matrix", "parameters", "remedies", "systems"];

/// A change that should remove the problem. kab runs the steps again with it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Remedy {
    /// Name in reports, and in the `arms` of steps and claims.
    #[schemars(regex(pattern = r"^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"))]
    pub name: String,
    /// What to do, in one sentence.
    pub what: String,
    /// What it costs, or does not cover.
    pub cost: String,
    /// Whether it is available on a managed cluster: it needs no server flags and no access to etcd.
    pub managed: bool,
    /// The system that runs it [default: the last one on Kubernetes in `systems`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "System")]
    pub system: Option<System>,
    /// The first minor version of Kubernetes that has it. With an older `--kubernetes`, it does not run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Minor")]
    pub since: Option<Minor>,
    /// Fields to change, by their paths below `spec`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub set: BTreeMap<String, Value>,
    /// Matrix cells to run again, by axis values [default: all].
    #[serde(default, rename = "where", skip_serializing_if = "BTreeMap::is_empty")]
    pub only: BTreeMap<String, Value>,
    /// The remedy also counts if the problem stays, but the headline number is lower by this share.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "f64", range(min = 0.1, max = 1.0))]
    pub reduces_by: Option<f64>,
    /// A measurement of its cost. Reports show it without and with the remedy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Headline")]
    pub overhead: Option<Headline>,
    /// Expected result of the first claim in its own cells. Another result ends kab with exit code 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Expectation")]
    pub expect: Option<Expectation>,
}

impl Remedy {
    /// The system that runs it; none if that system is not under test.
    pub fn system_in(&self, spec: &Spec) -> Option<System> {
        let mut systems = spec.systems.iter().copied();
        systems.rfind(|&one| self.system.map_or(one != System::Conventional, |own| own == one))
    }

    /// Returns false if the remedy is just another system, whose ordinary cells measure it.
    pub fn has_own_cells(&self, spec: &Spec) -> bool {
        !self.set.is_empty() || spec.steps.iter().any(|step| step.arms.contains(&self.name))
    }

    /// Returns false if the scenario `root` has a Kubernetes that is too old for it, or no etcd to configure.
    pub(crate) fn is_possible(&self, root: &Node) -> bool {
        let setting = |pointer| root.at(pointer).map(|found| found.node.to_json());
        let minor = setting("/spec/cluster/kubernetes")
            .and_then(|minor| serde_json::from_value::<Minor>(minor).ok());
        let has_etcd =
            setting("/spec/cluster/datastore").is_none_or(|datastore| datastore == "etcd");
        minor.zip(self.since).is_none_or(|(minor, since)| minor >= since)
            && (has_etcd || !self.set.keys().any(|path| path.starts_with("cluster.etcd")))
    }

    /// Returns true if `where` allows the cell with these `axes`.
    pub fn covers(&self, axes: &BTreeMap<String, Value>) -> bool {
        self.only.iter().all(|(axis, value)| axes.get(axis) == Some(value))
    }
}

/// The name of the remedy that the cell with these `axes` runs.
pub fn remedy_of(axes: &BTreeMap<String, Value>) -> Option<&str> {
    axes.get(REMEDY)?.as_str()
}

/// Returns true if a step or claim with these `arms` applies to the cell with these `axes`.
pub(crate) fn is_in(arms: &[String], axes: &BTreeMap<String, Value>) -> bool {
    arms.is_empty() || arms.iter().any(|arm| arm == remedy_of(axes).unwrap_or(PROBLEM))
}

fn items<'a>(node: &'a Node, pointer: &str) -> &'a [Node] {
    node.at(pointer).map(|found| found.node.items()).unwrap_or_default()
}

/// Returns false if only remedies run `step`. A provider that cannot run it loses only these remedies.
pub(crate) fn runs_without_remedy(step: &Node) -> bool {
    let arms = items(step, "/arms");
    arms.is_empty() || arms.iter().any(|arm| arm.text() == Some(PROBLEM))
}

/// The document `root` with the changes of `remedy`, and with `system` as its only system.
pub(crate) fn applied(root: &Node, remedy: &Remedy, system: System) -> Result<Node, Problem> {
    let mut remedies = items(root, "/spec/remedies").iter();
    let written = remedies.find(|one| one.text_at("name") == Some(&remedy.name));
    let mut changed = root.clone();
    for (key, value) in written.and_then(|one| one.get("set")).map_or(&[][..], Node::entries) {
        let path = Path::parse(&key.name, |_| key.place.clone());
        if let Some(field) = path.first().filter(|first| FIXED.contains(&first.name.as_str())) {
            let message = format!("a remedy cannot change `{}`", field.name);
            return Err(Problem::new(key.place.clone(), message)
                .help("all arms answer the same question; change steps or settings"));
        }
        path.assign(&mut changed, value.clone())?;
    }
    // Its own steps are now checked like all others.
    for index in 0..items(&changed, "/spec/steps").len() {
        if let Some(arms) = changed.at_mut(&format!("/spec/steps/{index}/arms"))
            && arms.items().iter().any(|arm| arm.text() == Some(&remedy.name))
        {
            let names: Vec<_> =
                arms.items().iter().filter_map(Node::text).chain([PROBLEM]).collect();
            *arms = Node::from_json(&serde_json::json!(names), &arms.place);
        }
    }
    if let Some(systems) = changed.at_mut("/spec/systems") {
        *systems = Node::from_json(&serde_json::json!([system]), &systems.place);
    }
    settle(&mut changed);
    Ok(changed)
}

/// Checks the scenario with each remedy applied. Returns the remedies that get cells of their own, and
/// the problems. A remedy that the provider cannot do is left out with a warning.
pub(crate) fn runnable(root: &Node, spec: &Spec) -> (Vec<(System, Remedy)>, Vec<Problem>) {
    let (mut remedies, mut problems) = (Vec::new(), Vec::new());
    for remedy in
        spec.remedies.iter().filter(|remedy| remedy.has_own_cells(spec) && remedy.is_possible(root))
    {
        let Some(system) = remedy.system_in(spec) else { continue };
        let found = match applied(root, remedy, system) {
            Ok(cell) => {
                [shape::problems(&cell, shape::Document::Scenario), references::problems(&cell)]
                    .concat()
            }
            Err(problem) => vec![problem],
        };
        let name = format!("the remedy `{}`", remedy.name);
        if found.is_empty() {
            remedies.push((system, remedy.clone()));
        } else if found.iter().all(Problem::is_of_provider) {
            problems.extend(found.into_iter().map(|problem| problem.leaves_out(&name)));
        } else {
            problems.extend(found.into_iter().map(|problem| problem.when(format!("with {name}"))));
        }
    }
    (remedies, problems)
}

/// Mistakes in the remedies of `spec`, and `arms` that name none of them.
pub(crate) fn problems(spec: &Node) -> Vec<Problem> {
    let remedies = items(spec, "/remedies");
    // `--set remedies=[]` switches them off.
    if remedies.is_empty() && spec.get("remedies").is_some() {
        return Vec::new();
    }
    let arms = |list| items(spec, list).iter().flat_map(|item| items(item, "/arms"));
    let names = || remedies.iter().filter_map(|remedy| remedy.text_at("name")).chain([PROBLEM]);
    let unknown = arms("/steps").chain(arms("/claims")).filter_map(|arm| {
        let name = arm.text().filter(|name| names().all(|known| known != *name))?;
        let problem = Problem::new(arm.head(), format!("no remedy is named {}", quoted(name)));
        Some(problem.maybe_help(suggestion(name, names())))
    });
    let axes = spec.get("matrix").map(Node::entries).unwrap_or_default();
    let mistakes = remedies.iter().filter_map(|remedy| {
        let name = remedy.get("name")?;
        let has = |key| remedy.get(key).is_some();
        let has_steps = arms("/steps").any(|arm| arm.text() == name.text());
        let (message, help) = if name.text() == Some(PROBLEM) {
            ("a remedy cannot be named `problem`", "in `arms`, this word means: without a remedy")
        } else if remedy.text_at("system") == Some(System::Conventional.name()) {
            (
                "a remedy must run on Kubernetes",
                "if only another system helps, say why in `noRemedy`",
            )
        } else if !has("set") && !has("system") && !has_steps {
            (
                "this remedy changes nothing",
                "add `set` or `system`, or name it in the `arms` of a step",
            )
        } else if has("reducesBy") && spec.get("headline").is_none() {
            ("`reducesBy` needs a number to compare", "add a `headline` to the scenario")
        } else if axes.iter().any(|(_, axis)| axis.get("search").is_some()) {
            (
                "a scenario that searches an axis cannot have remedies",
                "make the remedy a second axis",
            )
        } else {
            return None;
        };
        Some(Problem::new(name.head(), message).help(help))
    });
    unknown.chain(mistakes).collect()
}
