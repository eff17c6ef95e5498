//! Tests that all of kab's clients honour the kubeconfig's `proxy-url`, `tls-server-name` and exec plugin.

use std::net::SocketAddr;

use kab_evidence::record::Verdict;
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

use crate::common::{KabProcess, Sandbox};
use crate::existing::Cluster;

/// Nothing listens here, and the certificate lacks this address: a client that ignores a setting fails.
const SERVER: &str = "127.0.0.2:1";

/// `ann:p@ss` in base64.
const CREDENTIALS: &str = "YW5uOnBAc3M=";

async fn tunnel(mut client: TcpStream, to: SocketAddr) -> std::io::Result<()> {
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        head.push(client.read_u8().await?.into());
    }
    if !head.starts_with(&format!("CONNECT {SERVER} ")) || !head.contains(CREDENTIALS) {
        return client.write_all(b"HTTP/1.1 407 Denied\r\n\r\n").await;
    }
    client.write_all(b"HTTP/1.1 200 OK\r\n\r\n").await?;
    tokio::io::copy_bidirectional(&mut client, &mut TcpStream::connect(to).await?).await.map(drop)
}

#[test]
fn every_client_honours_the_connection_settings() {
    let sandbox = Sandbox::new();
    let cluster = Cluster::start(&sandbox, None);
    let listener = cluster.runtime.block_on(TcpListener::bind("127.0.0.1:0")).unwrap();
    let proxy = listener.local_addr().unwrap();
    let real = cluster.local.server().trim_start_matches("https://").parse().unwrap();
    cluster.runtime.spawn(async move {
        while let Ok((client, _)) = listener.accept().await {
            tokio::spawn(tunnel(client, real));
        }
    });

    let accounts = "/api/v1/namespaces/default/serviceaccounts";
    cluster.create(accounts, &json!({ "metadata": { "name": "ann" } }));
    let rules = [
        json!({ "apiGroups": ["*"], "resources": ["*"], "verbs": ["*"] }),
        json!({ "nonResourceURLs": ["/metrics"], "verbs": ["get"] }),
    ];
    cluster.grant("system:serviceaccount:default:ann", "ann", &rules);
    let issued = cluster.create(&format!("{accounts}/ann/token"), &json!({ "spec": {} }));
    let version = "client.authentication.k8s.io/v1";
    let credential =
        json!({ "apiVersion": version, "kind": "ExecCredential", "status": issued["status"] });
    let mut config: Value =
        serde_json::from_slice(&std::fs::read(cluster.local.kubeconfig()).unwrap()).unwrap();
    config["users"][0]["user"] = json!({ "exec": { "apiVersion": version, "command": "echo", "args": [credential.to_string()] } });

    let mut run = |proxy: String| {
        let settings = &mut config["clusters"][0]["cluster"];
        settings["server"] = json!(format!("https://{SERVER}"));
        settings["tls-server-name"] = json!("localhost");
        settings["proxy-url"] = json!(proxy);
        let (file, out) = (sandbox.path().join("config"), sandbox.out());
        std::fs::write(&file, config.to_string()).unwrap();
        let scenario = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/kubeconfig.yaml");
        let mut command =
            sandbox.kab(&["run", scenario, "--provider", "existing", "--context", "kab"]);
        command.arg("--out").arg(out).env("KUBECONFIG", file);
        KabProcess::start(command).wait()
    };
    for (url, message) in [
        (format!("socks5://{proxy}"), "only http:// proxies"),
        (format!("http://ann:hunter2@{proxy}"), "proxy 127.0.0.1"),
    ] {
        let ended = run(url);
        assert_eq!(ended.code, Some(4), "{}", ended.stderr);
        assert!(
            ended.stderr.contains(message) && !ended.stderr.contains("hunter2"),
            "{}",
            ended.stderr
        );
        std::fs::remove_dir_all(sandbox.out()).unwrap();
    }
    let ended = run(format!("http://ann:p%40ss@{proxy}"));
    assert_eq!(sandbox.record().verdicts[0].verdict, Verdict::Confirmed, "{}", ended.stderr);
}
