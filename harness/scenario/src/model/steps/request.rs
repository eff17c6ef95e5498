//! The `request` step: sends single requests.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::load::MAX_SAFE_RATE;
use super::{
    Action, Context, HELP_ZERO_DURATION, HELP_ZERO_TIMEOUT, NonZeroRules, REQUEST_TIME, Support,
    VerbKind, too_many,
};
use crate::diagnostic::problem::Problem;
use crate::model::cost::Cost;
use crate::model::defaults::{is_one, one, ten_seconds};
use crate::model::traffic::{CopyChoice, Via};
use crate::model::unit::{Bytes, Rate, Span};
use crate::parse::tree::Node;

/// Sends single requests and records the results. A rejected request does not stop the run.
///
/// Placeholders in `path`, `body` and header values: `{namespace}` is the system's namespace,
/// `{namespace2}` that of the second instance, `{STEP}` the value that the earlier step STEP
/// selected, `{i}` the number of the request, from 0, `{filler}` a text of the size in `filler`,
/// and `{turn}` is 0, or 1 for the repetition with `twice`. `{literal:i}` is the text `{i}`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SingleRequest {
    /// Receiver of the requests.
    #[serde(default)]
    pub via: Via,
    /// Account for requests to the API server. The gateway needs no credentials.
    #[serde(default, rename = "as", skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Identity")]
    pub identity: Option<Identity>,
    /// Number of the API server, from 0, if there are several [default: the load balancer, or else the first].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "u32")]
    pub server: Option<u32>,
    /// HTTP method.
    #[serde(default)]
    pub method: Method,
    /// Path and query.
    #[schemars(regex(pattern = r"^/"))]
    pub path: String,
    /// Body: a text is sent unchanged, anything else as JSON.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "serde_json::Value")]
    pub body: Option<serde_json::Value>,
    /// Path of an object to read first. The body is then that object, with `body` as a merge patch.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String", regex(pattern = r"^/"))]
    pub body_from: Option<String>,
    /// Name of an earlier request with `select: /items`. kab sends one request for each object of that list, and `{i}`
    /// is the object's name. `{item:spec.customer}` is one of its fields. With a `body` that has no such field, kab sends the
    /// object, with `body` as a merge patch.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub items_of: Option<String>,
    /// Additional headers. Without `content-type`, a body is JSON (RFC 8259), or for PATCH a merge
    /// patch (RFC 7386).
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub headers: BTreeMap<String, String>,
    /// Value to select from a JSON response: a JSON pointer (RFC 6901) such as `/items/0/id`, or an
    /// empty text for the whole response. The response of a watch is a list of its events. In
    /// Prometheus metrics or a Go profile, `/NAME` selects the sum of the values with this name, and
    /// `/NAME/LABEL=VALUE` that of the values with this label.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String", regex(pattern = r"^(/.*)?$"))]
    pub select: Option<String>,
    /// Reads all pages of a list by their `continue` tokens. They count as one request, whose
    /// response has the `items` of all pages.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub all_pages: bool,
    /// Size of `{filler}`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Bytes")]
    pub filler: Option<Bytes>,
    /// Number of requests. Claims can use the result of the last one and the response times of all.
    #[serde(default = "one", skip_serializing_if = "is_one")]
    #[schemars(range(min = 1, max = 100_000))]
    pub repeat: u32,
    /// Makes `{STEP}` the value that the request with the same number in STEP selected, instead of
    /// the last one. For example, each write can send the resourceVersion of its own object.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub paired: bool,
    /// Makes `{i}` the number of a copy, of those that the last `copy` step wrote.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "CopyChoice")]
    pub copies: Option<CopyChoice>,
    /// Number of parallel requests.
    #[serde(default = "one", skip_serializing_if = "is_one")]
    #[schemars(range(min = 1, max = 1_000))]
    pub in_flight: u32,
    /// Fixed rate that does not depend on earlier responses. Response times then start at the
    /// scheduled time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Rate")]
    pub rate: Option<Rate>,
    /// Sends each request a second time after this delay, like a double click.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Span")]
    pub twice: Option<Span>,
    /// Maximum time to start requests; the rest of `repeat` is skipped.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Span")]
    pub within: Option<Span>,
    /// Skips the rest of `repeat` after a response that took longer than this.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Span")]
    pub until_slower: Option<Span>,
    /// Skips the rest of `repeat` when the steps that run in parallel have ended.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub while_others_run: bool,
    /// Repeats the request until the response has this status. `response` is then the time since
    /// the first request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Until")]
    pub until: Option<Until>,
    /// Reads only the status of each response, and then keeps it open for this time without reading, as a hung
    /// client does. The response time ends with the status.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Span")]
    pub stall: Option<Span>,
    /// Timeout of each request.
    #[serde(default = "ten_seconds")]
    pub deadline: Span,
}

