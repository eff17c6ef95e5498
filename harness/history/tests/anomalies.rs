//! For each anomaly, a small history that has it, beside a valid one that differs in one response.

use kab_history::Consistency::{Exact, Latest, NotOlderThan};
use kab_history::EventKind::{Added, Deleted, Modified};
use kab_history::Response::{Conflict, NotFound, Object, Rejected, Unknown};
use kab_history::{
    Anomaly, Event, EventKind, Operation, Precondition, Request, Response, RevisionScope, Validity,
    Version, check,
};

type Step = (Request, Response);

const CREATE: Request = Request::Create { finalizer: false };
const GET: Request = Request::Get(Latest);
const PATCH: Request = Request::Patch { precondition: Precondition::None, finalizer: None };
const DELETE: Request = Request::Delete { precondition: Precondition::None };
const WATCH: Request = Request::Watch { after: 1 };
const REMOVED: Response = Response::Removed { uid: Some(7) };
const CREATED: Step = (CREATE, Object(version(1)));
const PATCHED: Step = (PATCH, Object(version(2)));

/// What operation number `write` stores, at ten times that revision.
const fn version(write: u64) -> Version {
    Version { revision: write * 10, write, uid: 7, finalizer: false, deleting: false }
}

fn list(revision: u64, writes: &[u64]) -> Response {
    Response::List { revision, items: writes.iter().map(|write| (0, version(*write))).collect() }
}

fn events(bookmark: u64, events: &[(EventKind, Version)]) -> Response {
    let events = events.iter().map(|&(kind, version)| Event {
        at: version.revision + 6,
        kind,
        key: 0,
        version,
    });
    Response::Events { bookmark, events: events.collect() }
}

/// Operations on one object, one after the other, with ids from 1.
fn history(steps: &[Step]) -> Vec<Operation> {
    let operation = |(id, (request, response)): (u64, Step)| {
        let key = (!matches!(request, Request::List(_) | Request::Watch { .. })).then_some(0);
        Operation {
            id,
            client: 0,
            server: 0,
            start: id * 10,
            end: id * 10 + 5,
            key,
            request,
            response,
        }
    };
    (1..).zip(steps.iter().cloned()).map(operation).collect()
}

fn anomalies(history: &[Operation]) -> Vec<Anomaly> {
    let findings = check(history, RevisionScope::Global);
    assert!(findings.undecided.is_empty());
    findings.violations.iter().map(|violation| violation.anomaly).collect()
}

/// After `before`, `request` may return `right`, and `wrong` is exactly one `anomaly`.
#[track_caller]
fn assert_detects(
    anomaly: Anomaly,
    before: &[Step],
    request: Request,
    right: Response,
    wrong: Response,
) {
    let with = |response| anomalies(&history(&[before, &[(request, response)]].concat()));
    assert_eq!(with(right), []);
    assert_eq!(with(wrong), [anomaly]);
}

#[test]
fn ignored_finalizer() {
    let guarded = Version { finalizer: true, ..version(1) };
    let created = (Request::Create { finalizer: true }, Object(guarded));
    let marked = Version { revision: 20, deleting: true, ..guarded };
    let timed_out = [created.clone(), (DELETE, Unknown)];
    assert_detects(Anomaly::IgnoredFinalizer, &timed_out[..1], DELETE, Object(marked), REMOVED);

    let right = events(0, &[(Added, guarded), (Modified, marked)]);
    let wrong = events(0, &[(Added, guarded), (Deleted, Version { revision: 20, ..guarded })]);
    assert_detects(Anomaly::IgnoredFinalizer, &timed_out, WATCH, right, wrong);

    let mut slow_delete = history(&[created, (DELETE, REMOVED), (GET, NotFound)]);
    slow_delete[1].end = 99;
    assert_eq!(anomalies(&slow_delete), [Anomaly::IgnoredFinalizer]);
}

#[test]
fn ignored_precondition() {
    let update = Request::Update { precondition: Precondition::Revision(10), finalizer: false };
    let before = [CREATED, PATCHED, (GET, Object(version(2)))];
    assert_detects(Anomaly::IgnoredPrecondition, &before, update, Conflict, Object(version(4)));
}

#[test]
fn repeated_removal() {
    assert_detects(
        Anomaly::RepeatedRemoval,
        &[CREATED, (DELETE, REMOVED)],
        DELETE,
        NotFound,
        REMOVED,
    );
}

#[test]
fn wrong_revision() {
    let stored = Version { revision: 11, ..version(1) };
    assert_detects(Anomaly::WrongRevision, &[CREATED], GET, Object(version(1)), Object(stored));
}

#[test]
fn lost_write() {
    assert_detects(Anomaly::LostWrite, &[CREATED], GET, Object(version(1)), NotFound);
    assert_detects(
        Anomaly::LostWrite,
        &[CREATED],
        Request::List(Latest),
        list(10, &[1]),
        list(10, &[]),
    );
    assert_detects(
        Anomaly::LostWrite,
        &[CREATED, PATCHED],
        GET,
        Object(version(2)),
        Object(version(1)),
    );
}

#[test]
fn deleted_object_returns() {
    assert_detects(
        Anomaly::DeletedObjectReturns,
        &[CREATED, (DELETE, REMOVED)],
        GET,
        NotFound,
        Object(version(1)),
    );
}

#[test]
fn torn_list() {
    let request = Request::List(NotOlderThan(0));
    for wrong in [list(20, &[1]), list(10, &[2]), list(20, &[]), list(20, &[2, 2])] {
        assert_detects(Anomaly::TornList, &[CREATED, PATCHED], request, list(10, &[1]), wrong);
    }
}

