//! Helpers for unit tests that need a small, complete scenario.

use crate::diagnostic::problem::render;
use crate::{Style, load_text};

/// Wraps `fields` of `spec`, in YAML's flow style, in a scenario with a trivial claim.
pub fn scenario(fields: &str) -> String {
    format!(
        "{{ apiVersion: kab.dev/v1alpha1, kind: Scenario, metadata: {{ name: a, summary: b }}, \
         spec: {{ question: c, {fields}, \
         claims: [{{ id: d, statement: e, confirmed: run.valid, refuted: '!run.valid' }}] }} }}"
    )
}

/// Returns the rendered errors of a scenario, or an empty string if it is valid.
pub fn load_errors(text: String) -> String {
    let problems = load_text("a.yaml", text, None, &[]).err();
    problems.map(|problems| problems.render(Style::Plain)).unwrap_or_default()
}

/// Loads a scenario with these further fields of `spec`, and returns its errors, or else its warnings.
pub fn with_spec(fields: &str) -> String {
    match load_text("a.yaml", scenario(fields), None, &[]) {
        Ok(loaded) => render(&loaded.warnings, Style::Plain),
        Err(problems) => problems.render(Style::Plain),
    }
}

/// Like [`with_spec`], for steps of the system `naive`.
pub fn with_steps(steps: &str) -> String {
    with_spec(&format!("systems: [naive], steps: [{steps}]"))
}

/// Returns the fields of `spec` for a CRD with these further `properties`, and a template with these further `values`.
pub fn entity(properties: &str, values: &str) -> String {
    format!(
        "systems: [bare], entity: {{ template: {{ spec: {{ text: '{{text}}', {values} }} }}, manifest: {{ \
         apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {{ name: fans.a.example.com }}, \
         spec: {{ group: a.example.com, names: {{ plural: fans, kind: Fan }}, versions: [{{ name: v1, served: true, \
         storage: true, schema: {{ openAPIV3Schema: {{ type: object, properties: {{ spec: {{ type: object, \
         properties: {{ text: {{ type: string }}, {properties} }} }} }} }} }} }}] }} }} }}"
    )
}
