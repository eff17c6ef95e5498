//! The published results meet kab's own rules for findings, and the README shows what they say.
#![allow(clippy::unwrap_used)]

use std::fs;
use std::path::Path;

use kab_report::publish::{Publication, RunData};
use kab_scenario::load_suite;
use kab_verdict::experiment::Class;
use kab_verdict::tone::Tone;

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");

/// The suites whose pages have `data.json.gz`, and their folders.
const SUITES: [(&str, &str); 1] = [("nightly", "reports/published")];

/// How many findings the README shows.
const SHOWN: usize = 10;

fn read(path: &str) -> String {
    fs::read_to_string(Path::new(ROOT).join(path)).unwrap()
}

/// Checks that the README has `text` between the marks called `name`, or writes it there.
fn shows(name: &str, text: &str) {
    let (begin, end) = (format!("<!-- {name} -->\n"), format!("<!-- /{name} -->"));
    let readme = read("README.md");
    let (before, rest) = readme.split_once(&begin).unwrap();
    let (shown, after) = rest.split_once(&end).unwrap();
    if std::env::var_os("UPDATE").is_some() {
        let updated = format!("{before}{begin}{text}{end}{after}");
        fs::write(Path::new(ROOT).join("README.md"), updated).unwrap();
        return;
    }
    assert_eq!(shown, text, "run with UPDATE=1 to update the README");
}

/// The first rows of the table in the published README, with links from the folder above.
fn findings() -> String {
    let published = read("reports/published/README.md");
    let lines = published.lines().filter(|line| line.starts_with('|')).take(2 + SHOWN);
    lines.map(|line| line.replace("](", "](reports/published/") + "\n").collect()
}

// One test, because both change the same file.
#[test]
fn the_readme_shows_what_is_published() {
    let scales = read("reports/thresholds/README.md");
    let rows = scales.lines().filter(|line| line.starts_with('|'));
    let table: String =
        rows.map(|line| line.replace("](", "](reports/thresholds/") + "\n").collect();
    assert!(table.lines().count() > 10, "{table}");
    shows("scales", &table);

    let published = read("reports/published/README.md");
    let answer = published.lines().find(|line| line.starts_with("**")).unwrap();
    let answer = answer.replace("](", "](reports/published/");
    shows("findings", &format!("{answer}\n\n{}", findings()));
}

#[test]
fn each_number_is_on_the_page_that_its_link_opens() {
    let findings = findings();
    assert_eq!(findings.lines().count(), 2 + SHOWN, "{findings}");
    for finding in findings.lines().skip(2) {
        let link = finding.split_once("](").unwrap().1.split_once(')').unwrap().0;
        let page = read(link).replace('`', "");
        // The title, and the numbers if there are any, are bold.
        let said: Vec<_> = finding.split("**").skip(1).step_by(2).collect();
        assert!(!said.is_empty());
        for said in said {
            assert!(page.contains(said.trim_end_matches('.')), "{said}: {link}");
        }
    }
}

#[test]
fn each_headline_claim_came_out_both_ways_or_says_why_not() {
    let mut one_way = Vec::new();
    for (suite, folder) in SUITES {
        for run in load_suite(suite, &[], &[]).unwrap().runs {
            let data = RunData::read(&Path::new(ROOT).join(folder).join(&run.name)).unwrap();
            let risk = data.and_then(|data| data.judged().risk);
            if !risk.is_some_and(|risk| risk.both_outcomes || risk.one_outcome.is_some()) {
                one_way.push(run.name);
            }
        }
    }
    assert_eq!(one_way, Vec::<String>::new());
}

#[test]
fn the_pages_are_those_of_todays_scenarios_and_the_worst_findings_have_tested_remedies() {
    for (suite, folder) in SUITES {
        let mut publication = Publication::read(&Path::new(ROOT).join(folder)).unwrap().unwrap();
        publication.revise(&load_suite(suite, &[], &[]).unwrap()).unwrap();
        let again = tempfile::tempdir().unwrap();
        let matrix = publication.write(again.path()).unwrap();
        for row in matrix.rows() {
            let page = format!("{}/report.md", row.name);
            let is_current = fs::read_to_string(again.path().join(&page)).unwrap()
                == read(&format!("{folder}/{page}"));
            assert!(
                is_current,
                "{page} is outdated: run `kab publish {folder} {folder} --suite {suite}`"
            );
            assert!(row.gap().is_none() && !row.untrusted, "{}", row.name);
        }
        for row in matrix.findings().into_iter().filter(|row| row.tone == Tone::Bad).take(15) {
            assert_ne!(row.class(), Some(Class::RemedyNotTested), "{}", row.name);
        }
    }
}

#[test]
fn pages_name_no_folder_of_the_machine_and_stay_small() {
    for published in ["reports/published", "reports/thresholds"] {
        let mut open = vec![Path::new(ROOT).join(published)];
        let mut size = 0;
        while let Some(next) = open.pop() {
            if next.is_dir() {
                open.extend(fs::read_dir(next).unwrap().map(|entry| entry.unwrap().path()));
                continue;
            }
            let text = match next.ends_with("data.json.gz") {
                true => {
                    serde_json::to_string(&RunData::read(next.parent().unwrap()).unwrap()).unwrap()
                }
                false => fs::read_to_string(&next).unwrap(),
            };
            size += next.metadata().unwrap().len();
            for folder in ["/root/", "/home/", "/tmp/"] {
                assert!(!text.contains(folder), "{folder} in {}", next.display());
            }
        }
        assert!(size < 10_000_000, "{published}: {size} bytes");
    }
}
