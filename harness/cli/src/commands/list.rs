//! `kab list`: prints the built-in and local scenarios. Exits with a usage error if one is invalid.

use std::io::IsTerminal;
use std::path::Path;

use kab_scenario::suite::PREFIX;
use kab_scenario::{Entry, family_summaries};
use serde_json::json;

use super::families::{Family, Member, families};
use super::print;
use crate::args::List;
use crate::exit::{Exit, Failure};

pub fn run(args: &List) -> Result<Exit, Failure> {
    let folder = args.scenarios.as_deref().unwrap_or(Path::new(kab_scenario::catalogue::FOLDER));
    let entries = kab_scenario::catalogue(folder);
    let widest = entries.iter().map(|entry| entry.name.len()).max().unwrap_or(0);
    if args.json {
        let entries: Vec<_> = entries.iter().map(as_json).collect();
        print(&format!("{:#}", serde_json::Value::from(entries)))?;
    } else if std::io::stdout().is_terminal() {
        print(&wrapped(by_family(folder, &entries, widest)))?;
    } else {
        for entry in &entries {
            print(&format!("{:widest$}  {}", entry.name, summary_line(entry)))?;
        }
    }
    let any_invalid = entries.iter().any(|entry| entry.about.is_err());
    Ok(if any_invalid { Exit::Usage } else { Exit::AsExpected })
}

fn by_family(folder: &Path, entries: &[Entry], widest: usize) -> String {
    let mut text = "The five families of scenarios\n".to_owned();
    for (suite, summary) in family_summaries() {
        text += &format!("  {PREFIX}{suite}\n      {summary}\n");
    }
    for Family { heading, members } in families(folder, entries) {
        text += &format!("\n{heading}\n");
        for Member { entry, duration, suites } in members {
            let summary = entry
                .about
                .as_ref()
                .map_or_else(|_| invalid(&entry.name), |about| about.summary.clone());
            text += format!("  {:widest$} {duration:>7}  {suites}", entry.name).trim_end();
            text += &format!("\n      {summary}\n");
        }
    }
    text + "\nRun one with `kab run NAME`, or a family with `kab run suite:NAME`. The durations are for two cores."
}

/// Wraps `text` like `--help`: between words, at the width of the terminal, and with the indentation of each line.
fn wrapped(text: String) -> String {
    let mut page = clap::Command::new("list").about(text).help_template("{about}");
    page.render_help().to_string().trim_end().to_owned()
}

fn invalid(name: &str) -> String {
    format!("is invalid; `kab run {name} --dry-run` shows the errors")
}

fn summary_line(entry: &Entry) -> String {
    match &entry.about {
        Ok(about) => {
            let risk = about.risk.as_ref().map(|risk| format!(", {risk}")).unwrap_or_default();
            format!("{} ({}{risk})", about.summary, json!(about.tier).as_str().unwrap_or_default())
        }
        Err(_) => invalid(&entry.name),
    }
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
