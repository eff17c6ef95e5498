//! The step verbs. Each has a file here with its format, its checks, its cost and its measurements,
//! and a file of the same name in `kab-runner`, which runs it.
//!
//! A new verb is these two files, a line in [`verbs!`] below, and a line in the runner's `steps/mod.rs`.

pub(crate) mod access;
pub(crate) mod apply;
pub(crate) mod audit;
pub(crate) mod boundary;
pub(crate) mod check;
pub(crate) mod contend;
pub(crate) mod copy;
pub(crate) mod etcd;
pub(crate) mod fault;
pub(crate) mod load;
pub(crate) mod request;
pub(crate) mod scan_files;
pub(crate) mod search;
pub(crate) mod seed;
pub(crate) mod servers;
pub(crate) mod sql;
pub(crate) mod subscribe;
pub(crate) mod transfer;
pub(crate) mod wait;
pub(crate) mod webhook;

use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::cost::Cost;
pub(crate) use crate::cost::LONGEST_TRIVIAL;
use crate::inside;
use crate::measure::Kind;
use crate::problem::Problem;
use crate::renamed;
use crate::suggest::{quoted, suggestion};
use crate::system::System;
use crate::traffic::Load;
use crate::tree::{Data, Node};
use crate::unit::{Bytes, Span};
use crate::view::StepView;

use access::Access;
use apply::Apply;
use audit::AuditCount;
use boundary::Boundary;
use check::Check;
use contend::Contend;
use copy::Copies;
use etcd::Maintenance;
use fault::Fault;
use request::{SingleRequest, placeholders};
use scan_files::ScanFiles;
use search::Search;
use seed::Seed;
use servers::ServersTask;
use sql::Sql;
use subscribe::Subscribe;
use transfer::Transfer;
use wait::Wait;
use webhook::Webhook;

/// Everything that kab must know of a verb, besides how to run it.
pub(crate) trait Action {
    /// What claims can use under the name of the step.
    const MEASURED: Option<Kind> = Self::RESULTS;
    /// The same, if the step itself finds it out, and it is in the run record.
    const RESULTS: Option<Kind> = None;
    /// Fields that must not be 0, and what to do about it. `*` stands for each item or key.
    const NONZERO: Rules = &[];

    /// What the step does, for `--dry-run`.
    fn summary(&self) -> String;

    /// What it takes.
    fn cost(&self) -> Cost;

    /// Why it can disrupt a cluster that others use, apart from the amount of data.
    fn disruption(&self) -> Option<String> {
        None
    }

    /// What is wrong with `step`, as it is written in the file, and the schema cannot say.
    fn problems(_step: &Node, _context: &Context<'_>) -> Vec<Problem> {
        Vec::new()
    }

    /// The part of `step` that needs an API server.
    fn needs_api_server(_step: &Node) -> Option<&Node> {
        None
    }

    /// The part of `step` that needs the conventional system's database.
    fn needs_database(_step: &Node) -> Option<&Node> {
        None
    }
}

/// Fields and what to do if they are 0.
pub(crate) type Rules = &'static [(&'static str, &'static str)];

const NOT_SENT: &str = "the step would send nothing; write a duration, such as 20s";
const NO_ANSWER: &str = "every request would time out; write a duration such as 10s, or remove the \
                         field";

/// Expected time of a request.
const REQUEST: Duration = Duration::from_millis(20);

/// Objects, watchers or requests that need no consent on an existing cluster.
const MAX_SAFE_COUNT: u64 = 1_000;

/// Of a step that drives a cluster to its limits, or changes more than the application's objects.
fn disruptive() -> Option<String> {
    Some("it tests limits, or changes more than the application".to_owned())
}

fn too_many(count: u64, what: &str) -> Option<String> {
    (count > MAX_SAFE_COUNT).then(|| format!("more than {MAX_SAFE_COUNT} {what}"))
}

