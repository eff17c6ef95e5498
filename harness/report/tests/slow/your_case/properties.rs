//! Properties of the calculator. `checks/tests/budgets.rs` of `kab inspect` has the same for its checks.
//!
//! A browser starts too slowly for one case at a time, so each test draws all its cases first, and does not shrink them.

use kab_test_needs::needs;
use kab_verdict::cost::{RULES, Structure, Workload};
use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;
use serde_json::{Value, json};

use super::{Answer, answers};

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

fn inputs(count: usize) -> Vec<Value> {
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

/// Returns the rank of the verdict and of each budget; a higher one is worse.
fn ranks(answer: &Answer) -> Vec<usize> {
    let rank = |text: &str, starts: [&str; 4]| {
        starts.iter().position(|start| text.starts_with(start)).unwrap()
    };
    let budgets = answer.budgets.iter().map(|budget| rank(budget, ["✓", "!", "?", "✗"]));
    budgets.chain([rank(&answer.verdict, ["Yes", "Not known", "No,", "No:"])]).collect()
}

/// Returns the size, or the range of sizes, that follows `words`.
fn size_after<'a>(words: &str, text: &'a str) -> Option<&'a str> {
    let rest = text.split_once(words)?.1;
    let first = rest.find('B')? + 1;
    let end = if rest[first..].starts_with(" to ") {
        first + rest[first..].find('B')? + 1
    } else {
        first
    };
    Some(&rest[..end])
}

/// Returns true if the text of the recovery says that a LIST can take longer than the rules allow.
fn has_slow_lists(recovery: &str) -> bool {
    let Some((_, rest)) = recovery.split_once("Each LIST then takes ") else { return false };
    let longest = rest.split(';').next().unwrap().rsplit(" to ").next().unwrap();
    match longest.strip_suffix(" s") {
        Some(seconds) => seconds.parse::<f64>().unwrap() > RULES.list_seconds,
        // Minutes or more.
        None => true,
    }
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
        ];
        [&[input][..], &more, &less, &others].concat()
    };
    let mut cases = inputs(60);
    // With more versions, its streamed lists need the priority level, which must not hide the risk of their fallback.
    cases.push(json!({
        "objects": 815, "size": 2, "fields": 60, "structure": "20-4-54", "writes": 10, "subscribers": 217,
        "growth": 50, "retention": 24, "memory": 1, "quota": 0.75, "selected": "50 %", "versions": 2,
        "managed": true, "shared": false, "queued": false, "streamed": true, "cores": 1,
    }));
    let groups = Vec::from_iter(cases.into_iter().map(variants));
    let (found, _) = answers(&groups.concat());
    for (inputs, found) in groups.iter().zip(found.chunks(groups[0].len())) {
        for (input, answer) in inputs.iter().zip(found) {
            let (before, after) = (ranks(&found[0]), ranks(answer));
            let is_no_milder = before.iter().zip(&after).all(|(before, after)| before <= after);
            assert!(is_no_milder, "{before:?} with {} became {after:?} with {input}", inputs[0]);
        }
    }
}

