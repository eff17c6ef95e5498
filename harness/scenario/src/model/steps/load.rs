//! The `load` step: sends requests on a schedule. This file has its summary, cost and checks; its
//! format is in [`crate::model::traffic`].

use std::time::Duration;

use super::{
    Action, Context, HELP_ZERO_DURATION, HELP_ZERO_TIMEOUT, NonZeroRules, Support, VerbKind,
};
use crate::diagnostic::problem::Problem;
use crate::diagnostic::source::Place;
use crate::diagnostic::suggest::{quoted, suggestion};
use crate::model::cost::Cost;
use crate::model::step_view::StepView;
use crate::model::traffic::{Arrivals, Load, OpKind, Traffic, Until, Via, five_hundred};
use crate::model::unit::{Bytes, Level, Span};
use crate::parse::tree::Node;

const HELP_ZERO_PERIOD: &str = "the pattern would repeat without end";
const HELP_ZERO_THINK: &str = "omit `think` to send without delay";
/// The advice in the error for a payload size of 0.
pub(super) const HELP_ZERO_SIZE: &str = "write a size such as 1kB";

/// The highest rate per second that needs no `--allow-disruptive` on an existing cluster.
pub(crate) const MAX_SAFE_RATE: f64 = 100.0;

impl Action for Load {
    const SUPPORT: Support = Support::EVERYWHERE;
    const NONZERO: NonZeroRules = &[
        ("/duration", HELP_ZERO_DURATION),
        ("/arrivals/constant/duration", HELP_ZERO_DURATION),
        ("/arrivals/poisson/duration", HELP_ZERO_DURATION),
        ("/arrivals/ramp/duration", HELP_ZERO_DURATION),
        ("/arrivals/steps/*/duration", "remove the field for no delay"),
        ("/arrivals/burst/every", HELP_ZERO_PERIOD),
        ("/arrivals/burst/duration", HELP_ZERO_DURATION),
        ("/arrivals/pulse/on", HELP_ZERO_PERIOD),
        ("/arrivals/pulse/duration", HELP_ZERO_DURATION),
        ("/arrivals/replay/duration", HELP_ZERO_DURATION),
        ("/arrivals/closed/until", HELP_ZERO_DURATION),
        ("/arrivals/closed/until/operations", "the step would send nothing; write at least 1"),
        ("/arrivals/closed/think/exponential/mean", HELP_ZERO_THINK),
        ("/arrivals/closed/think/lognormal/median", HELP_ZERO_THINK),
        ("/deadline", HELP_ZERO_TIMEOUT),
        ("/deadlines/*", HELP_ZERO_TIMEOUT),
        ("/payload/size/lognormal/median", HELP_ZERO_SIZE),
    ];

    fn summary(&self) -> String {
        let Traffic { mix, keys, payload, deadline, .. } = &self.traffic;
        let operations = self.operations();
        let schedule = match &self.arrivals {
            Arrivals::Constant(steady) => {
                format!("{} for {}, open loop: {operations}", steady.rate, steady.duration)
            }
            Arrivals::Poisson(steady) => format!(
                "Poisson arrivals, {} for {}, open loop: about {operations}",
                steady.rate, steady.duration
            ),
            Arrivals::Ramp(ramp) => {
                format!(
                    "{} to {} in {}, open loop: {operations}",
                    ramp.from, ramp.to, ramp.duration
                )
            }
            Arrivals::Steps(steps) => {
                let steps: Vec<_> = steps
                    .iter()
                    .take(5)
                    .map(|s| format!("{} for {}", s.rate, s.duration))
                    .collect();
                format!("{}, open loop: {operations}", steps.join(", "))
            }
            Arrivals::Burst(burst) => format!(
                "{} at once every {} for {}, open loop: {operations}",
                burst.size, burst.every, burst.duration
            ),
            Arrivals::Pulse(pulse) => format!(
                "{} for {}, then {} off, for {}, open loop: {operations}",
                pulse.rate, pulse.on, pulse.off, pulse.duration
            ),
            Arrivals::Replay(replay) => format!(
                "{} recorded rates in {}, open loop: {operations}",
                replay.series.len(),
                replay.end()
            ),
            Arrivals::Closed(closed) => match &closed.until {
                Until::Elapsed(span) => {
                    format!(
                        "{} clients for {span}, CLOSED loop: perhaps {operations}",
                        closed.clients
                    )
                }
                Until::Counted(_) => {
                    format!("{} clients, CLOSED loop: {operations}", closed.clients)
                }
            },
        };
        let kinds: Vec<_> = mix.iter().filter(|(_, weight)| **weight > 0).collect();
        let what = match kinds[..] {
            [(OpKind::Create, _)] => format!("creates of {}", payload.size),
            [(OpKind::List, _)] => "lists".to_owned(),
            _ => {
                let kinds: Vec<_> =
                    kinds.iter().map(|(kind, weight)| format!("{kind} {weight}")).collect();
                let of = keys.as_ref().map_or(String::new(), |keys| match keys.rolling {
                    true => format!(" of `{}` and the new objects", keys.of),
                    false => format!(" of `{}`", keys.of),
                });
                let writes = match self.share_with_payload() > 0.0 {
                    true => format!(", writes of {}", payload.size),
                    false => String::new(),
                };
                format!("operations ({}){of}{writes}", kinds.join(", "))
            }
        };
        let via = match self.traffic.via {
            Via::Gateway => "",
            Via::Apiserver => " to the API server",
        };
        let kind = match self.traffic.resource.is_entity() {
            true => String::new(),
            false => format!(" about {} objects", self.traffic.resource.name()),
        };
        let encoding = match self.traffic.encoding.is_json() {
            true => String::new(),
            false => format!(", responses in {} if possible", self.traffic.encoding.name()),
        };
        let workers = match self.traffic.workers {
            1 => String::new(),
            workers => format!(", split across {workers} processes"),
        };
        let spread = super::in_namespaces(self.traffic.namespaces);
        format!("{schedule} {what}{kind}{spread}{via}{encoding}{workers}; timeout {deadline}")
    }

