use super::*;
use crate::inspection::{CheckStatus, Outcome};
use crate::read::memory::{Limit, skip_what_may_not_fit};
use crate::read::metrics::Watches;
use crate::read::servers::Servers;

const GIB: u64 = 1 << 30;

/// The objects of `watch-storm` and `memory-crash-loop`: 10 kB in 250 records.
fn with_shipments(count: u64, watches: u64, limit: Option<u64>) -> Snapshot {
    let mut snapshot = cluster();
    let records = vec![json!({ "sku": "12345678", "count": 10, "bin": "12" }); 250];
    let object = json!({ "apiVersion": "v1", "metadata": { "name": "a", "namespace": "a" }, "spec": { "records": records } });
    let Kind { objects, resource, .. } = &mut snapshot.kinds[0];
    objects.add(resource, &object.to_string(), NOW.parse().unwrap()).unwrap();
    objects.sample_shape(&object.to_string()).unwrap();
    objects.unread = count - 1;
    let watches = Watches { of_cluster: watches, of_namespace: 0 };
    snapshot.metrics.as_mut().unwrap().watches.insert(ORDERS.to_owned(), watches);
    snapshot.memory_limit = limit.map(|bytes| Limit { bytes, origin: String::new() });
    snapshot
}

#[test]
fn the_sizes_that_ended_in_a_crash_loop_get_a_warning() {
    let warns = |count, limit| {
        finding(&with_shipments(count, 0, Some(limit)), "api-server-memory").is_some()
    };
    assert_eq!(
        [warns(9000, 2 * GIB), warns(2000, 2 * GIB), warns(9000, 16 * GIB)],
        [true, false, false]
    );
}

#[test]
fn the_proposed_priority_level_ends_the_warning_of_a_storm() {
    assert!(finding(&with_shipments(2000, 2, Some(4 * GIB)), "watch-storm").is_none());
    let mut storm = with_shipments(2000, 50, Some(4 * GIB));
    let manifest = finding(&storm, "watch-storm").unwrap().manifest.unwrap().text;
    let [level, schema, _] = manifest.split("---\n").collect::<Vec<_>>()[..] else {
        panic!("{manifest}")
    };
    storm.priority_levels = Ok(vec![parse(level)]);
    storm.flow_schemas =
        Ok(vec![parse(&schema.replace("- shop.example.com", "- other.example.com"))]);
    assert!(finding(&storm, "watch-storm").is_some());
    storm.flow_schemas = Ok(vec![parse(&schema.replace("870", "1000"))]);
    assert!(finding(&storm, "watch-storm").unwrap().details.concat().contains("kube-system"));
    storm.flow_schemas = Ok(vec![parse(schema)]);
    assert!(finding(&storm, "watch-storm").is_none());

    // A queue saves no CPU time.
    storm.metrics.as_mut().unwrap().watches.get_mut(ORDERS).unwrap().of_cluster = 500;
    assert!(finding(&storm, "watch-storm").unwrap().manifest.is_none());
}

#[test]
fn each_watched_namespace_gets_a_level_unless_there_are_too_many() {
    let levels = |namespaces: u64, of_namespace| {
        let mut storm = with_shipments(2000, 50, Some(4 * GIB));
        storm.kinds[0].objects.per_namespace =
            (0..namespaces).map(|n| (format!("t{n}"), 1)).collect();
        storm.metrics.as_mut().unwrap().watches.get_mut(ORDERS).unwrap().of_namespace =
            of_namespace;
        let manifest = finding(&storm, "watch-storm").unwrap().manifest.unwrap().text;
        manifest.matches("kind: PriorityLevelConfiguration").count()
    };
    assert_eq!([levels(3, 3), levels(3, 0), levels(1, 3), levels(101, 3)], [4, 1, 1, 1]);
}

#[test]
fn without_a_limit_a_need_above_4_gb_is_no_pass() {
    for (count, watches, check) in [(2000, 50, "watch-storm"), (30_000, 0, "api-server-memory")] {
        let inspection = inspect(&with_shipments(count, watches, None));
        let [gap] = &inspection.not_seen[..] else { panic!("{inspection:?}") };
        assert_eq!((gap.id.as_str(), &gap.checks[..]), ("not-seen/memory-limit", &[check][..]));
        assert_eq!(inspection.outcome(), Outcome::Incomplete);
        assert!(gaps(&with_shipments(count, watches, Some(64 * GIB))).is_empty());
    }
}

#[test]
fn without_a_limit_small_estimates_are_notes_without_a_tick() {
    let inspection = inspect(&with_shipments(2000, 2, None));
    let incomplete =
        inspection.checks.iter().filter(|check| check.status == CheckStatus::Incomplete);
    assert_eq!(
        incomplete.map(|check| check.id).collect::<Vec<_>>(),
        ["api-server-memory", "watch-storm"]
    );
    assert_eq!(inspection.notes.iter().filter(|note| note.contains(ORDERS)).count(), 2);
    assert_eq!(inspection.outcome(), Outcome::NoProblem);
}

fn skip(kinds: &mut [Kind], servers: Vec<Metrics>, limit: Option<u64>) {
    let limit = limit.map(|bytes| Limit { bytes, origin: String::new() });
    skip_what_may_not_fit(kinds, &Ok(Servers(servers)), limit.as_ref(), cluster().settings);
}

