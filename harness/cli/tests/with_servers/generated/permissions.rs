//! Lets `kubectl auth can-i` judge the step `access`. It asks another cluster, to which kubectl has applied the same rules.
//! Each permission that it confirms must be a leak, or be named as not tried.

use std::collections::BTreeSet;
use std::process::Command;

use kab_evidence::record::Verdict;
use kab_lab::local::ComponentSpec;
use kab_test_needs::needs;
use proptest::strategy::{Strategy, ValueTree};
use proptest::test_runner::TestRunner;
use serde_json::{Value, json};

use super::rules::{NAMESPACES, RBAC, Resource, RuleSet, VERBS, any_set, rbac_object};
use crate::common::{Sandbox, files_below};
use crate::with_servers::existing::Cluster;

const SEEDED_SETS: u32 = 5;
const SETS_PER_CLUSTER: usize = 40;

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Question {
    verb: String,
    group: String,
    /// With its subresource.
    resource: String,
    place: String,
    name: String,
}

impl Question {
    fn new(
        verb: &str,
        resource: &Resource,
        subresource: &str,
        namespace: &str,
        name: &str,
    ) -> Self {
        Self {
            verb: verb.into(),
            group: resource.group.into(),
            resource: format!("{}/{subresource}", resource.plural).trim_end_matches('/').into(),
            place: if resource.is_namespaced { namespace } else { "cluster" }.into(),
            name: name.into(),
        }
    }

    fn of_line(line: &Value, name: &str) -> Self {
        let [verb, group, resource, place] = ["verb", "group", "resource", "place"]
            .map(|key| line[key].as_str().unwrap().to_owned());
        Self { verb, group, resource, place, name: name.into() }
    }
}

/// kubectl needs a process for each question, so these are what each rule seems to grant, and some neighbours.
fn questions(set: &RuleSet, turn: usize) -> BTreeSet<Question> {
    let mut questions = BTreeSet::new();
    let resources = set.resources();
    for (rule, next) in set.rules.iter().zip(&resources[1..]) {
        let name = rule.names.last().unwrap_or(&"");
        let namespace = NAMESPACES[turn % NAMESPACES.len()];
        for verb in rule.verbs.iter().filter(|verb| rule.is_countable(verb)) {
            questions.insert(Question::new(
                verb,
                &rule.resource,
                rule.subresource,
                rule.namespace,
                name,
            ));
        }
        questions.insert(Question::new(
            VERBS[turn % VERBS.len()],
            &rule.resource,
            "",
            namespace,
            name,
        ));
        if VERBS.contains(&rule.verbs[0]) {
            questions.insert(Question::new(rule.verbs[0], next, "", namespace, name));
        }
    }
    questions
}

struct Witness<'a> {
    cluster: Cluster,
    sandbox: &'a Sandbox,
}

impl<'a> Witness<'a> {
    fn start(sandbox: &'a Sandbox, sets: &[RuleSet]) -> Self {
        let witness =
            Self { cluster: Cluster::start(sandbox, Some(ComponentSpec::default())), sandbox };
        let namespaces = NAMESPACES.map(
            |name| json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": { "name": name } }),
        );
        witness.create(&Vec::from_iter(
            namespaces.into_iter().chain(sets.iter().flat_map(RuleSet::objects)),
        ));
        let is_filled =
            |role: &Value| role["aggregationRule"].is_null() || role["rules"].is_array();
        let roles = format!("/apis/{RBAC}/v1/clusterroles");
        while !witness.cluster.get(&roles)["items"].as_array().unwrap().iter().all(is_filled) {}
        // The authorizer receives the objects of each kind in order.
        for (role, verb) in [("Role", "get"), ("ClusterRole", "list")] {
            let rules =
                json!({ "rules": [{ "apiGroups": [""], "resources": ["pods"], "verbs": [verb] }] });
            let bound = json!({ "roleRef": { "kind": role, "name": "last" }, "subjects": [{ "kind": "User", "name": "last" }] });
            witness.create(&[
                rbac_object(role, "last", NAMESPACES[0], rules),
                rbac_object(&format!("{role}Binding"), "last", NAMESPACES[0], bound),
            ]);
            while witness
                .kubectl(&format!("auth can-i {verb} pods --as=last -n {}", NAMESPACES[0]))
                .0
                != "yes"
            {}
        }
        let kinds = "api-resources --api-group=rules.example.com -o name";
        while witness.kubectl(kinds).0.lines().count() < sets.len() {}
        witness
    }

    /// Returns stdout and stderr.
    fn kubectl(&self, arguments: &str) -> (String, String) {
        let mut kubectl = Command::new("kubectl");
        kubectl.args(arguments.split(' ')).current_dir(self.sandbox.path());
        kubectl.env("KUBECONFIG", self.cluster.local.kubeconfig()).env("KUBECACHEDIR", "cache");
        let output = kubectl.env("GOGC", "off").output().unwrap();
        [output.stdout, output.stderr]
            .map(|text| String::from_utf8_lossy(&text).trim().to_owned())
            .into()
    }

