//! kab's end of a session with one worker.

use kab_evidence::clock::Mono;
use kab_load::workers::{ProtocolError, read};
use serde::de::DeserializeOwned;

use super::clock::Offset;
use super::protocol::{Request, Response};
use crate::link::Link;

/// The fastest of these round trips decides the error of an offset.
const CLOCK_READINGS: u32 = 16;

#[derive(Debug, thiserror::Error)]
pub enum SessionError {
    #[error("its connection through the API server ended")]
    Ended,
    #[error("cannot forward its port: {0}")]
    Forward(Box<kube::Error>),
    #[error(
        "its image uses version {0} of the worker protocol, which this kab does not; give `--worker-image` an image of this version"
    )]
    Version(u32),
    #[error(transparent)]
    Protocol(#[from] ProtocolError),
    #[error("{0}")]
    Failed(String),
    #[error("it sent an unexpected response; give `--worker-image` an image of this build of kab")]
    Unexpected,
    #[error("cannot read its evidence: {0}")]
    Evidence(#[from] serde_json::Error),
}

pub struct Session {
    pub link: Link,
    /// The URL of the API server, for this worker.
    pub server: String,
    /// The offset of the worker's clock when the session began. It converts all times of the session,
    /// so that durations within one worker stay exact.
    pub offset: Offset,
    /// Includes the requests of calls that were cancelled.
    unanswered: u32,
}

impl Session {
    /// Checks the worker's protocol, and measures its clock.
    pub async fn open(mut link: Link) -> Result<Self, SessionError> {
        let server = match read(&link.next().await.ok_or(SessionError::Ended)?) {
            Ok(Response::Hello { server }) => server,
            Ok(_) => return Err(SessionError::Unexpected),
            Err(ProtocolError::Version { found }) => return Err(SessionError::Version(found)),
            Err(error) => return Err(error.into()),
        };
        let mut session = Self { link, server, offset: Offset::default(), unanswered: 0 };
        session.offset = session.measure_clock().await?;
        Ok(session)
    }

    pub async fn measure_clock(&mut self) -> Result<Offset, SessionError> {
        let mut offset = self.read_clock().await?;
        for _ in 1..CLOCK_READINGS {
            offset = offset.intersect(self.read_clock().await?);
        }
        Ok(offset)
    }

    async fn read_clock(&mut self) -> Result<Offset, SessionError> {
        let sent = Mono::now();
        match self.call(&Request::ReadClock).await? {
            Response::Clock { at } => Ok(Offset::of_round_trip(sent, at, Mono::now())),
            _ => Err(SessionError::Unexpected),
        }
    }

    /// Sends a request whose response is a number.
    pub async fn count(&mut self, request: &Request) -> Result<u64, SessionError> {
        match self.call(request).await? {
            Response::Count { count } => Ok(count),
            _ => Err(SessionError::Unexpected),
        }
    }

    /// Passes each line of the worker's evidence to `each`.
    pub async fn fetch<T: DeserializeOwned>(
        &mut self,
        mut each: impl FnMut(T),
    ) -> Result<(), SessionError> {
        loop {
            let Response::Lines { text } = self.call(&Request::Fetch).await? else {
                return Err(SessionError::Unexpected);
            };
            if text.is_empty() {
                return Ok(());
            }
            for line in text.lines() {
                each(serde_json::from_str(line)?);
            }
        }
    }

    async fn call(&mut self, request: &Request) -> Result<Response, SessionError> {
        self.link.send(request);
        self.unanswered += 1;
        loop {
            let line = self.link.next().await.ok_or(SessionError::Ended)?;
            self.unanswered -= 1;
            match read(&line)? {
                Response::Failed { reason } => return Err(SessionError::Failed(reason)),
                response if self.unanswered == 0 => return Ok(response),
                _ => {}
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::AsyncWriteExt;

    use super::*;

    #[tokio::test]
    async fn a_worker_is_accepted_only_if_it_has_the_same_protocol() {
        let open = async |protocol: u32| {
            let (own, mut other) = tokio::io::duplex(1 << 16);
            let hello =
                format!("{{\"protocol\":{protocol},\"message\":\"hello\",\"server\":\"\"}}\n");
            other.write_all(hello.as_bytes()).await.unwrap();
            let mut worker = Link::over(other);
            tokio::spawn(async move {
                while worker.next().await.is_some() {
                    worker.send(&Response::Clock { at: Mono::now() });
                }
            });
            Session::open(Link::over(own)).await.map(drop).map_err(|error| error.to_string())
        };
        assert_eq!(open(kab_load::workers::PROTOCOL).await, Ok(()));
        assert!(open(99).await.unwrap_err().contains("uses version 99 of the worker protocol"));
    }
}
