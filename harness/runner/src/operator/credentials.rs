//! The credentials of the operator under test. kab removes them from the logs that a run keeps.

use std::collections::BTreeMap;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use kab_evidence::credentials::REDACTED;
use kab_scenario::load::credentials::credentials_in;
use kab_scenario::model::Operator;
use serde_json::json;

/// Shorter values occur in a log by chance.
const MIN_CHARS: usize = 4;

/// Returns the texts that no log may contain: the credentials in `operator`, and among the variables
/// that it inherits from kab. Logs are filtered by line, so each line of a credential is one text.
pub fn credentials(operator: &Operator) -> Vec<String> {
    let inherited: BTreeMap<String, String> = std::env::vars_os()
        .filter_map(|(name, value)| Some((name.into_string().ok()?, value.into_string().ok()?)))
        .collect();
    let mut values = credentials_in(json!([operator, { "env": inherited }]));
    // The operator sees the `data` of a Secret decoded.
    let decoded = |value: &String| String::from_utf8(BASE64_STANDARD.decode(value).ok()?).ok();
    values.extend(values.iter().filter_map(decoded).collect::<Vec<_>>());
    let lines = values.iter().flat_map(|value| value.lines()).map(str::trim);
    lines.filter(|line| line.chars().count() >= MIN_CHARS).map(str::to_owned).collect()
}

/// An operator from a stored run lacks its credentials.
#[derive(Debug, thiserror::Error)]
pub enum MissingCredential {
    #[error("the stored run does not contain the value of {0}; set this variable for kab")]
    Variable(String),
    #[error(
        "the stored run does not contain the credentials in its manifests; start a new run from \
         your own files"
    )]
    InManifests,
}

/// Returns `operator` with the values that a stored run lacks, which `variable` reads from kab's environment.
pub fn restored(
    operator: &Operator,
    variable: impl Fn(&str) -> Option<String>,
) -> Result<Operator, MissingCredential> {
    if json!(operator.manifests).to_string().contains(REDACTED) {
        return Err(MissingCredential::InManifests);
    }
    let mut operator = operator.clone();
    for (name, value) in operator.env.iter_mut().filter(|(_, value)| *value == REDACTED) {
        *value = variable(name).ok_or_else(|| MissingCredential::Variable(name.clone()))?;
    }
    Ok(operator)
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;

    fn operator(token: &str, secret: Value) -> Operator {
        let secret = json!({
            "apiVersion": "v1", "kind": "Secret", "metadata": { "name": "a" }, "data": secret,
        });
        let env = json!({ "API_TOKEN": token, "LEVEL": "debug" });
        serde_json::from_value(json!({ "env": env, "manifests": [secret] })).unwrap()
    }

    #[test]
    fn variables_and_secrets_are_credentials_in_each_form() {
        let found = credentials(&operator("first\nsecond", json!({ "a": "aHVudGVyMg==" })));
        let has = |text: &str| found.iter().any(|value| value == text);
        assert_eq!(["first", "second", "aHVudGVyMg==", "hunter2"].map(has), [true; 4]);
        assert!(!has("debug"));
    }

    #[test]
    fn a_stored_operator_gets_its_variables_from_the_environment() {
        let stored = operator(REDACTED, json!({}));
        let env = restored(&stored, |name| Some(name.to_lowercase())).unwrap().env;
        assert_eq!([&env["API_TOKEN"], &env["LEVEL"]], ["api_token", "debug"]);
        assert!(restored(&stored, |_| None).unwrap_err().to_string().contains("API_TOKEN"));
        let error = restored(&operator("a", json!({ "a": REDACTED })), |_| None).unwrap_err();
        assert!(matches!(error, MissingCredential::InManifests));
    }
}
