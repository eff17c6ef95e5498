//! Tests `--provider existing`: required permissions and cleanup. A local control plane, with or without a controller
//! manager, plays the user's cluster.

use std::path::{Path, PathBuf};
use std::time::Duration;

use kab_evidence::record::Verdict;
use kab_lab::assets::Finder;
use kab_lab::local::{Client, ComponentSpec, Local, LocalSpec};
use kab_lab::process::Supervisor;
use kab_lab::progress::Silent;
use kab_test_needs::needs;
use serde_json::{Value, json};

use super::shared_cluster::SharedCluster;
use crate::common::{KabOutput, KabProcess, SHORT_QUICKSTART, Sandbox, assert_exit};

const TIMEOUT: Duration = Duration::from_secs(60);

pub(crate) struct Cluster {
    pub runtime: tokio::runtime::Runtime,
    pub local: Local,
    _supervisor: Supervisor,
}

impl Cluster {
    pub fn start(sandbox: &Sandbox, controller_manager: Option<ComponentSpec>) -> Self {
        Self::with(sandbox, &LocalSpec { controller_manager, ..LocalSpec::unmeasured() })
    }

    pub fn with(sandbox: &Sandbox, spec: &LocalSpec) -> Self {
        Self::in_folder(&sandbox.path().join("theirs"), spec)
    }

    pub fn in_folder(dir: &Path, spec: &LocalSpec) -> Self {
        let assets = Finder::from_env(vec![]).unwrap();
        let assets = assets.find(spec.controller_manager.is_some(), &Silent).unwrap();
        let (runtime, supervisor) =
            (tokio::runtime::Runtime::new().unwrap(), Supervisor::new().unwrap());
        let starting = Local::start(spec, &assets, dir, &supervisor, &Silent);
        let local = runtime.block_on(starting).unwrap();
        Self { runtime, local, _supervisor: supervisor }
    }

    fn status(&self, path: &str) -> u16 {
        let client = Client::new(self.local.server(), self.local.admin()).unwrap();
        self.runtime.block_on(client.get(path)).unwrap().0.as_u16()
    }

    pub fn get(&self, path: &str) -> Value {
        let client = Client::new(self.local.server(), self.local.admin()).unwrap();
        self.runtime.block_on(client.json(path)).unwrap()
    }

    /// Saves the seconds for which each run waits for a controller manager to create this account.
    pub fn create_default_account(&self) {
        let account = json!({ "metadata": { "name": "default" } });
        while self.status("/api/v1/namespaces/default") != 200 {}
        self.create("/api/v1/namespaces/default/serviceaccounts", &account);
    }

    pub fn create(&self, path: &str, object: &Value) -> Value {
        let client = Client::new(self.local.server(), self.local.admin()).unwrap();
        let mut response = Vec::new();
        let request = client.post(path, object, TIMEOUT, |piece| response.extend_from_slice(piece));
        self.runtime.block_on(request).unwrap();
        serde_json::from_slice(&response).unwrap()
    }

    /// Binds `account` to a ClusterRole with `rules`, and waits until the binding takes effect.
    pub fn grant(&self, account: &str, name: &str, rules: &[Value]) {
        let (group, version) = ("rbac.authorization.k8s.io", "/apis/rbac.authorization.k8s.io/v1");
        let role = json!({ "metadata": { "name": name }, "rules": rules });
        self.create(&format!("{version}/clusterroles"), &role);
        let binding = json!({
            "metadata": { "name": name },
            "roleRef": { "apiGroup": group, "kind": "ClusterRole", "name": name },
            "subjects": [{ "apiGroup": group, "kind": "User", "name": account }],
        });
        self.create(&format!("{version}/clusterrolebindings"), &binding);
        let rule = &rules[0];
        let mut resource = rule["resources"][0].as_str().unwrap().split('/');
        let review = json!({ "spec": { "user": account, "resourceAttributes": {
            "group": rule["apiGroups"][0], "resource": resource.next(), "subresource": resource.next(),
            "verb": rule["verbs"][0],
        } } });
        let path = "/apis/authorization.k8s.io/v1/subjectaccessreviews";
        while self.create(path, &review)["status"]["allowed"] != true {}
    }

