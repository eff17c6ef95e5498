//! The format of `spec.defects`, which switches known defects of the original application
//! (crixo/k8s-as-backend) on or off in a system under test.

use std::borrow::Cow;
use std::collections::BTreeMap;

use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::{Deserialize, Serialize};
use serde_json::{Map, json};

/// A known defect; [`Defect::ALL`] describes each one. Defects are numbered in this order, from 1.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Defect {
    ClusterAdmin,
    NoSchema,
    AlwaysValid,
    FailOpen,
    SharedWebhook,
    NoRetry,
    NamelessDeletes,
    CrashOnSilence,
    ReplayOnStart,
    ForgetfulReplicas,
    OneStatus,
    EveryReplicaNotifies,
    UnboundedList,
    MakeOnceOperator,
    SharedCertificate,
}

impl Defect {
    /// Each defect with its name and its description for the JSON schema.
    pub const ALL: [(Self, &'static str, &'static str); 15] = [
        (
            Self::ClusterAdmin,
            "clusterAdmin",
            "The applications' account has the role `cluster-admin`.",
        ),
        (Self::NoSchema, "noSchema", "The CRD has no schema, so the API server stores any field."),
        (Self::AlwaysValid, "alwaysValid", "The webhook accepts every write."),
        (
            Self::FailOpen,
            "failOpen",
            "The API server stores writes without validation while the webhook is down.",
        ),
        (
            Self::SharedWebhook,
            "sharedWebhook",
            "Each instance's webhook also validates the writes of other instances.",
        ),
        (Self::NoRetry, "noRetry", "The informer does not retry failed notifications."),
        (
            Self::NamelessDeletes,
            "namelessDeletes",
            "Delete notifications do not contain the id of the object.",
        ),
        (
            Self::CrashOnSilence,
            "crashOnSilence",
            "The informer exits when a subscriber does not respond.",
        ),
        (
            Self::ReplayOnStart,
            "replayOnStart",
            "The informer repeats all notifications at each start.",
        ),
        (
            Self::ForgetfulReplicas,
            "forgetfulReplicas",
            "Each gateway replica keeps notifications only in memory.",
        ),
        (Self::OneStatus, "oneStatus", "The gateway returns the same status for every error."),
        (
            Self::EveryReplicaNotifies,
            "everyReplicaNotifies",
            "Every replica of an informer sends notifications.",
        ),
        (
            Self::UnboundedList,
            "unboundedList",
            "The gateway returns lists without a limit and without pages.",
        ),
        (
            Self::MakeOnceOperator,
            "makeOnceOperator",
            "The operator neither updates nor deletes the objects that it created.",
        ),
        (Self::SharedCertificate, "sharedCertificate", "Instances share one certificate."),
    ];

    /// Returns the name used in scenario files.
    pub fn name(self) -> &'static str {
        let found = Self::ALL.iter().find(|(defect, ..)| *defect == self);
        found.map_or("", |(_, name, _)| name)
    }
}

/// Defects to switch on or off. Unlisted defects keep the system's default.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Switches(pub BTreeMap<Defect, bool>);

impl Switches {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

/// Lists each defect as a property, so that editors can complete it and `--set` can resolve it.
impl JsonSchema for Switches {
    fn schema_name() -> Cow<'static, str> {
        "Switches".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        let fields: Map<_, _> = Defect::ALL
            .iter()
            .map(|(_, name, what)| {
                ((*name).to_owned(), json!({ "type": "boolean", "description": what }))
            })
            .collect();
        let mut schema = Schema::default();
        schema.insert("type".to_owned(), json!("object"));
        schema.insert(
            "description".to_owned(),
            json!("Switches known defects on (true) or off (false)."),
        );
        schema.insert("properties".to_owned(), fields.into());
        schema.insert("additionalProperties".to_owned(), json!(false));
        schema
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_those_that_serde_reads() {
        for (defect, name, _) in Defect::ALL {
            assert_eq!(serde_json::to_value(defect).unwrap(), name);
            assert_eq!(defect.name(), name);
        }
    }
}
