//! The `fault` step: stops or changes a process, a node or a subscriber.

use kab_terms::{AGGREGATED_APISERVER, AGGREGATED_ETCD};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::subscribe::starts_informers;
use super::{Action, Context, NonZeroRules, Support, VerbKind};
use crate::diagnostic::problem::Problem;
use crate::diagnostic::suggest::{nearest, quoted};
use crate::model::cluster::DiskLimit;
use crate::model::system::ProcessKind;
use crate::model::traffic::one_key;
use crate::model::unit::Span;
use crate::parse::tree::Node;

/// The application processes that a fault can target.
const KINDS: [ProcessKind; 6] = [
    ProcessKind::Gateway,
    ProcessKind::Webhook,
    ProcessKind::Informer,
    ProcessKind::Operator,
    ProcessKind::Relay,
    ProcessKind::Consumer,
];

/// The servers that a fault can target.
const SERVERS: [&str; 7] = [
    AGGREGATED_APISERVER,
    AGGREGATED_ETCD,
    "etcd",
    "kube-apiserver",
    "kube-controller-manager",
    "postgres",
    "nats-server",
];

/// Stops or changes a process, a node or a subscriber. Exits that follow from it do not make the
/// run invalid.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = one_key, transform = named_processes)]
pub enum Fault {
    /// Kill a process (SIGKILL), such as `webhook`, `informer-0` or `kab02-webhook`.
    Kill(String),
    /// Pause a process (SIGSTOP).
    Pause(String),
    /// Resume a paused process (SIGCONT).
    Resume(String),
    /// Restart a process with the same configuration and address, and wait until it is ready.
    Restart(String),
    /// Change how a subscriber handles notifications.
    Subscriber(SubscriberFault),
    /// Change the state of a node. kab reverts it at the end of the cell.
    Node(NodeFault),
}

impl Fault {
    /// Returns the key used in scenario files.
    pub const fn name(&self) -> &'static str {
        match self {
            Self::Kill(_) => "kill",
            Self::Pause(_) => "pause",
            Self::Resume(_) => "resume",
            Self::Restart(_) => "restart",
            Self::Subscriber(_) => "subscriber",
            Self::Node(_) => "node",
        }
    }

    /// Returns the target process, or `None` for node and subscriber faults.
    pub fn process(&self) -> Option<&str> {
        match self {
            Self::Kill(name) | Self::Pause(name) | Self::Resume(name) | Self::Restart(name) => {
                Some(name)
            }
            Self::Subscriber(_) | Self::Node(_) => None,
        }
    }
}

/// Adds the pattern for process names to the schema.
fn named_processes(schema: &mut schemars::Schema) {
    let Some(serde_json::Value::Object(fields)) = schema.get_mut("properties") else { return };
    for (name, field) in fields {
        if let Some(field) =
            field.as_object_mut().filter(|_| !["subscriber", "node"].contains(&name.as_str()))
        {
            field.insert("pattern".to_owned(), PROCESS_PATTERN.into());
        }
    }
}

const PROCESS_PATTERN: &str = "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$";

/// New state of a node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct NodeFault {
    /// Name of the node: `control-plane`, `worker`, `worker2`. With the provider `local`, a member
    /// of the control plane: `etcd-1`, `kube-apiserver`. Or a process, for the node on which it
    /// runs: `webhook`, `informer-0`. `store` is the node of etcd; for the conventional system it
    /// is PostgreSQL, which can only be `full` or `throttled`. Use the same name to revert the fault.
    #[schemars(regex(pattern = r"^[a-z][-a-z0-9]*$"))]
    pub name: String,
    /// New state.
    pub becomes: NodeState,
    /// Delay of each packet to the node, with `becomes: slow`.
    #[serde(default = "tenth", skip_serializing_if = "is_tenth")]
    pub by: Span,
    /// New speed of the disk, with `becomes: throttled`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "DiskLimit")]
    pub to: Option<DiskLimit>,
}

