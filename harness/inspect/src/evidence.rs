//! The scenarios whose published reports the findings link to.

/// The name of a scenario.
#[derive(Debug, Clone, Copy, PartialEq, Eq, serde::Serialize)]
#[serde(transparent)]
pub struct Evidence {
    pub scenario: &'static str,
}

/// Calls `$apply` with the list. The crate `kab` embeds these reports, so that publishing one compiles no other crate.
#[macro_export]
macro_rules! with_evidence {
    ($apply:ident) => {
        $apply! {
            ADMISSION_OUTAGE = "admission-outage",
            APPLY_AFTER_VERSION_REMOVAL = "apply-after-version-removal",
            CASCADE_DELETE = "cascade-delete",
            CONVERSION_OUTAGE = "conversion-outage",
            ETCD_QUOTA_BROWNOUT = "etcd-quota-brownout",
            MEMORY_CRASH_LOOP = "memory-crash-loop",
            OBJECT_SIZE_CEILING = "object-size-ceiling",
            RBAC_LEAK = "rbac-leak",
            RESTORE_ONE_APPLICATION = "restore-one-application",
            REVISION_GROWTH = "revision-growth",
            SCHEMA_EVOLUTION_LOSS = "schema-evolution-loss",
            STUCK_DELETES = "stuck-deletes",
            WATCH_STORM = "watch-storm",
            WEBHOOK_FAILURES = "webhook-failures",
        }
    };
}

macro_rules! constants {
    ($($name:ident = $scenario:literal,)*) => {
        $(pub const $name: Evidence = Evidence { scenario: $scenario };)*
    };
}

with_evidence!(constants);
