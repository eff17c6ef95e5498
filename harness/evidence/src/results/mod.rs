//! What a step measures itself, as opposed to what is derived from the operation log and spans.
//!
//! Each verb has one type, which the runner writes and the evaluation reads, so the compiler checks
//! the names on both sides. The record keeps the JSON form, [`StepResults`]: `kab report` rewrites
//! records of other versions of kab, and must neither add nor drop keys.

mod concurrency;
mod disturb;
mod history;
mod layer;
mod maintenance;
mod requests;
pub mod round;
mod security;
mod traffic;

use std::collections::BTreeMap;

use schemars::{Schema, SchemaGenerator};
use serde::de::DeserializeOwned;
use serde::de::value::MapDeserializer;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::credentials::{Credentials, registered};
use crate::kinds::StepVerb;

pub use concurrency::*;
pub use disturb::*;
pub use history::*;
pub use layer::Layer;
pub use maintenance::*;
pub use requests::*;
pub use security::*;
pub use traffic::*;

/// The result type of a step verb.
pub trait VerbResults: Serialize + DeserializeOwned + Default {
    /// The values of `verb` in the step records that have results of this type.
    const VERBS: &[StepVerb];
}

macro_rules! verbs {
    (
        measured { $($measured:ty: $verb:ident,)* }
        internal { $($internal:ty: [$($verbs:ident),*],)* }
    ) => {
        $(impl VerbResults for $measured {
            const VERBS: &[StepVerb] = &[StepVerb::$verb];
        })*
        $(impl VerbResults for $internal {
            const VERBS: &[StepVerb] = &[$(StepVerb::$verbs),*];
        })*

        /// Returns true if claims read the results of a step whose record has this `verb`.
        pub fn is_measured(verb: &StepVerb) -> bool {
            matches!(verb, $(StepVerb::$verb)|*)
        }

        /// Returns the schema of the results of each such verb, which names its measurements.
        pub fn schemas(generator: &mut SchemaGenerator) -> Vec<(StepVerb, Schema)> {
            vec![$((StepVerb::$verb, generator.subschema_for::<$measured>())),*]
        }
    };
}

// `webhook` has no results.
verbs! {
    // Each field is a measurement; see `crate::measure`.
    measured {
        AccessResults: Access,
        ApplyResults: Apply,
        AuditResults: Audit,
        BoundaryResults: Boundary,
        ContendResults: Contend,
        CopyResults: Copy,
        DisturbResults: Disturb,
        EtcdResults: Etcd,
        FaultResults: Fault,
        ScanFilesResults: ScanFiles,
        ServersResults: Servers,
        SqlResults: Sql,
        TransferResults: Transfer,
        WaitResults: Wait,
    }
    // Only the evaluation reads these, together with the step's files.
    internal {
        CheckResults: [Check],
        HistoryResults: [History],
        LoadResults: [Load, Probe],
        RequestResults: [Request],
        SearchResults: [Search],
        SeedResults: [Seed],
        SubscribeResults: [Subscribe],
    }
}

/// The results of any step, as stored in `record.json`. Empty if the step did not finish.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct StepResults(BTreeMap<String, Value>);

/// The key under which a step stores why it could not observe.
const UNREADABLE: &str = "unreadable";

impl StepResults {
    /// Marks the results of a step that could not read what it should observe. They must contain no count.
    #[must_use]
    pub fn unreadable(mut self, why: String) -> Self {
        self.0.insert(UNREADABLE.to_owned(), why.into());
        self
    }

    pub fn why_unreadable(&self) -> Option<&str> {
        self.0.get(UNREADABLE)?.as_str()
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns all results, for claims and exports, which address them by name.
    pub const fn as_json(&self) -> &BTreeMap<String, Value> {
        &self.0
    }

    /// Removes the credentials of the run from each text.
    pub fn redact(&mut self) {
        let credentials = registered();
        self.0.values_mut().for_each(|value| credentials.redact_json(value, Credentials::redact));
    }

    /// Reads the results as a `T`. Missing or malformed fields get their defaults, so that one bad
    /// field cannot hide another, such as the list of failed workers.
    pub fn parse<T: VerbResults>(&self) -> T {
        let fields = || self.0.iter().map(|(key, value)| (key.as_str(), value));
        let is_valid = |field: &(&str, &Value)| from_fields::<T>(std::iter::once(*field)).is_some();
        from_fields(fields()).or_else(|| from_fields(fields().filter(is_valid))).unwrap_or_default()
    }

    /// Reads the results as a `T`, applies `change`, and stores that `T` instead.
    pub fn update<T: VerbResults>(&mut self, change: impl FnOnce(&mut T)) {
        let mut results = self.parse::<T>();
        change(&mut results);
        *self = results.into();
    }
}

fn from_fields<'a, T: VerbResults>(
    fields: impl Iterator<Item = (&'a str, &'a Value)>,
) -> Option<T> {
    T::deserialize(MapDeserializer::<_, serde_json::Error>::new(fields)).ok()
}

impl<T: VerbResults> From<T> for StepResults {
    fn from(results: T) -> Self {
        // Cannot fail: every result type is a JSON object with string keys.
        serde_json::to_value(results).and_then(serde_json::from_value).unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn results_of_another_version_are_readable_and_stay_unchanged() {
        let text = r#"{"lostWorkers":["w"],"media":7,"scheduled":5,"unknown":{"b":1,"a":null}}"#;
        let stored: StepResults = serde_json::from_str(text).unwrap();
        let load: LoadResults = stored.parse();
        assert_eq!((load.scheduled, load.media, load.lost_workers.len()), (Some(5), None, 1));
        assert_eq!(serde_json::to_string(&stored).unwrap(), text);
    }

    #[test]
    fn keys_are_sorted_and_absent_fields_omitted() {
        let results = SubscribeResults { watchers: Some(2), opened: Some(1), ..Default::default() };
        let text = serde_json::to_string(&StepResults::from(results)).unwrap();
        assert_eq!(text, r#"{"opened":1,"watchers":2}"#);
    }
}
