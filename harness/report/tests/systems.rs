//! Tests the comparison of several systems in each report format.

use crate::files::{read, read_json, render_saved};
use crate::support::systems::{save, three};
use crate::support::*;

#[test]
fn three_systems_in_markdown_and_on_a_terminal() {
    let (_dir, rendered) = render_saved(|dir| save(&three(), dir));
    let text = read(&rendered.markdown);
    let from = text.find("## The systems side by side").unwrap();
    let to = from + text[from..].find("\n## Kubernetes").unwrap();
    insta::assert_snapshot!("systems_markdown", &text[from..to]);
    insta::assert_snapshot!("systems_terminal", &rendered.side_by_side);
}

#[test]
fn the_page_has_a_column_for_each_below_the_claims() {
    let (_dir, rendered) = render_saved(|dir| save(&three(), dir));
    let page = read(&rendered.html);
    let position = |what: &str| page.find(what).unwrap_or_else(|| panic!("{what} is not there"));
    assert!(position("id=\"claims\"") < position("The systems side by side: step write"));
    for expected in [
        "PostgreSQL and NATS minus Kubernetes, hardened: response time, p99",
        "slower: PostgreSQL and NATS",
        "no difference: the",
        "several writes cannot be one transaction; all rejections have the same status.",
        "Built with 2 of the original design&#39;s defects: always valid, one status.",
        "PostgreSQL fsync",
        "has none",
        "committed, relayed",
    ] {
        position(expected);
    }
    assert!(!page.contains("differently busy") && !page.contains("NaN"));
    let json = read_json(&rendered.json);
    let columns = json["sideBySide"][0]["columns"].as_array().unwrap();
    assert_eq!(columns.len(), 3);
    assert_eq!(columns[0]["numbers"]["delivery.lost"], 1.0);
}

#[test]
fn missing_measurements_show_as_no_data() {
    let mut runs = three();
    runs[2].series.clear();
    runs[2].record.cells[0].pressure.as_mut().unwrap().steal += 0.5;
    let (_dir, rendered) = render_saved(|dir| save(&runs, dir));
    let line = |name: &str| {
        let found = rendered.side_by_side.lines().find(|line| line.starts_with(name));
        found.unwrap().split_whitespace().collect::<Vec<_>>().join(" ")
    };
    assert_eq!(
        line("CPU time for"),
        "CPU time for each acknowledged operation 4.80 ms 4.80 ms no data"
    );
    let written = "bytes written for each acknowledged operation 246 B 246 B no data";
    assert_eq!(line("bytes written for"), written);
    let page = read(&rendered.html);
    assert!(page.contains("nothing: the machine") && page.contains("was differently busy"));
    assert!(!page.contains("slower: PostgreSQL and NATS"));
}

#[test]
fn a_row_without_data_for_any_system_is_left_out() {
    let mut runs = three();
    runs.iter_mut().for_each(|run| run.series.clear());
    let (_dir, rendered) = render_saved(|dir| save(&runs, dir));
    let table = rendered.side_by_side;
    assert!(table.contains("response, p50") && !table.contains("CPU time for"), "{table}");
}

#[test]
fn one_system_has_no_columns() {
    let (_dir, rendered) = render_saved(|dir| save(&[Synthetic::flawless(200)], dir));
    assert_eq!(rendered.side_by_side, "");
    for file in [&rendered.html, &rendered.markdown] {
        assert!(!read(file).contains("side by side"));
    }
    assert!(!read(&rendered.json).contains("sideBySide"));
}
