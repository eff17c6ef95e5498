//! Puts a proxy before a real API server. It plants five anomalies, each once in 3,000 requests, and
//! kab must find and name each.

use std::collections::{BTreeMap, HashMap};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};

use axum::body::{Body, Bytes};
use axum::extract::State;
use axum::http::{HeaderMap, Method, Request, Response, Uri, header};
use axum_server::accept::NoDelayAcceptor;
use axum_server::tls_rustls::{RustlsAcceptor, RustlsConfig};
use futures::{AsyncBufReadExt, TryStreamExt, future};
use http_body_util::BodyExt;
use kab_evidence::folder::RunFolder;
use kab_history::Anomaly::{
    self, DeletedObjectReturns, DroppedEvent, LostWrite, StaleRead, TornList,
};
use kab_lab::certificate::for_hosts;
use kab_test_needs::needs;
use serde_json::{Value, json};
use tokio::sync::{Barrier, RwLock};

use super::existing::Cluster;
use super::shared_cluster::SharedCluster;
use crate::common::{KabProcess, Sandbox};

const OPERATIONS: usize = 3_000;
const CLIENTS: usize = 8;

/// Each anomaly is planted at the first opportunity after this number of requests.
const SCHEDULE: [(Anomaly, usize); 5] = [
    (StaleRead, 500),
    (DeletedObjectReturns, 900),
    (TornList, 1_300),
    (DroppedEvent, 1_700),
    (LostWrite, 2_100),
];

/// At the start of each round of this many requests, the proxy waits for all clients. They have then
/// received all earlier responses, so a contradiction to those is a violation at any timing.
const ROUND: usize = 100;

struct Proxy {
    upstream: kube::Client,
    requests: AtomicUsize,
    all_clients: Barrier,
    /// Taken alone for the lost write, so that its revision fits its place.
    turn: RwLock<()>,
    /// By object name: the responses to successful writes, with the numbers of their requests.
    written: Mutex<HashMap<String, Vec<(usize, Value)>>>,
    /// The name of the object of each anomaly.
    planted: Mutex<BTreeMap<Anomaly, String>>,
}

/// The name in an object or a `Status`.
fn name(body: &Value) -> String {
    body["metadata"]["name"]
        .as_str()
        .or(body["details"]["name"].as_str())
        .unwrap_or_default()
        .to_owned()
}

fn revision(object: &Value) -> u64 {
    object["metadata"]["resourceVersion"].as_str().unwrap().parse().unwrap()
}

impl Proxy {
    fn is_due(&self, anomaly: Anomaly) -> bool {
        let requests = self.requests.load(Ordering::SeqCst);
        SCHEDULE.iter().any(|(planned, from)| *planned == anomaly && requests >= *from)
            && !self.planted.lock().unwrap().contains_key(&anomaly)
    }

    /// Returns true if the caller must plant `anomaly` in `object`.
    fn take(&self, anomaly: Anomaly, object: &Value) -> bool {
        self.is_due(anomaly) && {
            let mut planted = self.planted.lock().unwrap();
            !planted.contains_key(&anomaly) && planted.insert(anomaly, name(object)).is_none()
        }
    }

    /// If `anomaly` is due, replaces `object` with a version whose end the clients knew before the
    /// request `number`.
    fn turn_back(&self, anomaly: Anomaly, object: &mut Value, number: usize) -> Option<()> {
        if number % ROUND < CLIENTS || !self.is_due(anomaly) {
            return None;
        }
        let written = self.written.lock().unwrap();
        let earlier =
            written.get(&name(object))?.iter().filter(|(other, _)| other / ROUND < number / ROUND);
        let known = earlier.map(|(_, body)| body);
        let versions = |uid: Value| {
            known.clone().filter(move |body| uid.is_string() && body["metadata"]["uid"] == uid)
        };
        let old = match anomaly {
            DeletedObjectReturns => versions(
                known.clone().rfind(|body| body["kind"] == "Status")?["details"]["uid"].clone(),
            )
            .next_back()?,
            _ => {
                let mut versions = versions(object["metadata"]["uid"].clone());
                let newest = versions.clone().map(revision).max()?.min(revision(object));
                versions.rfind(|version| revision(version) < newest)?
            }
        };
        self.take(anomaly, old).then(|| object.clone_from(old))
    }

