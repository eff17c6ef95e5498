//! `kab init`: generates a first scenario from a user's CRD, optionally with a test of its
//! operator.

mod bounds;
mod mismatch;
pub mod pattern;
mod repair;
mod sample;
mod template;
mod values;

use std::path::Path;
use std::sync::Arc;

use serde_json::{Value, json};

use crate::check::entity::manifest_problems;
use crate::diagnostic::problem::{Problem, Problems};
use crate::diagnostic::source::{Place, Source};
use crate::expand::conversion;
use crate::model::{Entity, is_role_or_binding};
use crate::parse::anchors::AliasBudget;
use crate::parse::crd::{choose, clean, definitions};
use crate::parse::kustomize;
use crate::parse::objects::{ObjectInFile, objects, sources};
use crate::parse::read::MAX_SCENARIO_BYTES;
use crate::parse::tree::{Data, Node};
pub use bounds::{ObjectAtBound, objects_at_bounds};
use sample::Copied;
pub use sample::Sample;
use template::Template;

/// A generated scenario.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Draft {
    /// Name of the scenario and of its file.
    pub name: String,
    /// The scenario as YAML.
    pub text: String,
    /// Fields for which kab could not derive a valid value from the CRD.
    pub unknown: Vec<String>,
    /// Messages of the CRD's validation rules that the generated template breaks.
    pub broken_rules: Vec<String>,
    /// The user's object that the template is a copy of.
    pub sample: Option<Sample>,
    /// Whether a patch changes `spec`, so that an operator has work to do.
    pub changes_spec: bool,
    /// False if the CRD defines no field that a user can write, in `spec` or beside it.
    pub keeps_content: bool,
    /// Whether the CRD rejects the names that kab gives its objects, as that of a singleton does.
    pub restricts_names: bool,
}

/// An operator to test with the CRD.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct OperatorOptions {
    /// The program and its arguments.
    pub command: Vec<String>,
    /// Files and folders with its manifests, relative to the scenario.
    pub manifests: Vec<String>,
    /// The condition that a reconciled object meets; by default from the CRD's schema.
    pub ready: Option<String>,
}

/// The paths by which a scenario refers to the user's files.
#[derive(Debug, Clone, Copy, Default)]
pub struct Files<'a> {
    pub crd: &'a str,
    /// Further files and folders with roles.
    pub roles: &'a [String],
}

