//! Works out from etcd's history what kab should have counted.

use std::collections::BTreeMap;

use serde_json::Value;

use super::history::{Action, Change};
use super::steps::{Case, FIRST_SPEED, Step};

const NAMESPACE: &str = "kab01";

/// A sum of kab's measurements, and its right value.
pub struct Count {
    pub added: Vec<String>,
    pub subtracted: Vec<String>,
    pub in_etcd: i64,
}

/// The changes before, during and after one step.
struct Phases<'a> {
    before: &'a [Change],
    during: &'a [Change],
    after: &'a [Change],
}

/// The name of the ConfigMap that a scenario creates before this group of parallel steps.
pub fn marker(group: usize) -> String {
    format!("before-group-{group}")
}

pub fn groups(case: &Case) -> impl Iterator<Item = &[Step]> {
    case.steps.chunk_by(|_, next| next.is_parallel)
}

/// The history does not show which of several parallel steps made a change, so only watchers count those.
pub fn expected(case: &Case, history: &[Change]) -> Vec<Count> {
    let position = |group| history.iter().position(|change| change.key.ends_with(&marker(group)));
    let phases = |group| {
        let start = position(group).map_or(0, |marker| marker + 1);
        let end = position(group + 1).unwrap_or(0);
        Phases { before: &history[..start], during: &history[start..end], after: &history[end..] }
    };
    let alone: BTreeMap<_, _> = groups(case)
        .enumerate()
        .filter(|(_, steps)| steps.len() == 1)
        .map(|(group, steps)| (steps[0].name.as_str(), phases(group)))
        .collect();
    let mut counts = Vec::new();
    for step in &case.steps {
        let Some(phases) = alone.get(step.name.as_str()) else { continue };
        counts.extend(of_step(step, phases));
        counts.extend(watched_events(case, step, phases.during));
        let check = case.steps.iter().rfind(|check| check.options["stored"] == step.name);
        if let Some(check) = check.and_then(|check| alone.get(check.name.as_str())) {
            counts.push(count(
                step,
                &["stored.present"],
                &[],
                unchanged_creates(phases.during, check.before),
            ));
        }
    }
    counts
}

/// Each change of a load has one event with a delay for each earlier watcher of its object.
fn watched_events(case: &Case, step: &Step, changes: &[Change]) -> Option<Count> {
    let earlier = case.steps.iter().take_while(|other| other.name != step.name);
    let groups = Vec::from_iter(earlier.filter(|other| other.verb == "subscribe"));
    let is_plain = |group: &&Step| sees_all_objects(&group.options);
    if !["seed", "load"].contains(&step.verb) || groups.is_empty() || !groups.iter().all(is_plain) {
        return None;
    }
    let events = of_kind(changes, "entity")
        .flat_map(|change| groups.iter().map(|group| watchers_of(&change.key, &group.options)));
    Some(count(step, &["watched.received"], &[], events.sum()))
}

fn sees_all_objects(subscribe: &Value) -> bool {
    subscribe["client"] != "informer" && subscribe["shares"].is_null()
}

fn count(step: &Step, added: &[&str], subtracted: &[&str], in_etcd: usize) -> Count {
    let paths = |names: &[&str]| names.iter().map(|name| format!("{}.{name}", step.name)).collect();
    Count {
        added: paths(added),
        subtracted: paths(subtracted),
        in_etcd: in_etcd.try_into().unwrap(),
    }
}

