//! Renders the results of a suite, with styles and scripts inline. That is `index.html`, or beside an article, `results.html`.

use askama::Template;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use sha2::{Digest, Sha256};

use super::{Matrix, State, calculator};
use crate::display::html::render;
use crate::display::labels;
use crate::display::prose::{Prose, prose};
use crate::display::table::Table;
use crate::needs::Answer;
use crate::{ReportError, costs};

const FILTERS: &str = include_str!("../../templates/matrix.js");

const STYLE: &str =
    concat!(include_str!("../../templates/style.css"), include_str!("../../templates/matrix.css"));

#[derive(Template)]
#[template(path = "matrix.html")]
struct FrontPage<'a> {
    matrix: &'a Matrix,
    answer: Answer,
    costs: Vec<Table>,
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

pub(super) fn html(matrix: &Matrix) -> Result<String, ReportError> {
    let script = match matrix.needs.is_empty() || matrix.has_article {
        true => FILTERS.to_owned(),
        false => format!("{}{FILTERS}", calculator::SAVED_LINKS),
    };
    let page = FrontPage {
        matrix,
        answer: matrix.answer(),
        costs: matrix.costs.iter().flat_map(costs::tables).collect(),
        systems: prose(&labels::systems(matrix.systems.iter().map(String::as_str))),
        style: STYLE,
        hash: script_hash(&script),
        script,
    };
    Ok(render(&page)?)
}

/// A browser turns CRLF into LF before it hashes a script. The templates of an older checkout on Windows have CRLF.
pub(crate) fn script_hash(script: &str) -> String {
    STANDARD.encode(Sha256::digest(script.replace("\r\n", "\n")))
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_hash_is_that_of_the_script_with_line_feeds() {
        assert_eq!(super::script_hash("a();\r\n"), "+WSChHudm5wpCSQagnxrPYQLCTKIKepXJrCCQYCpbMY=");
    }
}
