//! The script and the data of the form "Your case".

use std::collections::BTreeMap;

use kab_verdict::cost::{CostModel, RULES};
use serde_json::json;

use super::Matrix;

const YOUR_CASE: &str = concat!(
    include_str!("../../templates/vendor/js-yaml.min.js"),
    include_str!("../../templates/cost.js"),
    include_str!("../../templates/quantity.js"),
    include_str!("../../templates/budgets.js"),
    include_str!("../../templates/sample.js"),
    include_str!("../../templates/command.js"),
    include_str!("../../templates/decision.js"),
    include_str!("../../templates/case.js"),
);

pub(crate) fn script() -> String {
    format!("const RULES = {};\n{YOUR_CASE}", json!(RULES))
}

/// Returns the needs, the cost model and the links to reports as JSON.
pub(crate) fn results(matrix: &Matrix) -> String {
    let model =
        matrix.costs.clone().map_or_else(CostModel::published, CostModel::with_safe_cpu_times);
    json!({ "needs": matrix.needs, "model": model, "reports": reports(matrix) }).to_string()
}

/// Returns the link to each report that the form can cite, by the name of its run.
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
