//! Gives the operator of a stored run the credentials that kab has removed from its variables.

use kab_evidence::credentials::REDACTED;
use kab_scenario::model::Operator;

#[derive(Debug, thiserror::Error)]
#[error("the stored run does not contain the value of {0}; set this variable for kab")]
pub struct MissingCredential(String);

/// Returns `operator` with the values that a stored run lacks, which `variable` reads from kab's environment.
pub fn restored(
    operator: &Operator,
    variable: impl Fn(&str) -> Option<String>,
) -> Result<Operator, MissingCredential> {
    let mut operator = operator.clone();
    for (name, value) in operator.env.iter_mut().filter(|(_, value)| value.contains(REDACTED)) {
        *value = variable(name).ok_or_else(|| MissingCredential(name.clone()))?;
    }
    Ok(operator)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_stored_operator_gets_its_variables_from_the_environment() {
        let env = json!({ "API_TOKEN": REDACTED, "DB": "pg://[redacted]@db", "LEVEL": "debug" });
        let stored = serde_json::from_value(json!({ "env": env })).unwrap();
        let env = restored(&stored, |name| Some(name.to_lowercase())).unwrap().env;
        assert_eq!(Vec::from_iter(env.values()), ["api_token", "db", "debug"]);
        assert!(restored(&stored, |_| None).unwrap_err().to_string().contains("API_TOKEN"));
    }
}
