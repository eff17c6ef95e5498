//! Tells the user what scenarios need from this machine, with `--dry-run` and before anything starts.

use kab_runner::{Machine, Requirement};
use kab_scenario::Plan;

use super::assets::finder;
use crate::args::AssetArgs;
use crate::exit::{Exit, Failure, OrExit};

/// The requirements of some runs, each with the name of its run.
pub struct Requirements(Vec<(String, Requirement)>);

impl Requirements {
    /// Checks this machine against `runs`, each given as name and plan.
    pub fn of<'a>(
        runs: impl IntoIterator<Item = (&'a String, &'a Plan)>,
        assets: &AssetArgs,
    ) -> Result<Self, Failure> {
        let machine = Machine::new(finder(assets)?).or_exit(Exit::Environment)?;
        let named = runs.into_iter().flat_map(|(name, plan)| {
            machine.requirements(plan).into_iter().map(move |need| (name.clone(), need))
        });
        Ok(Self(named.collect()))
    }

    /// Returns the reason why the run `name` cannot start, if there is one.
    pub fn unmet(&self, name: &str) -> Option<String> {
        let unmet = self.0.iter().filter(|(run, need)| run == name && !need.is_met);
        let sentences: Vec<_> = unmet.map(|(_, need)| format!("It {}.", need.text)).collect();
        (!sentences.is_empty()).then(|| sentences.join(" "))
    }

    /// Returns one line for each distinct requirement.
    pub fn describe(&self) -> String {
        if self.0.is_empty() {
            return "On this machine, this run needs no root, no Go and no container engine."
                .into();
        }
        let mut lines = Vec::new();
        for (_, need) in &self.0 {
            let same = self.0.iter().filter(|(_, other)| other == need);
            let names: Vec<_> = same.map(|(name, _)| name.as_str()).collect();
            let subject = match names[..] {
                [name] => name.to_owned(),
                _ if need.is_met => format!("Each of {} scenarios", names.len()),
                _ => format!("Each of {}", names.join(", ")),
            };
            let line = format!("{subject} {}.", need.text);
            if !lines.contains(&line) {
                lines.push(line);
            }
        }
        lines.join("\n")
    }

    /// Prints the requirements to stderr, if there are any.
    pub fn announce(&self) {
        if !self.0.is_empty() {
            anstream::eprintln!("{}", self.describe());
        }
    }
}
