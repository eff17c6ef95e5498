//! Makes stored runs worse at random, and checks that no gate mistakes that for good news.

use std::collections::BTreeMap;

use kab_evidence::oplog::Outcome;
use kab_evidence::record::{CutShort, RunState};
use kab_evidence::suite::{FailOn, Gate, SuiteEntry};
use kab_verdict::Nanos;
use kab_verdict::alarm::Review;
use kab_verdict::cost::Cost;
use kab_verdict::judgement::{Judged, Judgement};
use kab_verdict::results::RunResults;
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;

use crate::support::{PLAIN, Parts, Synthetic};

const WRITES: u64 = 60;
const CLAIMS: [&str; 3] = ["fast", "stored", "accepted"];

/// The rate and the remedy of each matrix cell. The higher rate saturates the CPU.
const CELLS: [(&str, bool); 4] = [("10/s", false), ("40/s", false), ("10/s", true), ("40/s", true)];

/// The options of a scenario that can excuse something.
#[allow(clippy::struct_excessive_bools, reason = "they are independent")]
#[derive(Debug, Clone, Copy)]
struct Scenario {
    has_risk: bool,
    searches: bool,
    has_chance: bool,
    /// The remedy runs only at the lower rate.
    remedy_skips_a_cell: bool,
    /// The claim `stored` does not apply with the remedy.
    remedy_skips_a_claim: bool,
}

#[derive(Debug, Clone, Copy, PartialEq)]
enum Harm {
    Errors(u64),
    Drops(u64),
    Outage,
    Loss(usize),
    CpuTime,
    Kill,
    Invalid,
    NoVerdict(&'static str),
    /// The run stops before the cell.
    NoCell,
    NoRun,
}

/// Each harm has the index of its cell.
type Harms = Vec<(usize, Harm)>;

impl From<[bool; 5]> for Scenario {
    fn from(
        [has_risk, searches, has_chance, remedy_skips_a_cell, remedy_skips_a_claim]: [bool; 5],
    ) -> Self {
        Self { has_risk, searches, has_chance, remedy_skips_a_cell, remedy_skips_a_claim }
    }
}

impl Scenario {
    fn cells(self) -> usize {
        CELLS.len() - usize::from(self.remedy_skips_a_cell)
    }

    fn text(self) -> String {
        let risk = if self.has_risk { "risk: r" } else { "" };
        let values = if self.searches {
            "search: { from: 10/s, upTo: 40/s, claim: fast }"
        } else {
            "values: [10/s, 40/s]"
        };
        let arms = if self.remedy_skips_a_claim { "[problem]" } else { "[problem, cure]" };
        let chance = self.has_chance;
        format!(
            "apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: {{ name: synthetic, summary: A made-up run. }}
spec:
  {risk}
  question: Is every write stored?
  systems: [naive]
  matrix: {{ rate: {{ path: steps.write.load.rate, {values} }} }}
  remedies:
    - {{ name: cure, what: Wait., cost: Time., managed: true, set: {{ steps.settle.wait.atMost: 2s }} }}
  steps:
    - {{ name: listen, subscribe: {{ count: 1 }} }}
    - {{ name: write, chance: {chance}, load: {{ rate: 40/s, duration: 5s }} }}
    - {{ name: settle, wait: {{ until: delivered, atMost: 1s }} }}
    - {{ name: check, check: {{ stored: write }} }}
  claims:
    - {{ id: fast, statement: Fast., problem: refuted, confirmed: write.response.p50 < duration('1s'), refuted: write.response.p50 >= duration('1s') }}
    - {{ id: stored, statement: Stored., problem: refuted, chance: {chance}, arms: {arms}, needs: [write.ops.ok >= 58], confirmed: write.stored.missing == 0, refuted: write.stored.missing > 0 }}
    - {{ id: accepted, statement: Accepted., problem: refuted, chance: {chance}, confirmed: write.ops.failed == 0, refuted: write.ops.failed > 0 }}
"
        )
    }