#[needs(chromium, variants)]
#[test]
fn the_figure_of_a_remedy_is_what_the_form_finds_with_that_remedy() {
    type Check = Box<dyn Fn(&Answer) -> bool>;
    let storm_fits = |answer: &Answer| {
        let says = |words: &str| answer.budgets[2].contains(words);
        // The form also advises the priority level against slow LISTs, which no memory prevents.
        let needs_level_for_memory = says("tick its box") && !has_slow_lists(&answer.budgets[2]);
        !says("would kill") && !says("leave more room") && !needs_level_for_memory
    };
    let mut cases = inputs(300);
    cases.iter_mut().step_by(3).for_each(|input| input["memory"] = "".into());
    // Its storm fits into the advised memory, but its LISTs time out without the priority level.
    cases.push(json!({
        "objects": 2123, "size": 42, "fields": 1260, "structure": "420-4-54", "writes": 72, "subscribers": 221,
        "growth": 0, "retention": 46, "memory": "", "quota": 0.0625, "selected": "100 %", "versions": 1,
        "managed": false, "shared": true, "queued": false, "streamed": false, "cores": 2,
    }));
    let mut remedied: Vec<(&str, Value, Check)> = Vec::new();
    for (input, answer) in cases.iter().zip(answers(&cases).0) {
        let queued = with(input, "queued", true);
        if let Some(memory) =
            size_after("or give it ", &answer.budgets[1]).filter(|size| !size.contains("TB"))
        {
            remedied.push((
                "memory",
                with(input, "memory", memory),
                Box::new(|answer| ranks(answer)[1] == 0),
            ));
        }
        if let Some(memory) = size_after("the priority level and ", &answer.budgets[2])
            .filter(|_| input["streamed"] == false)
        {
            remedied.push((
                "level and memory",
                with(&queued, "memory", memory),
                Box::new(storm_fits),
            ));
        }
        if let Some(memory) = size_after("Each API server needs ", &answer.text) {
            let fits = move |answer: &Answer| ranks(answer)[1] == 0 && storm_fits(answer);
            remedied.push(("unknown memory", with(input, "memory", memory), Box::new(fits)));
        }
        if let Some(peak) = answer.budgets[2]
            .split_once("This watch storm needs ")
            .and_then(|(_, rest)| size_after(", or ", rest.split(". ").next()?))
        {
            let words = format!("With the priority level, this watch storm needs {peak};");
            remedied.push((
                "level",
                queued,
                Box::new(move |answer| answer.budgets[2].contains(&words)),
            ));
        }
    }
    let (found, _) = answers(&Vec::from_iter(remedied.iter().map(|(_, input, _)| input.clone())));
    for ((remedy, input, check), answer) in remedied.iter().zip(&found) {
        assert!(check(answer), "{remedy}: {input}: {:#?}", answer.budgets);
    }
    for remedy in ["memory", "level and memory", "unknown memory", "level"] {
        assert!(
            remedied.iter().any(|(name, ..)| *name == remedy),
            "no case has the remedy `{remedy}`"
        );
    }
}

/// The test of `kab inspect` compares its checks with the same conditions.
#[needs(chromium)]
#[test]
fn a_budget_fits_exactly_if_the_rules_find_no_risk() {
    let as_inspected = |mut input: Value| {
        (input["shared"], input["queued"], input["streamed"]) =
            (true.into(), false.into(), false.into());
        (input["growth"], input["selected"]) = (0.into(), "".into());
        input["cores"] = 2.into();
        input
    };
    let with_sample = inputs(600).into_iter().filter(|input| input["structure"].is_string());
    let cases = Vec::from_iter(with_sample.map(as_inspected));
    let (found, model) = answers(&cases);
    for (input, answer) in cases.iter().zip(found) {
        let number = |name| number(input, name);
        let predicted = model.predict(&Workload {
            objects: number("objects"),
            bytes: 1e3 * number("size"),
            fields: number("fields"),
            writes: number("writes"),
            subscribers: number("subscribers"),
            selected: None,
            versions: Some(number("versions")),
            structure: Some(Structure {
                maps: 10.0 * number("size"),
                managed_keys: 4.0,
                managed_bytes: 54.0,
            }),
            ..Workload::default()
        });
        let fits = |peak| RULES.fits_memory(peak, 1e9 * number("memory"));
        let expected = [
            predicted.etcd < RULES.safe_in_etcd(number("quota") * f64::from(1 << 30)),
            fits(predicted.resident),
            fits(predicted.restart.memory) && RULES.is_quick(&predicted.restart),
        ];
        let fitting = Vec::from_iter(ranks(&answer)[..3].iter().map(|rank| *rank == 0));
        assert!(
            predicted.cores > RULES.published_cores || answer.text.contains("✓ CPU"),
            "{input}"
        );
        assert!(
            predicted.cores <= RULES.published_cores || !answer.verdict.starts_with("Yes"),
            "{input}"
        );
        assert_eq!(fitting, expected, "{input}: {:#?}", answer.budgets);
    }
}
