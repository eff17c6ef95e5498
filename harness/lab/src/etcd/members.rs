//! What single etcd members report about their cluster, also during a partition.

use std::time::Duration;

use async_recursion::async_recursion as boxed;
use serde_json::{Value, json};

use super::Etcd;
use super::maintenance::number;
use crate::local::numbered;

const TIMEOUT: Duration = Duration::from_secs(10);

/// The id of a member, and that of the leader that it follows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Leadership {
    pub member: u64,
    pub leader: Option<u64>,
}

impl Etcd {
    /// Returns the process names of the members.
    pub fn members(&self) -> Vec<String> {
        (0..self.urls.len()).map(|index| numbered("etcd", index)).collect()
    }

    /// Returns `None` if the member does not respond.
    #[boxed]
    pub async fn leadership(&self, member: &str) -> Option<Leadership> {
        let index = self.members().iter().position(|name| name == member)?;
        let client = self.client_of(&self.urls[index]).ok()?;
        let mut body = Vec::new();
        client
            .post("/v3/maintenance/status", &json!({}), TIMEOUT, |chunk| {
                body.extend_from_slice(chunk);
            })
            .await
            .ok()?;
        let status: Value = serde_json::from_slice(&body).ok()?;
        let leader = Some(number(&status["leader"])).filter(|id| *id != 0);
        Some(Leadership { member: number(&status["header"]["member_id"]), leader })
    }
}
