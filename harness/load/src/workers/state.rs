//! The coordinator's state machine: tracks which workers are ready, done or lost, and decides what
//! happens next. It has no I/O, so it serves both child processes and pods.

use super::{Report, WorkerMessage};

/// The coordinator's next action.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Next {
    /// Wait for more messages.
    Wait,
    /// All workers are ready: send the start time.
    Start,
    /// A worker was lost before the start: stop the others.
    Abort,
    /// Every worker has reported or is lost.
    Over,
}

/// A worker that exited or failed before it reported.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Lost {
    pub worker: u32,
    pub why: String,
    /// The operations in its slice; 0 if it never became ready.
    pub scheduled: u64,
}

/// The combined result of all workers.
#[derive(Debug, Clone, PartialEq)]
pub struct Merged {
    /// The merged reports of the workers that finished.
    pub report: Report,
    /// Any lost worker makes the measurement invalid.
    pub lost: Vec<Lost>,
}

/// The workers of one load.
#[derive(Debug)]
pub struct WorkerPool {
    clock: Option<String>,
    workers: Vec<Worker>,
    started: bool,
}

#[derive(Debug, Default)]
struct Worker {
    scheduled: u64,
    stage: Stage,
}

#[derive(Debug, Default)]
enum Stage {
    #[default]
    Preparing,
    Ready,
    Done(Box<Report>),
    Lost(String),
}

impl WorkerPool {
    /// Creates the state for `workers` workers. Each must report `clock` in
    /// [`WorkerMessage::Ready`].
    pub fn new(workers: u32, clock: impl Into<String>) -> Self {
        Self { clock: Some(clock.into()), ..Self::with_any_clock(workers) }
    }

    /// For workers whose times the coordinator converts.
    pub fn with_any_clock(workers: u32) -> Self {
        let workers = (0..workers).map(|_| Worker::default()).collect();
        Self { clock: None, workers, started: false }
    }

    /// Handles a message from `worker`. An unexpected message marks the worker as lost.
    pub fn on_message(&mut self, worker: u32, message: WorkerMessage) -> Next {
        let (started, clock) = (self.started, &self.clock);
        let Some(worker) = self.workers.get_mut(usize::try_from(worker).unwrap_or(usize::MAX))
        else {
            return Next::Wait;
        };
        worker.stage = match (std::mem::take(&mut worker.stage), message) {
            (Stage::Lost(why), _) => Stage::Lost(why),
            (Stage::Preparing, WorkerMessage::Ready { clock: other, .. })
                if let Some(clock) = clock.as_ref().filter(|clock| **clock != other) =>
            {
                Stage::Lost(format!(
                    "its clock ({other}) differs from the coordinator's ({clock}); for workers on \
                     other machines, use `--provider existing` with `--worker-image`"
                ))
            }
            (Stage::Preparing, WorkerMessage::Ready { scheduled, .. }) => {
                worker.scheduled = scheduled;
                Stage::Ready
            }
            (Stage::Ready, WorkerMessage::Done { report }) if started => Stage::Done(report),
            (_, WorkerMessage::Failed { reason }) => Stage::Lost(reason),
            (stage, message) => Stage::Lost(format!(
                "it sent an unexpected message: {message:?} in \
                                                  {stage:?}"
            )),
        };
        self.advance()
    }

    /// Marks `worker` as lost, unless it has already reported.
    pub fn lose(&mut self, worker: u32, why: impl Into<String>) -> Next {
        let index = usize::try_from(worker).unwrap_or(usize::MAX);
        if let Some(worker) = self.workers.get_mut(index)
            && matches!(worker.stage, Stage::Preparing | Stage::Ready)
        {
            worker.stage = Stage::Lost(why.into());
        }
        self.advance()
    }

    pub fn is_lost(&self, worker: u32) -> bool {
        let index = usize::try_from(worker).unwrap_or(usize::MAX);
        self.workers.get(index).is_some_and(|worker| matches!(worker.stage, Stage::Lost(_)))
    }

    /// Marks all workers that are still preparing as lost.
    pub fn lose_unready(&mut self, why: &str) -> Next {
        for worker in &mut self.workers {
            if matches!(worker.stage, Stage::Preparing) {
                worker.stage = Stage::Lost(why.to_owned());
            }
        }
        self.advance()
    }

