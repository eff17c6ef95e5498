//! Sends one scenario through each form of kubeconfig, to an API server that sends GOAWAY at random. In each form,
//! a client that ignores a setting cannot succeed. Also tests that a broken connection gives no verdict.

use std::net::SocketAddr;
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::Ordering::SeqCst;

use kab_evidence::record::Verdict;
use kab_lab::certificate::for_hosts;
use kab_lab::local::LocalSpec;
use kab_test_needs::needs;
use serde_json::{Value, json};
use tokio::net::TcpSocket;

use super::existing::Cluster;
use super::proxies::{self, PREFIX, Proxy};
use crate::common::{KabProcess, Sandbox, assert_exit};

/// Resolves to 127.0.0.1 without DNS. It counts as a name, so `HTTPS_PROXY` applies, and the certificate lacks it.
const HOST: &str = "127.1";

const ACCOUNTS: &str = "/api/v1/namespaces/default/serviceaccounts";

struct Setup {
    cluster: Cluster,
    server: SocketAddr,
    /// Refuses connections. The proxy maps its port to `server`.
    closed: TcpSocket,
    proxy: Arc<Proxy>,
    gateway: Arc<Proxy>,
    token: String,
    sandbox: Sandbox,
}

impl Setup {
    fn start(sandbox: Sandbox, flag: &str, value: &str) -> Self {
        let mut spec = LocalSpec::unmeasured();
        spec.apiserver.flags.insert(flag.into(), value.into());
        let cluster = Cluster::with(&sandbox, &spec);
        cluster.create_default_account();
        cluster.create(ACCOUNTS, &json!({ "metadata": { "name": "ann" } }));
        let rules = [
            json!({ "apiGroups": ["*"], "resources": ["*"], "verbs": ["*"] }),
            json!({ "nonResourceURLs": ["/metrics"], "verbs": ["get"] }),
        ];
        cluster.grant("system:serviceaccount:default:ann", "ann", &rules);
        let issued = cluster.create(&format!("{ACCOUNTS}/ann/token"), &json!({ "spec": {} }));
        let token = issued["status"]["token"].as_str().unwrap().to_owned();

        let server = cluster.local.server().trim_start_matches("https://").parse().unwrap();
        let closed = TcpSocket::new_v4().unwrap();
        closed.bind(([127, 0, 0, 1], 0).into()).unwrap();
        let target = format!("{HOST}:{}", closed.local_addr().unwrap().port());
        let proxy = cluster.runtime.block_on(proxies::tunnel(target, server));
        let certificate = for_hosts("gateway", vec!["127.0.0.1".into()], None).unwrap();
        std::fs::write(sandbox.path().join("gateway.crt"), &certificate.authority).unwrap();
        let gateway = proxies::gateway(cluster.local.kubeconfig(), &certificate, &token);
        let gateway = cluster.runtime.block_on(gateway);
        Self { cluster, server, closed, proxy, gateway, token, sandbox }
    }

    fn proxy_url(&self) -> String {
        format!("http://ann:p%40ss@{}", self.proxy.address)
    }

    fn at(&self, server: SocketAddr) -> Value {
        json!({
            "server": format!("https://{HOST}:{}", server.port()),
            "tls-server-name": "localhost",
            "certificate-authority": self.cluster.local.admin().ca_file(),
        })
    }

    fn behind_proxy(&self, url: &str) -> Value {
        let mut cluster = self.at(self.closed.local_addr().unwrap());
        cluster["proxy-url"] = json!(url);
        cluster
    }

    fn behind_gateway(&self) -> Value {
        let server = format!("https://{}{PREFIX}", self.gateway.address);
        json!({ "server": server, "certificate-authority": "gateway.crt" })
    }

    /// Returns the command that runs the scenario with these entries of a kubeconfig.
    fn kab(&self, cluster: &Value, user: &Value) -> Command {
        let config = json!({
            "clusters": [{ "name": "a", "cluster": cluster }],
            "users": [{ "name": "a", "user": user }],
            "contexts": [{ "name": "a", "context": { "cluster": "a", "user": "a" } }],
        });
        let (file, out) = (self.sandbox.path().join("config"), self.sandbox.out());
        std::fs::write(&file, config.to_string()).unwrap();
        let _ = std::fs::remove_dir_all(&out);
        let scenario = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/kubeconfig.yaml");
        let mut command =
            self.sandbox.kab(&["run", scenario, "--provider=existing", "--context=a"]);
        command.args(["--allow-disruptive=a", "--out"]).arg(out).env("KUBECONFIG", file);
        for name in ["HTTPS_PROXY", "https_proxy", "NO_PROXY", "no_proxy"] {
            command.env_remove(name);
        }
        command
    }