    fn cost(&self) -> Cost {
        let Self { arrivals, traffic } = self;
        let time = arrivals.duration().unwrap_or_else(|| self.estimated_duration());
        let timeout = traffic.deadlines.values().chain([&traffic.deadline]).max();
        let timeout = timeout.map_or(Duration::ZERO, |span| span.duration());
        Cost::between(time, time.saturating_add(timeout))
            .sending(self.operations(), self.share_with_payload(), &traffic.payload.total())
            .deleting(self.share(|kind| kind == OpKind::Delete))
    }

    fn disruption(&self) -> Option<String> {
        match &self.arrivals {
            Arrivals::Constant(steady) if steady.rate.per_second() <= MAX_SAFE_RATE => None,
            Arrivals::Constant(_) => Some(format!("more than {MAX_SAFE_RATE} operations a second")),
            _ => Some("its rate is not constant".to_owned()),
        }
    }

    fn problems(step: &Node, context: &Context<'_>) -> Vec<Problem> {
        problems(step, context)
    }

    fn needs_api_server(step: &Node) -> Option<&Node> {
        step.get("via").filter(|via| via.text() == Some("apiserver"))
    }
}

/// Checks a `load` step, or the `load` field of a search.
pub(super) fn problems(load: &Node, context: &Context<'_>) -> Vec<Problem> {
    let Context { earlier, later, .. } = context;
    let mut problems = mix(load);
    problems.extend(load.get("keys").and_then(|keys| unknown_keys(keys, earlier, later)));
    problems.extend(gateway_limits(load));
    problems.extend(bad_rolling(load));
    problems.extend(kind_and_encoding(load, earlier));
    problems.extend(status(load, context.spec));
    problems.extend(load.get("arrivals").map(|a| arrivals(a, load)).unwrap_or_default());
    problems.extend(load.at("/arrivals/replay").and_then(|replay| single_point(replay.node)));
    problems.extend(bad_sizes(load));
    problems.extend(bad_records(load));
    problems.extend(idle_workers(load));
    problems
}

/// Reports `keys.rolling` where kab cannot know in advance which objects exist.
fn bad_rolling(load: &Node) -> Option<Problem> {
    let rolling = load.at("/keys/rolling").filter(|flag| flag.node.to_json() == true)?;
    let has_schedule = load.get("rate").is_some()
        || load.get("arrivals").is_some_and(|arrivals| arrivals.get("closed").is_none());
    if !has_schedule {
        let message = "`rolling` needs to know the number of requests in advance";
        return Some(rolling.problem(message).help("use a `load` step with a `rate`"));
    }
    let weight = |kind: &str| load.get("mix")?.get(kind)?.count();
    (weight("delete").unwrap_or(0) > weight("create").unwrap_or(0)).then(|| {
        rolling
            .problem("this load deletes more objects than it creates")
            .help("give `create` at least the weight of `delete`, or remove `rolling`")
    })
}

