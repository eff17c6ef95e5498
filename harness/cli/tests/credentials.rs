//! Plants a credential in each place where users have one, and searches everything that kab prints and writes.

use std::fs;
use std::net::TcpListener;
use std::process::Command;

use serde_json::json;

use crate::common::{Sandbox, files_below};

const PLANTED: &str = "hunter2";

/// Runs `kab`, and asserts that its output and its folder contain none of `credentials`. Returns the output.
#[track_caller]
fn assert_reveals_none(sandbox: &Sandbox, kab: &mut Command, credentials: &[&str]) -> String {
    let _ = fs::remove_dir_all(sandbox.out());
    let output = kab.output().unwrap();
    let printed = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    let files = if sandbox.out().exists() { files_below(&sandbox.out()) } else { Vec::new() };
    let written = files.iter().map(|file| {
        (file.display().to_string(), String::from_utf8_lossy(&fs::read(file).unwrap()).into_owned())
    });
    for (place, text) in written.chain([("the output".to_owned(), printed.clone())]) {
        let found = text.lines().find(|line| credentials.iter().any(|one| line.contains(one)));
        assert_eq!(found, None, "in {place}");
    }
    printed
}

#[test]
fn a_failing_plugin_or_a_broken_kubeconfig_reveals_nothing() {
    let (sandbox, server) = (Sandbox::new(), TcpListener::bind("127.0.0.1:0").unwrap());
    let exec = json!({
        "apiVersion": "client.authentication.k8s.io/v1beta1", "command": "sh",
        "args": ["-c", "echo $KEY; echo $KEY >&2; exit 7", PLANTED],
        "env": [{ "name": "KEY", "value": PLANTED }],
    });
    let url = format!("https://{}", server.local_addr().unwrap());
    let with_plugin = json!({
        "contexts": [{ "name": "a", "context": { "cluster": "a", "user": "a" } }],
        "clusters": [{ "name": "a", "cluster": { "server": url, "insecure-skip-tls-verify": true } }],
        "users": [{ "name": "a", "user": { "exec": exec } }],
    });
    let broken = format!("users:\n- user: {{ token: {PLANTED} ]\n");
    let file = sandbox.path().join("kubeconfig");
    for (kubeconfig, message) in [
        (with_plugin.to_string(), "`sh` failed with exit status: 7"),
        (broken, "invalid YAML in line 2"),
    ] {
        fs::write(&file, kubeconfig).unwrap();
        for command in [
            &["inspect"][..],
            &["run", "quickstart", "--provider=existing", "--allow-disruptive=a"],
        ] {
            let mut kab = sandbox.kab(command);
            kab.args(["-vv", "--context=a", "--out"]).arg(sandbox.out()).env("KUBECONFIG", &file);
            let printed = assert_reveals_none(&sandbox, &mut kab, &[PLANTED]);
            assert!(printed.contains(message), "{printed}");
        }
    }
}

#[test]
fn a_mirror_is_named_without_its_password() {
    let sandbox = Sandbox::new();
    let closed = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    let mirror = format!("http://ann:{PLANTED}@{closed}");
    let mut kab = sandbox.kab(&["run", "quickstart", "-vv", "--out"]);
    kab.arg(sandbox.out()).env("KAB_CACHE", sandbox.path().join("cache"));
    kab.env("PATH", "/nonexistent").env_remove("KUBEBUILDER_ASSETS").env("NO_PROXY", "*");
    kab.env("KAB_MIRROR_ETCD", &mirror).env("KAB_MIRROR_KUBERNETES", &mirror);
    let printed = assert_reveals_none(&sandbox, &mut kab, &[PLANTED]);
    assert!(printed.contains(&format!("cannot download http://[redacted]@{closed}")), "{printed}");
    assert!(sandbox.read("record.json").contains("[redacted]@"));
}

#[test]
fn a_plan_and_a_mistake_beside_a_credential_do_not_show_it() {
    let sandbox = Sandbox::new();
    for (more, message) in [("", "DB_PASSWORD"), (", atMost: soon", "soon")] {
        let set = format!("operator={{env: {{DB_PASSWORD: {PLANTED}}}{more}}}");
        let mut kab = sandbox.kab(&["run", "operator-idle", "--dry-run", "--set", &set]);
        let printed = assert_reveals_none(&sandbox, &mut kab, &[PLANTED]);
        assert!(printed.contains(message), "{printed}");
    }
}

mod with_servers {
    use kab_evidence::record::Verdict;

    use super::*;

    const SCENARIO: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/credentials.yaml");

    #[test]
    fn an_operator_and_later_steps_get_credentials_that_the_run_does_not_store() {
        let sandbox = Sandbox::new();
        let mut kab =
            sandbox.kab(&["run", SCENARIO, "--set=operator.env.API_KEY=hunter2-set", "--out"]);
        kab.arg(sandbox.out()).env("CLOUD_TOKEN", "hunter2-inherited");
        // The last two are `hunter2` in base64, and the start of each token of a service account.
        let printed = assert_reveals_none(&sandbox, &mut kab, &[PLANTED, "aHVudGVyMg", "eyJhbGci"]);
        let verdicts = sandbox.record().verdicts;
        assert_eq!(verdicts[0].verdict, Verdict::Confirmed, "{verdicts:#?}\n{printed}");
        let log = sandbox.read("cells/bare/logs/operator.log");
        // The lengths show that it got the values themselves.
        assert!(log.contains("[redacted] [redacted] [redacted] 12 11 17"), "{log}");
    }
}
