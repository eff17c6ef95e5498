//! Applies the options of `kab run` to a scenario, for single runs and for suites.

use std::hash::{BuildHasher, RandomState};

use kab_scenario::model::Verb;
use kab_scenario::{Loaded, Problems};

use crate::args::Run;

/// Loads the scenario. `--system` and `--workers` become `--set` overrides, which the record stores, so that the
/// run can be resumed or repeated.
pub fn load(args: &Run) -> Result<Loaded, Problems> {
    let mut sets = args.set.clone();
    if !args.systems.is_empty() {
        sets.push(format!("systems=[{}]", args.systems.join(", ")));
    }
    with_workers(kab_scenario::load(&args.scenario, &sets)?, args.workers)
}

/// Reloads the scenario with each `load` step split across `workers` processes, if given.
pub fn with_workers(loaded: Loaded, workers: Option<u32>) -> Result<Loaded, Problems> {
    let Some(workers) = workers else { return Ok(loaded) };
    let steps = loaded.scenario.spec.steps.iter();
    let loads = steps.filter(|step| matches!(step.verb, Verb::Load(_)));
    let overrides = loads.map(|step| format!("steps.{}.load.workers={workers}", step.name));
    let sets: Vec<_> = loaded.sets.iter().cloned().chain(overrides).collect();
    kab_scenario::load(&source(&loaded), &sets)
}

/// Returns the path of the scenario, or its name if it is built in.
pub fn source(loaded: &Loaded) -> String {
    let path = loaded.path.as_ref().map(|path| path.display().to_string());
    path.unwrap_or_else(|| loaded.scenario.metadata.name.clone())
}

/// Returns `--seed`, or a random seed.
pub fn seed(args: &Run) -> u64 {
    args.seed.unwrap_or_else(|| RandomState::new().hash_one("seed") >> 32)
}
