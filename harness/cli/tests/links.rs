//! Checks that each relative link in the README and the manual points to an existing file and heading.

use std::fs;
use std::path::Path;

use crate::blocks::pages;

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");

/// The delimiters of a link target, in Markdown and in HTML.
const LINKS: [(&str, char); 4] =
    [("](", ')'), ("href=\"", '"'), ("src=\"", '"'), ("srcset=\"", '"')];

/// The text of `page` without its blocks of code.
fn prose(page: &Path) -> String {
    fs::read_to_string(page).unwrap().split("\n```").step_by(2).collect()
}

/// The anchor that GitHub gives to a heading.
fn anchor(heading: &str) -> String {
    let title = heading.trim_start_matches('#').trim().to_lowercase().replace(' ', "-");
    title.chars().filter(|c| c.is_alphanumeric() || "-_".contains(*c)).collect()
}

fn resolves(page: &Path, target: &str) -> bool {
    let (file, fragment) = target.split_once('#').unwrap_or((target, ""));
    let file = file.split_once('?').map_or(file, |(file, _query)| file);
    let file = if file.is_empty() { page.to_owned() } else { page.with_file_name(file) };
    let names_heading =
        !fragment.is_empty() && file.extension().is_some_and(|ending| ending == "md");
    let is_heading = |line: &str| line.starts_with('#') && anchor(line) == fragment;
    file.exists() && (!names_heading || prose(&file).lines().any(is_heading))
}

pub(crate) fn broken(page: &Path) -> Vec<String> {
    let text = prose(page);
    let targets = LINKS.into_iter().flat_map(|(before, after)| {
        text.split(before).skip(1).filter_map(move |rest| rest.split(after).next())
    });
    targets
        .filter(|target| !target.contains("://") && !resolves(page, target))
        .map(str::to_owned)
        .collect()
}

#[test]
fn all_links_resolve() {
    let top = [
        "README.md",
        "ARCHITECTURE.md",
        "CHANGELOG.md",
        "CONTRIBUTING.md",
        "benches/README.md",
        "release/chart/README.md",
        "scenarios/README.md",
        "reports/README.md",
        "reports/how-the-answer-is-decided.md",
        "reports/long-run.md",
        "reports/design.md",
    ]
    .map(str::to_owned);
    let all = pages().into_iter().map(|page| format!("docs/{page}")).chain(top);
    let mut wrong = Vec::new();
    for page in all {
        let targets = broken(&Path::new(ROOT).join(&page));
        wrong.extend(targets.iter().map(|target| format!("{page}: {target}")));
    }
    assert!(wrong.is_empty(), "broken links:\n{}", wrong.join("\n"));
}

#[test]
fn a_missing_file_or_heading_is_found() {
    let folder = tempfile::tempdir().unwrap();
    let page = folder.path().join("a.md");
    let text = "## `load`: Send it\n```sh\n# comment\n```\n[a](#load-send-it) [a](a.md#load-send-it) \
                [web](https://example.com) [b](b.md) [a](a.md#comment) <img src=\"c.svg\">";
    fs::write(&page, text).unwrap();
    assert_eq!(broken(&page), ["b.md", "a.md#comment", "c.svg"]);
}
