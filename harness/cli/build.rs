//! Embeds `scenarios/` in the binary, so that kab works in any directory. This is the last crate to
//! be compiled, so an edit of a scenario compiles no other one. Also tells kab the profile and the commit of its build.

use std::path::{Path, PathBuf};
use std::{env, fs, io};

#[path = "../scenario/src/parse/built_in/files.rs"]
mod files;
#[path = "build/git.rs"]
mod git;

/// Relative to this crate, where cargo runs the build script. With an absolute path, a target folder
/// that was copied from another checkout would embed that checkout's scenarios.
const SCENARIOS: &str = "../../scenarios";

#[allow(clippy::print_stdout, reason = "cargo reads instructions from stdout")]
fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed={SCENARIOS}");
    let out = PathBuf::from(env::var_os("OUT_DIR").unwrap_or_default());
    // OUT_DIR is PROFILE/build/PACKAGE/out. The variable PROFILE names only the profile that it inherits from.
    let profile = out.ancestors().nth(3).and_then(Path::file_name).unwrap_or_default();
    println!("cargo::rustc-env=BUILD_PROFILE={}", profile.display());
    let root = Path::new("../..");
    for path in git::watched(root) {
        println!("cargo::rerun-if-changed={}", path.display());
    }
    let mut commit = "unknown".to_owned();
    if let Some((id, is_changed)) = git::commit(root) {
        println!("cargo::rustc-env=BUILD_COMMIT={id}");
        println!("cargo::rustc-env=BUILD_IS_CHANGED={is_changed}");
        commit = if is_changed { format!("{id:.10}, with changes") } else { format!("{id:.10}") };
    }
    println!("cargo::rustc-env=BUILD_VERSION={} (commit {commit})", env!("CARGO_PKG_VERSION"));
    fs::write(out.join("built_in.rs"), format!("&{:?}", files::read_all(Path::new(SCENARIOS))?))
}