/// What surrounds a step in the file.
pub(crate) struct Context<'a> {
    /// The scenario's `spec`.
    pub spec: &'a Node,
    /// The steps before it.
    pub earlier: &'a [StepView<'a>],
    /// The steps after it.
    pub later: &'a [StepView<'a>],
    /// Instances of the system.
    pub instances: u64,
}

/// A verb without a step: its constants and checks.
pub(crate) struct Known {
    pub measured: Option<Kind>,
    pub results: Option<Kind>,
    pub nonzero: Rules,
    pub problems: fn(&Node, &Context<'_>) -> Vec<Problem>,
    pub needs_api_server: fn(&Node) -> Option<&Node>,
    pub needs_database: fn(&Node) -> Option<&Node>,
}

impl Known {
    const fn of<A: Action>() -> Self {
        Self {
            measured: A::MEASURED,
            results: A::RESULTS,
            nonzero: A::NONZERO,
            problems: A::problems,
            needs_api_server: A::needs_api_server,
            needs_database: A::needs_database,
        }
    }
}

/// A step: a name and exactly one action.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(try_from = "StepForm", into = "StepForm")]
#[schemars(transform = exactly_one_verb)]
pub struct Step {
    /// Name of the step. Claims use it to read the measurements.
    pub name: String,
    /// The systems that it is for; none named: all.
    pub systems: Vec<System>,
    /// The remedies that run it; none named: all cells.
    pub arms: Vec<String>,
    /// When it begins.
    pub start: Start,
    /// What is done.
    pub verb: Verb,
}

/// When a step begins.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Start {
    /// When everything before it has ended.
    Next,
    /// With the step before it, or so long after that one's group began. What
    /// runs side by side is a group, and the next step waits for all of it.
    Beside(Span),
}

