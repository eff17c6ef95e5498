//! Warns of a headline whose better direction kab must guess.

use crate::diagnostic::problem::Problem;
use crate::measure::{Declared, assumed_better};
use crate::model::{Better, Spec};
use crate::parse::tree::Node;

pub fn warning(root: &Node, spec: &Spec) -> Option<Problem> {
    let headline = spec.headline.as_ref().filter(|headline| headline.better.is_none())?;
    let declared = Declared::of(spec);
    let mut values = [&headline.value].into_iter().chain(headline.overrides.values());
    let unknown = values.find(|value| declared.better(value).is_none())?;
    let message = match assumed_better(unknown) {
        Some(Better::Higher) => {
            format!("`kab compare` has to guess that more of `{unknown}` is better")
        }
        Some(_) => format!("`kab compare` has to guess that less of `{unknown}` is better"),
        None => format!(
            "no change of `{unknown}` counts as a regression, because kab does not know which direction is better"
        ),
    };
    let problem = root.at("/spec/headline")?.node.problem(message).warning();
    Some(problem.help("add `better: lower`, `better: higher` or `better: neither` to the headline"))
}
