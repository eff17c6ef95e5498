//! The steps `sql` and `servers`, in one run because starting PostgreSQL takes most of the time.

use kab_evidence::record::RunState;

use crate::common::{Place, Running};

#[test]
fn steps_repeat_restore_replicate_and_revoke() {
    let place = Place::new();
    let (file, out) =
        (concat!(env!("CARGO_MANIFEST_DIR"), "/tests/conventional.yaml"), place.out());
    let mut kab = place.kab(&["run", file, "--out", out.to_str().unwrap()]);
    kab.env_remove("KAB_POSTGRES_URL");
    let ended = Running::start(kab).end();
    let record = place.record();
    assert_eq!(record.state, RunState::Complete, "{}", ended.stderr);
    let result = |name: &str, key: &str| {
        let step = record.cells[0].steps.iter().find(|step| step.name == name).unwrap();
        step.results.get(key).map(|value| value.as_f64().unwrap())
    };
    // The table accepts 20 rows, and the first insert is no repetition.
    assert_eq!((result("filled", "repeated"), result("rejected", "repeated")), (Some(19.0), None));
    assert!(result("endless", "repeated").is_some() && result("endless", "number").is_none());
    assert_eq!((result("before", "number"), result("after", "number")), (Some(20.0), Some(0.0)));
    assert_eq!(result("replicas", "rows"), Some(2.0));
    assert_eq!(
        (result("received", "missing"), result("missed", "missing")),
        (Some(0.0), Some(1.0))
    );
    assert_eq!(place.processes(), Vec::<String>::new());
}
