//! Loads suites: lists of scenarios that run in sequence and share one report.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use crate::check::schema;
use crate::diagnostic::problem::{Problem, Problems};
use crate::diagnostic::source::{Place, Source};
use crate::diagnostic::suggest::{by_similarity, nearest};
use crate::expand::parameters::is_field;
use crate::load::{Loaded, load};
use crate::parse::built_in;
use crate::parse::catalogue::{self, FOLDER, Origin};
use crate::parse::read::{read, yaml_files};
use crate::parse::tree::{Data, Node};
use crate::parse::yaml;

pub use crate::model::suite::{Item, MAX_ROUNDS, Part, Suite, SuiteKind, SuiteMetadata, SuiteSpec};

/// Marks a suite on the command line, as in `suite:quick`.
pub const PREFIX: &str = "suite:";

pub const NIGHTLY: &str = "nightly";
/// The built-in suites of the five families, in the order in which lists show them.
pub const FAMILIES: [&str; 5] = ["load", "etcd", "watches", "rbac", "conflicts"];

/// A validated suite with its loaded scenarios.
#[derive(Debug, Clone)]
pub struct LoadedSuite {
    pub suite: Suite,
    /// In execution order.
    pub runs: Vec<SuiteRun>,
    /// Warnings for the scenarios and axis values that the provider does not support.
    pub left_out: Vec<Problem>,
    /// The runs of the suites in `leavesTo`, each with the name of its suite.
    pub moved: BTreeMap<String, String>,
}

impl LoadedSuite {
    /// Returns one line for each thing that kab leaves out, with the place of its cause.
    pub fn left_out_lines(&self) -> Vec<String> {
        let mut warnings: Vec<_> = self.left_out.iter().collect();
        // Several settings can rule out the same remedy or axis value.
        warnings.dedup_by_key(|one| (one.place().source().name().to_owned(), one.to_string()));
        warnings.iter().map(|one| format!("{:?}: {one}", one.place())).collect()
    }
}

/// One run of a suite.
#[derive(Debug, Clone)]
pub struct SuiteRun {
    /// Title of the report section that contains the run.
    pub part: String,
    /// Name of the run and of its folder.
    pub name: String,
    /// The validated scenario, with the changes of the suite and of `--set` applied.
    pub loaded: Loaded,
    pub rounds: u32,
}

/// Loads a suite and applies `sets` to each scenario. A non-empty `systems` overrides the systems
/// under test.
///
/// # Errors
/// Returns all problems in the suite and its scenarios.
pub fn load_suite(
    path_or_name: &str,
    sets: &[String],
    systems: &[String],
) -> Result<LoadedSuite, Problems> {
    let file = SuiteFile::read(path_or_name)?;
    let (mut runs, mut problems) = (Vec::<SuiteRun>::new(), Vec::new());
    let mut left_out = Vec::<Problem>::new();
    let mut listed = file.list(sets, systems)?;
    drop_parameters_of_others(&mut listed);
    // The scenario has no mistake then.
    let is_in_argument = |problem: &Problem| {
        let source = problem.place().source();
        source.name() == "--set" && sets.iter().any(|set| set == source.text())
    };
    for Listed { part, name, scenario, sets, rounds, place } in listed {
        if runs.iter().any(|run| run.name == name) {
            let message = format!("this suite already contains `{name}`");
            problems
                .push(Problem::new(place, message).help("give one of them another name with `as`"));
            continue;
        }
        match load(&scenario, &sets) {
            Ok(loaded) => {
                let unsupported = loaded.warnings.iter().filter(|one| one.is_unsupported());
                // A scenario can be in the suite twice.
                let new: Vec<_> =
                    unsupported.filter(|one| !left_out.contains(one)).cloned().collect();
                left_out.extend(new);
                runs.push(SuiteRun { part, name, loaded, rounds });
            }
            Err(errors) if errors.iter().all(Problem::is_unsupported) => {
                // One reason is enough.
                let unsupported = errors.iter().take(1).cloned();
                left_out.extend(unsupported.map(|one| one.leaves_out(format!("`{name}`"))));
            }
            Err(errors) if errors.iter().all(is_in_argument) => return Err(errors),
            Err(errors) => {
                problems.push(Problem::new(place, "this scenario is invalid"));
                problems.extend(errors.iter().cloned());
            }
        }
    }
    let moved = file.moved()?;
    let SuiteFile { suite, root, .. } = file;
    if runs.is_empty() && !left_out.is_empty() {
        let message = "this provider can run none of the scenarios";
        problems.push(root.problem(message));
        problems.append(&mut left_out);
    }
    Problems::check(problems)?;
    Ok(LoadedSuite { suite, runs, left_out, moved })
}

