//! Tests that less evidence never gives a better verdict. Each case plants a problem, and then takes the view away from the
//! step that should find it. The problem must stay, or the claim must be undecided.
//!
//! `KAB_LOST_VIEW=contend` selects the nightly cases whose names contain that text.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;

use kab_evidence::record::{RunRecord, RunState, Verdict};
use kab_scenario::model::Verb;
use kab_test_needs::needs;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::common::Sandbox;

const TABLE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/with_servers/lost-view.yaml");
const MIDWAY: &str = "1s";
const JUST_BEFORE_MIDWAY: &str = "990ms";
/// Longer than the time limits of the steps' requests.
const END_OF_HANG: &str = "45s";
/// The runs mostly wait.
const PARALLEL_RUNS: usize = 4;

#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Table {
    not_observing: BTreeMap<String, String>,
    groups: BTreeMap<String, Group>,
}

/// Steps that observe in the same run.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Group {
    spec: Value,
    /// The process through which the steps see.
    server: String,
    /// Steps that take their permissions away. The first is named `lose`.
    deny: Vec<Value>,
    prepare: Vec<Value>,
    /// Steps that cause the problems before the observation.
    plant: Vec<Value>,
    /// Steps that cause them during it.
    beside: Vec<Value>,
    /// By verb.
    rows: BTreeMap<String, Row>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Row {
    name: Option<String>,
    step: Value,
    /// Such a step takes only milliseconds, so it has to start just before a fault.
    #[serde(default)]
    is_short: bool,
    /// A condition in CEL, in which STEP stands for the step's name.
    problem: String,
}

impl Row {
    fn step_name(&self, verb: &str) -> String {
        self.name.clone().unwrap_or_else(|| format!("{verb}Now"))
    }
}

#[derive(Debug, Clone, Copy, PartialEq)]
enum Server {
    IsDown,
    Hangs,
    Denies,
}

#[derive(Debug, Clone, Copy, PartialEq)]
enum Moment {
    FromStart,
    Midway,
    /// The same step has already succeeded once, before the problem was planted.
    AfterSuccess,
}

/// `None` is the control, in which the steps see everything.
type LostView = Option<(Server, Moment)>;

fn table() -> Table {
    let text = std::fs::read_to_string(TABLE).unwrap();
    serde_json::from_value(kab_scenario::parse_yaml(TABLE, text).unwrap()).unwrap()
}

fn with(step: &Value, key: &str, value: impl Into<Value>) -> Value {
    let mut step = step.clone();
    step[key] = value.into();
    step
}

/// Lets `steps` run in parallel, after a step named `name` that does nothing.
fn together(name: &str, steps: &[Value]) -> Vec<Value> {
    let first = json!({ "name": name, "wait": { "until": "elapsed", "atMost": "1ms" } });
    [first].into_iter().chain(steps.iter().map(|step| with(step, "parallel", true))).collect()
}

impl Group {
    fn cases(&self) -> Vec<LostView> {
        let mut cases = vec![None];
        for server in [Server::IsDown, Server::Hangs, Server::Denies] {
            if !self.faults(server).is_empty() {
                let moments = [Moment::FromStart, Moment::Midway, Moment::AfterSuccess];
                cases.extend(moments.map(|moment| Some((server, moment))));
            }
        }
        cases
    }

    fn faults(&self, server: Server) -> Vec<Value> {
        match server {
            Server::IsDown => vec![json!({ "name": "lose", "fault": { "kill": self.server } })],
            Server::Hangs => vec![json!({ "name": "lose", "fault": { "pause": self.server } })],
            Server::Denies => self.deny.clone(),
        }
    }

    fn steps(&self, case: LostView) -> Vec<Value> {
        let (server, moment) = case.unzip();
        let mut steps = self.prepare.clone();
        if moment == Some(Moment::AfterSuccess) {
            let earlier = self
                .rows
                .iter()
                .map(|(verb, row)| with(&row.step, "name", format!("{verb}Earlier")));
            steps.extend(together("earlier", &Vec::from_iter(earlier)));
        }
        steps.extend(self.plant.clone());

        let mut observing = self.beside.clone();
        for (verb, row) in &self.rows {
            let step = with(&row.step, "name", row.step_name(verb));
            let is_delayed = row.is_short && moment == Some(Moment::Midway);
            observing.push(if is_delayed {
                with(&step, "after", JUST_BEFORE_MIDWAY)
            } else {
                step
            });
        }
        let faults = server.map(|server| self.faults(server)).unwrap_or_default();
        if moment == Some(Moment::Midway) {
            observing.extend(faults.iter().map(|fault| with(fault, "after", MIDWAY)));
        } else {
            steps.extend(faults);
        }
        if server == Some(Server::Hangs) {
            observing.push(
                json!({ "name": "thaw", "after": END_OF_HANG, "fault": { "resume": self.server } }),
            );
        }
        steps.extend(together("observe", &observing));
        steps
    }

