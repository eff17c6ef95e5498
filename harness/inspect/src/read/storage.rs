//! Adds up what fills etcd: from the objects where kab read them, and from metrics elsewhere.

use std::cmp::Reverse;

use super::Snapshot;
use super::kinds::CRDS;
use crate::inspection::{KindUsage, Storage};

/// etcd's default for `--quota-backend-bytes`.
const DEFAULT_QUOTA: u64 = 2 << 30;

/// A full etcd's file can be a little larger than its quota.
const MAX_OVERSHOOT: u64 = 128 << 20;

impl Snapshot {
    pub fn storage(&self) -> Storage {
        let metrics = self.metrics.as_ref().ok();
        let whole = self.kinds.iter().filter(|kind| kind.custom.is_some() || kind.name == CRDS);
        let mut kinds: Vec<_> = whole
            .filter(|kind| kind.objects.read > 0 || kind.gap.is_none())
            .map(|kind| {
                let objects = &kind.objects;
                let writes = kind.custom.as_ref().and_then(|custom| custom.writes.as_ref().ok());
                KindUsage {
                    name: kind.name.clone(),
                    objects: Some(objects.count()),
                    bytes: objects.extrapolated(objects.bytes),
                    is_estimate: kind.gap.is_some(),
                    created_last_day: Some(objects.extrapolated(objects.created_last_day)),
                    writes_per_second: writes.map(|writes| writes.per_second()),
                    old_version_bytes: writes.map(|writes| writes.old_version_bytes()),
                }
            })
            .collect();
        for (name, bytes) in metrics.iter().flat_map(|metrics| &metrics.sizes) {
            if kinds.iter().all(|kind| kind.name != *name) {
                kinds.push(KindUsage {
                    name: name.clone(),
                    objects: metrics.and_then(|metrics| metrics.counts.get(name).copied()),
                    bytes: *bytes,
                    is_estimate: true,
                    created_last_day: None,
                    writes_per_second: None,
                    old_version_bytes: None,
                });
            }
        }
        kinds.retain(|kind| kind.bytes > 0);
        kinds.sort_by_key(|kind| Reverse(kind.bytes));
        let file_bytes = metrics.and_then(|metrics| metrics.file_bytes);
        Storage {
            file_bytes,
            is_quota_disproved: self.settings.etcd_quota.is_none()
                && file_bytes > Some(DEFAULT_QUOTA + MAX_OVERSHOOT),
            quota_bytes: self.settings.etcd_quota.unwrap_or(DEFAULT_QUOTA),
            is_quota_assumed: self.settings.etcd_quota.is_none(),
            kinds,
        }
    }
}
