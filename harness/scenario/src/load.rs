//! From a file to a scenario that is known to be right.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use sha2::{Digest, Sha256};

use crate::axis::{self, AxisPath, Searched, written};
use crate::model::{Remedy, Scenario, System};
use crate::problem::{Problem, Problems};
use crate::references;
use crate::source::{Place, Source};
use crate::tree::Node;
use crate::{
    catalogue, entity, files, lists, moved, operator, optional, parameters, read, remedy, renamed,
    shape, unquoted, yaml,
};

/// At most so many values in all axes together; each is tried on its own.
const AXIS_VALUES: usize = 1_000;

/// A scenario, found right.
#[derive(Debug, Clone)]
pub struct Loaded {
    /// What it says, `--set` included.
    pub scenario: Scenario,
    /// The text of the file as it was read, but with the manifest of `entity` in
    /// it, if that is in a file of its own.
    pub text: String,
    /// SHA-256 of the text, in hex.
    pub sha256: String,
    /// The file; none for a scenario that is built in.
    pub path: Option<PathBuf>,
    /// The `--set` arguments, in the order given.
    pub sets: Vec<String>,
    /// What should be looked at, but stops nothing.
    pub warnings: Vec<Problem>,
    pub(crate) root: Node,
    pub(crate) axes: Vec<AxisPath>,
    /// The remedies that get cells of their own.
    pub(crate) remedies: Vec<(System, Remedy)>,
}

impl Loaded {
    /// The axis that kab searches, if there is one.
    pub fn searched(&self) -> Option<&Searched> {
        self.axes.iter().find_map(|axis| axis.search.as_ref())
    }

    /// The same scenario, with `amount` on the axis that kab searches.
    #[must_use]
    pub fn at(&self, amount: u64) -> Self {
        let mut found = self.clone();
        found.axes.iter_mut().for_each(|axis| axis.at(amount));
        found
    }
}

/// Loads the scenario `path_or_name`: a path, or the name of a scenario in
/// `./scenarios` or of one that is built in. `sets` are `PATH=VALUE` below
/// `spec`.
///
/// # Errors
/// Everything that is wrong with the file and with `sets`, at once.
pub fn load(path_or_name: &str, sets: &[String]) -> Result<Loaded, Problems> {
    match catalogue::find(path_or_name)? {
        catalogue::Origin::File(path) => {
            let text = read::read(&path)?;
            load_text(&path.display().to_string(), text, Some(path), sets)
        }
        catalogue::Origin::BuiltIn { name, text } => {
            load_text(&format!("built-in/{name}.yaml"), text.to_owned(), None, sets)
        }
    }
}

/// The YAML document `text`, called `name` in messages, as a plain value.
///
/// # Errors
/// If it is none.
pub fn plain(name: &str, text: String) -> Result<serde_json::Value, Problems> {
    let source = Source::new(name, text);
    match yaml::parse(&source) {
        (Some(root), problems) if problems.is_empty() => Ok(root.to_json()),
        (None, problems) if problems.is_empty() => Err(refused(vec![empty(&source)], &source)),
        (_, problems) => Err(refused(problems, &source)),
    }
}

/// Loads the scenario in `text`, called `name` in messages.
///
/// # Errors
/// As [`load`].
pub fn load_text(
    name: &str,
    text: String,
    path: Option<PathBuf>,
    sets: &[String],
) -> Result<Loaded, Problems> {
    // A byte order mark is no part of the first line.
    let source = Source::new(name, text.trim_start_matches('\u{feff}'));
    let (root, mut problems) = yaml::parse(&source);
    let Some(mut root) = root else {
        if problems.is_empty() {
            problems.push(empty(&source));
        }
        return Err(refused(problems, &source));
    };
    if root.text_at("kind") == Some("Suite") {
        let place = root.get("kind").map_or(&root.place, |kind| &kind.place).first_line();
        let help = format!("run it with `kab run suite:{name}`");
        return Err(Problem::new(place, "this is a suite, not a scenario").help(help).into());
    }
    let mut text = text;
    let of_files = files::embed(&mut root, &mut text, path.as_deref(), sets).into_iter();
    let (unread, mut warnings): (Vec<_>, Vec<_>) = of_files.partition(Problem::is_error);
    if !unread.is_empty() {
        // All that is checked below needs what is in these files.
        problems.extend(unread);
        return Err(refused(problems, &source));
    }
    // `--set` looks for the current names; its values may have old ones, too.
    renamed::settle(&mut root);
    problems.extend(optional::problems(&root));
    let current_sets = moved::current(&root, sets);
    problems.extend(parameters::apply(&mut root, &current_sets));
    problems.extend(files::unread(&root));
    settle(&mut root);
    problems.extend(shape::problems(&root, shape::Document::Scenario));
    warnings.extend(optional::leave_out(&mut root));
    problems.extend(references::problems(&root));
    problems.extend(references::claims(&root));
    let sound = problems.is_empty();
    let (mut axes, axis_problems) = axis::axes(&root);
    problems.extend(axis_problems);
    if sound {
        let found = try_axes(&root, &mut axes).into_iter();
        let (errors, left_out): (Vec<_>, Vec<_>) = found.partition(Problem::is_error);
        problems.extend(errors);
        warnings.extend(left_out);
    }
    Problems::none_in(problems)?;
    let scenario: Scenario = serde_json::from_value(root.to_json()).map_err(|why| {
        // The schema should have said so; if it did not, say it at least somehow.
        Problem::new(root.place.first_line(), format!("this is not a scenario: {why}"))
    })?;
    let (remedies, mut misfits) = remedy::runnable(&root, &scenario.spec);
    misfits.extend(entity::misfits(&root, &scenario.spec));
    let (errors, misfits): (Vec<_>, Vec<_>) = misfits.into_iter().partition(Problem::is_error);
    Problems::none_in(errors)?;
    warnings.extend(misfits);
    warnings.extend(misnamed(&root, path.as_deref()));
    let sha256 = hex(&Sha256::digest(text.as_bytes()));
    Ok(Loaded { scenario, text, sha256, path, sets: sets.to_vec(), warnings, root, axes, remedies })
}

