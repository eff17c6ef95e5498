//! Tests the alerts of the recommended design with a real Prometheus, which scrapes the API server of a run. A minute
//! of the rules lasts a second here.

use std::collections::BTreeMap;
use std::fs;
use std::net::TcpListener;
use std::process::{Child, Command, Stdio};

use base64::prelude::{BASE64_STANDARD, Engine};
use kab_lab::assets::RELEASES;
use kab_test_needs::needs;
use rustix::process::Signal;
use serde_json::{Value, json};

use crate::common::{KabProcess, Sandbox, assert_exit, files_below};

const TESTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/alerts");
const RULES: &str = include_str!("../../../../scenarios/design-monitoring/alerts.yaml");

/// The values that users set, as they are in the rules.
const QUOTA: &str = "2 * 1024 ^ 3";
const MEMORY: &str = "4e9";

struct Prometheus {
    process: Child,
    url: String,
}

impl Prometheus {
    /// Scrapes the API server of `kab`, with other values for the settings of the rules.
    fn start(sandbox: &Sandbox, kab: &mut KabProcess, quota: &str, memory: &str) -> Self {
        kab.await_line("control plane ready");
        let files = files_below(&sandbox.path().join("state/labs"));
        let kubeconfig = files.iter().find(|file| file.ends_with("kubeconfig")).unwrap();
        let config: Value = serde_json::from_slice(&fs::read(kubeconfig).unwrap()).unwrap();
        let (cluster, user) = (&config["clusters"][0]["cluster"], &config["users"][0]["user"]);
        let folder = sandbox.path().join("prometheus");
        fs::create_dir(&folder).unwrap();
        let write = |name: &str, content: &[u8]| fs::write(folder.join(name), content).unwrap();
        for (name, data) in [
            ("ca", &cluster["certificate-authority-data"]),
            ("cert", &user["client-certificate-data"]),
            ("key", &user["client-key-data"]),
        ] {
            write(name, &BASE64_STANDARD.decode(data.as_str().unwrap()).unwrap());
        }
        write(
            "rules.yaml",
            shortened(&RULES.replace(QUOTA, quota).replace(MEMORY, memory)).as_bytes(),
        );
        let scrape = json!({
            "job_name": "apiserver",
            "scheme": "https",
            "tls_config": { "ca_file": "ca", "cert_file": "cert", "key_file": "key" },
            "static_configs": [{ "targets": [cluster["server"].as_str().unwrap().trim_start_matches("https://")] }],
        });
        let global = json!({ "scrape_interval": "1s", "evaluation_interval": "1s" });
        let config =
            json!({ "global": global, "rule_files": ["rules.yaml"], "scrape_configs": [scrape] });
        write("prometheus.yml", config.to_string().as_bytes());
        let address = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
        let mut command = Command::new("prometheus");
        command.args([
            "--config.file=prometheus.yml",
            "--storage.tsdb.path=data",
            "--log.level=error",
        ]);
        command
            .arg(format!("--web.listen-address={address}"))
            .current_dir(folder)
            .stdin(Stdio::null());
        Self { process: command.spawn().unwrap(), url: format!("http://{address}") }
    }

    /// Returns each result by its labels `alertname` and `name`.
    fn query(&self, expression: &str) -> BTreeMap<String, f64> {
        let args = ["query", "instant", "--format=json", &self.url, expression];
        let output = Command::new("promtool").args(args).output().unwrap();
        assert_exit(&output, 0);
        let samples: Vec<Value> = serde_json::from_slice(&output.stdout).unwrap();
        let entry = |sample: &Value| {
            let labels =
                ["alertname", "name"].iter().filter_map(|label| sample["metric"][label].as_str());
            (
                labels.collect::<Vec<_>>().join(" "),
                sample["value"][1].as_str().unwrap().parse().unwrap(),
            )
        };
        samples.iter().map(entry).collect()
    }

    /// Returns the Unix time at which `condition` first had a result.
    fn first(&self, condition: &str) -> f64 {
        let times = self.query(&format!("min(min_over_time(timestamp({condition})[1h:1s]))"));
        *times.get("").unwrap_or_else(|| panic!("never true: {condition}"))
    }

