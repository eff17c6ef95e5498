//! Names the machine beside a failed claim about speed. If the machine was too small for a test of capacity, the failure says
//! nothing about the system, and is withdrawn. If etcd waited for its disk, the failure stays, and names the disk.

use kab_evidence::record::{RunRecord, Verdict, VerdictRecord};
use kab_scenario::model::Spec;

use crate::claims::speed::{busy_machine, depends_on_speed};
use crate::findings::tone::Tone;
use crate::measure::measurements::CellMeasurements;
use crate::measure::server::{ETCD, Servers};

/// Above this share of busy CPU cores, requests wait for the machine.
pub(crate) const MAX_BUSY_SHARE: f64 = 0.75;

/// etcd advises p99s below 10 ms and 25 ms. Busy cores alone can exceed these, so kab needs far more: this mean time of a sync,
/// or of a commit, which is due every 100 ms and blocks requests.
const SLOW_SYNC_MILLIS: i64 = 10;
const SLOW_COMMIT_MILLIS: i64 = 100;

pub(crate) fn explain_failures(record: &mut RunRecord, spec: &Spec, cells: &[CellMeasurements]) {
    if spec.searched().is_some() {
        return;
    }
    let mut verdicts = std::mem::take(&mut record.verdicts);
    for verdict in &mut verdicts {
        let claim = spec.claims.iter().find(|claim| claim.id == verdict.claim);
        let cell = record.cells.iter().zip(cells).find(|(cell, _)| cell.id == verdict.cell);
        let Some((claim, (cell, measured))) = claim.zip(cell) else { continue };
        if Tone::as_assertion(claim, verdict.verdict) != Tone::Bad
            || !depends_on_speed(claim, record)
        {
            continue;
        }
        let paths = verdict.measurements.keys();
        let steps: Vec<_> =
            paths.filter_map(|path| measured.step(path.split('.').next()?)).collect();
        let disk = steps.iter().filter_map(|step| step.servers.as_ref()).find_map(slow_disk);
        // Long idle steps lower the mean of the cell, so the steps that the claim reads count, too.
        let of_steps = steps.iter().filter_map(|step| step.cost.as_ref()?.cores);
        let busy = of_steps
            .chain(measured.pressure.iter().map(|load| load.busy_cores))
            .fold(0.0, f64::max);
        let cores = record.conditions_of(cell.part).unwrap_or(&record.conditions).host.cores;
        let other_work = busy_machine(record, &cell.id);
        match disk {
            Some(disk) if claim.capacity => {
                prepend(
                    verdict,
                    &format!(
                        "{disk}, while {busy:.1} of {cores} CPU cores were busy. Use a faster disk, or write less."
                    ),
                );
            }
            Some(disk) => append(verdict, &format!("{disk}.")),
            None if claim.capacity && busy > MAX_BUSY_SHARE * f64::from(cores) => {
                verdict.on_saturated_machine =
                    Some(std::mem::replace(&mut verdict.verdict, Verdict::Inconclusive));
                let advice = match other_work {
                    Some(_) => "Repeat the run on an idle machine.",
                    None => "Repeat the run with more cores.",
                };
                let cause = format!(
                    "The machine was too small: {busy:.1} of its {cores} CPU cores were busy, and a failure counts only \
                     below three quarters. {advice}"
                );
                prepend(verdict, &cause);
            }
            None => {}
        }
        if let Some(other_work) = other_work {
            append(verdict, &other_work);
        }
    }
    record.verdicts = verdicts;
}

fn prepend(verdict: &mut VerdictRecord, cause: &str) {
    verdict.summary = Some(format!("{cause} {}", verdict.short_reason()));
    verdict.reason = format!("{cause} {}", verdict.reason);
}

fn append(verdict: &mut VerdictRecord, remark: &str) {
    verdict.summary = Some(format!("{} {remark}", verdict.short_reason()));
    verdict.reason = format!("{} {remark}", verdict.reason);
}

/// Gives the mean times of the slowest member's syncs and commits, if either is too long.
fn slow_disk(servers: &Servers) -> Option<String> {
    let sync = servers.wal_fsync.as_ref()?.mean?.0 / 1_000_000;
    let commit = servers.backend_commit.as_ref()?.mean?.0 / 1_000_000;
    let member = servers.slowest_member.as_deref().unwrap_or(ETCD);
    (sync >= SLOW_SYNC_MILLIS || commit >= SLOW_COMMIT_MILLIS).then(|| {
        format!("The disk was slow: {member} waited {sync} ms for a sync and {commit} ms for a commit, on average")
    })
}
