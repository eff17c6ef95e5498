//! Reads users' text files. Handles encodings, and rejects folders, binary files and oversized
//! files with a helpful error.

use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use crate::diagnostic::problem::Problem;
use crate::diagnostic::source::{Place, Source};
use crate::diagnostic::suggest::one_of;

/// Enough for a template of the largest object that etcd stores, even if each character must be doubled.
pub(crate) const MAX_SCENARIO_BYTES: u64 = 4 << 20;

/// One object can have 1.5 MiB as JSON, and a release file contains many, as YAML.
const MAX_MANIFEST_BYTES: u64 = 32 << 20;

/// Reads a scenario or suite in UTF-8, or in UTF-16 with a byte order mark, as Windows PowerShell
/// writes it.
///
/// # Errors
/// Fails if the file is unreadable, too large, or not text.
pub fn read(path: &Path) -> Result<String, Problem> {
    read_up_to(
        path,
        MAX_SCENARIO_BYTES,
        "a scenario is a few hundred lines; is this the right file?",
    )
}

/// Like [`read`], with a higher size limit.
///
/// # Errors
/// Fails if the file is unreadable, too large, or not text.
pub fn read_manifests(path: &Path) -> Result<String, Problem> {
    read_up_to(path, MAX_MANIFEST_BYTES, "split it into several files in one folder")
}

fn read_up_to(path: &Path, max_bytes: u64, help: &str) -> Result<String, Problem> {
    if path.is_dir() {
        let files = yaml_files(path);
        let names: Vec<_> = files.iter().take(10).map(String::as_str).collect();
        return Err(
            file_problem(path, "this is a directory, not a file").maybe_help(one_of(&names))
        );
    }
    let unreadable = |why: io::Error| {
        file_problem(path, format!("cannot read this file: {why}"))
            .help("check its name and permissions")
    };
    let mut bytes = Vec::new();
    let file = File::open(path).map_err(unreadable)?;
    file.take(max_bytes + 1).read_to_end(&mut bytes).map_err(unreadable)?;
    let name = path.display().to_string();
    if bytes.len() as u64 > max_bytes {
        let excerpt = String::from_utf8_lossy(&bytes[..200]);
        let source = Source::new(name, printable(&excerpt));
        let place = Place::new(&source, 0..source.text().len()).first_line();
        return Err(Problem::new(
            place,
            format!("this file is larger than {} MiB", max_bytes >> 20),
        )
        .help(help));
    }
    // A byte order mark selects the encoding, and is removed.
    let (text, _, is_malformed) = encoding_rs::UTF_8.decode(&bytes);
    let is_invalid =
        |c: char| is_forbidden(c) || (is_malformed && c == char::REPLACEMENT_CHARACTER);
    match text.find(is_invalid) {
        Some(at) => Err(binary_file(&name, &text, at)),
        None => Ok(text.into_owned()),
    }
}

/// Returns true for a control character that YAML forbids (section 5.1).
fn is_forbidden(c: char) -> bool {
    c.is_control() && !matches!(c, '\t' | '\n' | '\r' | '\u{85}')
}

/// Reports binary data at byte `at`, with a printable excerpt.
fn binary_file(name: &str, text: &str, at: usize) -> Problem {
    let (before, rest) = text.split_at(at);
    let rest: String = rest.chars().take(40).collect();
    let source = Source::new(name, format!("{before}{}", printable(&rest)));
    let first = source.text()[at..].chars().next().map_or(0, char::len_utf8);
    Problem::new(Place::new(&source, at..at + first), "this is not a text file")
        .label("invalid in UTF-8 text")
        .help("a scenario is YAML in UTF-8 or UTF-16; check the file and its encoding")
}

fn printable(text: &str) -> String {
    text.chars().map(|c| if c.is_control() && c != '\n' { '\u{fffd}' } else { c }).collect()
}

/// Creates a problem that points at the file name.
pub(crate) fn file_problem(path: &Path, message: impl Into<String>) -> Problem {
    let name = path.display().to_string();
    let source = Source::new(&*name, &*name);
    Problem::new(Place::new(&source, 0..name.len()), message)
}

/// Returns the files in `folder` that kubectl would read, sorted.
pub(crate) fn manifest_files(folder: &Path) -> Result<Vec<PathBuf>, Problem> {
    let entries = fs::read_dir(folder).map_err(|why| {
        file_problem(folder, format!("cannot read this folder: {why}"))
            .help("check its name and permissions")
    })?;
    let is_manifest = |file: &PathBuf| {
        let extension = file.extension().and_then(|extension| extension.to_str());
        matches!(extension, Some("yaml" | "yml" | "json")) && !file.is_dir()
    };
    let mut files: Vec<_> =
        entries.flatten().map(|entry| entry.path()).filter(is_manifest).collect();
    files.sort();
    Ok(files)
}

/// Names of the YAML files in `folder`, sorted.
pub(crate) fn yaml_files(folder: &Path) -> Vec<String> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    let names = entries.filter_map(|entry| entry.file_name().into_string().ok());
    let mut names: Vec<_> = names.filter(|n| n.ends_with(".yaml") || n.ends_with(".yml")).collect();
    names.sort();
    names
}
