//! Replaces the content of a published folder, and protects folders that kab did not publish.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use kab_evidence::folder::{FolderError, replace};

use super::{Publication, PublishError, io_error};
use crate::article;
use crate::matrix::README_HEADING;

/// The content of each file, by its path including the published folder.
pub(super) type Files = BTreeMap<PathBuf, Vec<u8>>;

/// Fails unless `folder` is missing, empty, or published by kab.
pub(super) fn check_replaceable(folder: &Path) -> Result<(), PublishError> {
    let readme = fs::read_to_string(folder.join("README.md")).unwrap_or_default();
    let is_article =
        readme.starts_with(&format!("# {}", article::title())) && Publication::is_in(folder);
    match entries(folder).next().is_none() || readme.starts_with(README_HEADING) || is_article {
        true => Ok(()),
        false => Err(PublishError::Occupied(folder.display().to_string())),
    }
}

/// Fails if `folder` has the page of a run that `files` neither keep nor replace.
pub(super) fn check_pages_kept(folder: &Path, files: &Files) -> Result<(), PublishError> {
    let is_lost = |run: &PathBuf| {
        let pages = ["report.html", "report.md"].map(|name| run.join(name));
        pages.iter().any(|page| page.exists()) && !pages.iter().any(|page| files.contains_key(page))
    };
    let lost = entries(folder).filter(is_lost);
    let mut names = Vec::from_iter(
        lost.filter_map(|run| Some(run.file_name()?.to_string_lossy().into_owned())),
    );
    names.sort();
    match names.first() {
        None => Ok(()),
        Some(first) => Err(PublishError::WouldDelete {
            folder: folder.display().to_string(),
            count: names.len(),
            first: first.clone(),
        }),
    }
}

/// Writes the changed `files`, and deletes all other visible files in `folder`.
pub(super) fn write(folder: &Path, files: &Files) -> Result<(), FolderError> {
    for (path, content) in files {
        if fs::read(path).ok().as_ref() != Some(content) {
            let parent = path.parent().unwrap_or(folder);
            fs::create_dir_all(parent).map_err(io_error("creating", parent))?;
            replace(path, content)?;
        }
    }
    // The folder may have the only copy of the data, so nothing is removed before all is written.
    remove_others(folder, files)
}

fn remove_others(folder: &Path, files: &Files) -> Result<(), FolderError> {
    for old in entries(folder).filter(|old| !files.contains_key(old)) {
        if !files.keys().any(|new| new.starts_with(&old)) {
            let removed =
                if old.is_dir() { fs::remove_dir_all(&old) } else { fs::remove_file(&old) };
            removed.map_err(io_error("removing", &old))?;
        } else if !old.is_symlink() {
            remove_others(&old, files)?;
        }
    }
    Ok(())
}

/// Lists `folder` without hidden entries, because `.git` and `.nojekyll` belong to the user.
fn entries(folder: &Path) -> impl Iterator<Item = PathBuf> {
    let all = fs::read_dir(folder).into_iter().flatten().flatten();
    all.filter(|entry| !entry.file_name().to_string_lossy().starts_with('.'))
        .map(|entry| entry.path())
}
