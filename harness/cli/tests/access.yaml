apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: access
  summary: A test
spec:
  question: Does `access` find every permission, and nothing else?
  # No system and no entity: the API server alone.
  systems: [bare]
  cluster: { etcd: { fsync: false } }
  steps:
    # All served resources, for a user without any granted permission.
    - name: nobody
      access: { identities: [shop/nobody, "user:nobody"], namespaces: [shop], intent: [] }

    # A role that only a controller fills, from a file as `kubectl get -o yaml` prints it.
    - name: aggregated
      access:
        identities: [shop/controller, shop/nobody]
        namespaces: [shop, bank]
        resources: [secrets]
        intent: []
        planted:
          - { who: [shop/controller], may: [get], what: [secrets], in: [shop, bank] }
          - { who: [shop/controller], may: [list], what: [secrets], in: [shop, bank, cluster] }
        objects:
          - apiVersion: v1
            kind: List
            items:
              - apiVersion: rbac.authorization.k8s.io/v1
                kind: ClusterRoleList
                items:
                  - metadata: { name: whole }
                    aggregationRule:
                      clusterRoleSelectors: [{ matchLabels: { example.com/part: "true" } }]
                  - metadata: { name: part, labels: { example.com/part: "true" } }
                    rules: [{ apiGroups: [""], resources: [secrets], verbs: [get, list] }]
              - apiVersion: rbac.authorization.k8s.io/v1
                kind: ClusterRoleBinding
                metadata: { name: controller }
                roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: whole }
                subjects: [{ kind: ServiceAccount, name: controller, namespace: shop }]

    # A default role that Kubernetes fills, too.
    - name: edits
      access:
        identities: [shop/editor]
        namespaces: [shop]
        resources: [secrets]
        intent: []
        objects:
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: { name: editor, namespace: shop }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: edit }
            subjects: [{ kind: ServiceAccount, name: editor, namespace: shop }]

    - name: people
      access:
        identities: ["user:jane", "group:developers", "user:john"]
        namespaces: [shop]
        resources: [secrets, configmaps]
        intent: []
        planted:
          - { who: ["user:jane"], may: [get], what: [secrets], in: [shop] }
          - { who: ["group:developers"], may: [list], what: [configmaps], in: [shop] }
          - { who: ["user:jane"], may: [impersonate], what: [users], in: [cluster] }
        objects:
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: Role
            metadata: { name: jane, namespace: shop }
            rules: [{ apiGroups: [""], resources: [secrets], verbs: [get] }]
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: { name: jane, namespace: shop }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: jane }
            subjects: [{ apiGroup: rbac.authorization.k8s.io, kind: User, name: jane }]
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: Role
            metadata: { name: developers, namespace: shop }
            rules: [{ apiGroups: [""], resources: [configmaps], verbs: [list] }]
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: { name: developers, namespace: shop }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: developers }
            subjects: [{ apiGroup: rbac.authorization.k8s.io, kind: Group, name: developers }]
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: ClusterRole
            metadata: { name: impersonator }
            rules: [{ apiGroups: [""], resources: [users], verbs: [impersonate] }]
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: ClusterRoleBinding
            metadata: { name: impersonator }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: impersonator }
            subjects: [{ apiGroup: rbac.authorization.k8s.io, kind: User, name: jane }]

    # Constrained impersonation: an account of one namespace, and only to list Secrets of another.
    - name: masks
      access:
        identities: [shop/mask, shop/half]
        namespaces: [shop, bank]
        resources: [secrets, configmaps]
        intent: []
        planted:
          - who: [shop/mask]
            may: ["impersonate:serviceaccount"]
            what: [serviceaccounts.authentication.k8s.io]
            in: [shop]
          - { who: [shop/mask], may: ["impersonate-on:serviceaccount:list"], what: [secrets], in: [bank] }
        objects:
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: Role
            metadata: { name: mask, namespace: shop }
            rules:
              - apiGroups: [authentication.k8s.io]
                resources: [serviceaccounts]
                verbs: ["impersonate:serviceaccount"]
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: { name: mask, namespace: shop }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: mask }
            subjects:
              - { kind: ServiceAccount, name: mask, namespace: shop }
              # Impersonating an identity grants nothing without an allowed action.
              - { kind: ServiceAccount, name: half, namespace: shop }
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: Role
            metadata: { name: mask, namespace: bank }
            rules:
              - apiGroups: [""]
                resources: [secrets]
                verbs: ["impersonate-on:serviceaccount:list"]
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: { name: mask, namespace: bank }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: mask }
            subjects: [{ kind: ServiceAccount, name: mask, namespace: shop }]

    # An aggregated API whose server does not exist, and a binding for all users.
    - name: broken
      apply:
        manifests:
          - apiVersion: apiregistration.k8s.io/v1
            kind: APIService
            metadata: { name: v1.gone.example.com }
            spec:
              group: gone.example.com
              version: v1
              groupPriorityMinimum: 1000
              versionPriority: 10
              insecureSkipTLSVerify: true
              service: { namespace: shop, name: nowhere }
    - name: everybody
      access:
        identities: [shop/nobody]
        namespaces: [shop]
        resources: [configmaps, selfsubjectreviews, horizontalpodautoscalers]
        intent: []
        planted: [{ who: [shop/nobody], may: [get], what: [configmaps], in: [shop] }]
        objects:
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: Role
            metadata: { name: everybody, namespace: shop }
            rules: [{ apiGroups: [""], resources: [configmaps], verbs: [get] }]
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: { name: everybody, namespace: shop }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: everybody }
            subjects: [{ apiGroup: rbac.authorization.k8s.io, kind: Group, name: "system:authenticated" }]
          # In a version that the API server does not prefer.
          - apiVersion: autoscaling/v1
            kind: HorizontalPodAutoscaler
            metadata: { name: kab-canary, namespace: shop }
            spec: { maxReplicas: 1, scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: a } }

  claims:
    - id: nobody-has-no-leaks
      statement: Accounts and users without bindings have no leaks.
      needs: [nobody.requests > 500, nobody.allowed >= 6, nobody.undecided == 0]
      confirmed: nobody.leaks == 0 && nobody.disclosed == 0 && nobody.disagreements == 0
      refuted: nobody.leaks > 0 || nobody.disclosed > 0 || nobody.disagreements > 0
    - id: aggregated-roles-are-filled
      statement: What an aggregated role grants is found, and nothing else.
      needs: [aggregated.planted.expected == 5]
      confirmed: aggregated.leaks == 5 && aggregated.planted.found == 5 && aggregated.proven == 5
      refuted: aggregated.leaks != 5 || aggregated.planted.found != 5 || aggregated.proven != 5
    - id: default-roles-are-filled
      statement: Whoever may edit reads and writes Secrets.
      confirmed: edits.leaks >= 5 && edits.proven > 0
      refuted: edits.leaks < 5 || edits.proven == 0
    - id: people-are-found
      statement: The permissions of a user and of a group are found, and nothing else.
      needs: [people.planted.expected == 3]
      confirmed: people.planted.found == 3 && people.surplus == 0 && people.disagreements == 0
      refuted: people.planted.found < 3 || people.surplus > 0 || people.disagreements > 0
    - id: constrained-impersonation-is-found
      statement: Impersonation for one kind of request is found, and nothing else.
      needs: [masks.planted.expected == 2]
      confirmed: masks.planted.found == 2 && masks.surplus == 0 && masks.disagreements == 0
      refuted: masks.planted.found < 2 || masks.surplus > 0 || masks.disagreements > 0
    - id: a-missing-api-is-reported
      statement: An aggregated API without a server is reported, and everything else is tried.
      confirmed: everybody.unavailable == 1 && everybody.requests > 0
      refuted: everybody.unavailable != 1 || everybody.requests == 0
    - id: everybody-is-no-excuse
      statement: What a binding of one's own gives to everybody is a leak; what Kubernetes gives is none.
      confirmed: everybody.leaks == 1 && everybody.planted.found == 1
      refuted: everybody.leaks != 1 || everybody.planted.found != 1
