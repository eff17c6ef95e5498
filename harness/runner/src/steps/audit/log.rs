//! Counts the requests of one account in the API server's audit log.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::fs::{self, File};
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};

use kab_evidence::clock::{Mono, WallOffset};
use kab_lab::apiserver::is_audit_log;
use serde::Deserialize;
use serde::de::IgnoredAny;

use super::changes::Changes;
use super::role::{Permission, describe};
use crate::cluster::Cluster;
use crate::steps::StepError;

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

impl AuditEvent {
    /// Whether it is a successful update or patch of anything but an Event or a Lease.
    fn is_update(&self) -> bool {
        let is_state = |object: &Object| !["events", "leases"].contains(&object.resource.as_str());
        ["update", "patch"].contains(&self.verb.as_str())
            && self.response_status.code == 200
            && self.object_ref.as_ref().is_some_and(is_state)
    }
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

/// The requests of one account.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Counts {
    pub reads: u64,
    /// Requests other than get, list and watch, except those for Leases.
    pub writes: u64,
    /// Responses with status 409.
    pub conflicts: u64,
    /// Responses with status 429.
    pub throttled: u64,
    /// Responses with status 403.
    pub denied: u64,
    /// Writes of Leases, as for leader election.
    pub renewals: u64,
    /// Writes that left the resourceVersion as it was.
    pub unchanged: u64,
    /// How often each permission was used.
    pub used: BTreeMap<Permission, u64>,
    /// The permissions of the requests that got status 403.
    pub refused: BTreeSet<Permission>,
    /// `create` permissions that an update or a server-side apply needed for a new object.
    pub implied: BTreeSet<Permission>,
    /// Empty unless the [`Window`] asks for it.
    pub changes: Changes,
    /// The last resourceVersion in a response, by uid.
    versions: HashMap<String, String>,
}

/// The time in which requests count.
#[derive(Debug, Clone, Copy)]
pub struct Window {
    pub since: Mono,
    pub until: Mono,
    /// Whether to fill [`Counts::changes`], which keeps each written object in memory.
    pub tracks_changes: bool,
}

/// Counts the requests of `user`.
pub async fn read(cluster: &Cluster<'_>, user: &str, window: Window) -> Result<Counts, StepError> {
    let logs = cluster.audit_logs().ok_or(StepError::NotAudited)?;
    let (logs, user) = (logs.to_owned(), user.to_owned());
    let counted = tokio::task::spawn_blocking(move || count(&logs, &user, window));
    counted.await.unwrap_or_else(|panic| std::panic::resume_unwind(panic.into_panic()))
}

fn count(logs: &Path, user: &str, window: Window) -> Result<Counts, StepError> {
    let Window { since, until, tracks_changes } = window;
    let clock = WallOffset::measure();
    let mut counts = Counts::default();
    for path in audit_logs(logs)? {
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
                if tracks_changes && request.is_update() {
                    counts.changes.add(&line);
                }
                counts.add(request);
            }
        }
    }
    Ok(counts)
}

/// Fails if there are none, because that must not look like an account without requests.
fn audit_logs(folder: &Path) -> Result<Vec<PathBuf>, StepError> {
    let failed = |source| StepError::Unreadable { path: folder.to_owned(), source };
    let mut logs = Vec::new();
    for entry in fs::read_dir(folder).map_err(failed)? {
        logs.push(entry.map_err(failed)?.path());
    }
    logs.retain(|path| is_audit_log(path));
    if logs.is_empty() { Err(StepError::NotAudited) } else { Ok(logs) }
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
            201 => self.implied.extend(
                permission
                    .clone()
                    .filter(|one| one.2 != "create")
                    .map(|(group, resource, _)| (group, resource, "create".to_owned())),
            ),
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
    pub fn most_frequent(&self) -> Option<String> {
        let (permission, count) = self.used.iter().max_by_key(|(_, count)| **count)?;
        Some(format!("{count} x {}", describe(&[permission.clone()].into())?))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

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
        let from = |since| Window { since, until: later, tracks_changes: false };
        let found = count(folder.path(), USER, from(before)).unwrap();
        let Counts { reads, writes, conflicts, denied, .. } = found;
        assert_eq!([reads, writes, conflicts, denied], [2, 2, 1, 1]);
        assert_eq!(found.used.len(), 2);
        assert_eq!(describe(&found.refused).unwrap(), "get secrets.shop.example.com");
        assert_eq!(count(folder.path(), USER, from(later)).unwrap(), Counts::default());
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
    fn a_missing_log_gives_no_count() {
        let folder = tempfile::tempdir().unwrap();
        let window = Window { since: Mono::now(), until: Mono::now(), tracks_changes: false };
        assert!(count(folder.path(), USER, window).is_err());
        assert!(count(&folder.path().join("absent"), USER, window).is_err());
    }

    #[test]
    fn an_apply_that_creates_needs_create() {
        let implied = |code| {
            let mut counts = Counts::default();
            counts.add(
                serde_json::from_str(&line(USER, "patch", "ResponseComplete", code, "orders"))
                    .unwrap(),
            );
            describe(&counts.implied)
        };
        assert_eq!(implied(201).unwrap(), "create orders.shop.example.com");
        assert_eq!(implied(200), None);
    }
}
