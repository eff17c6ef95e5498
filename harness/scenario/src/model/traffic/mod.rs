//! The format of the `load` step: a schedule ([`Arrivals`]) and the requests to send ([`Traffic`]).

mod arrivals;
mod content;
mod resource;
mod union;

use std::collections::BTreeMap;
use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::model::defaults::{is_one, is_zero, ten_seconds};
use crate::model::unit::{Rate, Span};

pub use arrivals::{
    Arrivals, Between, Burst, Closed, Counted, ExponentialTime, LognormalTime, Point, Pulse, Ramp,
    RateStep, Replay, Steady, Think, ThinkTime, Until,
};
pub use content::{
    HotKeys, Keys, LognormalSize, Payload, Pick, Size, SizeChoice, Sizes, UniformSize, ZipfKeys,
};

pub use kab_terms::{OpKind, Protocol};
pub use resource::{Encoding, Resource};
pub(crate) use union::one_key;

/// Sends requests; by default, creates through the gateway at a constant rate. Open loop: the
/// schedule does not depend on earlier responses.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(try_from = "LoadForm", into = "LoadForm")]
#[schemars(transform = rate_or_arrivals)]
pub struct Load {
    pub arrivals: Arrivals,
    pub traffic: Traffic,
}

/// How a load looks in the file: `rate` and `duration` stand for constant
/// arrivals.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct LoadForm {
    /// Requests per second.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Rate")]
    rate: Option<Rate>,
    /// Duration.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Span")]
    duration: Option<Span>,
    /// Schedule of the requests, instead of `rate` and `duration`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Arrivals")]
    arrivals: Option<Arrivals>,
    /// Kinds of requests and their weights.
    #[serde(default = "creates", skip_serializing_if = "only_creates")]
    #[schemars(extend("minProperties" = 1), transform = keyed_by_operation)]
    mix: BTreeMap<OpKind, u32>,
    /// Existing objects for `get`, `update`, `patch` and `delete`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Keys")]
    keys: Option<Keys>,
    /// Content of each written object.
    #[serde(default)]
    payload: Payload,
    /// Timeout after sending. The outcome of the request is then unknown (`indeterminate`).
    #[serde(default = "ten_seconds")]
    deadline: Span,
    /// Timeouts for single kinds of requests.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(transform = keyed_by_operation)]
    deadlines: BTreeMap<OpKind, Span>,
    /// How often to repeat a request after a conflict (409) or status 429, within its `deadline`.
    #[serde(default, skip_serializing_if = "is_zero")]
    #[schemars(range(max = 100))]
    retries: u32,
    /// Maximum number of requests in flight. Further scheduled requests are dropped (`missed`).
    #[serde(default = "five_hundred")]
    #[schemars(range(min = 1, max = 100_000))]
    max_in_flight: u32,
    /// Number of service accounts that send requests in turn. API Priority and Fairness treats each
    /// as a separate flow. With several API servers, the accounts take them in turn.
    #[serde(default = "one")]
    #[schemars(range(min = 1, max = 1_000))]
    identities: u16,
    /// Receiver of the requests.
    #[serde(default)]
    via: Via,
    /// Kind of object. Built-in kinds need `via: apiserver`, and cause no notifications.
    #[serde(default, skip_serializing_if = "Resource::is_entity")]
    resource: Resource,
    /// Requested format of responses. Other formats than JSON need `via: apiserver`.
    #[serde(default, skip_serializing_if = "Encoding::is_json")]
    encoding: Encoding,
    /// HTTP version.
    #[serde(default)]
    protocol: Protocol,
    /// Number of connections [default: as many as needed].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "u32", range(min = 1, max = 10_000))]
    connections: Option<u32>,
    /// How the load generator waits for the next request.
    #[serde(default)]
    wait: Waiting,
    /// Number of processes that share the load. Each sends every n-th request, and gets its share
    /// of `maxInFlight` and `connections`.
    #[serde(default = "crate::model::defaults::one", skip_serializing_if = "is_one")]
    #[schemars(range(min = 1, max = 64))]
    workers: u32,
    /// Spreads the requests over this many namespaces, `{namespace}-0` and so on. With `keys`, it must be the number of
    /// that seed step. Only with your own CRD [default: the system's namespace].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "u32", range(min = 1, max = 1_000))]
    namespaces: Option<u32>,
}

