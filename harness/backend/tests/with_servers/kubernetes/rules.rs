//! Tests that the CRD schema, the webhook and the policy agree with the business rules in Rust.
//! Each gets the same cases through a real API server.

use crate::support;

use kab_backend::defect::Defect;
use kab_backend::entity::Todo;
use kab_backend::rules::{Content, LONGEST_MESSAGE, Violation, violations};
use kab_backend::system::System;
use kube::api::PostParams;
use serde_json::{Value, json};
use support::{Instance, SystemConfig};

/// A Todo to validate. For an update, `old` has the previous message and due date.
struct Case {
    message: String,
    when: &'static str,
    old: Option<(&'static str, &'static str)>,
}

const GOOD: &str = "2030-03-06T23:52:48Z";

fn cases() -> Vec<Case> {
    let case = |message: &str, when, old| Case { message: message.to_owned(), when, old };
    let mut cases = vec![
        case("milk", GOOD, None),
        case("milk", "2000-01-01T00:00:00Z", None),
        case("milk", "2099-12-31T23:59:59.999999999Z", None),
        case("milk", "1999-12-31T23:59:59Z", None),
        case("milk", "2100-01-01T00:00:00Z", None),
        // In UTC these are in the other century.
        case("milk", "2100-01-01T00:30:00+01:00", None),
        case("milk", "2000-01-01T00:30:00+01:00", None),
        case("milk", "tomorrow", None),
        case("milk", "", None),
        case("milk", "2030-03-06", None),
        case("milk", "2030-03-06 23:52:48Z", None),
        case("milk", "2030-03-06t23:52:48z", None),
        case("milk", "2030-03-06T23:52:48", None),
        case("milk", "2030-02-30T00:00:00Z", None),
        case("milk", "2030-03-06T23:52:60Z", None),
        case("milk", "2030-03-06T24:00:00Z", None),
        case("milk", "2030-03-06T23:52:48.5+23:59", None),
        case("milk", "2030-03-06T23:52:48+24:00", None),
        case("milk", "0000-01-01T00:00:00Z", None),
        case("", GOOD, None),
        case(" \t\n\r\u{b}\u{c}", GOOD, None),
        case(
            "\u{85}\u{a0}\u{1680}\u{2000}\u{200a}\u{2028}\u{2029}\u{202f}\u{205f}\u{3000}",
            GOOD,
            None,
        ),
        // A zero-width space is invisible, but is not white space.
        case("\u{200b}", GOOD, None),
        case("\u{3000}ä", GOOD, None),
        case(" \n", "never", None),
        // The length limit counts characters, not bytes.
        case(&"x".repeat(LONGEST_MESSAGE), GOOD, None),
        case(&"ä".repeat(LONGEST_MESSAGE), GOOD, None),
        case(&"x".repeat(LONGEST_MESSAGE + 1), GOOD, None),
        case(&" ".repeat(LONGEST_MESSAGE), GOOD, None),
    ];
    for when in [
        "2029-12-29T00:00:00Z",
        "2029-12-29T01:00:00+01:00",
        "2029-12-29T00:00:00.000000001Z",
        "2029-12-30T00:00:00Z",
        "2001-01-01T00:00:00Z",
        "2100-01-01T00:00:00Z",
        "no time",
    ] {
        // 3650 days later it is the 29th of December.
        cases.push(case("later", when, Some(("milk", "2020-01-01T00:00:00Z"))));
    }
    cases.push(case(" ", GOOD, Some(("milk", GOOD))));
    cases
}

/// Returns true if the API server accepts the create or update in a dry run.
async fn is_accepted(instance: &Instance, name: &str, spec: Value, old: Option<Value>) -> bool {
    let dry_run = PostParams { dry_run: true, ..PostParams::default() };
    let todos = instance.todos();
    let mut todo = Todo::default();
    todo.metadata.name = Some(name.to_owned());
    let response = match old {
        None => {
            todo.spec = spec;
            todos.create(&dry_run, &todo).await
        }
        Some(old) => {
            todo.spec = old;
            let mut todo = todos.create(&PostParams::default(), &todo).await.unwrap();
            todo.spec = spec;
            todos.replace(name, &dry_run, &todo).await
        }
    };
    match response {
        Ok(_) => true,
        Err(kube::Error::Api(status)) => {
            let rejections = [400, 403, 422];
            assert!(rejections.contains(&status.code), "{name}: {status:?}");
            false
        }
        Err(e) => panic!("{name}: {e}"),
    }
}