/// Generates a scenario for the CRD in `text`, which was read from `file`. `name` selects one of
/// several CRDs. `scenario_name` defaults to the CRD's plural. The largest object of the CRD in `samples` becomes the template.
///
/// # Errors
/// If the file has no CRD that a current API server accepts, or several and no `name`.
pub fn draft(
    file: &str,
    text: String,
    name: Option<&str>,
    scenario_name: Option<&str>,
    files: Files<'_>,
    operator: Option<&OperatorOptions>,
    samples: &[ObjectInFile],
) -> Result<Draft, Problems> {
    let source = Source::new(file, text);
    let place = Place::new(&source, 0..source.text().len()).first_line();
    let found = definitions(&source).map_err(|problems| into_problems(problems, &place))?;
    let several = found.len() > 1;
    let selector = name.map(argument);
    let mut definition = choose(found, selector.as_ref(), &place, "--name")?;
    clean(&mut definition);
    let mut entity = Entity { manifest: definition.to_json(), ..Entity::default() };
    let problems = manifest_problems(&definition, operator.is_some());
    if !problems.is_empty() {
        return Err(into_problems(problems, &place));
    }
    let copied = sample::copy_largest(&mut entity, samples)?;
    let empty = json!({});
    let schema = entity.schema().unwrap_or(&empty);
    let (sample, template, status) = match copied {
        Some(Copied { sample, template, status }) => (Some(sample), template, status),
        None => (None, template::generate(schema), None),
    };
    let Template { mut object, text_size, real_text_size, unknown, broken_rules } = template;
    let keeps_content = status.is_some() || keeps_content(schema);
    let restricts_names = template::restricts_names(schema, &object);
    let mut writes_status = false;
    let mut templates = match status {
        // In the template, it would make each object look reconciled.
        Some(status) if operator.is_some() => format!(
            "{}    status: # for `--crd`; here, the operator writes it\n{}",
            indented(&object),
            indented(&status)
        ),
        Some(status) if entity.has_status_subresource() => {
            // Each new object has the default already.
            writes_status = status != schema["properties"]["status"]["default"];
            format!("{}    status:\n{}", indented(&object), indented(&status))
        }
        Some(status) => {
            object["status"] = status;
            indented(&object)
        }
        None => indented(&object),
    };
    let patch = operator.and_then(|_| template::patch(schema, &object));
    let changes_spec = patch.is_some() || template::varies(&object);
    if let Some(patch) = patch {
        templates += &format!(
            "    patch: # a change that the operator must reconcile\n{}",
            indented(&patch)
        );
    }
    templates += &format!("    textSize: {real_text_size}B # for `--crd`\n");
    if let Some(sample) = &sample {
        let file = Path::new(&sample.file).file_name().unwrap_or_default();
        templates += &format!("    sample: {}\n", json!(file.to_string_lossy()));
        templates += &format!(
            "    sampleSize: {}B # kab warns if its objects are much smaller\n",
            sample.size
        );
    }
    let mut roles = files.roles.to_vec();
    if has_roles(&source) {
        roles.insert(0, files.crd.to_owned());
    }
    if !roles.is_empty() && operator.is_none_or(|own| own.manifests.is_empty()) {
        templates += &format!("    roles: {} # for `suite:your-crd`\n", json!(roles));
    }
    let outline = entity.outline();
    let name = scenario_name.unwrap_or(&outline.plural).to_owned();
    // Two groups can have a kind of the same name.
    let selected = selector.as_ref().and_then(Node::text).filter(|name| name.contains('.'));
    let mut choice = match several {
        true => format!("\n    name: {}", selected.unwrap_or(&outline.kind)),
        false => String::new(),
    };
    choice.extend(entity.version.iter().map(|version| format!("\n    version: {version}")));
    let needs_webhook =
        entity.version.is_some() && entity.manifest["spec"]["conversion"]["strategy"] == "Webhook";
    if needs_webhook && operator.is_none() {
        choice += "\n    skipConversion: true # stores the sample's version, because no webhook runs here";
    } else if conversion::has_url(&definition)
        || operator.is_some_and(|own| !own.manifests.is_empty())
    {
        choice += "\n    skipConversionUrl: true # a conversion webhook with a `url` may be that of production";
    }
    let (summary, question) = match operator {
        None => (
            "Does the cluster store every KIND and deliver every change?",
            "Is every acknowledged KIND stored, and does each watcher receive every change? This small test \
             leaves out your number of objects, etcd's limits, watch storms, permissions and conflicts. \
             `suite:your-crd` tests those.",
        ),
        Some(_) => (
            "Does the operator reconcile every KIND, in time and with few requests?",
            "How long does the operator take for each KIND? What does it ask of the API server? Does \
             it recover after a crash?",
        ),
    };
    let mut values = vec![
        ("SUMMARY", summary.replace("KIND", &outline.kind)),
        ("QUESTION", question.replace("KIND", &outline.kind)),
        ("  TITLE\n", if operator.is_none() { TITLE } else { "" }.replace("KIND", &outline.kind)),
        ("NAME", name.clone()),
        ("KIND", outline.kind),
        ("CRD_FILE", json!(files.crd).to_string()),
        ("CHOICE", choice),
        ("SIZE", format!("{text_size}B")),
        ("    TEMPLATE\n", templates),
        ("    STATUS_STEP\n", if writes_status { STATUS_STEP } else { "" }.to_owned()),
        ("    STATUS_CLAIM\n", if writes_status { STATUS_CLAIM } else { "" }.to_owned()),
    ];
    if let Some(OperatorOptions { command, manifests, ready }) = operator {
        let ready = ready.clone().unwrap_or_else(|| entity.default_reconciled());
        values.extend([
            ("COMMAND", json!(command).to_string()),
            ("MANIFESTS", json!(manifests).to_string()),
            ("READY", json!(ready).to_string()),
        ]);
    }
    let steps = if operator.is_some() { WITH_OPERATOR } else { WITHOUT_OPERATOR };
    let text = filled(&[SCENARIO, steps].concat(), &values);
    if let Some(sample) = &sample
        && text.len() as u64 > MAX_SCENARIO_BYTES
    {
        return Err(sample::too_large(&sample.file).into());
    }
    Ok(Draft {
        name,
        text,
        unknown,
        broken_rules,
        sample,
        changes_spec,
        keeps_content,
        restricts_names,
    })
}

fn has_roles(source: &Arc<Source>) -> bool {
    // Most files have none, and parsing a large one takes seconds.
    source.text().contains("rbac.authorization.k8s.io/")
        && objects(source, false, &mut AliasBudget::default())
            .iter()
            .flatten()
            .any(|node| is_role_or_binding(&node.to_json()))
}