/// A parameter applies to the scenarios that have it. If none has it, those with a similar one report it as unknown, or else all.
fn drop_parameters_of_others(runs: &mut [Listed]) {
    let name = |set: &str| set.split('=').next().unwrap_or_default().to_owned();
    let may_be_parameter = |set: &String| !name(set).contains('.') && !is_field(&name(set));
    if !runs.iter().flat_map(|run| &run.sets).any(may_be_parameter) {
        return;
    }
    let parameters = Vec::from_iter(runs.iter().map(|run| parameters_of(&run.scenario)));
    let all = parameters.concat();
    for (run, own) in runs.iter_mut().zip(&parameters) {
        run.sets.retain(|set| {
            let similar = nearest(&name(set), all.iter().map(String::as_str));
            let meant =
                if all.contains(&name(set)) { Some(name(set)) } else { similar.map(str::to_owned) };
            !may_be_parameter(set) || meant.is_none_or(|meant| own.contains(&meant))
        });
    }
}

/// Returns nothing if the scenario cannot be read, which loading it then reports.
fn parameters_of(scenario: &str) -> Vec<String> {
    let text = match catalogue::find(scenario) {
        Ok(Origin::File(path)) => read(&path).unwrap_or_default(),
        Ok(Origin::BuiltIn { text, .. }) => text.to_owned(),
        Err(_) => String::new(),
    };
    let (root, _) = yaml::parse(&Source::new(scenario, text.trim_start_matches('\u{feff}')));
    let parameters = root.as_ref().and_then(|root| root.at("/spec/parameters"));
    let entries = parameters.iter().flat_map(|found| found.node.entries());
    entries.map(|(key, _)| key.name.clone()).collect()
}

/// Returns the runs of a suite without loading their scenarios, which is much quicker.
///
/// # Errors
/// Returns the problems in the suite's own file, and in those that it includes.
pub fn list_suite(path_or_name: &str) -> Result<Vec<Listed>, Problems> {
    SuiteFile::read(path_or_name)?.list(&[], &[])
}

/// A run as its suite names it.
#[derive(Debug, Clone)]
pub struct Listed {
    /// Title of the part that contains the run.
    pub part: String,
    pub name: String,
    /// Name or path of the scenario.
    pub scenario: String,
    /// The suite's changes to the scenario, as `--set` arguments.
    pub sets: Vec<String>,
    pub rounds: u32,
    place: Place,
}

struct SuiteFile {
    name: String,
    root: Node,
    suite: Suite,
}

impl SuiteFile {
    fn read(path_or_name: &str) -> Result<Self, Problems> {
        let (name, text) = find(path_or_name)?;
        let source = Source::new(&name, &text);
        let (root, mut problems) = yaml::parse(&source);
        let root = root.unwrap_or_else(|| Node {
            place: Place::new(&source, 0..source.text().len()).first_line(),
            data: Data::Null,
        });
        problems.extend(schema::problems(&root, schema::Document::Suite));
        Problems::check(problems)?;
        let suite = serde_json::from_value(root.to_json())
            .map_err(|why| root.problem(format!("this is not a suite: {why}")))?;
        Ok(Self { name, root, suite })
    }

    /// Reads a suite that this one names at `node`. It cannot name a third one, which rules out circles.
    fn other(&self, name: &str, node: &Node) -> Result<Self, Problems> {
        let other = Self::read(&resolve_scenario(&self.name, name))?;
        let SuiteSpec { parts, leaves_to, .. } = &other.suite.spec;
        if parts.iter().any(|part| part.suite.is_some()) || !leaves_to.is_empty() {
            let problem = node.problem(format!("`{name}` includes a suite itself"));
            return Err(problem.help("include that one here instead").into());
        }
        Ok(other)
    }

    fn moved(&self) -> Result<BTreeMap<String, String>, Problems> {
        let mut moved = BTreeMap::new();
        for (name, node) in
            self.suite.spec.leaves_to.iter().zip(self.root.items_at("/spec/leavesTo"))
        {
            let runs = self.other(name, node)?.list(&[], &[])?;
            moved.extend(runs.into_iter().map(|run| (run.name, name.clone())));
        }
        Ok(moved)
    }

