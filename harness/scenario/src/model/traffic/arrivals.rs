//! The format of `load.arrivals`: request schedules, with their durations and request counts.

use std::borrow::Cow;
use std::time::Duration;

use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::{Deserialize, Serialize};

use super::union::{one_key, text_or};
use crate::model::unit::{Level, Rate, Span};

/// Schedule of requests. All schedules except `closed` are open loop: fixed before the first
/// request.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = one_key)]
pub enum Arrivals {
    /// A constant rate, like `rate` and `duration`.
    Constant(Steady),
    /// Random times, like requests of many independent users: exponentially distributed gaps.
    Poisson(Steady),
    /// A rate that increases or decreases linearly.
    Ramp(Ramp),
    /// Several rates, one after the other.
    Steps(Vec<RateStep>),
    /// Repeated bursts of requests.
    Burst(Burst),
    /// A constant rate with regular pauses.
    Pulse(Pulse),
    /// Recorded rates.
    Replay(Replay),
    /// Closed loop: each client waits for its response and a pause, then sends the next request. A
    /// slow server receives fewer requests, so its worst response times are missing.
    Closed(Closed),
}

/// A rate and a duration.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Steady {
    /// Requests per second.
    pub rate: Rate,
    /// Duration.
    pub duration: Span,
}

/// A rate that changes linearly.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Ramp {
    /// Requests per second at the start.
    pub from: Level,
    /// Requests per second at the end.
    pub to: Level,
    /// Duration.
    pub duration: Span,
}

/// One of several rates.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct RateStep {
    /// Requests per second; 0/s is a pause.
    pub rate: Level,
    /// Duration.
    pub duration: Span,
}

/// Repeated bursts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Burst {
    /// Number of requests in each burst.
    #[schemars(range(min = 1, max = 1_000_000))]
    pub size: u32,
    /// Time between the starts of two bursts.
    pub every: Span,
    /// Duration.
    pub duration: Span,
}

/// A rate with regular pauses.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Pulse {
    /// Requests per second between the pauses.
    pub rate: Rate,
    /// Time between two pauses.
    pub on: Span,
    /// Duration of each pause.
    pub off: Span,
    /// Total duration.
    pub duration: Span,
}

/// A recorded series of rates.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Replay {
    /// The points; the first must be at 0s. Or the name of a CSV file with a column for the time.
    #[schemars(schema_with = "points_or_file")]
    pub series: Vec<Point>,
    /// Column of the file with the rate, if there are several.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub column: Option<String>,
    /// Unit of the rates in the file [default: 1s, for requests per second].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Span")]
    pub per: Option<Span>,
    /// Speed at which the file is replayed: with `60x`, an hour takes a minute. The rates stay as
    /// they are.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String", regex(pattern = r"^[0-9]+(\.[0-9]+)?x$"))]
    pub speed: Option<String>,
    /// Rate between two points.
    #[serde(default)]
    pub between: Between,
    /// Duration [default: until the last point]. After the last point, the rate stays constant.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Span")]
    pub duration: Option<Span>,
}

/// Allows a file name for editors. kab itself replaces it with the points before validation.
fn points_or_file(generator: &mut schemars::SchemaGenerator) -> schemars::Schema {
    let point = generator.subschema_for::<Point>();
    schemars::json_schema!({
        "type": ["array", "string"], "items": point, "minItems": 1, "maxItems": 10_000,
    })
}

/// A rate at a time.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Point {
    /// Time after the start.
    pub at: Span,
    /// Requests per second from this time on.
    pub rate: Level,
}

/// Rate between two points.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum Between {
    /// The rate stays constant until the next point.
    #[default]
    Hold,
    /// The rate changes linearly.
    Line,
}

/// Clients that wait for the response and a pause before the next request.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Closed {
    /// Number of clients; each has at most one request in flight.
    #[schemars(range(min = 1, max = 100_000))]
    pub clients: u32,
    /// Pause before each request [default: none].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Think")]
    pub think: Option<Think>,
    /// End of the load.
    pub until: Until,
}

/// The pause between two requests of a closed-loop client.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
pub enum Think {
    Fixed(Span),
    /// Drawn from a distribution for each request.
    Drawn(ThinkTime),
}

impl JsonSchema for Think {
    fn schema_name() -> Cow<'static, str> {
        "Think".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let wanted = "a time such as 100ms, {exponential: {mean: 100ms}} or \
                      {lognormal: {median: 100ms, sigma: 1}}";
        text_or::<Span, ThinkTime>(generator, wanted)
    }
}

/// A distribution of times to think.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum ThinkTime {
    /// Exponentially distributed.
    Exponential(ExponentialTime),
    /// Lognormally distributed, like pauses of people.
    Lognormal(LognormalTime),
}

/// Exponentially distributed times.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ExponentialTime {
    /// Mean value.
    pub mean: Span,
}