    /// Decides the next action. Returns [`Next::Start`] only once.
    fn advance(&mut self) -> Next {
        let any = |predicate: fn(&Stage) -> bool| self.workers.iter().any(|w| predicate(&w.stage));
        if !self.started {
            if any(|stage| matches!(stage, Stage::Lost(_))) {
                return Next::Abort;
            }
            if any(|stage| matches!(stage, Stage::Preparing)) {
                return Next::Wait;
            }
            self.started = true;
            return Next::Start;
        }
        if any(|stage| matches!(stage, Stage::Ready)) { Next::Wait } else { Next::Over }
    }

    /// Merges the reports. Workers that have not reported count as lost.
    pub fn merged(self) -> Merged {
        let mut merged = Merged { report: Report::default(), lost: Vec::new() };
        for (worker, Worker { scheduled, stage }) in (0..).zip(self.workers) {
            let why = match stage {
                Stage::Done(report) => {
                    merged.report.merge(&report);
                    continue;
                }
                Stage::Lost(why) => why,
                Stage::Preparing | Stage::Ready => "it had not reported".to_owned(),
            };
            merged.lost.push(Lost { worker, why, scheduled });
        }
        merged
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ready(scheduled: u64) -> WorkerMessage {
        WorkerMessage::Ready { clock: "boot".into(), scheduled }
    }

    fn done(ok: u64) -> WorkerMessage {
        WorkerMessage::Done {
            report: Box::new(Report { scheduled: 10, reached: 10, ok, ..Report::default() }),
        }
    }

    #[test]
    fn starts_when_all_are_ready_and_ends_when_all_reported() {
        let mut pool = WorkerPool::new(2, "boot");
        assert_eq!(pool.on_message(1, ready(10)), Next::Wait);
        assert_eq!(pool.on_message(0, ready(10)), Next::Start);
        assert_eq!(pool.on_message(0, done(10)), Next::Wait);
        assert_eq!(pool.on_message(1, done(9)), Next::Over);
        // A worker may exit after it has reported.
        assert_eq!(pool.lose(1, "exit status 0"), Next::Over);
        let merged = pool.merged();
        assert_eq!((merged.report.ok, merged.report.scheduled), (19, 20));
        assert!(merged.lost.is_empty());
    }

    #[test]
    fn loss_before_start_aborts() {
        let mut pool = WorkerPool::new(3, "boot");
        pool.on_message(0, ready(10));
        assert_eq!(pool.lose(2, "signal 9"), Next::Abort);
        assert_eq!(pool.on_message(1, ready(10)), Next::Abort);
        let failed = WorkerMessage::Failed { reason: "no route".into() };
        assert_eq!(WorkerPool::new(1, "boot").on_message(0, failed), Next::Abort);
    }

    #[test]
    fn loss_after_start_is_reported() {
        let mut pool = WorkerPool::new(2, "boot");
        pool.on_message(0, ready(10));
        pool.on_message(1, ready(11));
        assert_eq!(pool.lose(1, "signal 9"), Next::Wait);
        assert_eq!(pool.on_message(0, done(10)), Next::Over);
        let lost = Lost { worker: 1, why: "signal 9".into(), scheduled: 11 };
        assert_eq!(pool.merged().lost, [lost]);
    }

    #[test]
    fn other_clock_or_unexpected_message_is_a_loss() {
        let mut pool = WorkerPool::new(1, "boot");
        let other = WorkerMessage::Ready { clock: "other".into(), scheduled: 1 };
        assert_eq!(pool.on_message(0, other), Next::Abort);
        assert!(pool.merged().lost[0].why.contains("clock"));
        let mut pool = WorkerPool::new(1, "boot");
        assert_eq!(pool.on_message(0, done(1)), Next::Abort);
        assert!(pool.merged().lost[0].why.contains("unexpected message"));
    }

    #[test]
    fn unready_workers_are_lost() {
        let mut pool = WorkerPool::new(2, "boot");
        pool.on_message(0, ready(4));
        assert_eq!(pool.lose_unready("too slow"), Next::Abort);
        assert!(!pool.is_lost(0) && pool.is_lost(1) && !pool.is_lost(2));
    }

    #[test]
    fn missing_report_is_a_loss() {
        let mut pool = WorkerPool::new(1, "boot");
        pool.on_message(0, ready(4));
        assert_eq!(pool.merged().lost[0].scheduled, 4);
    }
}
