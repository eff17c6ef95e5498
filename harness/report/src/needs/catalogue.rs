//! Parses the embedded `needs.yaml`. It maps each application need to the claims that test it, and has a sentence
//! for each possible result.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use kab_evidence::record::Verdict;
use kab_scenario::model::Severity;
use serde::{Deserialize, Serialize};

#[allow(clippy::expect_used, reason = "the file is part of the source, and tests read it")]
pub(super) static CATALOGUE: LazyLock<Catalogue> = LazyLock::new(|| {
    let yaml = kab_scenario::parse_yaml("needs.yaml", include_str!("needs.yaml").to_owned());
    serde_json::from_value(yaml.expect("needs.yaml is YAML")).expect("needs.yaml has this format")
});

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Catalogue {
    pub answers: Answers,
    pub backends: BackendsTable,
    pub capacity: CapacityTable,
    pub needs: Vec<Need>,
    /// The text directly below the table of needs.
    pub caption: String,
    /// Follows the sentence of a need whose test with the recommended design did not run, or was inconclusive.
    #[serde(rename = "withoutDesign")]
    pub without_design: String,
    /// Follows a test of capacity that failed on a saturated machine.
    pub saturated: String,
    pub background: Vec<Background>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct BackendsTable {
    /// The columns. Each is also the ID of a matrix cell.
    pub systems: [String; 3],
    /// The head of the column that divides the third system by the second.
    pub ratio: String,
    pub speed: SpeedRows,
    pub outage: MeasuredRow,
    pub servers: FixedRow,
    pub caption: String,
}

/// The text `says` for each system of one run whose claims have the verdicts in `valid_if`.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct MeasuredRow {
    pub what: String,
    pub run: String,
    pub valid_if: BTreeMap<String, Verdict>,
    pub says: [String; 3],
}

/// The rows from the benchmark. `once` or `repeated` starts the caption.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct SpeedRows {
    pub run: String,
    pub valid_if: BTreeMap<String, Verdict>,
    pub rows: Vec<SpeedRow>,
    pub once: String,
    pub repeated: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct SpeedRow {
    pub what: String,
    /// The measurement, as in claims.
    pub value: String,
    /// True if each backend had another load, on which the measurement depends.
    #[serde(default)]
    pub no_ratio: bool,
}

/// A row that no run decides.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct FixedRow {
    pub what: String,
    pub cells: [String; 3],
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct CapacityTable {
    pub heads: [String; 3],
    pub rows: Vec<Setup>,
    pub caption: String,
}

/// A row of the table "Loads that we tested".
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Setup {
    pub setup: String,
    pub calm: Option<LoadTest>,
    pub restart: Option<LoadTest>,
}

/// A load of this `size`. `yes` and `no` say how it was carried, or how it failed.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct LoadTest {
    pub test: Test,
    pub size: String,
    pub yes: String,
    pub no: String,
    /// For valid measurements that neither meet the objective nor miss it.
    pub undecided: Option<String>,
}

/// The possible overall answers, from worst to best, and two sentences that may be added to them.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Answers {
    /// A need that all applications have is not met.
    pub no: Answer,
    /// Another need is not met, and PostgreSQL and NATS are not known to fail it.
    pub some: Answer,
    /// A need was not tested.
    pub unknown: Answer,
    /// The only unmet needs are those that PostgreSQL and NATS fail, too.
    pub neither: Answer,
    /// All needs are met, some only with a remedy.
    pub remedies: Answer,
    /// All needs are met without a remedy.
    pub yes: Answer,
    /// Added if a remedy is not available on a managed cluster.
    pub managed: String,
    /// Added to `some` if the needs that all applications have are met.
    pub suited: String,
}

/// The overall answer at the top of a suite's front page.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Answer {
    /// One sentence, shown in bold.
    pub verdict: String,
    /// Each line is a paragraph. Empty if the verdict needs no explanation.
    pub reason: String,
}

