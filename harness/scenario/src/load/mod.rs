//! Loads a scenario: [`read`] parses the file and applies `--set` and the defaults, and a new file must then pass
//! all [`checks`].

mod checks;
pub mod credentials;
mod optional;
mod read;
pub(crate) mod remedy;
mod stored;

use std::path::PathBuf;

use kab_terms::credentials::Credentials;
use sha2::{Digest, Sha256};

use crate::check;
use crate::diagnostic::problem::{Problem, Problems};
use crate::diagnostic::source::Source;
use crate::expand::axis::{self, AxisSearch, ResolvedAxis};
use crate::expand::parameters;
use crate::model::{Remedy, Scenario, System};
use crate::parse::read::read as read_file;
use crate::parse::tree::Node;
use crate::parse::{built_in, catalogue, yaml};
use read::{Document, Written};
pub use stored::load_stored;

/// A validated scenario, with the source that a run stores.
#[derive(Debug, Clone)]
pub struct Loaded {
    /// The scenario after `--set`.
    pub scenario: Scenario,
    /// The text of the file, with referenced files embedded.
    pub text: String,
    /// SHA-256 of the text, in hex.
    pub sha256: String,
    /// `None` for a built-in scenario.
    pub path: Option<PathBuf>,
    /// The `--set` arguments, in the order given.
    pub sets: Vec<String>,
    pub warnings: Vec<Problem>,
    /// The credentials in the text and in `sets`, which no output may contain.
    pub credentials: Credentials,
    /// The syntax tree of `scenario`, with source locations.
    pub(crate) root: Node,
    /// The fields that the scenario varies, with their values.
    pub(crate) axes: Vec<ResolvedAxis>,
    /// The remedies that get cells of their own, each with the system that runs it.
    pub(crate) remedies: Vec<(System, Remedy)>,
}

impl Loaded {
    /// Returns the text and the `--set` arguments that a run stores, which lack the credentials.
    pub fn stored(&self) -> (String, Vec<String>) {
        let has_credentials = !self.credentials.is_empty();
        let stored = has_credentials.then(|| credentials::stored(&self.text, &self.sets)).flatten();
        stored.unwrap_or_else(|| (self.text.clone(), self.sets.clone()))
    }

    /// Returns true if the text is that of a built-in scenario, also if it came from a file.
    pub fn is_built_in(&self) -> bool {
        let Some(path) = &self.path else { return true };
        read_file(path)
            .is_ok_and(|text| built_in::scenarios().any(|(_, built_in)| built_in == text))
    }

    /// Returns a warning for each host outside loopback that the API server may call, but that is no reason to reject the scenario.
    pub fn calls_to_other_hosts(&self) -> Vec<String> {
        let warnings = check::other_hosts::warnings(&self.root);
        warnings.iter().map(|warning| self.credentials.redact_assignments(warning)).collect()
    }

    /// The axis that kab searches, if there is one.
    pub fn searched(&self) -> Option<&AxisSearch> {
        self.axes.iter().find_map(|axis| axis.search.as_ref())
    }

