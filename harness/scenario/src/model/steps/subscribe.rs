//! The `subscribe` step: starts subscribers.

use kab_terms::counts::counted;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Action, Context, Support, VerbKind, in_namespaces, too_many};
use crate::condition::Condition;
use crate::diagnostic::problem::Problem;
use crate::model::defaults::{is_one, one};
use crate::model::traffic::Resource;
use crate::model::unit::Span;
use crate::parse::tree::Node;

/// Starts subscribers that receive changes of objects.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Subscribe {
    /// Number of subscribers: up to 100 informers, or up to 20,000 other clients for each of
    /// `cluster.workerPods`. With 0 other clients, kab leaves out the claims about `watch`.
    #[serde(default = "one")]
    #[schemars(range(min = 0, max = 1_000_000))]
    pub count: u32,
    /// Type of the subscribers.
    #[serde(default)]
    pub client: SubscribeClient,
    /// Number of informer replicas for each subscriber.
    #[serde(default = "one", skip_serializing_if = "is_one")]
    #[schemars(range(min = 1, max = 10))]
    pub replicas: u32,
    /// Kind of object to watch, with `client: raw`.
    #[serde(default, skip_serializing_if = "Resource::is_entity")]
    pub resource: Resource,
    /// Condition on an object, in CEL: the subscriber counts a change as received when it is true, such
    /// as `object.status.phase == "Ready"`. So the delivery latency is the time until your operator
    /// has reconciled the object. Only with your own CRD, and with `count: 1`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub when: Option<String>,
    /// Lets watchers stop reading, while their watches stay open; with `client: raw`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Stall")]
    pub stall: Option<Stall>,
    /// How watchers get all objects when they cannot resume; with `client: raw` [default: `stream`]. On an existing
    /// cluster, it is always `metadata`, unless you allow disruptive steps.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Relist")]
    pub relist: Option<Relist>,
    /// Label selector, in which `{i}` is the number of the watcher, from 0; with `client: raw`. kab then does not
    /// check whether they receive every change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub selector: Option<String>,
    /// Lets each watcher select one of this many shares of the objects, which a `seed` step with the same `shares` has
    /// labelled; with `client: raw`, and in place of a `selector`.
    #[serde(default = "one", skip_serializing_if = "is_one")]
    #[schemars(range(min = 1, max = 1_000_000))]
    pub shares: u32,
    /// First stops the watchers of earlier steps, so that a second fault meets fresh clients.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub replace: bool,
    /// Spreads the watchers over this many namespaces, `{namespace}-0` and so on; each watches one. Only with your own
    /// CRD [default: the system's namespace].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "u32", range(min = 1, max = 1_000))]
    pub namespaces: Option<u32>,
    /// Lets each watcher watch all namespaces, as an operator does. Only with your own CRD.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub all_namespaces: bool,
}

/// How a watcher gets all objects.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum Relist {
    /// A streamed list of whole objects, as client-go does since 1.35.
    #[default]
    Stream,
    /// A LIST of whole objects, as older versions of client-go do.
    List,
    /// A LIST of only the metadata.
    Metadata,
}

impl Relist {
    /// Returns the name used in scenario files.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Stream => "stream",
            Self::List => "list",
            Self::Metadata => "metadata",
        }
    }
}

/// A time in which watchers do not read.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Stall {
    /// Delay after all watchers are connected.
    #[serde(default, skip_serializing_if = "Span::is_zero")]
    pub after: Span,
    /// Duration [default: until the end of the scenario, and `wait` ignores these watchers].
    #[serde(default, rename = "for", skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Span")]
    pub time: Option<Span>,
}

/// Informers are limited, because each is a separate process.
pub const MAX_INFORMERS: u32 = 100;

const MAX_WATCHERS_PER_PROCESS: u64 = 20_000;

