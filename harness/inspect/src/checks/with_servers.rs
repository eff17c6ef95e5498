//! Compares the direct permissions in the table of access with a real API server, for random roles and bindings.

use std::cell::Cell;

use futures::{StreamExt, stream};
use http::Method;
use kab_lab::assets::Finder;
use kab_lab::progress::Silent;
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::{select, subsequence};
use proptest::test_runner::{Config, RngSeed, TestRunner};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::tests::{cluster_with, inspect, orders};
use crate::inspection::Access;
use crate::trial::server::{Api, JSON};
use crate::trial::{ServerUse, TrialServer};

const RBAC: &str = "/apis/rbac.authorization.k8s.io/v1";
const REVIEWS: &str = "/apis/authorization.k8s.io/v1/subjectaccessreviews";
const GROUP: &str = "shop.example.com";

/// Without `PROPTEST_CASES`, the test tries this many, always the same ones.
const SEEDED_CASES: u32 = 25;

const VERBS: [&str; 8] =
    ["get", "list", "watch", "create", "update", "patch", "delete", "deletecollection"];
const STATUS_VERBS: [&str; 3] = ["get status", "update status", "patch status"];

/// The name that the API server knows, the groups, and the account in the table.
const CLIENTS: [(&str, &[&str], &str); 3] = [
    ("ann", &["system:authenticated", "team"], "User ann"),
    (
        "system:serviceaccount:a:app",
        &["system:authenticated", "system:serviceaccounts:a"],
        "ServiceAccount a/app",
    ),
    (
        "system:serviceaccount:b:app",
        &["system:authenticated", "system:serviceaccounts:b"],
        "ServiceAccount b/app",
    ),
];

fn object(kind: &str, namespace: Option<&str>, name: &str, mut rest: Value) -> Value {
    rest["kind"] = if namespace.is_some() { kind.into() } else { format!("Cluster{kind}").into() };
    rest["apiVersion"] = "rbac.authorization.k8s.io/v1".into();
    rest["metadata"] = json!({ "name": name, "namespace": namespace });
    rest
}

fn binding(
    namespace: Option<&str>,
    name: &str,
    role: &str,
    is_local: bool,
    subject: &Value,
) -> Value {
    let kind = if is_local && namespace.is_some() { "Role" } else { "ClusterRole" };
    let role = json!({ "apiGroup": "rbac.authorization.k8s.io", "kind": kind, "name": role });
    object("RoleBinding", namespace, name, json!({ "roleRef": role, "subjects": [subject] }))
}

fn rule() -> impl Strategy<Value = Value> {
    let groups = select(vec![GROUP, GROUP, "*", "other.example.com"]);
    let resources =
        subsequence(vec!["orders", "orders/status", "*", "*/status", "orders/*", "carts"], 1..3);
    let verbs = subsequence([&VERBS[..], &["*"]].concat(), 1..4);
    let names = prop_oneof![2 => Just(Vec::new()), 1 => subsequence(vec!["first", ""], 1..=2)];
    (groups, resources, verbs, names).prop_map(|(group, resources, verbs, names)| {
        json!({ "apiGroups": [group], "resources": resources, "verbs": verbs, "resourceNames": names })
    })
}

/// The roles `r0` and `r1` exist in the cluster and in the namespace `a`, but not in `b`.
fn roles_and_bindings() -> impl Strategy<Value = Vec<Value>> {
    let subjects = vec![
        json!({ "kind": "User", "name": "ann" }),
        json!({ "kind": "User", "name": "system:serviceaccount:b:app" }),
        json!({ "kind": "Group", "name": "team" }),
        json!({ "kind": "Group", "name": "system:authenticated" }),
        json!({ "kind": "Group", "name": "system:serviceaccounts:a" }),
        json!({ "kind": "ServiceAccount", "name": "app", "namespace": "a" }),
        json!({ "kind": "ServiceAccount", "name": "app" }),
    ];
    let bound = (select(vec![None, Some("a"), Some("b")]), 0..2, any::<bool>(), select(subjects));
    (vec(vec(rule(), 1..3), 4), vec(bound, 1..6)).prop_map(|(roles, bindings)| {
        let roles = roles.into_iter().enumerate().map(|(index, rules)| {
            object(
                "Role",
                (index > 1).then_some("a"),
                &format!("r{}", index % 2),
                json!({ "rules": rules }),
            )
        });
        let bindings = bindings.into_iter().enumerate().map(
            |(index, (namespace, role, is_local, mut subject))| {
                if namespace.is_none() && subject["kind"] == "ServiceAccount" {
                    subject["namespace"] = "a".into();
                }
                binding(namespace, &format!("b{index}"), &format!("r{role}"), is_local, &subject)
            },
        );
        roles.chain(bindings).collect()
    })
}

fn collection(object: &Value) -> String {
    let plural = object["kind"].as_str().unwrap().to_lowercase() + "s";
    match object["metadata"]["namespace"].as_str() {
        Some(namespace) => format!("{RBAC}/namespaces/{namespace}/{plural}"),
        None => format!("{RBAC}/{plural}"),
    }
}

fn table(objects: &[Value], scope: &str) -> Vec<Access> {
    fn of_kind<T: DeserializeOwned>(objects: &[Value], kind: &str) -> Vec<T> {
        let found = objects.iter().filter(|object| object["kind"] == kind);
        found.map(|object| serde_json::from_value(object.clone()).unwrap()).collect()
    }
    let mut crd = orders(&[("v1", "storage: true")], "");
    crd.spec.scope = scope.into();
    let mut snapshot = cluster_with(crd);
    snapshot.roles = Ok(of_kind(objects, "ClusterRole"));
    snapshot.bindings = Ok(of_kind(objects, "ClusterRoleBinding"));
    snapshot.namespaced_roles = Ok(of_kind(objects, "Role"));
    snapshot.namespaced_bindings = Ok(of_kind(objects, "RoleBinding"));
    inspect(&snapshot).access
}

