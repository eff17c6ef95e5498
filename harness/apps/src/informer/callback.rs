//! Delivery without retries (`Defect::NoRetry`), as in the original application's informer
//! callback.
//!
//! Changes are handled one at a time: each is recorded as a Kubernetes Event and posted to the
//! subscriber. A failed notification is lost, or ends the process with `Defect::CrashOnSilence`.

use k8s_openapi::api::core::v1::Event;
use tokio::sync::mpsc;

use super::Stop;
use super::notify::Notifier;
use super::progress::Progress;
use super::recorder::changed;
use super::reflector::{ReceivedChange, Update};
use crate::AppError;

/// Delivers the changes from `queue` until shutdown or a fatal error.
pub(super) async fn run(
    notifier: &Notifier,
    recorder: &mpsc::UnboundedSender<Event>,
    mut queue: mpsc::UnboundedReceiver<Update>,
    progress: &Progress,
    stop: Stop,
) -> Result<(), AppError> {
    let handling = async {
        while let Some(update) = queue.recv().await {
            match update {
                Update::Change(seen) => {
                    let ticket = progress.begin();
                    on_change(notifier, recorder, &seen).await?;
                    progress.done(&ticket);
                }
                Update::Reached(revision) => progress.reached(revision),
            }
        }
        Ok(())
    };
    tokio::select! {
        outcome = handling => outcome,
        () = stop => Ok(()),
    }
}

async fn on_change(
    notifier: &Notifier,
    recorder: &mpsc::UnboundedSender<Event>,
    seen: &ReceivedChange,
) -> Result<(), AppError> {
    let subject = notifier.subject(seen).await;
    if let Some(todo) = &subject {
        // The recorder lives as long as the process.
        let _ = recorder.send(changed(todo, seen.delta.change));
    }
    let outcome = notifier.post(seen, subject.as_ref()).await;
    notifier.record(seen, &outcome);
    notifier.crash_if_unreachable(&outcome)?;
    let name = seen.delta.todo.name();
    match &outcome.result {
        Ok(status) => tracing::debug!(%status, name, "notified"),
        Err(cause) => tracing::warn!(cause, name, "the notification is lost"),
    }
    Ok(())
}
