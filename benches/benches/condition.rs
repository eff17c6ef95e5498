//! Benchmarks decoding a status event and evaluating a CEL readiness condition on it. kab does this
//! for every event when it measures an operator.

use std::hint::black_box;

use criterion::{Criterion, Throughput, criterion_group, criterion_main};
use kab_scenario::condition::Condition;
use kab_watch::text::ObjectText;
use kube::api::WatchEvent;
use serde_json::json;

const READY: &str = "object.status.observedGeneration == object.metadata.generation && \
                     object.status.conditions.exists(c, c.type == 'Ready' && c.status == 'True')";

/// Returns a realistic watch event with an object of about 1.5 kB.
fn event() -> Vec<u8> {
    let condition = |name: &str| {
        json!({
            "type": name, "status": "True", "reason": "Done", "message": "all replicas are available",
            "lastTransitionTime": "2026-01-01T00:00:00Z", "observedGeneration": 3,
        })
    };
    let fields = json!({ "f:status": { ".": {}, "f:conditions": {}, "f:observedGeneration": {} } });
    let event = json!({
        "type": "MODIFIED",
        "object": {
            "apiVersion": "shop.example.com/v1", "kind": "Order",
            "metadata": {
                "annotations": { "kab.dev/op": "7-12345" },
                "creationTimestamp": "2026-01-01T00:00:00Z", "generation": 3,
                "managedFields": [{
                    "apiVersion": "shop.example.com/v1", "fieldsType": "FieldsV1", "fieldsV1": fields,
                    "manager": "operator", "operation": "Update", "subresource": "status",
                    "time": "2026-01-01T00:00:00Z",
                }],
                "name": "order-12345", "namespace": "kab01", "resourceVersion": "12345",
                "uid": "0f4a2b6e-63c9-4a49-9d1c-1f6f3bb8a0c1",
            },
            "spec": { "article": "x".repeat(300), "replicas": 3 },
            "status": {
                "observedGeneration": 3,
                "conditions": [condition("Scheduled"), condition("Available"), condition("Ready")],
            },
        },
    });
    event.to_string().into_bytes()
}

fn holds(ready: &Condition, event: &[u8]) -> bool {
    let event = serde_json::from_slice::<WatchEvent<ObjectText>>(event);
    matches!(event, Ok(WatchEvent::Modified(object)) if ready.holds(object.json()))
}

fn status(c: &mut Criterion) {
    let Ok(ready) = Condition::compile(READY) else { return };
    let event = event();
    assert!(holds(&ready, &event), "the condition does not hold: the bench means nothing");
    let mut group = c.benchmark_group("condition");
    group.throughput(Throughput::Elements(1));
    group.bench_function("a status event of 1.5 kB decoded and judged", |b| {
        b.iter(|| holds(&ready, black_box(&event)));
    });
    group.finish();
}

criterion_group!(benches, status);
criterion_main!(benches);
