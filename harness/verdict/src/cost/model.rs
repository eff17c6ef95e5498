//! Predictions for a workload. `cost.js` of the calculator computes the same in a browser.

use kab_evidence::record::RunRecord;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::restart::Basis;
use super::retention::{ETCD_SECONDS, cached_versions};
use super::{
    ObjectCosts, ObjectSample, RULES, RequestCosts, RequestSample, Restart, Shape, Structure,
    UnitCost,
};
use crate::findings::results::RunResults;

/// Bytes of heap that a recent write uses beside its object: its event, its snapshot of the cache, and garbage that
/// survives a collection under load. Fitted to the four runs of the recommended design that last 15 minutes.
const WRITE_HEAP: f64 = 15_000.0;

/// Bytes of peak memory for each cached object, beside twice its heap. They matter only for small objects. Fitted to the
/// runs of `suite:sizes`.
const OBJECT_OVERHEAD: f64 = 4_200.0;

/// Seconds of CPU time to offer an event to a watcher whose label selector rejects it. `reports/budgets.md` has the run.
const FILTER_CPU: f64 = 6e-6;

/// The costs per unit, and the measurements that they are fitted to and tested with.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct CostModel {
    /// The machine that CPU times are valid for.
    pub machine: String,
    /// The highest inputs that were measured.
    pub ranges: Ranges,
    /// Bytes per object.
    pub objects: ObjectCosts,
    /// CPU time per request, and bytes per watcher.
    pub requests: RequestCosts,
    /// Bytes of live heap per CRD, if `crd-count-cost` ran.
    pub heap_per_crd: Option<f64>,
}

/// The highest inputs that were measured. Predictions above them are extrapolated.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Ranges {
    /// Stored objects.
    pub objects: f64,
    /// Bytes per object.
    pub bytes: f64,
    /// Fields per object.
    pub fields: f64,
    /// Writes per second.
    pub writes: f64,
    /// Watchers.
    pub subscribers: f64,
}

/// An application with one kind of object.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Workload {
    /// Stored objects.
    pub objects: f64,
    /// Bytes of data per object.
    pub bytes: f64,
    /// Fields per object.
    pub fields: f64,
    /// Updates per second.
    pub writes: f64,
    /// Watchers.
    pub subscribers: f64,
    /// The share of the objects that each watcher selects; none for all.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub selected: Option<f64>,
    /// The versions that the CRD serves; none for one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub versions: Option<f64>,
    /// Known from a sample object only.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub structure: Option<Structure>,
    /// CPU cores of the API server; none for those of our tests.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cores: Option<f64>,
    /// The requests that API Priority and Fairness lets it run at a time; none for its default.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seats: Option<f64>,
    /// The watchers use streamed lists instead of LISTs.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub streamed: bool,
    /// Their lists wait in the priority level of the recommended design.
    #[serde(rename = "queued", default, skip_serializing_if = "std::ops::Not::not")]
    pub priority_level: bool,
}

impl Workload {
    pub(super) fn cores(&self) -> f64 {
        self.cores.unwrap_or(RULES.machine_cores)
    }

    pub(super) fn seats(&self) -> f64 {
        self.seats.unwrap_or(RULES.default_seats)
    }

    /// Each served version has a watch cache of its own, with all objects.
    pub(super) fn caches(&self) -> f64 {
        self.versions.unwrap_or(1.0)
    }

    /// Ten watchers of a tenth get as many objects and events as one watcher of all objects.
    pub(super) fn whole_watchers(&self) -> f64 {
        self.subscribers * self.selected.unwrap_or(1.0)
    }
}

/// What a workload uses. Sizes are in bytes.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Prediction {
    /// One object or one old version in etcd.
    pub etcd_per_object: f64,
    /// All objects in etcd.
    pub etcd_objects: f64,
    /// Old versions in etcd, just before a compaction.
    pub etcd_versions: f64,
    /// Both, and an empty control plane.
    pub etcd: f64,
    /// The whole live heap of one API server.
    pub heap: f64,
    /// Its peak memory (RSS) without a restart.
    pub resident: f64,
    /// The part of that peak which lasts only while the API server compares its cache with etcd.
    pub comparison: f64,
    /// The recovery from a restart.
    pub restart: Restart,
    /// CPU cores used by the API server and etcd.
    pub cores: f64,
    /// Names of the inputs that are higher than any that was measured.
    pub extrapolated: Vec<String>,
}