/// Returns false if the API server would prune all that a user can write. Most CRDs keep that in
/// `spec`, but some beside it, as a PolicyReport does in `results`.
fn keeps_content(schema: &Value) -> bool {
    let is_open = |of: &Value| of["x-kubernetes-preserve-unknown-fields"] == true;
    let can_hold_data = |field: &Value| {
        let has = |key: &str| field.get(key).is_some();
        field["type"] != "object"
            || is_open(field)
            || has("properties")
            || has("additionalProperties")
    };
    let mut fields = schema["properties"].as_object().into_iter().flatten();
    is_open(schema)
        || fields.any(|(name, field)| {
            !template::NOT_CONTENT.contains(&name.as_str()) && can_hold_data(field)
        })
}

/// Replaces each placeholder in `text`, but none in the values: `WATCH_NAMESPACE` contains `NAME`.
fn filled(text: &str, values: &[(&str, String)]) -> String {
    let Some(((placeholder, value), others)) = values.split_first() else { return text.to_owned() };
    text.split(placeholder).map(|part| filled(part, others)).collect::<Vec<_>>().join(value)
}

/// Returns what kustomize builds from `path`, or `None` if `path` is no Kustomize folder or file.
pub fn kustomized(path: &Path) -> Option<Result<Arc<Source>, Problem>> {
    kustomize::folder(path)?;
    sources(path).map(|mut built| built.pop()).transpose()
}

/// Returns true if `text` contains the CRD `name`, or any CRD if no name is given.
pub fn has_definition(text: String, name: Option<&str>) -> bool {
    let source = Source::new("FILE", text);
    let place = Place::new(&source, 0..0);
    let selector = name.map(argument);
    definitions(&source).is_ok_and(|found| {
        selector.is_none() || choose(found, selector.as_ref(), &place, "--name").is_ok()
    })
}

/// Wraps the `--name` argument in a node that errors can point to.
fn argument(name: &str) -> Node {
    let source: Arc<Source> = Source::new("--name", name);
    let place = Place::new(&source, 0..name.len());
    Node { place, data: Data::String(name.to_owned()) }
}

fn into_problems(problems: Vec<Problem>, place: &Place) -> Problems {
    let unknown = || Problem::new(place.clone(), "this file cannot be used").into();
    Problems::check(problems).err().unwrap_or_else(unknown)
}

/// A larger template stays JSON, which is YAML, too. With one line for each value, it could be ten times as large.
const MAX_READABLE_BYTES: usize = 64 << 10;

/// Escapes the characters that JSON allows in a text, but YAML does not.
fn escaped_for_yaml(json: &str) -> String {
    let mut text = String::with_capacity(json.len());
    for character in json.chars() {
        if character.is_control() || matches!(character, '\u{feff}' | '\u{fffe}' | '\u{ffff}') {
            text += &format!("\\u{:04x}", u32::from(character));
        } else {
            text.push(character);
        }
    }
    text
}

/// Formats `template` as YAML, indented to fit below `template:`.
fn indented(template: &Value) -> String {
    let json = template.to_string();
    let text = match json.len() > MAX_READABLE_BYTES {
        true => escaped_for_yaml(&json),
        false => serde_saphyr::to_string(template).unwrap_or_default(),
    };
    text.lines().map(|line| format!("      {line}\n")).collect()
}

const SCENARIO: &str = r#"apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: NAME
  summary: SUMMARY
  TITLE
spec:
  question: QUESTION
  systems: [bare] # an API server with your CRD
  entity:
    manifest: CRD_FILECHOICE
    # The object to write. kab replaces {text}, {name}, {number} and {time}.
    template:
    TEMPLATE
"#;

const TITLE: &str = "  title: Under a light load, every KIND is stored and delivered. Size limits, watch storms, \
                     permissions and conflicts are not tested.\n";

const WITHOUT_OPERATOR: &str = r#"  headline: { what: CPU time of the servers for each request, value: write.cost.cpuPerOp, better: lower }
  steps:
    - name: listen
      subscribe: { count: 10 }
    - name: fill
      seed: { count: 50, payload: { size: SIZE } }
    STATUS_STEP
    - name: write
      load:
        rate: 20/s
        duration: 20s
        mix: { create: 3, get: 5, update: 2 }
        keys: { of: fill }
        retries: 5 # two updates of one object can conflict
        payload: { size: SIZE }
    - name: settle
      wait: { until: delivered, atMost: 15s }
    - name: stored
      check: { stored: write }
  claims:
    - id: nothing-is-lost
      statement: Every acknowledged KIND is stored, and each watcher receives every change.
      otherwise: An acknowledged KIND is missing, or a watcher did not receive a change.
      problem: refuted
      needs: [write.ops.ok >= 300, watch.openedWatchers == 10, write.stored.expected > 0]
      confirmed: write.stored.missing == 0 && watch.lost == 0 && watch.pending == 0
      refuted: write.stored.missing > 0 || watch.lost > 0
    - id: requests-succeed
      statement: The API server accepts every request of the load.
      otherwise: Some requests of the load fail.
      problem: refuted
      confirmed: write.ops.ok > 0 && write.ops.failed + write.ops.indeterminate == 0
      refuted: write.ops.failed + write.ops.indeterminate > 0
      shows: { what: failed requests, value: write.ops.failed + write.ops.indeterminate, of: write.ops.sent }
    - id: writes-are-fast
      statement: 99 % of the requests get a response within 1 s.
      otherwise: More than 1 % of the requests get no response within 1 s.
      problem: refuted
      capacity: true
      needs: # a slow response counts only if other programs left the CPU cores to the run
        - host.backgroundCores < 0.3 || write.response.bound.p99.high <= duration("1s")
      confirmed: write.response.bound.p99.high <= duration("1s")
      refuted: write.response.bound.p99.low > duration("1s")
    STATUS_CLAIM