/// The settings of a load, apart from its schedule.
#[derive(Debug, Clone, PartialEq)]
pub struct Traffic {
    /// Kinds of operations and their weights.
    pub mix: BTreeMap<OpKind, u32>,
    /// The existing objects that requests select, if they need any.
    pub keys: Option<Keys>,
    /// Content of each written object.
    pub payload: Payload,
    /// Timeout of each request, from sending.
    pub deadline: Span,
    /// Timeouts for single kinds of requests.
    pub deadlines: BTreeMap<OpKind, Span>,
    pub retries: u32,
    pub max_in_flight: u32,
    /// Number of service accounts that send requests in turn.
    pub identities: u16,
    /// Receiver of the requests.
    pub via: Via,
    /// Kind of object to read and write.
    pub resource: Resource,
    /// Requested format of responses.
    pub encoding: Encoding,
    pub protocol: Protocol,
    /// `None` opens as many connections as needed.
    pub connections: Option<u32>,
    /// How the generator waits.
    pub wait: Waiting,
    /// How many processes share the load.
    pub workers: u32,
    /// `None` uses the system's own namespace.
    pub namespaces: Option<u32>,
}

impl Traffic {
    pub(crate) fn has_writes(&self) -> bool {
        self.mix.iter().any(|(kind, weight)| *weight > 0 && kind.is_write())
    }
}

/// The copies that single requests are for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum CopyChoice {
    /// A random copy for each request.
    Random,
    /// One request for each copy, instead of `repeat` requests.
    Each,
}

/// Receiver of the requests.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum Via {
    /// The system's gateway, like its users.
    #[default]
    Gateway,
    /// The API server, directly.
    Apiserver,
}

/// How the load generator waits for the next request.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum Waiting {
    /// Sleeps until the scheduled time; about 60 us late.
    #[default]
    Timer,
    /// Polls without sleeping; exact, but uses one CPU core.
    Spin,
    /// Sleeps first, then polls shortly before the scheduled time.
    Hybrid,
}

impl Load {
    /// Returns the number of operations. For a closed loop that ends by time, this is an estimate.
    pub fn operations(&self) -> u64 {
        match (self.arrivals.operations(), &self.arrivals) {
            (Some(operations), _) => operations,
            (None, Arrivals::Closed(closed)) => {
                let time = self.arrivals.duration().unwrap_or_default().as_secs_f64();
                // The cast saturates, so the plan still rejects an oversized step.
                #[allow(clippy::cast_possible_truncation, clippy::cast_sign_loss)]
                let operations = (time * closed.planned_rate().min(self.highest_rate())) as u64;
                operations
            }
            (None, _) => 0,
        }
    }

    /// Large objects limit the rate of a closed loop, however many clients it has.
    fn highest_rate(&self) -> f64 {
        const BYTES_PER_SECOND: f64 = 20e6;
        BYTES_PER_SECOND
            / (self.traffic.payload.total().mean() * self.share_with_payload()).max(1.0)
    }

    /// Estimates the duration of a closed loop that ends by count.
    pub(crate) fn estimated_duration(&self) -> Duration {
        let (Some(operations), Arrivals::Closed(closed)) =
            (self.arrivals.operations(), &self.arrivals)
        else {
            return Duration::ZERO;
        };
        #[allow(clippy::cast_precision_loss)] // an estimate
        let seconds = operations as f64 / closed.planned_rate().min(self.highest_rate());
        Duration::try_from_secs_f64(seconds).unwrap_or(Duration::MAX)
    }

    /// Returns the fraction of operations that carry an object.
    pub fn share_with_payload(&self) -> f64 {
        self.share(OpKind::has_payload)
    }

    /// Returns the share of the operations whose kind `matches`.
    pub(crate) fn share(&self, matches: impl Fn(OpKind) -> bool) -> f64 {
        let sum = |of: &dyn Fn(OpKind) -> bool| -> f64 {
            self.traffic.mix.iter().filter(|(op, _)| of(**op)).map(|(_, w)| f64::from(*w)).sum()
        };
        let all = sum(&|_| true);
        if all > 0.0 { sum(&matches) / all } else { 0.0 }
    }
}

