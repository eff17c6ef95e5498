//! Translates `--crd` into a `--set` override of the scenario's entity.

use std::path::Path;

use kab_report::matrix::NO_SAMPLE;
use kab_scenario::model::{Entity, Size, Spec, Verb, is_role_or_binding};
use kab_scenario::{Loaded, Problems};
use serde_json::{Map, json};

use super::problem_style;

/// Returns the `--set` argument that copies the CRD, its templates and its roles from `file`.
pub(super) fn crd_override(file: &str) -> anyhow::Result<String> {
    let Spec { entity, operator, steps, .. } = read(file)?.scenario.spec;
    let Some(mut entity) = entity else {
        anyhow::bail!("{file} has no `entity`; write a scenario with `kab init CRD`");
    };
    let manifests = operator.iter().flat_map(|operator| &operator.manifests);
    entity.roles.extend(manifests.map(|manifest| json!(manifest)).filter(is_role_or_binding));
    let mut sizes = steps.iter().filter_map(|step| match &step.verb {
        Verb::Seed(seed) if seed.resource.is_entity() => Some(&seed.payload.size),
        Verb::Load(load) if load.traffic.resource.is_entity() => Some(&load.traffic.payload.size),
        _ => None,
    });
    if let (None, Some(Size::Fixed(size))) = (entity.text_size, sizes.next()) {
        entity.text_size = Some(*size);
    }
    if entity.patch.is_none() && may_be_immutable(&entity) {
        // Each write still changes kab's own annotation.
        entity.patch = Some(Map::new());
    }
    entity.source = Some(file.to_owned());
    Ok(format!("entity={}", json!(entity)))
}

fn may_be_immutable(entity: &Entity) -> bool {
    entity.schema().is_some_and(|schema| schema.to_string().contains("oldSelf"))
}

/// Loads `file` as a scenario, or generates one for its CRD. Its conversion webhook is removed.
fn read(file: &str) -> anyhow::Result<Loaded> {
    let path = Path::new(file);
    let is_scenario =
        kab_scenario::read_manifests(path).is_ok_and(|text| text.contains("kab.dev/v1alpha1"));
    let (text, path) = match is_scenario {
        true => (kab_scenario::read(path).map_err(|problem| invalid(&problem.into()))?, path.into()),
        false => super::init::scenario_for_crd(path).map_err(|error| {
            anyhow::anyhow!(
                "`--crd` needs a file with one CRD, or a scenario from `kab init {file}`, which has further \
                 options:\n{error}"
            )
        })?,
    };
    let load =
        |sets: &[String]| kab_scenario::load_text(file, text.clone(), Some(path.clone()), sets);
    let has_webhook = |loaded: &Loaded| {
        let mut entity = loaded.scenario.spec.entity.iter();
        entity.any(|own| {
            own.skip_conversion_url || own.manifest["spec"]["conversion"]["strategy"] == "Webhook"
        })
    };
    match load(&[]) {
        Ok(loaded) if !has_webhook(&loaded) => Ok(loaded),
        // It can be invalid only because it needs the webhook.
        _ => {
            load(&["entity.skipConversion=true".to_owned()]).map_err(|problems| invalid(&problems))
        }
    }
}

fn invalid(problems: &Problems) -> anyhow::Error {
    anyhow::anyhow!("`--crd` needs a valid scenario:\n{}", problems.render(problem_style()))
}

/// Returns what a reader must know about the tested objects, the most important first.
pub(super) fn notes(entity: &Entity) -> Vec<String> {
    let mut notes = Vec::new();
    if entity.source.is_none() {
        notes.push("These objects are kab's example. To test your own, add `--crd FILE`.");
    } else if entity.sample.is_none() {
        notes.push(NO_SAMPLE);
    }
    if entity.skip_conversion {
        notes.push(
            "kab calls no conversion webhook, so the figures lack its cost and its failures.",
        );
    }
    if entity.patch.as_ref().is_some_and(Map::is_empty) {
        notes.push(
            "The CRD has rules about changes, so each write changes only an annotation. A write of the whole object costs more.",
        );
    }
    notes.into_iter().map(str::to_owned).collect()
}