#[test]
fn the_kinds_that_kab_loads_must_fit_together_also_without_a_limit() {
    // Sizes are in MiB, and 25 of them fit into the free GiB.
    let skipped = |sizes: &[Option<u64>], unexplained: u64, limit| {
        let mut metrics = Metrics::default();
        let mut kinds = Vec::new();
        for (index, size) in sizes.iter().enumerate() {
            let kind = kinds.push_mut(cluster().kinds.remove(0));
            kind.name = index.to_string();
            metrics.sizes.extend(size.map(|size| (kind.name.clone(), size << 20)));
        }
        metrics.file_bytes = Some(metrics.sizes.values().sum::<u64>() + (unexplained << 20));
        metrics.resident = Some(2 * GIB);
        skip(&mut kinds, vec![metrics], limit);
        Vec::from_iter(kinds.iter().map(|kind| kind.gap.is_some()))
    };
    for limit in [Some(3 * GIB), None] {
        assert_eq!(skipped(&[Some(15), Some(15), Some(5)], 0, limit), [false, true, false]);
        assert_eq!(skipped(&[None, Some(15)], 15, limit), [false, true]);
        assert_eq!(skipped(&[Some(15), None], 15, limit), [false, true]);
        assert_eq!(skipped(&[None, None, None], 15, limit), [false; 3]);
    }
    assert_eq!(skipped(&[Some(15), Some(15)], 0, Some(8 * GIB)), [false; 2]);
}

#[test]
fn without_metrics_kab_loads_only_what_the_user_allows() {
    for load_all in [false, true] {
        let Snapshot { mut kinds, settings, .. } = cluster();
        let servers = Err(crate::seen::Unseen::new("metrics", "it is forbidden"));
        skip_what_may_not_fit(&mut kinds, &servers, None, Settings { load_all, ..settings });
        assert_eq!(kinds[0].gap.is_none(), load_all);
    }
}

#[test]
fn only_a_kind_that_is_not_loaded_and_may_not_fit_is_skipped() {
    let is_skipped = |file: u64, size: Option<u64>, is_cached: bool| {
        let (mut kinds, mut metrics) = (cluster().kinds, Metrics::default());
        (metrics.file_bytes, metrics.resident) = (Some(file << 20), Some(GIB));
        metrics.sizes.extend(size.map(|size| (ORDERS.to_owned(), size << 20)));
        metrics.cached.extend(is_cached.then(|| ORDERS.to_owned()));
        skip(&mut kinds, vec![metrics], Some(2 * GIB));
        kinds[0].gap.is_some()
    };
    assert!(is_skipped(100, None, false) && is_skipped(100, Some(90), false));
    assert!(
        !is_skipped(10, None, false)
            && !is_skipped(100, Some(10), false)
            && !is_skipped(100, Some(90), true)
    );
}

#[test]
fn a_server_that_has_just_started_hides_neither_watches_nor_sizes() {
    let fresh = || {
        let mut metrics = Metrics::default();
        (metrics.file_bytes, metrics.resident) = (Some(500 << 20), Some(GIB / 4));
        metrics
    };
    let busy = |size: u64| {
        let mut metrics = with_shipments(2000, 25, None).metrics.unwrap();
        metrics.sizes.insert(ORDERS.to_owned(), size << 20);
        metrics.cached.insert(ORDERS.to_owned());
        metrics
    };
    let all = Servers(vec![busy(20), fresh(), busy(20)]).complete(fresh());
    assert_eq!((all.watches[ORDERS].all(), all.sizes[ORDERS]), (50, 20 << 20));
    let is_skipped = |size| {
        let mut kinds = cluster().kinds;
        skip(&mut kinds, vec![busy(size), fresh()], Some(2 * GIB));
        kinds[0].gap.is_some()
    };
    assert_eq!([is_skipped(20), is_skipped(200)], [false, true]);
}

#[test]
fn served_versions_and_kinds_add_up_but_built_in_kinds_are_not_blamed_on_a_small_one() {
    let mut versions = with_shipments(2000, 0, Some(2 * GIB));
    let served = &mut versions.kinds[0].custom.as_mut().unwrap().versions;
    served.extend(["v2", "v3"].map(|name| (name.to_owned(), Ok(()))));
    assert!(finding(&versions, "api-server-memory").is_some());

    let one = || with_shipments(1000, 14, Some(4 * GIB));
    let mut two = one();
    assert!(finding(&two, "watch-storm").is_none());
    two.kinds.append(&mut one().kinds);
    assert!(finding(&two, "watch-storm").is_some());

    let mut pods = with_shipments(1, 2, Some(4 * GIB));
    pods.metrics.as_mut().unwrap().resident = Some(3 * GIB);
    let inspection = inspect(&pods);
    assert!(inspection.findings.is_empty() && inspection.notes[0].contains("near its limit"));
}

#[test]
fn a_storm_of_many_small_kinds_gets_a_warning() {
    let warns = |kinds: usize| {
        let mut snapshot = with_shipments(50, 20, Some(4 * GIB));
        snapshot.kinds.extend((1..kinds).flat_map(|_| with_shipments(50, 20, None).kinds));
        inspect(&snapshot).findings.iter().any(|finding| finding.check == "watch-storm")
    };
    assert_eq!([warns(5), warns(30)], [false, true]);
}

#[test]
fn slow_lists_get_the_priority_level_only_if_it_shortens_them() {
    let storm =
        |count, watches| finding(&with_shipments(count, watches, Some(256 * GIB)), "watch-storm");
    assert!(storm(10_000, 3).is_none());
    let [many, few] = [storm(10_000, 12), storm(30_000, 3)].map(Option::unwrap);
    for found in [&many, &few] {
        assert!(found.details.concat().contains("ends it after 60 s"), "{:?}", found.details);
    }
    assert!(many.manifest.is_some());
    assert!(few.manifest.is_none() && few.remedy.contains("Streamed lists"), "{}", few.remedy);
}
