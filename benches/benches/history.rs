//! Benchmarks the checker of histories, with 100 keys and 16 clients, and prints the peak memory.
//! With `PORCUPINE=1`, also prints Porcupine's time for each history that it can check.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::print_stdout)]

#[path = "../../harness/history/tests/support/mod.rs"]
mod support;

use std::cell::LazyCell;
use std::path::Path;

use criterion::{
    BenchmarkId, Criterion, SamplingMode, Throughput, criterion_group, criterion_main,
};
use kab_history::{RevisionScope, Validity, check};
use support::database::Bug;
use support::porcupine;
use support::simulation::Simulation;

const PORCUPINE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../harness/history/porcupine");

const BASE: Simulation = Simulation {
    seed: 1,
    operations: 0,
    keys: 100,
    clients: 16,
    unknown: 0.01,
    all_reads: false,
    bug: None,
};

const CASES: [(&str, Simulation); 4] = [
    ("single objects", BASE),
    ("no unknown outcomes", Simulation { unknown: 0.0, ..BASE }),
    ("with stale reads", Simulation { bug: Some((Bug::StaleRead, 1e-4)), ..BASE }),
    ("with lists and watches", Simulation { all_reads: true, ..BASE }),
];

fn history(c: &mut Criterion) {
    let mut group = c.benchmark_group("history");
    group.sample_size(10).sampling_mode(SamplingMode::Flat);
    for (name, case) in CASES {
        let expected = if case.bug.is_some() { Validity::Violated } else { Validity::Valid };
        for operations in [100_000, 1_000_000] {
            let simulation = Simulation { operations, ..case };
            let (history, mut is_selected) = (LazyCell::new(|| [simulation.run()]), false);
            group.throughput(Throughput::Elements(operations));
            group.bench_function(BenchmarkId::new(name, operations), |b| {
                is_selected = true;
                let [history] = &*history;
                b.iter(|| {
                    assert_eq!(check(history, RevisionScope::Global).validity(), expected);
                });
            });
            if is_selected && !case.all_reads && std::env::var_os("PORCUPINE").is_some() {
                println!(
                    "Porcupine: {}",
                    porcupine::check(Path::new(PORCUPINE), &*history).concat()
                );
            }
        }
    }
    group.finish();
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    if let Some(peak) = status.lines().find_map(|line| line.strip_prefix("VmHWM:")) {
        println!("Peak memory (RSS), including the history: {}", peak.trim());
    }
}

criterion_group!(benches, history);
criterion_main!(benches);
