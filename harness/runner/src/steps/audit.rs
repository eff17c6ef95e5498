//! `audit`: counts the requests of an account in the API server's audit log, and writes the
//! smallest role that allows them. By default, the account is that of the operator under test.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::fs::{self, File};
use std::io::{BufRead, BufReader};
use std::path::Path;
use std::time::Duration;

use kab_evidence::clock::{Mono, WallOffset};
use kab_evidence::results::AuditResults;
use kab_lab::local::is_audit_log;
use kab_scenario::model::AuditCount;
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::Value;

use super::{StepError, nanoseconds};
use crate::cluster::Cluster;
use crate::metrics::sampler::usage;
use crate::recorder::CellRecorder;
use crate::sync::locked;
use crate::system::System;
use crate::system::operator_process::OperatorProcess;

/// The relevant fields of a line of the audit log.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
struct AuditEvent {
    stage: String,
    verb: String,
    user: User,
    request_received_timestamp: String,
    #[serde(default)]
    response_status: Status,
    #[serde(default)]
    object_ref: Option<Object>,
    /// Bodies are present only if the audit policy includes them.
    #[serde(default)]
    request_object: Option<Body>,
    #[serde(default)]
    response_object: Option<Body>,
}

/// A body: an object, or something else, such as the list of a JSON patch.
#[derive(Debug, Deserialize)]
#[serde(untagged)]
enum Body {
    Object(Versioned),
    Other(IgnoredAny),
}

impl Body {
    fn version(&self) -> Option<&Version> {
        match self {
            Self::Object(object) => Some(&object.metadata),
            Self::Other(_) => None,
        }
    }
}

#[derive(Debug, Default, Deserialize)]
struct Versioned {
    #[serde(default)]
    metadata: Version,
}

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Version {
    #[serde(default)]
    uid: String,
    #[serde(default)]
    resource_version: String,
}

#[derive(Debug, Deserialize)]
struct User {
    username: String,
}

