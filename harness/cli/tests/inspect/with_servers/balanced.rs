//! Two API servers behind a load balancer.

use std::time::Duration;

use futures::future::join_all;
use kab_test_needs::needs;
use serde_json::json;
use tokio::io::copy_bidirectional;
use tokio::net::{TcpListener, TcpStream};

use super::plane::Plane;
use super::story::{Hook, webhook};
use crate::inspect::{crd, inspect, object};

/// Sends each connection to the next server, and returns its own URL.
async fn round_robin(servers: [String; 2]) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("https://{}", listener.local_addr().unwrap());
    tokio::spawn(async move {
        for server in servers.iter().cycle() {
            let (mut client, _) = listener.accept().await.unwrap();
            let mut server =
                TcpStream::connect(server.trim_start_matches("https://")).await.unwrap();
            tokio::spawn(async move { copy_bidirectional(&mut client, &mut server).await });
        }
    });
    url
}

#[needs(nightly)]
#[tokio::test(flavor = "multi_thread")]
async fn no_result_depends_on_the_server_that_kab_reaches() {
    let plane = Plane::start(1).await;
    // Only the first server calls the webhook and has the watches, so only its metrics show them.
    let hook = Hook::start(&plane);
    let text = "{ type: object, properties: { text: { type: string } } }";
    plane.apply_all(["Note", "Page"].map(|kind| crd(kind, text))).await;
    plane.apply_all(["Note", "Page"].map(|kind| object(kind, "default", "a", json!({})))).await;
    plane.apply(&webhook("allows", hook.client(&hook.authority), "Fail", ["", "configmaps"])).await;
    let _watches =
        join_all((0..7).map(|_| plane.open("/apis/test.example.com/v1/notes?watch=1"))).await;
    let servers = [0, 1].map(|index| plane.local.server_of(index).unwrap().to_owned());
    let file = plane.sandbox.path().join("kubeconfig");
    let direct = std::fs::read_to_string(&file).unwrap();
    let use_balancer = async |order: [usize; 2]| {
        let balancer = round_robin(order.map(|index| servers[index].clone())).await;
        std::fs::write(&file, direct.replace(&servers[0], &balancer)).unwrap();
    };

    for order in [[0, 1], [1, 0]] {
        use_balancer(order).await;
        let inspected = std::thread::scope(|scope| {
            let kab = scope.spawn(|| {
                inspect(
                    &plane.sandbox,
                    &["--context", "admin", "--list-rate", "0", "--observe", "2s"],
                )
            });
            let write = async {
                let mut ticks = tokio::time::interval(Duration::from_millis(100));
                while !kab.is_finished() {
                    let path = "/api/v1/namespaces/default/configmaps?dryRun=All";
                    plane.request("POST", path, json!({ "metadata": { "name": "a" } })).await;
                    ticks.tick().await;
                }
            };
            tokio::task::block_in_place(|| tokio::runtime::Handle::current().block_on(write));
            kab.join().unwrap()
        });
        inspected.assert_exit(0);
        use_balancer(order).await;
        let at_once = tokio::task::block_in_place(|| {
            inspect(&plane.sandbox, &["--context", "admin", "--list-rate", "0", "--observe", "0s"])
        });
        assert!(at_once.json["notes"].to_string().contains("(7 now)"), "{}", at_once.text);
    }
}
