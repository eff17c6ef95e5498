//! Turns the text of a scenario into its final document. New files and stored runs take the same steps.

use std::path::Path;
use std::sync::Arc;

use kab_terms::credentials::Credentials;

use super::{credentials, optional};
use crate::diagnostic::problem::{Problem, Problems};
use crate::diagnostic::source::{Place, Source};
use crate::expand::{files, normalize, parameters, references};
use crate::parse::tree::Node;
use crate::parse::{crd, renamed, yaml};

/// A scenario before `--set`, with its files embedded and with current names.
#[derive(Clone)]
pub(super) struct Written {
    pub root: Node,
    pub text: String,
    pub syntax_errors: Vec<Problem>,
    /// About the files that the scenario names.
    pub file_errors: Vec<Problem>,
    pub warnings: Vec<Problem>,
}

/// A scenario after `--set`, with two earlier states that the checks of a new file need.
pub(super) struct Document {
    pub root: Node,
    pub before_sets: Node,
    /// After `--set`, but still with the optional parts that cannot run.
    pub with_optional_parts: Node,
    pub text: String,
    pub credentials: Credentials,
    /// With any of these, kab would misread the scenario.
    pub errors: Vec<Problem>,
    /// About the files that `--set` names.
    pub file_errors: Vec<Problem>,
    pub warnings: Vec<Problem>,
}

/// Parses `text`, and embeds the files that it names relative to `path`. `sets` can select parts of these files.
pub(super) fn parse(
    name: &str,
    mut text: String,
    path: Option<&Path>,
    sets: &[String],
) -> Result<Written, Problems> {
    // A byte order mark must not count as a column.
    let source = Source::new(name, text.trim_start_matches('\u{feff}'));
    let (root, syntax_errors) = yaml::parse(&source);
    let Some(mut root) = root else {
        Problems::check(syntax_errors)?;
        return Err(empty_file(&source).into());
    };
    if root.text_at("kind") == Some("Suite") {
        let place = root.get("kind").map_or(&root.place, |kind| &kind.place).first_line();
        let help = format!("run it with `kab run suite:{name}`");
        return Err(Problem::new(place, "this is a suite, not a scenario").help(help).into());
    }
    if let Some(manifest) = root.at_mut("/spec/entity/manifest") {
        crd::share_schemas(manifest);
    }
    let file_problems = files::embed(&mut root, &mut text, path, sets);
    let (file_errors, warnings) = file_problems.into_iter().partition(Problem::is_error);
    // `--set` looks for the current names.
    renamed::normalize(&mut root);
    Ok(Written { root, text, syntax_errors, file_errors, warnings })
}

/// Applies `sets`, fills in what the scenario implies, and leaves out the optional parts that cannot run.
pub(super) fn read(written: Written, sets: &[String], is_stored: bool) -> Document {
    let Written { mut root, text, syntax_errors: mut errors, mut warnings, .. } = written;
    let found = credentials::Found::of(&root, sets);
    errors.extend(references::fill_parameters(&mut root, sets));
    let before_sets = root.clone();

    errors.extend(parameters::apply(&mut root, sets));
    warnings.extend(references::fill_names(&mut root, references::group(&before_sets)));
    found.name_axis_values(&mut root, is_stored);
    let file_errors = files::names_from_set(&root);
    normalize(&mut root);
    let with_optional_parts = root.clone();

    warnings.extend(optional::leave_out(&mut root));
    Document {
        root,
        before_sets,
        with_optional_parts,
        text,
        credentials: found.credentials,
        errors,
        file_errors,
        warnings,
    }
}

pub(super) fn empty_file(source: &Arc<Source>) -> Problem {
    // The caret needs a character to point at.
    let source = if source.text().is_empty() { &Source::new(source.name(), " ") } else { source };
    let is_blank = source.text().trim().is_empty();
    let message = if is_blank { "the file is empty" } else { "the file contains only comments" };
    Problem::new(Place::new(source, 0..0).first_line(), message).help(
        "a scenario starts with `apiVersion: kab.dev/v1alpha1` and `kind: Scenario`; copy \
         scenarios/quickstart.yaml to start",
    )
}
