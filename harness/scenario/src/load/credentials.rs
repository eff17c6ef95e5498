//! Finds the credentials of the operator under test, so that a run stores and prints its scenario
//! without them: the data of Secrets, and variables whose name or value suggests a credential.

use kab_terms::credentials::{REDACTED, is_credential_name, redact};
use serde_json::{Value, json};

use super::parse_yaml;

/// Returns the scenario `text` without its operator's credentials. If it has any, the result is JSON.
pub fn text_without_credentials(text: &str) -> String {
    let document = parse_yaml("scenario.yaml", text.trim_start_matches('\u{feff}').to_owned());
    let Ok(mut document) = document else { return text.to_owned() };
    let mut removed = Vec::new();
    remove_from_settings(&mut document["spec"], &mut removed);
    let remedies = document.pointer_mut("/spec/remedies").and_then(Value::as_array_mut);
    for set in remedies.into_iter().flatten().filter_map(|remedy| remedy.get_mut("set")) {
        remove_from_settings(set, &mut removed);
    }
    if removed.is_empty() { text.to_owned() } else { format!("{document:#}\n") }
}

/// Returns the `--set` argument `set` without the operator's credentials.
pub fn set_without_credentials(set: &str) -> String {
    let Some((path, value)) = set.split_once('=') else { return set.to_owned() };
    let value = parse_yaml("--set", value.to_owned()).unwrap_or_else(|_| value.into());
    let (mut settings, mut removed) = (json!({ path: value }), Vec::new());
    remove_from_settings(&mut settings, &mut removed);
    if removed.is_empty() { set.to_owned() } else { format!("{path}={}", settings[path]) }
}

/// Returns the credentials in `value`, which is an operator or a part of one.
pub fn credentials_in(mut value: Value) -> Vec<String> {
    let mut removed = Vec::new();
    remove("", &mut value, &mut removed);
    removed
}

/// `settings` maps paths below `spec` to their values.
fn remove_from_settings(settings: &mut Value, removed: &mut Vec<String>) {
    for (path, value) in settings.as_object_mut().into_iter().flatten() {
        match path.split('.').collect::<Vec<_>>()[..] {
            ["operator", .., "env", name] => remove_variable(name, value, removed),
            ["operator", .., "data" | "stringData", _] => remove_text(value, removed),
            ["operator", .., key] | [key @ "operator"] => remove(key, value, removed),
            _ => {}
        }
    }
}

fn remove(key: &str, value: &mut Value, removed: &mut Vec<String>) {
    match (key, value) {
        ("env", Value::Object(variables)) => {
            variables.iter_mut().for_each(|(name, value)| remove_variable(name, value, removed));
        }
        ("env", Value::Array(variables)) => {
            for variable in variables {
                let name = variable["name"].as_str().unwrap_or_default().to_owned();
                if let Some(value) = variable.get_mut("value") {
                    remove_variable(&name, value, removed);
                }
            }
        }
        (_, Value::Array(items)) => items.iter_mut().for_each(|item| remove("", item, removed)),
        (_, Value::Object(fields)) => {
            let kind = fields.get("kind").and_then(Value::as_str).unwrap_or_default().to_owned();
            for (key, field) in fields {
                match (kind.as_str(), key.as_str()) {
                    ("Secret", "data" | "stringData") => {
                        let data = field.as_object_mut().into_iter().flatten();
                        data.for_each(|(_, value)| remove_text(value, removed));
                    }
                    // `envFrom` turns these into variables.
                    ("ConfigMap", "data") => remove("env", field, removed),
                    // A schema can describe a field named `env`.
                    ("CustomResourceDefinition", _) => {}
                    _ => remove(key, field, removed),
                }
            }
        }
        _ => {}
    }
}

fn remove_variable(name: &str, value: &mut Value, removed: &mut Vec<String>) {
    if value.as_str().is_some_and(|text| is_credential_variable(name, text)) {
        remove_text(value, removed);
    }
}

/// Returns true if the environment variable `name` with this `value` probably is a credential.
pub fn is_credential_variable(name: &str, value: &str) -> bool {
    // A switch, a file, a placeholder of kab, or a reference to another variable.
    let is_no_secret = ["true", "false"].contains(&value)
        || ["/", "./", "{kubeconfig}", "{certificates}", "$("].iter().any(|start| {
            // A random key in base64 can start with a slash, too, but has no dot.
            value.starts_with(start) && (*start != "/" || value.contains(['.', '-']))
        });
    (is_credential_name(name) && !is_no_secret) || redact(value) != value
}

fn remove_text(value: &mut Value, removed: &mut Vec<String>) {
    if let Value::String(text) = value
        && !text.is_empty()
        && text != REDACTED
    {
        removed.push(std::mem::replace(text, REDACTED.to_owned()));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const OPERATOR: &str = "{ command: [run], env: { DB_PASSWORD: hunter2, DB: 'pg://a:hunter2@b', LEVEL: debug }, \
        manifests: [{ kind: Secret, stringData: { any: hunter2 } }, \
        { kind: Deployment, spec: { env: [{ name: API_KEY, value: hunter2 }, { name: MODE, value: debug }] } }] }";

    #[test]
    fn the_operator_loses_its_credentials_and_nothing_else() {
        let text = text_without_credentials(&format!("spec: {{ operator: {OPERATOR} }}"));
        let set = set_without_credentials(&format!("operator={OPERATOR}"));
        for stored in [&text, &set] {
            assert_eq!(
                [REDACTED, "debug", "hunter2"].map(|s| stored.matches(s).count()),
                [4, 2, 0]
            );
        }
        assert_eq!(text_without_credentials(&text), text);
        assert_eq!(
            set_without_credentials("operator.env.TOKEN=hunter2"),
            "operator.env.TOKEN=\"[redacted]\""
        );
        let remedy = "spec: { remedies: [{ set: { operator.env.TOKEN: hunter2 } }] }";
        assert!(!text_without_credentials(remedy).contains("hunter2"));
    }

    #[test]
    fn a_scenario_without_them_is_stored_as_it_is() {
        let text = "# Comment\nspec:\n  operator: { env: { TLS_KEY: /etc/tls.key, USE_TOKEN: 'true' } }\n  \
                    steps: [{ apply: { manifests: [{ kind: Secret, stringData: { a: test } }] } }]\n";
        assert_eq!(text_without_credentials(text), text);
        for set in ["operator.env.LEVEL=debug", "steps.a.load.rate=5/s", "operator={}", "broken"] {
            assert_eq!(set_without_credentials(set), set);
        }
    }
}
