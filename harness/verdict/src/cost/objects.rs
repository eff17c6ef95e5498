//! Bytes per object in etcd and in the API server, fitted to a run of `cost-of-objects`.
//!
//! A *shape* is an object's size, number of fields and nesting.

use kab_evidence::record::RunRecord;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::Shape;
use super::cells::{self, Cell};
use super::least_squares::{fit, rounded, total, typical};
use super::retention::{MAX_COMPARED, paged};
use crate::CellMeasurements;

/// Go collects garbage when the heap has doubled (GOGC=100). A fitted factor would be too low, because a large heap
/// does not double in a short run.
const HEAP_GROWTH: f64 = 2.0;

/// What stored objects use, in bytes.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ObjectCosts {
    /// A control plane without objects.
    pub empty: Footprint,
    /// JSON that each object has beside its data and the keys in managedFields.
    pub metadata: f64,
    /// etcd's size per byte of leaf pages.
    pub page_factor: f64,
    /// Live heap per unit.
    pub heap: HeapCosts,
    /// Peak memory (RSS) of the API server that does not depend on the live heap.
    pub resident_base: f64,
    /// Peak memory (RSS) per byte of live heap.
    pub resident_per_heap: f64,
    /// The measurements, which give the errors of the model.
    pub samples: Vec<ObjectSample>,
}

/// Bytes in both servers.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Footprint {
    /// Pages in use in etcd's database.
    pub etcd: f64,
    /// Live heap of the API server.
    pub heap: f64,
}

/// Bytes of live heap for each unit of a shape.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct HeapCosts {
    /// Per object.
    pub object: f64,
    /// Per byte of data.
    pub byte: f64,
    /// Per field.
    pub field: f64,
    /// Per map.
    pub map: f64,
    /// Per key that managedFields repeats.
    pub managed_key: f64,
}

/// The measurements of one shape.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ObjectSample {
    /// Its name in the scenario.
    pub name: String,
    /// Whether the fit ignores it.
    pub held_out: bool,
    /// The shape.
    pub shape: Shape,
    /// Bytes of one object's JSON in etcd.
    pub stored: f64,
    /// Number of objects for `some` and for `many`.
    pub counts: [f64; 2],
    /// Without objects.
    pub empty: Footprint,
    /// Per object, at the count of the fit.
    pub some: Footprint,
    /// Per object, at the higher count.
    pub many: Footprint,
    /// Per update.
    pub version: Footprint,
    /// The whole live heap at the end.
    pub heap: f64,
    /// Peak memory (RSS) of the API server.
    pub resident: f64,
}

impl ObjectCosts {
    /// Fits the costs. Returns `None` unless `run` is a run of `cost-of-objects` with enough valid
    /// cells.
    pub fn fit(run: &RunRecord, cells: &[CellMeasurements]) -> Option<Self> {
        let cells = cells::valid("cost-of-objects", run, cells);
        Self::of_samples(cells.iter().filter_map(sample).collect())
    }

    fn of_samples(samples: Vec<ObjectSample>) -> Option<Self> {
        let fitted = || samples.iter().filter(|sample| !sample.held_out);
        let [object, byte, field, map, managed_key] =
            fit(fitted().map(|of| (heap_units(&of.shape), of.some.heap)))?;
        let beside_heap: f64 = fitted().map(|of| of.resident - HEAP_GROWTH * of.heap).sum();
        Some(Self {
            empty: Footprint {
                etcd: typical(fitted().map(|of| of.empty.etcd))?,
                heap: typical(fitted().map(|of| of.empty.heap))?,
            },
            metadata: typical(fitted().map(|of| of.stored - with_managed_fields(&of.shape)))?,
            page_factor: typical(fitted().map(|of| of.some.etcd / paged(of.stored)))?,
            heap: HeapCosts { object, byte, field, map, managed_key },
            resident_base: rounded(beside_heap / fitted().count() as f64).max(0.0),
            resident_per_heap: HEAP_GROWTH,
            samples,
        })
    }

    /// Predicts what one object uses. An old version uses the same.
    pub fn per_object(&self, shape: &Shape) -> Footprint {
        let HeapCosts { object, byte, field, map, managed_key } = self.heap;
        Footprint {
            etcd: self.page_factor * paged(self.metadata + with_managed_fields(shape)),
            heap: total(heap_units(shape), [object, byte, field, map, managed_key]),
        }
    }

    /// Predicts what the periodic comparison with etcd adds to the peak memory, for `objects` with `heap` bytes each.
    pub fn comparison(&self, objects: f64, heap: f64) -> f64 {
        self.resident_per_heap * objects.min(MAX_COMPARED) * heap
    }

    /// Predicts the peak memory (RSS) of an API server with this live `heap`, without that comparison.
    pub fn resident(&self, heap: f64) -> f64 {
        self.resident_base + self.resident_per_heap * heap
    }
}

fn with_managed_fields(shape: &Shape) -> f64 {
    shape.bytes + shape.structure.managed_bytes
}

fn heap_units(shape: &Shape) -> [f64; 5] {
    [1.0, shape.bytes, shape.fields, shape.structure.maps, shape.structure.managed_keys]
}

fn sample(cell: &Cell<'_>) -> Option<ObjectSample> {
    let at = |stage: &str| {
        let etcd = cell.number(&format!("etcdOf{stage}.after.inUse"))?;
        Some(Footprint { etcd, heap: cell.heap(&format!("heapOf{stage}"))? })
    };
    let each = |from: Footprint, to: Footprint, count: f64| Footprint {
        etcd: ((to.etcd - from.etcd) / count).round(),
        heap: ((to.heap - from.heap) / count).round(),
    };
    let (name, held_out) = cell.shape_name()?;
    let (few, count) = (cell.number("few.copied")?, cell.positive("some.copied")?);
    let all = count + cell.number("many.copied")?;
    let (start, full, end) = (at("Few")?, at("Many")?, at("Versions")?);
    let some = each(start, at("Some")?, count);
    Some(ObjectSample {
        name,
        held_out,
        shape: cell.shape()?,
        stored: (cell.number("some.bytes")? / count).round(),
        counts: [count, all],
        empty: Footprint { etcd: start.etcd - few * some.etcd, heap: start.heap - few * some.heap },
        some,
        many: each(start, full, all),
        version: each(full, end, cell.positive("updates.outcomes.applied")?),
        heap: end.heap,
        resident: cell.number("server.apiserver.residentPeak")?,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cost::CostModel;

    #[test]
    fn held_out_shapes_and_the_higher_count_do_not_change_the_costs_per_object() {
        let costs = |change: fn(&mut ObjectSample)| {
            let mut samples = CostModel::published().objects.samples;
            samples.iter_mut().for_each(change);
            ObjectCosts::of_samples(samples).unwrap().per_object(&Shape::assumed(4000.0, 50.0))
        };
        const OTHER: Footprint = Footprint { etcd: 5.0, heap: 5.0 };
        let unchanged = costs(|_| ());
        assert_eq!(costs(|of| of.many = OTHER), unchanged);
        assert_eq!(costs(|of| of.some = if of.held_out { OTHER } else { of.some }), unchanged);
        assert_ne!(costs(|of| of.some = OTHER), unchanged);
    }
}
