//! Loads the results of a trial: the operation log, kab's measurements from it, and the server's
//! log.

use std::path::Path;

use kab_evidence::clock::Mono;
use kab_evidence::folder::CellFolder;
use kab_evidence::jsonl::{self, JsonlError};
use kab_evidence::kinds::StepVerb;
use kab_evidence::oplog::OpRecord;
use kab_evidence::record::{CellRecord, StepRecord};
use kab_evidence::results::LoadResults;
use kab_verdict::{CellMeasurements, StepMeasurements};

use crate::machine::MachineLoad;
use crate::server::evidence::{self, Outage, ReceivedRequest, ServerEvent};

/// Step name under which a trial's operations are logged.
pub const STEP: &str = "calibrate";

/// Everything that was recorded during a trial.
#[derive(Debug)]
pub struct Observed {
    /// The generator's operation log, in file order.
    pub oplog: Vec<OpRecord>,
    /// The measurements that a report would show.
    pub measured: StepMeasurements,
    /// The requests that the server received.
    pub requests: Vec<ReceivedRequest>,
    /// The periods in which the server did not listen.
    pub outages: Vec<Outage>,
    /// When the server's script started, if its log says so.
    pub origin: Option<Mono>,
    /// CPU use and contention during the trial.
    pub machine: MachineLoad,
}

impl Observed {
    /// Reads the operation log in `folder` and the server's log at `server`. `scheduled` is the
    /// number of operations in the load's schedule.
    pub fn read(
        folder: &CellFolder,
        server: &Path,
        scheduled: u64,
        machine: MachineLoad,
    ) -> Result<Self, JsonlError> {
        let cell = cell(scheduled);
        let measured = CellMeasurements::read(folder, &cell)?;
        let oplog = jsonl::read(&folder.ops_path())?.values;
        let (mut requests, mut outages, mut origin) = (Vec::new(), Vec::new(), None);
        for line in evidence::read(server)? {
            match line {
                ServerEvent::Request(request) => requests.push(request),
                ServerEvent::Gone(outage) => outages.push(outage),
                ServerEvent::Began { origin: at } => origin = Some(at),
                _ => {}
            }
        }
        let measured = measured.step(STEP).cloned().unwrap_or_default();
        Ok(Self { oplog, measured, requests, outages, origin, machine })
    }
}

/// Builds the record of a run with this load as its only step, as `kab-verdict` needs it.
fn cell(scheduled: u64) -> CellRecord {
    let now = Mono::now();
    let step = StepRecord {
        name: STEP.to_owned(),
        verb: StepVerb::Load,
        started: now,
        ended: Some(now),
        results: LoadResults { scheduled: Some(scheduled), ..LoadResults::default() }.into(),
    };
    CellRecord {
        id: STEP.to_owned(),
        system: "null".to_owned(),
        steps: vec![step],
        ..CellRecord::default()
    }
}
