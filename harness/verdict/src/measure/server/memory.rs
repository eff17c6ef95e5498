//! Measures the servers that have a memory limit. Unlike other measurements of a process, these survive its restarts.

use kab_evidence::clock::Mono;
use kab_evidence::kinds::StepVerb;
use kab_evidence::measure::Measure;
use kab_evidence::process::has_memory_limit;
use kab_evidence::record::CellRecord;
use kab_scenario::model::System;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::series::SeriesStore;
use crate::values::value::to_count;

/// Memory of the API servers, or of PostgreSQL and NATS, under a limit.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Memory {
    /// The limit of each server.
    #[schemars(transform = Measure::Bytes)]
    pub limit: u64,
    /// Peak memory (RSS) of the largest server, across its restarts.
    #[schemars(transform = Measure::Bytes, transform = Measure::Lower)]
    pub peak: u64,
    /// How often a server was killed because it exceeded the limit.
    #[schemars(transform = Measure::Lower)]
    pub kills: u64,
    /// How many of these kills came before the first `fault` step.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(transform = Measure::Lower)]
    pub kills_before_fault: Option<u64>,
}

impl Memory {
    /// Returns `None` if `cell` has no limit.
    pub(crate) fn of(
        cell: &CellRecord,
        series: &SeriesStore,
        (from, to): (Mono, Mono),
    ) -> Option<Self> {
        let has_apiserver = System::from_name(&cell.system).is_none_or(System::has_apiserver);
        let limited = series.processes().filter(|name| has_memory_limit(name, has_apiserver));
        let readings = limited.flat_map(|name| series.get(name, "resident_bytes"));
        let readings = readings.flat_map(|series| &series.points);
        let inside = readings.filter(|reading| (from..=to).contains(&reading.at));
        let kills = cell.memory_kills.iter().filter(|at| (from..=to).contains(at));
        let fault = cell.steps.iter().find(|step| step.verb == StepVerb::Fault);
        let early = kills.clone().filter(|at| fault.is_none_or(|fault| **at < fault.started));
        Some(Self {
            kills_before_fault: Some(early.count() as u64),
            limit: cell.memory_limit?,
            peak: to_count(inside.map(|reading| reading.value).reduce(f64::max)?),
            kills: kills.count() as u64,
        })
    }
}
