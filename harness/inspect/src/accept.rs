//! The file of `--accept`: findings that the user knows, each with a reason.

use std::path::Path;

use serde::Deserialize;

use crate::inspection::Severity;
use crate::{InspectError, Inspection};

#[derive(Debug, Default)]
pub struct Accepted(Vec<Entry>);

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Entry {
    /// The id of a finding or a gap. A final `*` matches any rest.
    id: String,
    reason: String,
    /// Without it, an accepted warning would still be accepted once it has become a problem.
    #[serde(default)]
    problem: bool,
}

impl Entry {
    fn matches(&self, id: &str) -> bool {
        self.id.strip_suffix('*').map_or(self.id == id, |start| id.starts_with(start))
    }
}

impl Accepted {
    pub fn read(file: &Path) -> Result<Self, InspectError> {
        let name = file.display().to_string();
        let text = kab_scenario::read(file).map_err(kab_scenario::Problems::from)?;
        let invalid = |why: String| {
            InspectError::Input(format!(
                "{name}: {why}; write a list of `- {{ id: CHECK/SUBJECT, reason: TEXT }}`"
            ))
        };
        let is_blank = |line: &str| line.trim().is_empty() || line.trim().starts_with('#');
        if text.lines().all(is_blank) {
            return Ok(Self::default());
        }
        let entries: Vec<Entry> = serde_json::from_value(kab_scenario::parse_yaml(&name, text)?)
            .map_err(|error| invalid(error.to_string()))?;
        for Entry { id, reason, .. } in &entries {
            let check = id.split_once('/').map(|(check, _)| check);
            if !check.is_some_and(|check| check == "not-seen" || crate::checks::exists(check)) {
                return Err(invalid(format!("{id:?} does not start with the name of a check")));
            }
            if reason.trim().is_empty() {
                return Err(invalid(format!("{id:?} has no reason")));
            }
        }
        Ok(Self(entries))
    }

    /// Marks what the user accepts, and notes the entries that match nothing.
    pub fn apply(&self, inspection: &mut Inspection) {
        for entry in &self.0 {
            let mut too_severe = Vec::new();
            let findings = inspection.findings.iter_mut().filter_map(|one| {
                if one.severity == Severity::Problem && !entry.problem && entry.matches(&one.id) {
                    too_severe.push(format!(
                        "`{}` is a problem; to accept it, add `problem: true`.",
                        one.id
                    ));
                    return None;
                }
                Some((&one.id, &mut one.accepted))
            });
            let gaps = inspection.not_seen.iter_mut().map(|one| (&one.id, &mut one.accepted));
            let mut is_used = false;
            for (_, accepted) in findings.chain(gaps).filter(|(id, _)| entry.matches(id)) {
                accepted.get_or_insert_with(|| entry.reason.clone());
                is_used = true;
            }
            if !is_used && too_severe.is_empty() {
                inspection.notes.push(format!("The accepted id `{}` matches nothing.", entry.id));
            }
            inspection.notes.extend(too_severe);
        }
    }
}
