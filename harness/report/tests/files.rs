//! File helpers that the tests share.

use std::fs;
use std::path::Path;

use kab_evidence::folder::RunFolder;
use kab_report::{Rendered, ReportError};

/// Copies a fixture to a temporary folder, because rendering writes beside the evidence.
pub fn copy_fixture(name: &str) -> tempfile::TempDir {
    fn copy_tree(from: &Path, to: &Path) {
        fs::create_dir_all(to).unwrap();
        for entry in fs::read_dir(from).unwrap().map(Result::unwrap) {
            let to = to.join(entry.file_name());
            if entry.file_type().unwrap().is_dir() {
                copy_tree(&entry.path(), &to);
            } else {
                fs::copy(entry.path(), &to).unwrap();
            }
        }
    }
    let dir = tempfile::tempdir().unwrap();
    let fixtures = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures");
    copy_tree(&fixtures.join(name), dir.path());
    dir
}

pub(crate) fn read(path: &Path) -> String {
    std::fs::read_to_string(path).unwrap()
}

pub fn read_json(path: &Path) -> serde_json::Value {
    serde_json::from_str(&read(path)).unwrap()
}

/// Evaluates a stored run and renders it, as `kab report` does.
pub fn report(folder: &RunFolder) -> Result<Rendered, ReportError> {
    kab_report::render(folder, kab_verdict::evaluate(folder)?)
}

/// Calls `save` with a temporary folder, and renders the saved run with the standard test claims.
pub fn render_saved(save: impl FnOnce(&Path) -> RunFolder) -> (tempfile::TempDir, Rendered) {
    let dir = tempfile::tempdir().unwrap();
    let folder = save(dir.path());
    let evaluation = kab_verdict::evaluate_claims(&folder, &crate::support::claims()).unwrap();
    (dir, kab_report::render(&folder, evaluation).unwrap())
}
