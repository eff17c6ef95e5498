//! The bugs that `disturb` steps found, each with the command that repeats it, and what the steps did not test.
//!
//! A `disturb` step injects faults while the user's operator reconciles objects.

use kab_evidence::record::RunRecord;
use kab_evidence::results::{DisturbResults, OperatorBug};

use super::reproduce;
use crate::display::labels::cell_name;

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct OperatorBugs {
    pub bugs: Vec<Bug>,
    /// Children that the operator did not repair, and did not have to.
    pub notes: Vec<Bug>,
    /// Wrong states that the steps saw only once.
    pub suspects: Vec<Bug>,
    /// The numbered writes of the operator, to which the cases refer.
    pub writes: Vec<String>,
    /// Sentences about what the steps did not test.
    pub gaps: Vec<String>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Bug {
    pub title: String,
    pub details: Vec<String>,
    /// The `kab run` command that repeats only this case.
    pub command: String,
}

impl OperatorBugs {
    pub(crate) fn of(record: &RunRecord) -> Self {
        let steps =
            record.cells.iter().flat_map(|cell| cell.steps.iter().map(move |step| (cell, step)));
        let steps: Vec<_> = steps
            .filter_map(|(cell, step)| {
                Some((cell, &step.name, step.results_of::<DisturbResults>()?))
            })
            .collect();
        let mut all = Self::default();
        for (cell, step, results) in &steps {
            let place = match steps.len() {
                1 => String::new(),
                _ => format!(" [{}, step {step}]", cell_name(cell)),
            };
            all.gaps.extend(results.gaps.iter().map(|gap| format!("{gap}{place}")));
            let with_command = |bug: &OperatorBug| {
                let (only, mut record) = (format!("steps.{step}.disturb.only="), record.clone());
                record.scenario.set.retain(|set| !set.starts_with(&only));
                record.scenario.set.push(format!("{only}[{}]", bug.case));
                Bug {
                    title: format!("{}{place}", bug.title),
                    details: bug.details.clone(),
                    command: reproduce::command(&record),
                }
            };
            all.bugs.extend(results.bugs.iter().map(with_command));
            all.suspects.extend(results.suspects.iter().map(with_command));
            all.writes.extend(results.write_list.iter().map(|write| format!("{write}{place}")));
            all.notes.extend(results.notes.iter().map(with_command));
        }
        all
    }

    /// Returns the bugs, suspects and notes with their headings, unless there are none.
    pub fn sections(&self) -> Vec<(&'static str, &[Bug])> {
        let all = [
            ("Bugs in the operator", &self.bugs[..]),
            ("Suspects that were not repeated", &self.suspects[..]),
            ("Notes", &self.notes[..]),
        ];
        all.into_iter().filter(|(_, found)| !found.is_empty()).collect()
    }
}