impl CostModel {
    /// Fits the model. Returns `None` unless `runs` has valid runs of `cost-of-objects` and
    /// `cost-of-requests`.
    pub fn fit(runs: &[RunResults]) -> Option<Self> {
        let objects = runs.iter().find_map(|run| ObjectCosts::fit(&run.record, &run.cells))?;
        let (requests, machine) = runs.iter().find_map(|run| {
            Some((RequestCosts::fit(&run.record, &run.cells)?, Self::machine_of(&run.record)))
        })?;
        let stored =
            |of: fn(&ObjectSample) -> f64| objects.samples.iter().map(of).fold(0.0, f64::max);
        let sent =
            |of: fn(&RequestSample) -> f64| requests.samples.iter().map(of).fold(0.0, f64::max);
        let ranges = Ranges {
            objects: stored(|of| of.counts[1]),
            bytes: stored(|of| of.shape.bytes),
            fields: stored(|of| of.shape.fields),
            writes: sent(|of| of.writes),
            subscribers: sent(|of| of.subscribers),
        };
        let crds = runs.iter().find(|run| run.record.scenario.name == "crd-count-cost");
        Some(Self { machine, ranges, objects, requests, heap_per_crd: crds.and_then(heap_per_crd) })
    }

    /// Replaces the CPU times of a faster machine with those for which [`RULES`] and the constants of a restart were
    /// chosen. With shorter times, the rules would accept loads that failed in our tests.
    #[must_use]
    pub fn with_safe_cpu_times(mut self) -> Self {
        let write = UnitCost { base: 8.075e-3, byte: 2.312e-7, field: 6.745e-6 };
        let event = UnitCost { base: 2.95e-5, byte: 1.817e-9, field: 5.678e-8 };
        let listed = UnitCost { base: 6.209e-5, byte: 1.657e-9, field: 8.534e-7 };
        let costs = &mut self.requests;
        if costs.write.base < write.base {
            costs.write = write;
            costs.idle_cores = 0.04533;
            self.machine = "AMD EPYC, 2 cores".into();
        }
        if costs.event.base < event.base {
            costs.event = event;
        }
        if costs.listed.base < listed.base {
            costs.listed = listed;
        }
        self
    }

    /// The fit of the published runs, [`Self::with_safe_cpu_times`]. A test keeps the two equal.
    pub fn published() -> Self {
        serde_json::from_str(include_str!("published.json")).unwrap_or_default()
    }

    /// Describes the machine of `run`: `AMD EPYC, 2 cores`.
    pub fn machine_of(run: &RunRecord) -> String {
        let host = &run.conditions.host;
        format!("{}, {} core{}", host.cpu, host.cores, if host.cores == 1 { "" } else { "s" })
    }

    /// Predicts the peak of a workload that runs for 10 minutes or more.
    pub fn predict(&self, workload: &Workload) -> Prediction {
        self.predict_with(
            workload,
            workload.writes * ETCD_SECONDS,
            cached_versions(workload.writes),
        )
    }

    /// Like [`Self::predict`], with known numbers of old versions `in_etcd` and `in_cache`.
    pub(super) fn predict_with(
        &self,
        workload: &Workload,
        in_etcd: f64,
        in_cache: f64,
    ) -> Prediction {
        let Workload { objects, bytes, fields, writes, subscribers, structure, .. } = *workload;
        let (caches, whole_watchers) = (workload.caches(), workload.whole_watchers());
        let Self { ranges, requests, .. } = self;
        let shape = match structure {
            Some(structure) => Shape { bytes, fields, structure },
            None => Shape::assumed(bytes, fields),
        };
        let (empty, each) = (self.objects.empty, self.objects.per_object(&shape));
        let heap = empty.heap
            + caches * (objects + in_cache) * each.heap
            + subscribers * requests.watcher.of(&shape);
        let comparison = self.objects.comparison(objects, each.heap);
        let listed = requests.listed.of(&shape);
        // Each further cache decodes the object, which costs about as much as listing it.
        let per_write = requests.write.of(&shape)
            + (caches - 1.0) * listed
            + whole_watchers * requests.event.of(&shape)
            + (subscribers - whole_watchers) * FILTER_CPU;
        let busy_cores = requests.idle_cores + writes * per_write;
        let loaded = self.objects.resident(heap + caches * in_cache * WRITE_HEAP)
            + caches * objects * OBJECT_OVERHEAD;
        let inputs = [
            ("objects", objects > ranges.objects),
            ("bytes", bytes > ranges.bytes),
            ("fields", fields > ranges.fields),
            ("writes", writes > ranges.writes),
            ("subscribers", subscribers > ranges.subscribers),
        ];
        let above = inputs.into_iter().filter(|(_, is_above)| *is_above);
        Prediction {
            etcd_per_object: each.etcd,
            etcd_objects: objects * each.etcd,
            etcd_versions: in_etcd * each.etcd,
            etcd: empty.etcd + (objects + in_etcd) * each.etcd,
            heap,
            resident: loaded + comparison,
            comparison,
            restart: Restart::of(workload, Basis { heap: each.heap, listed, loaded, busy_cores }),
            cores: busy_cores,
            extrapolated: above.map(|(name, _)| name.to_owned()).collect(),
        }
    }
}