/// The value of `maxInFlight`.
fn max_in_flight(load: &Node) -> Option<u64> {
    load.get("maxInFlight").map_or(Some(five_hundred().into()), Node::count)
}

/// Reports more workers than `maxInFlight`, which would leave some idle.
fn idle_workers(load: &Node) -> Option<Problem> {
    let node = load.get("workers")?;
    let (workers, in_flight) = (node.count()?, max_in_flight(load)?);
    (workers > in_flight).then(|| {
        let message = format!("{workers} workers need more than {in_flight} requests in flight");
        node.problem(message).help("increase `maxInFlight`, or use fewer workers")
    })
}

/// Checks the payload size of a step.
pub(super) fn bad_sizes(step: &Node) -> Option<Problem> {
    sizes(step.at("/payload/size")?.node)
}

/// Reports `payload.records` for a built-in kind. The plan reports it for a scenario's own entity.
pub(super) fn bad_records(step: &Node) -> Option<Problem> {
    let records = step.at("/payload/records")?.node;
    (records.count() != Some(0) && resource(step) != "entity")
        .then(|| records.problem("only Todos have `records`").help("remove this field"))
}

fn parsed<T: std::str::FromStr>(node: Option<&Node>) -> Option<T> {
    node?.text()?.parse().ok()
}

/// Returns the operations with a non-zero weight in `mix`, and their locations.
fn weighted_kinds(load: &Node) -> Vec<(OpKind, Place)> {
    let entries = load.entries_of("mix");
    let kind = |name: &str| serde_json::from_value::<OpKind>(name.into()).ok();
    let some = |weight: &Node| weight.count().is_none_or(|weight| weight > 0);
    let weighted_kinds = entries.iter().filter(|(_, weight)| some(weight));
    weighted_kinds.filter_map(|(key, _)| Some((kind(&key.name)?, key.place.clone()))).collect()
}

/// Returns the kinds of operations that `load` sends, or `None` if its mix is invalid.
pub(crate) fn kinds(load: &Node) -> Option<Vec<OpKind>> {
    let Some(mix) = load.get("mix") else { return Some(vec![OpKind::Create]) };
    let weights = mix.entries().iter();
    let sent = weights.filter(|(_, weight)| weight.count() != Some(0)).count();
    let weighted_kinds: Vec<_> =
        weighted_kinds(load).into_iter().map(|(operation, _)| operation).collect();
    (!weighted_kinds.is_empty() && weighted_kinds.len() == sent).then_some(weighted_kinds)
}

fn mix(load: &Node) -> Vec<Problem> {
    let weighted_kinds = weighted_kinds(load);
    let mut problems = Vec::new();
    let (mix, keys) = (load.get("mix"), load.get("keys"));
    if let Some(mix) = mix.filter(|mix| !mix.entries().is_empty()) {
        let zero = |(_, weight): &(_, Node)| weight.count() == Some(0);
        if mix.entries().iter().all(zero) {
            problems.push(
                mix.problem("all weights of the mix are 0")
                    .help("give at least one kind of operation a weight of 1 or more"),
            );
        }
    }
    let needs_keys = weighted_kinds.iter().find(|(operation, _)| operation.needs_entity());
    match (needs_keys, keys) {
        (Some((operation, place)), None) => problems.push(
            Problem::new(
                place.clone(),
                format!("`{operation}` needs an existing object, but `keys` is missing"),
            )
            .help("add `keys: {of: STEP}`, where STEP is an earlier `seed` step"),
        ),
        (None, Some(keys)) => {
            problems.push(keys.problem("no request of this load uses existing objects").help(
                "give `get`, `update`, `patch` or `delete` a weight in `mix`, or remove `keys`",
            ));
        }
        _ => {}
    }
    problems
}

