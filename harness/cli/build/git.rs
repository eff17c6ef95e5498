//! Asks git which commit is being built. `root` is the top folder of kab's source.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Returns the hash of the commit, and whether the [`sources`] differ from it.
pub fn commit(root: &Path) -> Option<(String, bool)> {
    let id = output(git(root).args(["rev-parse", "--verify", "HEAD"]))?;
    let status = ["status", "--porcelain", "--untracked-files=normal", "--"];
    let changes = output(git(root).args(status).args(sources(root)))?;
    Some((id, !changes.is_empty()))
}

/// Returns the files and folders whose change can change the result of [`commit`].
pub fn watched(root: &Path) -> Vec<PathBuf> {
    let in_git = ["HEAD", "refs/heads", "reftable"].into_iter().filter_map(|name| {
        output(git(root).args(["rev-parse", "--git-path", name])).map(PathBuf::from)
    });
    // For a missing file, cargo would run the build script each time.
    in_git.chain(sources(root)).map(|path| root.join(path)).filter(|path| path.exists()).collect()
}

/// Lists what the binary is made of. Reports, docs and tests change no result, and must not cause a new build.
fn sources(root: &Path) -> Vec<PathBuf> {
    let entries = |folder: &Path| {
        let entries = fs::read_dir(root.join(folder)).into_iter().flatten().flatten();
        entries.map(|entry| folder.join(entry.file_name())).collect::<Vec<_>>()
    };
    let of_crates = entries(Path::new("harness")).into_iter().flat_map(|folder| entries(&folder));
    let others = [
        "Cargo.toml",
        "Cargo.lock",
        "rust-toolchain.toml",
        ".cargo",
        "kind-config",
        "scenarios",
        "schemas",
    ];
    of_crates.filter(|path| !path.ends_with("tests")).chain(others.map(PathBuf::from)).collect()
}

/// With `--git-dir`, a copy of the source inside another repository does not get that one's commit.
fn git(root: &Path) -> Command {
    let mut git = Command::new("git");
    git.current_dir(root).args(["--git-dir=.git", "--no-optional-locks"]);
    git
}

fn output(command: &mut Command) -> Option<String> {
    let output = command.output().ok().filter(|output| output.status.success())?;
    Some(String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

#[test]
fn the_compiler_and_the_embedded_schemas_are_sources() {
    let sources = sources(Path::new("../.."));
    let is_source = |name: &str| sources.contains(&name.into());
    assert!(is_source("rust-toolchain.toml") && is_source("schemas") && !is_source("docs"));
}
