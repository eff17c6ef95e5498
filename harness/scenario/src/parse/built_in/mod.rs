//! The scenarios, suites and manifests that are built into kab.
//!
//! The binary embeds them, and calls [`install`]. If this crate embedded them, each edit of a scenario
//! would compile most of kab again. Tests and benchmarks read them from the source tree instead.

mod files;

use std::path::Path;
use std::sync::OnceLock;

use super::read::read;

/// A file's folder below `scenarios/`, its name without `.yaml`, and its text.
pub type File = (&'static str, &'static str, &'static str);

static FILES: OnceLock<&'static [File]> = OnceLock::new();

/// Makes `files` the built-in ones. Call it before anything is loaded.
pub fn install(files: &'static [File]) {
    FILES.get_or_init(|| files);
}

fn from_source_tree() -> &'static [File] {
    let folder = Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../../scenarios"));
    let files = files::read_all(folder).unwrap_or_default().leak();
    files.iter().map(|(folder, name, text)| (*folder, &**name, &**text)).collect::<Vec<_>>().leak()
}

/// Returns the name and the text of each file in `folder`.
fn in_folder(folder: &str) -> impl Iterator<Item = (&'static str, &'static str)> {
    let files = FILES.get_or_init(from_source_tree).iter();
    files.filter(move |file| file.0 == folder).map(|&(_, name, text)| (name, text))
}

pub(crate) fn scenarios() -> impl Iterator<Item = (&'static str, &'static str)> {
    in_folder("")
}

pub(crate) fn suites() -> impl Iterator<Item = (&'static str, &'static str)> {
    in_folder("suites")
}

/// Returns true if `dir` has an unchanged copy of each manifest that built-in scenarios share.
pub(crate) fn has_manifests(dir: &Path) -> bool {
    let files = FILES.get_or_init(from_source_tree).iter();
    files.filter(|(folder, ..)| !["", "suites"].contains(folder)).all(|(folder, name, text)| {
        read(&dir.join(folder).join(format!("{name}.yaml"))).is_ok_and(|copy| copy == *text)
    })
}

/// Returns the text of a manifest that built-in scenarios share, such as `crds/records.yaml`.
pub(crate) fn manifest(file: &str) -> Option<&'static str> {
    let (folder, name) = file.strip_suffix(".yaml")?.rsplit_once('/')?;
    in_folder(folder).find(|(known, _)| *known == name).map(|(_, text)| text)
}
