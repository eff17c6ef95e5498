//! The commands and inputs with which a reader can repeat a run.

use std::borrow::Cow;

use kab_evidence::kinds::StepVerb;
use kab_evidence::record::RunRecord;
use kab_scenario::model::Parameter;

use crate::matrix::NO_SAMPLE;

/// The table of inputs truncates longer settings.
const MAX_SETTING_CHARS: usize = 100;

/// In the reservations, a setting with a longer value shows only its path.
const MAX_VALUE_BYTES: usize = 20;

/// These settings select where a scenario runs or what its report shows, so its texts stay true.
const SAME_TEST: [&str; 10] = [
    "systems",
    "advisory",
    "headline",
    "cluster.provider",
    "cluster.image",
    "cluster.context",
    "cluster.allowDisruptive",
    "cluster.useInstalledCrd",
    "cluster.kubernetes",
    "matrix.kubernetes",
];

/// Step verbs that can run on any existing cluster.
const PORTABLE_VERBS: [StepVerb; 8] = [
    StepVerb::Seed,
    StepVerb::Load,
    StepVerb::Search,
    StepVerb::Subscribe,
    StepVerb::Wait,
    StepVerb::Check,
    StepVerb::Contend,
    StepVerb::Transfer,
];

/// Returns the command that repeats the run. A scenario that is not built in is read from the run folder.
pub(super) fn command(record: &RunRecord) -> String {
    let scenario = &record.scenario;
    let is_built_in = kab_scenario::catalogue::is_built_in(&scenario.name);
    let what = if is_built_in { &scenario.name } else { "scenario.yaml" };
    let mut command = format!("kab run {} --seed {}", shell_quote(what), first_seed(record));
    if !record.rounds.is_empty() {
        command.push_str(&format!(" --repeat {}", record.rounds.len()));
    }
    if let Some(file) = copied(record, "entity")["source"].as_str() {
        command.push_str(&format!(" --crd {}", shell_quote(file)));
    } else if scenario.set.iter().any(|set| is_copied(set)) {
        let operator = copied(record, "operator");
        let file = operator["source"].as_str().unwrap_or("FILE");
        command.push_str(&format!(" --operator {}", shell_quote(file)));
    }
    for set in settings(record) {
        command.push_str(&format!(" --set {}", shell_quote(set)));
    }
    command
}

/// The record of a repeated run has the seed of one round, and each round adds 1.
fn first_seed(record: &RunRecord) -> u64 {
    match record.round {
        Some(round) if !record.rounds.is_empty() => {
            record.scenario.seed.wrapping_sub(u64::from(round.number)).wrapping_add(1)
        }
        _ => record.scenario.seed,
    }
}

/// Returns the arguments of `--set`, from the command line or from a suite.
pub(super) fn settings(record: &RunRecord) -> impl Iterator<Item = &String> {
    record.scenario.set.iter().filter(|set| !is_copied(set))
}

/// Says what `--set` has changed, because the title and the claims can name values of the unchanged scenario.
pub(super) fn changes(record: &RunRecord) -> Option<String> {
    let changes = settings(record).filter_map(|set| {
        let (path, value) = set.split_once('=')?;
        let is_short = value.len() <= MAX_VALUE_BYTES && !value.contains(['\n', '`']);
        (!SAME_TEST.contains(&path))
            .then(|| format!("`{}`", if is_short { set.as_str() } else { path }))
    });
    let changes = Vec::from_iter(changes).join(", ");
    (!changes.is_empty()).then(|| format!("This run replaced defaults with `--set`: {changes}. If a text names another value, that is the default."))
}

/// Warns if `--crd` had no real object to copy.
pub(super) fn without_sample(record: &RunRecord) -> Option<String> {
    let entity = copied(record, "entity");
    (entity["source"].is_string() && entity["sample"].is_null()).then(|| NO_SAMPLE.to_owned())
}

/// Returns what `--crd` or `--operator` has put into `field`, or null.
fn copied(record: &RunRecord, field: &str) -> serde_json::Value {
    let json = Parameter::given(field, &record.scenario.set).unwrap_or_default();
    serde_json::from_str(json).unwrap_or_default()
}

/// `--crd` and `--operator` set these fields, with all manifests.
fn is_copied(set: &str) -> bool {
    set.starts_with("entity={") || set.starts_with("operator={")
}

/// Returns the command that runs the scenario on the reader's cluster if its steps allow that, or else locally.
pub(super) fn own_cluster_command(record: &RunRecord, tests_operator: bool) -> String {
    let is_built_in = kab_scenario::catalogue::is_built_in(&record.scenario.name);
    let name = if is_built_in { &record.scenario.name } else { "scenario.yaml" };
    let mut steps = record.cells.iter().flat_map(|cell| &cell.steps);
    let existing = steps.all(|step| PORTABLE_VERBS.contains(&step.verb));
    // The other built-in scenarios need kab's own controller.
    let takes_operator = tests_operator && (!is_built_in || name.starts_with("operator-"));
    let options = match (takes_operator, existing) {
        (true, _) => " --operator FILE",
        _ if is_built_in && name.starts_with("your-crd-") => " --crd FILE",
        (false, true) => " --provider existing --context CONTEXT",
        (false, false) => "",
    };
    format!("kab run {}{options}", shell_quote(name))
}

/// Returns the table rows that identify the run's scenario, seed and settings.
pub(super) fn input(record: &RunRecord) -> Vec<(String, String)> {
    let scenario = &record.scenario;
    let set: Vec<_> = scenario.set.iter().map(|set| truncate(set)).collect();
    let set = if set.is_empty() { "none".to_owned() } else { set.join(", ") };
    let kab = match &record.kab_commit {
        Some(commit) => format!("{}, commit {commit}", record.kab_version),
        None => record.kab_version.clone(),
    };
    [
        ("run", record.run.clone()),
        ("kab", kab),
        ("scenario", scenario.name.clone()),
        ("SHA-256 of the scenario", scenario.sha256.clone()),
        ("seed", scenario.seed.to_string()),
        ("settings (--set)", set),
    ]
    .map(|(label, value)| (label.to_owned(), value))
    .to_vec()
}

/// Truncates a setting, which can contain a whole manifest.
fn truncate(set: &str) -> String {
    match set.char_indices().nth(MAX_SETTING_CHARS) {
        Some((end, _)) => format!("{}…", &set[..end]),
        None => set.to_owned(),
    }
}

/// Quotes `text` as one shell word. That fails only for a NUL, which no argument can have.
fn shell_quote(text: &str) -> Cow<'_, str> {
    shlex::try_quote(text).unwrap_or_default()
}