#[test]
fn stale_read() {
    let before = [CREATED, PATCHED, (GET, Object(version(2)))];
    for request in [GET, Request::Get(NotOlderThan(20))] {
        for wrong in [Object(version(1)), NotFound] {
            assert_detects(Anomaly::StaleRead, &before, request, Object(version(2)), wrong);
        }
    }
    for request in [Latest, NotOlderThan(20), Exact(20)].map(Request::List) {
        assert_detects(Anomaly::StaleRead, &before, request, list(20, &[2]), list(10, &[1]));
    }
    let watched = [
        CREATED,
        (PATCH, Unknown),
        (WATCH, events(0, &[(Added, version(1)), (Modified, version(2))])),
    ];
    assert_detects(Anomaly::StaleRead, &watched, GET, Object(version(2)), Object(version(1)));
}

#[test]
fn dropped_event() {
    let first = [(Added, version(1))];
    for wrong in [events(20, &first), events(0, &[(Modified, version(2))])] {
        assert_detects(
            Anomaly::DroppedEvent,
            &[CREATED, PATCHED],
            WATCH,
            events(19, &first),
            wrong,
        );
    }
}

#[test]
fn two_watches_show_a_lost_write_unless_both_skipped_a_stored_one() {
    let watch = (WATCH, events(0, &[(Added, version(1)), (Modified, version(3))]));
    let steps = [CREATED, PATCHED, (PATCH, Object(version(3))), watch.clone(), watch];
    assert_eq!(anomalies(&history(&steps)), [Anomaly::LostWrite]);

    let watch = (WATCH, events(0, &[(Added, version(1)), (Modified, version(5))]));
    let [third, fifth] = [3, 5].map(|write| (PATCH, Object(version(write))));
    let read = (GET, Object(version(3)));
    let steps = [CREATED, PATCHED, third, read, fifth, watch.clone(), watch];
    assert_eq!(anomalies(&history(&steps)), [Anomaly::DroppedEvent; 2]);
}

#[test]
fn an_event_that_one_watch_dropped_hides_no_lost_write() {
    let (first, last) = ((Added, version(1)), (Modified, version(4)));
    let dropping = (WATCH, events(0, &[first, last]));
    let correct = (WATCH, events(0, &[first, (Modified, version(2)), last]));
    let [lost, fourth] = [3, 4].map(|write| (PATCH, Object(version(write))));
    let steps = [CREATED, PATCHED, lost, fourth, dropping, correct];
    assert!(anomalies(&history(&steps)).contains(&Anomaly::LostWrite));
}

#[test]
fn wrong_event() {
    let (first, second) = ((Added, version(1)), (Modified, version(2)));
    for wrong in [[first, first], [second, first], [first, (Added, version(2))]] {
        assert_detects(
            Anomaly::WrongEvent,
            &[CREATED, PATCHED],
            WATCH,
            events(0, &[first, second]),
            events(0, &wrong),
        );
    }
}

#[test]
fn phantom_write() {
    assert_detects(
        Anomaly::PhantomWrite,
        &[CREATED, (PATCH, Rejected)],
        GET,
        Object(version(1)),
        Object(version(2)),
    );
}

#[test]
fn revisions_of_different_objects_are_compared_only_if_they_are_global() {
    for (revision, expected) in
        [(11, None), (10, Some(Anomaly::AmbiguousRevision)), (9, Some(Anomaly::RevisionWentBack))]
    {
        let mut history = history(&[CREATED, (CREATE, Object(Version { revision, ..version(2) }))]);
        history[1].key = Some(1);
        assert_eq!(anomalies(&history), expected.as_slice());
        assert_eq!(check(&history, RevisionScope::PerKey).validity(), Validity::Valid);
    }
}

#[test]
fn not_linearizable() {
    assert_detects(
        Anomaly::NotLinearizable,
        &[],
        CREATE,
        Object(version(1)),
        Response::AlreadyExists,
    );
}

#[test]
fn a_write_with_an_unknown_outcome_may_happen_late_but_only_once() {
    let again = Object(Version { uid: 8, ..version(4) });
    let before = [CREATED, (DELETE, Unknown), (GET, Object(version(1))), (CREATE, again.clone())];
    assert_detects(Anomaly::LostWrite, &before, GET, again, NotFound);
}

#[test]
fn a_violation_does_not_hide_a_later_one() {
    let steps = [(CREATE, Response::AlreadyExists), (CREATE, Object(version(2))), (GET, NotFound)];
    assert_eq!(anomalies(&history(&steps)), [Anomaly::LostWrite, Anomaly::NotLinearizable]);
}

#[test]
fn too_many_concurrent_requests_are_undecided() {
    for (count, validity) in [(128, Validity::Valid), (129, Validity::Undecided)] {
        let mut history = history(&vec![(GET, NotFound); count]);
        history.iter_mut().for_each(|get| get.start = 0);
        assert_eq!(check(&history, RevisionScope::Global).validity(), validity);
    }
}

#[test]
fn an_excerpt_shows_the_events_beside_a_gap() {
    let delivered = [(Added, version(1)), (Modified, version(3)), (Modified, version(4))];
    let (third, fourth) = ((PATCH, Object(version(3))), (PATCH, Object(version(4))));
    let history = history(&[CREATED, PATCHED, third, fourth, (WATCH, events(0, &delivered))]);
    let excerpt = check(&history, RevisionScope::Global).violations[0].excerpt(&history);
    let watch =
        Operation { start: 16, end: 36, response: events(0, &delivered[..2]), ..history[4] };
    assert_eq!(excerpt, [watch, history[1].clone()]);
}
