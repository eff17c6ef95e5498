//! The method, which a suite explains once for all its runs, and the limitations of one run's setup.

use kab_verdict::Evaluation;

/// The paragraphs about the method.
pub(crate) const METHOD: [&str; 5] = [
    kab_verdict::interval::METHOD,
    "Every percentile is of its run alone: caches, placement or neighbours may give another run other numbers. A \
     percentile needs at least one expected sample beyond it, so “n < 1,000” means that there were too few. \
     “Independent” is the effective sample size: this many independent samples would give the mean with the same precision.",
    "A notification counts as lost if it was not received by the end of the run, although it might have arrived later. \
     Delivery latencies compare clock readings of processes on one machine (CLOCK_MONOTONIC), so they include no network. \
     “API server and etcd” is the gateway's request without the webhook, with the loopback connections.",
    "Systems that are compared run one after the other, on the same machine and by the same schedule, each with its own \
     servers. CPU time is that of all processes of a system during the step, including what they use at rest and for kab's \
     scrapes. Bytes written are those of its servers: for each process, the lesser of what it passed to write calls and \
     what the kernel counts as dirty. A disk may see more, and work that a server postpones, such as a checkpoint, is \
     missing. Each difference is tested at the 5 % level, so about 1 of 20 appears by chance.",
    "In pictures, every mark is a reading. Bars show the requests of a load per second, by their scheduled start. Of many \
     response times of a load, a dot is the median of an interval, and its line ends at the slowest. Of many other requests, \
     a mark is the slowest of an interval with its outcome.",
];

pub(super) fn limitations(evaluation: &Evaluation) -> Vec<String> {
    let mut limitations = Vec::new();
    if !evaluation.side_by_side.is_empty() && evaluation.rounds.is_empty() {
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