    fn create(&self, objects: &[Value]) {
        let list = json!({ "apiVersion": "v1", "kind": "List", "items": objects });
        std::fs::write(self.sandbox.path().join("objects.json"), list.to_string()).unwrap();
        let (created, errors) = self.kubectl("create --validate=false -f objects.json");
        assert_eq!(created.lines().count(), objects.len(), "{errors}");
    }

    fn confirms(&self, set: &RuleSet, question: &Question) -> bool {
        let Question { verb, group, resource, place, name } = question;
        let (plural, subresource) = resource.split_once('/').unwrap_or((resource, ""));
        let object = format!("{}/{name}", format!("{plural}.{group}").trim_end_matches('.'));
        let place = if place == "cluster" { "-A".to_owned() } else { format!("-n {place}") };
        let (answer, errors) = self.kubectl(&format!(
            "auth can-i {verb} {} --subresource={subresource} {place} {}",
            object.trim_end_matches('/'),
            set.kubectl_options()
        ));
        let is_understood = !answer.is_empty() && !errors.contains("doesn't have a resource type");
        assert!(is_understood, "{question:?}: {errors}");
        answer == "yes"
    }
}

fn scenario(sets: &[RuleSet]) -> Value {
    let step = |set: &RuleSet| {
        let resources = BTreeSet::from_iter(set.resources().into_iter().map(Resource::full_name));
        json!({ "name": set.name, "access": {
            "objects": set.objects(), "identities": [set.identity()], "namespaces": NAMESPACES,
            "resources": resources, "intent": [],
        } })
    };
    let claim = |RuleSet { name, .. }: &RuleSet| {
        json!({
            "id": name, "statement": "There is no leak.", "problem": "refuted",
            "confirmed": format!("{name}.leaks == 0"), "refuted": format!("{name}.leaks > 0"),
        })
    };
    json!({
        "apiVersion": "kab.dev/v1alpha1", "kind": "Scenario", "metadata": { "name": "rules", "summary": "Generated" },
        "spec": {
            "question": "Is each permission found?", "systems": ["bare"], "cluster": { "etcd": { "fsync": false } },
            "steps": Vec::from_iter(sets.iter().map(step)), "claims": Vec::from_iter(sets.iter().map(claim)),
        },
    })
}

#[allow(clippy::print_stderr, reason = "a long search shows its progress")]
fn faults(sets: &[RuleSet]) -> Vec<String> {
    let sandbox = Sandbox::new();
    let file = sandbox.path().join("rules.yaml");
    std::fs::write(&file, format!("{:#}", scenario(sets))).unwrap();
    let running = sandbox.run(&[file.to_str().unwrap()], &[]);
    let witness = Witness::start(&sandbox, sets);
    let record = sandbox.completed_record(&running.wait());
    let log = files_below(&sandbox.out()).into_iter().find(|path| path.ends_with("access.jsonl"));
    let lines: Vec<Value> = kab_evidence::jsonl::read(&log.unwrap()).unwrap().values;

    let mut faults = Vec::new();
    let mut confirmed = 0;
    for (turn, set) in sets.iter().enumerate() {
        let is_named =
            |line: &&Value| line["leak"] == "beyondIntent" || line["ruling"] == "untried";
        let named =
            Vec::from_iter(lines.iter().filter(|line| line["step"] == set.name).filter(is_named));
        let verdict = record.verdicts.iter().find(|found| found.claim == set.name).unwrap().verdict;
        for question in
            questions(set, turn).iter().filter(|question| witness.confirms(set, question))
        {
            confirmed += 1;
            let is_found =
                named.iter().any(|line| Question::of_line(line, &question.name) == *question);
            if !is_found || verdict == Verdict::Confirmed {
                faults.push(format!("missed {question:?} ({verdict}) of {set:?}"));
            }
        }
        let is_undecided =
            |line: &&Value| line["step"] == set.name && line["ruling"] == "undecided";
        faults.extend(lines.iter().filter(is_undecided).map(|line| format!("undecided {line}")));
        let leaks = Vec::from_iter(named.iter().filter(|line| line["leak"].is_string()));
        if let Some(leak) = leaks.get(turn % leaks.len().max(1)) {
            let mut names = set.rules.iter().flat_map(|rule| &rule.names).chain([&""]);
            if !names.any(|name| witness.confirms(set, &Question::of_line(leak, name))) {
                faults.push(format!("invented {leak} of {set:?}"));
            }
        }
        eprintln!("{}: \"no leak\" is {verdict}", set.name);
    }
    eprintln!("kubectl has confirmed {confirmed} permissions");
    assert!(confirmed >= sets.len() / 2, "the rules grant too little to test anything");
    faults
}

#[needs(kubectl, variants)]
#[test]
fn each_permission_that_kubectl_confirms_is_a_leak_or_named_as_untried() {
    let config = super::config(SEEDED_SETS);
    let mut runner = TestRunner::new(config.clone());
    let sets =
        (0..config.cases).map(|number| any_set(number).new_tree(&mut runner).unwrap().current());
    let faults = Vec::from_iter(Vec::from_iter(sets).chunks(SETS_PER_CLUSTER).flat_map(faults));
    assert!(faults.is_empty(), "{}", faults.join("\n"));
}