    /// Stores a run with these `harms`, and evaluates it. Returns a suite, which is empty if the run is missing.
    fn run(self, harms: &Harms) -> Vec<RunResults> {
        let dir = tempfile::tempdir().unwrap();
        let of_cell =
            |index| Vec::from_iter(harms.iter().filter(|at| at.0 == index).map(|at| at.1));
        let cells = (0..self.cells()).filter(|index| !of_cell(*index).contains(&Harm::NoCell));
        let cells =
            Vec::from_iter(cells.map(|index| (of_cell(index), cell(index, &of_cell(index)))));
        if cells.is_empty() || harms.iter().any(|(_, harm)| *harm == Harm::NoRun) {
            return Vec::new();
        }
        let mut whole = Synthetic::new(1);
        whole.scenario = self.text();
        whole.record.scenario.set.clear();
        whole.record.scenario.sha256 = kab_scenario::load::sha256(&whole.scenario);
        whole.record.scenario.risk = self.has_risk.then(|| "r".to_owned());
        whole.record.cells.clear();
        let folder = whole.save(dir.path());
        for (_, cell) in &cells {
            cell.save_cell(&folder.cell(&cell.record.cells[0].id));
            whole.record.cells.push(cell.record.cells[0].clone());
        }
        if cells.len() < self.cells() {
            whole.record.state = RunState::Interrupted;
        }
        folder.write_record(&whole.record).unwrap();

        let mut evaluation = kab_verdict::evaluate(&folder).unwrap();
        for ((harms, _), measured) in cells.iter().zip(&mut evaluation.cells) {
            let cpu = if harms.contains(&Harm::CpuTime) { 27_000_000_000 } else { 3_000_000_000 };
            let cpu_per_op = Some(Nanos(cpu / WRITES.cast_signed()));
            let write = measured.steps.iter_mut().find(|step| step.name == "write").unwrap();
            write.cost = Some(Cost { cpu: Some(Nanos(cpu)), cpu_per_op, ..Cost::default() });
            evaluation.record.verdicts.retain(|verdict| {
                let is_removed =
                    |harm: &Harm| matches!(harm, Harm::NoVerdict(id) if *id == verdict.claim);
                verdict.cell != measured.cell || !harms.iter().any(is_removed)
            });
        }
        vec![RunResults::new("synthetic", &folder, evaluation.record, evaluation.cells)]
    }

    /// Returns true if the claim `stored` in the cell `index` decides for a user with or without the remedy.
    fn loss_counts(self, index: usize, has_remedy: bool) -> bool {
        let is_remedied = CELLS[index].1;
        let remedy_has_run =
            !self.remedy_skips_a_claim && (index != 1 || !self.remedy_skips_a_cell);
        if is_remedied { has_remedy && remedy_has_run } else { !has_remedy || !remedy_has_run }
    }
}

fn cell(index: usize, harms: &[Harm]) -> Synthetic {
    let (mut errors, mut drops, mut lost) = (0, 0, 0);
    for harm in harms {
        match harm {
            Harm::Errors(count) => errors += count,
            Harm::Drops(count) => drops += count,
            Harm::Outage => errors += WRITES,
            Harm::Loss(count) => lost += count,
            _ => {}
        }
    }
    let mut run = Synthetic::new(1);
    for number in 0..WRITES {
        let outcome = if number < errors {
            Outcome::Failed
        } else if number < errors + drops {
            Outcome::Dropped
        } else {
            Outcome::Ok
        };
        run.write(Parts { store: 4_000 + number, ..PLAIN }, outcome);
    }
    let store = run.store.as_mut().unwrap();
    store.truncate(store.len().saturating_sub(lost));
    // A request that is scheduled, but not in the log, makes the cell invalid.
    run.schedule(WRITES + u64::from(harms.contains(&Harm::Invalid)));

    let (rate, is_remedied) = CELLS[index];
    let record = &mut run.record.cells[0];
    record.id = format!("naive-{index}");
    record.axes.insert("rate".into(), rate.into());
    record.axes.extend(is_remedied.then(|| ("with_remedy".into(), "cure".into())));
    let pressure = record.pressure.as_mut().unwrap();
    pressure.busy_cores = if rate == "40/s" { 1.9 } else { 0.5 };
    pressure.own_cores = pressure.busy_cores;
    if harms.contains(&Harm::Kill) {
        record.memory_kills.push(crate::support::at(1_000));
        record.cut_short =
            Some(CutShort { step: "check".into(), reason: "connection refused".into() });
    }
    run
}

fn harms(scenario: Scenario) -> impl Strategy<Value = Harms> {
    let harm = prop_oneof![
        2 => (1..30_u64).prop_map(Harm::Errors),
        2 => (1..30_u64).prop_map(Harm::Drops),
        4 => (1..4_usize).prop_map(Harm::Loss),
        1 => select(&CLAIMS[..]).prop_map(Harm::NoVerdict),
        5 => select(&[Harm::Outage, Harm::CpuTime, Harm::Invalid][..]),
        2 => select(&[Harm::Kill, Harm::NoCell, Harm::NoRun][..]),
    ];
    vec((0..scenario.cells(), harm), 1..3)
}

/// What each gate says about a suite.
#[derive(Debug)]
struct Gates {
    /// `--fail-on problem`, without and with the remedy.
    problem: [Judgement; 2],
    /// `kab compare --fail-on regression`.
    regression: Judgement,
    /// `--reference`, if the repeat of a suspect has the same results.
    is_red: bool,
}

impl Gates {
    fn of(reference: &[RunResults], suite: &[RunResults]) -> Self {
        let problem = [Vec::new(), vec!["cure".to_owned()]].map(|remedies| {
            let gate = Gate { fail_on: FailOn::Problem, remedies };
            Judged::worst(&Vec::from_iter(suite.iter().flat_map(|run| run.judge(&gate))))
        });
        let entry = SuiteEntry::from(reference[0].record.scenario.clone());
        let entry = SuiteEntry { name: "synthetic".into(), ..entry };
        let mut review = Review::of(&[entry], &BTreeMap::new(), reference, suite);
        if review.next_suspect().is_some() {
            review.add_repeat("synthetic", reference, suite.first());
        }
        let regression = review.changes.as_ref().map_or(Judgement::NotTested, |all| all.judgement);
        Self { problem, regression, is_red: review.is_red() }
    }