    async fn forward(
        &self,
        method: &Method,
        target: &str,
        headers: &HeaderMap,
        body: Bytes,
    ) -> Response<Bytes> {
        let mut request = Request::builder().method(method).uri(target);
        for (name, value) in
            headers.iter().filter(|(name, _)| [header::CONTENT_TYPE, header::ACCEPT].contains(name))
        {
            request = request.header(name, value);
        }
        let response = self.upstream.send(request.body(body.into()).unwrap()).await.unwrap();
        let head = Response::builder().status(response.status());
        head.body(response.into_body().collect().await.unwrap().to_bytes()).unwrap()
    }

    /// Sends a patch as a dry run, and gives the response the revision of an unrelated write.
    async fn lose(&self, target: &str, headers: &HeaderMap, patch: Bytes) -> Option<Value> {
        let _alone = self.turn.write().await;
        let response =
            self.forward(&Method::PATCH, &format!("{target}?dryRun=All"), headers, patch).await;
        let mut object: Value = serde_json::from_slice(response.body()).unwrap();
        if !response.status().is_success() || !self.take(LostWrite, &object) {
            return None;
        }
        let other = json!({ "metadata": { "name": "unrelated" } }).to_string();
        let other = self
            .forward(&Method::POST, target.rsplit_once('/')?.0, &HeaderMap::new(), other.into())
            .await;
        object["metadata"]["resourceVersion"] =
            revision(&serde_json::from_slice(other.body()).unwrap()).to_string().into();
        Some(object)
    }

    async fn watch(self: Arc<Self>, target: &str) -> Body {
        let events = self
            .upstream
            .request_stream(Request::get(target).body(Vec::new()).unwrap())
            .await
            .unwrap();
        let kept = events.lines().try_filter(move |line| {
            let event =
                self.is_due(DroppedEvent).then(|| serde_json::from_str::<Value>(line).unwrap());
            future::ready(!event.is_some_and(|event| {
                event["type"] == "MODIFIED" && self.take(DroppedEvent, &event["object"])
            }))
        });
        Body::from_stream(kept.map_ok(|line| line + "\n"))
    }
}

async fn respond(
    State(proxy): State<Arc<Proxy>>,
    method: Method,
    uri: Uri,
    headers: HeaderMap,
    body: Bytes,
) -> Response<Body> {
    let target = uri.path_and_query().unwrap().as_str();
    if target.contains("watch=true") {
        return Response::new(proxy.watch(target).await);
    }
    if !target.contains("/configmaps") {
        return proxy.forward(&method, target, &headers, body).await.map(Body::from);
    }
    let number = proxy.requests.fetch_add(1, Ordering::SeqCst);
    if (ROUND..OPERATIONS - ROUND).contains(&number) && number % ROUND < CLIENTS {
        proxy.all_clients.wait().await;
    }
    if method == Method::PATCH
        && proxy.is_due(LostWrite)
        && !String::from_utf8_lossy(&body).contains("finalizers")
        && let Some(object) = proxy.lose(target, &headers, body.clone()).await
    {
        return Response::new(object.to_string().into());
    }
    let _shared = proxy.turn.read().await;
    let response = proxy.forward(&method, target, &headers, body).await;
    let is_any_due = SCHEDULE.iter().any(|(anomaly, _)| proxy.is_due(*anomaly));
    if !response.status().is_success() || (method == Method::GET && !is_any_due) {
        return response.map(Body::from);
    }
    let mut json: Value = serde_json::from_slice(response.body()).unwrap();
    let planted = if method != Method::GET {
        proxy.written.lock().unwrap().entry(name(&json)).or_default().push((number, json.take()));
        None
    } else if target.contains("continue=") {
        json["items"].get_mut(0).and_then(|item| proxy.turn_back(TornList, item, number))
    } else if uri.query().is_none() {
        [StaleRead, DeletedObjectReturns]
            .into_iter()
            .find_map(|anomaly| proxy.turn_back(anomaly, &mut json, number))
    } else {
        None
    };
    response.map(|real| planted.map_or_else(|| real.into(), |()| json.to_string().into()))
}

