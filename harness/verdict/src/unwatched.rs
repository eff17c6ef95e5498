//! Claims about watchers do not apply to a cell that asked for 0 watchers.

use kab_evidence::record::CellRecord;
use kab_scenario::model::Claim;

use crate::expression::Expression;

/// Whether `claim` reads `watch`, and each `subscribe` step of `cell` had `count: 0`.
pub(crate) fn skips(claim: &Claim, cell: &CellRecord) -> bool {
    let mut steps = cell.steps.iter().filter(|step| step.verb == "subscribe").peekable();
    steps.peek().is_some()
        && steps.all(|step| step.results.get("watchers").is_some_and(|count| *count == 0))
        && Expression::compile(&claim.confirmed)
            .is_ok_and(|condition| condition.reads().iter().any(|path| path.starts_with("watch.")))
}
