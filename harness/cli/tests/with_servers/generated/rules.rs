//! Generates sets of RBAC rules. Each set has its own identity, roles and CRD, so that many fit into one cluster.

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::{select, subsequence};
use serde_json::{Value, json};

pub const NAMESPACES: [&str; 2] = ["north", "south"];
pub const VERBS: [&str; 8] =
    ["get", "list", "watch", "create", "update", "patch", "delete", "deletecollection"];
pub const RBAC: &str = "rbac.authorization.k8s.io";
const OWN_GROUP: &str = "rules.example.com";

#[derive(Debug, Clone)]
pub struct Resource {
    pub group: &'static str,
    pub plural: String,
    pub is_namespaced: bool,
    /// The empty one stands for the resource itself. Not all of them are served.
    subresources: &'static [&'static str],
    special_verb: &'static str,
}

impl Resource {
    pub fn full_name(&self) -> String {
        format!("{}.{}", self.plural, self.group).trim_end_matches('.').to_owned()
    }
}

#[derive(Debug, Clone, Copy, PartialEq)]
enum Wildcard {
    None,
    Verb,
    Group,
    Resource,
}

#[derive(Debug, Clone, Copy, PartialEq)]
enum Binding {
    Role,
    ClusterRoleInNamespace,
    ClusterWide,
    Aggregated,
}

#[derive(Debug, Clone)]
pub struct Rule {
    pub resource: Resource,
    pub subresource: &'static str,
    pub verbs: Vec<&'static str>,
    pub names: Vec<&'static str>,
    pub namespace: &'static str,
    wildcard: Wildcard,
    binding: Binding,
}

#[derive(Debug, Clone, Copy)]
enum Subject {
    Account,
    AccountsOfNamespace,
    User,
    Group,
}

#[derive(Debug, Clone)]
pub struct RuleSet {
    pub name: String,
    pub rules: Vec<Rule>,
    own: Resource,
    subject: Subject,
}

fn any_rule(own: Resource) -> impl Strategy<Value = Rule> {
    let built_in = |group, plural: &str, is_namespaced, subresources, special_verb| Resource {
        group,
        plural: plural.to_owned(),
        is_namespaced,
        subresources,
        special_verb,
    };
    let others = vec![
        built_in("", "secrets", true, &[""], "use"),
        built_in("", "pods", true, &["", "log", "exec", "proxy", "eviction"], "use"),
        built_in("", "serviceaccounts", true, &["", "token"], "impersonate"),
        built_in("", "nodes", false, &["", "status", "proxy"], "use"),
        built_in("apps", "deployments", true, &["", "scale", "status"], "use"),
        built_in(RBAC, "roles", true, &[""], "escalate"),
        built_in(RBAC, "clusterroles", false, &[""], "bind"),
    ];
    prop_oneof![2 => Just(own), 3 => select(others)].prop_flat_map(|resource| {
        let wildcards = [Wildcard::Verb, Wildcard::Group, Wildcard::Resource];
        let parts = (
            select(resource.subresources),
            subsequence([&VERBS[..], &[resource.special_verb]].concat(), 1..3),
            prop_oneof![Just(Vec::new()), subsequence(vec!["ledger", "a.b", "x:y"], 1..3)],
            select(NAMESPACES.to_vec()),
            prop_oneof![2 => Just(Wildcard::None), 1 => select(wildcards.to_vec())],
            select(vec![
                Binding::Role,
                Binding::ClusterRoleInNamespace,
                Binding::ClusterWide,
                Binding::Aggregated,
            ]),
        );
        parts.prop_map(move |(subresource, verbs, names, namespace, wildcard, binding)| Rule {
            resource: resource.clone(),
            subresource,
            verbs,
            names,
            namespace,
            wildcard,
            binding,
        })
    })
}

pub fn any_set(number: u32) -> impl Strategy<Value = RuleSet> {
    let subjects =
        vec![Subject::Account, Subject::AccountsOfNamespace, Subject::User, Subject::Group];
    (prop::bool::weighted(0.7), select(subjects)).prop_flat_map(move |(is_namespaced, subject)| {
        let own = Resource {
            group: OWN_GROUP,
            plural: format!("set{number}s"),
            is_namespaced,
            subresources: &["", "", "status", "finalizers"],
            special_verb: "approve",
        };
        vec(any_rule(own.clone()), 1..4).prop_map(move |rules| RuleSet {
            name: format!("set{number}"),
            rules,
            own: own.clone(),
            subject,
        })
    })
}

