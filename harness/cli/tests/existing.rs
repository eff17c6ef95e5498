//! A cluster of the user's own. A control plane without nodes stands in for it, with and
//! without a controller manager.

#![allow(clippy::unwrap_used)]

use std::path::{Path, PathBuf};
use std::time::Duration;

use kab_evidence::record::{RunState, Verdict};
use kab_lab::assets::Finder;
use kab_lab::local::{Client, ComponentSpec, Local, LocalSpec};
use kab_lab::process::Supervisor;
use kab_lab::progress::Silent;
use serde_json::{Value, json};

use crate::common::{Ended, Place, Running};

const TIMEOUT: Duration = Duration::from_secs(60);

pub(crate) struct Cluster {
    pub runtime: tokio::runtime::Runtime,
    pub local: Local,
    _supervisor: Supervisor,
}

impl Cluster {
    pub fn start(place: &Place, controller_manager: Option<ComponentSpec>) -> Self {
        let assets = Finder::from_env(vec![]).unwrap();
        let assets = assets.find(controller_manager.is_some(), &Silent).unwrap();
        let (runtime, supervisor) =
            (tokio::runtime::Runtime::new().unwrap(), Supervisor::new().unwrap());
        let dir = place.path().join("theirs");
        let spec = LocalSpec { controller_manager, ..LocalSpec::default() };
        let starting = Local::start(&spec, &assets, &dir, &supervisor, &Silent);
        let local = runtime.block_on(starting).unwrap();
        Self { runtime, local, _supervisor: supervisor }
    }

    fn status(&self, path: &str) -> u16 {
        let client = Client::new(self.local.server(), self.local.admin()).unwrap();
        self.runtime.block_on(client.get(path)).unwrap().0.as_u16()
    }

    pub fn make(&self, path: &str, object: &Value) -> Value {
        let client = Client::new(self.local.server(), self.local.admin()).unwrap();
        let mut made = Vec::new();
        let making = client.post(path, object, TIMEOUT, |piece| made.extend_from_slice(piece));
        self.runtime.block_on(making).unwrap();
        serde_json::from_slice(&made).unwrap()
    }

    /// Gives `account` a role of `rules`, and waits until the API server honours it.
    pub fn grant(&self, account: &str, name: &str, rules: &[Value]) {
        let (group, version) = ("rbac.authorization.k8s.io", "/apis/rbac.authorization.k8s.io/v1");
        let role = json!({ "metadata": { "name": name }, "rules": rules });
        self.make(&format!("{version}/clusterroles"), &role);
        let binding = json!({
            "metadata": { "name": name },
            "roleRef": { "apiGroup": group, "kind": "ClusterRole", "name": name },
            "subjects": [{ "apiGroup": group, "kind": "User", "name": account }],
        });
        self.make(&format!("{version}/clusterrolebindings"), &binding);
        let rule = &rules[0];
        let mut resource = rule["resources"][0].as_str().unwrap().split('/');
        let review = json!({ "spec": { "user": account, "resourceAttributes": {
            "group": rule["apiGroups"][0], "resource": resource.next(), "subresource": resource.next(),
            "verb": rule["verbs"][0],
        } } });
        let path = "/apis/authorization.k8s.io/v1/subjectaccessreviews";
        while self.make(path, &review)["status"]["allowed"] != true {}
    }

    /// A kubeconfig of `account`, in a folder whose name is no text.
    fn kubeconfig_of(&self, place: &Place, account: &str) -> PathBuf {
        use std::os::unix::ffi::OsStrExt;
        let text = std::fs::read(self.local.kubeconfig()).unwrap();
        let mut config: Value = serde_json::from_slice(&text).unwrap();
        config["users"][0]["user"]["as"] = json!(account);
        let folder = place.path().join(std::ffi::OsStr::from_bytes(b"caf\xe9"));
        std::fs::create_dir_all(&folder).unwrap();
        std::fs::write(folder.join("config"), config.to_string()).unwrap();
        folder.join("config")
    }
}

/// With a step that needs permissions of its own.
const NOTES: &str = "
    - name: notes
      apply: { manifests: [{ apiVersion: v1, kind: ConfigMap, metadata: { name: note-0 } }] }
    - name: crowd
      copy: { of: '/api/v1/namespaces/{namespace}/configmaps/note-0', count: 20 }

  claims:";

fn run(place: &Place, kubeconfig: &Path, more: &[&str]) -> Ended {
    let (out, scenario) = (place.out(), place.path().join("quickstart.yaml"));
    let text = include_str!("../../../scenarios/quickstart.yaml");
    std::fs::write(&scenario, text.replace("\n  claims:", NOTES)).unwrap();
    let scenario = ["run", scenario.to_str().unwrap(), "--seed", "1"];
    let args = ["--provider", "existing", "--context", "kab", "--consent", "kab"];
    let short = ["--set", "steps.fill.seed.count=20", "--set", "steps.write.load.duration=5s"];
    let rest = ["--out", out.to_str().unwrap()];
    let mut command = place.kab(&[&scenario[..], &args, &short, &rest, more].concat());
    command.env("KUBECONFIG", kubeconfig);
    Running::start(command).end()
}

const NAMESPACE: &str = "/api/v1/namespaces/kab01";
const DEFINITION: &str =
    "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/todos.k8sasbackend.com";

