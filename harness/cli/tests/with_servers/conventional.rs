//! Tests the steps `sql` and `servers`. They share one run, because starting PostgreSQL takes most of the time.

use kab_evidence::results::{SqlResults, WaitResults};

use crate::common::{KabProcess, Sandbox};

#[test]
fn steps_repeat_restore_replicate_and_revoke() {
    let sandbox = Sandbox::new();
    let (file, out) =
        (concat!(env!("CARGO_MANIFEST_DIR"), "/tests/conventional.yaml"), sandbox.out());
    let mut kab = sandbox.kab(&["run", file, "--out", out.to_str().unwrap()]);
    kab.env_remove("KAB_POSTGRES_URL");
    let ended = KabProcess::start(kab).wait();
    let record = sandbox.completed_record(&ended);
    let step = |name: &str| record.cells[0].steps.iter().find(|step| step.name == name).unwrap();
    let sql = |name| step(name).results_of::<SqlResults>().unwrap();
    let missing = |name| step(name).results_of::<WaitResults>().unwrap().missing;
    // The table accepts 20 rows, and the first insert does not count as a repetition.
    assert_eq!((sql("filled").repeated, sql("rejected").repeated), (Some(19), None));
    assert!(sql("endless").repeated.is_some() && sql("endless").number.is_none());
    assert_eq!((sql("before").number, sql("after").number), (Some(20.0), Some(0.0)));
    assert_eq!(sql("replicas").rows, 2);
    assert_eq!((missing("received"), missing("missed")), (0, 1));
    let mut settings = record.conditions.settings.iter();
    assert!(!settings.any(|(name, value)| name.ends_with("sync_always") && value == "true"));
    assert!(sandbox.read("report.md").contains("with fsync every 2m"));
    assert_eq!(sandbox.processes(), Vec::<String>::new());
}