    /// Writes a kubeconfig that impersonates `account`, in a folder whose name is not valid UTF-8.
    fn kubeconfig_of(&self, sandbox: &Sandbox, account: &str) -> PathBuf {
        use std::os::unix::ffi::OsStrExt;
        let text = std::fs::read(self.local.kubeconfig()).unwrap();
        let mut config: Value = serde_json::from_slice(&text).unwrap();
        config["users"][0]["user"]["as"] = json!(account);
        let folder = sandbox.path().join(std::ffi::OsStr::from_bytes(b"caf\xe9"));
        std::fs::create_dir_all(&folder).unwrap();
        std::fs::write(folder.join("config"), config.to_string()).unwrap();
        folder.join("config")
    }
}

/// Extra steps for the quickstart, which need additional permissions.
const EXTRA_STEPS: &str = "
    - name: notes
      apply: { manifests: [{ apiVersion: v1, kind: ConfigMap, metadata: { name: note-0 } }] }
    - name: crowd
      copy: { of: '/api/v1/namespaces/{namespace}/configmaps/note-0', count: 20 }

  claims:";

fn run(sandbox: &Sandbox, kubeconfig: &Path, extra_args: &[&str]) -> KabOutput {
    let (out, scenario) = (sandbox.out(), sandbox.path().join("quickstart.yaml"));
    let text = include_str!("../../../../scenarios/quickstart.yaml");
    std::fs::write(&scenario, text.replace("\n  claims:", EXTRA_STEPS)).unwrap();
    let scenario = ["run", scenario.to_str().unwrap(), "--seed", "1"];
    let args = ["--provider", "existing", "--context", "kab", "--allow-disruptive", "kab"];
    let short: Vec<_> = SHORT_QUICKSTART.iter().flat_map(|set| ["--set", set]).collect();
    let rest = ["--out", out.to_str().unwrap()];
    let mut command = sandbox.kab(&[&scenario[..], &args, &short, &rest, extra_args].concat());
    command.env("KUBECONFIG", kubeconfig);
    KabProcess::start(command).wait()
}

const NAMESPACE: &str = "/api/v1/namespaces/kab01";
const CRD: &str = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/todos.k8sasbackend.com";

#[test]
fn a_cluster_without_a_controller_manager_is_left_as_it_was() {
    let sandbox = Sandbox::new();
    let cluster = Cluster::start(&sandbox, None);
    // An unavailable aggregated API must not prevent the cleanup.
    let down = json!({ "metadata": { "name": "v1.down.example.com" }, "spec": {
        "group": "down.example.com", "version": "v1", "groupPriorityMinimum": 1, "versionPriority": 1,
        "insecureSkipTLSVerify": true, "service": { "name": "none", "namespace": "default" },
    } });
    cluster.create("/apis/apiregistration.k8s.io/v1/apiservices", &down);
    // kab labels what a scenario applies, also outside its own namespace.
    let (config_maps, label) =
        ("/api/v1/namespaces/default/configmaps", kab_backend::deploy::LAB_LABEL);
    cluster.create(
        config_maps,
        &json!({ "metadata": { "name": "applied", "labels": { label: "true" } } }),
    );
    cluster.create(config_maps, &json!({ "metadata": { "name": "mine" } }));
    let ended = run(&sandbox, cluster.local.kubeconfig(), &["--system", "hardened"]);
    let left = ["applied", "mine"].map(|name| cluster.status(&format!("{config_maps}/{name}")));
    assert_eq!(left, [404, 200], "{}", ended.stderr);
    assert!(ended.stderr.contains("no running kube-controller-manager"), "{}", ended.stderr);
    let record = sandbox.completed_record(&ended);
    assert!(record.conditions.fidelity.contains("no running kube-controller-manager"));
    let reached = record.verdicts.iter().filter(|v| v.verdict != Verdict::Inconclusive).count();
    assert!(reached > 0, "{:?}", record.verdicts);
    assert_eq!(cluster.status(NAMESPACE), 404);
    assert_eq!(sandbox.lab_files(), Vec::<PathBuf>::new());
}

const COPIES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/copies.yaml");

#[needs(variants)]
#[test]
fn copies_are_made_with_access_to_etcd() {
    let sandbox = Sandbox::new();
    let ended = sandbox.run(&[COPIES], &[]).wait();
    assert_eq!(sandbox.record().verdicts[0].verdict, Verdict::Confirmed, "{}", ended.stderr);
}