#[derive(Debug, Default, Deserialize)]
struct Status {
    #[serde(default)]
    code: u16,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Object {
    #[serde(default)]
    api_group: String,
    #[serde(default)]
    resource: String,
    #[serde(default)]
    subresource: String,
}

/// A permission: API group, resource and verb.
type Permission = (String, String, String);

/// The requests of one account.
#[derive(Debug, Default, PartialEq, Eq)]
struct Counts {
    reads: u64,
    writes: u64,
    conflicts: u64,
    throttled: u64,
    denied: u64,
    renewals: u64,
    unchanged: u64,
    /// How often each permission was used.
    used: BTreeMap<Permission, u64>,
    refused: BTreeSet<Permission>,
    /// The last resourceVersion in a response, by uid.
    versions: HashMap<String, String>,
}

pub async fn run(
    name: &str,
    step: &AuditCount,
    cluster: &Cluster<'_>,
    system: &System,
    recorder: &CellRecorder<'_>,
) -> Result<AuditResults, StepError> {
    let (operator_user, started, roles, pid) = match &*locked(&system.operator) {
        Some(OperatorProcess { user, started, roles, child, .. }) => {
            (user.clone(), Some(*started), roles.clone(), Some(child.pid()))
        }
        None => (String::new(), None, Vec::new(), None),
    };
    let pid = pid.filter(|_| step.user.is_none() && step.since.is_none());
    let before = pid.filter(|_| step.time.is_some()).and_then(usage);
    let user = step.user.clone().unwrap_or(operator_user);
    let since = match (&step.since, step.time) {
        (_, Some(time)) => {
            let begun = Mono::now();
            tokio::time::sleep(time.duration()).await;
            begun
        }
        (Some(earlier), None) => recorder.run.started(earlier).unwrap_or_else(Mono::now),
        (None, None) => started.unwrap_or(Mono::from_nanos(0)),
    };
    let until = Mono::now();
    let used = pid.and_then(usage);
    let logs = cluster.local().and_then(|local| local.audit_logs()).map(Path::to_owned);
    let Some(logs) = logs else { return Err(StepError::NotAudited) };
    let searched = user.clone();
    let counted = tokio::task::spawn_blocking(move || count(&logs, &searched, since, until));
    let found =
        counted.await.unwrap_or_else(|panic| std::panic::resume_unwind(panic.into_panic()))?;
    if let Some(needed) = describe(&found.refused) {
        recorder.warn(format!("{user} lacks permissions: {needed}"));
    }
    let unused = unused(&roles, &found.used);
    if !found.used.is_empty() {
        let path = recorder.folder.path().join(format!("{name}-role.yaml"));
        fs::write(&path, role(&found.used))
            .map_err(|source| StepError::Unreadable { path: path.clone(), source })?;
        recorder
            .status(&format!("{name}: the smallest role that would be enough: {}", path.display()));
    }
    let requests = found.reads + found.writes + found.renewals;
    let minutes = until.since(since).as_secs_f64() / 60.0;
    let cpu =
        used.map(|(cpu, _)| cpu.saturating_sub(before.map_or(Duration::ZERO, |(cpu, _)| cpu)));
    Ok(AuditResults {
        cpu: cpu.map(nanoseconds),
        memory: used.map(|(_, memory)| memory),
        requests,
        per_minute: Some(requests as f64 / minutes),
        reads: found.reads,
        writes: found.writes,
        renewals: found.renewals,
        unchanged: found.unchanged,
        most_frequent: found.most_frequent(),
        conflicts: found.conflicts,
        throttled: found.throttled,
        denied: found.denied,
        unused_permissions: unused.map(|unused| unused.len()),
    })
}

/// Counts the requests of `user` between `since` and `until`, in the audit logs in `logs`.
fn count(logs: &Path, user: &str, since: Mono, until: Mono) -> Result<Counts, StepError> {
    let clock = WallOffset::measure();
    let mut counts = Counts::default();
    let entries = fs::read_dir(logs).into_iter().flatten().flatten().map(|entry| entry.path());
    for path in entries.filter(|path| is_audit_log(path)) {
        let failed = |source| StepError::Unreadable { path: path.clone(), source };
        for line in BufReader::new(File::open(&path).map_err(failed)?).lines() {
            let line = line.map_err(failed)?;
            // Most lines belong to other users; skip them without parsing.
            if !line.contains(user) {
                continue;
            }
            // The last line may not be complete.
            let Ok(request) = serde_json::from_str::<AuditEvent>(&line) else { continue };
            let at = clock.monotonic_of(&request.request_received_timestamp);
            if request.user.username == user && at.is_some_and(|at| since <= at && at <= until) {
                counts.add(request);
            }
        }
    }
    Ok(counts)
}

impl Counts {
    fn add(&mut self, request: AuditEvent) {
        // A watch has two lines, and the second only when it ends.
        let stage = if request.verb == "watch" { "ResponseStarted" } else { "ResponseComplete" };
        if request.stage != stage {
            return;
        }
        let reads = ["get", "list", "watch"].contains(&request.verb.as_str());
        let renews = request.object_ref.as_ref().is_some_and(|object| object.resource == "leases");
        *match (reads, renews) {
            (true, _) => &mut self.reads,
            (false, true) => &mut self.renewals,
            (false, false) => &mut self.writes,
        } += 1;
        self.compare(&request);
        let permission = request.object_ref.map(|object| {
            let resource = match object.subresource.as_str() {
                "" => object.resource,
                part => format!("{}/{part}", object.resource),
            };
            (object.api_group, resource, request.verb)
        });
        match request.response_status.code {
            409 => self.conflicts += 1,
            429 => self.throttled += 1,
            403 => {
                self.denied += 1;
                self.refused.extend(permission);
                return;
            }
            _ => {}
        }
        if let Some(permission) = permission {
            *self.used.entry(permission).or_default() += 1;
        }
    }