fn tenth() -> Span {
    std::time::Duration::from_millis(100).into()
}

fn is_tenth(by: &Span) -> bool {
    *by == tenth()
}

/// Alias for the node that stores the data.
pub const STORE: &str = "store";

/// State of a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum NodeState {
    /// Healthy: reverts all faults of the node.
    Healthy,
    /// All processes on the node are paused, as after a power failure: connections stay open, but
    /// nothing responds.
    Frozen,
    /// The node is disconnected from the network.
    Isolated,
    /// All packets to the node are delayed.
    Slow,
    /// The disk of its database is full. `healthy` frees the space, restarts exited processes, and
    /// waits until everything works. Needs `cluster.disk`.
    Full,
    /// The disk of its database has the speed in `to`. `healthy` returns to `cluster.diskLimit`, which this needs.
    Throttled,
    /// Its pods are evicted, and it accepts no new ones (`kubectl drain`).
    Drained,
}

impl NodeState {
    /// Returns the name used in scenario files.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Healthy => "healthy",
            Self::Frozen => "frozen",
            Self::Isolated => "isolated",
            Self::Slow => "slow",
            Self::Full => "full",
            Self::Throttled => "throttled",
            Self::Drained => "drained",
        }
    }
}

/// New behaviour of a subscriber.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SubscriberFault {
    /// Number of the subscriber, from 0, in the order of their start.
    #[serde(default)]
    pub index: u32,
    /// How it handles notifications.
    pub behaves: Behaviour,
    /// Status for rejected notifications.
    #[serde(default = "unavailable")]
    #[schemars(range(min = 400, max = 599))]
    pub status: u16,
    /// Duration [default: until the next fault of this subscriber]. The next steps start
    /// immediately.
    #[serde(default, rename = "for", skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Span")]
    pub time: Option<Span>,
}

const fn unavailable() -> u16 {
    503
}

/// How a subscriber handles notifications.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum Behaviour {
    /// Accepts them.
    Normal,
    /// Rejects them with an error status.
    Refuse,
    /// Reads them, but never responds.
    Silent,
    /// Accepts no connections.
    Down,
}

impl Behaviour {
    /// Returns the name used in scenario files.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Normal => "normal",
            Self::Refuse => "refuse",
            Self::Silent => "silent",
            Self::Down => "down",
        }
    }
}

impl Action for Fault {
    const SUPPORT: Support = Support::EVERYWHERE;
    const NONZERO: NonZeroRules = &[
        ("/subscriber/for", "remove the fault if it should end immediately"),
        ("/node/to/perSecond", "to stop all writes, pause the database"),
    ];

    fn summary(&self) -> String {
        let subscriber = match self {
            Self::Kill(name) => return format!("kill {name} (SIGKILL)"),
            Self::Pause(name) => return format!("pause {name} (SIGSTOP)"),
            Self::Resume(name) => return format!("resume {name} (SIGCONT)"),
            Self::Restart(name) => return format!("restart {name}, and wait until it is ready"),
            Self::Node(NodeFault { name, becomes, by, to }) => {
                let to = to.map(|limit| limit.to_string()).unwrap_or_default();
                return match becomes {
                    NodeState::Healthy => format!("make node {name} healthy again"),
                    NodeState::Frozen => format!("freeze node {name}"),
                    NodeState::Isolated => format!("disconnect node {name} from the network"),
                    NodeState::Slow => format!("delay all packets to node {name} by {by}"),
                    NodeState::Full => format!("fill the disk of {name}"),
                    NodeState::Throttled => format!("limit the disk of {name} to {to}"),
                    NodeState::Drained => format!("drain node {name}"),
                };
            }
            Self::Subscriber(subscriber) => subscriber,
        };
        let what = match subscriber.behaves {
            Behaviour::Normal => "accepts notifications".to_owned(),
            Behaviour::Refuse => format!("rejects notifications with {}", subscriber.status),
            Behaviour::Silent => "does not respond".to_owned(),
            Behaviour::Down => "is down".to_owned(),
        };
        let time = subscriber.time.map_or_else(String::new, |time| format!(", for {time}"));
        format!("subscriber {} {what} from now on{time}", subscriber.index)
    }

