//! Checks whether a history of operations is that of a correct database.
//!
//! Each write stores its own id in the object, so a response names the write that it saw, and
//! revisions put these versions in order. Five checks build on that:
//!
//! - `revisions`: a revision belongs to one write, and revisions follow real time;
//! - `linearizability`: the operations on each object can be put in one legal order;
//! - `pairs`: no two responses about an object contradict each other;
//! - `snapshots`: a LIST shows one revision, and a weaker read keeps its weaker promise;
//! - `watches`: a watch delivers every change once, in order.
//!
//! The history must be complete: no object exists before it, and no other client writes.
//!
//! Only linearizability needs a search: for the places of reads, failed writes, deletes, and writes with an unknown
//! outcome. It takes each object separately, and counts a LIST as a read of every object. After a violation, it resumes
//! at the object's next acknowledged write.
//!
//! | test | what it shows |
//! |---|---|
//! | `anomalies` | Each anomaly is found in a small history, and not in a valid one that differs in one response. |
//! | `generated` | A simulated correct database has no violation. Five simulated bugs are found. |
//! | `agreement` | [Porcupine](https://github.com/anishathalye/porcupine) gives the same result for 1,500 histories of single objects. It needs Go. |
//! | `planted_anomalies`, in the CLI | A proxy before a real API server plants a stale read, a lost write, a deleted object that returns, a torn LIST and a dropped event, each once in 10,000 requests. kab names each. |

mod diagnosis;
mod excerpt;
mod index;
mod linearizability;
mod model;
mod operation;
mod pairs;
mod revisions;
mod search;
mod snapshots;
mod violation;
mod watches;

pub use operation::{
    Consistency, Event, EventKind, Key, Operation, Precondition, Request, Response, Version,
};
pub use violation::{Anomaly, Findings, Validity, Violation};

use index::Index;

/// Which revisions of a database can be compared.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RevisionScope {
    /// Those of all objects, as in Kubernetes.
    Global,
    /// Only those of one key. Lists and watches are then not checked as a whole.
    PerKey,
}

/// Runs all checks. The operations may come in any order; their ids must differ.
pub fn check(history: &[Operation], scope: RevisionScope) -> Findings {
    let mut findings = Findings::default();
    let corrected;
    let mut index = Index::new(history);
    if let Some(history) = revisions::correct_responses(&index, &mut findings.violations) {
        corrected = history;
        index = Index::new(&corrected);
    }
    findings.objects = index.objects.len();
    for (&key, object) in &index.objects {
        let calls = index.calls(key);
        let bad_writes = pairs::check_writes(key, object);
        pairs::check_reads(key, object, &calls, &mut findings.violations);
        let outcome = linearizability::check(object, calls);
        let failures = outcome.failures.iter();
        findings
            .violations
            .extend(failures.filter_map(|call| diagnosis::explain(key, object, call, &bad_writes)));
        findings.violations.extend(bad_writes.into_iter().map(|write| write.violation));
        findings.undecided.extend(outcome.is_undecided.then_some(key));
    }
    revisions::check_origins(&index, &mut findings.violations);
    if scope == RevisionScope::Global {
        snapshots::check(&index, &mut findings.violations);
        watches::check(&index, &mut findings.violations);
        revisions::check_order(&index, &mut findings.violations);
    }
    findings.merge_repeats();
    findings
}