    /// Counts the write as unchanged if its response has the previous resourceVersion.
    fn compare(&mut self, request: &AuditEvent) {
        let Some(after) = request.response_object.as_ref().and_then(Body::version) else { return };
        if after.uid.is_empty() {
            return;
        }
        let sent = request
            .request_object
            .as_ref()
            .and_then(|body| Some(&body.version()?.resource_version));
        let before = self.versions.insert(after.uid.clone(), after.resource_version.clone());
        let was_there = before.as_ref().is_some_and(|before| *before == after.resource_version);
        self.unchanged += u64::from(was_there || sent == Some(&after.resource_version));
    }

    /// The most frequent request, and how often it was sent.
    fn most_frequent(&self) -> Option<String> {
        let (permission, count) = self.used.iter().max_by_key(|(_, count)| **count)?;
        Some(format!("{count} x {}", describe(&[permission.clone()].into())?))
    }
}

/// Groups the verbs of `permissions` by API group and resource.
fn rules<'a>(
    permissions: impl IntoIterator<Item = &'a Permission>,
) -> BTreeMap<(&'a str, &'a str), Vec<&'a str>> {
    let mut rules = BTreeMap::<_, Vec<_>>::new();
    for (group, resource, verb) in permissions {
        rules.entry((group.as_str(), resource.as_str())).or_default().push(verb.as_str());
    }
    rules
}

/// The smallest role with these permissions; comments say how often each was used.
fn role(permissions: &BTreeMap<Permission, u64>) -> String {
    let mut text = "apiVersion: rbac.authorization.k8s.io/v1\nkind: ClusterRole\n\
                    metadata: { name: smallest }\nrules:\n"
        .to_owned();
    for ((group, resource), verbs) in rules(permissions.keys()) {
        let count = |verb: &&str| {
            let permission = (group.to_owned(), resource.to_owned(), (*verb).to_owned());
            format!("{} {verb}", permissions.get(&permission).unwrap_or(&0))
        };
        let counts: Vec<_> = verbs.iter().map(count).collect();
        let (verbs, counts) = (verbs.join(", "), counts.join(", "));
        text += &format!(
            "  # {counts}\n  - {{ apiGroups: [\"{group}\"], resources: [\"{resource}\"], verbs: [{verbs}] }}\n"
        );
    }
    text
}

/// Formats permissions as `get, list pods; watch orders.shop.io`; `None` if there are none.
fn describe(refused: &BTreeSet<Permission>) -> Option<String> {
    let rules = rules(refused).into_iter().map(|((group, resource), verbs)| {
        let dot = if group.is_empty() { "" } else { "." };
        format!("{} {resource}{dot}{group}", verbs.join(", "))
    });
    let rules: Vec<_> = rules.collect();
    (!rules.is_empty()).then(|| rules.join("; "))
}

