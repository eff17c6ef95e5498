//! Generates the API server's configuration files and flags for encryption at rest and audit
//! logging.

use std::path::{Path, PathBuf};

use base64::Engine;
use base64::prelude::BASE64_STANDARD;

use super::plan::Plan;
use super::spec::{ENCRYPTION_AND_AUDIT_FLAGS, numbered};

/// The name prefix of audit logs, including rotated ones such as
/// `audit-2026-12-18T21-20-00.000.log`.
const AUDIT: &str = "audit";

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

impl Plan<'_> {
    fn encryption_config(&self) -> PathBuf {
        self.dir.join("encryption.yaml")
    }

    fn audit_policy(&self) -> PathBuf {
        self.dir.join("audit-policy.yaml")
    }

    /// Each API server needs its own file, or they would overwrite each other's entries.
    fn audit_log(&self, index: usize) -> Option<PathBuf> {
        let name = format!("{}.log", numbered(AUDIT, index));
        self.spec.audit.is_some().then(|| self.logs.join(name))
    }

    /// Returns the path and content of each configuration file to write.
    pub(super) fn config_files(&self) -> Vec<(PathBuf, String)> {
        let encryption = self.spec.encryption.then(|| (self.encryption_config(), encryption()));
        let audit = self.spec.audit.as_deref();
        let except = self.spec.audit_changes_except.as_deref();
        let audit = audit.map(|level| (self.audit_policy(), audit_policy(level, except)));
        encryption.into_iter().chain(audit).collect()
    }

    /// Returns the flags that point API server `index` to its files.
    pub(super) fn encryption_and_audit_flags(&self, index: usize) -> Vec<(String, PathBuf)> {
        let [encryption, policy, log] = ENCRYPTION_AND_AUDIT_FLAGS.map(str::to_owned);
        let encrypts = self.spec.encryption.then(|| (encryption, self.encryption_config()));
        let audits = self.audit_log(index).map(|file| [(policy, self.audit_policy()), (log, file)]);
        encrypts.into_iter().chain(audits.into_iter().flatten()).collect()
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
    fn no_two_labs_have_the_same_key() {
        assert!(encryption().contains("secretbox"));
        assert_ne!(encryption(), encryption());
    }
}
