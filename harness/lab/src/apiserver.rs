//! The API server's features that need files or variables besides flags: encryption at rest, the
//! audit log, tracing, and limits for CPU and memory. They are the same for `local` and `kind`.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fs, io};

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use kab_evidence::record::APISERVER_CPUS;

use crate::local::Flags;
use crate::secrets::write_with_mode;

/// The flags that refer to the generated files, so that users cannot set them.
pub(crate) const FLAGS: [&str; 4] =
    ["encryption-provider-config", "audit-policy-file", "audit-log-path", "tracing-config-file"];

/// The Unix socket in [`folder`] to which the API server sends its spans, with OTLP/gRPC. Unlike an
/// address of this machine, it is known before the network of a kind cluster exists.
pub const SPANS_SOCKET: &str = "spans.sock";

const ENCRYPTION_FILE: &str = "encryption.yaml";
const AUDIT_FILE: &str = "audit-policy.yaml";
const TRACING_FILE: &str = "tracing.yaml";

/// Optional features of the API server. The default has none.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Features {
    /// Limits the CPU cores.
    pub cpus: Option<u32>,
    /// Only kind applies it. On `local`, the caller must enforce it.
    pub memory: Option<MemoryLimit>,
    /// `GOMEMLIMIT`, in bytes.
    pub go_mem_limit: Option<u64>,
    /// Traces all requests to [`SPANS_SOCKET`].
    pub tracing: bool,
    /// Encrypts all resources at rest.
    pub encryption: bool,
    /// Enables the audit log at this policy level, such as `Metadata`.
    pub audit: Option<String>,
    /// If set, also audits the responses to writes by service accounts outside this group.
    pub audit_changes_except: Option<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MemoryLimit {
    pub bytes: u64,
    /// The longest delay before a killed server starts again.
    pub max_backoff: Duration,
}

/// Returns the folder with the files of the features, in the folder of a lab.
pub fn folder(lab: &Path) -> PathBuf {
    lab.join("apiserver")
}

/// The name prefix of audit logs, including rotated ones such as
/// `audit-2026-12-18T21-20-00.000.log`.
pub(crate) const AUDIT: &str = "audit";

/// Returns true if this file in a lab's log folder is an audit log.
pub fn is_audit_log(file: &Path) -> bool {
    let name = file.file_name().unwrap_or_default().to_string_lossy();
    name.strip_prefix(AUDIT).is_some_and(|rest| rest.starts_with(['.', '-']))
}

/// Encrypts all resources with a random key. `*.*` includes custom resources, since Kubernetes
/// 1.27.
fn encryption() -> String {
    let key: [u8; 32] = rand::random();
    let key = BASE64_STANDARD.encode(key);
    format!(
        "apiVersion: apiserver.config.k8s.io/v1\nkind: EncryptionConfiguration\nresources:\n\
         - resources: [\"*.*\"]\n  providers:\n  - secretbox: {{keys: [{{name: lab, secret: {key}}}]}}\n  \
         - identity: {{}}\n"
    )
}

/// Logs each request once, at `level`. If `except` is set, also logs the responses to writes by
/// service accounts outside that group.
fn audit_policy(level: &str, except: Option<&str>) -> String {
    let changes = except.map(|group| {
        format!(
            "- {{level: {level}, userGroups: [\"{group}\"]}}\n\
             - {{level: RequestResponse, userGroups: [\"system:serviceaccounts\"], \
             verbs: [create, update, patch], omitManagedFields: true}}\n"
        )
    });
    format!(
        "apiVersion: audit.k8s.io/v1\nkind: Policy\nomitStages: [RequestReceived]\nrules:\n\
         {}- {{level: {level}}}\n",
        changes.unwrap_or_default()
    )
}

/// Samples all requests. The API server continues a client's trace only for `system:masters` and
/// `system:monitoring`, and measured clients are in neither group. For them it starts a linked
/// trace, with its own sampling decision (KEP-647).
fn tracing(folder: &str) -> String {
    format!(
        "apiVersion: apiserver.config.k8s.io/v1\nkind: TracingConfiguration\n\
         endpoint: unix://{folder}/{SPANS_SOCKET}\nsamplingRatePerMillion: 1000000\n"
    )
}

