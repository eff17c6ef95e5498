//! Describes the CRD of a suite with `describesCrd` for its front page.

use kab_evidence::suite::{TestedCrd, TestedParameter};
use kab_scenario::LoadedSuite;
use kab_scenario::axis::display_value;
use kab_scenario::model::Parameter;

use super::crd_args::notes;

pub(super) fn of(suite: &LoadedSuite) -> Option<TestedCrd> {
    if !suite.suite.spec.describes_crd {
        return None;
    }
    let scenarios = || suite.runs.iter().map(|run| &run.loaded);
    let entity = scenarios().find_map(|loaded| loaded.scenario.spec.entity.as_ref())?;
    let mut parameters = Vec::<TestedParameter>::new();
    for loaded in scenarios() {
        for (name, parameter) in &loaded.scenario.spec.parameters {
            if parameters.iter().any(|known| known.name == *name) {
                continue;
            }
            let given = Parameter::given(name, &loaded.sets);
            parameters.push(TestedParameter {
                name: name.clone(),
                description: parameter.description.clone(),
                value: given.map_or_else(|| display_value(&parameter.default), str::to_owned),
                is_default: given.is_none(),
            });
        }
    }
    let outline = entity.outline();
    Some(TestedCrd {
        kind: outline.kind,
        group: outline.group,
        versions: entity.served_versions(),
        notes: notes(entity),
        parameters,
    })
}
