//! Decodes the response of `GET /api/todochanges` for the gateway's client.

use futures::Stream;
use http_body_util::{BodyDataStream, BodyExt};
use hyper::body::Incoming;

use super::errors::from_problem;
use super::{entity, unreadable};
use crate::gateway::messages::{ChangeView, StreamError};
use crate::store::lines::Lines;
use crate::store::{Change, StoreError};

/// Returns the changes in a body of JSON lines. The stream ends after the first error.
pub(super) fn changes(body: Incoming) -> impl Stream<Item = Result<Change, StoreError>> {
    let lines = Some(Lines::new(body.into_data_stream()));
    futures::stream::unfold(lines, |lines| async {
        let mut lines: Lines<BodyDataStream<Incoming>> = lines?;
        match lines.next().await? {
            Ok(line) => match decode(&line) {
                Ok(change) => Some((Ok(change), Some(lines))),
                Err(reason) => Some((Err(reason), None)),
            },
            Err(reason) => Some((Err(StoreError::Unavailable(reason)), None)),
        }
    })
}

fn decode(line: &[u8]) -> Result<Change, StoreError> {
    match serde_json::from_slice::<ChangeView<'_>>(line) {
        Ok(view) => {
            let mut entity = entity(view.entity);
            entity.op = view.op;
            Ok(Change { kind: view.kind, entity })
        }
        Err(e) => match serde_json::from_slice::<StreamError<'_>>(line) {
            Ok(StreamError { problem }) => {
                Err(from_problem(&problem, None).unwrap_or_else(|| unreadable(&e)))
            }
            Err(_) => Err(unreadable(&e)),
        },
    }
}