/// Type of the subscribers.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum SubscribeClient {
    /// Subscribers of the system under test, each with its own informer process that notifies it.
    #[default]
    Informer,
    /// Plain watches of the API server. In the conventional system, plain NATS subscribers, each
    /// with its own JetStream consumer.
    Raw,
    /// Watches of the kube-rs library (`kube::runtime::watcher`), as operators use them.
    Runtime,
    /// Like `runtime`, but with a Rust type for the objects: `spec.message` and `spec.when` must be
    /// texts.
    Typed,
}

impl Action for Subscribe {
    const SUPPORT: Support = Support::EVERYWHERE;

    fn summary(&self) -> String {
        let what = match self.client {
            SubscribeClient::Informer => "subscriber",
            SubscribeClient::Raw => "plain watcher",
            SubscribeClient::Runtime => "kube::runtime watcher",
            SubscribeClient::Typed => "typed kube::runtime watcher",
        };
        let replicas = match self.replicas {
            1 => String::new(),
            replicas => format!(", each with {replicas} informer replicas"),
        };
        let of = match self.resource {
            Resource::Entity => String::new(),
            other => format!(" of every {}", other.name()),
        };
        let stall = self.stall.map_or_else(String::new, |Stall { after, time }| {
            let after =
                if after.is_zero() { "at once".to_owned() } else { format!("after {after}") };
            let time = time.map_or_else(String::new, |time| format!(" for {time}"));
            format!(", which stop reading {after}{time}")
        });
        if let Some(when) = &self.when {
            return format!(
                "1 watcher that waits until {when}, for each object, until the scenario ends"
            );
        }
        let who = counted(self.count.into(), what);
        let relist =
            self.relist.map(|how| format!(" (relist: {})", how.name())).unwrap_or_default();
        let selector = match (&self.selector, self.shares) {
            (Some(selector), _) => format!(" of `{selector}`"),
            (None, 1) => String::new(),
            (None, shares) => format!(", each of one of {shares} shares of the objects"),
        };
        let replace = if self.replace { " instead of the earlier watchers" } else { "" };
        let spread = if self.all_namespaces {
            " of all namespaces".to_owned()
        } else {
            in_namespaces(self.namespaces)
        };
        format!(
            "{who}{of}{spread}{selector}{relist}{replace}{replicas}{stall}, until the scenario ends"
        )
    }

    fn disruption(&self) -> Option<String> {
        too_many(self.count.into(), "subscribers")
    }

    fn problems(step: &Node, context: &Context<'_>) -> Vec<Problem> {
        let mut problems = unsupported_by_client(step);
        problems.extend(too_many_informers(step));
        problems.extend(too_many_watchers(step, context));
        problems.extend(no_informers(step));
        problems.extend(unsupported_replicas(step));
        problems.extend(condition_problems(step, context));
        problems.extend(wrong_shares(step, context));
        problems
    }

    fn needs_api_server(step: &Node) -> Option<&Node> {
        if step.text_at("client") == Some("raw") {
            let resource = step.get("resource").filter(|kind| kind.text() != Some("entity"));
            let shares = step.get("shares").filter(|shares| shares.count() > Some(1));
            return resource.or(shares).or_else(|| {
                ["stall", "relist", "selector"].into_iter().find_map(|key| step.get(key))
            });
        }
        step.get("client").filter(|_| !starts_informers(step))
    }
}

/// Returns true if the step starts subscribers that get notifications, and false for watchers.
pub(crate) fn starts_informers(subscribe: &Node) -> bool {
    let client = subscribe.text_at("client");
    subscribe.get("when").is_some() || client.is_none_or(|client| client == "informer")
}

fn too_many_informers(subscribe: &Node) -> Option<Problem> {
    let count = subscribe.get("count")?;
    let max = u64::from(MAX_INFORMERS);
    let many = count.to_json().as_u64().is_some_and(|count| count > max);
    (many && starts_informers(subscribe)).then(|| {
        let message = format!("the maximum is {max} informers");
        let help = "each informer is a separate process; for more watchers, add `client: raw`";
        count.problem(message).help(help)
    })
}