    /// Returns the Unix time at which each alert first fired.
    fn fired(&self) -> BTreeMap<String, f64> {
        self.query(r#"min by (alertname, name) (min_over_time(timestamp(ALERTS{alertstate="firing"})[1h:1s]))"#)
    }

    /// Asserts that `alert` fired, but not before `cause` was true. Prints `level` at that time, and returns the time.
    fn assert_fired(&self, alert: &str, cause: &str, level: &str) -> f64 {
        let fired = self.fired();
        let at = *fired.get(alert).unwrap_or_else(|| panic!("{alert} is not among {fired:?}"));
        assert!(self.first(cause) <= at, "{alert} fired before {cause}");
        let value = self.query(&format!("max(last_over_time(({level})[1s:1s] @ {}))", at.ceil()));
        eprintln!("{alert} fired at {level} = {:?}", value.get(""));
        at
    }
}

impl Drop for Prometheus {
    fn drop(&mut self) {
        let _ = self.process.kill().and_then(|()| self.process.wait());
    }
}

/// Turns the minutes of `rules` into seconds.
fn shortened(rules: &str) -> String {
    let words = rules.split_inclusive([' ', '\n', '[', ']', ')']).map(|word| {
        let rest = word.trim_start_matches(|c: char| c.is_ascii_digit());
        match rest.len() < word.len() && ["m ", "m\n", "m]", "m)"].contains(&rest) {
            true => word.replace('m', "s"),
            false => word.to_owned(),
        }
    });
    words.collect::<String>().replace(" * 60)", ")")
}

#[needs(prometheus)]
#[test]
fn with_their_real_windows() {
    let file = format!("{TESTS}/real-windows.yaml");
    assert_exit(&Command::new("promtool").args(["test", "rules", &file]).output().unwrap(), 0);
}

#[needs(prometheus)]
#[test]
fn none_fires_under_the_proven_load() {
    let sandbox = Sandbox::new();
    let sets = ["write", "cancel", "read"].map(|step| format!("steps.{step}.load.duration=90s"));
    let early = ["late", "earlyCompacted"].map(|step| format!("steps.{step}.after=1s"));
    let mut sets: Vec<_> = sets.iter().chain(&early).map(String::as_str).collect();
    sets.push("cluster.apiserver.flags={etcd-count-metric-poll-period: 1s, etcd-compaction-interval: 10s}");
    let mut kab = sandbox.run_with_default_gc(&["design-size"], &sets);
    let prometheus = Prometheus::start(&sandbox, &mut kab, QUOTA, MEMORY);
    sandbox.completed_record(&kab.wait());
    prometheus.first("group_resource:custom_resource_relist:bytes > 1e9");
    prometheus.first(
        r#"rate(apiserver_request_total{resource="orders", verb="PUT", code="200"}[10s]) > 50"#,
    );
    assert_eq!(prometheus.fired(), BTreeMap::new());
}

fn each_trouble_fires_its_alert(kubernetes: &str) {
    let sandbox = Sandbox::new();
    let (minor, _) = kubernetes.trim_start_matches('v').rsplit_once('.').unwrap();
    let mut kab = sandbox.run_with_default_gc(
        &[&format!("{TESTS}/troubles.yaml")],
        &[&format!("cluster.kubernetes={minor}")],
    );
    let prometheus = Prometheus::start(&sandbox, &mut kab, "64 * 1024 ^ 2", MEMORY);
    sandbox.completed_record(&kab.wait());

    let conflicts = r#"apiserver_request_total{resource="orders", code="409"}"#;
    prometheus.assert_fired("UpdatesConflict", conflicts, &format!("rate({conflicts}[5s])"));
    for (name, calls) in [
        ("ignored.example.com", "apiserver_admission_webhook_fail_open_count"),
        ("required.example.com", "apiserver_admission_webhook_rejection_count"),
        ("carts.shop.example.com", "apiserver_crd_conversion_webhook_duration_seconds_count"),
    ] {
        prometheus.assert_fired(&format!("WebhookFailing {name}"), calls, calls);
    }
    let watches = r#"apiserver_longrunning_requests{resource="orders"} > 10"#;
    prometheus.assert_fired(
        "TooManyWatchers",
        watches,
        "group_resource:custom_resource_relist:bytes",
    );
    let objects = r#"apiserver_resource_objects{resource="orders"}"#;
    prometheus.assert_fired("MassDeletion", &format!("delta({objects}[5s]) < 0"), objects);
    let rejected =
        r#"apiserver_flowcontrol_rejected_requests_total{priority_level="shop-lists.tenant"}"#;
    prometheus.assert_fired("PriorityLevelRejects", rejected, rejected);
    let creates = r#"apiserver_request_total{resource="configmaps", verb="POST"} > 10"#;
    let full = prometheus
        .first(r#"apiserver_request_total{resource="configmaps", verb="POST", code="500"}"#);
    for alert in ["EtcdHalfFull", "EtcdFillingFast"] {
        assert!(
            prometheus.assert_fired(alert, creates, "apiserver_storage_size_bytes") < full,
            "{alert}"
        );
    }
    assert_eq!(prometheus.fired().len(), 9, "{:?}", prometheus.fired());
    // The two rules that only `growth.yaml` fires, and the exception for a priority level.
    for metric in ["process_resident_memory_bytes", "apiserver_flowcontrol_nominal_limit_seats"] {
        prometheus.first(metric);
    }
}

#[needs(prometheus, versions)]
#[test]
fn each_trouble_fires_its_alert_on_the_newest_version() {
    each_trouble_fires_its_alert(RELEASES.last().unwrap().kubernetes);
}

#[needs(prometheus, versions)]
#[test]
fn each_trouble_fires_its_alert_on_the_oldest_version() {
    each_trouble_fires_its_alert(RELEASES[0].kubernetes);
}

#[needs(prometheus)]
#[test]
fn a_growing_kind_fires_two_alerts_before_the_first_kill() {
    let sandbox = Sandbox::new();
    let mut kab = sandbox.run_with_default_gc(&[&format!("{TESTS}/growth.yaml")], &[]);
    let prometheus = Prometheus::start(&sandbox, &mut kab, QUOTA, "1e9");
    kab.await_line("killed kube-apiserver");
    // Prometheus has stored only what happened up to the kill.
    let size = "group_resource:custom_resource_size:bytes";
    prometheus.assert_fired("CustomResourceGrowing", &format!("{size} > 0"), size);
    prometheus.assert_fired(
        "ApiServerMemoryHigh",
        &format!("{size} > 0"),
        "process_resident_memory_bytes",
    );
    kab.signal(Signal::INT);
    kab.wait();
}

#[needs(prometheus, root)]
#[test]
fn a_throttled_disk_fires_its_alert() {
    let sandbox = Sandbox::new();
    let mut kab = sandbox.run_with_default_gc(&[&format!("{TESTS}/slow-storage.yaml")], &[]);
    let prometheus = Prometheus::start(&sandbox, &mut kab, QUOTA, MEMORY);
    sandbox.completed_record(&kab.wait());
    let patches = r#"apiserver_request_total{resource="configmaps", verb="PATCH"}"#;
    prometheus.assert_fired("EtcdSlow", patches, patches);
}
