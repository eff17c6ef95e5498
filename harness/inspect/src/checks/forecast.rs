//! Predicts what the custom resources use, with the cost model that the calculator uses.

use kab_report::display::numbers::byte_size;
use kab_verdict::cost::{CostModel, Fit, Prediction, RULES, Restart, Shape, Workload};
use kab_verdict::value::to_count;

use super::kinds;
use crate::inspection::Findings;
use crate::read::Snapshot;
use crate::read::kinds::Kind;
use crate::read::memory::Limit;
use crate::read::metrics::Watches;
use crate::seen::Unseen;

static MODEL: std::sync::LazyLock<CostModel> = std::sync::LazyLock::new(CostModel::published);

/// Sizes are in bytes.
pub struct Forecast<'a> {
    /// The peak memory without a restart: the prediction, or the memory that the API server uses now if that is more.
    pub peak: f64,
    /// The same without the comparison with etcd, which a restarted server makes only after five minutes.
    pub loaded: f64,
    /// The CPU cores that the observed writes and their events use.
    pub cores: f64,
    /// The custom resources that have objects, the one with the most memory first.
    pub kinds: Vec<KindForecast<'a>>,
}

pub struct KindForecast<'a> {
    pub kind: &'a Kind,
    /// What it adds to the peak memory.
    pub memory: f64,
    pub watches: u64,
    pub restart: Restart,
    /// The same with the priority level.
    pub queued_restart: Restart,
}

impl<'a> Forecast<'a> {
    /// Returns `None` if no custom resource has objects.
    pub fn of(snapshot: &'a Snapshot, out: &mut Findings<'_>) -> Option<Self> {
        let empty = MODEL.predict(&Workload::default());
        let mut all = Vec::new();
        let mut lasting = empty.resident;
        let mut comparison = 0.0_f64;
        let mut cores = empty.cores;
        for kind in kinds(snapshot, out, |kind| kind.custom.is_some()) {
            let Some(predicted) = predict(snapshot, kind) else { continue };
            let Some(queued) = predict_with(snapshot, kind, true) else { continue };
            let memory = predicted.resident - empty.resident;
            // The API server compares each cache with etcd at another time.
            lasting += memory - predicted.comparison;
            comparison = comparison.max(predicted.comparison);
            cores += predicted.cores - empty.cores;
            let watches = watches(snapshot, kind).all();
            all.push(KindForecast {
                kind,
                memory,
                watches,
                restart: predicted.restart,
                queued_restart: queued.restart,
            });
        }
        all.sort_by(|a, b| b.memory.total_cmp(&a.memory));
        out.examined(all.len());
        let now = snapshot.metrics.as_ref().ok().and_then(|metrics| metrics.resident).unwrap_or(0);
        let peak = (now as f64).max(lasting + comparison);
        let loaded = (now as f64).max(lasting);
        (!all.is_empty()).then_some(Self { peak, loaded, cores, kinds: all })
    }
}

/// Returns `None` unless kab has read objects of this custom resource.
pub fn predict(snapshot: &Snapshot, kind: &Kind) -> Option<Prediction> {
    predict_with(snapshot, kind, false)
}

fn predict_with(snapshot: &Snapshot, kind: &Kind, priority_level: bool) -> Option<Prediction> {
    let Shape { bytes, fields, structure } = kind.objects.mean_shape()?;
    let watches = watches(snapshot, kind);
    let namespaces = kind.objects.per_namespace.len().max(1) as f64;
    let writes = kind.custom.as_ref()?.writes.as_ref().ok();
    let with = |subscribers: u64, selected: f64| {
        MODEL.predict(&Workload {
            objects: kind.objects.count() as f64,
            bytes,
            fields,
            structure: Some(structure),
            writes: writes.map_or(0.0, |writes| writes.per_second()),
            subscribers: subscribers as f64,
            selected: Some(selected),
            versions: Some(kind.caches() as f64),
            seats: seats(snapshot),
            priority_level,
            ..Workload::default()
        })
    };
    let whole_watchers = watches.of_cluster as f64 + watches.of_namespace as f64 / namespaces;
    let mean_share = if watches.all() == 0 { 1.0 } else { whole_watchers / watches.all() as f64 };
    let mut all = with(watches.all(), mean_share);
    // With their mean share, many small LISTs would hide a few large ones.
    let [large, small] =
        [with(watches.of_cluster, 1.0), with(watches.of_namespace, 1.0 / namespaces)];
    let [large, small] = [large.restart, small.restart];
    let lists =
        if priority_level { large.lists.max(small.lists) } else { large.lists + small.lists };
    all.restart.memory += lists - all.restart.lists;
    all.restart.lists = lists;
    all.restart.list_seconds = all.restart.list_seconds.max(large.list_seconds);
    all.restart.faster.list_seconds =
        all.restart.faster.list_seconds.max(large.faster.list_seconds);
    Some(all)
}

/// Each priority level rounds its share of the seats up, so their sum is a little above the flags, which are round numbers.
pub fn seats(snapshot: &Snapshot) -> Option<f64> {
    let sum = snapshot.metrics.as_ref().ok()?.seats?;
    Some((sum / 50 * 50).max(50) as f64)
}

fn watches(snapshot: &Snapshot, kind: &Kind) -> Watches {
    let metrics = snapshot.metrics.as_ref().ok();
    metrics.and_then(|metrics| metrics.watches.get(&kind.name).copied()).unwrap_or_default()
}

pub fn is_safe(peak: f64, limit: &Limit) -> bool {
    RULES.fits_memory(peak, limit.bytes as f64)
}

/// Records that kab has no limit to compare `need` with. A need above the calculator's assumption is then no pass.
pub fn lacks_limit(need: f64, out: &mut Findings<'_>) {
    if need <= RULES.assumed_memory {
        return out.leave_incomplete();
    }
    let why = format!(
        "the API server can need more than {} GB, and the cluster does not show how much memory it has; add \
         `--memory-limit SIZE`",
        RULES.assumed_memory / 1e9
    );
    out.not_seen(&Unseen::new("memory-limit", why));
}

/// Returns the sentence with the calculator's answer.
pub fn answer(fit: Fit) -> String {
    format!("In the words of kab's calculator: {}.", fit.words())
}

pub fn size(bytes: f64) -> String {
    byte_size(to_count(bytes))
}
