//! Follows the changes of a history's objects like an informer: it resumes after its last revision,
//! and lists again if that has expired. Each connection is one operation.

use std::cell::Cell;

use http_body_util::BodyExt;
use kab_evidence::clock::Mono;
use kab_history::{Consistency, Event, EventKind, Request, Response};
use kube::Client;
use serde::Deserialize;
use tokio::sync::watch::Receiver;
use tokio::time::sleep;

use super::kubernetes::{Body, Objects};
use super::session::{RETRY_DELAY, Session};
use crate::api::build;
use crate::steps::StepError;

const GONE: u16 = 410;

pub struct Watcher<'a> {
    session: &'a Session,
    client: u32,
    revision: Cell<u64>,
}

/// What one connection has delivered.
#[derive(Default)]
struct Received {
    is_accepted: bool,
    has_expired: bool,
    bookmark: u64,
    events: Vec<Event>,
}

#[derive(Deserialize)]
struct Line {
    r#type: String,
    object: Body,
}

impl<'a> Watcher<'a> {
    /// Creates a watcher that starts after `revision`. `client` is its number in the history.
    pub const fn new(session: &'a Session, client: u32, revision: u64) -> Self {
        Self { session, client, revision: Cell::new(revision) }
    }

    /// The revision up to which it knows the objects.
    pub fn revision(&self) -> u64 {
        self.revision.get()
    }

    /// Watches until `stopped` becomes true.
    pub async fn follow(&self, mut stopped: Receiver<bool>) -> Result<(), StepError> {
        let Self { session, client, .. } = *self;
        let Some(objects) = session.objects() else { return Ok(()) };
        while !*stopped.borrow() {
            let watch = session.begin(client, None, Request::Watch { after: self.revision() });
            let mut received = Received::default();
            tokio::select! {
                _ = self.receive(session.client_of(&watch), objects, &mut received) => {}
                _ = stopped.changed() => {}
            }
            let Received { is_accepted, has_expired, bookmark, events } = received;
            session.end(
                watch,
                if is_accepted {
                    Response::Events { bookmark, events }
                } else {
                    Response::Rejected
                },
            );
            sleep(RETRY_DELAY).await;
            let list = Request::List(Consistency::Latest);
            if has_expired
                && let Some(Response::List { revision, .. }) =
                    session.read_with_retries(client, None, list).await?
            {
                self.revision.set(revision);
            }
        }
        Ok(())
    }

    /// Reads one connection until it ends, or delivers anything but a change or a bookmark.
    async fn receive(
        &self,
        client: &Client,
        objects: &Objects,
        received: &mut Received,
    ) -> Option<()> {
        let request = build(&objects.watch(self.revision()).accept_json()).ok()?;
        let response = client.send(request).await.ok()?;
        received.has_expired = response.status() == GONE;
        received.is_accepted = response.status().is_success();
        let (mut body, mut buffer) = (response.into_body(), Vec::new());
        loop {
            buffer.extend_from_slice(&body.frame().await?.ok()?.into_data().ok()?);
            while let Some(end) = memchr::memchr(b'\n', &buffer) {
                let line: Line = serde_json::from_slice(&buffer[..end]).ok()?;
                buffer.drain(..=end);
                self.revision.set(received.add(&line, objects)?);
            }
        }
    }
}

impl Received {
    /// Returns the revision of `line`, or `None` if it is an error.
    fn add(&mut self, line: &Line, objects: &Objects) -> Option<u64> {
        let kind = match line.r#type.as_str() {
            "ADDED" => EventKind::Added,
            "MODIFIED" => EventKind::Modified,
            "DELETED" => EventKind::Deleted,
            "BOOKMARK" => {
                self.bookmark = line.object.revision()?;
                return Some(self.bookmark);
            }
            _ => {
                self.has_expired = line.object.code == GONE;
                return None;
            }
        };
        let (key, version) = objects.version(&line.object)?;
        self.events.push(Event { at: Mono::now().nanos(), kind, key, version });
        Some(version.revision)
    }
}
