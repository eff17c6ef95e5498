//! Generates and checks the tables in `docs/measurements.md`. Names and types come from the code;
//! the descriptions in the page are kept.

use std::fs;

use kab_scenario::measure::{Kind, ROOTS, STEP, WATCH, WATCHERS};
use kab_scenario::model::Verb;

const PAGE: &str = "../../docs/measurements.md";
const HEADER: &str = "| name | type | meaning |\n|---|---|---|\n";
const NO_MEANING: &str = "|  |";

struct Table {
    heading: String,
    kind: Kind,
    /// Fields to omit, because another table lists them.
    base: Option<Kind>,
}

/// Groups with a table of their own, to which rows link.
fn groups() -> [Table; 12] {
    let at = |path: &str| path.split('.').try_fold(STEP, Kind::get).unwrap();
    [
        ("All watches", WATCH, Some(WATCHERS)),
        ("Times", at("lateness"), None),
        ("Times with intervals", at("response.ok"), Some(at("lateness"))),
        ("Request times", at("response"), Some(at("response.ok"))),
        ("Interval", at("response.interval.p99"), None),
        ("Bounds", at("response.bound.p99"), None),
        ("Kind of request", at("kinds.get"), None),
        ("Part", at("apiserver.whole"), None),
        ("Resources", at("cost"), None),
        ("Servers", at("server"), None),
        ("Process", at("server.etcd"), None),
        ("Histogram", at("server.walFsync"), None),
    ]
    .map(|(heading, kind, base)| Table { heading: heading.to_owned(), kind, base })
}

fn tables() -> Vec<Table> {
    let heading = "Without a step name".to_owned();
    let mut tables = vec![Table { heading, kind: Kind::Group(&ROOTS), base: None }];
    for verb in Verb::NAMES {
        let Some(kind) = kab_scenario::measured(verb) else { continue };
        match tables.iter_mut().find(|table| table.kind == kind) {
            Some(table) => table.heading += &format!(" and `{verb}`"),
            None => tables.push(Table { heading: format!("`{verb}`"), kind, base: None }),
        }
    }
    tables.extend(groups());
    tables
}

/// Name and type of each measurement at or below `path`.
fn rows(path: &str, kind: Kind) -> Vec<(String, String)> {
    if let Some(group) = groups().iter().find(|group| group.kind == kind) {
        let title = group.heading.to_lowercase();
        return vec![(path.to_owned(), format!("[{title}](#{})", title.replace(' ', "-")))];
    }
    let type_name = match kind {
        Kind::Group(_) => {
            let below = |name: &str| rows(&format!("{path}.{name}"), kind.get(name).unwrap());
            return kind.names().into_iter().flat_map(below).collect();
        }
        Kind::Each(fields) => return rows(&format!("{path}.NAME"), Kind::Group(fields)),
        Kind::Int | Kind::Samples => "int",
        Kind::Bytes => "bytes",
        Kind::Double => "double",
        Kind::Share => "share",
        Kind::Rate => "per second",
        Kind::Cores => "cores",
        Kind::Duration => "duration",
        Kind::Bool => "bool",
        Kind::Text => "string",
        Kind::Open => "map",
        Kind::Old(_) => unreachable!("names() leaves them out"),
    };
    vec![(path.to_owned(), type_name.to_owned())]
}

/// `page` with the current rows in all tables.
fn regenerated(page: &str) -> String {
    let mut page = page.to_owned();
    for Table { heading, kind, base } in tables() {
        let heading = format!("\n## {heading}\n");
        if !page.contains(&heading) {
            page += &format!("{heading}\n{HEADER}");
        }
        let section = page.find(&heading).unwrap();
        let start = section + page[section..].find(HEADER).unwrap() + HEADER.len();
        let old: Vec<_> = page[start..].lines().take_while(|line| line.starts_with('|')).collect();
        let names = kind.names().into_iter();
        let own = names.filter(|name| base.is_none_or(|base| base.get(name).is_none()));
        let mut new = String::new();
        for (name, type_name) in own.flat_map(|name| rows(name, kind.get(name).unwrap())) {
            let key = format!("| `{name}` |");
            let meaning = old.iter().find_map(|row| row.strip_prefix(&key)?.split('|').nth(1));
            new += &format!("{key} {type_name} | {} |\n", meaning.unwrap_or_default().trim());
        }
        let end = start + old.iter().map(|row| row.len() + 1).sum::<usize>();
        page.replace_range(start..end, &new);
    }
    page
}

#[test]
fn the_page_explains_every_measurement() {
    let current = regenerated(&fs::read_to_string(PAGE).unwrap());
    if std::env::var_os("UPDATE").is_some() {
        fs::write(PAGE, &current).unwrap();
    }
    assert!(
        fs::read_to_string(PAGE).unwrap() == current,
        "docs/measurements.md is stale; run `UPDATE=1 cargo test -p kab-scenario --test all measurements`"
    );
    let empty: Vec<_> = current.lines().filter(|row| row.ends_with(NO_MEANING)).collect();
    assert!(empty.is_empty(), "write the meanings in docs/measurements.md: {empty:#?}");
}

#[test]
fn a_new_measurement_has_no_meaning_and_a_removed_one_no_row() {
    let page =
        format!("\n## Interval\n\n{HEADER}| `low` | int | Kept. |\n| `old` | int | Removed. |\n");
    let rows =
        format!("{HEADER}| `low` | duration | Kept. |\n| `high` | duration {NO_MEANING}\n\n");
    assert!(regenerated(&page).contains(&rows));
}
