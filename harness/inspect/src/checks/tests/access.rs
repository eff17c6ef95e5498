use super::*;

/// `subject` has all permissions, and two namespaces have orders.
fn with_admin(binding: &str, subject: &str) -> Snapshot {
    let mut snapshot = cluster();
    ["a", "b"].iter().for_each(|namespace| add_object(&mut snapshot.kinds[0], namespace, "", 0));
    snapshot.roles = Ok(parse(
        "[{ metadata: { name: all }, rules: [{ apiGroups: ['*'], resources: ['*'], verbs: ['*'] }] }]",
    ));
    snapshot.bindings = Ok(parse(&format!(
        "[{{ metadata: {{ name: {binding} }}, roleRef: {{ kind: ClusterRole, name: all }}, subjects: [{{ {subject} }}] }}]"
    )));
    snapshot
}

#[test]
fn users_are_reported_and_the_accounts_of_providers_are_only_noted() {
    for (binding, subject, is_provider) in [
        ("aks-cluster-admin-binding", "kind: User, name: clusterAdmin", true),
        (
            "helm-kube-system-traefik",
            "kind: ServiceAccount, namespace: kube-system, name: helm-traefik",
            true,
        ),
        ("operator", "kind: ServiceAccount, namespace: openshift-etcd-operator, name: etcd", true),
        ("aks-cluster-admin-binding", "kind: User, name: ann", false),
        ("tiller", "kind: ServiceAccount, namespace: kube-system, name: helm-2", false),
        ("argo", "kind: ServiceAccount, namespace: openshift-gitops, name: argo", false),
    ] {
        let inspection = inspect(&with_admin(binding, subject));
        let checks: Vec<_> = inspection.findings.iter().map(|finding| finding.check).collect();
        let expected: &[_] = if is_provider { &[] } else { &["crd-deletion", "tenant-access"] };
        assert_eq!(
            (&checks[..], inspection.notes.len()),
            (expected, usize::from(is_provider)),
            "{subject}"
        );
    }
}

#[test]
fn the_policy_of_the_remedy_ends_the_finding() {
    let mut snapshot = with_admin("admins", "kind: User, name: ann");
    let remedy = finding(&snapshot, "crd-deletion").unwrap().manifest.unwrap().text;
    let (policy, binding) = remedy.split_once("---\n").unwrap();
    snapshot.policies = Ok(vec![parse(policy)]);
    assert!(finding(&snapshot, "crd-deletion").is_some());
    assert!(inspect(&snapshot).notes.is_empty());
    snapshot.policy_bindings = Ok(vec![parse(&binding.replace("Deny", "Warn"))]);
    assert!(finding(&snapshot, "crd-deletion").is_some());
    snapshot.policy_bindings = Ok(vec![parse(binding)]);
    assert!(finding(&snapshot, "crd-deletion").is_none());
    assert!(inspect(&snapshot).notes[0].ends_with("can remove it and then delete them: `ann`."));
}
