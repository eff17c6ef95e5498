//! The deliberate defects of a system under test. The naive system has all of them and the hardened
//! system none; a scenario can switch each one to measure its effect.

use std::collections::BTreeSet;

use kab_scenario::model::Switches;
pub use kab_scenario::model::{Defect, System};
use serde::{Deserialize, Serialize};

/// The set of enabled defects.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Defects(BTreeSet<Defect>);

impl Defects {
    /// Returns all defects of the original application.
    pub fn all() -> Self {
        Self(Defect::ALL.map(|(defect, ..)| defect).into())
    }

    /// Returns the default defects of `system`.
    pub fn of(system: System) -> Self {
        if system == System::Naive { Self::all() } else { Self::none() }
    }

    /// Returns the defects of `system` after applying a scenario's `switches`. Only systems that
    /// use custom resources can have defects.
    pub fn switched(system: System, switches: &Switches) -> Self {
        let switches = switches.0.iter().filter(|_| system.on_kubernetes());
        switches.fold(Self::of(system), |defects, (defect, on)| defects.with(*defect, *on))
    }

    /// Returns the names as scenarios spell them.
    pub fn names(&self) -> Vec<String> {
        self.0.iter().map(|defect| defect.name().to_owned()).collect()
    }

    pub const fn none() -> Self {
        Self(BTreeSet::new())
    }

    pub fn has(&self, defect: Defect) -> bool {
        self.0.contains(&defect)
    }

    /// Switches `defect` on or off.
    #[must_use]
    pub fn with(mut self, defect: Defect, on: bool) -> Self {
        if on {
            self.0.insert(defect)
        } else {
            self.0.remove(&defect)
        };
        self
    }
}

impl FromIterator<Defect> for Defects {
    fn from_iter<I: IntoIterator<Item = Defect>>(defects: I) -> Self {
        Self(defects.into_iter().collect())
    }
}

/// Returns true if the CRD has a status subresource, which stores dead letters and notifications.
/// The original application has none.
pub fn has_status(defects: &Defects) -> bool {
    [Defect::NoSchema, Defect::NoRetry, Defect::ForgetfulReplicas]
        .into_iter()
        .any(|defect| !defects.has(defect))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn switches(json: serde_json::Value) -> Switches {
        serde_json::from_value(json).unwrap()
    }

    #[test]
    fn switches_apply_only_to_kubernetes_systems() {
        let changed = switches(serde_json::json!({ "noRetry": false, "failOpen": true }));
        let naive = Defects::switched(System::Naive, &changed);
        assert_eq!(naive, Defects::all().with(Defect::NoRetry, false));
        assert_eq!(naive.names().len(), 14);
        let hardened = Defects::switched(System::Hardened, &changed);
        assert_eq!(hardened.names(), ["failOpen"]);
        assert_eq!(Defects::switched(System::Conventional, &changed), Defects::none());
        assert_eq!(Defects::switched(System::Naive, &Switches::default()), Defects::all());
    }
}