/// The awaited response.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(rename = "RequestUntil")]
pub struct Until {
    /// HTTP status to wait for.
    #[schemars(range(min = 100, max = 599))]
    pub status: u16,
    /// Also waits until `select` finds something in the response.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub found: bool,
    /// Also waits until `select` finds this text or number.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub value: Option<String>,
    /// Also waits until `select` finds another value than this one, such as `{STEP}` for the value that
    /// the earlier step STEP selected.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub other_than: Option<String>,
    /// Maximum time. Reaching it does not stop the run.
    pub at_most: Span,
}

/// Account for requests to the API server.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum Identity {
    /// The gateway's service account.
    Gateway,
    /// The informers' service account.
    Informer,
    /// A service account that may read and write the system's objects.
    Load,
    /// A service account that may read the system's objects.
    Watcher,
    /// An administrator with all permissions.
    Admin,
    /// Anonymous, without credentials.
    Anonymous,
}

impl Identity {
    /// Returns the name used in scenario files.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Gateway => "gateway",
            Self::Informer => "informer",
            Self::Load => "load",
            Self::Watcher => "watcher",
            Self::Admin => "admin",
            Self::Anonymous => "anonymous",
        }
    }
}

/// The method of a request.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
pub enum Method {
    /// Read.
    #[default]
    Get,
    /// Create, or start an action.
    Post,
    /// Replace.
    Put,
    /// Change some fields.
    Patch,
    /// Delete.
    Delete,
}

impl fmt::Display for Method {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Get => "GET",
            Self::Post => "POST",
            Self::Put => "PUT",
            Self::Patch => "PATCH",
            Self::Delete => "DELETE",
        })
    }
}

impl SingleRequest {
    /// Returns the account for requests to the API server, with the default applied.
    pub fn effective_identity(&self) -> Identity {
        self.identity.unwrap_or(Identity::Load)
    }

    /// Returns the path of the field that the placeholder `name` selects from an object of `items_of`.
    pub fn item_field<'a>(&self, name: &'a str) -> Option<&'a str> {
        self.items_of.as_ref()?;
        name.strip_prefix(ITEM)
    }

    /// Returns true if `body` is a merge patch for each object of `items_of`, and not the whole body.
    pub fn sends_items(&self) -> bool {
        self.body.as_ref().is_some_and(|body| {
            placeholders(&body.to_string()).iter().all(|(name, _)| self.item_field(name).is_none())
        })
    }

    /// Describes the target for `--dry-run`.
    pub(super) fn receiver(&self) -> String {
        match (self.via, self.server) {
            (Via::Gateway, _) => "the gateway".to_owned(),
            (Via::Apiserver, Some(server)) => {
                format!("API server {server} as {}", self.effective_identity().name())
            }
            (Via::Apiserver, None) => {
                format!("the API server as {}", self.effective_identity().name())
            }
        }
    }

    /// Returns the duration of the schedule, if the step has a rate.
    pub fn scheduled(&self) -> Option<Duration> {
        let seconds = f64::from(self.repeat) / self.rate?.per_second();
        Some(Duration::try_from_secs_f64(seconds).unwrap_or(Duration::MAX))
    }
}

/// `{literal:name}` stands for the text `{name}`.
pub(crate) const LITERAL: &str = "literal:";

/// With `itemsOf`, `{item:spec.customer}` stands for that field of the object.
pub(crate) const ITEM: &str = "item:";

/// Finds each `{name}` and `{name:argument}` in `text`. Returns what is inside the braces, and the byte range with them.
pub fn placeholders(text: &str) -> Vec<(&str, std::ops::Range<usize>)> {
    let is_part = |c: char| c.is_ascii_alphanumeric() || ":.-".contains(c);
    let mut found = Vec::new();
    for (open, _) in text.match_indices('{') {
        let rest = &text[open + 1..];
        let inside = &rest[..rest.find(|c| !is_part(c)).unwrap_or(rest.len())];
        let name = inside.split(':').next().unwrap_or_default();
        let is_word = name.starts_with(|c: char| c.is_ascii_lowercase())
            && name.chars().all(|c| c.is_ascii_alphanumeric());
        if is_word && rest[inside.len()..].starts_with('}') {
            found.push((inside, open..open + inside.len() + 2));
        }
    }
    found
}

