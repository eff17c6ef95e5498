//! When and on what the runs of a suite ran. A published suite can combine runs of several days and machines.

use std::collections::BTreeMap;

use kab_evidence::record::RunRecord;

use super::Matrix;
use crate::display::labels;
use crate::display::numbers::byte_size;
use crate::finding::caveats;

#[derive(Debug, Clone, PartialEq)]
pub(super) struct Setup {
    day: String,
    versions_and_machine: String,
    shared_cores_warning: Option<String>,
}

impl Setup {
    pub(super) fn of(record: &RunRecord) -> Self {
        let host = &record.conditions.host;
        Self {
            day: record.clock.wall.strftime("%F").to_string(),
            versions_and_machine: format!(
                "{}; {} cores ({}), {} of memory, {}",
                labels::versions(&record.conditions.versions),
                host.cores,
                host.cpu,
                byte_size(host.memory_bytes),
                host.kernel
            ),
            shared_cores_warning: caveats::shared_cores_warning(record),
        }
    }

    /// Returns the text of `conditions` in `matrix.json`.
    pub(super) fn conditions(&self) -> String {
        match &self.shared_cores_warning {
            Some(warning) => {
                format!("{}. {}", self.versions_and_machine, warning.trim_end_matches('.'))
            }
            None => self.versions_and_machine.clone(),
        }
    }
}

impl Matrix {
    /// Returns the day, the versions and machine, and the number of runs of each setup, the oldest first.
    pub(super) fn setups(&self) -> Vec<(&str, &str, usize)> {
        let mut counts = BTreeMap::new();
        for setup in self.rows().filter_map(|row| row.setup.as_ref()) {
            *counts.entry((&*setup.day, &*setup.versions_and_machine)).or_default() += 1;
        }
        counts.into_iter().map(|((day, machine), runs)| (day, machine, runs)).collect()
    }

    pub(super) fn shared_cores_warning(&self) -> Option<&str> {
        self.rows().find_map(|row| row.setup.as_ref()?.shared_cores_warning.as_deref())
    }
}