#[needs(variants)]
#[test]
fn copies_are_made_without_access_to_etcd_too() {
    let sandbox = Sandbox::new();
    let cluster = SharedCluster::take();
    let ended = cluster.run(&sandbox, &[COPIES], &[]);
    assert_eq!(sandbox.record().verdicts[0].verdict, Verdict::Confirmed, "{}", ended.stderr);
    let copy = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/things.g30.example.com";
    assert_eq!(cluster.status(copy), 404);
}

#[needs(variants)]
#[test]
fn an_installed_crd_needs_consent_and_stays_unchanged() {
    let sandbox = Sandbox::new();
    let cluster = SharedCluster::take();
    cluster.grant(
        "account",
        "all",
        &[json!({ "apiGroups": ["*"], "resources": ["*"], "verbs": ["*"] })],
    );
    let kubeconfig = cluster.kubeconfig_of(&sandbox, "account");
    let assert_run = |args: &[&str], code, message: &str| {
        let scenario = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/installed-crd.yaml");
        let mut command =
            sandbox.kab(&["run", scenario, "--provider", "existing", "--context", "kab"]);
        command.args(args).arg("--out").arg(sandbox.out()).env("KUBECONFIG", &kubeconfig);
        let stderr = assert_exit(&command.output().unwrap(), code);
        assert!(stderr.contains(message), "{stderr}");
        assert_eq!(cluster.status(NAMESPACE), 404);
        std::fs::remove_dir_all(sandbox.out()).unwrap();
    };
    let consent = "--use-installed-crd=notes.a.test";
    assert_run(&[consent], 4, "does not have it");

    let scenario =
        kab_scenario::parse_yaml("", include_str!("../installed-crd.yaml").into()).unwrap();
    let crds = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
    cluster.create(crds, &scenario["spec"]["entity"]["manifest"]);
    let crd = || cluster.get(&format!("{crds}/notes.a.test"));
    let notes = "/apis/a.test/v1/notes";
    let is_established =
        |condition: &Value| condition["type"] == "Established" && condition["status"] == "True";
    while !crd()["status"]["conditions"]
        .as_array()
        .is_some_and(|all| all.iter().any(is_established))
    {}
    while cluster.status(notes) != 200 {}
    let note = json!({ "apiVersion": "a.test/v1", "kind": "Note", "metadata": { "name": "mine" } });
    let note = cluster.create("/apis/a.test/v1/namespaces/default/notes", &note);
    let before = crd();

    assert_run(&[], 4, "add `--use-installed-crd notes.a.test`");
    assert_run(&[consent, "--set=entity.manifest.spec.versions.0.name=v2"], 4, "other versions");
    assert_run(&[consent], 0, "may not read /metrics");
    assert_eq!(crd(), before);
    assert_eq!(cluster.get(notes)["items"], json!([note]));
}

/// Asserts that kab lists all missing permissions before it creates anything, and that granting them is enough.
fn assert_listed_permissions_suffice(
    controller_manager: Option<ComponentSpec>,
    extra_args: &[&str],
) {
    let sandbox = Sandbox::new();
    let cluster = Cluster::start(&sandbox, controller_manager);
    let kubeconfig = cluster.kubeconfig_of(&sandbox, "account");
    let missing_rules = || {
        let ended = run(&sandbox, &kubeconfig, extra_args);
        assert_eq!(ended.code, Some(4), "{}", ended.stderr);
        assert_eq!([NAMESPACE, CRD].map(|path| cluster.status(path)), [404; 2]);
        std::fs::remove_dir_all(sandbox.out()).unwrap();
        let rules: Vec<_> = ended.stderr.lines().filter(|line| line.starts_with("  - ")).collect();
        let rules = kab_scenario::parse_yaml("rules", rules.join("\n")).unwrap();
        rules.as_array().unwrap().clone()
    };
    let mut rules = missing_rules();
    assert_eq!(rules.last().unwrap()["nonResourceURLs"][0], "/metrics");
    let last = rules.remove(rules.len() - 2);
    cluster.grant("account", "most", &rules);
    // The granted rules may already cover some verbs of the last one.
    let still = missing_rules();
    assert_eq!(still.len(), 1, "{still:?}");
    assert_eq!(still[0]["resources"], last["resources"]);
    let verbs = |rule: &Value| rule["verbs"].as_array().unwrap().clone();
    assert!(verbs(&still[0]).iter().all(|verb| verbs(&last).contains(verb)), "{still:?}");
    cluster.grant("account", "last", &[last]);

    let ended = run(&sandbox, &kubeconfig, extra_args);
    sandbox.completed_record(&ended);
    assert!(!ended.stderr.contains("may not read /metrics"), "{}", ended.stderr);
    assert!(!ended.stderr.contains("could not remove"), "{}", ended.stderr);
    assert_eq!([NAMESPACE, CRD].map(|path| cluster.status(path)), [404; 2]);
    assert_eq!(sandbox.lab_files(), Vec::<PathBuf>::new());
}

