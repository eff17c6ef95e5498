//! The `report.md` of a published run: what a reader needs to act on the finding, and all that limits it. Raw tables,
//! events and formulas are only in the HTML page and the data.

use std::fmt::Write as _;

use kab_verdict::tone::Tone;

use super::finding::{self, card, image};
use crate::display::markdown::{escape, escape_prose, render, table};
use crate::display::prose::prose;
use crate::ordered;
use crate::page::{Card, Page};

const DETAILS: &str = "[The HTML page](report.html) has the rules, sources and events, and \
    [the data](data.json.gz) all measurements. See also [the method](../method.md).";

pub(crate) fn summary(page: &Page) -> String {
    render(|out| write(out, page))
}

fn write(out: &mut String, page: &Page) -> std::fmt::Result {
    finding::top(out, page)?;
    page.backends.iter().try_for_each(|item| table(out, item))?;
    page.costs.iter().take(1).chain(&page.thresholds).try_for_each(|item| table(out, item))?;
    for (figure, numbers) in page.curves.iter().filter(|_| page.thresholds.is_some()) {
        image(out, page, figure)?;
        table(out, numbers)?;
    }
    violations(out, page)?;
    finding::rounds(out, page)?;

    writeln!(out, "\n## What was tested\n\n{}\n", escape_prose(&prose(&page.question)))?;
    if page.claims.is_empty() {
        writeln!(out, "No claim was evaluated.")?;
    }
    let has_arms = page.finding.as_ref().is_some_and(|found| !found.arms.is_empty());
    let is_in_table = |claim: &Card| has_arms && claim.decides_an_arm && !claim.needs_attention();
    for claim in page.claims.iter().filter(|claim| !is_in_table(claim)) {
        // Beside a problem and its setups, the opposite sentence says nothing new.
        let has_problem = claim.outcomes[0].status.tone == Tone::Bad;
        let outcomes = claim.outcomes.iter();
        card(
            out,
            claim,
            outcomes.filter(|outcome| {
                !has_problem || outcome.status.tone != Tone::Good || !outcome.errors.is_empty()
            }),
        )?;
    }
    for control in page.controls.iter().filter(|control| !control.has_passed()) {
        card(out, control, &control.outcomes)?;
    }

    finding::needs(out, page)?;

    writeln!(out, "\n## Conditions and limits\n\n{}", escape(&page.fidelity))?;
    finding::caveats(out, page)?;
    page.notes.iter().try_for_each(|note| writeln!(out, "\n> {}", escape(note)))?;
    finding::command(out, page)?;
    let day = page.began.split('T').next().unwrap_or_default();
    writeln!(out, "It ran on {}. {DETAILS}", escape(day))
}

/// Writes the anomalies of each history, what each kind of anomaly means, and the timeline of the first.
fn violations(out: &mut String, page: &Page) -> std::fmt::Result {
    let examples = || page.histories.iter().flat_map(|history| &history.examples);
    let Some(first) = examples().next() else { return Ok(()) };
    writeln!(out, "\n## Violations\n")?;
    for history in page.histories.iter().filter(|history| !history.examples.is_empty()) {
        let found: Vec<_> = history.examples.iter().map(|example| example.title.as_str()).collect();
        writeln!(out, "- **{}.** {}.", escape(&history.title), found.join("; "))?;
    }
    writeln!(out, "\n{}", ordered::unique(examples().map(|example| example.sentence)).join(" "))?;
    image(out, page, &first.timeline)
}