/// Writes into the document `root` what goes without saying, once all its values are in
/// their places.
pub(crate) fn settle(root: &mut Node) {
    renamed::settle(root);
    lists::unpack(root);
    entity::settle(root);
    operator::settle(root);
    unquoted::settle(root);
}

/// `problems`, of which there is at least one.
fn refused(problems: Vec<Problem>, source: &Arc<Source>) -> Problems {
    match Problems::none_in(problems) {
        Err(problems) => problems,
        Ok(()) => empty(source).into(),
    }
}

fn empty(source: &Arc<Source>) -> Problem {
    // A caret needs something to stand under.
    let source = match source.text().is_empty() {
        true => &Source::new(source.name(), " "),
        false => source,
    };
    let message = match source.text().trim().is_empty() {
        true => "the file is empty",
        false => "the file contains only comments",
    };
    Problem::new(Place::new(source, 0..0).first_line(), message).help(
        "a scenario starts with `apiVersion: kab.dev/v1alpha1` and `kind: Scenario`; copy \
         scenarios/quickstart.yaml to start",
    )
}

/// Puts each value of each axis in its place, and looks at what becomes of it. Takes out those that the provider
/// cannot do, as long as it can do another.
fn try_axes(root: &Node, axes: &mut [AxisPath]) -> Vec<Problem> {
    let count: usize = axes.iter().map(|axis| axis.values.len()).sum();
    if count > AXIS_VALUES {
        let place = root.at("/spec/matrix").map_or_else(|| root.place.clone(), |f| f.head());
        let message = format!("the axes have {count} values; the maximum is {AXIS_VALUES}");
        return vec![Problem::new(place, message)];
    }
    let mut problems = Vec::new();
    for axis in axes {
        let mut beyond = Vec::new();
        for (index, value) in axis.checked().into_iter().enumerate() {
            let mut cell = root.clone();
            problems.extend(axis.path.assign(&mut cell, value.clone()).err());
            settle(&mut cell);
            let mut found = shape::problems(&cell, shape::Document::Scenario);
            found.extend(references::problems(&cell));
            // CEL takes by far the longest, and rarely depends on an axis.
            let in_claims = axis.path.first().is_some_and(|part| part.name == "claims");
            if in_claims || !references::same_for_claims(root, &cell) {
                found.extend(references::claims(&cell));
            }
            if !found.is_empty() && found.iter().all(Problem::is_of_provider) {
                beyond.push((index, value, found));
            } else {
                problems.extend(found.into_iter().map(|problem| axis.when(&value, problem)));
            }
        }
        let others = axis.search.is_none() && beyond.len() < axis.values.len();
        for (index, value, found) in beyond.into_iter().rev() {
            let left_out = others
                .then(|| format!("`{}` = {}", axis.name, written(&axis.values.remove(index).1)));
            problems.extend(found.into_iter().map(|problem| match &left_out {
                Some(value) => problem.leaves_out(value),
                None => axis.when(&value, problem),
            }));
        }
    }
    problems
}

/// A scenario that would not be found under its own name.
fn misnamed(root: &Node, path: Option<&Path>) -> Option<Problem> {
    let name = root.get("metadata")?.get("name")?;
    let stem = path?.file_stem()?.to_str()?;
    if name.text() == Some(stem) {
        return None;
    }
    let message = format!("this scenario is named `{}`, but its file `{stem}`", name.text()?);
    let help = "`kab run` finds scenarios by their file name; use the same name for both";
    Some(Problem::new(name.place.first_line(), message).warning().help(help))
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}