/// Lognormally distributed times.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct LognormalTime {
    /// Median.
    pub median: Span,
    /// Standard deviation of the logarithm. With 1, one of six values is more than 2.7 times the
    /// median.
    #[schemars(range(min = 0.0, max = 5.0))]
    pub sigma: f64,
}

/// The end of a closed loop.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
pub enum Until {
    /// No client starts a request after this time.
    Elapsed(Span),
    /// After a number of requests.
    Counted(Counted),
}

impl JsonSchema for Until {
    fn schema_name() -> Cow<'static, str> {
        "Until".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        text_or::<Span, Counted>(generator, "a time such as 20s, or {operations: 1000}")
    }
}

/// A number of something.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum Counted {
    /// Number of requests of all clients together.
    Operations(u64),
}

impl Arrivals {
    /// Returns the length of the schedule, or `None` for a closed loop that ends by count.
    pub fn duration(&self) -> Option<Duration> {
        let span = match self {
            Self::Constant(steady) | Self::Poisson(steady) => steady.duration,
            Self::Ramp(ramp) => ramp.duration,
            Self::Steps(steps) => {
                let add =
                    |all: Duration, step: &RateStep| all.saturating_add(step.duration.duration());
                return Some(steps.iter().fold(Duration::ZERO, add));
            }
            Self::Burst(burst) => burst.duration,
            Self::Pulse(pulse) => pulse.duration,
            Self::Replay(replay) => replay.end(),
            Self::Closed(closed) => match &closed.until {
                Until::Elapsed(span) => *span,
                Until::Counted(_) => return None,
            },
        };
        Some(span.duration())
    }

    /// Returns the number of scheduled operations; for `poisson`, the expected number. Returns
    /// `None` for a closed loop that ends by time.
    pub fn operations(&self) -> Option<u64> {
        let area = match self {
            Self::Constant(steady) | Self::Poisson(steady) => {
                steady.rate.per_second() * seconds(steady.duration)
            }
            Self::Ramp(ramp) => {
                (ramp.from.per_second() + ramp.to.per_second()) / 2.0 * seconds(ramp.duration)
            }
            Self::Steps(steps) => {
                steps.iter().map(|s| s.rate.per_second() * seconds(s.duration)).sum()
            }
            Self::Burst(burst) => {
                let (every, all) = (burst.every.duration(), burst.duration.duration());
                let bursts = all.as_nanos().div_ceil(every.as_nanos().max(1));
                let bursts = u64::try_from(bursts).unwrap_or(u64::MAX);
                return Some(bursts.saturating_mul(burst.size.into()));
            }
            Self::Pulse(pulse) => {
                let (on, all) = (seconds(pulse.on), seconds(pulse.duration));
                let period = on + seconds(pulse.off);
                let whole = (all / period).floor();
                pulse.rate.per_second() * (whole * on + (all - whole * period).min(on))
            }
            Self::Replay(replay) => replay.area(),
            Self::Closed(closed) => match &closed.until {
                Until::Elapsed(_) => return None,
                Until::Counted(Counted::Operations(count)) => return Some(*count),
            },
        };
        // The epsilon absorbs rounding errors: 0.1/s for 30 s is 3 requests. The cast saturates.
        #[allow(clippy::cast_possible_truncation, clippy::cast_sign_loss)]
        let count = (area - 1e-9).ceil() as u64;
        Some(count)
    }

    /// Returns the mean operations per second, if known in advance.
    pub fn mean_rate(&self) -> Option<f64> {
        if let Self::Constant(steady) | Self::Poisson(steady) = self {
            return Some(steady.rate.per_second());
        }
        let time = self.duration()?.as_secs_f64();
        #[allow(clippy::cast_precision_loss)] // counts are far below 2^53
        let operations = self.operations()? as f64;
        (time > 0.0).then(|| operations / time)
    }
}

impl Replay {
    /// Returns `duration`, or else the time of the last point.
    pub fn end(&self) -> Span {
        let last = self.series.last().map_or(Span::from(Duration::ZERO), |point| point.at);
        self.duration.unwrap_or(last)
    }

    fn area(&self) -> f64 {
        let segment = |pair: &[Point]| {
            let rate = match self.between {
                Between::Hold => pair[0].rate.per_second(),
                Between::Line => (pair[0].rate.per_second() + pair[1].rate.per_second()) / 2.0,
            };
            rate * (seconds(pair[1].at) - seconds(pair[0].at))
        };
        let before: f64 = self.series.windows(2).map(segment).sum();
        let last = self.series.last();
        let tail = |last: &Point| last.rate.per_second() * (seconds(self.end()) - seconds(last.at));
        before + last.map_or(0.0, tail)
    }
}

fn seconds(span: Span) -> f64 {
    span.duration().as_secs_f64()
}