#[needs(nightly)]
#[test]
fn an_account_needs_the_permissions_that_kab_names() {
    // The same control plane as `kab up` starts. Direct loads use service accounts with a separate role.
    let extra_args =
        ["--system", "naive,hardenedPolicy", "--set", "steps.write.load.via=apiserver"];
    assert_listed_permissions_suffice(Some(ComponentSpec::default()), &extra_args);
}

#[needs(variants)]
#[test]
fn without_a_controller_manager_an_account_needs_more_and_kab_names_it() {
    assert_listed_permissions_suffice(None, &["--system", "hardened"]);
}

#[needs(variants)]
#[test]
fn an_unreachable_cluster_can_be_forgotten_and_does_not_block_cleanup() {
    let sandbox = Sandbox::new();
    let cluster = Cluster::start(&sandbox, None);
    let out = sandbox.out();
    let args = ["run", "quickstart", "--provider", "existing", "--context", "kab", "--out"];
    let mut command = sandbox.kab(&[&args[..], &[out.to_str().unwrap()]].concat());
    command.env("KUBECONFIG", cluster.local.kubeconfig());
    let mut kab = KabProcess::start(command);
    kab.await_line(r#"step "fill""#);
    kab.signal(rustix::process::Signal::KILL);
    kab.wait();
    drop(cluster);
    let labs = kab_lab::state::Labs::at(&sandbox.path().join("state"));
    let lab = labs.list().unwrap().remove(0).name;
    // An unrelated leftover must be removed despite the unreachable cluster.
    let other = sandbox.path().join("state/labs/other");
    std::fs::create_dir(&other).unwrap();

    let clean = sandbox.output(&["clean"]);
    let message = assert_exit(&clean, 4);
    assert!(message.contains("does not respond") && message.contains("refused"), "{message}");
    let hint = format!("kab clean --forget {lab}");
    assert!(message.contains(&hint) && !other.exists(), "{message}");
    let forget = sandbox.output(&["clean", "--forget", &lab]);
    assert_exit(&forget, 0);
    assert_eq!(sandbox.lab_files(), Vec::<PathBuf>::new());
    assert_eq!(sandbox.output(&["clean", "--forget", &lab]).status.code(), Some(2));
}

#[test]
fn copies_with_the_same_numbers_get_the_same_advice_as_on_local() {
    let sandbox = Sandbox::new();
    let cluster = Cluster::start(&sandbox, None);
    cluster.create_default_account();
    let scenario = "
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: { name: twice, summary: Copies twice }
spec:
  question: Does the error say what to do?
  systems: [naive]
  steps:
    - { name: model, apply: { manifests: [{ apiVersion: v1, kind: ConfigMap, metadata: { name: note-0 } }] } }
    - { name: first, copy: &copy { of: '/api/v1/namespaces/{namespace}/configmaps/note-0', count: 3 } }
    - { name: second, copy: *copy }
  claims:
    - { id: copied, statement: It copies., confirmed: second.copied == 3, refuted: second.copied != 3 }
";
    let file = sandbox.path().join("twice.yaml");
    std::fs::write(&file, scenario).unwrap();
    for provider in [&["local"][..], &["existing", "--context", "kab", "--allow-disruptive", "kab"]]
    {
        let mut kab = sandbox.kab(&[&["run", "--provider"], provider].concat());
        kab.arg(&file).arg("--out").arg(sandbox.path().join(provider[0]));
        let output = kab.env("KUBECONFIG", cluster.local.kubeconfig()).output().unwrap();
        let error = assert_exit(&output, 4);
        assert!(error.contains("step \"second\": a copy of"), "{error}");
        assert!(error.contains("note-0 exists already; set `from`"), "{error}");
    }
}