/// Replaces each placeholder for which `lookup` returns a value.
pub fn fill_placeholders(text: &str, lookup: impl Fn(&str) -> Option<String>) -> String {
    let mut out = String::with_capacity(text.len());
    let mut done = 0;
    for (name, range) in placeholders(text) {
        let literal = name.strip_prefix(LITERAL).map(|inside| format!("{{{inside}}}"));
        if let Some(value) = literal.or_else(|| lookup(name)) {
            out.push_str(&text[done..range.start]);
            out.push_str(&value);
            done = range.end;
        }
    }
    out.push_str(&text[done..]);
    out
}

impl Action for SingleRequest {
    const SUPPORT: Support = Support::EVERYWHERE;
    const NONZERO: NonZeroRules = &[
        ("/deadline", HELP_ZERO_TIMEOUT),
        ("/until/atMost", "remove `until` to send the request once"),
        ("/stall", HELP_ZERO_DURATION),
        ("/within", HELP_ZERO_DURATION),
        ("/untilSlower", "no response takes no time; remove the field to send all requests"),
    ];

    fn summary(&self) -> String {
        let receiver = self.receiver();
        let times = match (self.repeat, self.in_flight, self.rate) {
            (1, ..) => String::new(),
            (repeat, _, Some(rate)) => format!(", {repeat} times, {rate}"),
            (repeat, 1, None) => format!(", {repeat} times"),
            (repeat, at_once, None) => format!(", {repeat} times, {at_once} in parallel"),
        };
        let items = self.items_of.as_ref().map(|list| format!(", for each object of {list}"));
        let twice = self.twice.map(|after| format!(", each repeated after {after}"));
        let until = self.until.as_ref().map(|until| {
            format!(", until the status is {}, at most {}", until.status, until.at_most)
        });
        let stall = self.stall.map(|time| format!(", and does not read the response for {time}"));
        let filler = self.filler.map(|size| format!(", with {size} of filler"));
        let select = self.select.as_deref().map(|pointer| match pointer {
            "" => "; selects the whole response".to_owned(),
            _ => format!("; selects {pointer}"),
        });
        format!("{} {} to {receiver}{times}", self.method, self.path)
            + if self.all_pages { ", all pages" } else { "" }
            + &items.unwrap_or_default()
            + &twice.unwrap_or_default()
            + &filler.unwrap_or_default()
            + &stall.unwrap_or_default()
            + &until.unwrap_or_default()
            + &select.unwrap_or_default()
    }

    fn cost(&self) -> Cost {
        let (repeat, deadline) = (self.repeat, self.deadline.duration());
        let until = self.until.as_ref().map_or(Duration::ZERO, |u| u.at_most.duration());
        let batches = repeat.div_ceil(self.in_flight);
        let (expected, worst) = match self.scheduled() {
            Some(scheduled) => (scheduled, scheduled.saturating_add(deadline)),
            None => {
                let worst = deadline.saturating_add(until).saturating_mul(batches);
                (REQUEST_TIME.saturating_mul(batches), worst)
            }
        };
        let stall = self.stall.map_or(Duration::ZERO, |stall| stall.duration());
        let stalls = stall.saturating_mul(if self.rate.is_some() { 1 } else { batches });
        let expected = expected.saturating_add(stalls);
        let worst = worst.saturating_add(stalls);
        let within = self.within.map_or(Duration::MAX, |within| within.duration());
        let expected = if self.while_others_run { REQUEST_TIME } else { expected };
        let times = if self.twice.is_some() { 2 } else { 1 };
        let filler = self.filler.map_or(0, Bytes::get);
        let size = self.body.as_ref().map_or(0, |body| body_size(body, filler));
        let share = if self.method == Method::Get { 0.0 } else { 1.0 };
        Cost::between(expected.min(within), worst.min(within.saturating_add(deadline))).sending(
            u64::from(repeat) * times,
            share,
            &Bytes::from(size).into(),
        )
    }

    fn disruption(&self) -> Option<String> {
        let writes = self.method != Method::Get;
        if writes && self.effective_identity() == Identity::Admin {
            return Some("it writes as an administrator".to_owned());
        }
        if self.items_of.is_some() {
            return Some("the number of its requests is not known in advance".to_owned());
        }
        if self.stall.is_some() {
            return Some("its requests keep seats of the API server".to_owned());
        }
        let fast = self.rate.is_some_and(|rate| rate.per_second() > MAX_SAFE_RATE);
        match fast {
            true => Some(format!("more than {MAX_SAFE_RATE} requests a second")),
            false => too_many(self.cost().requests, "requests"),
        }
    }

    fn problems(step: &Node, context: &Context<'_>) -> Vec<Problem> {
        let mut problems = Vec::from_iter(identity_at_gateway(step));
        problems.extend(no_copies(step, context));
        problems.extend(no_list(step, context));
        problems.extend(reads_stalled_response(step));
        problems
    }

