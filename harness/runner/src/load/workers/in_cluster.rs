//! Sends a load from the worker pods of an existing cluster.

use futures::future::{join_all, try_join_all};
use kab_lab::progress::Progress;
use kab_load::workers::Lost;

use super::WorkersError;
use super::coordinator::{Coordinated, EXITED, coordinate};
use crate::load::job::{Endpoint, Job};
use crate::load::meter::meter;
use crate::stop::Stop;
use crate::worker_pods::{SessionError, WorkerPods};

pub async fn send(
    job: &Job,
    pods: &WorkerPods,
    progress: &dyn Progress,
    stop: &Stop,
) -> Result<Coordinated, WorkersError> {
    let mut sessions = try_join_all((0..pods.count()).map(|worker| pods.session(worker))).await?;
    let mut for_pods = job.clone();
    if let Endpoint::Apiserver { kubeconfigs, .. } = &mut for_pods.endpoint {
        kubeconfigs.iter_mut().for_each(|text| *text = pods.kubeconfig(text));
    }
    let offsets: Vec<_> = sessions.iter().map(|session| session.offset).collect();
    let links = sessions.iter_mut().map(|session| &mut session.link).collect();
    let mut coordinated = coordinate(
        &for_pods,
        links,
        Some(&offsets),
        stop.wait(),
        meter(job, pods.count(), progress),
    )
    .await;
    let (has_started, lost) = (coordinated.start.is_some(), &mut coordinated.merged.lost);
    if has_started {
        let reported = (0..).zip(sessions);
        let reported = reported.filter(|(worker, _)| lost.iter().all(|one| one.worker != *worker));
        join_all(reported.map(|(worker, mut session)| async move {
            match pods.check_clock(worker, &mut session).await {
                Ok(()) => pods.keep_log(worker, session, job.oplog_of(worker)),
                Err(error) => drop(pods.lose(worker, &error).await),
            }
        }))
        .await;
    } else {
        // The others did not report either, because the first failure cancelled the load.
        let is_cause = |one: &Lost| coordinated.lost_at[one.worker as usize].is_some();
        lost.retain(|one| is_cause(one) && !stop.requested());
    }
    join_all(lost.iter_mut().map(|one| async move {
        let error = match one.why.as_str() {
            EXITED => SessionError::Ended,
            other => SessionError::Failed(other.to_owned()),
        };
        one.why = pods.lose(one.worker, &error).await;
    }))
    .await;
    Ok(coordinated)
}
