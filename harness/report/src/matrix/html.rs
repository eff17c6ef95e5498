//! Renders the front page of a suite as `index.html`, with styles and scripts inline.

use std::collections::BTreeMap;

use askama::Template;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use kab_verdict::cost::{CostModel, RULES};
use serde_json::json;
use sha2::{Digest, Sha256};

use super::{Matrix, State};
use crate::display::labels;
use crate::display::prose::{Prose, prose};
use crate::display::table::Table;
use crate::needs::Answer;
use crate::{ReportError, costs};

const FILTERS: &str = include_str!("../../templates/matrix.js");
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

#[derive(Template)]
#[template(path = "matrix.html")]
struct FrontPage<'a> {
    matrix: &'a Matrix,
    answer: Answer,
    costs: Vec<Table>,
    /// The needs, the cost model and the links to reports as JSON, for the script.
    results: String,
    systems: Prose,
    style: &'static str,
    script: String,
    /// The script's SHA-256, so that the Content Security Policy allows no other script.
    hash: String,
}

impl FrontPage<'_> {
    fn label<'s>(&self, system: &'s str) -> &'s str {
        labels::system(system)
    }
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

pub(super) fn html(matrix: &Matrix) -> Result<String, ReportError> {
    let script = match matrix.needs.is_empty() {
        true => FILTERS.to_owned(),
        false => format!("{FILTERS}const RULES = {};\n{YOUR_CASE}", json!(RULES)),
    };
    let model = matrix.costs.clone().unwrap_or_else(CostModel::published);
    let page = FrontPage {
        matrix,
        answer: matrix.answer(),
        costs: matrix.costs.iter().flat_map(costs::tables).collect(),
        results: json!({ "needs": matrix.needs, "model": model, "reports": reports(matrix) })
            .to_string(),
        systems: prose(&labels::systems(matrix.systems.iter().map(String::as_str))),
        style: concat!(
            include_str!("../../templates/style.css"),
            include_str!("../../templates/matrix.css")
        ),
        hash: script_hash(&script),
        script,
    };
    Ok(page.render()?)
}

/// A browser turns CRLF into LF before it hashes a script. The templates of an older checkout on Windows have CRLF.
fn script_hash(script: &str) -> String {
    STANDARD.encode(Sha256::digest(script.replace("\r\n", "\n")))
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_hash_is_that_of_the_script_with_line_feeds() {
        assert_eq!(super::script_hash("a();\r\n"), "+WSChHudm5wpCSQagnxrPYQLCTKIKepXJrCCQYCpbMY=");
    }
}