    #[track_caller]
    fn assert_error(&self, kab: KabProcess, message: &str) {
        let ended = kab.wait();
        assert_eq!(ended.code, Some(4), "{}", ended.stderr);
        assert!(
            ended.stderr.contains(message) && !ended.stderr.contains("hunter2"),
            "{}",
            ended.stderr
        );
        let verdicts = self.sandbox.record().verdicts;
        assert!(
            verdicts.iter().all(|found| found.verdict == Verdict::Inconclusive),
            "{verdicts:?}"
        );
    }
}

#[needs(nightly)]
#[test]
fn every_connection_takes_the_configured_way() {
    let setup = Setup::start(Sandbox::new(), "goaway-chance", "0.02");
    let Setup { token, proxy, gateway, sandbox, .. } = &setup;
    let version = "client.authentication.k8s.io/v1";
    let credential =
        json!({ "apiVersion": version, "kind": "ExecCredential", "status": { "token": token } });
    let exec = json!({ "exec": { "apiVersion": version, "command": "echo", "args": [credential.to_string()] } });
    std::fs::write(sandbox.path().join("token"), token).unwrap();
    let file = json!({ "tokenFile": "token", "token": "outdated" });
    let admin = setup.cluster.local.admin();
    let certificate =
        json!({ "client-certificate": admin.cert_file(), "client-key": admin.key_file() });

    let url = setup.proxy_url();
    for (form, cluster, user, no_proxy, way) in [
        ("proxy-url", setup.behind_proxy(&url), exec, "*", [true, false]),
        ("HTTPS_PROXY", setup.behind_proxy(""), file, "other.test", [true, false]),
        ("NO_PROXY", setup.at(setup.server), certificate, HOST, [false, false]),
        ("path", setup.behind_gateway(), json!({ "token": token }), "", [false, true]),
    ] {
        let mut kab = setup.kab(&cluster, &user);
        let output = kab.env("HTTPS_PROXY", &url).env("NO_PROXY", no_proxy).output().unwrap();
        let stderr = assert_exit(&output, 0);
        assert!(stderr.contains("deleted from the cluster"), "{form}: {stderr}");
        let both = [proxy, gateway];
        assert_eq!(both.map(|one| one.connections.swap(0, SeqCst) > 0), way, "{form}");
        assert_eq!(both.map(|one| one.wrong.load(SeqCst)), [0, 0], "{form}");
        let resent = sandbox.read("cells/hardenedPolicy/ops.jsonl").matches("-resent").count();
        eprintln!("{form}: {resent} requests were sent again after a GOAWAY");
    }
}

#[needs(variants)]
#[test]
fn a_broken_connection_is_an_error_and_gives_no_verdict() {
    let sandbox = Sandbox::new();
    // The API server calls webhooks through a socket that does not exist.
    let egress = json!({
        "apiVersion": "apiserver.k8s.io/v1beta1", "kind": "EgressSelectorConfiguration",
        "egressSelections": [{ "name": "controlplane", "connection": {
            "proxyProtocol": "HTTPConnect", "transport": { "uds": { "udsName": sandbox.path().join("none") } },
        } }],
    });
    let file = sandbox.path().join("egress.json");
    std::fs::write(&file, egress.to_string()).unwrap();
    let setup = Setup::start(sandbox, "egress-selector-config-file", file.to_str().unwrap());
    let start = |cluster: Value, args: &[&str]| {
        let mut command = setup.kab(&cluster, &json!({ "token": setup.token }));
        command.args(args);
        KabProcess::start(command)
    };

    for (scheme, message) in [("socks5", "only http:// proxies"), ("http", "proxy 127.0.0.1")] {
        let url = format!("{scheme}://ann:hunter2@{}", setup.proxy.address);
        setup.assert_error(start(setup.behind_proxy(&url), &[]), message);
    }
    let proxied = || setup.behind_proxy(&setup.proxy_url());
    let webhook = ["--system=hardened"];
    setup.assert_error(start(proxied(), &webhook), "no direct route");
    setup.assert_error(start(setup.at(setup.server), &webhook), "does not reach kab's webhook");

    setup.gateway.rejects.store(true, SeqCst);
    setup.assert_error(start(setup.behind_gateway(), &[]), "rejects service account tokens");

    let mut kab =
        start(proxied(), &["--set=steps.direct.load={rate: 5/s, duration: 5m, via: apiserver}"]);
    kab.await_line(r#"step "direct""#);
    setup.proxy.rejects.store(true, SeqCst);
    setup.assert_error(kab, "kab lost its connection");
}
