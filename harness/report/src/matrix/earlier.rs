//! Carries scaling limits over from earlier publications of a suite. Limits vary from run to run, and the front page
//! shows their range.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use kab_verdict::threshold::Threshold;
use serde::{Deserialize, Serialize};

use super::Matrix;
use crate::display::thresholds;

/// The limits that an earlier run of the suite found.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct EarlierRun {
    pub began: String,
    /// Versions and hardware, in one sentence.
    pub conditions: String,
    /// The limits, by the name of the run that searched them.
    pub limits: BTreeMap<String, Vec<Threshold>>,
}

/// The fields of a published `matrix.json` that are carried over.
#[derive(Deserialize)]
struct Published {
    suite: String,
    began: String,
    conditions: String,
    parts: Vec<PublishedPart>,
    #[serde(default)]
    earlier: Vec<EarlierRun>,
}

#[derive(Deserialize)]
struct PublishedPart {
    rows: Vec<PublishedRow>,
}

#[derive(Deserialize)]
struct PublishedRow {
    name: String,
    #[serde(default)]
    thresholds: Vec<Threshold>,
}

impl Matrix {
    /// Loads the limits published in `folder`. They count as earlier results if they come from another run of the same
    /// suite, or from single runs that are now `replaced`.
    pub(crate) fn load_earlier_limits(&mut self, folder: &Path, replaced: &[String]) {
        let text = fs::read(folder.join("matrix.json")).unwrap_or_default();
        // A missing or unreadable file has no limits to keep.
        let Ok(before) = serde_json::from_slice::<Published>(&text) else { return };
        if before.suite != self.suite {
            return;
        }
        let rows = before.parts.into_iter().flat_map(|part| part.rows);
        let is_another = before.began != self.began;
        let limits = rows.filter(|row| {
            !row.thresholds.is_empty() && (is_another || replaced.contains(&row.name))
        });
        let last = EarlierRun {
            began: before.began,
            conditions: before.conditions,
            limits: limits.map(|row| (row.name, row.thresholds)).collect(),
        };
        self.earlier = [last]
            .into_iter()
            .chain(before.earlier)
            .filter(|past| !past.limits.is_empty())
            .collect();
    }

    /// Returns the range of `limit` over all runs on the same kind of machine, if they disagree: `40/s to 50/s`.
    pub(super) fn range(&self, run: &str, limit: &Threshold) -> Option<String> {
        let same_search = |other: &&Threshold| {
            (&other.system, &other.others, &other.objective)
                == (&limit.system, &limit.others, &limit.objective)
        };
        let same_machine =
            |past: &&EarlierRun| machine(&past.conditions) == machine(&self.conditions);
        let earlier = self.earlier.iter().filter(same_machine);
        let earlier = earlier.filter_map(|past| past.limits.get(run)?.iter().find(same_search));
        let range = thresholds::passed(earlier.chain([limit]));
        range.filter(|range| Some(range) != thresholds::passed([limit]).as_ref())
    }
}

/// Strips the kernel version from `conditions`, because it often differs between otherwise equal machines.
fn machine(conditions: &str) -> &str {
    conditions.split(", Linux ").next().unwrap_or(conditions)
}
