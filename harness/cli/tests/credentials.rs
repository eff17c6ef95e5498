//! Plants a credential in each place where users have one, and searches everything that kab prints and writes.

use std::collections::BTreeSet;
use std::fs;
use std::io::Read;
use std::net::TcpListener;
use std::process::Command;

use flate2::read::GzDecoder;
use serde_json::json;

use crate::common::{Sandbox, files_below};

const PLANTED: &str = "hunter2";

/// Runs `kab`, and asserts that its output and its folder contain none of `credentials`. Returns the output.
#[track_caller]
fn assert_reveals_none(sandbox: &Sandbox, kab: &mut Command, credentials: &[&str]) -> String {
    let _ = fs::remove_dir_all(sandbox.out());
    assert_adds_none(sandbox, kab, credentials)
}

/// The same, but keeps the folder of an earlier command.
#[track_caller]
fn assert_adds_none(sandbox: &Sandbox, kab: &mut Command, credentials: &[&str]) -> String {
    let output = kab.output().unwrap();
    let printed = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    let files = if sandbox.out().exists() { files_below(&sandbox.out()) } else { Vec::new() };
    let written = files.iter().map(|file| {
        let mut bytes = fs::read(file).unwrap();
        if file.extension().is_some_and(|extension| extension == "gz") {
            GzDecoder::new(&std::mem::take(&mut bytes)[..]).read_to_end(&mut bytes).unwrap();
        }
        let name = file.display().to_string();
        let text = format!("{name}\n{}", String::from_utf8_lossy(&bytes));
        (name, text)
    });
    let mut found = Vec::new();
    for (place, text) in written.chain([("the output".to_owned(), printed.clone())]) {
        let places = credentials.iter().flat_map(|one| text.match_indices(one));
        let words = BTreeSet::from_iter(
            places.map(|(at, _)| String::from_iter(text[at..].chars().take(16))),
        );
        found.extend((!words.is_empty()).then(|| format!("{place}: {words:?}")));
    }
    assert!(found.is_empty(), "{}", found.join("\n"));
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
    for (more, message) in [
        (", command: [sh, --token=hunter2-flag]", "DB_PASSWORD"),
        (", atMost: soon", "soon"),
        (", manifests: [{ env: [{ name: API_KEY, value: hunter2-item }] }]", "apiVersion"),
        (", manifests: [{ kind: Secret, data: { a: hunter2-data } ]", "--set"),
    ] {
        let set = format!("operator={{env: {{DB_PASSWORD: {PLANTED}}}{more}}}");
        let mut kab = sandbox.kab(&["run", "operator-idle", "--dry-run", "--set", &set]);
        let printed = assert_reveals_none(&sandbox, &mut kab, &[PLANTED]);
        assert!(printed.contains(message), "{printed}");
    }
}

mod with_servers {
    use kab_evidence::folder::RunFolder;
    use kab_evidence::record::Verdict;
    use kab_test_needs::needs;

    use super::*;
    use crate::with_servers::shared_cluster::SharedCluster;

    const SCENARIO: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/credentials.yaml");

    /// The second is the start of `hunter2` in base64, and the third that of each token of a service account.
    const MARKERS: [&str; 3] = [PLANTED, "aHVudGVyM", "eyJhbGci"];

