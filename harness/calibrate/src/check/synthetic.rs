//! Builds the logs of a trial without running it. Tests corrupt them to show that each check can
//! fail.

use std::time::Duration;

use kab_evidence::clock::Mono;
use kab_evidence::folder::RunFolder;
use kab_evidence::id::OpId;
use kab_evidence::jsonl::JsonlWriter;
use kab_evidence::oplog::{OpKind, OpRecord, Outcome};

use super::LoadPlan;
use crate::machine::MachineLoad;
use crate::observed::{Observed, STEP};
use crate::server::evidence::{Outage, ReceivedRequest, ServerEvent};

pub(crate) fn ms(n: u64) -> Duration {
    Duration::from_millis(n)
}

/// The schedule and the logs of both the generator and the server.
pub(crate) struct FakeTrial {
    pub start: Mono,
    /// The scheduled start of each operation.
    pub due: Vec<Mono>,
    /// The load generator's operation log.
    pub oplog: Vec<OpRecord>,
    pub requests: Vec<ReceivedRequest>,
    pub outages: Vec<Outage>,
    pub machine: MachineLoad,
}

impl FakeTrial {
    /// Returns a trial with 1,000 operations in one second, and immediate responses.
    pub(crate) fn flawless() -> Self {
        Self::with_responses(1000, 1000, |due| due + Duration::from_micros(200))
    }

    /// Returns a trial with `count` operations at `rate` per second. `done` maps the scheduled
    /// offset of an operation to the offset of its response.
    pub(crate) fn with_responses(
        rate: u32,
        count: u32,
        mut done: impl FnMut(Duration) -> Duration,
    ) -> Self {
        let start = Mono::from_nanos(1_000_000_000);
        let offsets = (0..count).map(|i| Duration::from_secs(1) * i / rate);
        let mut trial = Self {
            start,
            due: Vec::new(),
            oplog: Vec::new(),
            requests: Vec::new(),
            outages: Vec::new(),
            machine: MachineLoad::quiet(),
        };
        for (i, offset) in (0..).zip(offsets) {
            let (due, done) = (start.plus(offset), start.plus(done(offset)));
            let op = OpId::new(1, i);
            trial.due.push(due);
            trial.requests.push(ReceivedRequest {
                op: Some(op),
                received: due,
                answered: Some(done),
                status: Some(201),
            });
            trial.oplog.push(OpRecord {
                op,
                step: STEP.to_owned(),
                kind: OpKind::Create,
                key: None,
                intended: due,
                sent: Some(due),
                done: Some(done),
                outcome: Outcome::Ok,
                class: "http-201".to_owned(),
                uid: None,
                rv: None,
                bytes_out: 0,
                bytes_in: 0,
                detail: None,
            });
        }
        trial
    }

    /// Returns the schedule that checks compare the logs with.
    pub(crate) fn plan(&self) -> LoadPlan {
        LoadPlan {
            description: "as the test says".to_owned(),
            start: self.start,
            due: self.due.clone(),
        }
    }

    /// Writes the logs to disk and reads them back, like a real trial.
    pub(crate) fn observed(&self) -> Observed {
        let dir = tempfile::tempdir().unwrap();
        let folder = RunFolder::create(&dir.path().join("run")).unwrap().cell("only");
        let oplog = JsonlWriter::append_to(&folder.ops_path()).unwrap();
        self.oplog.iter().for_each(|record| oplog.append(record.clone()));
        oplog.finish().unwrap();
        let path = dir.path().join("seen.jsonl");
        let server = JsonlWriter::append_to(&path).unwrap();
        server.append(ServerEvent::Began { origin: self.start });
        self.requests
            .iter()
            .for_each(|request| server.append(ServerEvent::Request(request.clone())));
        self.outages.iter().for_each(|outage| server.append(ServerEvent::Gone(*outage)));
        server.finish().unwrap();
        let scheduled = self.due.len() as u64;
        Observed::read(&folder, &path, scheduled, self.machine).unwrap()
    }
}
