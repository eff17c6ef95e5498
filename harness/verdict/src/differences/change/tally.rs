//! Compares how often the rounds of two runs gave each verdict.

use kab_evidence::record::{Verdict, VerdictRecord};

use super::Trend;
use crate::findings::tone::Tone;

/// Returns `None` if each verdict has the same share of the rounds in both runs.
///
/// A race gives another tally each time. So B is only worse or better if more than half of the rounds have changed
/// between good and bad, which a single run cannot show.
pub(super) fn trend(
    a: &VerdictRecord,
    b: &VerdictRecord,
    tone: impl Fn(Verdict) -> Tone,
) -> Option<Trend> {
    if a.rounds.is_empty() && b.rounds.is_empty() {
        return None;
    }
    let [a, b] = [a, b].map(verdicts);
    // All shares have this denominator.
    let whole = a.len() * b.len();
    let shares = |verdict| [count(&a, verdict) * b.len(), count(&b, verdict) * a.len()];
    let [confirmed_a, confirmed_b] = shares(Verdict::Confirmed);
    let [refuted_a, refuted_b] = shares(Verdict::Refuted);
    if confirmed_a == confirmed_b && refuted_a == refuted_b {
        return None;
    }
    let is_far_above = |more: usize, fewer: usize| 2 * more.saturating_sub(fewer) > whole;
    let towards = if a.len().min(b.len()) == 1 {
        Tone::Neutral
    } else if is_far_above(confirmed_b, confirmed_a) && is_far_above(refuted_a, refuted_b) {
        tone(Verdict::Confirmed)
    } else if is_far_above(refuted_b, refuted_a) && is_far_above(confirmed_a, confirmed_b) {
        tone(Verdict::Refuted)
    } else {
        Tone::Neutral
    };
    Some(match towards {
        Tone::Bad => Trend::Worse,
        Tone::Good => Trend::Better,
        Tone::Neutral => Trend::Changed,
    })
}

fn verdicts(record: &VerdictRecord) -> Vec<Verdict> {
    if record.rounds.is_empty() {
        vec![record.verdict]
    } else {
        record.rounds.iter().flatten().copied().collect()
    }
}

fn count(verdicts: &[Verdict], wanted: Verdict) -> usize {
    verdicts.iter().filter(|verdict| **verdict == wanted).count()
}