/// One application need, and how the scenario `run` tests it. `yes` and `no` are the sentences for each result.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Need {
    pub id: String,
    /// The heading of its row in the table.
    pub need: String,
    /// Its name within a sentence.
    pub short: String,
    #[serde(default)]
    pub concerns: Concerns,
    /// How severe it is if the need is not met.
    pub harm: Severity,
    pub run: String,
    /// The test on Kubernetes without a remedy.
    pub plain: Test,
    pub yes: String,
    pub no: String,
    /// A shorter `yes` for the front page.
    pub brief: Option<String>,
    pub open: Option<Open>,
    pub advice: Option<Advice>,
    pub remedy: Option<Remedy>,
    pub baseline: Option<Baseline>,
    /// Replaces "not tested" if the need does not apply to PostgreSQL and NATS.
    #[serde(rename = "noBaseline")]
    pub no_baseline: Option<String>,
    #[serde(default)]
    pub design: Vec<DesignTest>,
    #[serde(default)]
    pub notes: Vec<Note>,
}

/// What the calculator says about a need whose remedy has worked.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Advice {
    /// What can happen without the remedy.
    risk: String,
    /// The remedy, within a sentence.
    remedy: String,
    /// The risk that keeps the need open. A case that fits the budgets gets a "Yes" that names it.
    remains: Option<String>,
}

/// Why the verdicts of a need do not decide it.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Open {
    pub label: String,
    /// The result on the front page.
    pub brief: String,
    /// Follows the sentences of the need.
    pub says: String,
}

/// A test of the need with the whole recommended design. If it fails, the need is not met, whatever its remedy did alone.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct DesignTest {
    pub test: Test,
    pub yes: String,
    pub no: String,
    /// The result on the front page if it passes [default: that of the need].
    pub brief: Option<String>,
    /// The result on the front page if the machine was too small.
    pub saturated: Option<String>,
    /// The result if the suite lacks this run, which leaves the need open.
    pub missing: Option<String>,
}

/// A limit that another claim or scenario found. If its test passes, `says` follows the sentence of the need.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Note {
    pub test: Test,
    pub says: String,
    /// A condition that replaces "Yes", unless the test shows that the limit does not exist.
    pub with: Option<String>,
    /// The result on the front page under that condition.
    pub brief: Option<String>,
}

/// Which applications have a need.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Concerns {
    /// Optional: readers select it in the calculator.
    #[default]
    Some,
    /// If it is not met, the overall answer is "No".
    All,
    /// Those whose cluster also runs other workloads.
    SharedCluster,
    /// Readers enter their load, and the cost model decides.
    Numbers,
}

/// A need is met if these claims have these verdicts in the matrix cell `cell`.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct Test {
    /// The scenario with these claims [default: that of the need].
    pub run: Option<String>,
    pub cell: String,
    /// The steps that the suite changes for this run. A run with any other changed step decides nothing.
    #[serde(default)]
    pub changed_steps: Vec<String>,
    /// The required verdict, by claim ID.
    pub met_if: BTreeMap<String, Verdict>,
}

/// The test with a remedy. If it passes, the table shows the label `with` and the sentence `says`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Remedy {
    pub test: Test,
    pub with: String,
    /// False if it needs server flags or access to etcd.
    pub managed: Option<bool>,
    pub says: String,
    /// The result on the front page: the remedy, one number, and the one limit that could change the answer.
    pub brief: String,
}

/// The test on PostgreSQL and NATS, with the sentence for each result.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Baseline {
    pub test: Test,
    pub yes: String,
    pub no: String,
    /// Replaces "yes" on the front page, if their test was easier.
    pub only: Option<String>,
    /// Their own remedy, if the run has one.
    pub remedy: Option<BaselineRemedy>,
}

/// The test on PostgreSQL and NATS with a remedy, and the sentence if it passes.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct BaselineRemedy {
    pub test: Test,
    pub says: String,
}

/// A fixed paragraph below the table, independent of any run.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Background {
    pub title: String,
    pub text: String,
    pub url: Option<String>,
}
