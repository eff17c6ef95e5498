//! Reads `cases.json`, whose answers the calculator, `kab inspect` and the claims of `suite:your-crd` must all give.

use serde::Deserialize;
use serde_json::{Value, json};

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Case {
    pub objects: u64,
    pub records: usize,
    pub writes: u64,
    pub watchers: u64,
    pub gigabytes: u64,
    #[serde(default)]
    pub priority_level: bool,
    pub seats: Option<u64>,
    pub answer: String,
}

pub fn all() -> Vec<Case> {
    serde_json::from_str(include_str!("../cases.json")).unwrap()
}

impl Case {
    pub fn object(&self) -> Value {
        let records = vec![json!({ "sku": "12345678", "count": 10, "bin": "12" }); self.records];
        json!({ "apiVersion": "v1", "metadata": { "name": "a", "namespace": "a" }, "spec": { "records": records } })
    }
}
