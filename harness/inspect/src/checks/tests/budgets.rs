//! Properties of the checks that apply the rules of the budgets. `calculator/properties.rs` of the reports has those of the calculator.

use kab_test_needs::needs;
use kab_verdict::cost::{CostModel, RULES, Shape, Workload};
use proptest::prelude::*;

use super::*;
use crate::inspection::CheckStatus;
use crate::read::memory::Limit;
use crate::read::metrics::Watches;

#[path = "../../../../verdict/tests/support/cases.rs"]
#[allow(dead_code, unreachable_pub)]
mod cases;

const MIB: u64 = 1 << 20;

/// Equal kinds of one API group.
#[derive(Debug, Clone, Copy)]
struct Load {
    kinds: u64,
    objects: u64,
    records: usize,
    watches: u64,
    writes: u64,
    versions: u64,
    memory: u64,
    quota: u64,
}

/// A whole number from 1 to `max`, with each order of magnitude equally likely.
#[allow(clippy::cast_possible_truncation, clippy::cast_sign_loss)]
fn up_to(max: f64) -> impl Strategy<Value = u64> {
    (0.0..max.ln()).prop_map(|exponent| exponent.exp() as u64)
}

prop_compose! {
    fn loads(max_kinds: f64)(
        kinds in up_to(max_kinds), objects in up_to(3e5), records in 1..40_usize, watches in up_to(300.0),
        writes in up_to(100.0), versions in 1..4_u64, memory in up_to(64.0), quota in up_to(256.0),
    ) -> Load {
        Load { kinds, objects, records, watches, writes: writes - 1, versions, memory: memory * 256 * MIB, quota: quota * 32 * MIB }
    }
}

impl Load {
    fn object(self) -> Value {
        let records = vec![json!({ "sku": "12345678", "count": 10, "bin": "12" }); self.records];
        json!({ "apiVersion": "v1", "metadata": { "name": "a", "namespace": "a" }, "spec": { "records": records } })
    }

    fn snapshot(self) -> Snapshot {
        let mut snapshot = cluster();
        let object = self.object().to_string();
        let crd = &snapshot.crds.as_ref().unwrap()[0];
        let kind = |number| {
            let mut kind = Kind::of_crd(crd).unwrap();
            kind.name = format!("orders{number}.shop.example.com");
            kind.objects.add(&kind.resource, &object, NOW.parse().unwrap()).unwrap();
            kind.objects.sample_shape(&object).unwrap();
            kind.objects.unread = self.objects - 1;
            let custom = kind.custom.as_mut().unwrap();
            custom.versions.extend((1..self.versions).map(|n| (format!("v1beta{n}"), Ok(()))));
            let writes = custom.writes.as_mut().unwrap();
            (writes.updates, writes.seconds) = (self.writes, 1);
            kind
        };
        snapshot.kinds = (0..self.kinds).map(kind).collect();
        let watches = Watches { of_cluster: self.watches, of_namespace: 0 };
        snapshot.metrics.as_mut().unwrap().watches =
            snapshot.kinds.iter().map(|kind| (kind.name.clone(), watches)).collect();
        snapshot.memory_limit = Some(Limit { bytes: self.memory, origin: String::new() });
        snapshot.settings.etcd_quota = Some(self.quota);
        snapshot
    }

    /// For memory, recovery and etcd: 0 if the checks pass, 1 if they are incomplete, and 2 with a finding.
    fn answers(self) -> [u8; 3] {
        let checks = inspect(&self.snapshot()).checks;
        [&["api-server-memory"][..], &["watch-storm"], &["growth", "old-versions"]].map(|ids| {
            let ranks = checks.iter().filter(|check| ids.contains(&check.id)).map(|check| {
                match check.status {
                    CheckStatus::Passed => 0,
                    CheckStatus::Incomplete => 1,
                    CheckStatus::Found => 2,
                }
            });
            ranks.max().unwrap()
        })
    }
}

/// Returns the size that follows `words` in `text`, as it is written.
fn size_after(words: &str, text: &str) -> String {
    let rest = text.split_once(words).unwrap_or_else(|| panic!("{text}")).1;
    rest.split([' ', ',']).take(2).collect::<Vec<_>>().join(" ").trim_end_matches('.').to_owned()
}

