//! Generates short scenarios from the steps and their options. It avoids only the most common mistakes, because it is the
//! dry run's job to reject the others.

use proptest::collection::vec;
use proptest::option::weighted;
use proptest::prelude::*;
use proptest::sample::{Index, select, subsequence};
use serde_json::{Value, json};

pub const MAX_TENANTS: u64 = 3;
pub const FIRST_SPEED: i64 = 4;

const ENTITY: &str = "
template: { spec: { label: '{text}', speed: 4 } }
status: { phase: { '{oneOf}': [Turning, Resting] }, speed: 4 }
manifest:
  apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata: { name: fans.test.example.com }
  spec:
    group: test.example.com
    names: { plural: fans, kind: Fan }
    versions:
      - name: v1
        served: true
        storage: true
        subresources: { status: {} }
        schema:
          openAPIV3Schema:
            type: object
            properties:
              spec: { type: object, properties: { label: { type: string }, speed: &speed { type: integer, minimum: 2 } } }
              status: { type: object, required: [phase], properties: { phase: { type: string }, speed: *speed } }
";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Objects {
    Todos { system: &'static str },
    Fans { scope: &'static str },
}

impl Objects {
    pub fn has_tenants(self) -> bool {
        self == Self::Fans { scope: "Namespaced" }
    }

    fn are_todos(self) -> bool {
        matches!(self, Self::Todos { .. })
    }
}

#[derive(Debug, Clone)]
pub struct Step {
    pub name: String,
    pub verb: &'static str,
    pub options: Value,
    pub is_parallel: bool,
}

impl Step {
    pub fn new(name: &str, verb: &'static str, options: Value) -> Self {
        Self { name: name.to_owned(), verb, options, is_parallel: false }
    }

    pub fn to_json(&self) -> Value {
        json!({ "name": self.name, "parallel": self.is_parallel, self.verb: self.options })
    }
}

#[derive(Debug, Clone)]
pub struct Case {
    pub objects: Objects,
    pub steps: Vec<Step>,
}

impl Case {
    /// Adds the steps after which each watcher has received all changes. `wait` does not wait for deletes, so a
    /// create follows them in each namespace.
    pub fn new(objects: Objects, mut steps: Vec<Step>) -> Self {
        steps.push(Step::new("last", "seed", json!({ "count": 1 })));
        if steps.iter().any(|step| step.options.get("namespaces").is_some()) {
            steps.push(Step::new(
                "lastOfEach",
                "seed",
                json!({ "count": MAX_TENANTS, "namespaces": MAX_TENANTS }),
            ));
        }
        if steps.iter().any(|step| step.verb == "subscribe") {
            steps.push(Step::new(
                "settle",
                "wait",
                json!({ "until": "delivered", "atMost": "1m" }),
            ));
        }
        Self { objects, steps }
    }

    /// Returns the fields of `spec` that select the objects.
    pub fn setup(&self) -> Value {
        match self.objects {
            Objects::Todos { system } => json!({ "systems": [system] }),
            Objects::Fans { scope } => {
                let mut entity = yaml(ENTITY);
                entity["manifest"]["spec"]["scope"] = scope.into();
                json!({ "systems": ["bare"], "entity": entity })
            }
        }
    }
}

pub fn yaml(text: &str) -> Value {
    kab_scenario::parse_yaml("generated", text.to_owned()).unwrap()
}

/// A probability, and the alternatives for some options of a step, in YAML's flow style.
type Choice<'a> = (f64, &'a [&'a str]);

fn options(choices: &[Choice<'_>]) -> BoxedStrategy<Value> {
    let choices = choices.iter().filter(|(probability, _)| *probability > 0.0).map(
        |&(probability, texts)| {
            let text = select(Vec::from_iter(texts.iter().map(|text| (*text).to_owned())));
            if probability < 1.0 {
                weighted(probability, text).boxed()
            } else {
                text.prop_map(Some).boxed()
            }
        },
    );
    Vec::from_iter(choices)
        .prop_map(|texts| {
            yaml(&format!("{{ {} }}", Vec::from_iter(texts.into_iter().flatten()).join(", ")))
        })
        .boxed()
}

fn only_if(applies: bool, probability: f64) -> f64 {
    if applies { probability } else { 0.0 }
}

fn seed(objects: Objects, is_first: bool) -> BoxedStrategy<Value> {
    let variant: Choice<'_> = match objects {
        Objects::Todos { .. } if is_first => (0.7, &["bulk: true, shares: 2"]),
        _ if objects.has_tenants() => (0.5, &["namespaces: 2", "namespaces: 3", "resource: lease"]),
        _ => (0.3, &["resource: lease", "resource: configMap"]),
    };
    options(&[
        (1.0, &["count: 6", "count: 9"]),
        (0.3, &["inFlight: 1", "payload: { size: 1B }"]),
        variant,
    ])
}

fn load(objects: Objects) -> impl Strategy<Value = Value> {
    let arrivals = [
        "arrivals: { closed: { clients: 1, until: { operations: 5 } } }",
        "arrivals: { closed: { clients: 3, until: { operations: 12 } } }",
        "arrivals: { closed: { clients: 2, think: 30ms, until: 150ms } }",
        "arrivals: { burst: { size: 4, every: 100ms, duration: 200ms } }",
        "arrivals: { poisson: { rate: 60/s, duration: 200ms } }",
        "arrivals: { ramp: { from: 0/s, to: 80/s, duration: 200ms } }",
        "rate: 2400/min, duration: 200ms",
    ];
    let picks = [
        "keys: { pick: sequential }",
        "keys: { pick: { zipf: { exponent: 1.0 } } }",
        "keys: { pick: { hot: { keys: 5, share: 0.8 } } }",
        "keys: { pick: { hot: { keys: 3, share: 1.0 } } }",
    ];
    let direct = [
        "via: apiserver",
        "via: apiserver, identities: 2",
        "via: apiserver, protocol: http1",
        "via: apiserver, encoding: cbor",
    ];
    let options = options(&[
        (1.0, &arrivals),
        (0.8, &picks),
        (0.6, &direct),
        (0.4, &["retries: 2", "workers: 2", "connections: 1"]),
        (only_if(!objects.are_todos(), 0.2), &["resource: status"]),
    ]);
    let kinds = subsequence(
        vec!["create", "get", "list", "update", "update", "patch", "delete", "delete"],
        1..4,
    );
    (options, kinds).prop_map(|(mut options, kinds)| {
        let kinds = if options["resource"] == "status" { vec!["update", "patch"] } else { kinds };
        options["mix"] = kinds.into_iter().map(|kind| (kind, 1)).collect();
        options
    })
}

fn subscribe(objects: Objects) -> BoxedStrategy<Value> {
    let mut clients = vec![
        "client: raw",
        "client: raw, relist: list",
        "client: runtime",
        "client: raw, stall: { for: 100ms }",
    ];
    if objects.are_todos() {
        clients.extend(["client: raw, shares: 2", "client: informer", "client: typed"]);
    }
    options(&[
        (1.0, &["count: 2", "count: 3"]),
        (1.0, &clients),
        (only_if(objects.has_tenants(), 0.7), &["namespaces: 2", "allNamespaces: true"]),
    ])
}

fn contend(objects: Objects) -> BoxedStrategy<Value> {
    let counters: &[&str] = match objects {
        Objects::Todos { .. } => &["counter: todo", "counter: configMap"],
        Objects::Fans { .. } => {
            &["counter: { field: spec.speed }", "counter: { field: status.speed }"]
        }
    };
    options(&[
        (
            1.0,
            &[
                "strategy: put",
                "strategy: mergePatch",
                "strategy: jsonPatch",
                "strategy: apply",
                "strategy: forceApply",
            ],
        ),
        (
            1.0,
            &["writers: [1], for: 100ms", "writers: [3], for: 100ms", "writers: [2, 1], for: 50ms"],
        ),
        (1.0, counters),
        (0.4, &["keys: 2", "pick: { hot: { keys: 1, share: 0.5 } }"]),
        (0.4, &["cached: true", "retry: clientGo", "bursts: { pause: 20ms }"]),
    ])
}

fn any_step(objects: Objects) -> impl Strategy<Value = (&'static str, Value)> {
    let collection = match objects {
        Objects::Todos { .. } => "k8sasbackend.com/v1/namespaces/{namespace}/todos",
        _ if objects.has_tenants() => "test.example.com/v1/namespaces/{namespace}/fans",
        Objects::Fans { .. } => "test.example.com/v1/fans",
    };
    let list = json!({ "via": "apiserver", "as": "admin", "path": format!("/apis/{collection}"), "select": "/items" });
    let apply = options(&[
        (
            1.0,
            &[
                "manifests: [{ apiVersion: v1, kind: ConfigMap, metadata: { name: 'note-{i}' }, data: { a: '{time}' } }]",
            ],
        ),
        (0.7, &["count: 3", "delete: true", "delete: true, until: gone"]),
        (only_if(objects.has_tenants(), 0.3), &["namespaces: 2"]),
    ]);
    let rare = [
        ("copy", "{ of: '/api/v1/namespaces/{namespace}/configmaps/model-000', count: 3 }"),
        ("transfer", "{ clients: 2 }"),
        ("history", "{ operations: 40, clients: 3 }"),
        ("wait", "{ until: 'has(object.metadata.uid)', atMost: 1s }"),
        ("fault", "{ restart: gateway }"),
    ];
    prop_oneof![
        10 => (Just("load"), load(objects)),
        4 => (Just("subscribe"), subscribe(objects)),
        2 => (Just("seed"), seed(objects, false)),
        3 => Just(("check", json!({}))),
        2 => (Just("contend"), contend(objects)),
        1 => Just(("request", list)),
        1 => (Just("apply"), apply),
        2 => select(rare.map(|(verb, options)| (verb, yaml(options))).to_vec()),
    ]
}

/// Lets a load or a check refer to one of the `earlier` steps, and gives copies numbers that those have not used.
fn link(step: &mut Step, earlier: &[Step], choice: Index) {
    let options = &mut step.options;
    if step.verb == "check" {
        let creates = |step: &&Step| step.verb == "seed" || step.options["mix"]["create"] == 1;
        options["stored"] = json!(choice.get(&Vec::from_iter(earlier.iter().filter(creates))).name);
    } else if step.verb == "copy" {
        options["from"] = json!(10 * earlier.len());
    } else if step.verb == "load" {
        let seed = *choice.get(&Vec::from_iter(earlier.iter().filter(|step| step.verb == "seed")));
        options["keys"]["of"] = json!(seed.name);
        for key in ["namespaces", "resource"] {
            if let Some(value) = seed.options.get(key) {
                options[key] = value.clone();
                options["via"] = "apiserver".into();
            }
        }
        if options["mix"].as_object().unwrap().keys().all(|kind| kind == "create" || kind == "list")
        {
            options.as_object_mut().unwrap().remove("keys");
        }
    }
}

/// Returns false for a fault beside a step such as `seed`, which rightly fails if its requests do.
/// A seed also fails if a load deletes its objects before it has labelled them.
fn can_run_together(steps: &[Step]) -> bool {
    let labels = |step: &Step| step.verb == "seed" && step.options["shares"].as_u64() > Some(1);
    let deletes = |step: &Step| step.options["mix"]["delete"] == 1;
    if steps.iter().any(labels) && steps.iter().any(deletes) {
        return false;
    }
    let bears_fault = |step: &Step| ["fault", "load", "subscribe"].contains(&step.verb);
    steps.iter().all(bears_fault) || steps.iter().all(|step| step.verb != "fault")
}

pub fn any_case() -> impl Strategy<Value = Case> {
    let objects = prop_oneof![
        4 => select(vec!["naive", "hardened", "hardenedPolicy"]).prop_map(|system| Objects::Todos { system }),
        4 => Just(Objects::Fans { scope: "Namespaced" }),
        1 => Just(Objects::Fans { scope: "Cluster" }),
    ];
    objects.prop_flat_map(|objects| {
        let rest = vec((any_step(objects), any::<Index>(), prop::bool::weighted(0.08)), 4..9);
        (seed(objects, true), rest).prop_map(move |(first, rest)| {
            let mut steps = vec![Step::new("fill", "seed", first)];
            for ((verb, options), choice, is_parallel) in rest {
                let mut step =
                    Step { name: format!("{verb}{}", steps.len()), verb, options, is_parallel };
                link(&mut step, &steps, choice);
                steps.push(step);
                let first_of_group = steps.iter().rposition(|step| !step.is_parallel).unwrap();
                if !can_run_together(&steps[first_of_group..]) {
                    steps.last_mut().unwrap().is_parallel = false;
                }
            }
            Case::new(objects, steps)
        })
    })
}