fn of_step(step: &Step, phases: &Phases<'_>) -> Vec<Count> {
    let options = &step.options;
    let made = |resource: &str, action| {
        of_kind(phases.during, resource).filter(|change| change.action == action).count()
    };
    let resource = options["resource"].as_str().unwrap_or("entity");
    match step.verb {
        "seed" => vec![count(step, &["ops.ok"], &[], made(resource, Action::Create))],
        "copy" => vec![count(step, &["copied"], &[], made("configMap", Action::Create))],
        "load" => {
            let is_mixed = options["mix"].as_object().unwrap().len() > 1;
            let acknowledged = |kinds: &[&str], subtracted, in_etcd| {
                let sent = kinds.iter().filter(|kind| options["mix"][**kind] == 1);
                let added = sent
                    .map(|kind| {
                        if is_mixed {
                            format!("{}.kinds.{kind}.ops.ok", step.name)
                        } else {
                            format!("{}.ops.ok", step.name)
                        }
                    })
                    .collect();
                Count { added, ..count(step, &[], subtracted, in_etcd) }
            };
            let [creates, updates, deletes] = [Action::Create, Action::Update, Action::Delete]
                .map(|action| made(resource, action));
            let mut counts = vec![acknowledged(&["delete"], &[][..], deletes)];
            if resource == "lease" {
                // The API server takes the update of a missing Lease for a create.
                counts.push(acknowledged(
                    &["create", "update", "patch"],
                    &["ops.unchanged"],
                    creates + updates,
                ));
            } else {
                counts.push(acknowledged(&["create"], &[], creates));
                counts.push(acknowledged(&["update", "patch"], &["ops.unchanged"], updates));
            }
            counts
        }
        "request" => {
            let listed = stored(phases.before).into_keys().filter(|key| tenant(key).is_none());
            vec![count(step, &["count"], &[], listed.count())]
        }
        "contend" if options["counter"] != "configMap" => {
            let increments =
                stored(phases.during).into_values().map(|object| increments(object, options));
            vec![
                count(step, &["acknowledged"], &["lost"], increments.sum()),
                count(step, &["invented"], &[], 0),
            ]
        }
        "subscribe" if sees_all_objects(options) => {
            let events =
                of_kind(phases.after, "entity").map(|change| watchers_of(&change.key, options));
            let events = events.sum();
            vec![
                count(step, &["delivered"], &[], events),
                count(step, &["lag.count", "unmatched"], &[], events),
                count(step, &["lost", "duplicated", "pending"], &[], 0),
            ]
        }
        _ => Vec::new(),
    }
}

fn of_kind<'a>(
    changes: &'a [Change],
    resource: &str,
) -> impl Iterator<Item = &'a Change> + use<'a> {
    let prefixes = match resource {
        "lease" => vec![
            format!("/registry/leases/{NAMESPACE}/fill-"),
            format!("/registry/leases/{NAMESPACE}/seed"),
            format!("/registry/leases/{NAMESPACE}/load"),
        ],
        "configMap" => vec![format!("/registry/configmaps/{NAMESPACE}/")],
        _ => vec![
            "/registry/k8sasbackend.com/todos/".to_owned(),
            "/registry/test.example.com/fans/".to_owned(),
        ],
    };
    changes
        .iter()
        .filter(move |change| prefixes.iter().any(|prefix| change.key.starts_with(prefix)))
}

/// Returns the entities that exist after `changes`, by their keys.
fn stored(changes: &[Change]) -> BTreeMap<&str, &Value> {
    let mut objects: BTreeMap<_, _> =
        of_kind(changes, "entity").map(|change| (change.key.as_str(), &change.object)).collect();
    objects.retain(|_, object| !object.is_null());
    objects
}

/// As the manual says, a check counts an object as missing once a load has replaced its content.
fn unchanged_creates(of_step: &[Change], until_check: &[Change]) -> usize {
    let stored = stored(until_check);
    let writer = |object: &Value| object["metadata"]["annotations"]["kab.dev/op"].clone();
    let creates = of_kind(of_step, "entity").filter(|change| change.action == Action::Create);
    creates
        .filter(|create| {
            stored.get(create.key.as_str()).is_some_and(|now| writer(now) == writer(&create.object))
        })
        .count()
}

fn increments(counter: &Value, contend: &Value) -> usize {
    match contend["counter"]["field"].as_str().and_then(|field| field.split_once('.')) {
        Some((part, field)) => {
            (counter[part][field].as_i64().unwrap() - FIRST_SPEED).try_into().unwrap()
        }
        None => counter["spec"]["message"].as_str().unwrap().parse().unwrap(),
    }
}

fn tenant(key: &str) -> Option<u64> {
    key.rsplit('/').nth(1)?.strip_prefix(NAMESPACE)?.strip_prefix('-')?.parse().ok()
}

fn watchers_of(key: &str, subscribe: &Value) -> usize {
    let watches = |watcher: &u64| {
        subscribe["allNamespaces"] == true
            || tenant(key) == subscribe["namespaces"].as_u64().map(|tenants| watcher % tenants)
    };
    (0..subscribe["count"].as_u64().unwrap()).filter(watches).count()
}

/// Returns an object that an update has taken out of its share, so that its watchers got a deletion instead of a change.
pub fn lost_share(history: &[Change]) -> Option<&str> {
    let mut shares = BTreeMap::new();
    let mut writes = of_kind(history, "entity").filter(|change| change.action != Action::Delete);
    let lost = writes.find(|change| {
        let share = change.object["metadata"]["labels"]["kab.dev/share"].as_str();
        shares.insert(&change.key, share).is_some_and(|before| before.is_some() && before != share)
    });
    lost.map(|change| change.key.as_str())
}
