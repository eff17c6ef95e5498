//! The published reports that findings link to. They are part of the binary, so that the links work
//! offline and match this version of kab.

/// The published report of one scenario.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Evidence {
    pub scenario: &'static str,
    pub html: &'static str,
}

impl serde::Serialize for Evidence {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.scenario)
    }
}

macro_rules! published {
    ($($name:ident = $scenario:literal,)*) => {$(
        pub const $name: Evidence = Evidence {
            scenario: $scenario,
            html: include_str!(concat!("../../../reports/published/", $scenario, "/report.html")),
        };
    )*};
}

published! {
    ADMISSION_OUTAGE = "admission-outage",
    APPLY_AFTER_VERSION_REMOVAL = "apply-after-version-removal",
    CASCADE_DELETE = "cascade-delete",
    CONVERSION_OUTAGE = "conversion-outage",
    ETCD_QUOTA_BROWNOUT = "etcd-quota-brownout",
    OBJECT_SIZE_CEILING = "object-size-ceiling",
    RBAC_LEAK = "rbac-leak",
    RESTORE_ONE_APPLICATION = "restore-one-application",
    REVISION_GROWTH = "revision-growth",
    SCHEMA_EVOLUTION_LOSS = "schema-evolution-loss",
    STUCK_DELETES = "stuck-deletes",
    WEBHOOK_FAILURES = "webhook-failures",
}
