//! The format of `article.yaml`.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use serde::Deserialize;
use serde_json::{Map, Value};

use crate::needs::Test;
use crate::plot::FlowColumn;

#[allow(clippy::expect_used, reason = "the file is part of the source, and tests read it")]
pub(super) static SOURCE: LazyLock<Source> = LazyLock::new(|| {
    let yaml = kab_scenario::parse_yaml("article.yaml", include_str!("article.yaml").to_owned());
    serde_json::from_value(yaml.expect("article.yaml is YAML"))
        .expect("article.yaml has this format")
});

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Source {
    pub title: String,
    /// Replaces a passage whose tests do not pass.
    pub unsupported: String,
    pub tests: BTreeMap<String, Test>,
    pub sections: Vec<SectionSource>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct SectionSource {
    /// Its anchor on the HTML page.
    pub id: String,
    /// A heading that is true for any result.
    #[serde(default)]
    pub topic: String,
    pub finding: Option<String>,
    #[serde(default, rename = "if")]
    pub tests: Vec<String>,
    pub blocks: Vec<BlockSource>,
}

/// With `flatten`, serde would ignore a misspelt `if`, and the block would lose its guard.
#[derive(Deserialize)]
#[serde(try_from = "Map<String, Value>")]
pub(super) struct BlockSource {
    pub tests: Vec<String>,
    pub content: Content,
}

impl TryFrom<Map<String, Value>> for BlockSource {
    type Error = serde_json::Error;

    fn try_from(mut block: Map<String, Value>) -> Result<Self, Self::Error> {
        let tests = block.remove("if").map(serde_json::from_value).transpose()?;
        let content = serde_json::from_value(Value::Object(block))?;
        Ok(Self { tests: tests.unwrap_or_default(), content })
    }
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) enum Content {
    Text(String),
    /// The name of a run.
    Picture(String),
    Architectures {
        title: String,
        legend: [String; 2],
        columns: Vec<FlowColumn>,
    },
    Speeds {
        title: String,
        note: String,
        of: Vec<String>,
        groups: Vec<SpeedGroup>,
    },
    Show(Generated),
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct SpeedGroup {
    pub title: String,
    pub value: String,
}

/// The parts that have no text here.
#[derive(Clone, Copy, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) enum Generated {
    Answer,
    Contents,
    UnmetNeeds,
}
