//! The names and types of all measurements. Claims are checked against them, so that a typo is
//! found before the run. `docs/measurements.md` explains each measurement.

mod arithmetic;
mod history;
mod kinds;
mod latency;
mod watch;

use std::collections::HashMap;
use std::sync::{Arc, LazyLock};

use cel::{Context, Env, Program, Value};

use Kind::{
    Bool, Bytes, Cores, Double, Duration, Each, Group, Int, Old, Open, Rate, Samples, Share, Text,
};
use kinds::KINDS;
use latency::{LATENCIES, LATENCIES_AND_OK, SAMPLED};

/// The type of a measurement, or of a group of measurements.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    /// A count.
    Int,
    /// A number of samples. Zero means "no data", so that it cannot satisfy a claim.
    Samples,
    /// A size; `int` in CEL.
    Bytes,
    Double,
    /// A fraction of 1, shown in percent; `double` in CEL.
    Share,
    /// Operations per second; `double` in CEL.
    Rate,
    /// CPU cores; `double` in CEL.
    Cores,
    Duration,
    Bool,
    Text,
    /// Measurements by name.
    Group(&'static [(&'static str, Kind)]),
    /// Measurements whose names depend on the run.
    Open,
    /// A map whose keys depend on the run, and whose values all have these measurements.
    Each(&'static [(&'static str, Kind)]),
    /// An old alias of the named sibling. Claims may use both names; JSON files keep the old one.
    Old(&'static str),
}

pub use arithmetic::{is_arithmetic, number};
pub use history::HISTORY;
pub use watch::{WATCH, WATCHERS};

/// Operations by outcome.
const OPS: Kind = Group(&[
    ("scheduled", Int),
    ("sent", Int),
    ("ok", Int),
    ("failed", Int),
    ("indeterminate", Int),
    ("dropped", Int),
    ("missed", Old("dropped")),
]);

/// Requests per second.
const RATE: Kind = Group(&[("intended", Rate), ("achieved", Rate)]);

/// Time spent in one stage of a request or a delivery.
const STAGE: Kind =
    Group(&[("p50", Duration), ("p99", Duration), ("mean", Duration), ("negative", Int)]);

/// Measurements of a `load` or `seed` step.
pub const STEP: Kind = Group(&[
    ("ops", OPS),
    ("rate", RATE),
    ("classes", Open),
    ("media", Group(&[("json", Int), ("cbor", Int), ("protobuf", Int), ("other", Int)])),
    ("response", LATENCIES_AND_OK),
    ("service", LATENCIES_AND_OK),
    ("lateness", LATENCIES),
    // Only for steps that send several kinds of operations.
    ("kinds", KINDS),
    (
        "delivery",
        Group(&[
            ("subscribers", Int),
            ("acknowledged", Int),
            ("expected", Int),
            ("delivered", Int),
            ("lost", Int),
            ("duplicated", Int),
            ("unacknowledged", Int),
            ("lag", SAMPLED),
        ]),
    ),
    // One entry for each `subscribe` step with a condition, if there are several.
    ("phases", Each(&[("expected", Int), ("lost", Int), ("lag", SAMPLED)])),
    // Events that watchers received for these writes, and their reconnects during the step.
    ("watched", watch::WATCHED),
    (
        "coverage",
        Group(&[
            ("gateway", Share),
            ("webhook", Share),
            ("informer", Share),
            ("delivery", Share),
            ("complete", Share),
        ]),
    ),
    (
        "apiserver",
        Group(&[
            ("count", Int),
            ("coverage", Share),
            ("outside", Int),
            ("entrance", STAGE),
            ("handler", STAGE),
            ("webhook", STAGE),
            ("storage", STAGE),
            ("etcd", STAGE),
            ("answer", STAGE),
            ("other", STAGE),
            ("whole", STAGE),
        ]),
    ),
    (
        "stored",
        Group(&[
            ("expected", Int),
            ("present", Int),
            ("missing", Int),
            ("indeterminatePresent", Int),
            ("failedPresent", Int),
        ]),
    ),
    // Delete notifications, matched by object id.
    ("deletes", Group(&[("expected", Int), ("announced", Int)])),
    // Admission reviews by the target instance's webhook, and by those of other instances.
    ("reviews", Group(&[("own", Int), ("foreign", Int)])),
    (
        "waterfall",
        Group(&[
            (
                "acknowledgement",
                Group(&[
                    ("count", Int),
                    ("queue", STAGE),
                    ("toGateway", STAGE),
                    ("gateway", STAGE),
                    ("store", STAGE),
                    ("webhookHop", STAGE),
                    ("rules", STAGE),
                    ("back", STAGE),
                    ("whole", STAGE),
                ]),
            ),
            (
                "delivery",
                Group(&[
                    ("count", Int),
                    ("queue", STAGE),
                    ("toGateway", STAGE),
                    ("toWebhook", STAGE),
                    ("webhook", STAGE),
                    ("storeAndWatch", STAGE),
                    ("notify", STAGE),
                    ("whole", STAGE),
                ]),
            ),
        ]),
    ),
    ("server", SERVER),
    ("cost", COST),
]);