impl Closed {
    /// Estimates operations per second, assuming 10 ms per request plus the think time.
    fn planned_rate(&self) -> f64 {
        f64::from(self.clients) / (self.think.as_ref().map_or(0.0, Think::mean) + 0.01)
    }
}

impl Think {
    /// Returns the mean in seconds.
    pub fn mean(&self) -> f64 {
        let seconds = |span: &Span| span.duration().as_secs_f64();
        match self {
            Self::Fixed(time) => seconds(time),
            Self::Drawn(ThinkTime::Exponential(time)) => seconds(&time.mean),
            Self::Drawn(ThinkTime::Lognormal(time)) => {
                seconds(&time.median) * (time.sigma * time.sigma / 2.0).exp()
            }
        }
    }
}

impl TryFrom<LoadForm> for Load {
    type Error = &'static str;

    fn try_from(form: LoadForm) -> Result<Self, Self::Error> {
        let arrivals = match (form.arrivals, form.rate, form.duration) {
            (Some(arrivals), None, None) => arrivals,
            (None, Some(rate), Some(duration)) => Arrivals::Constant(Steady { rate, duration }),
            _ => return Err("a load needs either `rate` and `duration`, or `arrivals`"),
        };
        let traffic = Traffic {
            mix: form.mix,
            keys: form.keys,
            payload: form.payload,
            deadline: form.deadline,
            deadlines: form.deadlines,
            retries: form.retries,
            max_in_flight: form.max_in_flight,
            identities: form.identities,
            via: form.via,
            resource: form.resource,
            encoding: form.encoding,
            protocol: form.protocol,
            connections: form.connections,
            wait: form.wait,
            workers: form.workers,
            namespaces: form.namespaces,
        };
        Ok(Self { arrivals, traffic })
    }
}

impl From<Load> for LoadForm {
    fn from(Load { arrivals, traffic }: Load) -> Self {
        let (rate, duration, arrivals) = match arrivals {
            Arrivals::Constant(Steady { rate, duration }) => (Some(rate), Some(duration), None),
            other => (None, None, Some(other)),
        };
        Self {
            rate,
            duration,
            arrivals,
            mix: traffic.mix,
            keys: traffic.keys,
            payload: traffic.payload,
            deadline: traffic.deadline,
            deadlines: traffic.deadlines,
            retries: traffic.retries,
            max_in_flight: traffic.max_in_flight,
            identities: traffic.identities,
            via: traffic.via,
            resource: traffic.resource,
            encoding: traffic.encoding,
            protocol: traffic.protocol,
            connections: traffic.connections,
            wait: traffic.wait,
            workers: traffic.workers,
            namespaces: traffic.namespaces,
        }
    }
}

/// Makes the schema require either `arrivals`, or `rate` and `duration`.
fn rate_or_arrivals(schema: &mut schemars::Schema) {
    schema.insert("if".to_owned(), json!({ "required": ["arrivals"] }));
    schema.insert("then".to_owned(), json!({ "properties": { "rate": false, "duration": false } }));
    schema.insert("else".to_owned(), json!({ "required": ["rate", "duration"] }));
}

/// Restricts the keys of a map to the operation names.
fn keyed_by_operation(schema: &mut schemars::Schema) {
    let each = OpKind::ALL.map(|operation| json!({ "const": operation.name() }));
    schema.insert("propertyNames".to_owned(), json!({ "oneOf": each }));
}

/// The default of `mix`: only creates.
pub(crate) fn creates() -> BTreeMap<OpKind, u32> {
    BTreeMap::from([(OpKind::Create, 1)])
}

fn only_creates(mix: &BTreeMap<OpKind, u32>) -> bool {
    *mix == creates()
}

/// The default of `maxInFlight`.
pub(crate) const fn five_hundred() -> u32 {
    500
}

/// The default of `identities`.
pub(crate) const fn one() -> u16 {
    1
}
