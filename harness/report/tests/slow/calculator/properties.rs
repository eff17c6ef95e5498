//! Properties of the calculator. `checks/tests/budgets.rs` of `kab inspect` has the same for its checks.
//!
//! A browser starts too slowly for one case at a time, so each test draws all its cases first, and does not shrink them.

use kab_test_needs::needs;
use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;
use serde_json::{Value, json};

use super::{
    Answer, DATABASE, NEEDS, NO, PROBABLY, TIGHT, UNKNOWN, UNLIKELY, YES, answers,
    published_answers,
};

/// A whole number from 1 to `max`, with each order of magnitude equally likely.
fn up_to(max: f64) -> impl Strategy<Value = f64> {
    (0.0..max.ln()).prop_map(|exponent| exponent.exp().floor())
}

prop_compose! {
    fn input()(
        objects in up_to(1e5), kilobytes in up_to(200.0), writes in up_to(300.0), subscribers in up_to(300.0),
        growth in up_to(100.0), retention in up_to(1e3), selected in 1..=100_u8, versions in 1..4_u8,
        memory in up_to(32.0), cores in 1..6_u8, quota in up_to(128.0), flags: [bool; 8],
    ) -> Value {
        let [managed, shared, queued, streamed, has_sample, grows, selects, has_versions] = flags;
        let mut input = json!({
            "objects": objects, "size": kilobytes, "writes": writes - 1.0, "subscribers": subscribers - 1.0,
            "growth": if grows { growth } else { 0.0 }, "retention": retention, "memory": memory, "quota": quota / 16.0,
            "selected": format!("{} %", if selects { selected } else { 100 }), "versions": if has_versions { versions } else { 1 },
            "managed": managed, "shared": shared, "queued": queued, "streamed": streamed, "cores": cores,
        });
        if has_sample {
            (input["fields"], input["structure"]) = ((30.0 * kilobytes).into(), format!("{}-4-54", 10.0 * kilobytes).into());
        }
        input
    }
}

pub(super) fn inputs(count: usize) -> Vec<Value> {
    let mut runner = TestRunner::default();
    (0..count).map(|_| input().new_tree(&mut runner).unwrap().current()).collect()
}

fn with(input: &Value, name: &str, value: impl Into<Value>) -> Value {
    let mut changed = input.clone();
    changed[name] = value.into();
    changed
}

fn number(input: &Value, name: &str) -> f64 {
    input[name].as_f64().unwrap()
}

/// Returns the rank of the verdict; a higher one is worse.
fn rank(answer: &Answer) -> usize {
    let verdict = if answer.verdict == DATABASE { NO } else { &answer.verdict };
    let order = [YES, PROBABLY, TIGHT, UNKNOWN, UNLIKELY, NO];
    order.iter().position(|known| *known == verdict).expect(verdict)
}

#[needs(chromium, variants)]
#[test]
fn more_load_or_less_memory_never_gives_a_milder_answer() {
    let variants = |input: Value| {
        let more = ["objects", "size", "writes", "subscribers", "growth", "retention", "versions"]
            .map(|name| with(&input, name, 2.0 * number(&input, name) + 1.0));
        let less = ["memory", "quota"].map(|name| with(&input, name, number(&input, name) / 2.0));
        let others = [
            with(&input, "selected", "100 %"),
            with(&input, "shared", true),
            with(&input, "cores", 1),
            with(&input, "managed", true),
            with(&input, "queued", false),
        ];
        [&[input][..], &more, &less, &others].concat()
    };
    let mut cases = inputs(60);
    // Its streamed lists fit, but their fallback does not.
    cases.push(json!({
        "objects": 815, "size": 2, "fields": 60, "structure": "20-4-54", "writes": 10, "subscribers": 217,
        "growth": 50, "retention": 24, "memory": 1, "quota": 0.75, "selected": "50 %", "versions": 2,
        "managed": true, "shared": false, "queued": false, "streamed": true, "cores": 1,
    }));
    let groups = Vec::from_iter(cases.into_iter().map(variants));
    let (found, _) = answers(&groups.concat());
    for (inputs, found) in groups.iter().zip(found.chunks(groups[0].len())) {
        for (input, answer) in inputs.iter().zip(found) {
            let ticks = |answer: &Answer| {
                answer.bars.iter().map(|bar| bar.starts_with('✓')).collect::<Vec<_>>()
            };
            let has_new_tick =
                ticks(&found[0]).iter().zip(ticks(answer)).any(|(before, after)| after && !before);
            assert!(
                rank(&found[0]) <= rank(answer) && !has_new_tick,
                "{} with {} became {} with {input}",
                found[0].verdict,
                inputs[0],
                answer.verdict
            );
        }
    }
}

#[needs(chromium)]
#[test]
fn ordinary_cases_get_each_answer_and_at_most_a_tenth_get_none() {
    let mut cases = Vec::new();
    for objects in [1_000, 5_000, 20_000, 50_000, 200_000] {
        for size in [0.5, 2.0, 6.0, 20.0] {
            for (writes, subscribers) in [(1, 3), (10, 12)] {
                cases.extend(["4", "8", "16", ""].map(|memory| {
                    json!({ "objects": objects, "size": size, "writes": writes, "subscribers": subscribers, "memory": memory })
                }));
            }
        }
    }
    let found = published_answers(&cases);
    let count = |verdict: &str| found.iter().filter(|answer| answer.verdict == verdict).count();
    assert!(count(UNKNOWN) <= 16, "{}", count(UNKNOWN));
    assert!([YES, PROBABLY, TIGHT, UNLIKELY, NO].map(count).iter().all(|count| *count > 0));
    for (input, answer) in cases.iter().zip(&found) {
        assert!(answer.plan.starts_with("Plan with "), "{input}: {}", answer.plan);
        assert!(answer.text.contains("for a typical object"), "{input}");
        let has_memory = input["memory"] != "";
        let are_graded = answer.bars[1..3].iter().map(|bar| !bar.starts_with('•'));
        assert!(are_graded.eq([has_memory; 2]), "{input}: {:?}", answer.bars);
        let needs_memory = answer.verdict.starts_with(NEEDS);
        assert!(
            if has_memory { !needs_memory } else { needs_memory || rank(answer) > 2 },
            "{input}"
        );
    }
}
