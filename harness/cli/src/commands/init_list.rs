//! `kab init --list`: says for each CRD in some manifests what kab can test, so that a script can test them all.

use kab_scenario::ObjectInFile;
use kab_scenario::init::{Draft, Files, draft};
use kab_scenario::model::{Entity, is_role_or_binding};
use serde::Serialize;
use serde_json::Value;

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Listed<'a> {
    name: &'a Value,
    kind: &'a Value,
    /// The size of the CRD as JSON.
    bytes: usize,
    /// False if the manifests have no role for the kind, or do not grant it to any account.
    may_grant_access: bool,
    /// A role that a binding names, but that the manifests lack. kab cannot review the access without it.
    missing_role: Option<String>,
    /// kab tests nothing without this.
    serves_stored_version: bool,
    /// Whether the CRD rejects the names that kab gives its objects.
    restricts_names: bool,
    /// The origin of the sample that kab would copy: a file, or `FOLDER (kustomize)`.
    sample: Option<String>,
    /// False if there is no sample, and kab knows that the CRD rejects the object that it would generate.
    has_valid_object: bool,
}

pub(super) fn crds<'a>(objects: &'a [ObjectInFile], samples: &[ObjectInFile]) -> Vec<Listed<'a>> {
    let objects = || objects.iter().map(|found| &found.object);
    let roles = Vec::from_iter(objects().filter(|object| is_role_or_binding(object)).cloned());
    let describe = |crd: &'a Value| {
        let text = crd.to_string();
        let drafted =
            |samples| draft("CRD", text.clone(), None, None, Files::default(), None, samples).ok();
        let with_sample = drafted(samples);
        let restricts_names = with_sample.as_ref().is_some_and(|draft| draft.restricts_names);
        let sample = with_sample.and_then(|draft| draft.sample);
        let sample = sample.filter(|sample| sample.mismatches.is_empty());
        let is_invalid = |draft: Draft| !draft.unknown.is_empty() || !draft.broken_rules.is_empty();
        let entity = Entity { manifest: crd.clone(), roles: roles.clone(), ..Entity::default() };
        let mut versions = crd["spec"]["versions"].as_array().into_iter().flatten();
        Listed {
            name: &crd["metadata"]["name"],
            kind: &crd["spec"]["names"]["kind"],
            bytes: text.len(),
            may_grant_access: entity.may_grant_access(),
            missing_role: entity.missing_bound_role(),
            serves_stored_version: versions
                .any(|version| version["storage"] == true && version["served"] == true),
            restricts_names,
            has_valid_object: sample.is_some() || !drafted(&[]).is_some_and(is_invalid),
            sample: sample.map(|sample| sample.file),
        }
    };
    objects().filter(|object| object["kind"] == "CustomResourceDefinition").map(describe).collect()
}
