//! What earlier runs of a suite found. On another day, a search finds other limits: readers see how different.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use kab_verdict::threshold::Threshold;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::Matrix;
use crate::page::thresholds;

/// The limits that an earlier run of the suite found.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Earlier {
    /// When it began.
    pub began: String,
    /// Its conditions, in a sentence.
    pub conditions: String,
    /// The limits, by the name of the run that searched them.
    pub limits: BTreeMap<String, Vec<Threshold>>,
}

/// A published `matrix.json`, as far as the next one needs it.
#[derive(Deserialize)]
struct Published {
    suite: String,
    began: String,
    conditions: String,
    parts: Vec<Part>,
    #[serde(default)]
    earlier: Vec<Earlier>,
}

#[derive(Deserialize)]
struct Part {
    rows: Vec<Row>,
}

#[derive(Deserialize)]
struct Row {
    name: String,
    #[serde(default)]
    thresholds: Vec<Threshold>,
}

impl Matrix {
    /// Adds the limits that are published in `folder`, if they are of another run of the same suite, or of
    /// single runs that were `replaced`.
    pub(crate) fn remember(&mut self, folder: &Path, replaced: &[String]) {
        let text = fs::read(folder.join("matrix.json")).unwrap_or_default();
        // What cannot be read is no page of limits.
        let Ok(before) = serde_json::from_slice::<Published>(&text) else { return };
        if before.suite != self.suite {
            return;
        }
        let rows = before.parts.into_iter().flat_map(|part| part.rows);
        let is_another = before.began != self.began;
        let limits = rows.filter(|row| {
            !row.thresholds.is_empty() && (is_another || replaced.contains(&row.name))
        });
        let last = Earlier {
            began: before.began,
            conditions: before.conditions,
            limits: limits.map(|row| (row.name, row.thresholds)).collect(),
        };
        self.earlier =
            [last].into_iter().chain(before.earlier).filter(|one| !one.limits.is_empty()).collect();
    }

    /// The range of `limit` over this and earlier runs on an equal machine, if they disagree: `40/s to 50/s`.
    pub(super) fn range(&self, run: &str, limit: &Threshold) -> Option<String> {
        let is_same = |of: &&Threshold| {
            (&of.system, &of.others, &of.objective)
                == (&limit.system, &limit.others, &limit.objective)
        };
        let is_equal = |one: &&Earlier| machine(&one.conditions) == machine(&self.conditions);
        let earlier = self.earlier.iter().filter(is_equal);
        let earlier = earlier.filter_map(|one| one.limits.get(run)?.iter().find(is_same));
        let range = thresholds::passed(earlier.chain([limit]));
        range.filter(|range| Some(range) != thresholds::passed([limit]).as_ref())
    }
}

/// The versions, cores and memory in `conditions`. Machines that are otherwise equal often have another kernel.
fn machine(conditions: &str) -> &str {
    conditions.split(", Linux ").next().unwrap_or(conditions)
}
