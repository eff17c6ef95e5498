//! Opens the pages in Chromium, and checks for console errors, network requests, broken links and overflow on a phone.

use std::path::{Path, PathBuf};

use kab_test_needs::needs;
use serde::Deserialize;
use serde::de::DeserializeOwned;

use self::command::headless;
use crate::files::copy_fixture;
use crate::history::history;
use crate::slow::suite::suite;

/// A test of the CLI keeps this file up to date.
const FRONT_PAGE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../reports/published/index.html");

/// Loads a page in a phone-sized frame, expands all details, and prints a [`Layout`] as JSON.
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

/// The page's width, its overflowing elements, its relative links, and its broken anchors (`lost`).
#[derive(Debug, Deserialize)]
struct Layout {
    width: u32,
    wide: Vec<String>,
    links: Vec<String>,
    lost: Vec<String>,
}

#[path = "../../../test-needs/src/chromium.rs"]
mod command;

pub(crate) fn chromium() -> PathBuf {
    command::find(&|name| std::env::var(name).ok()).expect("Chromium is not installed")
}

/// Ubuntu's Chromium is a snap, which has a `/tmp` of its own.
fn visible_folder() -> tempfile::TempDir {
    tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap()
}

/// Returns the layout of `page` on a phone, and the console's messages.
fn inspect(chromium: &Path, page: &Path) -> (Layout, Vec<String>) {
    run_probe(chromium, PROBE, page)
}

/// Opens `html`, with the URL of `page` in place of `PAGE`. Returns the JSON in its `<pre>`, and the console's messages.
pub(crate) fn run_probe<T: DeserializeOwned>(
    chromium: &Path,
    html: &str,
    page: &Path,
) -> (T, Vec<String>) {
    let profile = visible_folder();
    let probe = profile.path().join("probe.html");
    std::fs::write(&probe, html.replace("PAGE", &format!("file://{}", page.display()))).unwrap();
    let mut command = headless(chromium, profile.path());
    command.arg("--dump-dom");
    let output = command.arg(format!("file://{}", probe.display())).output().unwrap();
    let (dom, log) = (String::from_utf8(output.stdout).unwrap(), output.stderr);
    let json = dom.split("<pre>").nth(1).and_then(|rest| rest.split("</pre>").next());
    let log = String::from_utf8_lossy(&log).into_owned();
    let json = json.unwrap_or_else(|| panic!("no answer: {dom}\n{log}"));
    let json = json.replace("&lt;", "<").replace("&gt;", ">").replace("&amp;", "&");
    let result = serde_json::from_str(&json).unwrap_or_else(|why| panic!("{why}: {json}\n{log}"));
    let console = log.lines().filter(|line| line.contains("CONSOLE"));
    (result, console.map(str::to_owned).collect())
}

#[needs(chromium)]
#[test]
fn pages_fit_a_phone_and_load_no_external_resources() {
    let chromium = chromium();
    let dir = visible_folder();
    suite(dir.path());
    let past = copy_fixture("version-2/suite");
    let page = history(&[past.path(), past.path()]).html().unwrap();
    std::fs::write(dir.path().join("history.html"), page).unwrap();
    for name in [
        "index.html",
        "late/report.html",
        "lost/report.html",
        "history.html",
        FRONT_PAGE,
        &FRONT_PAGE.replace("index.html", "results.html"),
        &FRONT_PAGE.replace("index.html", "risks.html"),
        &FRONT_PAGE.replace("index.html", "calculator.html"),
    ] {
        let page = dir.path().join(name);
        let (result, console) = inspect(&chromium, &page);
        assert_eq!(console, Vec::<String>::new(), "{name}");
        assert!(result.width <= 390 && result.wide.is_empty(), "{name}: {result:#?}");
        assert_eq!(result.lost, Vec::<String>::new(), "{name}");
        for link in &result.links {
            let target = page.parent().unwrap().join(link.split(['#', '?']).next().unwrap());
            assert!(target.is_file(), "{name} leads to {link}");
        }
    }
}

#[needs(chromium)]
#[test]
fn the_anchors_of_the_tables_lead_from_the_article_to_their_page() {
    let probe = r#"<!DOCTYPE html><pre></pre>
        <iframe src="PAGE#case"></iframe><iframe src="PAGE#needs"></iframe><iframe src="PAGE#watch-storm"></iframe>
        <script>onload = () => document.querySelector('pre').textContent = JSON.stringify(Array.from(frames, ({ location, document }) =>
          [location.pathname.split('/').pop(), document.querySelector(location.hash)?.id].join(' ')));</script>"#;
    let (targets, _): (Vec<String>, _) = run_probe(&chromium(), probe, Path::new(FRONT_PAGE));
    assert_eq!(targets, ["index.html case", "results.html needs", "results.html watch-storm"]);
}

pub(crate) fn printed_pages(url: &str) -> usize {
    let dir = visible_folder();
    let pdf = dir.path().join("page.pdf");
    let mut command = headless(&chromium(), dir.path());
    command.arg("--no-pdf-header-footer").arg(format!("--print-to-pdf={}", pdf.display()));
    command.arg(url).output().unwrap();
    String::from_utf8_lossy(&std::fs::read(pdf).unwrap()).matches("/Type /Page\n").count()
}

#[needs(chromium)]
#[test]
fn restored_filters_apply_and_an_empty_list_says_so() {
    let dir = visible_folder();
    suite(dir.path());
    // As after Back, the values change without an input event.
    let probe = r#"<!DOCTYPE html><pre></pre><iframe src="PAGE"></iframe>
        <script>onload = () => {
          const page = frames[0].document;
          const state = () => [page.querySelector('#list > :not([hidden])') !== null, page.getElementById('matches').textContent];
          const before = state();
          page.querySelector('[name=family]').add(new Option('Another family', 'another', true, true));
          frames[0].setTimeout = (apply) => apply();
          frames[0].dispatchEvent(new Event('pageshow'));
          document.querySelector('pre').textContent = JSON.stringify([before, state()]);
        };</script>"#;
    let (states, _): (Vec<(bool, String)>, _) =
        run_probe(&chromium(), probe, &dir.path().join("index.html"));
    assert_eq!(states, [(true, "".into()), (false, "No finding matches these filters.".into())]);
}

#[needs(chromium)]
#[test]
fn the_register_prints_on_three_pages() {
    let url = format!("file://{}", FRONT_PAGE.replace("index.html", "risks.html"));
    assert_eq!(printed_pages(&url), 3);
}

#[needs(chromium)]
#[test]
fn the_probe_detects_a_broken_page() {
    let chromium = chromium();
    let dir = visible_folder();
    let page = dir.path().join("bad.html");
    let text = r##"<!DOCTYPE html><meta http-equiv="Content-Security-Policy" content="default-src 'none'">
        <p><img src="missing.png"><table width="900"><tr><td>wide</table><a href="#nowhere">x</a>"##;
    std::fs::write(&page, text).unwrap();
    let (result, console) = inspect(&chromium, &page);
    assert!(console.iter().any(|line| line.contains("missing.png")), "{console:?}");
    assert!(result.width > 390 && !result.wide.is_empty(), "{result:?}");
    assert_eq!(result.lost, ["#nowhere"]);
}