/// The vocabulary: each verb once, with its type and its key in the file. Makes
/// [`Verb`] of it, and the form of a step in the file, where each verb is an
/// optional key, so that editors complete them and serde can refuse unknown ones.
macro_rules! verbs {
    ($($(#[$doc:meta])* $verb:ident($type:ty, $schema:literal) = $key:ident;)*) => {
        /// What a step can do. In the file, the verb is a key beside `name`.
        #[derive(Debug, Clone, PartialEq)]
        pub enum Verb {
            $($(#[$doc])* $verb($type),)*
        }

        impl Verb {
            /// Every verb, as written in the file.
            pub const NAMES: [&'static str; [$(stringify!($key)),*].len()] =
                [$(stringify!($key)),*];

            /// Its name in the file.
            pub const fn name(&self) -> &'static str {
                match self {
                    $(Self::$verb(_) => stringify!($key),)*
                }
            }
        }

        #[allow(non_snake_case)] // The keys as they are in the file.
        #[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
        #[serde(deny_unknown_fields)]
        struct StepForm {
            /// Name of the step. Claims use it to read the measurements.
            #[schemars(regex(pattern = r"^[a-z][a-zA-Z0-9]*$"))]
            name: String,
            /// Systems that run this step [default: all]. Others skip it.
            #[serde(default, skip_serializing_if = "Vec::is_empty")]
            systems: Vec<System>,
            /// Remedies that run this step; `problem` means without a remedy [default: all].
            #[serde(default, skip_serializing_if = "Vec::is_empty")]
            arms: Vec<String>,
            /// Starts in parallel with the previous step, not after it.
            #[serde(default, skip_serializing_if = "std::ops::Not::not")]
            parallel: bool,
            /// Delay after the start of the parallel steps.
            #[serde(default, skip_serializing_if = "Option::is_none")]
            #[schemars(with = "Span")]
            after: Option<Span>,
            $(
                $(#[$doc])*
                #[serde(default, skip_serializing_if = "Option::is_none")]
                #[schemars(with = $schema)]
                $key: Option<$type>,
            )*
        }

        impl Verb {
            /// What the step does, for `--dry-run`.
            pub(crate) fn summary(&self) -> String {
                match self {
                    $(Self::$verb(action) => action.summary(),)*
                }
            }

            /// What the step takes.
            pub(crate) fn cost(&self) -> Cost {
                match self {
                    $(Self::$verb(action) => action.cost(),)*
                }
            }

            /// Why the step can disrupt a cluster that others use.
            pub(crate) fn disruption(&self) -> Option<String> {
                match self {
                    $(Self::$verb(action) => action.disruption(),)*
                }
            }
        }

        /// What is known of the verb `name`.
        pub(crate) fn known(name: &str) -> Option<Known> {
            match renamed::current(name) {
                $(stringify!($key) => Some(Known::of::<$type>()),)*
                _ => None,
            }
        }

        impl StepForm {
            /// The verbs that it has.
            fn verbs(&mut self) -> impl Iterator<Item = Verb> {
                [$(self.$key.take().map(Verb::$verb)),*].into_iter().flatten()
            }

            fn put(&mut self, verb: Verb) {
                match verb {
                    $(Verb::$verb(verb) => self.$key = Some(verb),)*
                }
            }
        }
    };
}

verbs! {
    /// Create objects before the measurement.
    Seed(Seed, "Seed") = seed;
    /// Receive changes until the end of the scenario.
    Subscribe(Subscribe, "Subscribe") = subscribe;
    /// Send requests on a schedule.
    Load(Load, "Load") = load;
    /// Find the highest rate that meets an objective.
    Search(Search, "Search") = search;
    /// Wait for deliveries, or for a fixed time.
    Wait(Wait, "Wait") = wait;
    /// Check that acknowledged writes are stored.
    Check(Check, "Check") = check;
    /// Send single requests.
    Request(SingleRequest, "SingleRequest") = request;
    /// Stop or restart processes, nodes or subscribers.
    Fault(Fault, "Fault") = fault;
    /// Create, change or delete objects.
    Apply(Apply, "Apply") = apply;
    /// Write many copies of an object directly into etcd.
    Copy(Copies, "Copies") = copy;
    /// Find the exact size at which requests are rejected.
    Boundary(Boundary, "Boundary") = boundary;
    /// Run maintenance of etcd.
    Etcd(Maintenance, "Maintenance") = etcd;
    /// Update the same objects concurrently.
    Contend(Contend, "Contend") = contend;
    /// Kill clients during a change of two objects.
    Transfer(Transfer, "Transfer") = transfer;
    /// Find unintended permissions by trying all requests.
    Access(Access, "Access") = access;
    /// Search the servers' files for a text.
    ScanFiles(ScanFiles, "ScanFiles") = scanFiles;
    /// Count the requests of your operator.
    Audit(AuditCount, "AuditCount") = audit;
    /// Query the conventional system's database.
    Sql(Sql, "Sql") = sql;
    /// Start a webhook that works or fails.
    Webhook(Webhook, "Webhook") = webhook;
    /// Back up, restore or reconfigure PostgreSQL and NATS.
    Servers(ServersTask, "ServersTask") = servers;
}

impl TryFrom<StepForm> for Step {
    type Error = String;

    fn try_from(mut form: StepForm) -> Result<Self, Self::Error> {
        let start = match form.parallel {
            true => Start::Beside(form.after.unwrap_or_default()),
            false => Start::Next,
        };
        let mut verbs = form.verbs();
        let (first, second) = (verbs.next(), verbs.next());
        drop(verbs);
        let StepForm { name, systems, arms, .. } = form;
        match (first, second) {
            (Some(verb), None) => Ok(Self { name, systems, arms, start, verb }),
            _ => Err(format!("step {name:?} needs exactly one of {}", Verb::NAMES.join(", "))),
        }
    }
}

impl From<Step> for StepForm {
    fn from(Step { name, systems, arms, start, verb }: Step) -> Self {
        let mut form = Self { name, systems, arms, ..Self::default() };
        if let Start::Beside(after) = start {
            form.parallel = true;
            form.after = Some(after).filter(|after| !after.duration().is_zero());
        }
        form.put(verb);
        form
    }
}

impl Step {
    /// Whether it is done where `system` is on trial.
    pub fn is_for(&self, system: System) -> bool {
        self.systems.is_empty() || self.systems.contains(&system)
    }

    /// `steps` in groups: those of each run side by side, one group after the
    /// other.
    pub fn groups(steps: &[Self]) -> impl Iterator<Item = &[Self]> {
        steps.chunk_by(|_, next| matches!(next.start, Start::Beside(_)))
    }
}

/// Keys of a step that are no verb.
pub const PLAIN: [&str; 5] = ["name", "systems", "arms", "parallel", "after"];

/// Says in the JSON schema what [`StepForm`]'s optional keys cannot.
fn exactly_one_verb(schema: &mut schemars::Schema) {
    let each = Verb::NAMES.map(|verb| serde_json::json!({ "required": [verb] }));
    schema.insert("oneOf".to_owned(), each.to_vec().into());
}

impl Context<'_> {
    /// Placeholders in `path` without a meaning.
    fn unknown_placeholders(&self, path: Option<&Node>) -> Vec<Problem> {
        let Self { earlier, instances, .. } = *self;
        let Some(path) = path else { return Vec::new() };
        let requests: Vec<_> = earlier
            .iter()
            .filter(|step| step.is(&["request"]))
            .filter_map(|step| step.name)
            .collect();
        let known = |name: &str| match name.strip_prefix("namespace") {
            None if ["i", "turn", "filler"].contains(&name) => true,
            Some("" | "1") => true,
            Some(number) => number.parse::<u64>().is_ok_and(|n| (1..=instances).contains(&n)),
            None => requests.contains(&name),
        };
        let text = path.text().unwrap_or_default();
        let unknown = placeholders(text).into_iter().filter(|(name, _)| !known(name));
        unknown
            .map(|(name, range)| {
                let place = inside::place(path, range);
                if name.starts_with("namespace") {
                    return Problem::new(place, format!("`{{{name}}}` has no instance"))
                        .help("raise `instances`");
                }
                let names = requests.iter().copied().chain(["namespace"]);
                Problem::new(place, format!("no earlier `request` is named {}", quoted(name)))
                    .maybe_help(suggestion(name, names))
            })
            .collect()
    }
}

impl Cost {
    /// What `steps` take: one group after the other, each as long as the longest
    /// of those side by side.
    pub fn of(steps: &[Step]) -> Self {
        let group = |group: &[Step]| {
            let beside = |all: Self, step: &Step| {
                let one = Self::of_step(step);
                let later = match step.start {
                    Start::Next => Duration::ZERO,
                    Start::Beside(after) => after.duration(),
                };
                Self {
                    expected: all.expected.max(one.expected.saturating_add(later)),
                    worst: all.worst.max(one.worst.saturating_add(later)),
                    ..all + one
                }
            };
            group.iter().fold(Self::default(), beside)
        };
        Step::groups(steps).map(group).sum()
    }

    /// What one step takes.
    pub fn of_step(step: &Step) -> Self {
        step.verb.cost()
    }
}

/// What is measured of a step with the verb `verb`; none if nothing is.
pub fn measured(verb: &str) -> Option<Kind> {
    known(verb)?.measured
}

/// The same, if the step itself finds it out.
pub fn results(verb: &str) -> Option<Kind> {
    known(verb)?.results
}

/// What is wrong with `node` if it is 0: a duration, a size or a count.
pub(crate) fn zero(node: &Node) -> Option<&'static str> {
    match &node.data {
        Data::String(text) => {
            let no_time = text.parse::<Span>().is_ok_and(|span| span.duration().is_zero());
            let no_size = text.parse::<Bytes>().is_ok_and(|size| size.get() == 0);
            match (no_time, no_size) {
                (true, _) => Some("must be longer than 0 s"),
                (_, true) => Some("must be larger than 0 bytes"),
                _ => None,
            }
        }
        Data::Number(number) => (number.as_u64() == Some(0)).then_some("must be more than 0"),
        _ => None,
    }
}
