//! Tests the comparison of schemas against a real API server. If kab calls a change safe, each stored object must
//! read back unchanged, accept an update, and be valid as a new object.

mod cases;

use std::cell::Cell;

use futures::future::join_all;
use http::Method;
use kab_lab::assets::Finder;
use kab_lab::progress::Silent;
use proptest::prelude::*;
use proptest::test_runner::{Config, RngSeed, TestRunner};
use serde_json::{Value, json};

use self::cases::{Case, cases};
use super::{Harm, schema};
use crate::trial::server::{Api, JSON, MERGE};
use crate::trial::{ServerUse, TrialServer};

const OBJECTS: &str = "/apis/test.example.com/v1/cases";

/// Without `PROPTEST_CASES`, the test tries this many changes that kab calls safe, always the same ones.
const SEEDED_CASES: u32 = 40;

fn root(spec: &Value) -> Value {
    json!({ "type": "object", "properties": { "spec": spec } })
}

fn crd(spec: &Value) -> Value {
    json!({
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
        "metadata": { "name": "cases.test.example.com" },
        "spec": {
            "group": "test.example.com", "scope": "Cluster", "names": { "plural": "cases", "kind": "Case" },
            "versions": [{ "name": "v1", "served": true, "storage": true, "schema": { "openAPIV3Schema": root(spec) } }],
        },
    })
}

fn looks_safe(case: &Case) -> bool {
    let changes = schema::compare(&root(&case.old), &root(&case.new));
    case.old != case.new && changes.iter().all(|change| change.difference.harm() == Harm::None)
}

#[derive(Debug, Default)]
struct Counts {
    changes: Cell<u32>,
    /// The API server accepted the old CRD of these changes, and the comparison found no harm.
    looked_safe: Cell<u32>,
    /// kab reports these, because it sends each CRD to an API server.
    rejected_crds: Cell<u32>,
    objects: Cell<u32>,
}

async fn create(api: &Api, name: &str, spec: &Value, query: &str) -> Option<Value> {
    let object = json!({ "apiVersion": "test.example.com/v1", "kind": "Case", "metadata": { "name": name }, "spec": spec });
    let path = format!("{OBJECTS}?fieldValidation=Ignore{query}");
    api.send(Method::POST, &path, JSON, &object).await.unwrap().expect_success().ok()
}

async fn check(api: &Api, case: &Case, counts: &Counts) -> Result<(), TestCaseError> {
    let round = counts.looked_safe.get();
    let installed = api.install(crd(&case.old), &format!("old-{round}")).await;
    prop_assume!(installed.is_ok());
    counts.looked_safe.update(|count| count + 1);
    let names: Vec<_> =
        (0..case.specs.len()).map(|index| format!("case-{round}-{index}")).collect();
    let stored =
        join_all(names.iter().zip(&case.specs).map(|(name, spec)| create(api, name, spec, "")))
            .await;
    let mut result = Ok(());
    match api.install(crd(&case.new), &format!("new-{round}")).await {
        Ok(()) => {
            for (name, stored) in names.iter().zip(stored) {
                let Some(stored) = stored else { continue };
                counts.objects.update(|count| count + 1);
                result = result.and(check_object(api, name, &stored["spec"]).await);
            }
        }
        Err(_) => counts.rejected_crds.update(|count| count + 1),
    }
    api.send(Method::DELETE, OBJECTS, JSON, &json!({})).await.unwrap();
    result
}

async fn check_object(api: &Api, name: &str, spec: &Value) -> Result<(), TestCaseError> {
    let path = format!("{OBJECTS}/{name}");
    let read = api.send(Method::GET, &path, JSON, &Value::Null).await.unwrap().body;
    prop_assert!(read["spec"] == *spec, "{spec} reads back as {}", read["spec"]);
    let label = json!({ "metadata": { "labels": { "a": "b" } } });
    let updated =
        api.send(Method::PATCH, &format!("{path}?dryRun=All"), MERGE, &label).await.unwrap();
    prop_assert!(updated.is_success(), "{spec} cannot be updated: {}", updated.message());
    let restored = create(api, "restored", spec, "&dryRun=All").await;
    prop_assert!(
        restored.is_some_and(|restored| restored["spec"] == *spec),
        "{spec} cannot be restored"
    );
    Ok(())
}

#[test]
#[allow(clippy::print_stdout, reason = "the nightly log shows how much was tried")]
fn the_api_server_agrees_with_each_change_that_kab_calls_safe() {
    let mut config = Config {
        max_shrink_iters: 200,
        max_local_rejects: u32::MAX,
        max_global_rejects: u32::MAX,
        ..Config::default()
    };
    config.failure_persistence = None;
    if std::env::var_os("PROPTEST_CASES").is_none() {
        (config.cases, config.rng_seed) = (SEEDED_CASES, RngSeed::Fixed(1));
    }
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let mut server =
        TrialServer::new(Ok(Finder::from_env(Vec::new()).unwrap()), ServerUse::Required);
    let api = runtime.block_on(server.start(true, &Silent)).unwrap();
    let counts = Counts::default();
    let safe = cases().prop_filter("kab reports it", |case| {
        counts.changes.update(|count| count + u32::from(case.old != case.new));
        looks_safe(case)
    });
    let result =
        TestRunner::new(config).run(&safe, |case| runtime.block_on(check(api, &case, &counts)));
    runtime.block_on(server.stop());
    println!("{counts:?}");
    result.unwrap_or_else(|error| panic!("{error}"));
    assert!(counts.objects.get() > counts.looked_safe.get(), "{counts:?}");
}
