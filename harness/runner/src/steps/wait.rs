//! `wait`: waits until all writes are delivered, objects meet a condition, or some time has passed.
//! A timeout is a result and a warning, not a failure.

use std::future::pending;
use std::time::Duration;

use kab_cluster::client::connect;
use kab_evidence::error::with_causes;
use kab_evidence::results::{StepResults, WaitResults};
use kab_load::payload::prefix;
use kab_scenario::condition::Condition as When;
use kab_scenario::model::{Condition, Wait};
use kab_verdict::value::grouped;
use serde_json::json;

use super::StepError;
use crate::cluster::Cluster;
use crate::recorder::CellRecorder;
use crate::sync::locked;
use crate::system::System;
use crate::workload::Workload;
use crate::workload::awaited::{Awaited, Unreadable};
use crate::workload::conditions::objects;

/// How long to keep waiting after the operator under test has exited: nothing is reconciled then.
const GRACE: Duration = Duration::from_secs(5);

pub async fn run(
    step: &Wait,
    cluster: &Cluster<'_>,
    system: &System,
    workload: &Workload,
    recorder: &CellRecorder<'_>,
) -> Result<StepResults, StepError> {
    let operator = match &*locked(&system.operator) {
        Some(operator) if !operator.restarts => Some(operator.child.clone()),
        _ => None,
    };
    let operator_ended = async {
        match operator {
            Some(child) if step.until != Condition::Elapsed => drop(child.ended().await),
            _ => pending().await,
        }
    };

    let at_most = step.at_most.duration();
    let wait = |at_most| missing(step, at_most, cluster, system, workload);
    let missing = tokio::select! {
        missing = wait(at_most) => missing?,
        () = operator_ended => wait(GRACE.min(at_most)).await?,
    };
    let missing = match missing {
        Ok(missing) => missing,
        Err(error) => return Ok(StepResults::default().unreadable(with_causes(&error))),
    };
    if missing > 0 {
        let time = step.at_most;
        let log = locked(&system.operator).as_ref().map(|operator| operator.child.log().to_owned());
        recorder.warn(match log {
            _ if step.until == Condition::Current => {
                format!(
                    "after {time}, {} of the watchers had no working watch",
                    grouped(missing as u64)
                )
            }
            _ if matches!(step.until, Condition::Met(_)) => {
                let objects = grouped(missing as u64);
                format!(
                    "{objects} objects were missing, or did not meet the condition within {time}"
                )
            }
            Some(log) => format!(
                "{} writes were not reconciled within {time}; the log of the operator is {}",
                grouped(missing as u64),
                log.display()
            ),
            None => {
                format!("{} notifications did not arrive within {time}", grouped(missing as u64))
            }
        });
    }
    Ok(WaitResults { missing, until: json!(step.until) }.into())
}

/// Waits up to `at_most`, and returns how many notifications, watchers or objects are still missing.
async fn missing(
    step: &Wait,
    at_most: Duration,
    cluster: &Cluster<'_>,
    system: &System,
    workload: &Workload,
) -> Result<Result<usize, Unreadable>, StepError> {
    let when = match &step.until {
        Condition::Delivered => return Ok(Ok(workload.subscriptions.undelivered(at_most).await)),
        Condition::Current => return Ok(Ok(workload.subscriptions.behind(at_most).await)),
        Condition::Elapsed => {
            tokio::time::sleep(at_most).await;
            return Ok(Ok(0));
        }
        Condition::Met(when) => When::compile(when).map_err(StepError::Condition)?,
    };
    let prefix = step.of.as_ref().map(|of| prefix(of, workload.seed));
    let is_wanted = |name: &str| match (&step.object, &prefix) {
        (Some(object), _) => name == object,
        (None, Some(prefix)) => name.starts_with(prefix.as_str()),
        (None, None) => true,
    };
    let client = connect(cluster.admin()?).await?;
    let namespaces = system.namespaces().await;
    let objects =
        namespaces.iter().map(|name| objects(client.clone(), system.entity.as_ref(), name));
    // A parallel load can delete some of them.
    let expected = || match (&step.object, &step.of) {
        (None, Some(of)) => {
            usize::try_from(workload.expected_objects(of)).unwrap_or(usize::MAX).max(1)
        }
        _ => 1,
    };
    let deleted = || match (&step.object, &step.of) {
        (None, Some(of)) => workload.deleted_by_request_of(of),
        _ => Vec::new(),
    };
    let awaited = Awaited {
        collections: objects.collect(),
        when: &when,
        is_wanted: &is_wanted,
        expected: &expected,
        deleted: &deleted,
    };
    Ok(awaited.missing_after(at_most).await)
}