/// Resources used during the step: CPU time of all processes, and bytes written by the servers.
/// `restCores` is the idle usage, measured in steps that wait for a fixed time.
pub(crate) const COST: Kind = Group(&[
    ("cpu", Duration),
    ("cpuPerOp", Duration),
    ("cores", Cores),
    ("restCores", Cores),
    ("written", Bytes),
    ("bytesPerOp", Bytes),
]);

/// Measurements of a `request` step: the result of the last request, and totals.
pub const SINGLE_REQUEST: Kind = Group(&[
    ("status", Int),
    ("class", Text),
    ("took", Duration),
    // Over all requests; from the scheduled time if the step has a rate.
    ("response", SAMPLED),
    ("bytes", Bytes),
    // The result of `select`: whether it exists, and its text, number or list length.
    ("found", Bool),
    ("value", Text),
    ("number", Double),
    ("count", Int),
    ("attempts", Int),
    ("answered", Int),
    (
        "outcomes",
        Group(&[
            ("applied", Int),
            ("conflict", Int),
            ("denied", Int),
            ("invalid", Int),
            ("tooLarge", Int),
            ("throttled", Int),
            ("unavailable", Int),
            ("indeterminate", Int),
        ]),
    ),
    ("server", SERVER),
    ("cost", COST),
]);

/// The bucket of a server's histogram in which a percentile lies.
const BUCKET: Kind = Group(&[("above", Duration), ("atMost", Duration)]);

/// Durations that a server observed.
const HISTOGRAM: Kind =
    Group(&[("count", Samples), ("mean", Duration), ("p50", BUCKET), ("p99", BUCKET)]);

/// Resources that a server's process used.
const PROCESS: Kind = Group(&[
    ("cpu", Duration),
    ("cpuPerOk", Duration),
    ("cores", Cores),
    ("residentPeak", Bytes),
    ("openFilesPeak", Int),
    ("written", Bytes),
    ("heapPeak", Bytes),
    ("goroutinesPeak", Int),
]);

/// Server metrics, for one step or for the whole cell.
pub(crate) const SERVER: Kind = Group(&[
    ("apiserver", PROCESS),
    ("etcd", PROCESS),
    (
        "apf",
        Group(&[
            ("dispatched", Int),
            ("rejected", Int),
            ("queuePeak", Int),
            ("seatsPeak", Int),
            ("wait", HISTOGRAM),
        ]),
    ),
    (
        "requests",
        Group(&[("total", Int), ("tooMany", Int), ("serverErrors", Int), ("writes", HISTOGRAM)]),
    ),
    ("webhook", Group(&[("duration", HISTOGRAM), ("rejected", Int), ("failedOpen", Int)])),
    // Objects that LIST requests scanned and returned.
    ("lists", Group(&[("read", Int), ("returned", Int)])),
    (
        "watch",
        Group(&[
            ("openPeak", Int),
            ("terminated", Int),
            ("eventsSent", Int),
            ("eventsReceived", Int),
            ("initializations", Int),
            ("capacityChanges", Int),
        ]),
    ),
    ("etcdRequests", HISTOGRAM),
    ("walFsync", HISTOGRAM),
    ("backendCommit", HISTOGRAM),
    (
        "db",
        Group(&[
            ("size", Bytes),
            ("growth", Bytes),
            ("inUse", Bytes),
            ("inUseGrowth", Bytes),
            ("quotaUsed", Share),
        ]),
    ),
    ("scrapes", Group(&[("apiserver", Int), ("etcd", Int), ("failed", Int), ("cpu", Duration)])),
]);

/// Measurements of one probe of a `search` step, which `hold` can use. They are all client-side:
/// data from other processes is joined only after the run.
pub const PROBE: Kind = Group(&[
    ("ops", OPS),
    ("rate", RATE),
    ("response", LATENCIES_AND_OK),
    ("service", LATENCIES_AND_OK),
    ("lateness", LATENCIES),
]);

