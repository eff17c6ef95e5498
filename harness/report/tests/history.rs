//! Tests that the history has a point for each suite, using edited copies of a stored suite.

use std::path::Path;

use kab_evidence::suite::SuiteFolder;
use kab_report::history::History;
use kab_report::past;

use crate::changes::{edit, slow_down};
use crate::files::copy_fixture;

/// The history of `suites`, the oldest first.
pub fn history(suites: &[&Path]) -> History {
    let mut history = History::default();
    for (index, dir) in suites.iter().enumerate() {
        let (folder, record) = SuiteFolder::open(dir).unwrap();
        let runs = past::runs(&folder, &record).unwrap();
        history.add(format!("night {index}"), &record, &runs);
    }
    history
}

#[test]
fn each_suite_is_a_point() {
    let (before, after) = (copy_fixture("version-2/suite"), copy_fixture("version-2/suite"));
    edit(after.path(), "write-anatomy", |report| slow_down(&mut report["measurements"], 2.0));
    let history = history(&[before.path(), after.path()]);
    let scenario =
        history.scenarios.iter().find(|scenario| scenario.name == "write-anatomy").unwrap();
    for series in &scenario.series {
        let [first, second] = series.points.as_slice() else { unreachable!("{series:?}") };
        assert_eq!((first.suite, second.suite), (0, 1));
        let [first, second] = [first, second].map(|past| past.number.value.unwrap());
        assert!((second / first - 2.0).abs() < 0.01, "{first}, {second}");
    }
    let page = history.html().unwrap();
    assert!(page.contains("Results of 2 suites over time") && page.contains("night 1"));
    assert!(page.contains("<h3>write-anatomy</h3>"));
}
