//! `kab list`: prints the built-in and local scenarios. Exits with a usage error if one is invalid.

use std::path::Path;

use kab_scenario::Entry;
use serde_json::json;

use super::print;
use crate::args::List;
use crate::exit::{Exit, Failure};

pub fn run(args: &List) -> Result<Exit, Failure> {
    let folder = args.scenarios.as_deref().unwrap_or(Path::new(kab_scenario::catalogue::FOLDER));
    let entries = kab_scenario::catalogue(folder);
    if args.json {
        let entries: Vec<_> = entries.iter().map(as_json).collect();
        print(&format!("{:#}", serde_json::Value::from(entries)))?;
    } else {
        let widest = entries.iter().map(|entry| entry.name.len()).max().unwrap_or(0);
        for entry in &entries {
            print(&format!("{:widest$}  {}", entry.name, summary_line(entry)))?;
        }
    }
    let any_invalid = entries.iter().any(|entry| entry.about.is_err());
    Ok(if any_invalid { Exit::Usage } else { Exit::AsExpected })
}

fn summary_line(entry: &Entry) -> String {
    match &entry.about {
        Ok(about) => {
            let risk = about.risk.as_ref().map(|risk| format!(", {risk}")).unwrap_or_default();
            format!("{} ({}{risk})", about.summary, json!(about.tier).as_str().unwrap_or_default())
        }
        Err(_) => format!("is invalid; `kab run {} --dry-run` shows the errors", entry.name),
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