    fn problems(step: &Node, context: &Context<'_>) -> Vec<Problem> {
        missing_target(step, context).into_iter().collect()
    }
}

/// Counts the subscribers with informers that earlier steps start.
fn subscribers(context: &Context<'_>) -> u64 {
    let subscribes = context.earlier.iter().filter_map(|step| match step.verb {
        Some((VerbKind::Subscribe, subscribe)) if starts_informers(subscribe) => {
            subscribe.get("count")
        }
        _ => None,
    });
    subscribes.filter_map(Node::count).sum()
}

/// Reports a process or subscriber that does not exist.
fn missing_target(fault: &Node, context: &Context<'_>) -> Option<Problem> {
    let (started, instances) = (subscribers(context), context.instances);
    // Help text on how to start subscriber number `last`.
    let add = |last: u64| {
        let count = last.saturating_add(1);
        format!("add an earlier step: {{name: listen, subscribe: {{count: {count}}}}}")
    };
    if let Some(subscriber) = fault.get("subscriber") {
        let index = subscriber.get("index");
        let number = index.map_or(Some(0), Node::count)?;
        let place = index.unwrap_or(subscriber).head();
        return (number >= started).then(|| {
            let message = format!("subscriber {number} does not exist when this step starts");
            Problem::new(place, message).help(match started {
                0 => add(number),
                n => format!("earlier steps start {n}, numbered from 0"),
            })
        });
    }
    let (_, process) = fault.entries().first()?;
    let full = process.text()?;
    let place = process.place.first_line();
    // Additional members have a numeric suffix, as in `etcd-1`.
    let first = full.trim_end_matches(|c: char| c.is_ascii_digit()).trim_end_matches('-');
    if SERVERS.contains(&full) || SERVERS.contains(&first) {
        return None;
    }
    let (instance, name) = match full.split_once('-') {
        Some((instance, name)) if instance.starts_with("kab") => (Some(instance), name),
        _ => (None, full),
    };
    if let Some(instance) = instance {
        let number = instance.trim_start_matches("kab").parse::<u64>().ok();
        if !number.is_some_and(|n| (2..=instances).contains(&n)) {
            let help = match instances {
                1 => "there is one instance; its processes have names such as `webhook`".to_owned(),
                n => format!(
                    "there are {n} instances: processes of the first have no prefix, those of the \
                     others `kab02-`, ..."
                ),
            };
            let message = format!("there is no instance `{instance}`");
            return Some(Problem::new(place, message).help(help));
        }
    }
    let kind = KINDS.map(ProcessKind::name).into_iter().find(|kind| {
        name.strip_prefix(kind).is_some_and(|rest| rest.is_empty() || rest.starts_with('-'))
    });
    let Some(kind) = kind else {
        // Without a likely typo, the plan reports the name and lists the processes of the cell.
        let common = ["gateway", "webhook", "informer-0", "operator", "etcd", "kube-apiserver"];
        let help = format!("did you mean `{}`?", nearest(name, common)?);
        return Some(
            Problem::new(place, format!("no process is named {}", quoted(full))).help(help),
        );
    };
    if !["informer", "consumer"].contains(&kind) {
        return (name != kind).then(|| {
            Problem::new(place, format!("there is only one `{kind}`"))
                .help(format!("write `{kind}`"))
        });
    }
    let number = name.split('-').nth(1).and_then(|number| number.parse::<u64>().ok());
    let Some(number) = number else {
        return Some(
            Problem::new(place, format!("which {kind}?"))
                .help(format!("write `{kind}-0` for the first subscriber")),
        );
    };
    (number >= started).then(|| {
        Problem::new(place, format!("`{full}` does not exist when this step starts")).help(
            match started {
                0 => add(number),
                n => format!("earlier steps start {n}, numbered from 0"),
            },
        )
    })
}