impl Features {
    /// Writes the configuration files to `folder`, which the API server sees as `seen`.
    pub(crate) fn write(&self, folder: &Path, seen: &str) -> io::Result<()> {
        let except = self.audit_changes_except.as_deref();
        let files = [
            self.encryption.then(|| (ENCRYPTION_FILE, encryption())),
            self.audit.as_deref().map(|level| (AUDIT_FILE, audit_policy(level, except))),
            self.tracing.then(|| (TRACING_FILE, tracing(seen))),
        ];
        fs::create_dir_all(folder)?;
        let mut files = files.into_iter().flatten();
        files.try_for_each(|(name, text)| write_with_mode(&folder.join(name), &text, 0o600))
    }

    /// Returns the flags for an API server that sees the files in `folder`.
    pub(crate) fn flags(&self, folder: &Path, audit_log: &Path) -> Flags {
        let audits = self.audit.is_some();
        let paths = [
            self.encryption.then(|| folder.join(ENCRYPTION_FILE)),
            audits.then(|| folder.join(AUDIT_FILE)),
            audits.then(|| audit_log.to_owned()),
            self.tracing.then(|| folder.join(TRACING_FILE)),
        ];
        let flag = |(name, path): (&str, Option<PathBuf>)| {
            Some((name.to_owned(), path?.to_string_lossy().into_owned()))
        };
        FLAGS.into_iter().zip(paths).filter_map(flag).collect()
    }

    /// Returns the environment variables of the API server.
    pub(crate) fn environment(&self) -> Vec<(&'static str, String)> {
        // Go does the same in a container with this CPU limit.
        let cpus = self.cpus.map(|cpus| ("GOMAXPROCS", cpus.to_string()));
        let memory = self.go_mem_limit.map(|bytes| ("GOMEMLIMIT", bytes.to_string()));
        // Exports spans every 0.5 s instead of 5 s, to limit clock drift until they arrive. The
        // queue is larger, so that a busy server drops none.
        let export = [("OTEL_BSP_SCHEDULE_DELAY", "500"), ("OTEL_BSP_MAX_QUEUE_SIZE", "65536")];
        let export = export.into_iter().filter(|_| self.tracing);
        export.map(|(name, value)| (name, value.to_owned())).chain(cpus).chain(memory).collect()
    }

    /// Describes the features for the run record.
    pub fn settings(&self) -> BTreeMap<String, String> {
        let all = [
            ("encryption at rest", self.encryption.then(|| "secretbox, *.*".to_owned())),
            ("audit log", self.audit.clone()),
            ("GOMEMLIMIT", self.go_mem_limit.map(|bytes| format!("{} MiB", bytes >> 20))),
            (APISERVER_CPUS, self.cpus.map(|cpus| cpus.to_string())),
        ];
        all.into_iter().filter_map(|(name, value)| Some((name.to_owned(), value?))).collect()
    }

    /// Returns a sentence to append to the test conditions, if a feature distorts measurements.
    pub const fn fidelity(&self) -> &'static str {
        match self.tracing {
            true => {
                " The API server traces every request. This uses CPU time, so latencies are higher \
                 than without tracing."
            }
            false => "",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rotated_audit_logs_and_those_of_other_apiservers_are_audit_logs() {
        for name in ["audit.log", "audit-1.log", "audit-2026-12-18T21-20-00.000.log"] {
            assert!(is_audit_log(&Path::new("/logs").join(name)), "{name}");
        }
        for name in ["kube-apiserver.log", "auditor.log", "etcd.log"] {
            assert!(!is_audit_log(&Path::new("/audit").join(name)), "{name}");
        }
    }

    #[test]
    fn each_flag_names_a_file_that_was_written() {
        let folder = tempfile::tempdir().unwrap();
        let audit = Some("Metadata".to_owned());
        let all = Features { tracing: true, encryption: true, audit, ..Features::default() };
        all.write(folder.path(), "/seen").unwrap();
        let flags = all.flags(folder.path(), Path::new("/dev/null"));
        assert_eq!(flags.len(), FLAGS.len());
        assert!(flags.values().all(|path| Path::new(path).exists()), "{flags:?}");
        let tracing = fs::read_to_string(&flags["tracing-config-file"]).unwrap();
        assert!(tracing.contains("\nendpoint: unix:///seen/spans.sock\n"), "{tracing}");
        assert_eq!(Features::default().flags(folder.path(), folder.path()), Flags::new());
    }

    #[test]
    fn no_two_labs_have_the_same_key() {
        assert!(encryption().contains("secretbox"));
        assert_ne!(encryption(), encryption());
    }
}
