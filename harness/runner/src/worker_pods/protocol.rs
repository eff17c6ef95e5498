//! What kab and a worker pod exchange in one session, around the load protocol of
//! [`kab_load::workers`]. Each session has its own connection, and runs one load or one group of watchers.
//! Each line has the version of that protocol, which covers these messages, too.

use std::time::Duration;

use kab_evidence::clock::Mono;
use kab_evidence::id::OpId;
use kab_scenario::model::SubscribeClient;
use kab_watch::WatchSpec;
use serde::{Deserialize, Serialize};

/// A worker listens on this port of its pod's loopback interface, which only a port-forward reaches.
pub const PORT: u16 = 7411;

/// From kab to a worker. `J` describes a load.
#[derive(Debug, Serialize, Deserialize)]
#[serde(tag = "message", rename_all = "camelCase", rename_all_fields = "camelCase")]
pub enum Request<J = ()> {
    ReadClock,
    /// The first message of the load protocol, which continues until the worker has reported.
    Assign {
        worker: u32,
        of: u32,
        job: J,
    },
    /// A stop of the load that crossed the worker's report. It gets no response.
    Stop,
    /// Starts watchers, and returns how many opened their stream within `timeout`.
    Watch {
        spec: Box<WatchSpec>,
        client: SubscribeClient,
        kubeconfig: String,
        timeout: Duration,
    },
    /// Adds to the writes that the watchers should receive, and returns how many events are still missing
    /// after at most `timeout`.
    Await {
        writes: Vec<OpId>,
        timeout: Duration,
    },
    StopWatchers,
    /// Returns the next lines of the evidence, and none at its end.
    Fetch,
}

/// From a worker to kab.
#[derive(Debug, Serialize, Deserialize)]
#[serde(tag = "message", rename_all = "camelCase", rename_all_fields = "camelCase")]
pub enum Response {
    /// The first message. `server` is the URL of the API server inside the cluster.
    Hello {
        server: String,
    },
    Clock {
        at: Mono,
    },
    Count {
        count: u64,
    },
    Lines {
        text: String,
    },
    Failed {
        reason: String,
    },
}
