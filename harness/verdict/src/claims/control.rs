//! Applies control checks. A scenario that reports a risk where there is none, or misses an
//! injected fault, cannot be trusted.
//!
//! So if a control check fails, all other verdicts for that system become inconclusive. The exception is a check that
//! failed after a server ran out of memory: the verdict that reports the kill does not depend on it.

use kab_evidence::record::{CellRecord, Verdict, VerdictRecord};
use kab_scenario::model::Claim;

use crate::claims::cut_short::{reports_kills, shows_kills, steps_read};
use crate::measure::query::path::Paths;

/// Makes the verdicts of a system inconclusive if one of its control checks has an unexpected
/// verdict. A control check without `expect` must be confirmed.
pub(crate) fn apply_controls(
    verdicts: &mut [VerdictRecord],
    claims: &[Claim],
    cells: &[(&CellRecord, &Paths)],
) {
    let cell_of = |verdict: &VerdictRecord| cells.iter().find(|(cell, _)| cell.id == verdict.cell);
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
    for verdict in verdicts
        .iter_mut()
        .filter(|verdict| !is_control(verdict) && verdict.verdict != Verdict::Inconclusive)
    {
        let claim = claims.iter().find(|claim| claim.id == verdict.claim);
        let is_about_kills = claim
            .zip(cell_of(verdict))
            .is_some_and(|(claim, (_, paths))| reports_kills(claim, verdict, paths));
        let of_system = failed.iter().filter(|control| control.system == verdict.system);
        let (excused, others): (Vec<_>, Vec<_>) = of_system.partition(|control| {
            is_about_kills
                && cell_of(control).is_some_and(|(cell, paths)| follows_kill(control, cell, paths))
        });
        if let Some(control) = others.first() {
            withdraw(verdict, control);
        } else if let Some(control) = excused.first() {
            let remark = format!(
                " This counts although the control check `{}` failed, because the kill can explain that.",
                control.claim
            );
            verdict.summary = Some(verdict.short_reason().to_owned() + &remark);
            verdict.reason += &remark;
        }
    }
}

/// Returns true if `control` measured something after the first kill in its cell. A check that counts the kills tests their
/// cause, so they do not excuse it.
fn follows_kill(control: &VerdictRecord, cell: &CellRecord, paths: &Paths) -> bool {
    let Some(&kill) = cell.memory_kills.first() else { return false };
    !shows_kills(control, paths)
        && steps_read(cell, control, paths)
            .any(|step| step.is_none_or(|step| step.ended > Some(kill)))
}

fn withdraw(verdict: &mut VerdictRecord, control: &VerdictRecord) {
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

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;
    use crate::values::value::Value;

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
            cause: None,
            errors: Vec::new(),
            expected: None,
            on_saturated_machine: None,
            before_controls: None,
            rounds: Vec::new(),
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
        apply_controls(&mut verdicts, &claims, &[]);
        assert_eq!(verdicts[0].verdict, Verdict::Inconclusive);
        assert_eq!(verdicts[0].before_controls, Some(Verdict::Confirmed));
        assert!(verdicts[0].reason.contains("control"), "{}", verdicts[0].reason);
        assert_eq!(verdicts[1].verdict, Verdict::Refuted);
        assert!(!verdicts[2].as_expected() && verdicts[3].as_expected());
    }

    #[test]
    fn a_kill_counts_only_beside_a_failed_control_that_it_can_explain() {
        let cell = serde_json::json!({
            "id": "bare", "system": "bare", "validity": { "invalidBecause": [] }, "memoryKills": [15],
            "steps": [
                { "name": "early", "verb": "seed", "started": 1, "ended": 10 },
                { "name": "late", "verb": "load", "started": 11, "ended": 20 },
            ],
        });
        let cell = serde_json::from_value(cell).unwrap();
        let claims = [claim("risk", false), claim("control", true)];
        let refuted = |id, path: &str| VerdictRecord {
            measurements: [(path.to_owned(), String::new())].into(),
            ..verdict(id, "bare", Verdict::Refuted)
        };
        for (of_risk, value, of_control, counts) in [
            ("server.memory.kills", 2, "late.ops.ok", true),
            ("server.memory.kills", 2, "watch.openedWatchers", true),
            ("server.memory.kills", 2, "early.ops.ok", false),
            ("server.memory.kills", 2, "late.server.memory.kills", false),
            ("early.server.memory.kills", 0, "late.ops.ok", false),
            ("late.ops.failed", 2, "late.ops.ok", false),
        ] {
            let mut verdicts = [refuted("risk", of_risk), refuted("control", of_control)];
            let mut paths = Paths::default();
            paths.set(of_risk, Some(Value::Count(value)));
            paths.set(of_control, Some(Value::Count(1)));
            apply_controls(&mut verdicts, &claims, &[(&cell, &paths)]);
            assert_eq!(verdicts[0].verdict == Verdict::Refuted, counts, "{of_risk}, {of_control}");
            assert!(verdicts[0].short_reason().contains("`control`"));
        }
    }
}
