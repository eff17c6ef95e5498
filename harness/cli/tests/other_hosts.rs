//! Tests that a local API server calls no other machine by accident. Other hosts appear only in dry runs.

use serde_json::{Value, json};

use crate::common::{Sandbox, assert_exit};

fn crd(conversion_url: &str) -> Value {
    let spec = json!({ "type": "object", "properties": { "externalName": { "type": "string" } } });
    let version = |name| {
        let schema =
            json!({ "openAPIV3Schema": { "type": "object", "properties": { "spec": spec } } });
        json!({ "name": name, "served": true, "storage": name == "v1", "schema": schema })
    };
    json!({
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
        "metadata": { "name": "kites.test.example.com" },
        "spec": {
            "group": "test.example.com", "scope": "Namespaced", "names": { "plural": "kites", "kind": "Kite" },
            "versions": [version("v1"), version("v2")],
            "conversion": { "strategy": "Webhook", "webhook": {
                "conversionReviewVersions": ["v1"], "clientConfig": { "url": conversion_url },
            } },
        },
    })
}

/// Returns the path of the scenario that `kab init` writes for [`crd`].
fn init(sandbox: &Sandbox, conversion_url: &str) -> String {
    let [file, scenario] =
        ["crd.json", "kites.yaml"].map(|name| sandbox.path().join(name).display().to_string());
    std::fs::write(&file, crd(conversion_url).to_string()).unwrap();
    assert_exit(&sandbox.output(&["init", &file, "--out", &scenario]), 0);
    scenario
}

fn webhook(client: &Value) -> Value {
    json!({
        "apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingWebhookConfiguration",
        "metadata": { "name": "hook" },
        "webhooks": [{
            "name": "hook.example.com", "admissionReviewVersions": ["v1"], "sideEffects": "None", "clientConfig": client,
            "rules": [{ "apiGroups": [""], "apiVersions": ["v1"], "resources": ["secrets"], "operations": ["CREATE"] }],
        }],
    })
}

fn service(spec: &Value) -> Value {
    json!({ "apiVersion": "v1", "kind": "Service", "metadata": { "name": "hook", "namespace": "default" }, "spec": spec })
}

#[test]
fn the_dry_run_names_each_other_host_and_inherited_setting() {
    let sandbox = Sandbox::new();
    let scenario = init(&sandbox, "https://convert.invalid/kites");
    let suite = sandbox.path().join("all.yaml");
    let members = json!({
        "apiVersion": "kab.dev/v1alpha1", "kind": "Suite", "metadata": { "name": "all", "summary": "All" },
        "spec": { "parts": [{ "title": "All", "run": [{ "scenario": scenario }] }] },
    });
    std::fs::write(&suite, members.to_string()).unwrap();
    for target in [scenario, format!("suite:{}", suite.display())] {
        let warnings = |host: &str, skips: bool, gc: &str| {
            let manifests = [
                webhook(&json!({ "url": format!("https://{host}:8443/check") })),
                service(&json!({ "type": "ExternalName", "externalName": host })),
            ];
            let step = format!(
                "steps.settle={}",
                json!({ "name": "settle", "apply": { "manifests": manifests } })
            );
            let mut kab = sandbox.kab(&["run", &target, "--dry-run", "--set", &step]);
            if !skips {
                kab.args(["--set", "entity.skipConversionUrl=false"]);
            }
            kab.env("GOGC", gc).env_remove("GOMEMLIMIT").env_remove("GOMAXPROCS");
            assert_exit(&kab.output().unwrap(), 0)
        };
        assert_eq!(warnings("127.0.0.1", true, ""), "");
        let all = warnings("admit.invalid", false, "50");
        for named in [
            "https://convert.invalid/kites",
            "https://admit.invalid:8443/check",
            "ExternalName admit.invalid",
            "GOGC=50",
        ] {
            assert!(all.contains(named), "{named}: {all}");
        }
    }
}

mod with_servers {
    use std::net::TcpListener;

    use super::*;
    use crate::common::KabProcess;

    /// With a range outside loopback, the API server would reject the Service, and so call nothing.
    const SERVICE_IP: &str = "127.77.0.9";

    #[test]
    fn a_service_is_on_loopback_and_neither_the_proxy_nor_a_conversion_url_is_called() {
        let sandbox = Sandbox::new();
        let [hook, avoided] =
            [SERVICE_IP, "127.0.0.1"].map(|host| TcpListener::bind((host, 0)).unwrap());
        let port = hook.local_addr().unwrap().port();
        let address = avoided.local_addr().unwrap();
        let scenario = init(&sandbox, &format!("https://{address}/"));
        let mut registration = webhook(
            &json!({ "service": { "namespace": "default", "name": "hook", "port": port } }),
        );
        registration["webhooks"][0]["timeoutSeconds"] = 2.into();
        let steps = json!([
            { "name": "write", "seed": { "count": 2 } },
            { "name": "other", "request": { "as": "admin", "path": "/apis/test.example.com/v2/kites", "until": { "status": 200, "atMost": "1m" } } },
            { "name": "hook", "apply": { "manifests": [service(&json!({ "clusterIP": SERVICE_IP, "ports": [{ "port": port }] })), registration] } },
            { "name": "call", "request": {
                "as": "admin", "method": "POST", "path": "/api/v1/namespaces/default/secrets?dryRun=All",
                "body": { "metadata": { "name": "a" } }, "until": { "status": 500, "atMost": "1m" },
            } },
            { "name": "linger", "wait": { "until": "elapsed", "atMost": "10m" } },
        ]);
        let claims = "claims=[{ id: a, statement: b, confirmed: call.status == 500, refuted: call.status != 500 }]";
        // Fills the cache, because a download would use the proxy.
        assert_exit(&sandbox.output(&["assets"]), 0);
        let mut kab = sandbox.kab(&[
            "run",
            "-v",
            &scenario,
            "--set",
            &format!("steps={steps}"),
            "--set",
            claims,
        ]);
        kab.arg("--out").arg(sandbox.out()).env("GOGC", "300");
        kab.envs(["HTTPS_PROXY", "http_proxy"].map(|name| (name, format!("http://{address}"))));
        let mut running = KabProcess::start(kab);
        running.await_line("linger");
        let environment =
            std::fs::read(format!("/proc/{}/environ", sandbox.pid_of("kube-apiserver")));
        running.signal(rustix::process::Signal::INT);
        let stderr = running.wait().stderr;

        let environment = String::from_utf8_lossy(&environment.unwrap()).into_owned();
        assert!(environment.contains("GOGC=300") && !environment.contains(&address.to_string()));
        assert_eq!(sandbox.record().conditions.settings["inherited GOGC"], "300");
        let was_called = [hook, avoided].map(|listener| {
            listener.set_nonblocking(true).unwrap();
            listener.accept().is_ok()
        });
        assert_eq!(was_called, [true, false], "{stderr}");
    }
}
