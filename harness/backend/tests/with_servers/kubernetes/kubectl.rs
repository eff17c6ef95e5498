//! Tests that validation and notifications also cover kubectl, which bypasses the gateway.

use crate::support;

use kab_backend::rules::Violation;
use kab_backend::system::System;
use kab_test_needs::needs;
use serde_json::{Value, json};
use support::{Instance, Subscriber, SystemConfig};

fn object(name: &str, message: &str, when: &str) -> Value {
    json!({
        "apiVersion": "k8sasbackend.com/v1", "kind": "Todo",
        "metadata": { "name": name }, "spec": { "message": message, "when": when },
    })
}

const WHEN: &str = "2020-01-01T00:00:00Z";
const TOO_LATE: &str = "2040-01-01T00:00:00Z";

/// Asserts that kubectl fails with a message about `rule`.
async fn assert_rejected(instance: &Instance, args: &[&str], input: &Value, rule: Violation) {
    let output = instance.kubectl(args, input).await.unwrap();
    let stderr = String::from_utf8_lossy(&output.stderr).into_owned();
    assert!(!output.status.success(), "{args:?}");
    // The schema has its own messages for some rules.
    let expected = match rule {
        Violation::BlankMessage => "spec.message in body should match",
        Violation::NoTime => "spec.when in body must be of type date-time",
        _ => &rule.to_string(),
    };
    assert!(stderr.contains(expected), "{args:?}: {stderr}");
}

async fn assert_accepted(instance: &Instance, args: &[&str], input: &Value) -> String {
    let output = instance.kubectl(args, input).await.unwrap();
    assert!(output.status.success(), "{args:?}: {output:?}");
    String::from_utf8_lossy(&output.stdout).into_owned()
}

#[needs(kubectl)]
#[tokio::test]
async fn rules_apply_to_kubectl() {
    for (namespace, variant) in
        [("kubectl-webhook", System::Hardened), ("kubectl-policy", System::HardenedPolicy)]
    {
        let mut subscriber = Subscriber::new().await;
        let mut instance = Instance::of(namespace, SystemConfig::variant(variant)).await;
        instance.add_informer(&subscriber.url).await;
        let instance = &instance;
        for verb in [&["create"][..], &["apply"], &["apply", "--server-side"]] {
            for (bad, rule) in [
                (object("bad", " ", WHEN), Violation::BlankMessage),
                (object("bad", "m", "tomorrow"), Violation::NoTime),
                (object("bad", "m", "2140-01-01T00:00:00Z"), Violation::OtherCentury),
            ] {
                assert_rejected(instance, verb, &bad, rule).await;
            }
        }
        assert_eq!(instance.deployed.stored().await.unwrap(), []);

        assert_accepted(instance, &["create"], &object("a", "m", WHEN)).await;
        let notification = subscriber.next().await;
        assert_eq!((notification.op, &notification.body["change"]), (None, &json!("created")));
        let null = &Value::Null;
        let late = object("a", "m", TOO_LATE);
        assert_rejected(instance, &["replace"], &late, Violation::PutOffTooFar).await;
        assert_rejected(instance, &["apply"], &late, Violation::PutOffTooFar).await;
        let patch = format!(r#"{{"spec":{{"when":"{TOO_LATE}"}}}}"#);
        let patch = ["patch", "todo", "a", "--type=merge", "-p", &patch];
        assert_rejected(instance, &patch, null, Violation::PutOffTooFar).await;
        let json_patch = r#"[{"op":"replace","path":"/spec/message","value":" "}]"#;
        let json_patch = ["patch", "td", "a", "--type=json", "-p", json_patch];
        assert_rejected(instance, &json_patch, null, Violation::BlankMessage).await;

        assert_accepted(instance, &["replace"], &object("a", "other", WHEN)).await;
        assert_eq!(subscriber.next().await.body["change"], "updated");
        let table = assert_accepted(instance, &["get", "todos", "-o", "wide"], null).await;
        assert!(table.contains("WHEN") && table.contains("other"), "{table}");
        let field = format!("--field-selector=spec.when={WHEN}");
        let names = assert_accepted(instance, &["get", "todos", &field, "-o", "name"], null).await;
        assert_eq!(names.trim(), "todo.k8sasbackend.com/a");
        // A stale replace is a conflict.
        let mut stale = object("a", "stale", WHEN);
        stale["metadata"]["resourceVersion"] = json!("1");
        let output = instance.kubectl(&["replace"], &stale).await.unwrap();
        let stderr = String::from_utf8_lossy(&output.stderr).into_owned();
        assert!(!output.status.success() && stderr.contains("Conflict"), "{stderr}");

        assert_accepted(instance, &["delete", "todo", "a"], null).await;
        let notification = subscriber.next().await;
        assert_eq!(notification.body["change"], "deleted");
        assert_ne!(notification.body["todoId"], "");
    }
}