fn unknown_keys(keys: &Node, earlier: &[StepView<'_>], later: &[StepView<'_>]) -> Option<Problem> {
    let of = keys.get("of")?;
    let name = of.text()?;
    let seeds = |steps: &[StepView<'_>]| {
        steps.iter().any(|s| s.is(&[VerbKind::Seed]) && s.name == Some(name))
    };
    let place = of.place.first_line();
    let seed = earlier.iter().find(|step| step.name == Some(name));
    match seed.map(|step| step.verb) {
        Some(Some((VerbKind::Seed, seed))) => {
            let (hot, created) =
                (keys.at("/pick/hot/keys")?, seed.get("count").and_then(Node::count)?);
            (hot.node.count()? >= created).then(|| {
                hot.problem(format!(
                    "`{name}` creates only {created} objects, so all of them are hot"
                ))
                .help("use fewer hot keys, or `pick: uniform`")
            })
        }
        Some(verb) => {
            let verb = verb.map_or("nothing", |(verb, _)| verb.name());
            let names = earlier.iter().filter(|s| s.is(&[VerbKind::Seed])).filter_map(|s| s.name);
            Some(
                Problem::new(
                    place,
                    format!("`{name}` creates no objects in advance: it is a `{verb}` step"),
                )
                .maybe_help(suggestion(name, names)),
            )
        }
        None if seeds(later) => Some(
            Problem::new(
                place,
                format!("`{name}` runs later than this step, which needs its objects"),
            )
            .help(format!("move this step after `{name}`")),
        ),
        None => {
            let names = earlier.iter().filter(|s| s.is(&[VerbKind::Seed])).filter_map(|s| s.name);
            Some(
                Problem::new(place, format!("no earlier step is named {}", quoted(name)))
                    .maybe_help(suggestion(name, names)),
            )
        }
    }
}

/// Reports settings that the gateway does not support: it uses its own account, and plain HTTP/1.1.
fn gateway_limits(load: &Node) -> Vec<Problem> {
    if load.text_at("via").is_some_and(|via| via != "gateway") {
        return Vec::new();
    }
    let help = "write `via: apiserver` to send requests to the API server directly";
    let mut problems = Vec::new();
    if let Some(identities) = load.get("identities").filter(|n| n.count().is_some_and(|n| n > 1)) {
        let message = "the gateway always uses its own account for requests to the API server";
        problems.push(identities.problem(message).help(help));
    }
    if let Some(protocol) = load.get("protocol").filter(|p| p.text() == Some("http2")) {
        problems.push(protocol.problem("the gateway speaks HTTP/1.1 only").help(help));
    }
    problems
}

fn arrivals(arrivals: &Node, load: &Node) -> Vec<Problem> {
    let mut problems = Vec::new();
    let is_zero =
        |node: Option<&Node>| parsed::<Level>(node).is_some_and(|rate| rate.per_second() == 0.0);
    if let Some(ramp) =
        arrivals.get("ramp").filter(|r| is_zero(r.get("from")) && is_zero(r.get("to")))
    {
        problems.push(ramp.problem("a ramp from 0/s to 0/s sends nothing"));
    }
    let rates = |list: &Node| {
        !list.items().is_empty() && list.items().iter().all(|i| is_zero(i.get("rate")))
    };
    for path in ["/steps", "/replay/series"] {
        if let Some(found) = arrivals.at(path).filter(|found| rates(found.node)) {
            problems.push(found.problem("every rate is 0: this sends nothing"));
        }
    }
    problems.extend(arrivals.get("replay").and_then(series));
    let clients = arrivals.at("/closed/clients");
    let max = max_in_flight(load);
    if let (Some(clients), Some(max)) = (clients, max)
        && clients.node.count().is_some_and(|clients| clients > max)
    {
        let message = format!("more clients than `maxInFlight` allows in parallel ({max})");
        problems.push(clients.problem(message).help("increase `maxInFlight`"));
    }
    problems
}

/// Checks that the points start at 0, increase in time, and end within the duration.
fn series(replay: &Node) -> Option<Problem> {
    let points = replay.get("series")?.items();
    let mut before: Option<Duration> = None;
    for point in points {
        let at = point.get("at")?;
        let time = parsed::<Span>(Some(at))?.duration();
        match before {
            None if !time.is_zero() => {
                return Some(
                    at.problem("a series must start at 0s")
                        .help("add the rate at the start, for example 0/s"),
                );
            }
            Some(before) if time <= before => {
                return Some(
                    at.problem("this point is not later than the previous one")
                        .help("sort the points by time"),
                );
            }
            _ => before = Some(time),
        }
    }
    let (duration, last) = (replay.get("duration")?, before?);
    (parsed::<Span>(Some(duration))?.duration() < last).then(|| {
        duration
            .problem("the last point of the series is later than this")
            .help("increase the duration, or remove points")
    })
}

