//! Fetches the operation logs of the workers. They stay in the pods for as long as possible, because their
//! transfer uses the API server under test.

use std::path::{Path, PathBuf};

use futures::future::join_all;
use kab_evidence::jsonl::{JsonlError, JsonlWriter};
use kab_evidence::oplog::OpRecord;

use super::{Session, SessionError, WorkerPods};
use crate::sync::locked;

pub(super) struct Unfetched {
    worker: u32,
    session: Session,
    to: PathBuf,
}

impl WorkerPods {
    /// Keeps the session of a finished load open, until [`Self::fetch_logs`] writes its log `to` a file.
    pub fn keep_log(&self, worker: u32, session: Session, to: PathBuf) {
        locked(&self.unfetched).push(Unfetched { worker, session, to });
    }

    /// Fetches the logs of all finished loads, and records the workers that fail to send theirs.
    pub async fn fetch_logs(&self) -> Result<(), JsonlError> {
        let unfetched = std::mem::take(&mut *locked(&self.unfetched));
        let fetches =
            unfetched.into_iter().map(|Unfetched { worker, mut session, to }| async move {
                if let Err(error) = session.fetch_log(&to).await? {
                    self.lose(worker, &error).await;
                }
                Ok(())
            });
        join_all(fetches).await.into_iter().collect()
    }
}

impl Session {
    /// Writes the log with the times of the run's clock. The outer error is kab's own.
    pub async fn fetch_log(&mut self, to: &Path) -> Result<Result<(), SessionError>, JsonlError> {
        let (file, offset) = (JsonlWriter::append_to(to)?, self.offset);
        let clock = |at| offset.on_own_clock(at);
        let append = |op: OpRecord| {
            let (intended, sent, done) =
                (clock(op.intended), op.sent.map(clock), op.done.map(clock));
            file.append(OpRecord { intended, sent, done, ..op });
        };
        let fetched = self.fetch(append).await;
        file.finish()?;
        Ok(fetched)
    }
}