    fn scenario(&self, case: LostView) -> Value {
        let claim = |(verb, row): (&String, &Row)| {
            let problem = row.problem.replace("STEP", &row.step_name(verb));
            json!({
                "id": verb.to_lowercase(), "statement": "The problem exists.", "problem": "confirmed",
                "confirmed": problem, "refuted": format!("!({problem})"),
            })
        };
        let mut spec = with(&self.spec, "question", "Is the problem reported?");
        spec["steps"] = self.steps(case).into();
        spec["claims"] = self.rows.iter().map(claim).collect();
        json!({
            "apiVersion": "kab.dev/v1alpha1", "kind": "Scenario",
            "metadata": { "name": "lost-view", "summary": "A step cannot see." }, "spec": spec,
        })
    }

    /// Runs `case`, and returns what is wrong with its result.
    fn mistakes(&self, case: LostView) -> Vec<String> {
        let sandbox = Sandbox::new();
        let file = sandbox.path().join("lost-view.yaml");
        std::fs::write(&file, format!("{:#}", self.scenario(case))).unwrap();
        let output = sandbox.run(&[file.to_str().unwrap()], &[]).wait();
        let record = sandbox.out().exists().then(|| sandbox.record());
        let Some(record) = record.filter(|record| self.was_tested(case, record)) else {
            return vec![format!("the run did not test the case:\n{}", output.stderr)];
        };
        let wrong = record.verdicts.iter().filter(|one| match one.verdict {
            Verdict::Confirmed => false,
            Verdict::Refuted => true,
            Verdict::Inconclusive => {
                case.is_none() || one.reason.is_empty() || output.code == Some(0)
            }
        });
        wrong.map(|one| format!("{} is {}: {}", one.claim, one.verdict, one.reason)).collect()
    }

    fn was_tested(&self, case: LostView, record: &RunRecord) -> bool {
        let Some(cell) = record.cells.first() else { return false };
        let has_started = |name: &str| cell.steps.iter().any(|step| step.name == name);
        // One step that stops a shared run would leave the claims of all others undecided.
        let hides_rows = self.rows.len() > 1
            && !(record.state == RunState::Complete && cell.validity.is_valid());
        self.rows.iter().all(|(verb, row)| has_started(&row.step_name(verb)))
            && has_started("lose") == case.is_some()
            && record.verdicts.len() == self.rows.len()
            && !hides_rows
    }
}

#[test]
fn each_verb_is_in_the_table_and_each_case_is_a_valid_scenario() {
    let table = table();
    let observing = table.groups.values().flat_map(|group| group.rows.keys());
    let verbs: BTreeSet<_> =
        observing.chain(table.not_observing.keys()).map(String::as_str).collect();
    assert_eq!(verbs, Verb::NAMES.into());
    for (name, group) in &table.groups {
        for case in group.cases() {
            if let Err(wrong) =
                kab_scenario::load_text(name, format!("{:#}", group.scenario(case)), None, &[])
            {
                panic!("{case:?}: {}", wrong.render(kab_scenario::Style::Plain));
            }
        }
    }
}

#[needs(variants)]
#[test]
fn an_earlier_success_hides_no_problem_when_the_server_is_down() {
    let mistakes =
        table().groups["tolerant"].mistakes(Some((Server::IsDown, Moment::AfterSuccess)));
    assert!(mistakes.is_empty(), "{}", mistakes.join("\n"));
}

#[needs(nightly)]
#[test]
fn no_step_passes_what_it_could_not_see() {
    let table = table();
    let selected = std::env::var("KAB_LOST_VIEW").unwrap_or_default();
    let mut cases = Vec::new();
    for (name, group) in &table.groups {
        cases.extend(
            group.cases().into_iter().map(|case| (format!("{name} {case:?}"), group, case)),
        );
    }
    cases.retain(|(name, ..)| name.contains(&selected));
    assert!(!cases.is_empty(), "no case is named {selected}");

    let (cases, failed) = (Mutex::new(cases), Mutex::new(Vec::new()));
    let next = || cases.lock().unwrap().pop();
    std::thread::scope(|scope| {
        for _ in 0..PARALLEL_RUNS {
            scope.spawn(|| {
                while let Some((name, group, case)) = next() {
                    let mistakes = group.mistakes(case);
                    eprintln!("{name}: {} wrong\n{}", mistakes.len(), mistakes.join("\n"));
                    if !mistakes.is_empty() {
                        failed.lock().unwrap().push(name);
                    }
                }
            });
        }
    });
    assert_eq!(failed.into_inner().unwrap(), [""; 0]);
}
