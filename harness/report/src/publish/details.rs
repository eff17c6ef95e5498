//! Trims a published page to a size budget. Details grow with each matrix cell, and `kab report` can restore them.
//! The finding, the verdicts with their values, the warnings and the conditions always stay.

use crate::output::html::html;
use crate::page::Page;

/// Bytes of HTML for all optional parts of a page.
const BUDGET: usize = 9_000;

type Remove = fn(&mut Page);

/// The optional parts, the most useful first.
const PARTS: [(&str, Remove); 10] = [
    ("the probes of each search", |page| page.searches.clear()),
    ("the results of single steps", |page| page.step_results.clear()),
    ("the systems side by side", |page| page.systems.clear()),
    ("the tables of each load", |page| page.loads.clear()),
    ("the measurements of each claim by matrix cell", |page| {
        page.claims.iter_mut().chain(&mut page.controls).for_each(|card| card.cells.clear());
    }),
    ("the operation log", |page| page.operation_log.clear()),
    ("the flags of the servers", |page| page.programs.clear()),
    ("the list of all events", |page| page.events.clear()),
    ("the metrics of the servers", |page| page.servers.clear()),
    ("the charts of each load", |page| {
        for section in &mut page.loads {
            section.distribution.clear();
            section.overtime.clear();
        }
    }),
];

/// Removes the parts of `page` that exceed the budget. Returns a note that lists them, if there are any.
pub(super) fn shorten(page: &mut Page) -> Result<Option<String>, askama::Error> {
    let mut left = BUDGET;
    let mut omitted = Vec::new();
    for ((name, remove), size) in PARTS.into_iter().zip(sizes(page.clone())?) {
        if size <= left {
            left -= size;
        } else {
            remove(page);
            omitted.push(name);
        }
    }
    Ok((!omitted.is_empty()).then(|| {
        format!(
            "This published copy omits: {}. To draw the full page, run `kab report FOLDER` with the folder of \
             this page. It needs only `{}`, and no cluster.",
            omitted.join(", "),
            super::data::FILE
        )
    }))
}

/// The bytes that each of [`PARTS`] adds to those before it.
fn sizes(mut page: Page) -> Result<[usize; PARTS.len()], askama::Error> {
    let mut sizes = [0; PARTS.len()];
    let mut with = html(&page)?.len();
    for (size, (_, remove)) in sizes.iter_mut().zip(PARTS).rev() {
        remove(&mut page);
        let without = html(&page)?.len();
        (*size, with) = (with.saturating_sub(without), without);
    }
    Ok(sizes)
}
