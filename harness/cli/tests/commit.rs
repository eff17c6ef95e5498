//! Tests how the build script learns the commit, in a repository of its own.

use std::fs;
use std::path::Path;
use std::process::Command;

#[path = "../build/git.rs"]
mod git;

fn run_git(root: &Path, args: &[&str]) -> String {
    let mut git = Command::new("git");
    git.current_dir(root).env("GIT_CONFIG_GLOBAL", "/dev/null");
    let output = git
        .args(["-c", "user.name=test", "-c", "user.email=test@example.com"])
        .args(args)
        .output()
        .unwrap();
    crate::common::assert_exit(&output, 0);
    String::from_utf8(output.stdout).unwrap()
}

fn write(root: &Path, file: &str, text: &str) {
    let file = root.join(file);
    fs::create_dir_all(file.parent().unwrap()).unwrap();
    fs::write(file, text).unwrap();
}

#[test]
fn a_build_knows_its_commit_and_whether_its_sources_have_changed() {
    let folder = tempfile::tempdir().unwrap();
    let root = folder.path();
    write(root, "harness/load/src/lib.rs", "");
    assert_eq!(git::commit(root), None);
    run_git(root, &["init"]);
    run_git(root, &["add", "."]);
    run_git(root, &["commit", "--message", "Start"]);
    let id = run_git(root, &["log", "--format=format:%H"]);

    for file in ["README.md", "reports/new.md", "harness/load/tests/main.rs", "copy/Cargo.toml"] {
        write(root, file, "new");
    }
    assert_eq!(git::commit(root), Some((id.clone(), false)));
    assert_eq!(git::commit(&root.join("copy")), None);
    let watched = [".git/HEAD", ".git/refs/heads", "harness/load/src"];
    assert_eq!(git::watched(root), watched.map(|path| root.join(path)));

    for file in ["harness/load/src/lib.rs", "scenarios/new.yaml"] {
        write(root, file, "new");
        assert_eq!(git::commit(root), Some((id.clone(), true)), "{file}");
        run_git(root, &["checkout", "."]);
    }
}

#[test]
fn the_version_names_the_commit() {
    let output = crate::common::Sandbox::new().output(&["--version"]);
    let commit = option_env!("BUILD_COMMIT").unwrap_or("unknown");
    let start = format!("kab {} (commit {commit:.10}", env!("CARGO_PKG_VERSION"));
    assert!(String::from_utf8(output.stdout).unwrap().starts_with(&start));
}