/// The calculator and the claims of `suite:your-crd` are held to the same table.
#[test]
fn each_shared_case_gets_its_answer() {
    for case in cases::all() {
        let mut snapshot = Load {
            kinds: 1,
            objects: case.objects,
            records: case.records,
            watches: case.watchers,
            writes: case.writes,
            versions: 1,
            memory: case.gigabytes * 1_000_000_000,
            quota: 8192 * MIB,
        }
        .snapshot();
        // The levels round their seats up.
        snapshot.metrics.as_mut().unwrap().seats = Some(case.seats.unwrap_or(600) + 4);
        if case.priority_level {
            let design = include_str!("../../../../../scenarios/design/priority.yaml");
            let documents = Vec::from_iter(design.split("---\n"));
            snapshot.priority_levels = Ok(vec![parse(documents[0])]);
            snapshot.flow_schemas = Ok(vec![parse(documents[1])]);
        }
        let found = finding(&snapshot, "api-server-memory").or(finding(&snapshot, "watch-storm"));
        let details = found.map(|found| found.details.concat());
        let expected = format!("calculator: {}.", case.answer);
        match details {
            Some(details) => assert!(details.contains(&expected), "{case:?}: {details}"),
            None => assert_eq!(case.answer, "Yes", "{case:?}"),
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(50))]

    #[needs(variants)]
    #[test]
    fn more_load_or_less_memory_never_gives_a_milder_answer(load in loads(40.0), factor in 2..6_u64) {
        let before = load.answers();
        for more in [
            Load { kinds: load.kinds + 1, ..load },
            Load { objects: load.objects * factor, ..load },
            Load { records: load.records * 2, ..load },
            Load { watches: load.watches * factor, ..load },
            Load { writes: (load.writes + 1) * factor, ..load },
            Load { versions: load.versions + 1, ..load },
            Load { memory: load.memory / factor, ..load },
            Load { quota: load.quota / factor, ..load },
        ] {
            let after = more.answers();
            prop_assert!(before.iter().zip(after).all(|(before, after)| *before <= after), "{before:?} became {after:?} with {more:?}");
        }
    }

    #[test]
    fn the_figure_of_a_remedy_is_what_the_check_finds_with_that_remedy(load in loads(20.0)) {
        let mut snapshot = load.snapshot();
        if let Some(found) = finding(&snapshot, "api-server-memory") {
            let mebibytes: u64 = size_after("give each API server ", &found.remedy).trim_end_matches(" MiB").parse().unwrap();
            let answer = |mebibytes| Load { memory: mebibytes * MIB, ..load }.answers()[0];
            prop_assert!(answer(mebibytes) == 0 && answer(mebibytes - 101) > 0, "{}", found.remedy);
        }
        let Some(Finding { manifest: Some(manifest), remedy, .. }) = finding(&snapshot, "watch-storm") else { return Ok(()) };
        let documents: Vec<_> = manifest.text.split("---\n").collect();
        snapshot.priority_levels = Ok(vec![parse(documents[0])]);
        snapshot.flow_schemas = Ok(vec![parse(documents[1])]);
        // Without a limit, a note always has the figure.
        snapshot.memory_limit = None;
        let notes = inspect(&snapshot).notes.concat();
        prop_assert_eq!(size_after("the API server needs about ", &remedy), size_after("the server then needs about ", &notes));
    }

    #[test]
    fn a_check_passes_exactly_if_the_rules_find_no_risk(load in loads(1.5)) {
        let Shape { bytes, fields, structure } = Shape::of(&load.object());
        let predicted = CostModel::published().predict(&Workload {
            objects: load.objects as f64, bytes, fields, structure: Some(structure), writes: load.writes as f64,
            subscribers: load.watches as f64, selected: None, versions: Some(load.versions as f64), ..Workload::default()
        });
        let fits = |peak| RULES.fits_memory(peak, load.memory as f64);
        let expected = [
            fits(predicted.resident),
            fits(predicted.restart.memory) && RULES.is_quick(&predicted.restart) && predicted.cores <= RULES.tested_cores,
            predicted.etcd_objects + predicted.etcd_versions < RULES.safe_in_etcd(load.quota as f64),
        ];
        prop_assert_eq!(load.answers().map(|answer| answer == 0), expected);
    }
}
