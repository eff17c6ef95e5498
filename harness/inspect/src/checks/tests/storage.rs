use kab_evidence::clock::Mono;

use super::*;
use crate::seen::Unseen;

fn with_file(mib: u64, quota_mib: Option<u64>) -> Snapshot {
    let mut snapshot = cluster();
    let metrics = snapshot.metrics.as_mut().unwrap();
    metrics.file_bytes = Some(mib << 20);
    metrics.sizes.insert("pods".into(), 1000);
    snapshot.settings.etcd_quota = quota_mib.map(|mib| mib << 20);
    snapshot
}

/// `count` orders of 100 kB, all created an hour ago.
fn with_orders(count: u64) -> Snapshot {
    let mut snapshot = cluster();
    let objects = &mut snapshot.kinds[0].objects;
    (objects.read, objects.bytes) = (count, count * 100_000);
    (objects.created_last_day, objects.oldest_seconds) = (count, 3600);
    objects.per_namespace.insert("a".into(), count);
    snapshot
}

#[test]
fn a_file_above_the_assumed_quota_disproves_it() {
    for (file, quota, expected, is_seen) in [
        (1000, None, None, true),
        (2050, None, Some(Severity::Warning), true),
        (3072, None, None, false),
        (3072, Some(8192), None, true),
        (3072, Some(3072), Some(Severity::Problem), true),
    ] {
        let snapshot = with_file(file, quota);
        assert_eq!(
            (severity(&snapshot, "etcd-size"), gaps(&snapshot).is_empty()),
            (expected, is_seen),
            "{file}"
        );
    }
}

#[test]
fn the_proposed_quota_ends_the_growth_and_is_never_below_the_count() {
    let remedy = |snapshot: &Snapshot| {
        finding(snapshot, "growth").unwrap().manifest.map(|manifest| manifest.text)
    };
    assert!(finding(&with_orders(999), "growth").is_none());
    let mut growing = with_orders(1500);
    growing.quotas = Ok(vec![parse(&remedy(&growing).unwrap())]);
    assert!(finding(&growing, "growth").is_none());

    let mut large = with_orders(8000);
    assert_eq!(
        parse::<Value>(&remedy(&large).unwrap())["spec"]["hard"][format!("count/{ORDERS}")],
        "10000"
    );
    for (count, is_reported) in [(8000, false), (12_000, true)] {
        let mut limited = with_orders(count);
        limited.quotas = Ok(vec![parse(&remedy(&limited).unwrap())]);
        assert_eq!(finding(&limited, "growth").is_some(), is_reported, "{count}");
    }
    large.kinds[0].gap = Some(Unseen::new(ORDERS, "a sample"));
    assert_eq!(remedy(&large), None);
}

#[test]
fn frequent_writes_are_reported() {
    let written = |count, bytes| {
        let mut snapshot = cluster();
        let writes = snapshot.kinds[0].custom.as_mut().unwrap().writes.as_mut().unwrap();
        let event = json!({ "type": "MODIFIED", "object": { "metadata": { "name": "a" }, "text": "x".repeat(bytes) } });
        (0..count).for_each(|_| writes.add(event.to_string().as_bytes(), Mono::now()).unwrap());
        writes.updated.values_mut().for_each(|updates| updates.longest_pause = Duration::ZERO);
        writes.seconds = 1;
        ["rewrites", "old-versions"].map(|check| finding(&snapshot, check).is_some())
    };
    assert_eq!(
        [written(4, 10), written(5, 10), written(4, 300_000)],
        [[false, false], [true, false], [false, true]]
    );
}