/// Reports a reversed size range, or choices whose weights are all 0.
fn sizes(size: &Node) -> Option<Problem> {
    for (path, min, max) in [("/uniform", "from", "to"), ("/lognormal", "median", "most")] {
        let Some(range) = size.at(path) else { continue };
        let found = |key: &str| parsed::<Bytes>(range.node.get(key));
        if found(min)? > found(max)? {
            let place = range.node.get(min)?.head();
            return Some(
                Problem::new(place, format!("`{min}` is larger than `{max}`"))
                    .help("swap the two values"),
            );
        }
    }
    let choices = size.get("choice")?;
    let zero = |choice: &Node| choice.get("weight").and_then(Node::count) == Some(0);
    (!choices.items().is_empty() && choices.items().iter().all(zero)).then(|| {
        choices.problem("all weights are 0").help("give at least one size a weight of 1 or more")
    })
}

/// Reports a series with a single point at 0 and no duration.
fn single_point(replay: &Node) -> Option<Problem> {
    let series = replay.at("/series")?;
    let [point] = series.node.items() else { return None };
    let at_once = point.get("at").and_then(super::zero).is_some();
    (at_once && replay.get("duration").is_none()).then(|| {
        series
            .problem("this series has no duration, so it sends nothing")
            .help("add a later point, or set `duration`")
    })
}

/// Returns the `resource` of `step`, or its default.
pub(crate) fn resource(step: &Node) -> &str {
    step.text_at("resource").unwrap_or("entity")
}

/// Checks that the target supports the load's `resource` and `encoding`.
fn kind_and_encoding(load: &Node, earlier: &[StepView<'_>]) -> Vec<Problem> {
    let mut problems = Vec::new();
    let encoding = load.get("encoding").filter(|encoding| encoding.text() != Some("json"));
    if load.text_at("via").unwrap_or("gateway") == "gateway" {
        let help = "write `via: apiserver` to send requests to the API server directly";
        if let Some(kind) = load.get("resource").filter(|kind| kind.text() != Some("entity")) {
            let message = "the gateway supports only its own resource";
            problems.push(kind.problem(message).help(help));
        }
        if let Some(encoding) = encoding {
            let message = "the gateway returns only JSON";
            problems.push(encoding.problem(message).help(help));
        }
    } else if let Some(encoding) = encoding.filter(|e| e.text() == Some("protobuf"))
        && resource(load) == "entity"
    {
        let message = "API servers do not support protobuf for custom resources";
        problems.push(encoding.problem(message).help(
            "use `cbor` or `json`, or a built-in kind: `resource: configMap` or `resource: lease`",
        ));
    }
    problems.extend(mismatched_seed(load, earlier));
    problems
}

/// Checks that `resource: status` has a template, and is only read or updated.
pub(super) fn status(load: &Node, spec: &Node) -> Option<Problem> {
    let resource = load.get("resource").filter(|resource| resource.text() == Some("status"))?;
    if spec.at("/entity/status").is_none() {
        let help = "add `status` with its fields to `spec.entity`";
        return Some(resource.problem("the scenario has no status to write").help(help));
    }
    let writes = [OpKind::Get, OpKind::Update, OpKind::Patch];
    let other = kinds(load)?.into_iter().find(|kind| !writes.contains(kind))?;
    let message = format!("a status does not support `{other}`");
    Some(resource.problem(message).help("add `mix: {patch: 1}`, and `keys`"))
}

/// Reports `keys` from a step that creates another resource.
fn mismatched_seed(load: &Node, earlier: &[StepView<'_>]) -> Option<Problem> {
    let of = load.at("/keys/of")?.node;
    let seed = earlier.iter().find(|step| step.name.is_some() && step.name == of.text())?;
    let ((VerbKind::Seed, seed), wanted) = (seed.verb?, resource(load)) else { return None };
    let created = resource(seed);
    let is_its_status = created == "entity" && wanted == "status";
    (created != wanted && !is_its_status).then(|| {
        let message =
            format!("this step creates `{created}` objects, but the load needs `{wanted}`");
        of.problem(message).help(format!(
            "write `resource: {wanted}` in the seed step, or `resource: {created}` here"
        ))
    })
}

/// Reports a `check` of a step that writes something other than the system's own objects.
pub(super) fn uncheckable_resource(step: &Node, place: Place, name: &str) -> Option<Problem> {
    let kind = resource(step);
    (kind != "entity").then(|| {
        let message = format!(
            "`{name}` writes `{kind}` objects, but `check` finds only the system's own objects"
        );
        Problem::new(place, message).help("remove this check")
    })
}
