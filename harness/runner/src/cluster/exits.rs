//! Prints and records unexpected exits of child processes.
//!
//! The run continues and records the consequences. Unless the scenario tolerates the exit, no claim
//! is decided.

use kab_evidence::event::EventKind;
use kab_lab::process::{Death, Deaths};
use kab_lab::progress::Progress;

use crate::recorder::Recorder;

/// Reports every exit until the future is dropped.
pub async fn report(deaths: &mut Deaths, recorder: &Recorder, progress: &dyn Progress) {
    while let Some(death) = deaths.recv().await {
        report_one(death, recorder, progress);
    }
}

/// Reports the exits so far, without waiting.
pub fn report_pending(deaths: &mut Deaths, recorder: &Recorder, progress: &dyn Progress) {
    while let Ok(death) = deaths.try_recv() {
        report_one(death, recorder, progress);
    }
}

fn report_one(death: Death, recorder: &Recorder, progress: &dyn Progress) {
    let Death { name, pid, exit: how, log_tail } = death;
    let mut message = format!("{name} (pid {pid}) exited unexpectedly: {how}");
    if !log_tail.is_empty() {
        message.push_str("; the end of its log:");
        log_tail.iter().for_each(|line| message.push_str(&format!("\n           {line}")));
    }
    progress.alert(&message);
    recorder.event(EventKind::ChildDied { name, pid, how, log_tail });
}