    /// Checks the harms that nothing may excuse.
    fn check(&self, scenario: Scenario, harms: &Harms) -> Result<(), TestCaseError> {
        let is_complete = !harms.iter().any(|(_, harm)| matches!(harm, Harm::NoCell | Harm::NoRun));
        for (index, harm) in harms {
            // The CPU time of each write needs enough acknowledged writes.
            let is_alone = harms.iter().filter(|(other, _)| other == index).count() == 1;
            let lacks_the_claim = scenario.remedy_skips_a_claim && CELLS[*index].1;
            let is_gap = matches!(harm, Harm::Invalid | Harm::NoCell | Harm::NoRun);
            let has_no_excuse = match harm {
                Harm::Loss(_) | Harm::Outage => true,
                Harm::CpuTime => is_alone && !scenario.has_chance,
                Harm::NoVerdict(id) => *id != "stored" || !lacks_the_claim,
                _ => is_gap,
            };
            if has_no_excuse {
                prop_assert!(!self.regression.is_success() && self.is_red, "{harm:?}: {self:?}");
            }
            // An outage also leaves a claim undecided, but it is more than a gap.
            if *harm == Harm::Outage && is_alone && is_complete {
                prop_assert_eq!(self.regression, Judgement::Failed, "{:?}", harm);
            }
            for (has_remedy, judgement) in [false, true].into_iter().zip(self.problem) {
                let is_loss = matches!(harm, Harm::Loss(_));
                if is_gap || is_loss && scenario.loss_counts(*index, has_remedy) {
                    prop_assert!(!judgement.is_success(), "{harm:?}: {self:?}");
                }
            }
        }
        Ok(())
    }
}

#[test]
fn a_run_without_harm_passes_each_gate() {
    for all in [false, true] {
        let run = Scenario::from([all; 5]).run(&Vec::new());
        let Gates { problem, regression, is_red } = Gates::of(&run, &run);
        assert_eq!(
            (problem, regression, is_red),
            ([Judgement::Passed; 2], Judgement::Passed, false)
        );
    }
}

#[test]
fn a_kill_does_not_excuse_a_missing_verdict() {
    let scenario = Scenario::from([false, false, true, false, false]);
    let worse = scenario.run(&vec![(0, Harm::NoVerdict("fast")), (0, Harm::Kill)]);
    assert_eq!(Gates::of(&scenario.run(&Vec::new()), &worse).regression, Judgement::NotTested);
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 64, max_shrink_iters: 16, ..ProptestConfig::default() })]

    #[test]
    fn a_worse_run_never_turns_a_failure_into_a_success_and_a_new_loss_never_passes(
        (scenario, first, more) in any::<[bool; 5]>()
            .prop_map(Scenario::from)
            .prop_flat_map(|scenario| (Just(scenario), harms(scenario), harms(scenario)))
    ) {
        let reference = scenario.run(&Vec::new());
        let all = [first.clone(), more].concat();
        let bad = Gates::of(&reference, &scenario.run(&first));
        let worse = Gates::of(&reference, &scenario.run(&all));
        bad.check(scenario, &first)?;
        worse.check(scenario, &all)?;

        let exits = |gates: &Gates| [gates.problem[0], gates.problem[1], gates.regression];
        for (before, now) in exits(&bad).into_iter().zip(exits(&worse)) {
            prop_assert!(before != Judgement::Failed || !now.is_success(), "{bad:?}, {worse:?}");
        }
        prop_assert!(!bad.is_red || worse.is_red);
    }
}
