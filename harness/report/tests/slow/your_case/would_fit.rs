//! Enters the number of objects or days again that the form says would get a "Yes".

use kab_test_needs::needs;
use serde_json::{Value, json};

use super::answers;

fn case(changes: &Value) -> Value {
    let mut input = json!({ "size": "300 B", "writes": 5, "subscribers": 10, "queued": true });
    input.as_object_mut().unwrap().extend(changes.as_object().unwrap().clone());
    input
}

fn number_after(words: &str, text: &str) -> Option<u64> {
    let number = text.split_once(words)?.1.split(' ').next()?;
    Some(number.replace(',', "").parse().unwrap())
}

#[needs(chromium)]
#[test]
fn the_advised_objects_or_days_get_a_yes_and_a_tenth_more_do_not() {
    let cases = [
        json!({ "objects": 2_000_000 }),
        json!({ "objects": 90_000, "size": "1 kB", "memory": "" }),
        json!({ "objects": 100_000, "quota": "55 MB", "managed": true }),
        json!({ "objects": 0, "growth": 3_000, "retention": 30, "size": "1 kB" }),
        json!({ "objects": 1_000, "growth": 500 }),
        json!({ "objects": 900_000, "growth": 10, "retention": 30 }),
        json!({ "objects": 900_000, "growth": 1_000 }),
    ]
    .map(|changes| case(&changes));
    let mut again = Vec::new();
    for (input, answer) in cases.iter().zip(answers(&cases).0) {
        assert!(!answer.verdict.starts_with("Yes"), "{input}");
        let advised = [("objects", "for up to "), ("retention", "at most ")]
            .map(|(field, words)| Some((field, number_after(words, &answer.would_fit)?)));
        let mut fitting = input.clone();
        for (field, number) in advised.into_iter().flatten() {
            fitting[field] = number.into();
        }
        let (field, number) = advised.into_iter().flatten().next().expect(&answer.text);
        let mut larger = fitting.clone();
        larger[field] = (number + number.div_ceil(10)).into();
        again.extend([fitting, larger]);
    }
    for (inputs, answers) in again.chunks(2).zip(answers(&again).0.chunks(2)) {
        let are_yes = answers.iter().map(|answer| answer.verdict.starts_with("Yes"));
        assert!(are_yes.eq([true, false]), "{inputs:?}: {answers:#?}");
    }
}

#[needs(chromium)]
#[test]
fn no_size_is_advised_if_the_case_fits_or_something_else_is_in_the_way() {
    let cases = [
        json!({ "objects": 100 }),
        json!({ "objects": 500_000, "writes": 5_000 }),
        json!({ "objects": 500_000, "size": "2 MB" }),
        json!({ "objects": 500_000, "writes": "" }),
    ];
    for answer in answers(&cases.map(|changes| case(&changes))).0 {
        assert_eq!(answer.would_fit, "", "{}", answer.text);
    }
}
