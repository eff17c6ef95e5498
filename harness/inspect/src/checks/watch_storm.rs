//! Kinds whose watchers overload the API server when they all list again.

use std::collections::BTreeSet;

use kab_verdict::cost::{Fit, RULES, Restart};
use kab_verdict::value::to_count;

use super::forecast::{Forecast, KindForecast, answer, is_safe, lacks_limit, seats, size};
use super::priority_level::{self, Queued};
use super::roughly;
use crate::evidence;
use crate::inspection::{About, Findings};
use crate::read::Snapshot;
use crate::read::kinds::Kind;
use crate::read::metrics::Metrics;

pub const ABOUT: About = About {
    id: "watch-storm",
    looks_for: "watchers whose lists exceed the API server's memory after a restart, or take too long",
    evidence: evidence::WATCH_STORM,
};

/// Lists that add less than this share of the limit are no cause of a full API server.
const MIN_SHARE: f64 = 0.01;

/// With this many levels of tenants, the cluster's other levels have lost 29 % of their seats.
const MAX_TENANT_LEVELS: usize = 100;

const UNSEEN: &str = "kab adds up the watches on the API servers that it reaches, because one may get them all. It cannot see \
    their selectors, or whether they use streamed lists or only metadata. It assumes LISTs of whole objects. \
    Streamed lists need less memory, but more time.";

pub fn check(snapshot: &Snapshot, out: &mut Findings<'_>) {
    let Some(Forecast { loaded, cores, kinds, .. }) = Forecast::of(snapshot, out) else { return };
    let Some(metrics) = out.seen(&snapshot.metrics) else { return };
    let is_queued = |one: &KindForecast<'_>| {
        priority_level::queued(snapshot, &one.kind.resource) == Queued::All
    };
    let restart = |one: &KindForecast<'_>| -> Restart {
        if is_queued(one) { one.queued_restart } else { one.restart }
    };
    let lists = |one: &KindForecast<'_>| restart(one).lists;
    let watched = || kinds.iter().filter(|one| one.watches > 0);
    let all_lists: f64 = watched().map(lists).sum();
    let cpu: f64 = kinds.iter().map(|one| one.restart.cpu).sum();
    // All kinds share the cores, and none recovers sooner than it would alone.
    let shared_seconds = cpu / RULES.idle_cores(RULES.machine_cores, cores);
    let seconds = kinds.iter().map(|one| restart(one).seconds).fold(shared_seconds, f64::max);
    let storm = Storm { memory: loaded + all_lists, seconds };
    let limit = snapshot.memory_limit.as_ref();
    let exceeded = limit.filter(|limit| !is_safe(storm.memory, limit));
    let lacks_memory = exceeded.is_some_and(|limit| all_lists >= MIN_SHARE * limit.bytes as f64);
    let is_slow = storm.seconds > RULES.recovery_seconds;
    let largest = watched().max_by(|a, b| lists(a).total_cmp(&lists(b)));
    let most_lists = largest.map_or(0.0, lists);
    let most_cpu = kinds.iter().map(|one| one.restart.cpu).fold(0.0, f64::max);
    for one in &kinds {
        // The watchers of all kinds list at once, but of many small kinds only the largest is named.
        let fills_memory = lacks_memory && lists(one) >= most_lists.min(storm.memory / 10.0);
        let takes_long = is_slow && one.restart.cpu >= most_cpu.min(cpu / 4.0);
        let list_seconds = restart(one).list_seconds;
        let has_slow_lists = list_seconds > RULES.list_seconds;
        if !fills_memory && !takes_long && !has_slow_lists {
            continue;
        }
        let (name, group) = (&one.kind.name, &one.kind.resource.group);
        let title = match one.watches {
            0 => format!("After a restart, the API server can need minutes to load {name}"),
            _ => format!("After a restart, the watchers of {name} can overload the API server"),
        };
        let finding = out.warning(name, title);
        finding.detail(storm.describe(one));
        finding.details.extend(limit.map(|limit| limit.origin.clone()));
        let of_times = Fit::of_times(&Restart { seconds: storm.seconds, ..restart(one) });
        let of_memory = limit.map(|limit| Fit::of_memory(storm.memory, limit.bytes as f64));
        finding.detail(answer(of_times.max(of_memory.unwrap_or(Fit::Yes))));
        if let Some(seats) = seats(snapshot).filter(|seats| *seats > RULES.default_seats) {
            finding.detail(format!(
                "The API server has {seats} seats instead of {}, so it runs more LISTs at a time.",
                RULES.default_seats
            ));
        }
        finding.detail("A change of the CRD has the same effect.").detail(UNSEEN);
        if is_slow {
            finding.detail(format!(
                "Above a prediction of {} s, some of our recoveries on two cores did not end. More idle cores can shorten it.",
                RULES.recovery_seconds
            ));
        }
        if has_slow_lists {
            finding.detail(format!(
                "Each LIST needs about {list_seconds:.0} s while the others run, and the API server ends it after {} s. \
                 Streamed lists have no such timeout.",
                RULES.list_timeout
            ));
        }
        if one.watches == 0 {
            finding.remedy("Store fewer objects, or serve fewer versions.");
            continue;
        }
        let level_shortens_lists = has_slow_lists && one.queued_restart.list_seconds < list_seconds;
        if !fills_memory && !level_shortens_lists {
            let for_lists = if has_slow_lists {
                " Streamed lists avoid the timeout, but take longer."
            } else {
                ""
            };
            finding.remedy(format!(
                "Use fewer watchers, or let each select only its share of the objects.{for_lists}"
            ));
            continue;
        }
        if is_queued(one) {
            finding.remedy("The kind has a priority level already. Use streamed lists, and let each watcher select only its share of the objects.");
            continue;
        }
        if snapshot.flow_schemas.is_err() || snapshot.priority_levels.is_err() {
            finding.detail("kab may not list FlowSchemas and priority levels, so it assumes that the kind has none.");
        }
        if priority_level::queued(snapshot, &one.kind.resource) == Queued::OutsideKubeSystem {
            finding.detail(
                "Its priority level does not count, because it misses the accounts of kube-system.",
            );
        }
        // The manifest covers all kinds of the group.
        let saved = watched().filter(|other| other.kind.resource.group == *group);
        let saved: f64 = saved.map(|other| lists(other) - other.queued_restart.lists).sum();
        let mut tenants = tenants(&kinds, group, metrics);
        let isolation = match tenants.len() {
            0 => {
                "Three clients that stop reading then block all LISTs and new watches of this API group."
            }
            1..=MAX_TENANT_LEVELS => {
                "Each namespace gets a level of its own, because three clients that stop reading block all others in their level. \
                Each level takes about three seats from the others, and in a storm many levels together can delay the cluster's controllers. \
                Add one for each new namespace."
            }
            _ => {
                tenants.clear();
                "Three clients that stop reading then block the LISTs and new watches of all namespaces. A level for each \
                 of so many namespaces would take too many seats from the cluster's controllers."
            }
        };
        finding.manifest(&format!("priority-{group}"), &priority_level::manifests(group, &tenants)).remedy(format!(
            "Apply the priority level, with which the API server needs about {}. The watchers then wait in a queue. {isolation} \
             To save CPU time, too, let each watcher select only its share of the objects. \
             kab's Helm chart also has the level of the group, and guards for its CRDs: \
             `helm install NAME release/chart --set group={group}`.",
            size(storm.memory - saved)
        ));
    }
    if cores > RULES.tested_cores {
        out.leave_incomplete();
        out.note(format!(
            "The writes of custom resources and their events use about {cores:.1} CPU cores, and our recoveries were tested with \
             at most {}. To test your load, use `kab run budgets`.",
            RULES.tested_cores
        ));
    }
    // `api-server-memory` reports a server that is too full even without a storm.
    let is_open = limit.is_none() || (exceeded.is_some() && !lacks_memory);
    if let Some(one) = largest.filter(|_| is_open) {
        match limit {
            Some(_) => out.leave_incomplete(),
            None => lacks_limit(storm.memory, out),
        }
        out.note(format!("{} {UNSEEN}", storm.describe(one)));
    }
}

