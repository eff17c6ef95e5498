//! Carries out `predict` of a `seed` step, with the cost model of the calculator.

use kab_evidence::results::PredictedUse;
use kab_scenario::model::{Entity, ExpectedLoad, Spec};
use kab_verdict::cost::{CostModel, Shape, Workload};

pub(super) fn predict(objects: u64, shape: Shape, load: ExpectedLoad, spec: &Spec) -> PredictedUse {
    let workload = Workload {
        objects: objects as f64,
        bytes: shape.bytes,
        fields: shape.fields,
        structure: Some(shape.structure),
        writes: load.writes.per_second(),
        subscribers: f64::from(load.watchers),
        selected: None,
        versions: Some(spec.entity.as_ref().map_or(1, Entity::served_versions) as f64),
        cores: spec.cluster.apiserver.cpus.map(f64::from),
        seats: None,
        streamed: load.streamed_lists,
        priority_level: load.priority_level,
    };
    let limit = spec.cluster.memory.as_ref().map(|memory| memory.limit.get());
    CostModel::published().predicted_use(&workload, limit)
}
