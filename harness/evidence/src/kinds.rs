//! The kinds of steps and faults, with their names in a run folder. Some of these names are older than those in scenarios.

use serde::{Deserialize, Serialize};

/// Declares an enum that is stored as a text. `kab report` rewrites the records of other versions, so an unknown name is kept.
macro_rules! stored_names {
    ($(#[$comment:meta])* $name:ident { $($(#[$note:meta])* $variant:ident: $text:literal,)* }) => {
        $(#[$comment])*
        #[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
        #[serde(from = "String", into = "String")]
        pub enum $name {
            $($(#[$note])* $variant,)*
            Unknown(String),
        }

        impl $name {
            pub fn name(&self) -> &str {
                match self {
                    $(Self::$variant => $text,)*
                    Self::Unknown(name) => name,
                }
            }
        }

        impl From<&str> for $name {
            fn from(name: &str) -> Self {
                match name {
                    $($text => Self::$variant,)*
                    other => Self::Unknown(other.to_owned()),
                }
            }
        }

        impl From<String> for $name {
            fn from(name: String) -> Self {
                name.as_str().into()
            }
        }

        impl From<$name> for String {
            fn from(value: $name) -> Self {
                value.name().to_owned()
            }
        }
    };
}

stored_names! {
    StepVerb {
        Access: "access",
        Apply: "apply",
        Audit: "audit",
        Boundary: "boundary",
        Check: "check",
        Contend: "contend",
        Copy: "copy",
        Disturb: "disturb",
        Etcd: "etcd",
        Fault: "fault",
        History: "history",
        Load: "load",
        /// One rate of a search, which is measured like a step. Its warm-up is excluded.
        Probe: "probe",
        Request: "attempt",
        ScanFiles: "canary",
        Search: "search",
        Seed: "seed",
        Servers: "servers",
        Sql: "sql",
        Subscribe: "subscribe",
        Transfer: "transfer",
        Wait: "wait",
        Webhook: "webhook",
    }
}

impl Default for StepVerb {
    fn default() -> Self {
        Self::Unknown(String::new())
    }
}

stored_names! {
    /// What a scenario did to a process, a node or a subscriber.
    FaultKind {
        Kill: "kill",
        Pause: "stop",
        Resume: "continue",
        Restart: "restart",
        NodeHealthy: "well",
        NodeFrozen: "frozen",
        NodeIsolated: "cut",
        NodeSlow: "slow",
        NodeDrained: "drained",
        DiskFull: "full",
        DiskThrottled: "throttled",
        SubscriberNormal: "normal",
        SubscriberRejects: "refuse",
        SubscriberSilent: "silent",
        SubscriberDown: "down",
    }
}

impl FaultKind {
    /// Returns true if this ends an earlier fault.
    pub const fn is_revert(&self) -> bool {
        matches!(self, Self::Resume | Self::Restart | Self::NodeHealthy | Self::SubscriberNormal)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn old_and_unknown_names_are_written_as_they_were_read() {
        let text = r#"["attempt","teleport"]"#;
        let verbs: Vec<StepVerb> = serde_json::from_str(text).unwrap();
        assert_eq!(verbs, [StepVerb::Request, StepVerb::Unknown("teleport".into())]);
        assert_eq!(serde_json::to_string(&verbs).unwrap(), text);
    }
}
