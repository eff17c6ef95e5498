//! Restores generated graphs, and checks with kubectl that each live object survives the garbage collector.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::hash::{BuildHasher, RandomState};

use kab_test_needs::needs;
use proptest::strategy::{Strategy, ValueTree};
use proptest::test_runner::{Config, RngSeed, TestRunner};
use rustix::process::Signal;
use serde_json::{Value, json};

use super::SCRIPT;
use super::clusters::{
    BETA, Clusters, FINALIZER, Objects, SECRET, V1, V2, is_deleting, references,
};
use super::graphs::{Arrival, Graph, any_graph};
use crate::common::{KabOutput, KabProcess, assert_exit};

const SEEDED_GRAPHS: usize = 3;
/// Where the script gives a reference the UID of the restored owner.
const NEW_UID: &str = r#" | {"uid": uid(owner)}"#;

const NIGHTLY_GRAPHS: u64 = 200;

#[derive(Debug)]
struct Fault {
    is_loss: bool,
    message: String,
}

/// How often a search met each situation.
type Tally = BTreeMap<&'static str, usize>;

fn name(reference: &Value) -> &str {
    reference["name"].as_str().unwrap()
}

fn has_finalizer(object: &Value, finalizer: &str) -> bool {
    object["metadata"]["finalizers"].as_array().is_some_and(|all| all.contains(&finalizer.into()))
}

/// Returns what a restore must keep, apart from the owners.
fn content(object: &Value) -> Value {
    let metadata = &object["metadata"];
    let is_current = object["status"]["observedGeneration"] == metadata["generation"];
    let mut spec = object["spec"].clone();
    if let Some(price) = spec.get_mut("price").and_then(Value::as_object_mut) {
        price.entry("currency").or_insert("EUR".into());
    }
    json!([
        spec,
        object["status"]["shelf"],
        is_current,
        metadata["namespace"],
        metadata["finalizers"],
        is_deleting(object)
    ])
}

/// The objects of one version in the old cluster.
struct Export {
    version: &'static str,
    objects: Objects,
    /// What would remain of them if the old cluster had a garbage collector.
    remaining: Objects,
    /// Of all kinds in the old cluster.
    uids: Vec<Value>,
}

impl Export {
    fn new(version: &'static str, old: &Objects) -> Self {
        let mut objects = old.clone();
        objects.retain(|_, object| object["apiVersion"] == version);
        let uids = old.values().map(|object| object["metadata"]["uid"].clone()).collect();
        let mut export = Self { version, remaining: objects.clone(), objects, uids };
        export.collect_garbage();
        export
    }

    /// An owner whose deletion the export can see counts like a deleted one of an exported kind.
    fn is_outside(&self, reference: &Value) -> bool {
        if reference["kind"] != SECRET.name && !self.uids.contains(&reference["uid"]) {
            return false;
        }
        let version = reference["apiVersion"].as_str().unwrap();
        self.version != if version == V2 { V1 } else { version }
    }

    /// Plays the garbage collector, one step at a time. An object that only a finalizer keeps still holds its dependents.
    fn collect_garbage(&mut self) {
        let with = |finalizer: &str| -> BTreeSet<String> {
            self.objects
                .keys()
                .filter(|key| has_finalizer(&self.objects[*key], finalizer))
                .cloned()
                .collect()
        };
        let orphaning = with("orphan");
        let mut foreground = with("foregroundDeletion");
        let mut held = BTreeSet::new();
        let mut remaining = self.objects.clone();
        remaining.retain(|key, _| !orphaning.contains(key) && !foreground.contains(key));
        loop {
            let stays = |owner: &Value| {
                self.is_outside(owner)
                    || remaining.contains_key(name(owner))
                    || held.contains(name(owner))
            };
            let is_garbage = |object: &Value| {
                let owners = references(object);
                !owners.is_empty()
                    && !owners.iter().any(|owner| stays(owner) || orphaning.contains(name(owner)))
            };
            let Some(key) = remaining.keys().find(|key| is_garbage(&remaining[*key])).cloned()
            else {
                let kept: Vec<Value> = remaining
                    .values()
                    .map(|object| {
                        references(object).iter().filter(|owner| stays(owner)).cloned().collect()
                    })
                    .collect();
                self.remaining = remaining;
                for (object, owners) in self.remaining.values_mut().zip(kept) {
                    object["metadata"]["ownerReferences"] = owners;
                }
                return;
            };
            let object = remaining.remove(&key).unwrap();
            if !is_deleting(&object)
                && references(&object).iter().any(|owner| foreground.contains(name(owner)))
            {
                foreground.insert(key);
            } else if has_finalizer(&object, FINALIZER) {
                held.insert(key);
            }
        }
    }