"#;

const STATUS_STEP: &str =
    "    - name: statuses # a create cannot have a status, so these objects get theirs now
      load:
        resource: status
        arrivals: { closed: { clients: 2, until: { operations: 50 } } }
        mix: { patch: 1 }
        keys: { of: fill, pick: sequential }
";

const STATUS_CLAIM: &str = "    - id: statuses-are-accepted
      statement: The API server accepts every write of a status.
      otherwise: Some writes of a status fail.
      problem: refuted
      confirmed: statuses.ops.ok > 0 && statuses.ops.failed + statuses.ops.indeterminate == 0
      refuted: statuses.ops.failed + statuses.ops.indeterminate > 0
";

const WITH_OPERATOR: &str = r#"  operator:
    command: COMMAND # relative to the folder where you run kab
    manifests: MANIFESTS
    reconciled: READY # true when the operator is done with an object: check it
  headline: { what: "time until an object is reconciled, p99", value: write.delivery.lag.p99, better: lower }
  steps:
    - name: reconciled # a change counts as delivered when the condition above is true
      subscribe: { when: reconciled }
    - name: write
      load: { rate: 10/s, duration: 20s, payload: { size: SIZE } }
    - name: settle
      wait: { until: delivered, atMost: 1m }
    - name: requests
      audit: {}
    - name: idle
      audit: { for: 20s, afterQuiet: 5s }
    - name: crash
      fault: { kill: operator }
    - name: missed
      load: { rate: 10/s, duration: 2s, payload: { size: SIZE } }
    - name: back
      fault: { restart: operator }
    - name: recover
      wait: { until: delivered, atMost: 1m }
  claims:
    - id: reconciled-in-time
      statement: The operator reconciles each KIND, 99 % of them within 5 s.
      otherwise: The operator leaves at least one KIND unreconciled, or needs more than 5 s for over 1 % of them.
      problem: refuted
      needs:
        - write.delivery.expected >= 190
        # A delay counts only if other programs left the CPU cores to the run.
        - write.delivery.lost > 0 || host.backgroundCores < 0.3 || write.delivery.lag.p99 <= duration("5s")
      confirmed: write.delivery.lost == 0 && write.delivery.lag.p99 <= duration("5s")
      refuted: write.delivery.lost > 0 || write.delivery.lag.p99 > duration("5s")
    - id: requests-succeed
      statement: The API server accepts every request of the load.
      otherwise: Some requests of the load fail.
      problem: refuted
      confirmed: write.ops.ok > 0 && write.ops.failed + write.ops.indeterminate == 0
      refuted: write.ops.failed + write.ops.indeterminate > 0
      shows: { what: failed requests, value: write.ops.failed + write.ops.indeterminate, of: write.ops.sent }
    - id: quiet-when-idle
      statement: The operator writes nothing while no KIND changes.
      otherwise: The operator keeps writing although no KIND changes.
      problem: refuted
      needs: [requests.requests > 0]
      confirmed: idle.writes == 0
      refuted: idle.writes > 0
    - id: permissions-are-enough
      statement: The operator has all permissions that it uses.
      otherwise: The API server denies requests of the operator, because its roles lack permissions.
      problem: refuted
      needs: [requests.requests > 0]
      confirmed: requests.denied == 0
      refuted: requests.denied > 0
    - id: recovers-from-a-crash
      statement: After a crash, the operator reconciles what changed in the meantime.
      otherwise: After a crash, the operator does not reconcile everything that changed in the meantime.
      problem: refuted
      needs: [missed.delivery.expected >= 19]
      confirmed: missed.delivery.lost == 0
      refuted: missed.delivery.lost > 0
"#;
