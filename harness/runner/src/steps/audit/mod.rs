//! `audit`: counts the requests of an account in the API server's audit log, and writes the
//! smallest role that allows them. By default, the account is that of the operator under test.

mod changes;
mod denied;
mod log;
mod outage;
mod quiet;
mod role;
mod role_test;

use std::collections::BTreeSet;
use std::fs;
use std::time::Duration;

use kab_evidence::clock::Mono;
use kab_evidence::process::{APISERVER, kind_of};
use kab_evidence::results::{AuditResults, StepResults};
use kab_scenario::model::AuditCount;

use super::{StepError, nanoseconds};
use crate::cluster::Cluster;
use crate::metrics::sampler::usage;
use crate::recorder::CellRecorder;
use crate::sync::locked;
use crate::system::System;
use crate::workload::Workload;
pub use denied::denied_permissions;
use log::Window;
use role::{SmallestRole, describe};
use role_test::{Outcome, Tester};

pub async fn run(
    name: &str,
    step: &AuditCount,
    cluster: &Cluster<'_>,
    system: &System,
    workload: &Workload,
    recorder: &CellRecorder<'_>,
) -> Result<StepResults, StepError> {
    let operator = locked(&system.operator).clone();
    let started = operator.as_ref().map(|operator| operator.started);
    let operator = operator.as_ref().filter(|_| step.user.is_none());
    let pid = operator.filter(|_| step.since.is_none()).map(|operator| operator.child.pid());
    let user = step.user.clone().or_else(|| Some(operator?.account.user())).unwrap_or_default();
    let tracks_changes = step.time.is_some();
    if let Some(quiet) = step.after_quiet {
        let since = Mono::now();
        let window = || Window { since, until: Mono::now(), tracks_changes };
        let count = async || log::read(cluster, &user, window()).await;
        if !quiet::await_quiet(quiet.duration(), AuditCount::QUIET_TIMEOUT, count).await? {
            let seconds = Mono::now().since(since).as_secs();
            recorder.notice(&format!(
                "{name}: the requests did not pause for {quiet} within {seconds} s; kab counts them now"
            ));
        }
    }
    let before = pid.filter(|_| step.time.is_some()).and_then(usage);
    let since = match (&step.since, step.time) {
        (_, Some(time)) => {
            let begun = Mono::now();
            if let Some(outage) = outage::during(time.duration(), cluster).await? {
                return Ok(StepResults::default().unreadable(outage));
            }
            begun
        }
        (Some(earlier), None) => recorder.run.started(earlier).unwrap_or_else(Mono::now),
        (None, None) => started.unwrap_or(Mono::from_nanos(0)),
    };
    let until = Mono::now();
    let used = pid.and_then(usage);
    // A count since a restart is meant to begin with that outage.
    let recovered = step.since.as_ref().and_then(|earlier| recorder.run.end_of_fault(earlier));
    let faults = outage::faults_since(recovered.unwrap_or(since), recorder.run)?;
    if step.time.is_some() && faults.iter().any(|name| kind_of(name) == Some(APISERVER)) {
        let why = "the API server was stopped or restarted during the count";
        return Ok(StepResults::default().unreadable(why.to_owned()));
    }
    let interrupted =
        !faults.is_empty() || outage::during(Duration::ZERO, cluster).await?.is_some();
    let found = log::read(cluster, &user, Window { since, until, tracks_changes }).await?;
    if let Some(needed) = describe(&found.refused) {
        recorder.warn(format!("{user} lacks permissions: {needed}"));
    }
    let mut role = SmallestRole::new(operator.map_or(&[], |operator| &operator.roles));
    role.add(&found.used, &found.implied);
    let mut tested = None;
    if let (Some(test), Some(operator)) = (&step.test_role, operator) {
        let tester = Tester { step: name, test, operator, cluster, system, workload };
        tested = Some(tester.run(&mut role, &found.refused).await?);
    }
    if !found.used.is_empty() {
        write_role(name, &role, tested.as_ref(), recorder)?;
    }
    if tested.is_some() && operator.is_some_and(|operator| operator.is_unrestricted) {
        let text = "the operator has all permissions, so none can be denied or unused; add its \
                    roles to `operator.manifests`";
        recorder.warn(text.to_owned());
    }
    let unused = role.unused();
    if let Some(names) = unused.as_ref().filter(|_| tested.is_some()).and_then(describe) {
        recorder.warn(format!("permissions that the operator did not use in this run: {names}"));
    }
    let requests = found.reads + found.writes + found.renewals;
    let minutes = until.since(since).as_secs_f64() / 60.0;
    let cpu =
        used.map(|(cpu, _)| cpu.saturating_sub(before.map_or(Duration::ZERO, |(cpu, _)| cpu)));
    let changes = found.changes.most().filter(|_| tracks_changes);
    let results = AuditResults {
        cpu: cpu.map(nanoseconds),
        memory: used.map(|(_, memory)| memory),
        requests,
        interrupted,
        per_minute: Some(requests as f64 / minutes),
        reads: found.reads,
        writes: found.writes,
        renewals: found.renewals,
        unchanged: found.unchanged,
        most_frequent: found.most_frequent(),
        changes_per_minute: changes.map(|changes| f64::from(changes) / minutes),
        most_changed: found.changes.describe_most(),
        conflicts: found.conflicts,
        throttled: found.throttled,
        denied: found.denied,
        unrestricted: operator.map(|operator| operator.is_unrestricted),
        unused_permissions: unused.as_ref().map(BTreeSet::len),
        unused: unused.map(|unused| describe(&unused).unwrap_or_default()),
        role_works: tested.as_ref().map(|tested| tested.failure.is_none()),
        role_lacks: tested.as_ref().map(|tested| tested.lacks.len()),
        untested: tested.map(|tested| tested.untested),
    };
    Ok(results.into())
}

/// Writes `role` to the cell's folder, and says how far it was tested.
fn write_role(
    step: &str,
    role: &SmallestRole,
    tested: Option<&Outcome>,
    recorder: &CellRecorder<'_>,
) -> Result<(), StepError> {
    let state = match tested {
        None => "It is not tested.".to_owned(),
        Some(Outcome { failure: Some(why), .. }) => {
            recorder.warn(format!("the test of the smallest role failed: {why}"));
            "Its test failed.".to_owned()
        }
        Some(Outcome { untested, .. }) => format!(
            "With it, the operator restarted, and handled an object from creation to deletion. Not tested: {untested}."
        ),
    };
    let path = recorder.folder.role_path(step);
    fs::write(
        &path,
        format!("# The smallest role for the counted requests.\n# {state}\n{}", role.yaml()),
    )
    .map_err(|source| StepError::Unreadable { path: path.clone(), source })?;
    recorder.notice(&format!(
        "{step}: the smallest role for these requests is in {}. {state}",
        path.display()
    ));
    Ok(())
}
