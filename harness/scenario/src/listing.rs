//! Lists the local and built-in scenarios for `kab list`.

use std::path::{Path, PathBuf};

use serde::Deserialize;

use crate::diagnostic::problem::Problems;
use crate::load::{Loaded, load, load_text, parse_yaml};
use crate::model::Tier;
use crate::parse::built_in;
use crate::parse::catalogue::stem;
use crate::parse::read::{read, yaml_files};

/// A scenario that can be run by its name.
#[derive(Debug, Clone)]
pub struct Entry {
    pub name: String,
    /// `None` for a built-in scenario.
    pub path: Option<PathBuf>,
    /// The description, or the errors if the scenario is invalid.
    pub about: Result<About, Problems>,
}

/// The description of a scenario in the list.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub struct About {
    pub summary: String,
    /// How long the scenario takes.
    #[serde(default)]
    pub tier: Tier,
    /// The risk that the scenario tests, if any.
    pub risk: Option<String>,
}

impl From<Loaded> for About {
    fn from(loaded: Loaded) -> Self {
        let (metadata, spec) = (loaded.scenario.metadata, loaded.scenario.spec);
        Self { summary: metadata.summary, tier: spec.tier, risk: spec.risk }
    }
}

impl About {
    /// Parses only three lines of a built-in scenario, because loading all of them takes seconds. A test ensures that
    /// they are valid, and that loading them gives the same result.
    fn of_built_in(text: &str) -> Option<Self> {
        let is_wanted = |line: &&str| {
            ["  summary:", "  tier:", "  risk:"].iter().any(|key| line.starts_with(key))
        };
        let lines: Vec<_> = text.lines().filter(is_wanted).collect();
        serde_json::from_value(parse_yaml("", lines.join("\n")).ok()?).ok()
    }
}

/// Returns the scenarios in `dir`, then the built-in ones that they do not shadow, each sorted by
/// name. A missing folder counts as empty.
pub fn catalogue(dir: &Path) -> Vec<Entry> {
    let has_manifests = built_in::has_manifests(dir);
    let files = yaml_files(dir).into_iter().map(|file| {
        let path = dir.join(&file);
        let unchanged = built_in::scenarios().find(|(name, text)| {
            has_manifests && *name == stem(&file) && read(&path).is_ok_and(|copy| copy == *text)
        });
        let about = match unchanged.and_then(|(_, text)| About::of_built_in(text)) {
            Some(about) => Ok(about),
            None => load(&path.display().to_string(), &[]).map(About::from),
        };
        Entry { name: stem(&file).to_owned(), path: Some(path), about }
    });
    let mut entries: Vec<_> = files.collect();
    for (name, text) in built_in::scenarios() {
        if entries.iter().all(|entry| entry.name != name) {
            let about = match About::of_built_in(text) {
                Some(about) => Ok(about),
                None => load_text(name, text.to_owned(), None, &[]).map(About::from),
            };
            entries.push(Entry { name: name.to_owned(), path: None, about });
        }
    }
    entries
}

/// Returns the summary of a built-in suite.
pub fn suite_summary(suite: &str) -> Option<String> {
    let (_, text) = built_in::suites().find(|(name, _)| *name == suite)?;
    Some(About::of_built_in(text)?.summary)
}
