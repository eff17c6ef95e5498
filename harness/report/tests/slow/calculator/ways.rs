//! Follows the calculator's advice: presses the button of each way out, and enters the number to plan with.

use kab_test_needs::needs;
use serde_json::{Value, json};

use super::properties::inputs;
use super::{DATABASE, NEEDS, NO, YES, answers};

fn case(changes: &Value) -> Value {
    let mut input = json!({ "size": "300 B", "writes": 5, "subscribers": 10, "apply": true });
    input.as_object_mut().unwrap().extend(changes.as_object().unwrap().clone());
    input
}

#[needs(chromium)]
#[test]
fn each_way_out_gives_a_case_that_fits() {
    let mut cases = inputs(120);
    cases.iter_mut().step_by(4).for_each(|input| input["memory"] = "".into());
    cases.extend(
        [
            json!({ "objects": 500_000 }),
            json!({ "objects": 30_000, "size": 2, "memory": 8 }),
            json!({ "objects": 100_000, "memory": 32, "queued": true, "quota": "55 MB" }),
            json!({ "objects": 2_000, "size": 20, "quota": "300 MB", "shared": true, "managed": true, "memory": 16 }),
            json!({ "objects": 1_000, "growth": 500 }),
            json!({ "objects": 200_000, "growth": 1_000, "retention": 90 }),
            json!({ "objects": 5_000, "size": 2, "writes": 1, "subscribers": 3, "memory": 1 }),
            json!({ "objects": 1_000, "writes": 200 }),
            json!({ "objects": 1_000, "writes": 30, "cores": "500m" }),
        ]
        .map(|changes| case(&changes)),
    );
    cases.iter_mut().for_each(|input| input["apply"] = true.into());
    let (found, _) = answers(&cases);
    for (input, answer) in cases.iter().zip(&found) {
        assert!(answer.ways.len() <= 3 && answer.after_ways.len() == answer.ways.len());
        for (way, after) in answer.ways.iter().zip(&answer.after_ways) {
            // Without the memory, its two bars have no sign.
            let fits = match input["memory"] == "" {
                true => after.verdict.starts_with(NEEDS) && !after.text.contains("no margin"),
                false => after.verdict == YES,
            };
            let are_ticked = after.bars.iter().all(|bar| bar.starts_with(['✓', '•']));
            assert!(fits && are_ticked && !after.values.is_empty(), "{input}: {way} {after:#?}");
            let is_of_servers = ["give each API server", "raise etcd's"]
                .map(|words| way.to_lowercase().contains(words));
            assert!(input["managed"] != true || is_of_servers == [false; 2], "{input}: {way}");
            assert!(input["queued"] != true || !way.contains("priority level"), "{input}: {way}");
        }
        // No way is another one and a further change.
        let changes = answer.ways.iter().map(|way| way.trim_end_matches('.').to_lowercase());
        for way in changes.clone() {
            assert_eq!(changes.clone().filter(|other| other.contains(&way)).count(), 1, "{input}");
        }
        let has_advice = !answer.ways.is_empty() || answer.advises_database;
        assert!(has_advice || !answer.verdict.starts_with(NO), "{input}: {answer:#?}");
    }
    let ways = found.iter().flat_map(|answer| &answer.ways).map(|way| way.to_lowercase());
    let ways = ways.collect::<String>();
    for words in [
        "priority level",
        "streamed lists",
        " gb",
        "2 cores",
        "quota",
        "cluster of its own",
        "objects",
        "days",
        "watcher",
        "per second",
    ] {
        assert!(ways.contains(words), "no way has {words:?}");
    }
}

#[needs(chromium)]
#[test]
fn a_database_is_advised_only_if_no_way_exists() {
    let cases = [
        json!({ "objects": 100 }),
        json!({ "objects": 100_000 }),
        json!({ "objects": 50_000_000 }),
        json!({ "objects": 500_000, "writes": 5_000 }),
        json!({ "objects": 500, "size": "2 MB" }),
        // One such object has no margin, but their number decides.
        json!({ "objects": 50_000, "size": "1.2 MB" }),
        json!({ "objects": 500, "size": "1.2 MB", "fields": 2, "structure": "4-3-39", "writes": 0, "memory": 2 }),
    ];
    let (found, _) = answers(&cases.map(|changes| case(&changes)));
    let advice = found.iter().map(|answer| (!answer.ways.is_empty(), answer.advises_database));
    let [nothing, ways, database] = [(false, false), (true, false), (false, true)];
    let expected = [nothing, ways, database, database, nothing, database, ways];
    assert!(advice.eq(expected), "{found:#?}");
    assert_eq!(found[4].verdict, DATABASE);
}

#[needs(chromium)]
#[test]
fn the_objects_or_the_memory_to_plan_with_get_a_yes_and_a_tenth_beyond_does_not() {
    let cases = [
        json!({ "objects": 2_000_000, "queued": true }),
        json!({ "objects": 100, "size": "6 kB" }),
        json!({ "objects": 100_000, "quota": "55 MB", "managed": true }),
        json!({ "objects": 9_000, "size": "1 kB", "memory": "" }),
        json!({ "objects": 20_000, "size": "2 kB", "memory": "", "managed": true, "queued": true }),
        json!({ "objects": 20_000, "size": "2 kB", "memory": "", "streamed": true, "queued": true }),
    ]
    .map(|changes| case(&changes));
    let mut again = Vec::new();
    for (input, answer) in cases.iter().zip(answers(&cases).0) {
        let (field, words, beyond) = match input["memory"] == "" {
            true => ("memory", "Plan with ", 0.89),
            false => ("objects", "Plan with at most ", 1.1),
        };
        let number = answer.plan.strip_prefix(words).expect(&answer.plan).split(' ').next();
        let number: f64 = number.unwrap().replace(',', "").parse().unwrap();
        for value in [number, (100.0 * beyond * number).round() / 100.0] {
            let mut changed = input.clone();
            changed[field] = value.into();
            again.push(changed);
        }
    }
    for (inputs, answers) in again.chunks(2).zip(answers(&again).0.chunks(2)) {
        let are_yes = answers.iter().map(|answer| answer.verdict == YES);
        assert!(are_yes.eq([true, false]), "{inputs:?}: {answers:#?}");
    }
}