/// The recovery of all kinds together.
struct Storm {
    memory: f64,
    seconds: f64,
}

impl Storm {
    fn describe(&self, one: &KindForecast<'_>) -> String {
        format!(
            "After a restart, the API server loads {} again, and its watches ({} now) start with a list, which needs {} of CPU time. \
             With the other kinds, the server then needs about {} of memory, and {} on two cores.",
            one.kind.name,
            one.watches,
            roughly(to_count(one.restart.cpu).max(1)),
            size(self.memory),
            roughly(to_count(self.seconds).max(1)),
        )
    }
}

/// Returns the namespaces with objects of those kinds of `group` that clients watch by namespace. A single one needs no
/// level of its own.
fn tenants<'a>(kinds: &[KindForecast<'a>], group: &str, metrics: &Metrics) -> BTreeSet<&'a str> {
    let is_watched_by_namespace = |kind: &&Kind| {
        kind.resource.group == group
            && metrics.watches.get(&kind.name).is_some_and(|watches| watches.of_namespace > 0)
    };
    let kinds = kinds.iter().map(|forecast| forecast.kind).filter(is_watched_by_namespace);
    let namespaces: BTreeSet<&str> =
        kinds.flat_map(|kind| kind.objects.per_namespace.keys()).map(String::as_str).collect();
    if namespaces.len() > 1 { namespaces } else { BTreeSet::new() }
}
