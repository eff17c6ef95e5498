//! Holds the published calculator and its model to the published runs of `budgets` at large sizes.

use kab_evidence::results::SeedResults;
use kab_report::publish::RunData;
use kab_scenario::suite::list_suite;
use kab_test_needs::needs;
use kab_verdict::Evaluation;
use kab_verdict::cost::{CostModel, Restart, Shape, Workload};
use kab_verdict::number::Number;
use serde_json::{Value, json};

use super::{NO, PROBABLY, YES, published_answers, root};

const SUITES: [&str; 2] = ["sizes", "size-limits"];

struct Run {
    name: String,
    evaluation: Evaluation,
}

fn published_runs() -> Vec<Run> {
    let mut runs = Vec::new();
    for suite in SUITES {
        for member in list_suite(suite).unwrap() {
            let folder = root().join("reports").join(suite).join(&member.name);
            let data = RunData::read_published(&folder).unwrap().expect(&member.name);
            let evaluation = data.evaluated_by(|stored| stored.evaluation);
            runs.push(Run { name: member.name, evaluation });
        }
    }
    runs
}

fn measured_in(evaluation: &Evaluation, path: &str) -> f64 {
    Number::at(path, &evaluation.cells[0]).unwrap().value.unwrap()
}

impl Run {
    fn measured(&self, path: &str) -> f64 {
        measured_in(&self.evaluation, path)
    }

    fn has(&self, setting: &str) -> bool {
        self.evaluation.record.scenario.set.iter().any(|set| set == setting)
    }

    fn has_recovered(&self) -> bool {
        let failures = |run| measured_in(run, "server.memory.kills + current.missing");
        let rounds = self.evaluation.rounds.iter().flatten();
        rounds.chain([&self.evaluation]).all(|run| failures(run) == 0.0)
    }

    /// Our EPYC cores of the families 23 and 25 are about as slow as the Xeon.
    fn is_on_faster_machine(&self) -> bool {
        let cpu = &self.evaluation.record.conditions.host.cpu;
        cpu.contains("EPYC") && !cpu.contains("family 23") && !cpu.contains("family 25")
    }

    fn workload(&self) -> Workload {
        let mut steps = self.evaluation.record.cells[0].steps.iter();
        let seed = steps.find_map(|step| step.results_of::<SeedResults>()).unwrap();
        let shape: Shape = serde_json::from_value(seed.shape.unwrap()).unwrap();
        Workload {
            objects: seed.objects.unwrap() as f64,
            bytes: shape.bytes,
            fields: shape.fields,
            structure: Some(shape.structure),
            writes: self.measured("write.rate.intended").round(),
            subscribers: self.measured("watch.watchers"),
            streamed: self.has("relist=stream"),
            priority_level: self.has("noPriorityLevel=false"),
            ..Workload::default()
        }
    }
}

/// Returns what a reader enters into the calculator.
fn input_for(workload: &Workload, memory: &str) -> Value {
    let structure = workload.structure.unwrap();
    json!({
        "objects": workload.objects, "size": format!("{} B", workload.bytes), "fields": workload.fields,
        "structure": format!("{}-{}-{}", structure.maps, structure.managed_keys, structure.managed_bytes),
        "writes": workload.writes, "subscribers": workload.subscribers, "queued": workload.priority_level, "streamed": workload.streamed,
        "memory": memory,
    })
}

#[needs(chromium)]
#[test]
fn no_size_that_failed_gets_a_yes_and_none_that_recovered_a_no() {
    let runs = published_runs();
    let inputs = Vec::from_iter(runs.iter().map(|run| {
        input_for(&run.workload(), &format!("{} B", run.measured("server.memory.limit")))
    }));
    let answers = published_answers(&inputs);
    for (run, answer) in runs.iter().zip(&answers) {
        let wrong = if run.has_recovered() { &[NO][..] } else { &[YES, PROBABLY] };
        assert!(!wrong.contains(&answer.verdict.as_str()), "{}: {}", run.name, answer.text);
    }
    assert!(runs.iter().any(|run| !run.has_recovered()));
    assert!(answers.iter().any(|answer| answer.verdict == YES));
}

#[test]
fn a_report_shows_the_time_of_its_recovery_or_else_who_stayed_behind() {
    let read = |file: &str| std::fs::read_to_string(root().join("reports/size-limits").join(file));
    assert!(read("flat-16gb-streamed/report.md").unwrap().contains("Time of the recovery: "));
    let picture = read("flat-16gb-streamed-more/finding.svg").unwrap();
    assert!(picture.contains("kills after the crash: 0"), "{picture}");
}

/// `kab inspect` and the claims of `suite:your-crd` are held to the same table.
#[needs(chromium)]
#[test]
fn each_shared_case_gets_its_answer() {
    let cases = crate::support::cases::all();
    let inputs = cases.iter().map(|case| {
        json!({
            "objects": case.objects, "sample": case.object().to_string(), "writes": case.writes, "subscribers": case.watchers,
            "memory": case.gigabytes, "queued": case.priority_level, "seats": case.seats.unwrap_or(600), "quota": 8,
        })
    });
    for (case, answer) in cases.iter().zip(published_answers(&Vec::from_iter(inputs))) {
        assert_eq!(answer.verdict, case.answer, "{case:?}: {}", answer.text);
    }
}

