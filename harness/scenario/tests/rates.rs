//! Tests CSV files of rates in many export formats. Each must give the same points, or a message
//! with the row and the cause.

use std::fs;

use kab_scenario::model::{Arrivals, Verb};
use kab_scenario::problem::render;
use kab_scenario::{Style, load};

const SCENARIO: &str = r#"
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: { name: replay, summary: Replayed. }
spec:
  question: Which rates are sent?
  systems: [naive]
  steps:
    - { name: write, load: { arrivals: { replay: { series: rates.csv } } } }
  claims:
    - { id: some, statement: Some., confirmed: run.valid, refuted: "!run.valid" }
"#;

/// The points of `csv` as seconds and rates, and all messages. There are no points after an error.
fn read(csv: &str) -> (Vec<(u64, f64)>, String) {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("replay.yaml");
    fs::write(&path, SCENARIO).unwrap();
    fs::write(folder.path().join("rates.csv"), csv).unwrap();
    let loaded = match load(path.to_str().unwrap(), &[]) {
        Ok(loaded) => loaded,
        Err(problems) => return (Vec::new(), problems.render(Style::Plain)),
    };
    let Verb::Load(load) = &loaded.scenario.spec.steps[0].verb else { panic!() };
    let Arrivals::Replay(replay) = &load.arrivals else { panic!() };
    let points =
        replay.series.iter().map(|point| (point.at.duration().as_secs(), point.rate.per_second()));
    (points.collect(), render(&loaded.warnings, Style::Plain))
}

#[test]
fn each_form_gives_the_points_of_the_clean_file() {
    for csv in [
        "time,rate\n0,7.5\n60,2100\n",
        "0,7.5\n60,2100",
        "time;rate\n0;7,5\n60;2.100\n",
        "time;rate\n0;7.5\n60;2,100\n",
        "time,rate\n0,\"7,5\"\n60,2 100\n",
        "rate\ttime\r\n7.5\t0\r\n\r\n2.1E3\t60\r\n",
        "Traffic, by minute\nDate,2025-06-01\n\ntime,rate,note,\n0,7.5,ok,\n# restart\n60,2100,,\nTotal,2107.5,,\n",
        "time,200\n60,2100\n0,7.5\n",
        "time,rate\n5/6/2025 23:59,7.5\n5/7/2025 00:00,2100\n",
        "time,rate\n6/5/25 23:59,7.5\n7/5/25,2100\n",
        "time,rate\n\"May 6, 2025 11:59 PM\",7.5\n7 May 2025 12:00 AM,2100\n",
        "time,rate\n2025-05-06T23:59:00Z,7.5\n2025-05-07T02:00:00+02:00,2100\n",
        "date,time,rate\n2025-05-06,23:59,7.5\n2025-05-07,00:00,2100\n",
        "time,rate\n23:59:00,7.5\n00:00:00,2100\n",
        "time,rate\n45783.9993055556,7.5\n45784,2100\n",
        "\"Time\",\"requests\"\n0,7.5 req/s\n60,2.1K req/s\n",
        "0;7,5 rps\n60;2,1 K rps\n",
        "time,rate\n0,450 ops/min\n60,126k ops/min\n",
        "time,rate\n0,7.5\n60,0.0021 Mil\n",
        "time,rate\n45000,7.5\n45060,2100\n",
        "time,rate\n1746575940000,7.5\n1746576000000,2100\n",
    ] {
        assert_eq!(read(csv), (vec![(0, 7.5), (60, 2100.0)], String::new()), "{csv}");
    }
}

#[test]
fn an_unreadable_or_ambiguous_row_is_an_error() {
    for (csv, line, cause) in [
        ("time,rate\n0,about 7\n60,8\n120,9\n", 2, "`about 7` is not a number"),
        ("time,rate\r\n0,7\r\n\r\n60,-8\r\n", 4, "`-8` is not a number"),
        ("time;rate\n0;7\n60;2.100\n", 3, "can mean 2100 or 2.1"),
        ("time;rate\n0;7,5\n60;2.1\n", 3, "different decimal marks"),
        ("time,rate\n0,7\n60,2,100\n", 3, "more columns than the header"),
        ("time,rate\n0,7\n#####,8\n", 3, "is not a time"),
        ("time,rate\n0,7\n,8\n", 3, "has no time"),
        ("time,rate\n0,7\n60,8\n30,9\n", 4, "not later"),
        ("time,rate\n0,7 MB/s\n60,8 MB/s\n", 2, "`7 MB/s` is not a number"),
        ("time,rate\n0,7 ms\n60,8 ms\n", 2, "`7 ms` is not a number"),
        ("time,rate\n0,7 req/s\n60,8 req/min\n", 3, "different units"),
        ("time,rate\n0,7 req/s\n60,2,100 req/s\n", 3, "more columns than the header"),
        ("time,rate\n", 1, "no column with rates"),
        ("rate\n7\n8\n", 1, "no table"),
    ] {
        let (points, message) = read(csv);
        assert!(points.is_empty() && message.contains(cause), "{csv}{message}");
        assert!(message.contains(&format!("rates.csv:{line}:1")), "{csv}{message}");
    }
}

#[test]
fn a_skipped_row_or_an_assumed_unit_is_a_warning() {
    for (csv, cause) in [
        ("time,rate\n0,N/A\n1,7\n2,8\n3,\n", "skips 2 such rows"),
        ("time,rate\n09:00,7\n09:01,8\n", "minutes and seconds"),
        ("time,rate\n45783,7\n45784,8\n", "as seconds"),
    ] {
        let (points, message) = read(csv);
        assert_eq!(points, [(0, 7.0), (1, 8.0)], "{message}");
        assert!(message.contains(cause) && message.contains("rates.csv:2:1"), "{message}");
    }
}
