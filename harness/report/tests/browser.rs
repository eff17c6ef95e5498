//! The pages in a real browser: no errors, no requests, links that lead somewhere, and nothing that
//! is wider than a phone. Chromium is found on PATH, or by `KAB_CHROMIUM`; without one the test says
//! so and passes, unless `KAB_REQUIRE_CHROMIUM` is 1.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, clippy::print_stderr)]

use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde::Deserialize;
use serde::de::DeserializeOwned;

use crate::history::history;
use crate::suite::suite;
use crate::versions::copy;

/// A test of the CLI keeps this file equal to what today's code draws.
pub(crate) const FRONT_PAGE: &str =
    concat!(env!("CARGO_MANIFEST_DIR"), "/../../reports/published/index.html");

/// Opens everything that is collapsed, and tells what is wrong.
const PROBE: &str = r#"<!DOCTYPE html><meta charset="utf-8"><iframe width="390" height="844" src="PAGE"></iframe><pre></pre>
<script>
onload = () => {
  const page = frames[0].document, root = page.documentElement;
  for (const closed of page.querySelectorAll('details')) closed.open = true;
  const scrolls = (one) => one.closest('.scroll, pre, svg');
  const wide = [...page.body.querySelectorAll('*')].filter((one) =>
    !scrolls(one) && one.getBoundingClientRect().right > 391).map((one) => one.outerHTML.slice(0, 90));
  const links = [...page.links].map((link) => link.getAttribute('href'));
  document.querySelector('pre').textContent = JSON.stringify({
    width: root.scrollWidth, wide: wide.slice(0, 5),
    links: links.filter((link) => !/^(https:|#)/.test(link)),
    lost: links.filter((link) => link[0] === '#' && !page.getElementById(link.slice(1))),
  });
};
</script>"#;

/// What the probe tells.
#[derive(Debug, Deserialize)]
struct Seen {
    width: u32,
    wide: Vec<String>,
    links: Vec<String>,
    lost: Vec<String>,
}

pub(crate) fn chromium() -> Option<PathBuf> {
    let named = std::env::var_os("KAB_CHROMIUM").map(PathBuf::from);
    let path = std::env::var_os("PATH").unwrap_or_default();
    let names = ["chromium", "chromium-browser", "google-chrome"];
    let mut all = std::env::split_paths(&path).flat_map(|dir| names.map(|name| dir.join(name)));
    let found = named.or_else(|| all.find(|file| file.is_file()));
    if found.is_none() {
        let required = std::env::var("KAB_REQUIRE_CHROMIUM").is_ok_and(|value| value == "1");
        assert!(!required, "there is no Chromium on PATH; install it, or set KAB_CHROMIUM");
        eprintln!("skipped: no Chromium on PATH, nor in KAB_CHROMIUM");
    }
    found
}

/// What `page` looks like on a phone, and what the browser complains of.
fn look(chromium: &Path, page: &Path) -> (Seen, Vec<String>) {
    run_probe(chromium, PROBE, page)
}

/// Opens `html`, with the URL of `page` in place of `PAGE`. Returns the JSON in its `<pre>`, and the console's messages.
pub(crate) fn run_probe<T: DeserializeOwned>(
    chromium: &Path,
    html: &str,
    page: &Path,
) -> (T, Vec<String>) {
    let profile = tempfile::tempdir().unwrap();
    let probe = profile.path().join("probe.html");
    std::fs::write(&probe, html.replace("PAGE", &format!("file://{}", page.display()))).unwrap();
    let mut command = Command::new(chromium);
    command.args([
        "--headless",
        "--disable-gpu",
        "--no-first-run",
        "--disable-background-networking",
        "--disable-component-update",
        "--disable-sync",
        "--allow-file-access-from-files",
        "--enable-logging=stderr",
        "--dump-dom",
    ]);
    // Chromium's sandbox does not work as root.
    if std::fs::metadata("/proc/self").unwrap().uid() == 0 {
        command.arg("--no-sandbox");
    }
    command.arg(format!("--user-data-dir={}", profile.path().join("profile").display()));
    let output = command.arg(format!("file://{}", probe.display())).output().unwrap();
    let (dom, log) = (String::from_utf8(output.stdout).unwrap(), output.stderr);
    let told = dom.split("<pre>").nth(1).and_then(|rest| rest.split("</pre>").next());
    let log = String::from_utf8_lossy(&log).into_owned();
    let told = told.unwrap_or_else(|| panic!("no answer: {dom}\n{log}"));
    let told = told.replace("&lt;", "<").replace("&gt;", ">").replace("&amp;", "&");
    let seen = serde_json::from_str(&told).unwrap_or_else(|why| panic!("{why}: {told}\n{log}"));
    let complaints = log.lines().filter(|line| line.contains("CONSOLE"));
    (seen, complaints.map(str::to_owned).collect())
}

#[test]
fn pages_are_whole_on_a_phone_and_ask_nobody_for_anything() {
    let Some(chromium) = chromium() else { return };
    let dir = tempfile::tempdir().unwrap();
    suite(dir.path());
    let past = copy("version-2/suite");
    let page = history(&[past.path(), past.path()]).html().unwrap();
    std::fs::write(dir.path().join("history.html"), page).unwrap();
    for name in ["index.html", "late/report.html", "lost/report.html", "history.html", FRONT_PAGE] {
        let page = dir.path().join(name);
        let (seen, complaints) = look(&chromium, &page);
        assert_eq!(complaints, Vec::<String>::new(), "{name}");
        assert!(seen.width <= 390 && seen.wide.is_empty(), "{name}: {seen:#?}");
        assert_eq!(seen.lost, Vec::<String>::new(), "{name}");
        for link in &seen.links {
            let target = page.parent().unwrap().join(link);
            assert!(target.is_file(), "{name} leads to {link}");
        }
    }
}

#[test]
fn what_is_wrong_with_a_page_is_seen() {
    let Some(chromium) = chromium() else { return };
    let dir = tempfile::tempdir().unwrap();
    let page = dir.path().join("bad.html");
    let text = r##"<!DOCTYPE html><meta http-equiv="Content-Security-Policy" content="default-src 'none'">
        <p><img src="missing.png"><table width="900"><tr><td>wide</table><a href="#nowhere">x</a>"##;
    std::fs::write(&page, text).unwrap();
    let (seen, complaints) = look(&chromium, &page);
    assert!(complaints.iter().any(|line| line.contains("missing.png")), "{complaints:?}");
    assert!(seen.width > 390 && !seen.wide.is_empty(), "{seen:?}");
    assert_eq!(seen.lost, ["#nowhere"]);
}