    fn is_unusable(&self, reference: &Value, new: &Objects) -> bool {
        self.is_outside(reference)
            && (reference["kind"] == SECRET.name
                || new.get(name(reference)).is_none_or(is_deleting))
    }

    fn lacks_owner(&self, object: &Value, new: &Objects) -> bool {
        references(object).iter().any(|owner| self.is_unusable(owner, new))
    }

    fn file(&self) -> String {
        format!("{}.gz", self.version.replace('/', "-"))
    }

    fn arguments(&self, command: &str, context: &str) -> String {
        format!("{command} {} {} --context {context}", self.version, self.file())
    }

    fn check(&self, restore: &KabOutput, new: &Objects) -> Result<(), Fault> {
        let fault = |is_loss, message: String| {
            Err(Fault { is_loss, message: format!("{message}\n{}", restore.stderr) })
        };
        for (key, object) in &self.remaining {
            if !new.contains_key(key) {
                return fault(!is_deleting(object), format!("{key} is lost"));
            }
        }
        for (key, object) in &self.remaining {
            let mut owners = Vec::new();
            for owner in references(object) {
                let line = format!(
                    "/{key}: its owner {} {} ",
                    owner["kind"].as_str().unwrap(),
                    name(owner)
                );
                if self.is_outside(owner) && !restore.stderr.contains(&line) {
                    return fault(false, format!("the output lacks {line}"));
                }
                if !self.is_unusable(owner, new) {
                    let mut owner = owner.clone();
                    owner["uid"] =
                        json!(new.get(name(&owner)).map(|found| &found["metadata"]["uid"]));
                    owners.push(owner);
                }
            }
            if content(&new[key]) != content(object) || references(&new[key]) != owners {
                return fault(false, format!("{object} has become {}", new[key]));
            }
        }
        for (key, object) in &self.objects {
            let is_gone =
                |owner: &Value| !self.is_outside(owner) && !self.objects.contains_key(name(owner));
            let is_garbage =
                !references(object).is_empty() && references(object).iter().all(is_gone);
            if (is_garbage || is_deleting(object)) && !new.get(key).is_none_or(is_deleting) {
                return fault(false, format!("{key} is alive again"));
            }
        }
        let has_default = self.remaining.values().any(|object| object["spec"]["price"].is_object());
        let mut unlinked = self.remaining.clone();
        unlinked.retain(|_, object| !is_deleting(object) && self.lacks_owner(object, new));
        let is_partly_owned = unlinked.keys().any(|key| !references(&new[key]).is_empty());
        if is_partly_owned && !restore.stderr.contains("do not start") {
            return fault(
                false,
                "the application may start, although an object has only some owners".into(),
            );
        }
        if restore.code != Some(i32::from(has_default || !unlinked.is_empty())) {
            return fault(false, format!("the exit code is {:?}", restore.code));
        }
        Ok(())
    }
}

/// Returns true if the kill came before the end of the restore.
fn interrupt(clusters: &Clusters, script: &str, export: &Export, writes: usize) -> bool {
    // kubectl then logs each response, and all writes but deletes have this parameter.
    let arguments = export.arguments("restore", "new") + " --v=6";
    let mut restore = KabProcess::start(clusters.command(script, &arguments));
    if (0..writes).all(|_| restore.try_await_line("fieldValidation")) {
        restore.signal(Signal::KILL);
    }
    restore.wait().code.is_none()
}

