//! Tests which changes the informer's cache reports after lists, watch events and resyncs.

use serde_json::json;

use super::*;

fn todo(name: &str, revision: u64, message: &str) -> Todo {
    serde_json::from_value(json!({
        "metadata": {
            "name": name, "uid": format!("uid-{name}"), "resourceVersion": revision.to_string(),
        },
        "spec": { "message": message },
    }))
    .unwrap()
}

/// Returns the kind, name and revision of each change.
fn summary(deltas: &[Delta]) -> Vec<(ChangeKind, &str, u64)> {
    deltas
        .iter()
        .map(|delta| (delta.kind, delta.todo.name(), revision_number(&delta.todo)))
        .collect()
}

use ChangeKind::{Created, Deleted, Updated};

#[test]
fn the_first_list_is_reported_only_with_replay() {
    let todos = || vec![todo("a", 1, "x"), todo("b", 2, "x")];
    assert_eq!(Cache::new(false, true).on_list(5, todos()), []);
    let mut replaying = Cache::new(true, true);
    for kind in [Created, Updated] {
        let deltas = replaying.on_list(5, todos());
        assert_eq!(summary(&deltas), [(kind, "a", 1), (kind, "b", 2)]);
    }
}

#[test]
fn a_relist_reports_missed_changes_in_order() {
    let mut cache = Cache::new(false, true);
    cache.on_list(5, vec![todo("a", 1, "x"), todo("b", 2, "x"), todo("c", 3, "x")]);
    let mut recreated = todo("c", 12, "x");
    recreated.metadata.uid = Some("other".into());
    let deltas = cache.on_list(20, vec![recreated, todo("d", 9, "x"), todo("a", 8, "y")]);
    let expected = [
        (Deleted, "b", 2),
        (Deleted, "c", 3),
        (Updated, "a", 8),
        (Created, "d", 9),
        (Created, "c", 12),
    ];
    assert_eq!(summary(&deltas), expected);
    assert_eq!(cache.position(), Some(20));
    // Listing the same versions again reports nothing.
    assert_eq!(cache.on_list(25, cache.known.values().cloned().collect()), []);
}

#[test]
fn status_changes_are_ignored_if_the_crd_has_a_status() {
    let changed = |has_status| {
        let mut cache = Cache::new(false, has_status);
        cache.on_event(Created, todo("a", 1, "x"));
        let mut with_status = todo("a", 2, "x");
        with_status.status = Some(json!({ "conditions": [] }));
        let mut reported = cache.on_event(Updated, with_status.clone());
        with_status.metadata.resource_version = Some("3".into());
        with_status.metadata.annotations = Some([("k".into(), "v".into())].into());
        reported.extend(cache.on_event(Updated, with_status));
        summary(&reported).iter().map(|(_, _, revision)| *revision).collect::<Vec<_>>()
    };
    assert_eq!(changed(true), [3]);
    assert_eq!(changed(false), [2, 3]);
}

#[test]
fn a_removal_has_the_last_state_and_its_own_revision() {
    let mut cache = Cache::new(false, true);
    cache.on_event(Created, todo("a", 1, "x"));
    let deltas = cache.on_event(Deleted, todo("a", 4, "x"));
    assert_eq!(summary(&deltas), [(Deleted, "a", 4)]);
    assert_eq!(deltas[0].todo.uid(), "uid-a");
    // A delete is also reported for a Todo that was never cached.
    cache.restore(3, None);
    assert_eq!(summary(&cache.on_event(Deleted, todo("b", 5, "x"))), [(Deleted, "b", 5)]);
}

#[test]
fn a_resync_finds_missed_changes() {
    let mut cache = Cache::new(false, true);
    cache.on_list(5, vec![todo("a", 1, "x"), todo("b", 2, "x")]);
    let now = vec![todo("a", 7, "y"), todo("c", 8, "x")];
    // The watch is behind the list, so nothing counts as missed yet.
    assert_eq!(cache.on_resync(10, now), []);
    assert_eq!(cache.on_bookmark(9), []);
    let deltas = cache.on_bookmark(10);
    assert_eq!(summary(&deltas), [(Deleted, "b", 2), (Updated, "a", 7), (Created, "c", 8)]);
    // Missed changes are reported only once.
    assert_eq!(cache.on_bookmark(11), []);
}

#[test]
fn a_resync_does_not_repeat_watch_events() {
    let mut cache = Cache::new(false, true);
    cache.on_list(5, vec![todo("a", 1, "x"), todo("b", 2, "x")]);
    let now = vec![todo("a", 7, "y"), todo("c", 8, "x")];
    cache.on_resync(10, now);
    assert_eq!(cache.on_event(Updated, todo("a", 7, "y")).len(), 1);
    assert_eq!(cache.on_event(Created, todo("c", 8, "x")).len(), 1);
    assert_eq!(cache.on_event(Deleted, todo("b", 10, "x")).len(), 1);
    // This event is newer than the list, which triggers the comparison.
    assert_eq!(summary(&cache.on_event(Deleted, todo("c", 11, "x"))), [(Deleted, "c", 11)]);
    assert_eq!(cache.on_bookmark(12), []);
    // Todos from before the start are cached, but not reported.
    let mut late = Cache::new(false, true);
    late.restore(5, None);
    assert_eq!(late.on_resync(5, vec![todo("a", 1, "x")]), []);
    assert_eq!(late.known.len(), 1);
}
