//! `kab list`: prints the built-in and local scenarios. Exits with a usage error if one is invalid.

use std::path::Path;

use kab_scenario::describe::wrapped;
use kab_scenario::suite::{FAMILIES, PREFIX};
use kab_scenario::{Entry, suite_summary};
use serde_json::json;
use terminal_size::{Width, terminal_size_of};

use super::families::{Family, families, suite_minutes};
use super::print;
use crate::args::List;
use crate::exit::{Exit, Failure};

/// Each suite for one's own project, with the option that it needs.
const OWN_PROJECT: [(&str, &str); 2] =
    [("your-crd", " --crd FILE"), ("operator", " --operator FILE")];

const INTRODUCTION: &str =
    "Run one with `kab run NAME`. The minutes are those of a published run on two cores.";

/// Something that `kab run` accepts.
struct Row {
    name: String,
    minutes: Option<u64>,
    summary: String,
}

pub fn run(args: &List) -> Result<Exit, Failure> {
    let folder = args.scenarios.as_deref().unwrap_or(Path::new(kab_scenario::catalogue::FOLDER));
    let entries = kab_scenario::catalogue(folder);
    if args.json {
        let entries: Vec<_> = entries.iter().map(as_json).collect();
        print(&format!("{:#}", serde_json::Value::from(entries)))?;
    } else {
        let width = terminal_size_of(std::io::stdout()).map(|(Width(width), _)| width.into());
        print(&text(&groups(folder, &entries), width))?;
    }
    let any_invalid = entries.iter().any(|entry| entry.about.is_err());
    Ok(if any_invalid { Exit::Usage } else { Exit::AsExpected })
}

/// Returns each heading with its rows.
fn groups(folder: &Path, entries: &[Entry]) -> Vec<(String, Vec<Row>)> {
    let suite = |name: &str, option: &str| Row {
        name: format!("{PREFIX}{name}{option}"),
        minutes: suite_minutes(name),
        summary: suite_summary(name).unwrap_or_default(),
    };
    let mut groups = vec![
        ("Your first run".to_owned(), vec![suite("quick", "")]),
        ("The five families".to_owned(), FAMILIES.map(|name| suite(name, "")).into()),
        (
            "Your own CRD and operator; see `kab init --help` for the FILE".to_owned(),
            OWN_PROJECT.map(|(name, option)| suite(name, option)).into(),
        ),
    ];
    for Family { heading, members } in families(folder, entries) {
        let rows = members.into_iter().map(|member| {
            let name = member.entry.name.clone();
            let summary = match &member.entry.about {
                Ok(about) => about.summary.clone(),
                Err(_) => format!("is invalid; `kab run {name} --dry-run` shows the errors"),
            };
            Row { name, minutes: member.minutes, summary }
        });
        groups.push((heading, rows.collect()));
    }
    groups
}

/// A terminal has a `width`. Without one, each row is one line, so that `grep` prints the name with its question.
fn text(groups: &[(String, Vec<Row>)], width: Option<usize>) -> String {
    let rows = groups.iter().flat_map(|(_, rows)| rows);
    let widest = rows.map(|row| row.name.len()).max().unwrap_or(0);
    let wrap = |text: &str, indent: &str| wrapped(text, width.unwrap_or(usize::MAX), indent);
    let mut lines = vec![wrap(INTRODUCTION, "")];
    for (heading, rows) in groups {
        lines.extend([String::new(), wrap(heading, "")]);
        for Row { name, minutes, summary } in rows {
            let duration = minutes.map(|minutes| format!("{minutes} min")).unwrap_or_default();
            let start = format!("  {name:widest$} {duration:>7}");
            if width.is_some() {
                lines.extend([start.trim_end().to_owned(), wrap(summary, "      ")]);
            } else {
                lines.push(format!("{start}  {summary}"));
            }
        }
    }
    lines.join("\n")
}

fn as_json(entry: &Entry) -> serde_json::Value {
    match &entry.about {
        Ok(about) => json!({
            "name": entry.name,
            "path": entry.path,
            "summary": about.summary,
            "tier": about.tier,
            "risk": about.risk,
        }),
        Err(problems) => json!({
            "name": entry.name, "path": entry.path, "error": problems.to_string(),
        }),
    }
}