fn too_many_watchers(subscribe: &Node, context: &Context<'_>) -> Option<Problem> {
    let pods = context.spec.at("/cluster/workerPods/count").and_then(|pods| pods.node.count());
    let (count, max) = (subscribe.get("count")?, MAX_WATCHERS_PER_PROCESS * pods.unwrap_or(1));
    (count.count()? > max && !starts_informers(subscribe)).then(|| {
        let help = "on your own cluster, `--workers` with `--worker-image` splits them across pods";
        count.problem(format!("`count` must be at most {max}")).help(help)
    })
}

fn no_informers(subscribe: &Node) -> Option<Problem> {
    let count = subscribe.get("count").filter(|count| count.to_json() == 0)?;
    starts_informers(subscribe).then(|| count.problem("`count` must be at least 1"))
}

/// Reports `replicas` on a client that is not an informer.
fn unsupported_replicas(subscribe: &Node) -> Option<Problem> {
    let replicas = subscribe.get("replicas")?;
    (!starts_informers(subscribe) && replicas.count().is_some_and(|n| n > 1)).then(|| {
        replicas
            .problem("only informers have replicas")
            .help("remove `replicas`, or increase `count`")
    })
}

/// Checks a subscriber with `when`.
fn condition_problems(subscribe: &Node, context: &Context<'_>) -> Vec<Problem> {
    let Some(when) = subscribe.get("when") else { return Vec::new() };
    let mut problems = Vec::new();
    if let Err(why) = Condition::compile(when.text().unwrap_or_default()) {
        let help = "write a condition such as object.status.phase == \"Ready\"";
        problems.push(when.problem(why).help(help));
    }
    if context.spec.get("entity").is_none() {
        let help = "add `entity` with your CRD, and `systems: [bare]`";
        problems.push(when.problem("only your own objects have conditions").help(help));
    }
    let others = [("count", "1"), ("client", "raw"), ("resource", "entity")];
    let other = others.iter().find_map(|(key, usual)| {
        subscribe.get(key).filter(|node| node.to_json().to_string().trim_matches('"') != *usual)
    });
    if let Some(other) = other.or_else(|| subscribe.get("stall")) {
        let message = "a subscriber with a condition does not support this";
        problems.push(other.problem(message).help("remove it, or use `count: 1`"));
    }
    problems
}

fn wrong_shares(subscribe: &Node, context: &Context<'_>) -> Option<Problem> {
    let shares = subscribe.get("shares").filter(|shares| shares.count() > Some(1))?;
    if subscribe.text_at("client") != Some("raw") || subscribe.get("selector").is_some() {
        let message = "only plain watches without a `selector` can have `shares`";
        return Some(shares.problem(message).help("add `client: raw`, and remove `selector`"));
    }
    let mut seeds = context.earlier.iter().filter(|step| step.is(&[VerbKind::Seed]));
    let is_labelled = seeds
        .any(|seed| seed.verb.and_then(|(_, seed)| seed.get("shares")?.count()) == shares.count());
    (!is_labelled).then(|| {
        shares
            .problem("these watchers would select no objects")
            .help("give an earlier `seed` step the same `shares`")
    })
}

/// Reports settings that the selected client does not support.
fn unsupported_by_client(subscribe: &Node) -> Vec<Problem> {
    let client = subscribe.text_at("client").unwrap_or("informer");
    let mut problems = Vec::new();
    if let Some(stall) = subscribe.get("stall").filter(|_| client != "raw") {
        problems.push(
            stall
                .problem("only plain watches (`client: raw`) can stop reading")
                .help("add `client: raw`"),
        );
    }
    let settings = ["relist", "selector"].into_iter().filter_map(|key| subscribe.get(key));
    problems.extend(settings.filter(|_| client != "raw").map(|setting| {
        setting.problem("only plain watches have this setting").help("add `client: raw`")
    }));
    let other = subscribe.get("resource").filter(|resource| resource.text() != Some("entity"));
    if let Some(resource) = other.filter(|_| ["informer", "typed"].contains(&client)) {
        problems.push(
            resource
                .problem("this client supports only Todos")
                .help("add `client: raw` or `client: runtime`"),
        );
    }
    problems
}
