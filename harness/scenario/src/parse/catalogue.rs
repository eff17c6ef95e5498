//! Resolves a scenario argument to a file or a built-in scenario. A file in `./scenarios` takes
//! precedence over a built-in scenario of the same name.

use std::collections::HashSet;
use std::path::{Path, PathBuf};

use crate::diagnostic::problem::Problem;
use crate::diagnostic::source::{Place, Source};
use crate::diagnostic::suggest::{alternatives, by_similarity, nearest, suggestion};
use crate::parse::built_in;
use crate::parse::read::yaml_files;

/// The folder in which kab looks up scenarios by name.
pub const FOLDER: &str = "scenarios";

const MAX_SUGGESTIONS: usize = 3;

/// Returns `file` without `.yaml` or `.yml`.
pub(crate) fn stem(file: &str) -> &str {
    file.strip_suffix(".yaml").or_else(|| file.strip_suffix(".yml")).unwrap_or(file)
}

pub fn is_built_in(name: &str) -> bool {
    built_in::scenarios().any(|(known, _)| known == name)
}

/// Where a scenario comes from.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Origin {
    File(PathBuf),
    BuiltIn { name: &'static str, text: &'static str },
}

/// Returns true if the argument is a plain name, not a path.
pub(crate) fn is_name(path_or_name: &str) -> bool {
    !path_or_name.contains(['/', '\\']) && stem(path_or_name) == path_or_name
}

/// Suggests the first three different `names`, each of which `kab run` must accept.
pub(crate) fn did_you_mean(names: impl Iterator<Item = String>) -> String {
    let mut seen = HashSet::new();
    let names: Vec<_> =
        names.filter(|name| seen.insert(name.clone())).take(MAX_SUGGESTIONS).collect();
    let names: Vec<_> = names.iter().map(String::as_str).collect();
    format!("did you mean {}? `kab list` shows more", alternatives(&names))
}

/// Locates a scenario. The error suggests similar names.
pub(crate) fn find(path_or_name: &str) -> Result<Origin, Problem> {
    let given = Path::new(path_or_name);
    let is_name = is_name(path_or_name);
    if is_name {
        let file = |ending: &str| Path::new(FOLDER).join(format!("{path_or_name}.{ending}"));
        if let Some(file) = [file("yaml"), file("yml")].into_iter().find(|file| file.is_file()) {
            return Ok(Origin::File(file));
        }
        if let Some((name, text)) = built_in::scenarios().find(|(name, _)| *name == path_or_name) {
            return Ok(Origin::BuiltIn { name, text });
        }
    }
    if given.exists() {
        return Ok(Origin::File(given.to_owned()));
    }
    let source = Source::new("SCENARIO", path_or_name);
    let place = Place::new(&source, 0..path_or_name.len());
    Err(if is_name {
        let files = yaml_files(Path::new(FOLDER));
        let names = files
            .iter()
            .map(|file| stem(file))
            .chain(built_in::scenarios().map(|(name, _)| name as &str));
        let mut names: Vec<_> = names.collect();
        names.sort_unstable();
        names.dedup();
        let is_suite = built_in::suites().any(|(name, _)| name == path_or_name);
        let is_typo = !is_suite && nearest(path_or_name, names.iter().copied()).is_some();
        let suite = if is_typo { None } else { crate::suite::suggest_suite(path_or_name) };
        let similar = by_similarity(path_or_name, names).into_iter().map(str::to_owned);
        Problem::new(place, format!("no scenario is named `{path_or_name}`"))
            .help(did_you_mean(suite.into_iter().chain(similar)))
    } else {
        let folder = given.parent().filter(|p| !p.as_os_str().is_empty()).unwrap_or(Path::new("."));
        let files = yaml_files(folder);
        let name = given.file_name().and_then(|n| n.to_str()).unwrap_or(path_or_name);
        let help = match folder.is_dir() {
            true => suggestion(name, files.iter().take(10).map(String::as_str)),
            false => Some(format!("the folder `{}` does not exist either", folder.display())),
        };
        Problem::new(place, "this file does not exist").maybe_help(help)
    })
}
