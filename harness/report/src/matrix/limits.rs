//! The table "How far it scales" on the front page: the results of all threshold searches in a suite.
//!
//! A search raises one parameter of a scenario (an axis) until an objective is no longer met.

use kab_scenario::model::LimitScope;
use kab_verdict::axes::axis;

use super::Matrix;
use crate::display::thresholds;

pub(super) const LIMITS_CAPTION: &str = "Each limit is the highest tested value below the first failure. It was searched alone, and holds \
    only for the load, the duration and the machine that its report names. Do not combine the limits.";

/// Follows the link from the table of capacity to `suite:thresholds`.
pub(super) const SINGLE_LIMITS: &str =
    "show how far objects, writes and watchers go when each is raised alone.";

/// The limits that one run found for one quantity, formatted for display.
pub(super) struct LimitGroup {
    /// The run's name in the suite, which is also its folder.
    pub run: String,
    /// The searched quantity: `Writes per second, size 1kB`.
    pub what: String,
    /// The condition that a value must meet to pass.
    pub objective: String,
    /// Whether the limit applies to one namespace or to the whole cluster.
    pub scope: LimitScope,
    /// With several other axes, one limit for each value of the first. Otherwise a single limit.
    pub limits: Vec<Limit>,
}

/// The highest value that works, and the lowest that does not.
pub(super) struct Limit {
    /// The axis value that this limit applies to, such as `one core`.
    pub variant: String,
    /// The highest value that passed, with its measurement, if any, on a second line.
    pub passed: String,
    /// The lowest value that failed, in the same format.
    pub failed: String,
    /// False if all tested values passed.
    pub is_found: bool,
    /// The resource that ran out at the failure, such as CPU, if known.
    pub used_up: Option<String>,
    /// The range over this and earlier runs, if they disagree.
    pub range: Option<String>,
    /// Memory and durability at the limit.
    pub footprint: String,
}

impl Matrix {
    /// Groups the limits of all runs by run and quantity.
    pub(super) fn limit_groups(&self) -> Vec<LimitGroup> {
        let mut groups: Vec<LimitGroup> = Vec::new();
        let limits = self
            .rows()
            .flat_map(|row| row.thresholds.iter().map(move |threshold| (row, threshold)));
        for (row, threshold) in limits {
            let mut others = threshold.others.clone();
            let within = if others.len() > 1 { others.pop_first() } else { None };
            let system = (self.systems.len() > 1).then_some(threshold.system.as_str());
            let what = thresholds::quantity(&threshold.what, system, &others);
            let [passed, failed] = thresholds::ends(threshold);
            let within = within.map(|(name, value)| axis(&name, &value));
            let limit = Limit {
                variant: within.unwrap_or_default(),
                passed,
                failed,
                is_found: threshold.failed.is_some(),
                used_up: threshold.used_up.clone(),
                range: self.range(&row.name, threshold),
                footprint: thresholds::footprint(threshold),
            };
            match groups.iter_mut().find(|group| group.run == row.name && group.what == what) {
                Some(group) => group.limits.push(limit),
                None => groups.push(LimitGroup {
                    run: row.name.clone(),
                    what,
                    objective: threshold.objective.clone(),
                    scope: threshold.scope,
                    limits: vec![limit],
                }),
            }
        }
        groups
    }
}
