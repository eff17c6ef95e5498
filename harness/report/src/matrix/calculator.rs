//! Renders the calculator, a page of its own that works offline.

use std::collections::BTreeMap;
use std::path::Path;

use askama::Template;
use kab_verdict::cost::{CostModel, NESTINGS, RULES};
use serde_json::json;

use super::{Matrix, script_hash};
use crate::ReportError;
use crate::display::html::render;

pub(crate) const FILE: &str = "calculator.html";

/// The script with which a front page sends a saved case on to [`FILE`].
pub(crate) const SAVED_LINKS: &str = include_str!("../../templates/calculator/saved-links.js");

const STYLE: &str = concat!(
    include_str!("../../templates/style.css"),
    include_str!("../../templates/calculator/style.css")
);

const SCRIPT: &str = concat!(
    include_str!("../../templates/vendor/js-yaml.min.js"),
    include_str!("../../templates/calculator/cost.js"),
    include_str!("../../templates/calculator/quantity.js"),
    include_str!("../../templates/calculator/sample.js"),
    include_str!("../../templates/calculator/budgets.js"),
    include_str!("../../templates/calculator/ways.js"),
    include_str!("../../templates/calculator/command.js"),
    include_str!("../../templates/calculator/review.js"),
    include_str!("../../templates/calculator/decision.js"),
    include_str!("../../templates/calculator/view.js"),
    include_str!("../../templates/calculator/form.js"),
);

#[derive(Template)]
#[template(path = "calculator/page.html")]
struct CalculatorPage<'a> {
    matrix: &'a Matrix,
    /// Whether kab's manual is in `../../docs`.
    has_manual: bool,
    /// The needs, the cost model and the links to reports, as JSON.
    results: String,
    script: String,
    hash: String,
}

impl Matrix {
    pub(super) fn has_calculator(&self) -> bool {
        self.crd.is_some() || !self.needs.is_empty()
    }
}

pub(super) fn page(matrix: &Matrix, folder: &Path) -> Result<String, ReportError> {
    let model =
        matrix.costs.clone().map_or_else(CostModel::published, CostModel::with_safe_cpu_times);
    let results = json!({ "needs": matrix.needs, "model": model, "reports": reports(matrix) });
    let script =
        format!("const RULES = {}, NESTINGS = {};\n{SCRIPT}", json!(RULES), json!(NESTINGS));
    let page = CalculatorPage {
        matrix,
        has_manual: crate::article::is_in_repository(folder, "docs/costs.md"),
        results: results.to_string(),
        hash: script_hash(&script),
        script,
    };
    Ok(render(&page)?)
}

/// Returns the link to each report that the calculator can cite, by the name of its run.
fn reports(matrix: &Matrix) -> BTreeMap<&str, String> {
    let own = matrix.reported_runs().into_iter().map(|run| (run, format!("{run}/report.html")));
    let searches = matrix.thresholds().into_iter().flat_map(|suite| {
        suite
            .runs
            .iter()
            .map(|run| (run.as_str(), format!("../{}/{run}/report.html", suite.folder)))
    });
    own.chain(searches).collect()
}