async fn is_allowed(api: &Api, user: &str, groups: &[&str], request: Value) -> bool {
    let review =
        json!({ "spec": { "user": user, "groups": groups, "resourceAttributes": request } });
    let response = api.send(Method::POST, REVIEWS, JSON, &review).await.unwrap().expect_success();
    response.unwrap()["status"]["allowed"] == true
}

/// Creates `objects`, and waits until the authorizer has them. It sees the changes of each kind in order, so
/// the last objects of each kind show that.
async fn install(api: &Api, objects: &[Value], round: u32) {
    let user = format!("last-{round}");
    let last = [(None, "cluster"), (Some("a"), "local")].map(|(namespace, resource)| {
        let rules = json!([{ "apiGroups": [""], "resources": [resource], "verbs": ["get"] }]);
        let subject = json!({ "kind": "User", "name": user });
        [
            object("Role", namespace, &user, json!({ "rules": rules })),
            binding(namespace, &user, &user, true, &subject),
        ]
    });
    for object in objects.iter().chain(last.as_flattened()) {
        api.send(Method::POST, &collection(object), JSON, object)
            .await
            .unwrap()
            .expect_success()
            .unwrap();
    }
    for resource in ["cluster", "local"] {
        let request = json!({ "verb": "get", "resource": resource, "namespace": "a" });
        let seen = async { while !is_allowed(api, &user, &[], request.clone()).await {} };
        tokio::time::timeout(std::time::Duration::from_secs(60), seen).await.unwrap();
    }
}

/// Returns the names of objects with which the API server authorizes such requests.
fn names_in(verb: &str) -> &'static [&'static str] {
    match verb {
        "list" | "watch" | "create" | "deletecollection" => &[""],
        _ => &["first", "other"],
    }
}

/// Returns the number of allowed requests, and the requests on which the table and the API server disagree.
async fn compare(api: &Api, objects: &[Value]) -> (usize, Vec<String>) {
    let (namespaced, cluster_scoped) = (table(objects, "Namespaced"), table(objects, "Cluster"));
    let mut expected = Vec::new();
    for (user, groups, account) in CLIENTS {
        let is_for_client = |row: &&Access| {
            let group = row.account.strip_prefix("Group ");
            row.way.is_none()
                && ([account, &format!("User {user}")].contains(&row.account.as_str())
                    || group.is_some_and(|group| groups.contains(&group)))
        };
        for (rows, namespace) in
            [(&cluster_scoped, ""), (&namespaced, ""), (&namespaced, "a"), (&namespaced, "b")]
        {
            for (request, name) in VERBS
                .iter()
                .chain(&STATUS_VERBS)
                .flat_map(|verb| names_in(verb).iter().map(move |name| (verb, *name)))
            {
                let is_in_table = rows.iter().filter(is_for_client).any(|row| {
                    row.verbs.iter().any(|verb| verb == request)
                        && (!row.only_named || name == "first")
                        && row
                            .namespaces
                            .as_ref()
                            .is_none_or(|all| all.iter().any(|bound| bound == namespace))
                });
                let (verb, subresource) = request.split_once(' ').unwrap_or((request, ""));
                let request = json!({
                    "verb": verb, "group": GROUP, "resource": "orders", "subresource": subresource,
                    "namespace": namespace, "name": name,
                });
                expected.push((user, groups, request, is_in_table));
            }
        }
    }
    let allowed = expected.iter().filter(|(.., is_in_table)| *is_in_table).count();
    let reviews = stream::iter(expected).map(async |(user, groups, request, is_in_table)| {
        let text = format!("{user} {request}: the table says {is_in_table}");
        (is_allowed(api, user, groups, request).await != is_in_table).then_some(text)
    });
    let reviews: Vec<_> = reviews.buffer_unordered(8).collect().await;
    (allowed, reviews.into_iter().flatten().collect())
}

#[test]
fn the_table_agrees_with_subject_access_reviews() {
    let mut config =
        Config { max_shrink_iters: 50, failure_persistence: None, ..Config::default() };
    if std::env::var_os("PROPTEST_CASES").is_none() {
        config.cases = SEEDED_CASES;
        config.rng_seed = RngSeed::Fixed(1);
    }
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let mut server =
        TrialServer::new(Ok(Finder::from_env(Vec::new()).unwrap()), ServerUse::Required);
    let api = runtime.block_on(server.start(true, &Silent)).unwrap();
    let (rounds, allowed) = (Cell::new(0), Cell::new(0));
    let result = TestRunner::new(config).run(&roles_and_bindings(), |objects| {
        rounds.update(|count| count + 1);
        let (count, wrong) = runtime.block_on(async {
            install(api, &objects, rounds.get()).await;
            let compared = compare(api, &objects).await;
            for object in &objects {
                let path = format!(
                    "{}/{}",
                    collection(object),
                    object["metadata"]["name"].as_str().unwrap()
                );
                api.send(Method::DELETE, &path, JSON, &json!({})).await.unwrap();
            }
            compared
        });
        allowed.update(|sum| sum + count);
        prop_assert!(wrong.is_empty(), "{wrong:#?}");
        Ok(())
    });
    runtime.block_on(server.stop());
    result.unwrap();
    assert!(allowed.get() > 5 * rounds.get() as usize, "{allowed:?} allowed in {rounds:?} rounds");
}
