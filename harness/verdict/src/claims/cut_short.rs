//! Decides the claims of a cell whose steps could not continue after a kill for exceeding the memory limit.
//!
//! The kill is a result, so the cell is valid. But it shows only that: any other claim could pass because its load never ran.

use kab_evidence::record::{CellRecord, CutShort, RunRecord, Verdict, VerdictRecord};
use kab_scenario::model::Claim;

use crate::findings::tone::Tone;
use crate::values::value::pluralised;

pub(crate) fn note(cell: &CellRecord) -> Option<String> {
    let CutShort { step, reason } = cell.cut_short.as_ref()?;
    Some(format!(
        "In {}, a server ran out of memory ({}), so step {step} failed and the later steps did not run. Its error: {}.",
        cell.id,
        pluralised(cell.memory_kills.len() as u64, "kill"),
        reason.trim_end_matches('.')
    ))
}

/// Keeps only the verdicts that report the kills, or a lost write.
pub(crate) fn withdraw_others(record: &mut RunRecord, claims: &[Claim]) {
    for cell in record.cells.iter().filter(|cell| cell.limit.is_none()) {
        let Some(CutShort { step, .. }) = &cell.cut_short else { continue };
        for verdict in record.verdicts.iter_mut().filter(|verdict| verdict.cell == cell.id) {
            if !reports_harm(verdict, claims) {
                verdict.verdict = Verdict::Inconclusive;
                verdict.summary = None;
                verdict.reason = format!(
                    "A server ran out of memory, so the run ended in step {step}. To test this claim, raise the limit or \
                     lower the load."
                );
            }
        }
    }
}

fn reports_harm(verdict: &VerdictRecord, claims: &[Claim]) -> bool {
    let claim = claims.iter().find(|claim| claim.id == verdict.claim);
    let is_good_news = claim.is_some_and(|claim| Tone::of(claim, verdict.verdict) == Tone::Good);
    let reads_kills = verdict.measurements.keys().any(|path| path.contains("memory.kills"));
    verdict.verdict != Verdict::Inconclusive && (reads_kills || verdict.shows_loss) && !is_good_news
}