    #[test]
    fn an_operator_and_later_steps_get_credentials_that_no_output_has() {
        let sandbox = Sandbox::new();
        let (out, suite) = (sandbox.out(), sandbox.path().join("suite.yaml"));
        let run = json!([{ "scenario": SCENARIO, "set": ["cloud=hunter2-suite"] }]);
        let text = json!({
            "apiVersion": "kab.dev/v1alpha1", "kind": "Suite", "metadata": { "name": "suite", "summary": "One run." },
            "spec": { "parts": [{ "title": "All", "run": run }] },
        });
        fs::write(&suite, text.to_string()).unwrap();
        let suite = format!("suite:{}", suite.display());
        let mut kab =
            sandbox.kab(&["run", &suite, "-vv", "--set=operator.env.API_KEY=hunter2-set", "--out"]);
        kab.arg(&out).env("CLOUD_TOKEN", "hunter2-inherited");
        let printed = assert_reveals_none(&sandbox, &mut kab, &MARKERS);
        assert_adds_none(&sandbox, sandbox.kab(&["export"]).arg(&out), &MARKERS);
        assert_adds_none(
            &sandbox,
            sandbox.kab(&["publish"]).arg(&out).arg(out.join("pages")),
            &MARKERS,
        );
        assert!(out.join("pages/credentials/data.json.gz").exists());

        let verdicts =
            RunFolder::open(&out.join("credentials")).unwrap().read_record().unwrap().verdicts;
        let expected = [Verdict::Confirmed, Verdict::Refuted, Verdict::Inconclusive];
        assert_eq!(
            Vec::from_iter(verdicts.iter().map(|one| one.verdict)),
            expected,
            "{verdicts:#?}\n{printed}"
        );
        assert!(verdicts[2].reason.contains("only a fingerprint"), "{verdicts:#?}");
        let report = sandbox.read("credentials/report.md");
        assert!(
            report.lines().any(|row| row.starts_with("| Value") && row.contains('✗')),
            "{report}"
        );
        let log = sandbox.read("credentials/cells/bare/logs/operator.log");
        // The lengths show that it got the values themselves.
        assert!(log.contains("[redacted] [redacted] [redacted] 12 11 17"), "{log}");
        assert!(log.contains(r#"{"ssl":true,"sent":"[redacted]"}"#), "{log}");
        let audit = sandbox.read("credentials/cells/bare/logs/audit.log");
        assert!(audit.contains(r#""immutable":true"#) && audit.contains(r#""ssl":"true""#));
        assert!(audit.lines().all(|line| serde_json::from_str::<serde_json::Value>(line).is_ok()));
    }

    #[needs(variants)]
    #[test]
    fn the_repeat_of_a_suspect_gets_the_credentials_of_the_command_line() {
        let sandbox = Sandbox::new();
        let scenario = "{ apiVersion: kab.dev/v1alpha1, kind: Scenario, metadata: { name: login, summary: a }, spec: { \
            question: b, systems: [naive], steps: [{ name: ask, request: { via: apiserver, path: /version } }], \
            claims: [{ id: c, statement: d, confirmed: ask.attempts > 1, refuted: ask.attempts == 1, expect: { naive: confirmed } }] } }";
        let suite = "{ apiVersion: kab.dev/v1alpha1, kind: Suite, metadata: { name: one, summary: a }, \
            spec: { parts: [{ title: All, run: [{ scenario: ./login.yaml }] }] } }";
        fs::write(sandbox.path().join("login.yaml"), scenario).unwrap();
        fs::write(sandbox.path().join("one.yaml"), suite).unwrap();
        let token = "--set=steps.ask.request.headers={x-api-key: hunter2-header}";
        let mut kab = sandbox.kab(&["run", "suite:./one.yaml", token, "--reference=kept", "--out"]);
        let cluster = SharedCluster::take();
        cluster.select(kab.arg(sandbox.out()).current_dir(sandbox.path()));
        let printed = assert_reveals_none(&sandbox, &mut kab, &MARKERS);
        let repeat = RunFolder::open(&sandbox.out().join("_repeats/login"))
            .expect(&printed)
            .read_record()
            .unwrap();
        assert_eq!(repeat.verdicts[0].verdict, Verdict::Refuted, "{printed}");
    }

    #[needs(variants)]
    #[test]
    fn a_resumed_run_gets_its_credentials_from_the_original_file() {
        let sandbox = Sandbox::new();
        // Without its servers, the first part ends before its first step.
        let mut kab = sandbox.kab(&["run", SCENARIO, "--assets=/dev/null", "--out"]);
        assert_reveals_none(&sandbox, kab.arg(sandbox.out()), &MARKERS);
        let stored = sandbox.out().join("scenario.yaml");
        let mut repeat = sandbox.kab(&["run"]);
        let printed = assert_adds_none(&sandbox, repeat.arg(stored), &MARKERS);
        assert!(printed.contains("start a new run from your own files"), "{printed}");
        let printed =
            assert_adds_none(&sandbox, sandbox.kab(&["resume"]).arg(sandbox.out()), &MARKERS);
        assert_eq!(sandbox.record().verdicts[0].verdict, Verdict::Confirmed, "{printed}");
    }
}