    /// Returns a copy in which the search axis has the value `amount`.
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
/// Returns all problems in the file and in `sets`.
pub fn load(path_or_name: &str, sets: &[String]) -> Result<Loaded, Problems> {
    match catalogue::find(path_or_name)? {
        catalogue::Origin::File(path) => {
            let text = read_file(&path)?;
            load_text(&path.display().to_string(), text, Some(path), sets)
        }
        catalogue::Origin::BuiltIn { name, text } => {
            load_text(&format!("built-in/{name}.yaml"), text.to_owned(), None, sets)
        }
    }
}

/// Parses any YAML document. `name` identifies it in error messages.
///
/// # Errors
/// Fails if `text` is empty or invalid.
pub fn parse_yaml(name: &str, text: String) -> Result<serde_json::Value, Problems> {
    let source = Source::new(name, text);
    let (root, problems) = yaml::parse(&source);
    Problems::check(problems)?;
    Ok(root.ok_or_else(|| read::empty_file(&source))?.to_json())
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
    let written = read::parse(name, text, path.as_deref(), sets)?;
    check(written, sets, sets, path)
}

/// Loads a scenario that has not run yet. `applied` are the `--set` arguments that take effect, and `typed` those
/// that a run stores.
fn check(
    written: Written,
    applied: &[String],
    typed: &[String],
    path: Option<PathBuf>,
) -> Result<Loaded, Problems> {
    if !written.file_errors.is_empty() {
        // The other checks need the content of these files.
        let found = credentials::Found::of(&written.root, applied);
        let errors = [&written.syntax_errors[..], &written.file_errors].concat();
        Problems::check(redacted(errors, &found.credentials))?;
    }
    let mut document = read::read(written, applied, false);
    let errors = checks::of_document(&document);
    document.errors.extend(errors);
    let is_valid = document.errors.is_empty();
    let (mut axes, errors) = axis::axes(&document.root);
    document.errors.extend(errors);
    if is_valid {
        for problem in checks::of_axis_values(&document.root, &mut axes) {
            if problem.is_error() {
                document.errors.push(problem);
            } else {
                document.warnings.push(problem);
            }
        }
    }

    let (mut loaded, mut problems) = typed_scenario(document, axes, typed)?;
    problems.extend(checks::of_spec(&loaded.root, &loaded.scenario.spec));
    problems.extend(checks::misnamed(&loaded.root, path.as_deref()));
    let problems = redacted(problems, &loaded.credentials);
    let (errors, warnings): (Vec<_>, Vec<_>) = problems.into_iter().partition(Problem::is_error);
    Problems::check(errors)?;
    loaded.warnings.extend(warnings);
    loaded.path = path;
    if !loaded.credentials.is_empty() {
        check_stored_form(&loaded)?;
    }
    Ok(loaded)
}

/// Loads a scenario that has run. It rejects only what kab would misread, or crash on.
fn accept(written: Written, applied: &[String], typed: &[String]) -> Result<Loaded, Problems> {
    let mut document = read::read(written, applied, true);
    document.errors.extend(check::oversized_expressions(&document.root));
    let (mut axes, _) = axis::axes(&document.root);
    if document.errors.is_empty() {
        // This drops the values that the provider has left out of the run.
        let problems = checks::of_axis_values(&document.root, &mut axes);
        document.warnings.extend(problems.into_iter().filter(|problem| !problem.is_error()));
    }
    let (loaded, _) = typed_scenario(document, axes, typed)?;
    Ok(loaded)
}

/// Converts `document` unless it has errors. Also returns the problems of its remedies.
fn typed_scenario(
    document: Document,
    axes: Vec<ResolvedAxis>,
    sets: &[String],
) -> Result<(Loaded, Vec<Problem>), Problems> {
    let Document { root, text, credentials, errors, warnings, .. } = document;
    Problems::check(redacted(parameters::in_users_words(&root, errors), &credentials))?;
    let scenario: Scenario = serde_json::from_value(root.to_json())
        .map_err(|why| root.problem(format!("this is not a scenario: {why}")))?;
    let (remedies, problems) = remedy::runnable(&root, &scenario.spec);
    let loaded = Loaded {
        scenario,
        sha256: sha256(&text),
        text,
        path: None,
        sets: sets.to_vec(),
        warnings: redacted(warnings, &credentials),
        credentials,
        root,
        axes,
        remedies,
    };
    Ok((loaded, problems))
}

fn redacted(problems: Vec<Problem>, credentials: &Credentials) -> Vec<Problem> {
    problems.into_iter().map(|problem| problem.without(credentials)).collect()
}

/// The verdicts come from the stored scenario. If that cannot be read, the user must know before the run.
fn check_stored_form(loaded: &Loaded) -> Result<(), Problems> {
    let (text, sets) = loaded.stored();
    let recorded = sha256(&text);
    let Err(problems) = load_stored(text, &sets, &recorded) else { return Ok(()) };
    let first = problems.iter().next().map(Problem::line).unwrap_or_default();
    let message =
        format!("without its credentials, kab could not read this scenario after the run: {first}");
    let problem = Problem::new(loaded.root.place.first_line(), message)
        .help("give the credential a value that no setting of the scenario contains");
    Err(problem.without(&loaded.credentials).into())
}

/// Returns the SHA-256 of a scenario's text in hex, as a run records it.
pub fn sha256(text: &str) -> String {
    Sha256::digest(text.as_bytes()).iter().map(|byte| format!("{byte:02x}")).collect()
}
