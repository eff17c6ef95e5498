//! Kinds whose watchers overload the API server when they all list again.

use k8s_openapi::api::flowcontrol::v1::{
    FlowSchema, PriorityLevelConfiguration, ResourcePolicyRule, Subject,
};
use kab_cluster::discovery::ServedResource;
use serde_json::Value;

use super::forecast::{Forecast, KindForecast, is_safe, size, whole};
use super::roughly;
use crate::evidence;
use crate::inspection::{About, Findings};
use crate::read::Snapshot;

pub const ABOUT: About = About {
    id: "watch-storm",
    looks_for: "watchers whose lists exceed the API server's memory after a restart",
    evidence: evidence::WATCH_STORM,
};

const PRIORITY_LEVEL: &str = include_str!("../../../../scenarios/design/priority.yaml");

/// Five minutes on two idle cores.
const MAX_CPU_SECONDS: f64 = 600.0;

/// The default FlowSchema for service accounts has this precedence.
const DEFAULT_PRECEDENCE: i32 = 9000;

/// Each share is about three concurrent LISTs.
const MAX_SHARES: i32 = 1;

const UNSEEN: &str = "kab counts the watches on one API server, and cannot see their selectors, or whether they use \
    streamed lists or only metadata. It assumes LISTs of whole objects, so a storm can be smaller.";

pub fn check(snapshot: &Snapshot, out: &mut Findings<'_>) {
    let Some(Forecast { peak, kinds }) = Forecast::of(snapshot, out) else { return };
    if out.seen(&snapshot.metrics).is_none() {
        return;
    }
    let is_queued = |one: &KindForecast<'_>| has_priority_level(snapshot, &one.kind.resource);
    let lists = |one: &KindForecast<'_>| {
        if is_queued(one) { one.restart.queued_lists } else { one.restart.lists }
    };
    let watched = || kinds.iter().filter(|one| one.watches > 0);
    let storm = peak + watched().map(lists).sum::<f64>();
    let limit = snapshot.memory_limit.as_ref();
    let largest = watched().max_by(|a, b| lists(a).total_cmp(&lists(b)));
    // The watchers of all kinds list at once, but of many small kinds only the largest is named.
    let most = largest.map_or(0.0, lists);
    for one in watched() {
        let is_cause =
            |limit| lists(one) > storm / 10.0 || is_safe(peak, limit) && lists(one) >= most;
        let exceeded = limit.filter(|limit| !is_safe(storm, limit) && is_cause(limit));
        if exceeded.is_none() && one.restart.cpu <= MAX_CPU_SECONDS {
            continue;
        }
        let (name, group) = (&one.kind.name, &one.kind.resource.group);
        let finding = out.warning(
            name,
            format!("After a restart, the watchers of {name} can overload the API server"),
        );
        finding.detail(cost(one, storm));
        finding.details.extend(limit.map(|limit| limit.origin.clone()));
        finding.detail("A change of the CRD has the same effect.").detail(UNSEEN);
        if is_queued(one) {
            finding.remedy("The kind has a priority level already. Use streamed lists, and let each watcher select only its share of the objects.");
            continue;
        }
        if snapshot.flow_schemas.is_err() || snapshot.priority_levels.is_err() {
            finding.detail("kab may not list FlowSchemas and priority levels, so it assumes that the kind has none.");
        }
        finding.manifest(&format!("priority-{group}"), &priority_level(group)).remedy(format!(
            "Apply the priority level, with which the API server needs about {}. The watchers then wait in a queue. \
             To save CPU time, too, let each select only its share of the objects.",
            size(storm - lists(one) + one.restart.queued_lists)
        ));
    }
    if let (None, Some(one)) = (limit, largest) {
        out.leave_incomplete();
        out.note(format!("{} {UNSEEN}", cost(one, storm)));
    }
}

fn cost(one: &KindForecast<'_>, peak: f64) -> String {
    format!(
        "After a restart, the watches of {} ({} now) start with a list, which needs {} of CPU time. With the lists of other kinds, \
         the API server then needs about {} of memory.",
        one.kind.name,
        one.watches,
        roughly(whole(one.restart.cpu).max(1)),
        size(peak),
    )
}

/// Returns true if the LISTs and watches of all service accounts wait in a level like that of the design.
fn has_priority_level(snapshot: &Snapshot, resource: &ServedResource) -> bool {
    let has = |names: &[String], name: &str| names.iter().any(|one| one == name || one == "*");
    let covers = |rule: &ResourcePolicyRule| {
        ["list", "watch"].iter().all(|verb| has(&rule.verbs, verb))
            && has(&rule.api_groups, &resource.group)
            && has(&rule.resources, &resource.resource)
            && rule.cluster_scope == Some(true)
            && (!resource.namespaced || has(rule.namespaces.as_deref().unwrap_or(&[]), "*"))
    };
    let is_everyone = |subject: &Subject| {
        let group = subject.group.as_ref().map(|group| group.name.as_str());
        matches!(group, Some("*" | "system:authenticated" | "system:serviceaccounts"))
    };
    let level_of = |schema: &FlowSchema| {
        let spec = schema.spec.as_ref()?;
        let matches = spec.rules.iter().flatten().any(|rule| {
            rule.subjects.iter().any(is_everyone)
                && rule.resource_rules.iter().flatten().any(covers)
        });
        let precedence =
            spec.matching_precedence.filter(|at| matches && *at < DEFAULT_PRECEDENCE)?;
        Some((precedence, spec.priority_level_configuration.name.clone()))
    };
    let Some((_, name)) = snapshot.flow_schemas.iter().flatten().filter_map(level_of).min() else {
        return false;
    };
    let is_small = |level: &PriorityLevelConfiguration| {
        let limited = level.spec.as_ref().and_then(|spec| spec.limited.as_ref());
        limited.is_some_and(|it| {
            it.borrowing_limit_percent == Some(0)
                && it.nominal_concurrency_shares.is_some_and(|shares| shares <= MAX_SHARES)
        })
    };
    snapshot
        .priority_levels
        .iter()
        .flatten()
        .any(|level| level.metadata.name.as_ref() == Some(&name) && is_small(level))
}

/// Returns the design's level for `group`. The alerts find it by its name, the group's first label and `-lists`.
fn priority_level(group: &str) -> Vec<Value> {
    let level = format!("{}-lists", group.split('.').next().unwrap_or(group));
    let text = PRIORITY_LEVEL
        .replace("shop-lists", &level)
        .replace("[shop.example.com]", &format!("[{group:?}]"));
    let mut documents: Vec<Value> = serde_saphyr::from_multiple(&text).unwrap_or_default();
    // Groups with the same first label share the level, but each needs its own FlowSchema.
    for schema in documents.iter_mut().filter(|document| document["kind"] == "FlowSchema") {
        schema["metadata"]["name"] = format!("lists.{group}").into();
    }
    documents
}
