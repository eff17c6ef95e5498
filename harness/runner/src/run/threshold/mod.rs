//! Searches for the highest value of a matrix axis at which a claim is confirmed.
//!
//! Each value runs as its own cell with a new control plane. Its result is therefore independent of
//! earlier values, and its evidence is like that of any other cell.

mod narrowing;

use futures::FutureExt;
use kab_evidence::record::{CellRecord, CutShort, LimitRecord, RunState, Verdict};
use kab_scenario::axis::AxisSearch;
use kab_scenario::{Plan, plan};
use kab_verdict::CellMeasurements;
use kab_verdict::axes::plain;
use kab_verdict::claim::evaluate_claim;
use kab_verdict::number::share_of_limit;

use self::narrowing::Narrowing;
use super::cell;
use crate::environment::CellContext;
use crate::error::CellError;
use crate::error::RunError;
use crate::recorder::RecorderError;

/// Runs `planned` with different values of the axis `searched`. Reuses the cells in `done`, which
/// an earlier part of the run finished.
pub async fn find(
    cx: &CellContext<'_>,
    planned: &plan::Cell,
    searched: &AxisSearch,
    done: &[String],
) -> Result<RunState, RunError> {
    let CellContext { recorder, progress, .. } = *cx;
    let mut narrowing = Narrowing::new(searched.from, searched.up_to, searched.precision);
    let mut number = 0;
    while let Some(amount) = narrowing.next() {
        let cell = cell_at(cx, planned, amount)?;
        progress.status(&format!("testing {}", kab_verdict::axes::axes(&cell.axes, "")));
        if !done.contains(&cell.id) {
            // Keep operation ids unique across cells.
            let nonce = cx.nonce.wrapping_add(number << 32);
            let state = cell::run(&CellContext { nonce, ..*cx }, &cell).boxed_local().await?;
            let has_lost_worker =
                recorder.cell(&cell.id).is_some_and(|cell| cell.has_lost_worker());
            let cut_short = recorder.cell(&cell.id).and_then(|cell| cell.cut_short);
            match state {
                RunState::Complete => {
                    let limit = cut_short.map(|CutShort { step, .. }| LimitRecord {
                        claim: searched.claim.clone(),
                        reason: format!("a server ran out of memory in step {step:?}"),
                    });
                    recorder.update_cell(|cell| cell.limit = limit)?;
                }
                // The same steps worked with a lower value, so this failure marks the limit.
                RunState::Failed { reason } if narrowing.passed().is_some() && !has_lost_worker => {
                    let claim = searched.claim.clone();
                    recorder
                        .update_cell(|cell| cell.limit = Some(LimitRecord { claim, reason }))?;
                }
                other => return Ok(other),
            }
        }
        number += 1;
        let Some(record) = recorder.cell(&cell.id) else { break };
        match outcome(cx, searched, &record)? {
            (Verdict::Confirmed, load) => narrowing.record(amount, true, load),
            (Verdict::Refuted, load) => narrowing.record(amount, false, load),
            (Verdict::Inconclusive, _) => {
                progress.status("the claim is inconclusive for this value, so kab tests no others");
                break;
            }
        }
    }
    let value = |amount: Option<u64>| {
        amount.map_or_else(|| "no value".to_owned(), |amount| plain(&searched.value(amount)))
    };
    let (passed, failed) = (value(narrowing.passed()), value(narrowing.failed()));
    progress.status(&format!("{}: {passed} works, {failed} fails", searched.axis));
    Ok(RunState::Complete)
}

/// `planned` with another value of the axis that is searched.
fn cell_at(
    cx: &CellContext<'_>,
    planned: &plan::Cell,
    amount: u64,
) -> Result<plan::Cell, RunError> {
    let request = cx.request;
    let plan = Plan::new(&request.loaded.at(amount), request.plan.seed)?;
    let at = request.plan.cells.iter().position(|cell| cell.id == planned.id);
    // The same axes in the same order: only one value differs.
    let cell = at.and_then(|at| plan.cells.into_iter().nth(at));
    Ok(cell.ok_or(CellError::NoBinaries)?)
}

/// Evaluates the claim for one cell. Also returns the measurement as a share of the claim's limit.
fn outcome(
    cx: &CellContext<'_>,
    searched: &AxisSearch,
    record: &CellRecord,
) -> Result<(Verdict, Option<f64>), RunError> {
    let claims = &cx.request.loaded.scenario.spec.claims;
    let claim = claims.iter().find(|claim| claim.id == searched.claim);
    let (Some(claim), None) = (claim, &record.limit) else { return Ok((Verdict::Refuted, None)) };
    if record.has_lost_worker() {
        return Ok((Verdict::Inconclusive, None));
    }
    let folder = cx.recorder.folder().cell(&record.id);
    let measured = CellMeasurements::read(&folder, record).map_err(RecorderError::from)?;
    let verdict = evaluate_claim(claim, &measured, &[]).verdict;
    Ok((verdict, share_of_limit(claim, &measured)))
}
