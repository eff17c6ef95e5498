//! Classifies a risk by whether it occurs in all designs on Kubernetes, or only in some.

use kab_evidence::record::Verdict::{self, Confirmed, Inconclusive, Refuted};
use serde::Serialize;

/// The combined verdict of all systems on Kubernetes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum RiskGroup {
    /// Confirmed in all of them.
    Always,
    /// Confirmed in the only one that was tested.
    Single,
    /// Confirmed in some, and refuted in others.
    Sometimes,
    /// A verdict is inconclusive, or no system was tested.
    Open,
    /// Refuted in all of them.
    Never,
}

impl RiskGroup {
    /// Combines the verdicts of the systems on Kubernetes.
    pub(super) fn of(verdicts: impl Iterator<Item = Verdict> + Clone) -> Self {
        let has = |wanted: Verdict| verdicts.clone().any(|verdict| verdict == wanted);
        match (has(Confirmed), has(Refuted), has(Inconclusive)) {
            (true, true, _) => Self::Sometimes,
            (true, false, false) if verdicts.clone().count() == 1 => Self::Single,
            (true, false, false) => Self::Always,
            (false, true, false) => Self::Never,
            _ => Self::Open,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn verdicts_of_systems_are_combined() {
        let of = |verdicts: &[Verdict]| RiskGroup::of(verdicts.iter().copied());
        assert_eq!(of(&[Confirmed, Confirmed]), RiskGroup::Always);
        assert_eq!(of(&[Confirmed]), RiskGroup::Single);
        assert_eq!(of(&[Refuted]), RiskGroup::Never);
        assert_eq!(of(&[Confirmed, Refuted, Inconclusive]), RiskGroup::Sometimes);
    }

    #[test]
    fn an_inconclusive_verdict_leaves_the_group_open() {
        let of = |verdicts: &[Verdict]| RiskGroup::of(verdicts.iter().copied());
        assert_eq!(of(&[Confirmed, Inconclusive]), RiskGroup::Open);
        assert_eq!(of(&[Refuted, Inconclusive]), RiskGroup::Open);
        assert_eq!(of(&[]), RiskGroup::Open);
    }
}
