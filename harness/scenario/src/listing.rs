//! Lists the local and built-in scenarios for `kab list`.

use std::path::{Path, PathBuf};

use crate::diagnostic::problem::Problems;
use crate::load::{Loaded, load, load_text};
use crate::model::Tier;
use crate::parse::built_in;
use crate::parse::catalogue::stem;
use crate::parse::read::yaml_files;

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
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct About {
    pub summary: String,
    /// How long the scenario takes.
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

/// Returns the scenarios in `dir`, then the built-in ones that they do not shadow, each sorted by
/// name. A missing folder counts as empty.
pub fn catalogue(dir: &Path) -> Vec<Entry> {
    let files = yaml_files(dir).into_iter().map(|file| {
        let path = dir.join(&file);
        let about = load(&path.display().to_string(), &[]).map(About::from);
        Entry { name: stem(&file).to_owned(), path: Some(path), about }
    });
    let mut entries: Vec<_> = files.collect();
    for (name, text) in built_in::scenarios() {
        if entries.iter().all(|entry| entry.name != name) {
            let about = load_text(name, text.to_owned(), None, &[]).map(About::from);
            entries.push(Entry { name: name.to_owned(), path: None, about });
        }
    }
    entries
}
