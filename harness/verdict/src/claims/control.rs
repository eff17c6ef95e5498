//! Applies control checks. A scenario that reports a risk where there is none, or misses an
//! injected fault, cannot be trusted.
//!
//! So if a control check fails, all other verdicts for that system become inconclusive.

use kab_evidence::record::{Verdict, VerdictRecord};
use kab_scenario::model::Claim;

/// Makes the verdicts of a system inconclusive if one of its control checks has an unexpected
/// verdict. A control check without `expect` must be confirmed.
pub(crate) fn apply_controls(verdicts: &mut [VerdictRecord], claims: &[Claim]) {
    let is_control = |verdict: &VerdictRecord| {
        claims.iter().any(|claim| claim.id == verdict.claim && claim.control)
    };
    let failed: Vec<VerdictRecord> = verdicts
        .iter_mut()
        .filter(|verdict| is_control(verdict))
        .filter_map(|control| {
            let expected = *control.expected.get_or_insert(Verdict::Confirmed);
            (control.verdict != expected).then(|| control.clone())
        })
        .collect();
    for verdict in verdicts.iter_mut().filter(|verdict| !is_control(verdict)) {
        let control = failed.iter().find(|control| control.system == verdict.system);
        if let Some(control) = control.filter(|_| verdict.verdict != Verdict::Inconclusive) {
            let cause = format!(
                "A control check failed, so this verdict ({}) does not count: `{}` is {} instead of {}.",
                verdict.verdict,
                control.claim,
                control.verdict,
                control.expected.unwrap_or(Verdict::Confirmed)
            );
            verdict.reason = format!("{cause} {}", control.reason);
            // Reports show the reason of the control check beside the check itself.
            verdict.summary = Some(cause);
            verdict.before_controls = Some(verdict.verdict);
            verdict.verdict = Verdict::Inconclusive;
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    fn claim(id: &str, control: bool) -> Claim {
        serde_json::from_value(serde_json::json!({
            "id": id, "statement": "s", "control": control,
            "confirmed": "run.valid", "refuted": "!run.valid",
        }))
        .unwrap()
    }

    fn verdict(claim: &str, system: &str, verdict: Verdict) -> VerdictRecord {
        VerdictRecord {
            claim: claim.into(),
            statement: "s".into(),
            system: system.into(),
            cell: system.into(),
            verdict,
            reason: "Because.".into(),
            summary: None,
            expected: None,
            on_saturated_machine: None,
            before_controls: None,
            shows_loss: false,
            measurements: BTreeMap::new(),
        }
    }

    #[test]
    fn a_failed_control_affects_only_its_system() {
        let claims = [claim("risk", false), claim("control", true)];
        let mut verdicts = [
            verdict("risk", "naive", Verdict::Confirmed),
            verdict("risk", "hardened", Verdict::Refuted),
            verdict("control", "naive", Verdict::Refuted),
            verdict("control", "hardened", Verdict::Confirmed),
        ];
        apply_controls(&mut verdicts, &claims);
        assert_eq!(verdicts[0].verdict, Verdict::Inconclusive);
        assert_eq!(verdicts[0].before_controls, Some(Verdict::Confirmed));
        assert!(verdicts[0].reason.contains("control"), "{}", verdicts[0].reason);
        assert_eq!(verdicts[1].verdict, Verdict::Refuted);
        assert!(!verdicts[2].as_expected() && verdicts[3].as_expected());
    }
}
