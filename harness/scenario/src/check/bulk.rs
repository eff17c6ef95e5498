//! Warns of a `seed` step with `bulk` whose objects kab cannot copy.

use crate::diagnostic::problem::Problem;
use crate::model::{Spec, Verb};
use crate::parse::tree::Node;
use crate::plan::bulk::why_no_copies;

pub fn warnings(root: &Node, spec: &Spec) -> Vec<Problem> {
    let steps = spec.steps.iter().zip(root.items_at("/spec/steps"));
    let warnings = steps.filter_map(|(step, node)| {
        let Verb::Seed(seed) = &step.verb else { return None };
        let bulk = node.at("/seed/bulk").filter(|_| seed.bulk)?;
        let why = why_no_copies(spec.entity.as_ref()?, seed)?;
        let message = format!(
            "kab creates these objects through the API server, which is slower, because {why}"
        );
        Some(bulk.problem(message).warning())
    });
    warnings.collect()
}