/// Starts the proxy. Returns it with a kubeconfig that leads to it.
async fn start(cluster: &Cluster, sandbox: &Sandbox) -> (Arc<Proxy>, Value) {
    kab_cluster::client::install_tls_provider();
    let mut config: Value =
        serde_json::from_slice(&std::fs::read(cluster.local.kubeconfig()).unwrap()).unwrap();
    let direct = serde_json::from_value(config.clone()).unwrap();
    let direct = kube::Config::from_custom_kubeconfig(direct, &Default::default()).await.unwrap();
    let proxy = Arc::new(Proxy {
        upstream: direct.try_into().unwrap(),
        requests: AtomicUsize::new(0),
        all_clients: Barrier::new(CLIENTS),
        turn: RwLock::default(),
        written: Mutex::default(),
        planted: Mutex::default(),
    });
    let own = for_hosts("proxy", vec!["127.0.0.1".into()], None).unwrap();
    let authority = sandbox.path().join("proxy.crt");
    std::fs::write(&authority, &own.authority).unwrap();
    let tls = RustlsConfig::from_pem(own.certificate.into(), own.key.into()).await.unwrap();
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    listener.set_nonblocking(true).unwrap();
    let url = format!("https://{}", listener.local_addr().unwrap());
    config["clusters"][0]["cluster"] = json!({ "server": url, "certificate-authority": authority });
    let routes = axum::Router::new().fallback(respond).with_state(Arc::clone(&proxy));
    let acceptor = RustlsAcceptor::new(tls).acceptor(NoDelayAcceptor::new());
    let server = axum_server::from_tcp(listener).unwrap().acceptor(acceptor);
    tokio::spawn(server.serve(routes.into_make_service()));
    (proxy, config)
}

#[needs(variants)]
#[test]
fn each_planted_anomaly_is_found_and_named() {
    let sandbox = Sandbox::new();
    let cluster = SharedCluster::take();
    let (proxy, config) = cluster.runtime.block_on(start(&cluster, &sandbox));
    let scenario = json!({
        "apiVersion": "kab.dev/v1alpha1", "kind": "Scenario", "metadata": { "name": "planted", "summary": "b" },
        "spec": {
            "question": "c", "systems": ["bare"],
            "steps": [{ "name": "h", "history": { "operations": OPERATIONS, "clients": CLIENTS, "deadline": "2m" } }],
            "claims": [{ "id": "d", "statement": "e", "confirmed": "h.violated", "refuted": "h.valid" }],
        },
    });
    let [config_file, scenario_file] =
        ["config", "planted.yaml"].map(|name| sandbox.path().join(name));
    std::fs::write(&config_file, config.to_string()).unwrap();
    std::fs::write(&scenario_file, scenario.to_string()).unwrap();
    let mut kab = sandbox.kab(&[
        "run",
        "--seed=1",
        "--provider",
        "existing",
        "--context",
        "kab",
        "--allow-disruptive",
        "kab",
    ]);
    kab.arg(scenario_file).arg("--out").arg(sandbox.out()).env("KUBECONFIG", config_file);
    let ended = KabProcess::start(kab).wait();
    println!("{}{}", ended.stderr, ended.stdout);
    sandbox.completed_record(&ended);

    let evaluation = kab_verdict::evaluate(&RunFolder::open(&sandbox.out()).unwrap()).unwrap();
    let (history, planted) = (&evaluation.cells[0].histories[0], proxy.planted.lock().unwrap());
    assert_eq!(planted.len(), SCHEDULE.len(), "{planted:?}");
    for (anomaly, name) in planted.iter() {
        let found = history.anomalies.iter().find(|found| found.anomaly == *anomaly);
        let found = found
            .map(|found| (found.count, format!("{}{}", history.name_prefix, found.key.unwrap())));
        assert_eq!(found, Some((1, name.clone())), "{anomaly:?}");
    }
}