/// Measurements of a `search` step.
pub const SEARCH: Kind = Group(&[
    (
        "capacity",
        Group(&[
            ("passed", Rate),
            ("failed", Rate),
            ("held", Old("passed")),
            ("broke", Old("failed")),
            ("probes", Int),
            ("contradictions", Int),
            ("generatorLimited", Bool),
            ("complete", Bool),
        ]),
    ),
    ("server", SERVER),
]);

/// `run`: properties of the whole run.
pub const RUN: Kind = Group(&[("valid", Bool)]);

/// `system`: components of the system under test, for guards such as `!system.webhook || ...`.
pub const SYSTEM: Kind = Group(&[("webhook", Bool)]);

/// `host`: other load on the machine during the steps.
pub const HOST: Kind = Group(&[
    ("backgroundCores", Cores),
    ("foreignCores", Old("backgroundCores")),
    ("steal", Share),
]);

/// `died`: unexpected exits, for each kind of process that ran.
pub const DIED: Kind = Group(&[
    ("gateway", Int),
    ("webhook", Int),
    ("informer", Int),
    ("operator", Int),
    ("relay", Int),
    ("consumer", Int),
    ("apiserver", Int),
]);

/// `notifications`: all notifications received. `nameless` ones have no object id.
pub const NOTIFICATIONS: Kind = Group(&[("received", Int), ("nameless", Int)]);

/// The top-level names in claims, apart from step names.
pub const ROOTS: [(&str, Kind); 7] = [
    ("run", RUN),
    ("system", SYSTEM),
    ("host", HOST),
    ("server", SERVER),
    ("watch", WATCH),
    ("died", DIED),
    ("notifications", NOTIFICATIONS),
];

impl Kind {
    /// Returns the type of the field `name`, resolving old names.
    pub fn get(self, name: &str) -> Option<Self> {
        match self {
            Group(fields) => match fields.iter().find(|(n, _)| *n == name)? {
                (_, Old(now)) => self.get(now),
                (_, kind) => Some(*kind),
            },
            Open => Some(Open),
            Each(fields) => Some(Group(fields)),
            _ => None,
        }
    }

    /// Returns true if the value is, or may be, a number in CEL.
    pub const fn is_number(self) -> bool {
        matches!(self, Int | Samples | Bytes | Double | Share | Rate | Cores | Open)
    }

    /// Returns the field names of a group, without old names.
    pub fn names(self) -> Vec<&'static str> {
        let is_old = |kind: &Self| matches!(kind, Old(_));
        match self {
            Group(fields) => {
                fields.iter().filter(|(_, kind)| !is_old(kind)).map(|(name, _)| *name).collect()
            }
            _ => Vec::new(),
        }
    }

    /// Returns a sample value for type-checking expressions.
    fn sample(self) -> Value {
        match self {
            Int | Samples | Bytes => Value::Int(1),
            Double | Share | Rate | Cores => Value::Float(1.0),
            Bool => Value::Bool(true),
            Text => Value::String(Arc::new("text".to_owned())),
            Duration => SECOND.clone(),
            Group(fields) => {
                let sample = |name: &str| self.get(name).map_or(Value::Null, Self::sample);
                let fields = fields.iter().map(|(name, _)| ((*name).to_owned(), sample(name)));
                fields.collect::<HashMap<_, _>>().into()
            }
            Open | Each(_) => HashMap::<String, Value>::new().into(),
            Old(_) => Value::Null,
        }
    }
}

static SECOND: LazyLock<Value> = LazyLock::new(|| {
    let program = Program::compile("duration('1s')").ok();
    program.and_then(|program| program.execute(&context()).ok()).unwrap_or(Value::Null)
});

/// A context with CEL's own functions and no variables. Declaring the functions takes
/// milliseconds, so that is done once.
pub fn context<'a, 'b>() -> Context<'a, 'b> {
    static FUNCTIONS: LazyLock<Arc<Env>> = LazyLock::new(|| Arc::new(Env::stdlib()));
    Context::with_env(Arc::clone(&FUNCTIONS))
}

/// Returns a CEL context with sample values for [`ROOTS`] and for the named `steps`.
pub fn sample<'a>(steps: impl IntoIterator<Item = (&'a str, Kind)>) -> Context<'static, 'static> {
    let mut context = context();
    for (name, kind) in steps.into_iter().chain(ROOTS) {
        context.add_variable_from_value(name.to_owned(), kind.sample());
    }
    context
}