/// The article's table is written by hand.
#[needs(chromium)]
#[test]
fn the_table_of_the_answer_has_the_sizes_of_the_calculator_which_a_larger_run_has_survived() {
    let rows = [
        ("Flat records of 0.3 kB", "one short text", "flat", 4),
        ("Flat records of 0.3 kB", "one short text", "flat", 16),
        ("Orders with 20 items, 3 kB", "order with 20 lines", "orders", 4),
        ("Orders with 20 items, 3 kB", "order with 20 lines", "orders", 16),
    ];
    let model = CostModel::published();
    let inputs = rows.map(|(_, preset, _, memory)| {
        let sample = model.objects.samples.iter().find(|sample| sample.name == preset).unwrap();
        let Shape { bytes, fields, structure } = sample.shape;
        [false, true].map(|streamed| {
            let workload = Workload {
                objects: 1_000_000.0,
                bytes,
                fields,
                structure: Some(structure),
                writes: 5.0,
                subscribers: 10.0,
                priority_level: true,
                streamed,
                ..Workload::default()
            };
            input_for(&workload, &memory.to_string())
        })
    });
    let answers = published_answers(inputs.as_flattened());
    let runs = published_runs();
    let article = std::fs::read_to_string(root().join("reports/published/README.md")).unwrap();
    for ((title, _, member, memory), answers) in rows.iter().zip(answers.chunks(2)) {
        let start = format!("| {title} | {memory} GB | ");
        let row = article.lines().find_map(|line| line.strip_prefix(&start)).expect(&start);
        let cells = Vec::from_iter(row.split(" | "));
        for (column, streamed) in [false, true].into_iter().enumerate() {
            let alike = runs.iter().filter(|run| {
                run.name.starts_with(&format!("{member}-{memory}gb"))
                    && run.workload().streamed == streamed
            });
            let (recovered, failed): (Vec<_>, Vec<_>) = alike.partition(|run| run.has_recovered());
            // Time can end streamed lists before memory does.
            let is_limit = |run: &&Run| streamed || run.measured("server.memory.kills") > 0.0;
            assert!(failed.iter().any(is_limit), "{start}");
            let plan = &answers[column].plan;
            let planned = plan.split_once("at most ").unwrap().1.split(' ').next().unwrap();
            let objects: f64 = planned.replace(',', "").parse().unwrap();
            assert!(recovered.iter().any(|run| objects < run.workload().objects), "{start}");
            let cell = cells[column];
            assert!(
                cell.starts_with(&format!("**[{planned}](")),
                "article.yaml must have {planned} in {cell}"
            );
            assert!(cell.contains(&format!("?objects={objects}&")), "{cell}");
            assert_eq!(cell.contains("&streamed=on"), streamed, "{cell}");
        }
    }
}

#[needs(chromium)]
#[test]
fn each_case_that_the_article_links_to_gets_a_yes() {
    let article = std::fs::read_to_string(root().join("reports/published/README.md")).unwrap();
    let queries = article.split("calculator.html?").skip(1);
    let inputs = Vec::from_iter(queries.map(|rest| {
        let pairs = rest.split(')').next().unwrap().split('&');
        Value::from_iter(pairs.map(|pair| pair.split_once('=').unwrap()))
    }));
    let answers = published_answers(&inputs);
    assert_eq!(Vec::from_iter(answers.iter().map(|answer| &answer.verdict)), [YES; 9]);
}

#[test]
fn the_memory_is_predicted_within_a_quarter_and_not_always_too_high_or_too_low() {
    let model = CostModel::published();
    let mut at_rest = Vec::new();
    let mut after_crash = Vec::new();
    for run in published_runs() {
        let predicted = model.predict(&run.workload());
        // A shorter run ends before the API server compares its cache with etcd.
        let unseen = if run.has("before=11m") { 0.0 } else { predicted.comparison };
        let ratio = (predicted.resident - unseen) / run.measured("write.server.memory.peak");
        at_rest.push((run.name.clone(), ratio));
        if run.has_recovered() {
            let ratio = predicted.restart.memory / run.measured("again.server.memory.peak");
            after_crash.push((run.name.clone(), ratio));
            let Restart { seconds, faster, .. } = predicted.restart;
            let seconds = if run.is_on_faster_machine() { faster.seconds } else { seconds };
            let time = seconds / run.measured("again.watched.recovery.took");
            assert!((1.0 / 1.5..1.5).contains(&time), "{}: {time}", run.name);
        }
    }
    for ratios in [at_rest, after_crash] {
        assert!(ratios.iter().all(|(_, ratio)| (0.75..1.25).contains(ratio)), "{ratios:?}");
        assert!(ratios.iter().any(|(_, ratio)| *ratio < 1.0), "{ratios:?}");
        assert!(ratios.iter().any(|(_, ratio)| *ratio > 1.0), "{ratios:?}");
    }
}

/// Single runs on a slow machine: the first recovered, and the LISTs of the second timed out.
#[needs(chromium)]
#[test]
fn on_a_large_server_the_time_of_the_lists_decides() {
    let record = |text: usize| {
        let records = vec![json!({ "sku": "12345678", "count": 10, "bin": "12" }); 2];
        json!({ "spec": { "text": "x".repeat(text + 40), "records": records } }).to_string()
    };
    let streamed = json!({ "objects": 200_000, "sample": record(430), "writes": 2, "subscribers": 3, "memory": 16, "streamed": true });
    let listed = |memory: u32| json!({ "objects": 400_000, "sample": record(134), "writes": 5, "subscribers": 3, "memory": memory, "queued": true });
    let inputs = [streamed, listed(16), listed(128)];
    let answers = published_answers(&inputs);
    let are_yes = answers.iter().map(|answer| answer.verdict == YES);
    assert!(are_yes.eq([true, false, false]), "{answers:#?}");
    assert!(answers[2].text.contains("because each LIST takes"), "{}", answers[2].text);
}
