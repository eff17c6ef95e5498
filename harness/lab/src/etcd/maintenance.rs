//! etcd maintenance: status, compaction, defragmentation, alarms, leadership and snapshots.
//!
//! It uses etcd's JSON gateway, so `etcdctl` is not needed.

use std::fs::File;
use std::io::{self, Write};
use std::path::Path;
use std::time::Duration;

use async_recursion::async_recursion as boxed;
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use serde::Deserialize;
use serde_json::{Value, json};

use super::Etcd;
use crate::local::{ClientError, LabError};

/// Defragmenting several gigabytes takes minutes.
const TIMEOUT: Duration = Duration::from_secs(600);

const COMPACTED: &str = "has been compacted";

/// The status that etcd reports.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct EtcdStatus {
    /// The size of the database file, in bytes.
    pub size: u64,
    /// The bytes of the file that are not free pages.
    pub in_use: u64,
    /// The latest revision.
    pub revision: u64,
    /// The number of active alarms. etcd rejects writes while there is one.
    pub alarms: u64,
}

/// Reads a protobuf JSON number: 64-bit values are strings, and zeros are omitted.
pub(super) fn number(of: &Value) -> u64 {
    of.as_str().and_then(|text| text.parse().ok()).or_else(|| of.as_u64()).unwrap_or(0)
}

#[derive(Deserialize)]
struct Version {
    etcdserver: String,
}

impl Etcd {
    /// Returns the version that the first member reports, such as `3.7.5`.
    #[boxed]
    pub async fn version(&self) -> Result<String, ClientError> {
        let version: Version = self.client()?.json("/version").await?;
        Ok(version.etcdserver)
    }

    /// Returns the status of the first member.
    #[boxed]
    pub async fn status(&self) -> Result<EtcdStatus, ClientError> {
        let status = self.call("/v3/maintenance/status", &json!({})).await?;
        Ok(EtcdStatus {
            size: number(&status["dbSize"]),
            in_use: number(&status["dbSizeInUse"]),
            revision: number(&status["header"]["revision"]),
            alarms: self.alarms().await?.len() as u64,
        })
    }

    async fn alarms(&self) -> Result<Vec<Value>, ClientError> {
        let found = self.call("/v3/maintenance/alarm", &json!({ "action": "GET" })).await?;
        Ok(found["alarms"].as_array().cloned().unwrap_or_default())
    }

    /// Discards all revisions before the latest, and waits for completion. Succeeds if already
    /// compacted.
    #[boxed]
    pub async fn compact(&self) -> Result<(), ClientError> {
        let revision = self.status().await?.revision.to_string();
        let compaction = json!({ "revision": revision, "physical": true });
        match self.call("/v3/kv/compaction", &compaction).await {
            Err(ClientError::Response { body, .. }) if body.contains(COMPACTED) => Ok(()),
            other => other.map(drop),
        }
    }

    /// Returns true if etcd rejects a read of `revision` as compacted.
    #[boxed]
    pub async fn is_compacted(&self, revision: u64) -> bool {
        let read = json!({ "key": BASE64_STANDARD.encode("/"), "revision": revision.to_string() });
        let response = self.call("/v3/kv/range", &read).await;
        matches!(response, Err(ClientError::Response { body, .. }) if body.contains(COMPACTED))
    }

    /// Rewrites the database file to release its free pages.
    #[boxed]
    pub async fn defragment(&self) -> Result<(), ClientError> {
        self.call("/v3/maintenance/defragment", &json!({})).await.map(drop)
    }

    /// Makes the first member the leader, and waits until it is.
    ///
    /// # Errors
    /// If no member accepts the request.
    #[boxed]
    pub async fn move_leader(&self) -> Result<(), ClientError> {
        let status = self.call("/v3/maintenance/status", &json!({})).await?;
        let target = json!({ "targetID": status["header"]["member_id"] });
        let mut result = Ok(());
        // Only the leader accepts the request, also if it is the target.
        for url in &self.urls {
            let client = self.client_of(url)?;
            let path = "/v3/maintenance/transfer-leadership";
            result = client.post(path, &target, TIMEOUT, |_| {}).await;
            if result.is_ok() {
                break;
            }
        }
        result
    }

    /// Clears all alarms.
    #[boxed]
    pub async fn disarm(&self) -> Result<(), ClientError> {
        for alarm in self.alarms().await? {
            let (member, kind) = (&alarm["memberID"], &alarm["alarm"]);
            let off = json!({ "action": "DEACTIVATE", "memberID": member, "alarm": kind });
            self.call("/v3/maintenance/alarm", &off).await?;
        }
        Ok(())
    }

    /// Saves a snapshot to the file `to`, and returns its size in bytes.
    #[boxed]
    pub async fn snapshot(&self, to: &Path) -> Result<u64, LabError> {
        let write_error =
            |source| LabError::Io { action: "writing the snapshot", path: to.to_owned(), source };
        let mut copy = SnapshotWriter {
            file: File::create(to).map_err(write_error)?,
            rest: Vec::new(),
            size: 0,
        };
        let mut written = Ok(());
        let client = self.client()?;
        let take = |chunk: &[u8]| {
            if written.is_ok() {
                written = copy.take(chunk);
            }
        };
        client.post("/v3/maintenance/snapshot", &json!({}), TIMEOUT, take).await?;
        written.and_then(|()| copy.end()).map_err(write_error)
    }

    async fn call(&self, path: &str, query: &Value) -> Result<Value, ClientError> {
        let client = self.client()?;
        let mut body = Vec::new();
        client.post(path, query, TIMEOUT, |chunk| body.extend_from_slice(chunk)).await?;
        Ok(serde_json::from_slice(&body).unwrap_or_default())
    }
}

/// Decodes a snapshot stream into a file. Each line is JSON with a base64 chunk.
struct SnapshotWriter {
    file: File,
    rest: Vec<u8>,
    size: u64,
}

#[derive(Deserialize)]
struct Line {
    result: Chunk,
}

#[derive(Deserialize)]
struct Chunk {
    #[serde(default)]
    blob: String,
}

impl SnapshotWriter {
    fn take(&mut self, chunk: &[u8]) -> io::Result<()> {
        self.rest.extend_from_slice(chunk);
        while let Some(end) = memchr::memchr(b'\n', &self.rest) {
            let line: Vec<u8> = self.rest.drain(..=end).collect();
            self.line(&line)?;
        }
        Ok(())
    }

    fn line(&mut self, line: &[u8]) -> io::Result<()> {
        let line: Line = serde_json::from_slice(line)?;
        let blob = BASE64_STANDARD.decode(line.result.blob).map_err(io::Error::other)?;
        self.size += blob.len() as u64;
        self.file.write_all(&blob)
    }

    fn end(&mut self) -> io::Result<u64> {
        let rest = std::mem::take(&mut self.rest);
        if !rest.trim_ascii().is_empty() {
            self.line(&rest)?;
        }
        if self.size == 0 {
            return Err(io::Error::other("etcd sent no snapshot"));
        }
        self.file.sync_all()?;
        Ok(self.size)
    }
}
