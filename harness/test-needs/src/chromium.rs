//! How the tests start Chromium. `harness/report/tests` includes this file, because a crate of macros cannot export it.

use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

pub fn find(variable: &dyn Fn(&str) -> Option<String>) -> Option<PathBuf> {
    let path = variable("PATH").unwrap_or_default();
    let names = ["chromium", "chromium-browser", "google-chrome"];
    let mut files = env::split_paths(&path).flat_map(|folder| names.map(|name| folder.join(name)));
    variable("KAB_CHROMIUM").map(PathBuf::from).or_else(|| files.find(|file| file.is_file()))
}

/// The profile is created in `folder`.
pub fn headless(chromium: &Path, folder: &Path) -> Command {
    let mut command = Command::new(chromium);
    command.args([
        "--headless",
        "--disable-gpu",
        "--no-first-run",
        "--disable-background-networking",
        "--disable-component-update",
        "--disable-sync",
        // Extensions, and the pages that draw the browser's own toolbar, would each start a process.
        "--disable-extensions",
        "--disable-component-extensions-with-background-pages",
        "--disable-field-trial-config",
        "--disable-features=SpareRendererForSitePerProcess,WebUIOmniboxPopup,WebUIOmniboxAimPopup,InitialWebUI",
        // A probe changes the URL hundreds of times within seconds.
        "--disable-ipc-flooding-protection",
        "--allow-file-access-from-files",
        "--enable-logging=stderr",
    ]);
    // Chromium's sandbox does not work as root.
    if fs::metadata("/proc/self").is_ok_and(|process| process.uid() == 0) {
        command.arg("--no-sandbox");
    }
    command.arg(format!("--user-data-dir={}", folder.join("profile").display()));
    command
}
