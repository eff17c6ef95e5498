//! Checks that the pages in `reports/` are up to date and meet kab's rules for findings, and that the README agrees.

use std::fs;
use std::path::{Path, PathBuf};

use kab_report::needs::Support;
use kab_report::publish::{Publication, RunData};
use kab_scenario::load_suite;
use kab_verdict::experiment::Class;
use kab_verdict::tone::Tone;

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");

/// Each suite, and its folder in `reports`.
const SUITES: [(&str, &str); 6] = [
    ("nightly", "published"),
    ("thresholds", "thresholds"),
    ("nodes", "nodes"),
    ("datastores", "datastores"),
    ("upgrade", "upgrade"),
    ("consistency", "consistency"),
];

fn read(path: &str) -> String {
    fs::read_to_string(Path::new(ROOT).join(path)).unwrap()
}

/// Asserts that the README has `text` between the markers `name`. With `UPDATE=1`, writes it there.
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

fn folder(name: &str) -> PathBuf {
    Path::new(ROOT).join("reports").join(name)
}

fn files(path: PathBuf) -> Vec<PathBuf> {
    match fs::read_dir(&path) {
        Ok(entries) => entries.flat_map(|entry| files(entry.unwrap().path())).collect(),
        Err(_) => vec![path],
    }
}

#[test]
fn the_readme_shows_what_is_published() {
    let published = read("reports/published/README.md")
        .replace("](", "](reports/published/")
        .replace("reports/published/https:", "https:");
    let (answer, costs) = published.split_once("\n## What it costs").unwrap();
    shows("answer", answer.split_once("\n\n").unwrap().1);
    shows(
        "costs",
        &format!("{}\n", costs.split("\n\n").find(|part| part.starts_with('|')).unwrap()),
    );
    let cpu = costs
        .split("\n## ")
        .next()
        .unwrap()
        .lines()
        .filter(|row| row.starts_with('|') && row.contains("CPU time"));
    shows(
        "cpu",
        &cpu.fold("| Unit | Cost |\n|---|---|\n".to_owned(), |table, row| table + row + "\n"),
    );
    assert!(read("README.md").lines().count() <= 120);
}

#[test]
fn the_pages_are_those_of_todays_code_and_scenarios_and_meet_the_rules_for_findings() {
    let again = tempfile::tempdir().unwrap();
    for (_, name) in SUITES {
        // These give the earlier limits, and the links between the suites.
        fs::create_dir(again.path().join(name)).unwrap();
        for file in ["README.md", "matrix.json", "published.json"] {
            fs::copy(folder(name).join(file), again.path().join(name).join(file)).unwrap();
        }
    }
    for (suite, name) in SUITES {
        let mut publication = Publication::read(&folder(name)).unwrap().unwrap();
        publication.revise(&load_suite(suite, &[], &[]).unwrap()).unwrap();
        let matrix = publication.write(&again.path().join(name), kab_verdict::reevaluate).unwrap();
        let runs = matrix.rows().map(|row| format!("{}/report.md", row.name));
        for page in runs.chain(["README.md".to_owned(), "index.html".to_owned()]) {
            assert!(
                fs::read_to_string(again.path().join(name).join(&page)).unwrap()
                    == read(&format!("reports/{name}/{page}")),
                "{page} is outdated: run `kab publish reports/{name} reports/{name} --suite {suite}`"
            );
        }
        assert!(
            matrix.rows().count() > 0 && matrix.rows().all(|row| row.gap().is_none()),
            "{suite}"
        );
        // Comparisons repeat scenarios without their remedies, and one of the compared may fail a control check.
        if matrix.versions.is_some() || matrix.datastores.is_some() {
            continue;
        }
        for row in matrix.rows() {
            assert!(!row.untrusted, "{}", row.name);
            assert!(
                row.is_falsifiable,
                "the headline claim of {} had one outcome, and no `oneOutcome`",
                row.name
            );
        }
        for row in matrix.findings().into_iter().filter(|row| row.tone == Tone::Bad).take(15) {
            assert_ne!(row.class(), Some(Class::RemedyNotTested), "{}", row.name);
        }
        assert_eq!(matrix.needs.is_empty(), suite != "nightly");
        assert!(
            matrix.needs.iter().all(|need| need.support != Support::NotTested),
            "{:#?}",
            matrix.needs
        );
    }
}

#[test]
fn pages_name_no_folder_of_the_machine_and_stay_small() {
    let mut size = 0;
    for file in SUITES.iter().flat_map(|(_, name)| files(folder(name))) {
        let text = match file.ends_with("data.json.gz") {
            true => serde_json::to_string(&RunData::read(file.parent().unwrap()).unwrap()).unwrap(),
            false => fs::read_to_string(&file).unwrap(),
        };
        size += file.metadata().unwrap().len();
        for folder in ["/root/", "/home/", "/tmp/"] {
            assert!(!text.contains(folder), "{folder} in {}", file.display());
        }
    }
    assert!(size < 10_000_000, "{size} bytes");
}