pub fn rbac_object(kind: &str, name: &str, namespace: &str, mut fields: Value) -> Value {
    fields["apiVersion"] = format!("{RBAC}/v1").into();
    fields["kind"] = kind.into();
    fields["metadata"]["name"] = name.into();
    if !kind.starts_with("Cluster") {
        fields["metadata"]["namespace"] = namespace.into();
    }
    fields
}

impl Rule {
    fn to_json(&self) -> Value {
        let or_all = |wildcard, text| if self.wildcard == wildcard { "*" } else { text };
        let parent = or_all(Wildcard::Resource, &self.resource.plural);
        json!({
            "apiGroups": [or_all(Wildcard::Group, self.resource.group)],
            "resources": [format!("{parent}/{}", self.subresource).trim_end_matches('/')],
            "verbs": Vec::from_iter(self.verbs.iter().map(|verb| or_all(Wildcard::Verb, verb))),
            "resourceNames": self.names,
        })
    }

    /// `*` also matches each word that anyone may invent, so such verbs and subresources are no permissions of their own.
    pub fn is_countable(&self, verb: &str) -> bool {
        let (is_known_verb, is_served) = (VERBS.contains(&verb), self.subresource != "finalizers");
        let is_bound_in_namespace =
            matches!(self.binding, Binding::Role | Binding::ClusterRoleInNamespace);
        if is_bound_in_namespace && !self.resource.is_namespaced {
            // This rule grants nothing, so kubectl can confirm the question only through another rule's `*`.
            return is_known_verb && is_served;
        }
        match self.wildcard {
            Wildcard::Verb => is_known_verb,
            Wildcard::Resource => is_served,
            _ => true,
        }
    }

    fn objects(&self, name: &str, subject: &Value) -> Vec<Value> {
        let (role, binding) = match self.binding {
            Binding::Role => ("Role", "RoleBinding"),
            Binding::ClusterRoleInNamespace => ("ClusterRole", "RoleBinding"),
            Binding::ClusterWide | Binding::Aggregated => ("ClusterRole", "ClusterRoleBinding"),
        };
        let object = |kind, name: &str, fields| rbac_object(kind, name, self.namespace, fields);
        let labels = json!({ "part-of": name });
        let rules = json!({ "metadata": { "labels": labels }, "rules": [self.to_json()] });
        let mut objects = if self.binding == Binding::Aggregated {
            let whole = json!({ "aggregationRule": { "clusterRoleSelectors": [{ "matchLabels": labels }] } });
            vec![object(role, &format!("{name}-part"), rules), object(role, name, whole)]
        } else {
            vec![object(role, name, rules)]
        };
        let bound = json!({ "roleRef": { "apiGroup": RBAC, "kind": role, "name": name }, "subjects": [subject] });
        objects.push(object(binding, name, bound));
        objects
    }
}

impl RuleSet {
    /// As in a scenario.
    pub fn identity(&self) -> String {
        match self.subject {
            Subject::Account | Subject::AccountsOfNamespace => format!("{}/clerk", self.name),
            Subject::User => format!("user:{}", self.name),
            Subject::Group => format!("group:{}", self.name),
        }
    }

    pub fn kubectl_options(&self) -> String {
        match self.subject {
            Subject::Account | Subject::AccountsOfNamespace => {
                format!("--as=system:serviceaccount:{}:clerk", self.name)
            }
            Subject::User => format!("--as={}", self.name),
            Subject::Group => format!("--as=member --as-group={}", self.name),
        }
    }

    pub fn resources(&self) -> Vec<&Resource> {
        self.rules.iter().map(|rule| &rule.resource).chain([&self.own]).collect()
    }

    pub fn objects(&self) -> Vec<Value> {
        let name = &self.name;
        let subject = match self.subject {
            Subject::Account => {
                json!({ "kind": "ServiceAccount", "namespace": name, "name": "clerk" })
            }
            Subject::AccountsOfNamespace => {
                json!({ "kind": "Group", "name": format!("system:serviceaccounts:{name}") })
            }
            Subject::User => json!({ "kind": "User", "name": name }),
            Subject::Group => json!({ "kind": "Group", "name": name }),
        };
        let mut objects = vec![json!({
            "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
            "metadata": { "name": self.own.full_name() },
            "spec": {
                "group": OWN_GROUP,
                "scope": if self.own.is_namespaced { "Namespaced" } else { "Cluster" },
                "names": { "plural": self.own.plural, "kind": name.to_uppercase() },
                "versions": [{
                    "name": "v1", "served": true, "storage": true, "subresources": { "status": {} },
                    "schema": { "openAPIV3Schema": { "type": "object" } },
                }],
            },
        })];
        for (index, rule) in self.rules.iter().enumerate() {
            objects.extend(rule.objects(&format!("{name}-{index}"), &subject));
        }
        objects
    }
}