#[test]
fn a_cluster_without_a_controller_manager_is_left_as_it_was() {
    let place = Place::new();
    let cluster = Cluster::start(&place, None);
    // An API server that does not respond is no reason to leave anything behind.
    let down = json!({ "metadata": { "name": "v1.down.example.com" }, "spec": {
        "group": "down.example.com", "version": "v1", "groupPriorityMinimum": 1, "versionPriority": 1,
        "insecureSkipTLSVerify": true, "service": { "name": "none", "namespace": "default" },
    } });
    cluster.make("/apis/apiregistration.k8s.io/v1/apiservices", &down);
    let ended = run(&place, cluster.local.kubeconfig(), &["--system", "hardened"]);
    assert!(ended.stderr.contains("no running kube-controller-manager"), "{}", ended.stderr);
    let record = place.record();
    assert_eq!(record.state, RunState::Complete, "{}", ended.stderr);
    assert!(record.conditions.fidelity.contains("no running kube-controller-manager"));
    let reached = record.verdicts.iter().filter(|v| v.verdict != Verdict::Inconclusive).count();
    assert!(reached > 0, "{:?}", record.verdicts);
    assert_eq!(cluster.status(NAMESPACE), 404);
    assert_eq!(place.lab_files(), Vec::<PathBuf>::new());
}

#[test]
fn copies_are_made_without_access_to_etcd_too() {
    let place = Place::new();
    let cluster = Cluster::start(&place, None);
    let scenario = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/copies.yaml");
    let theirs = ["--provider", "existing", "--context", "kab", "--allow-disruptive", "kab"];
    for provider in [&theirs[..], &[]] {
        let out = place.out();
        let args = [&["run", scenario, "--out", out.to_str().unwrap()], provider].concat();
        let mut command = place.kab(&args);
        command.env("KUBECONFIG", cluster.local.kubeconfig());
        let ended = Running::start(command).end();
        let record = place.record();
        assert_eq!(record.verdicts[0].verdict, Verdict::Confirmed, "{}", ended.stderr);
        std::fs::remove_dir_all(out).unwrap();
    }
    let copy = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/things.g30.example.com";
    assert_eq!(cluster.status(copy), 404);
}

/// An account can do `run` if it has what kab says that it lacks, and learns of each permission
/// before anything is made.
fn needs_what_kab_names(controller_manager: Option<ComponentSpec>, more: &[&str]) {
    let place = Place::new();
    let cluster = Cluster::start(&place, controller_manager);
    let kubeconfig = cluster.kubeconfig_of(&place, "account");
    let lacking = || {
        let ended = run(&place, &kubeconfig, more);
        assert_eq!(ended.code, Some(4), "{}", ended.stderr);
        assert_eq!([NAMESPACE, DEFINITION].map(|path| cluster.status(path)), [404; 2]);
        std::fs::remove_dir_all(place.out()).unwrap();
        let rules: Vec<_> = ended.stderr.lines().filter(|line| line.starts_with("  - ")).collect();
        let rules = kab_scenario::plain("rules", rules.join("\n")).unwrap();
        rules.as_array().unwrap().clone()
    };
    let mut rules = lacking();
    let last = rules.pop().unwrap();
    cluster.grant("account", "most", &rules);
    // The others may allow some of it, too.
    let still = lacking();
    assert_eq!(still.len(), 1, "{still:?}");
    assert_eq!(still[0]["resources"], last["resources"]);
    let verbs = |rule: &Value| rule["verbs"].as_array().unwrap().clone();
    assert!(verbs(&still[0]).iter().all(|verb| verbs(&last).contains(verb)), "{still:?}");
    cluster.grant("account", "last", &[last]);

    let ended = run(&place, &kubeconfig, more);
    assert_eq!(place.record().state, RunState::Complete, "{}", ended.stderr);
    assert!(!ended.stderr.contains("could not remove"), "{}", ended.stderr);
    assert_eq!([NAMESPACE, DEFINITION].map(|path| cluster.status(path)), [404; 2]);
    assert_eq!(place.lab_files(), Vec::<PathBuf>::new());
}

#[test]
fn an_account_needs_the_permissions_that_kab_names() {
    // What `kab up` starts. The accounts of loads have a role of their own.
    let more = ["--system", "naive,hardenedPolicy", "--set", "steps.write.load.via=apiserver"];
    needs_what_kab_names(Some(ComponentSpec::default()), &more);
}

#[test]
fn without_a_controller_manager_an_account_needs_more_and_kab_names_it() {
    needs_what_kab_names(None, &["--system", "hardened"]);
}

#[test]
fn a_cluster_that_has_gone_can_be_forgotten_and_keeps_nothing_else() {
    let place = Place::new();
    let cluster = Cluster::start(&place, None);
    let out = place.out();
    let args = ["run", "quickstart", "--provider", "existing", "--context", "kab", "--out"];
    let mut command = place.kab(&[&args[..], &[out.to_str().unwrap()]].concat());
    command.env("KUBECONFIG", cluster.local.kubeconfig());
    let mut kab = Running::start(command);
    kab.await_line("step fill");
    kab.signal(rustix::process::Signal::KILL);
    kab.end();
    drop(cluster);
    let labs = kab_lab::keep::Labs::at(&place.path().join("state"));
    let lab = labs.list().unwrap().remove(0).name;
    // Something else that was left, which nothing keeps.
    let other = place.path().join("state/labs/other");
    std::fs::create_dir(&other).unwrap();

    let clean = place.output(&["clean"]);
    let said = String::from_utf8(clean.stderr).unwrap();
    assert_eq!(clean.status.code(), Some(4), "{said}");
    assert!(said.contains("does not respond") && said.contains("refused"), "{said}");
    let hint = format!("kab clean --forget {lab}");
    assert!(said.contains(&hint) && !other.exists(), "{said}");
    let forget = place.output(&["clean", "--forget", &lab]);
    assert_eq!(forget.status.code(), Some(0), "{}", String::from_utf8_lossy(&forget.stderr));
    assert_eq!(place.lab_files(), Vec::<PathBuf>::new());
    assert_eq!(place.output(&["clean", "--forget", &lab]).status.code(), Some(2));
}
