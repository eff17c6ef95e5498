//! Predicts the API server's memory with the cost model, for the checks `api-server-memory` and `watch-storm`.

use kab_report::display::numbers::byte_size;
use kab_verdict::cost::{CostModel, Restart, SAFE_SHARE, Shape, Workload};

use super::kinds;
use crate::inspection::Findings;
use crate::read::Snapshot;
use crate::read::kinds::Kind;
use crate::read::memory::Limit;

/// Sizes are in bytes.
pub struct Forecast<'a> {
    /// The peak memory without a restart: the prediction, or the memory that the API server uses now if that is more.
    pub peak: f64,
    /// The custom resources that have objects, the one with the most memory first.
    pub kinds: Vec<KindForecast<'a>>,
}

pub struct KindForecast<'a> {
    pub kind: &'a Kind,
    /// What it adds to the peak memory.
    pub memory: f64,
    pub watches: u64,
    pub restart: Restart,
}

impl<'a> Forecast<'a> {
    /// Returns `None` if no custom resource has objects.
    pub fn of(snapshot: &'a Snapshot, out: &mut Findings<'_>) -> Option<Self> {
        let (model, metrics) = (CostModel::published(), snapshot.metrics.as_ref().ok());
        let empty = model.predict(&Workload::default()).resident;
        let (mut all, mut lasting, mut comparison) = (Vec::new(), empty, 0.0_f64);
        for kind in kinds(snapshot, out, |kind| kind.custom.is_some()) {
            let Some(Shape { bytes, fields, structure }) = kind.objects.mean_shape() else {
                continue;
            };
            let watches =
                metrics.and_then(|all| all.watches.get(&kind.name).copied()).unwrap_or_default();
            let writes = kind.custom.as_ref().and_then(|custom| custom.writes.as_ref().ok());
            let namespaces = kind.objects.per_namespace.len().max(1) as f64;
            let predicted = model.predict(&Workload {
                objects: kind.objects.count() as f64,
                bytes,
                fields,
                structure: Some(structure),
                writes: writes.map_or(0.0, |writes| writes.per_second()),
                subscribers: watches.of_cluster as f64 + watches.of_namespace as f64 / namespaces,
            });
            // The API server compares each cache with etcd at another time.
            let cached = kind.caches() as f64 * (predicted.resident - empty - predicted.comparison);
            let memory = cached + predicted.comparison;
            lasting += cached;
            comparison = comparison.max(predicted.comparison);
            let watches = watches.of_cluster + watches.of_namespace;
            all.push(KindForecast { kind, memory, watches, restart: predicted.restart });
        }
        all.sort_by(|a, b| b.memory.total_cmp(&a.memory));
        out.examined(all.len());
        let now = metrics.and_then(|metrics| metrics.resident).unwrap_or(0) as f64;
        (!all.is_empty()).then(|| Self { peak: now.max(lasting + comparison), kinds: all })
    }
}

pub fn is_safe(peak: f64, limit: &Limit) -> bool {
    peak <= SAFE_SHARE * limit.bytes as f64
}

pub fn size(bytes: f64) -> String {
    byte_size(whole(bytes))
}

#[allow(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "predictions are positive, and the cast saturates"
)]
pub fn whole(number: f64) -> u64 {
    number.round() as u64
}