fn try_graph(
    clusters: &Clusters,
    script: &str,
    graph: &Graph,
    tally: &mut Tally,
) -> Result<(), Fault> {
    let mut count = |situation, number: usize| *tally.entry(situation).or_default() += number;
    clusters.clear();
    graph.write(&clusters.old);
    graph.write_outside_owners(&clusters.new, Arrival::Early);
    graph.write_outside_owners(&clusters.new, Arrival::EarlyButDeleting);
    let old = clusters.read_with_kubectl("old");
    let exports = graph.versions.map(|version| Export::new(version, &old));
    let restore = |export: &Export| {
        KabProcess::start(clusters.command(script, &export.arguments("restore", "new"))).wait()
    };
    let mut results = Vec::new();
    for export in exports.iter().filter(|export| !export.objects.is_empty()) {
        let is_incomplete = exports.iter().all(|export| !export.objects.is_empty());
        let messages = assert_exit(
            &clusters.command(script, &export.arguments("export", "old")).output().unwrap(),
            is_incomplete.into(),
        );
        if is_incomplete {
            clusters.shell.succeeds(&format!("mv {0}.incomplete {0}", export.file()));
        }
        count("deleted outside owners", messages.matches("was already deleted").count());
        count("restores with a new default", graph.has_prices.into());
        count("objects that must survive", export.remaining.len());
        count(
            "objects that the collector was deleting",
            export.objects.len() - export.remaining.len(),
        );
        count("exports of a second version", usize::from(export.version == BETA));
        if let (Some(writes), V1) = (graph.interruption, export.version) {
            count("kills", interrupt(clusters, script, export, writes).into());
        }
        let output = restore(export);
        let new = clusters.survivors();
        export.check(&output, &new)?;
        count(if output.code == Some(0) { "restores with 0" } else { "restores with 1" }, 1);
        count("restores that patch", output.stderr.contains("adding owners").into());
        count("partly owned objects", output.stderr.matches("its remaining owners").count());
        let lacks_owner = export.remaining.values().any(|object| export.lacks_owner(object, &new));
        let is_complete = output.code == Some(0) && !lacks_owner;
        results.push((export, output, is_complete));
    }
    graph.write_outside_owners(&clusters.new, Arrival::Late);
    let mut last = None;
    for (export, output, _) in results.iter_mut().filter(|(_, _, is_complete)| !is_complete) {
        *output = restore(export);
        export.check(output, last.insert(clusters.survivors()))?;
        count(if output.code == Some(0) { "repeats with 0" } else { "repeats with 1" }, 1);
    }
    // A later restore must not cost an earlier one its objects.
    let new = last.unwrap_or_else(|| clusters.read_with_kubectl("new"));
    let mut succeeded = results.iter().filter(|(_, output, _)| output.code == Some(0));
    succeeded.try_for_each(|(export, output, _)| export.check(output, &new))
}

fn graph(seed: u64) -> Graph {
    let mut runner =
        TestRunner::new(Config { rng_seed: RngSeed::Fixed(seed), ..Config::default() });
    any_graph().new_tree(&mut runner).unwrap().current()
}

fn search(clusters: &Clusters, seeds: impl Iterator<Item = u64>) -> Tally {
    let mut tally = Tally::new();
    let mut failed = Vec::new();
    for seed in seeds {
        eprintln!("seed {seed}");
        if let Err(fault) = try_graph(clusters, SCRIPT, &graph(seed), &mut tally) {
            eprintln!(
                "{}\nthe old cluster: {}",
                fault.message,
                json!(clusters.read_with_kubectl("old"))
            );
            failed.push(seed);
        }
    }
    eprintln!("{tally:#?}");
    assert!(
        failed.is_empty(),
        "these seeds failed, and KAB_TEST_SEED starts the search at one: {failed:?}"
    );
    tally
}

pub fn seeded_graphs_survive(clusters: &Clusters) {
    let is_killed_early = |seed: &u64| graph(*seed).interruption.is_some_and(|writes| writes < 6);
    let tally = search(clusters, (1..).filter(is_killed_early).take(SEEDED_GRAPHS));
    assert!(tally["restores with 0"] > 0 && tally["restores with 1"] > 0);
}

#[needs(nightly)]
#[test]
fn random_graphs_survive_but_not_with_a_planted_fault() {
    let clusters = Clusters::start();
    let first_seed = std::env::var("KAB_TEST_SEED")
        .map_or_else(|_| RandomState::new().hash_one(0) >> 32, |seed| seed.parse().unwrap());
    let tally = search(&clusters, first_seed..first_seed + NIGHTLY_GRAPHS);
    assert!(tally.values().all(|&count| count > 0));

    // This copy restores the references with their old UIDs.
    let planted = tempfile::NamedTempFile::new().unwrap().into_temp_path();
    let original = format!("{}/../../{SCRIPT}", env!("CARGO_MANIFEST_DIR"));
    let script = fs::read_to_string(&original).unwrap();
    assert!(script.contains(NEW_UID));
    fs::write(&planted, script.replace(NEW_UID, "")).unwrap();
    fs::set_permissions(&planted, fs::metadata(&original).unwrap().permissions()).unwrap();
    let loses_an_object = |seed| {
        let result =
            try_graph(&clusters, planted.to_str().unwrap(), &graph(seed), &mut Tally::new());
        result.is_err_and(|fault| {
            eprintln!("the planted fault, seed {seed}: {}", fault.message);
            fault.is_loss
        })
    };
    assert!((1..=NIGHTLY_GRAPHS).any(loses_an_object));
}