/// Returns the permissions that `roles` grant but that were not used. Wildcards cannot be counted
/// and are ignored; `None` if nothing else is granted.
fn unused(roles: &[Value], used: &BTreeMap<Permission, u64>) -> Option<BTreeSet<Permission>> {
    let texts = |rule: &Value, key: &str| -> Vec<String> {
        let texts = rule[key].as_array().into_iter().flatten().filter_map(Value::as_str);
        texts.filter(|text| *text != "*").map(str::to_owned).collect()
    };
    let mut granted = BTreeSet::new();
    for rule in roles.iter().flat_map(|role| role["rules"].as_array()).flatten() {
        for group in texts(rule, "apiGroups") {
            for resource in texts(rule, "resources") {
                let verbs = texts(rule, "verbs").into_iter();
                granted.extend(verbs.map(|verb| (group.clone(), resource.clone(), verb)));
            }
        }
    }
    let names_any = !granted.is_empty();
    granted.retain(|permission| !used.contains_key(permission));
    names_any.then_some(granted)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const USER: &str = "system:serviceaccount:shop:manager";

    fn line(user: &str, verb: &str, stage: &str, code: u16, resource: &str) -> String {
        json!({
            "stage": stage, "verb": verb, "user": { "username": user },
            "requestReceivedTimestamp": kab_evidence::clock::wall().to_string(),
            "responseStatus": { "code": code },
            "objectRef": { "resource": resource, "apiGroup": "shop.example.com" },
        })
        .to_string()
    }

    #[test]
    fn requests_are_counted_by_outcome() {
        let folder = tempfile::tempdir().unwrap();
        let began = Mono::now();
        let lines = [
            line(USER, "watch", "ResponseStarted", 200, "orders"),
            line(USER, "watch", "ResponseComplete", 200, "orders"),
            line(USER, "update", "ResponseComplete", 409, "orders"),
            line(USER, "update", "ResponseComplete", 200, "orders"),
            line(USER, "get", "ResponseComplete", 403, "secrets"),
            line("somebody:else", "get", "ResponseComplete", 200, "secrets"),
            "{\"stage\":".to_owned() + USER,
        ];
        fs::write(folder.path().join("audit.log"), lines.join("\n")).unwrap();
        fs::write(folder.path().join("etcd.log"), &lines[0]).unwrap();
        let later = Mono::now().plus(std::time::Duration::from_secs(60));
        let before = began.minus(std::time::Duration::from_secs(60));
        let found = count(folder.path(), USER, before, later).unwrap();
        let Counts { reads, writes, conflicts, denied, .. } = found;
        assert_eq!([reads, writes, conflicts, denied], [2, 2, 1, 1]);
        assert!(role(&found.used).contains("resources: [\"orders\"], verbs: [update, watch]"));
        assert_eq!(describe(&found.refused).unwrap(), "get secrets.shop.example.com");
        assert_eq!(count(folder.path(), USER, later, later).unwrap(), Counts::default());
    }

    #[test]
    fn writes_without_effect_and_renewals_are_told_apart() {
        let write = |resource: &str, sent: &str, stored: &str| {
            let mut line: Value =
                serde_json::from_str(&line(USER, "update", "ResponseComplete", 200, resource))
                    .unwrap();
            line["requestObject"] = json!({ "metadata": { "resourceVersion": sent } });
            line["responseObject"] =
                json!({ "metadata": { "uid": "u", "resourceVersion": stored } });
            line
        };
        let mut counts = Counts::default();
        let mut add = |line: Value| counts.add(serde_json::from_value(line).unwrap());
        // A change, one without effect, another change, and a patch without effect.
        [("1", "2"), ("2", "2"), ("2", "3"), ("", "3")]
            .into_iter()
            .for_each(|(sent, stored)| add(write("orders", sent, stored)));
        add(write("leases", "3", "4"));
        let mut patch = write("orders", "", "3");
        patch["requestObject"] = json!([{ "op": "test" }, { "op": "add" }, { "op": "add" }]);
        add(patch);
        assert_eq!([counts.writes, counts.unchanged, counts.renewals], [5, 2, 1]);
        assert_eq!(counts.most_frequent().unwrap(), "5 x update orders.shop.example.com");
    }

    #[test]
    fn permissions_that_were_not_used_are_found() {
        let everything = json!({ "apiGroups": ["*"], "resources": ["*"], "verbs": ["*"] });
        let some = json!({ "apiGroups": ["a"], "resources": ["x", "y"], "verbs": ["get", "list"] });
        let roles = |rules: &[&Value]| [json!({ "rules": rules })];
        let of =
            |resource: &str, verb: &str| ("a".to_owned(), resource.to_owned(), verb.to_owned());
        let used = [of("x", "get"), of("x", "list"), of("y", "get")].map(|one| (one, 1)).into();
        assert_eq!(unused(&roles(&[&some, &everything]), &used), Some([of("y", "list")].into()));
        assert_eq!(unused(&roles(&[&everything]), &used), None);
    }
}