    fn list(&self, sets: &[String], systems: &[String]) -> Result<Vec<Listed>, Problems> {
        let moved = self.moved()?;
        let mut all = Vec::new();
        for (part, node) in self.suite.spec.parts.iter().zip(self.root.items_at("/spec/parts")) {
            if let Some(name) = &part.suite {
                let included = self.other(name, node)?;
                let mut runs = included.list(&[&self.suite.spec.set, sets].concat(), systems)?;
                runs.retain(|run| !moved.contains_key(&run.name));
                all.extend(runs.into_iter().map(|run| Listed { part: part.title.clone(), ..run }));
            } else if part.run.is_empty() {
                return Err(node
                    .problem("this part has no scenario")
                    .help("add `run` or `suite`")
                    .into());
            }
            all.extend(part.run.iter().zip(node.items_at("/run")).map(|(item, node)| Listed {
                part: part.title.clone(),
                name: item.name.clone().unwrap_or_else(|| stem(&item.scenario)),
                scenario: resolve_scenario(&self.name, &item.scenario),
                sets: all_sets(&self.suite, item, sets, systems),
                rounds: item.repeat.unwrap_or(1),
                place: node.get("scenario").unwrap_or(node).place.first_line(),
            }));
        }
        Ok(all)
    }
}

/// Suggests the suite that one word of an unknown name stands for, as `etcd-size` does for `suite:etcd`.
pub(crate) fn suggest_suite(unknown: &str) -> Option<String> {
    let (names, unknown) = (suites(Path::new(FOLDER)), unknown.to_lowercase());
    let words = unknown.split(['-', '_', ' ']).filter(|word| word.len() >= 4);
    let found = words.filter_map(|word| names.iter().find(|name| name.starts_with(word))).next()?;
    Some(format!("{PREFIX}{found}"))
}

/// Resolves a scenario path relative to the suite `file`. Plain names are unchanged.
fn resolve_scenario(file: &str, named: &str) -> String {
    if catalogue::is_name(named) {
        return named.to_owned();
    }
    Path::new(file).parent().unwrap_or(Path::new("")).join(named).display().to_string()
}

fn all_sets(suite: &Suite, item: &Item, sets: &[String], systems: &[String]) -> Vec<String> {
    let own: Vec<_> = item.systems.iter().map(ToString::to_string).collect();
    let systems = if systems.is_empty() { &own[..] } else { systems };
    let systems = (!systems.is_empty()).then(|| format!("systems=[{}]", systems.join(", ")));
    suite.spec.set.iter().chain(&item.set).chain(sets).cloned().chain(systems).collect()
}

fn stem(scenario: &str) -> String {
    Path::new(scenario).file_stem().unwrap_or_default().to_string_lossy().into_owned()
}

/// Returns the sorted names of all local and built-in suites.
pub fn suites(scenarios: &Path) -> Vec<String> {
    let files = yaml_files(&scenarios.join("suites"));
    let built_in = built_in::suites().map(|(name, _)| name.to_owned());
    let mut names: Vec<_> = files.iter().map(|file| stem(file)).chain(built_in).collect();
    names.sort_unstable();
    names.dedup();
    names
}

/// Returns the file name and the text of a suite.
fn find(path_or_name: &str) -> Result<(String, String), Problem> {
    let path = match path_or_name.contains(['/', '\\', '.']) {
        true => PathBuf::from(path_or_name),
        false => Path::new(FOLDER).join("suites").join(format!("{path_or_name}.yaml")),
    };
    if path.exists() {
        return Ok((path.display().to_string(), read(&path)?));
    }
    if let Some((name, text)) = built_in::suites().find(|(name, _)| *name == path_or_name) {
        return Ok((format!("built-in/suites/{name}.yaml"), text.to_owned()));
    }
    let names = suites(Path::new(catalogue::FOLDER));
    let scenario = catalogue::is_built_in(path_or_name).then(|| path_or_name.to_owned());
    let similar = by_similarity(path_or_name, names.iter().map(String::as_str).collect());
    let similar = similar.into_iter().map(|name| format!("{PREFIX}{name}"));
    let meant = scenario.into_iter().chain(suggest_suite(path_or_name)).chain(similar);
    let source = Source::new("SUITE", path_or_name);
    Err(Problem::new(Place::new(&source, 0..path_or_name.len()), "this suite does not exist")
        .help(catalogue::did_you_mean(meant)))
}
