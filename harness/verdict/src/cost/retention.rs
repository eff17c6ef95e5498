//! How etcd and the watch cache keep versions, with default settings. These numbers are from the source code of
//! bbolt (`node.go`) and k8s.io/apiserver (`watch_cache_history.go`, `compact.go`, `checker.go`), and are not fitted.

const PAGE: f64 = 4096.0;
const PAGE_HEADER: f64 = 16.0;
const PAGE_FILL: f64 = 0.9;
const MIN_ENTRIES: f64 = 2.0;

/// A key of about 60 bytes, the revisions, and the header of the entry.
const ENTRY_OVERHEAD: f64 = 110.0;

/// Every 5 minutes, the API server compacts the versions that are older than 5 minutes.
/// So etcd keeps an old version for up to this many seconds.
pub(super) const ETCD_SECONDS: f64 = 600.0;

const CACHE_SECONDS: f64 = 75.0;
const MIN_CACHED: f64 = 100.0;
/// The most versions that the watch cache keeps for one resource.
pub(super) const MAX_CACHED: f64 = 102_400.0;

/// Every 5 to 7.5 minutes, the API server compares its cache with etcd, and decodes this many objects at a time.
pub(super) const MAX_COMPARED: f64 = 10_000.0;

/// Returns the bytes of etcd pages that a value of `bytes` occupies. A leaf has at least two
/// entries, and uses whole pages.
pub(super) fn paged(bytes: f64) -> f64 {
    let entry = bytes + ENTRY_OVERHEAD;
    let entries = ((PAGE * PAGE_FILL - PAGE_HEADER) / entry).floor().max(MIN_ENTRIES);
    ((PAGE_HEADER + entries * entry) / PAGE).ceil() * PAGE / entries
}

/// Old versions in the watch cache at `writes` per second. Its ring doubles until it covers 75 s.
pub(super) fn cached_versions(writes: f64) -> f64 {
    let mut capacity = if writes > 0.0 { MIN_CACHED } else { 0.0 };
    while capacity < (writes * CACHE_SECONDS).min(MAX_CACHED) {
        capacity *= 2.0;
    }
    capacity
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_share_whole_pages() {
        assert_eq!(
            [700.0, 1900.0, 2000.0, 10_400.0].map(paged),
            [1024.0, 2048.0, 4096.0, 12_288.0]
        );
    }

    #[test]
    fn the_ring_doubles_up_to_its_limit() {
        assert_eq!([0.0, 1.0, 40.0, 1e9].map(cached_versions), [0.0, 100.0, 3200.0, 102_400.0]);
    }
}
