//! The checks of the API server's memory, with real watches and the server's own metrics.

use futures::future::join_all;
use kab_test_needs::needs;
use serde_json::json;

use super::plane::Plane;
use crate::inspect::{crd, inspect, object, write, yaml};

const KIND: &str = "shipments.test.example.com";

#[needs(variants)]
#[tokio::test(flavor = "multi_thread")]
async fn kab_foresees_a_storm_and_does_not_load_a_kind_that_may_not_fit() {
    let plane = Plane::start(0).await;
    let with = |more: &[&str]| {
        inspect(
            &plane.sandbox,
            &[&["--context", "admin", "--list-rate", "0", "--observe", "1s"], more].concat(),
        )
    };
    plane
        .apply(&crd("Shipment", "{ type: object, x-kubernetes-preserve-unknown-fields: true }"))
        .await;
    // The prediction starts from the server's current memory, so it must be well above the 4 GB that kab assumes.
    let spec = json!({ "records": vec![json!({ "sku": "12345678", "count": 10 }); 2000] });
    plane
        .apply_all((0..80).map(|i| object("Shipment", "default", &format!("s{i}"), spec.clone())))
        .await;
    let path = "/apis/test.example.com/v1/shipments?watch=true&sendInitialEvents=false&resourceVersionMatch=NotOlderThan";
    let watches = join_all((0..160).map(|_| plane.open(path))).await;

    let unknown = with(&[]);
    unknown.assert_exit(3);
    assert!(unknown.text.contains("Id: not-seen/memory-limit"), "{}", unknown.text);
    let accepted = "- { id: not-seen/memory-limit, reason: the provider scales it }";
    std::fs::write(plane.sandbox.path().join("accepted.yaml"), accepted).unwrap();
    with(&["--accept", "accepted.yaml"]).assert_exit(0);
    assert_eq!(unknown.get("checks", "watch-storm")["status"], "incomplete");
    assert!(unknown.json["notes"].to_string().contains("(160 now)"), "{}", unknown.text);

    let pod = "{ apiVersion: v1, kind: Pod, metadata: { name: server, namespace: kube-system, labels: { component: kube-apiserver } }, \
        spec: { nodeName: first, containers: [{ name: kube-apiserver, image: none }] } }";
    let account = "{ apiVersion: v1, kind: ServiceAccount, metadata: { name: default, namespace: kube-system } }";
    let node = "{ apiVersion: v1, kind: Node, metadata: { name: first }, status: { allocatable: { memory: 3Gi } } }";
    plane.request("POST", "/api/v1/nodes", yaml(node)).await;
    plane.apply_text(&format!("{account}\n---\n{pod}")).await;
    let storm = with(&[]);
    storm.assert_finding(
        &format!("watch-storm/{KIND}"),
        "warning",
        &["3.00 GiB of its node", "selectors"],
    );
    assert_eq!(storm.get("checks", "api-server-memory")["status"], "passed");
    plane.apply_text(&storm.files["remedies/priority-test.example.com.yaml"]).await;
    assert_eq!(with(&[]).get("checks", "watch-storm")["status"], "passed");

    let small = ["--memory-limit", "256MiB"];
    with(&small).assert_finding(&format!("api-server-memory/{KIND}"), "warning", &["80 objects"]);

    drop(watches);
    plane.local.restart("kube-apiserver", &plane.supervisor).await.unwrap();
    let requests = || {
        plane
            .audit_log()
            .iter()
            .filter(|event| event["objectRef"]["resource"] == "shipments")
            .count()
    };
    let before = requests();
    let careful = with(&small);
    careful.assert_exit(3);
    assert!(
        careful.get("notSeen", &format!("not-seen/{KIND}"))["why"]
            .as_str()
            .unwrap()
            .contains("may not fit")
    );
    write(&plane.sandbox, "next.yaml", &[crd("Shipment", "{ type: object }")]);
    let change = with(&["next.yaml", small[0], small[1]]);
    assert!(change.text.contains("`--load-all`"), "{}", change.text);
    assert_eq!(requests(), before);
    with(&["--load-all", small[0], small[1]]).assert_exit(0);
    assert!(requests() > before);
}
