//! The limitations of the method, which each report lists so that its numbers are not overinterpreted.

use kab_verdict::Evaluation;

/// Returns the general limitations, followed by those of this run's setup.
pub(super) fn limitations(evaluation: &Evaluation) -> Vec<String> {
    let mut limitations = vec![
        "Every percentile and its interval are of this run alone. Caches, placement or neighbours may give another run other numbers.".to_owned(),
        "A percentile needs at least one expected sample beyond it; “n < 1,000” means that there were too few.".to_owned(),
        "A notification counts as lost if it was not received by the end of the run. It might have arrived later.".to_owned(),
        "Delivery latencies compare clock readings of processes on one machine (CLOCK_MONOTONIC): no network between machines is in them.".to_owned(),
        "“API server and etcd” is the gateway's request without the webhook: the two are not separated, and the loopback connections are in it.".to_owned(),
    ];
    if !evaluation.side_by_side.is_empty() {
        limitations.push("The systems ran one after the other, each once: other work of the machine may be the cause of a difference. CPU time and bytes written have no interval.".to_owned());
    }
    if evaluation.cells.iter().any(|cell| cell.watch.is_some()) {
        limitations.push("A watcher should receive each change in the operation log, and each that any other watcher received. What is pending at the end may have been lost, or on its way. A silent watcher received neither events nor bookmarks.".to_owned());
    }
    let conditions = &evaluation.record.conditions;
    if conditions.provider == "local" {
        limitations.push("The load generator, the system under test and the control plane share the CPU cores of one machine; each slows the others.".to_owned());
    }
    if !conditions.provider.is_empty() && conditions.has_etcd() && conditions.etcd_members == 1 {
        limitations.push(
            "etcd has one member: the cost of a quorum and the loss of a leader were not tested."
                .to_owned(),
        );
    }
    if !conditions.provider.is_empty() && conditions.has_etcd() && !conditions.fsync {
        limitations.push("etcd did not wait for the disk (fsync off): write latencies and durability are not those of production.".to_owned());
    }
    limitations
}