fn spec(message: &str, when: &str) -> Value {
    json!({ "message": message, "when": when })
}

/// Compares a system with the Rust rules. `enforces` selects the rules that it must enforce.
async fn assert_enforces(
    namespace: &str,
    system: SystemConfig,
    enforces: impl Fn(Violation) -> bool,
) {
    let instance = Instance::of(namespace, system).await;
    for (number, case) in cases().into_iter().enumerate() {
        let new = Content { message: &case.message, when: case.when };
        let old = case.old.map(|(message, when)| Content { message, when });
        let broken: Vec<_> =
            violations(new, old).into_iter().filter(|rule| enforces(*rule)).collect();
        let name = format!("case-{number}");
        let old = case.old.map(|(message, when)| spec(message, when));
        let accepted = is_accepted(&instance, &name, spec(new.message, new.when), old).await;
        let start: String = new.message.chars().take(9).collect();
        assert_eq!(accepted, broken.is_empty(), "{start:?} {} breaks {broken:?}", case.when);
    }
    // Every system must reject malformed specs.
    for (number, malformed) in [
        json!(null),
        json!({}),
        json!({ "message": "m" }),
        json!({ "when": GOOD }),
        json!({ "message": 1, "when": GOOD }),
        json!({ "message": "m", "when": [GOOD] }),
        json!({ "message": "m", "when": 5 }),
    ]
    .into_iter()
    .enumerate()
    {
        let accepted =
            is_accepted(&instance, &format!("odd-{number}"), malformed.clone(), None).await;
        assert!(!accepted, "{malformed}");
    }
}

/// Checks the cases themselves: each rule is violated alone, and some cases are valid.
#[test]
fn cases_cover_every_rule() {
    let mut broken = Vec::new();
    for case in cases() {
        let old = case.old.map(|(message, when)| Content { message, when });
        let found = violations(Content { message: &case.message, when: case.when }, old);
        broken.push(found);
    }
    assert!(broken.iter().any(Vec::is_empty));
    for rule in [
        Violation::BlankMessage,
        Violation::LongMessage,
        Violation::NoTime,
        Violation::OtherCentury,
        Violation::PutOffTooFar,
    ] {
        assert!(broken.iter().any(|broken| broken == &[rule]), "{rule:?}");
    }
}

#[tokio::test]
async fn schema_enforces_single_object_rules() {
    let schema_alone = SystemConfig::variant(System::Hardened).with(Defect::AlwaysValid, true);
    assert_enforces("rules-schema", schema_alone, |rule| rule != Violation::PutOffTooFar).await;
}

#[tokio::test]
async fn webhook_enforces_every_rule() {
    let webhook_alone = SystemConfig::variant(System::Hardened).with(Defect::NoSchema, true);
    assert_enforces("rules-webhook", webhook_alone, |_| true).await;
}

#[tokio::test]
async fn policy_enforces_every_rule() {
    let policy_alone = SystemConfig::variant(System::HardenedPolicy).with(Defect::NoSchema, true);
    assert_enforces("rules-policy", policy_alone, |_| true).await;
}

#[tokio::test]
async fn hardened_systems_enforce_every_rule() {
    assert_enforces("rules-hardened", SystemConfig::variant(System::Hardened), |_| true).await;
    assert_enforces("rules-hardened-policy", SystemConfig::variant(System::HardenedPolicy), |_| {
        true
    })
    .await;
}

/// The webhook and the policy use the same message for a violated rule.
#[tokio::test]
async fn rejection_names_the_rule() {
    for (namespace, variant) in
        [("says-webhook", System::Hardened), ("says-policy", System::HardenedPolicy)]
    {
        let instance = Instance::of(namespace, SystemConfig::variant(variant)).await;
        let todos = instance.todos();
        let mut todo = Todo::default();
        todo.metadata.name = Some("a".into());
        todo.spec = spec("m", "2020-01-01T00:00:00Z");
        let mut todo = todos.create(&PostParams::default(), &todo).await.unwrap();
        for (when, expected) in [
            ("2040-01-01T00:00:00Z", Violation::PutOffTooFar.to_string()),
            ("2140-01-01T00:00:00Z", format!("{}, not after", Violation::OtherCentury)),
        ] {
            todo.spec = spec("m", when);
            let rejected = todos.replace("a", &PostParams::default(), &todo).await.unwrap_err();
            assert!(rejected.to_string().contains(&expected), "{rejected}");
        }
    }
}
