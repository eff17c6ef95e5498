//! Embeds all scenarios and suites of the repository in the binary, so that adding one needs only a
//! file in `scenarios/`.

use std::path::{Path, PathBuf};
use std::{env, fs, io};

/// Relative to this crate, where cargo runs the build script.
const SCENARIOS: &str = "../../scenarios";

#[allow(clippy::print_stdout, reason = "cargo reads instructions from stdout")]
fn main() -> io::Result<()> {
    // All paths are relative, so that a target folder copied from another checkout does not embed
    // that checkout's scenarios.
    println!("cargo::rerun-if-changed={SCENARIOS}");
    let scenarios = Path::new(SCENARIOS);
    let list = format!(
        "pub(crate) const SCENARIOS: &[(&str, &str)] = &[{}];\npub(crate) const SUITES: &[(&str, &str)] = &[{}];\nconst CRDS: &[(&str, &str)] = &[{}];\nconst DESIGN: &[(&str, &str)] = &[{}];\n",
        entries(scenarios)?,
        entries(&scenarios.join("suites"))?,
        entries(&scenarios.join("crds"))?,
        entries(&scenarios.join("design"))?
    );
    let out = PathBuf::from(env::var_os("OUT_DIR").unwrap_or_default());
    fs::write(out.join("built_in.rs"), list)
}

/// `("name", include_str!(...)),` for each YAML file in `folder`.
fn entries(folder: &Path) -> io::Result<String> {
    let files =
        fs::read_dir(folder)?.map(|entry| Ok(entry?.path())).collect::<io::Result<Vec<_>>>()?;
    let mut files: Vec<_> =
        files.into_iter().filter(|file| file.extension().is_some_and(|e| e == "yaml")).collect();
    files.sort();
    let entry = |file: &PathBuf| {
        let name = file.file_stem().unwrap_or_default().to_string_lossy().into_owned();
        let path = format!("/{}", file.display());
        format!("({name:?}, include_str!(concat!(env!(\"CARGO_MANIFEST_DIR\"), {path:?}))),")
    };
    Ok(files.iter().map(entry).collect())
}