    fn needs_api_server(step: &Node) -> Option<&Node> {
        step.get("via").filter(|via| via.text() == Some("apiserver"))
    }
}

/// Reports a key that needs the body of a response, which a step with `stall` does not read.
fn reads_stalled_response(request: &Node) -> Option<Problem> {
    request.get("stall")?;
    let key = ["select", "allPages", "until"].into_iter().find_map(|key| request.get(key))?;
    Some(key.problem("a request with `stall` does not read its response").help("remove this key"))
}

/// Reports `copies` without an earlier `copy` step.
fn no_copies(request: &Node, context: &Context<'_>) -> Option<Problem> {
    let choice = request.get("copies")?;
    let has_copies = context.earlier.iter().any(|step| step.is(&[VerbKind::Copy]));
    (!has_copies).then(|| {
        choice
            .problem("there are no copies to choose from")
            .help("add an earlier `copy` step, or remove `copies`")
    })
}

/// Reports `itemsOf` without its list, or with another source of the number of requests or of their body.
fn no_list(request: &Node, context: &Context<'_>) -> Option<Problem> {
    let list = request.get("itemsOf")?;
    if let Some(key) = ["repeat", "copies", "bodyFrom"].into_iter().find_map(|key| request.get(key))
    {
        return Some(
            key.problem("`itemsOf` already decides which objects kab sends")
                .help("remove this key"),
        );
    }
    let source = context
        .earlier
        .iter()
        .find(|step| step.name == list.text() && step.is(&[VerbKind::Request]));
    let selected = source.and_then(|step| step.verb?.1.text_at("select"));
    (selected != Some("/items")).then(|| {
        list.problem("no earlier step of this name reads a list")
            .help("name a `request` with `select: /items`")
    })
}

/// Reports `as` on a request to the gateway, which needs no credentials.
pub(super) fn identity_at_gateway(request: &Node) -> Option<Problem> {
    let identity = request.get("as")?;
    let via = request.text_at("via").unwrap_or("gateway");
    (via == "gateway").then(|| {
        identity.problem("the gateway needs no credentials").help(
            "write `via: apiserver` to send requests to the API server directly, or remove \
                   `as`",
        )
    })
}

/// Estimates the body size, with `filler` bytes for each `{filler}`.
fn body_size(body: &serde_json::Value, filler: u64) -> u64 {
    let text = body.as_str().map_or_else(|| body.to_string(), str::to_owned);
    let fillers = text.matches("{filler}").count() as u64;
    (text.len() as u64).saturating_add(fillers.saturating_mul(filler))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{load_errors, scenario};

    #[test]
    fn items_come_from_an_earlier_list() {
        let errors = |select: &str, keys: &str| {
            load_errors(scenario(&format!(
                "systems: [hardened], steps: [{{ name: s, request: {{ path: /, select: {select} }} }}, \
                 {{ name: t, request: {{ path: /, {keys} }} }}]"
            )))
        };
        assert_eq!(errors("/items", "itemsOf: s"), "");
        assert!(errors("/items", "itemsOf: t").contains("reads a list"));
        assert!(errors("/kind", "itemsOf: s").contains("reads a list"));
        assert!(errors("/items", "itemsOf: s, repeat: 2").contains("already decides"));
    }

    #[test]
    fn a_field_of_an_item_needs_a_list() {
        let errors = |keys: &str| {
            load_errors(scenario(&format!(
                "systems: [hardened], steps: [{{ name: s, request: {{ path: /, select: /items }} }}, \
                 {{ name: t, request: {{ path: '/{{item:spec.customer}}', {keys} }} }}]"
            )))
        };
        assert_eq!(errors("itemsOf: s"), "");
        assert!(errors("repeat: 2").contains("add `itemsOf`"));
    }

    #[test]
    fn json_braces_are_not_placeholders() {
        let names = |text| placeholders(text).into_iter().map(|(name, _)| name).collect::<Vec<_>>();
        assert_eq!(names("/ns/{namespace}/x/{made}"), ["namespace", "made"]);
        assert_eq!(names(r#"{"spec":{"a":1}} {} {A} {a b} {{a}"#), ["a"]);
        assert_eq!(names("é{x}é"), ["x"]);
    }

    #[test]
    fn unknown_placeholders_are_unchanged() {
        let lookup = |name: &str| (name == "a").then(|| "1{b}".to_owned());
        assert_eq!(fill_placeholders("x{a}y{c}z{a}", lookup), "x1{b}y{c}z1{b}");
        assert_eq!(fill_placeholders("{literal:a}{b:1..2}", lookup), "{a}{b:1..2}");
        assert_eq!(fill_placeholders("", lookup), "");
    }
}
