//! Reads and writes etcd keys directly, to load data sets that would take too long through the API
//! server.

use std::time::Duration;

use async_recursion::async_recursion as boxed;
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use bytes::Bytes;
use futures::stream::{self, StreamExt, TryStreamExt};
use http::{Method, StatusCode};
use prost::Message;
use serde_json::{Value, json};

use super::Etcd;
use super::grpc::Grpc;
use crate::local::ClientError;

const TRANSACTION: &str = "/etcdserverpb.KV/Txn";

const TIMEOUT: Duration = Duration::from_secs(60);

/// Per transaction. etcd allows 128.
const MAX_PUTS: usize = 100;

/// Value bytes per transaction. etcd allows 1.5 MiB.
const MAX_BYTES: usize = 512 << 10;

/// Concurrent transactions, so that sending overlaps with etcd's disk writes.
const MAX_CONCURRENT: usize = 4;

impl Etcd {
    /// Returns the raw value of an etcd key, if it exists.
    #[boxed]
    pub async fn stored_value(&self, key: &str) -> Result<Option<Vec<u8>>, ClientError> {
        let client = self.client()?;
        let query = json!({ "key": BASE64_STANDARD.encode(key) });
        let mut body = Vec::new();
        let on_chunk = |chunk: &[u8]| body.extend_from_slice(chunk);
        client.post("/v3/kv/range", &query, TIMEOUT, on_chunk).await?;
        let response: Value = serde_json::from_slice(&body).unwrap_or_default();
        let value = response["kvs"][0]["value"].as_str();
        Ok(value.and_then(|value| BASE64_STANDARD.decode(value).ok()))
    }

    /// Deletes all keys that start with `folder` and a slash.
    #[boxed]
    pub async fn delete_folder(&self, folder: &str) -> Result<(), ClientError> {
        // `0` follows the slash in ASCII.
        let [key, end] = ['/', '0'].map(|last| BASE64_STANDARD.encode(format!("{folder}{last}")));
        let range = json!({ "key": key, "range_end": end });
        self.client()?.post("/v3/kv/deleterange", &range, TIMEOUT, |_| {}).await?;
        Ok(())
    }

    /// Creates the given keys in batches. After an error, some may have been written.
    ///
    /// # Errors
    /// Fails if a key already exists or an etcd request fails.
    pub async fn store_values(
        &self,
        entries: impl Iterator<Item = (String, Vec<u8>)>,
    ) -> Result<(), ClientError> {
        let client = &Grpc::new(self.url(), &self.credentials)?;
        let put = |transaction: Transaction| async move {
            let outcome: TxnResponse = client.call(TRANSACTION, &transaction, TIMEOUT).await?;
            if outcome.succeeded { Ok(()) } else { Err(self.key_exists_error()) }
        };
        let transactions = stream::iter(Transactions { entries: entries.peekable() });
        transactions.map(put).buffer_unordered(MAX_CONCURRENT).try_collect().await
    }

    fn key_exists_error(&self) -> ClientError {
        ClientError::Response {
            method: Method::POST,
            url: format!("{}{TRANSACTION}", self.url()),
            status: StatusCode::CONFLICT,
            body: "one of the new keys already exists; nothing was overwritten".to_owned(),
        }
    }
}

/// etcd's `TxnRequest`, used to put keys only if none of them exists.
#[derive(Clone, PartialEq, Message)]
struct Transaction {
    #[prost(message, repeated, tag = "1")]
    conditions: Vec<Condition>,
    #[prost(message, repeated, tag = "2")]
    requests: Vec<Request>,
}

/// etcd's `Compare`. With the omitted fields at their defaults, it tests that the target equals 0.
#[derive(Clone, PartialEq, Message)]
struct Condition {
    #[prost(int32, tag = "2")]
    target: i32,
    #[prost(bytes = "bytes", tag = "3")]
    key: Bytes,
}

/// The compare target `CREATE`: a key's creation revision, which is 0 for a missing key.
const CREATED_AT: i32 = 1;

#[derive(Clone, PartialEq, Message)]
struct Request {
    #[prost(message, optional, tag = "2")]
    put: Option<Put>,
}

#[derive(Clone, PartialEq, Message)]
struct Put {
    #[prost(bytes = "bytes", tag = "1")]
    key: Bytes,
    #[prost(bytes = "bytes", tag = "2")]
    value: Bytes,
}

#[derive(Clone, PartialEq, Message)]
struct TxnResponse {
    #[prost(bool, tag = "2")]
    succeeded: bool,
}

/// Groups entries into transactions within etcd's limits.
struct Transactions<I: Iterator> {
    entries: std::iter::Peekable<I>,
}

impl<I: Iterator<Item = (String, Vec<u8>)>> Iterator for Transactions<I> {
    type Item = Transaction;

    fn next(&mut self) -> Option<Transaction> {
        let (mut conditions, mut requests, mut bytes) = (Vec::new(), Vec::new(), 0);
        while requests.len() < MAX_PUTS {
            let fits = |(_, value): &(String, Vec<u8>)| bytes + value.len() <= MAX_BYTES;
            let Some((key, value)) = self.entries.next_if(|next| requests.is_empty() || fits(next))
            else {
                break;
            };
            bytes += value.len();
            let (key, value) = (Bytes::from(key), Bytes::from(value));
            conditions.push(Condition { target: CREATED_AT, key: key.clone() });
            requests.push(Request { put: Some(Put { key, value }) });
        }
        (!requests.is_empty()).then_some(Transaction { conditions, requests })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn puts(sizes: &[usize]) -> Vec<usize> {
        let entries = sizes.iter().map(|size| ("k".to_owned(), vec![0; *size]));
        let transactions = Transactions { entries: entries.peekable() };
        transactions.map(|t| t.requests.len()).collect()
    }

    #[test]
    fn batches_stay_within_etcd_limits() {
        assert_eq!(puts(&[]), [0; 0]);
        assert_eq!(puts(&[1; 250]), [100, 100, 50]);
        assert_eq!(puts(&[300 << 10; 3]), [1, 1, 1]);
        // An oversized value is sent alone, for etcd to reject.
        assert_eq!(puts(&[1, 2 << 20, 1]), [1, 1, 1]);
    }
}
