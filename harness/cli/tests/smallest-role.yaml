# kab's own small operator, with the arguments and variables of a Deployment. It lists Secrets from its second start on.
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: smallest-role
  summary: Does the test of the smallest role notice what the role lacks?
spec:
  question: Does kab complete the smallest role, and reject a test that did not use it?
  systems: [bare]
  entity:
    manifest: coupons.crd.yaml
    template: { spec: { text: "{text}" } }
  operator:
    command:
      - sh
      - -c
      - |
        [ -z "$all_proxy" ] || exit 1
        echo >> "$STARTS"
        case $(wc -l < "$STARTS") in
          1) cp "$KUBECONFIG" "$STARTS.first" ;;
          2|3) export FAULT="$LATER_FAULT" ;;
          *) KUBECONFIG="$STARTS.first" ;;
        esac
        exec "$@" --config "$KUBECONFIG"
      - sh
      - "{kab}"
      - "{args}"
    manifests:
      - apiVersion: apps/v1
        kind: Deployment
        metadata: { name: manager, namespace: shop }
        spec:
          template:
            spec:
              serviceAccountName: manager
              containers: [{ name: manager, args: [app, coupon-operator], env: [{ name: LATER_FAULT, value: secrets }] }]
      - apiVersion: rbac.authorization.k8s.io/v1
        kind: ClusterRole
        metadata: { name: manager }
        rules:
          - { apiGroups: [shop.example.com], resources: [coupons], verbs: [list, watch] }
          - { apiGroups: [shop.example.com], resources: [coupons/status], verbs: [patch] }
          - { apiGroups: [""], resources: [secrets, pods], verbs: [list] }
          - { apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, create, update] }
      - apiVersion: rbac.authorization.k8s.io/v1
        kind: ClusterRole
        metadata: { name: not-bound }
        rules: [{ apiGroups: [shop.example.com], resources: [coupons], verbs: [delete] }]
      - apiVersion: rbac.authorization.k8s.io/v1
        kind: ClusterRoleBinding
        metadata: { name: manager }
        roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: manager }
        subjects: [{ kind: ServiceAccount, name: manager, namespace: shop }]
  steps:
    - { name: fill, seed: { count: 2 } }
    - { name: filled, wait: { until: has(object.status), of: fill, atMost: 1m } }
    - { name: passes, audit: { testRole: {} } }
    # From here on, the operator ignores the kubeconfig that kab writes.
    - { name: fails, audit: { testRole: {} } }
  claims:
    - id: the-role-works
      statement: The operator works with the completed role.
      confirmed: passes.roleWorks && passes.roleLacks == 0
      refuted: "!passes.roleWorks"
    - id: only-bound-roles-count
      statement: One permission is unused.
      confirmed: passes.unused == "list pods"
      refuted: passes.unused != "list pods"
    - id: another-account-proves-nothing
      statement: The test fails if the operator keeps its own account.
      confirmed: "!fails.roleWorks"
      refuted: fails.roleWorks