/// The headline number of the first cell, which has no remedy.
fn heap_per_crd(run: &RunResults) -> Option<f64> {
    let cell = run.cells.first().filter(|cell| run.is_valid(&cell.cell))?;
    run.headline_of(cell)?.value.map(f64::round)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_input_adds_memory_and_is_named_above_its_range() {
        let model = CostModel::published();
        let Ranges { objects, bytes, fields, writes, subscribers } = model.ranges;
        let within =
            Workload { objects, bytes, fields, writes, subscribers, ..Workload::default() };
        let before = model.predict(&within);
        assert!(before.extrapolated.is_empty());
        for (name, above) in [
            ("objects", Workload { objects: 2.0 * objects, ..within }),
            ("bytes", Workload { bytes: 2.0 * bytes, ..within }),
            ("fields", Workload { fields: 2.0 * fields, ..within }),
            ("writes", Workload { writes: 2.0 * writes, ..within }),
            ("subscribers", Workload { subscribers: 2.0 * subscribers, ..within }),
        ] {
            let after = model.predict(&above);
            assert!(after.resident > before.resident, "{name}");
            assert_eq!(after.extrapolated, [name]);
        }
    }

    /// The peaks of `kab run budgets` with 8,000 objects of 4,190 bytes and 100 records, from `reports/budgets.md`.
    #[test]
    fn each_of_few_watchers_adds_about_one_copy_of_the_objects() {
        let structure = Some(Structure { maps: 104.0, managed_keys: 4.0, managed_bytes: 54.0 });
        let nested = Workload {
            objects: 8e3,
            bytes: 8365.0,
            fields: 302.0,
            structure,
            writes: 2.0,
            ..Workload::default()
        };
        for (subscribers, measured) in [(1.0, 1.4e9), (5.0, 2.5e9), (10.0, 4.2e9), (20.0, 7.6e9)] {
            let predicted = CostModel::published().predict(&Workload { subscribers, ..nested });
            let ratio = predicted.restart.memory / measured;
            assert!((1.0..1.25).contains(&ratio), "{subscribers}: {ratio}");
        }
    }

    #[test]
    fn a_fit_on_a_slower_machine_prolongs_a_recovery_but_a_faster_one_does_not_shorten_it() {
        let records = Workload {
            objects: 400_000.0,
            bytes: 300.0,
            fields: 8.0,
            subscribers: 3.0,
            ..Workload::default()
        };
        let list_seconds = |of_writes: f64, of_lists: f64| {
            let mut model = CostModel::published();
            model.requests.write.base *= of_writes;
            model.requests.listed.base *= of_lists;
            model.with_safe_cpu_times().predict(&records).restart.list_seconds
        };
        // These LISTs hit the timeout in a run, so they must not look safe.
        assert!(list_seconds(0.4, 0.4) > RULES.list_seconds);
        assert!(list_seconds(3.0, 0.4) > RULES.list_seconds);
        assert!(list_seconds(3.0, 3.0) > 2.0 * list_seconds(0.4, 0.4));
    }

    #[test]
    fn further_cores_help_only_while_enough_lists_run_at_a_time() {
        let model = CostModel::published();
        let records = Workload {
            objects: 100_000.0,
            bytes: 300.0,
            fields: 8.0,
            subscribers: 20.0,
            ..Workload::default()
        };
        let restart = |cores: f64, priority_level: bool| {
            model.predict(&Workload { cores: Some(cores), priority_level, ..records }).restart
        };
        assert!(restart(1.0, false).load_seconds > 1.5 * restart(2.0, false).load_seconds);
        assert_eq!(restart(2.0, false), model.predict(&records).restart);
        assert_eq!(restart(8.0, true), restart(4.0, true));
        assert!(restart(8.0, false).seconds < restart(4.0, false).seconds);
        assert!(restart(8.0, false).load_seconds >= restart(2.0, false).load_seconds);
    }
}
