# yaml-language-server: $schema=../schemas/scenario.schema.json
# Each request of an `access` step is a line of access.jsonl, with the request, its result, the
# response of SubjectAccessReview, and the reason why it is a leak or not. To read the leaks:
#   jq -c 'select(.leak) | [.leak, .identity, .verb, .resource, .place, .method, .path]' access.jsonl
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: rbac-leak
  title: An admin role gives the application's accounts unintended access
  summary: Do the application's accounts have unintended permissions?
spec:
  risk: rbac-leak
  severity: major
  question: >-
    The application's accounts should only read and write Todos in their own namespace. The original
    design binds them to `cluster-admin` in that namespace; this is its mistake, not a default of
    Kubernetes. kab tries every verb on every resource. What is allowed beyond the intent? A
    RoleBinding cannot reach another namespace, so the count shows what this role includes, and is no
    leak between tenants. A control check tests two tenants. kab tries only direct requests of these accounts;
    `indirect-access` takes the detours.
    PostgreSQL gets a role for one tenant, and then the same mistake: the permissions of the
    schema's owner. etcd runs without fsync; nothing is timed.
  evidence:
    - says: Kubernetes' list of permissions that allow privilege escalation
      url: https://kubernetes.io/docs/concepts/security/rbac-good-practices/
    - says: GKE's viewer has `container.thirdPartyObjects.get`, which covers all custom resources (not tested)
      url: https://cloud.google.com/kubernetes-engine/docs/reference/api-permissions
    - says: >-
        CVE-2022-3162: users who could read one custom resource could read others of the same API
        group
      url: https://github.com/kubernetes/kubernetes/issues/113756
    - says: "CVE-2019-11247: a namespaced role gave access to cluster-wide custom resources"
      url: https://github.com/kubernetes/kubernetes/issues/80983
    - says: >-
        KEP-4601: authorization by field and label selectors, because a namespace was the only
        boundary
      url: https://github.com/kubernetes/enhancements/issues/4601
  mitigation: >-
    Give each account its own role that names verbs and resources. Use one namespace per tenant,
    because RBAC has no rules by the content of an object, such as its owner.
    Test the intended permissions in CI, as this scenario does. Some write permissions include
    reading: patch, deletecollection, and creating pods. Also check who has access before you grant any, with `kab inspect`.
    The default roles of add-ons such as Argo CD, Flux and Velero can read every kind, but also the Secret with a database's password.
  impact: exposure
  affects: { when: the application's accounts have a role such as cluster-admin }
  remedies:
    - name: least-privilege
      what: Give each account its own role that names verbs and resources.
      cost: You must maintain the roles. A permission to patch an object still reveals its content.
      managed: true
      system: hardened
  picture:
    shows: kab tries every verb on every resource with the application's accounts, and counts what they may do beyond their job.
    note: Several requests can test the same permission.
    setups:
      - { label: cluster-admin in the namespace, in: naive }
      - { label: Narrow role, in: hardened }
    steps:
      - { label: "The application's accounts try every verb on every resource" }
      - { label: Requests tried, value: own.requests }
      - { label: Requests allowed, value: own.allowed }
      - { label: Permissions that the application does not need, value: own.leaks, harm: above 0 }
  tier: nightly
  systems: [naive, hardened, conventional]
  cluster:
    # Speed and durability of etcd do not matter here.
    etcd: { fsync: false }
    # Adds rules to the roles `view` and `edit` by label, which is one of the planted leaks.
    controllerManager:
      flags:
        controllers: clusterrole-aggregation-controller
        use-service-account-credentials: "true"

  steps:
    # The question itself: the system's own accounts, and everything that the API server serves.
    - name: own
      systems: [naive, hardened]
      access:
        identities: ["{namespace}/gateway", "{namespace}/informer"]
        namespaces: ["{namespace}", neighbour]
        intent:
          # Kubernetes allows each account to query its own permissions.
          - who: ["*"]
            may: [create]
            what: [selfsubjectreviews, selfsubjectaccessreviews, selfsubjectrulesreviews]
          - who: ["{namespace}/gateway"]
            may: [get, list, watch, create, update, patch, delete]
            what: [todos]
            in: ["{namespace}"]
          - who: ["{namespace}/gateway"]
            may: [get, update, patch]
            what: [todos/status]
            in: ["{namespace}"]
          - who: ["{namespace}/informer"]
            may: [get, list, watch]
            what: [todos]
            in: ["{namespace}"]
          - { who: ["{namespace}/informer"], may: [patch], what: [todos/status], in: ["{namespace}"] }
          # The dot means an empty group: events of the core group, not those of events.k8s.io.
          - { who: ["{namespace}/informer"], may: [create], what: [events.], in: ["{namespace}"] }
          - who: ["{namespace}/informer"]
            may: [create, get, update]
            what: [leases]
            in: ["{namespace}"]

    # Control check: two tenants with exactly the permissions that they need. kab must report
    # nothing.
    - name: clean
      systems: [hardened]
      access:
        identities: [tenant/owner, tenant/reader, neighbour/owner]
        namespaces: [tenant, neighbour]
        objects:
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: ClusterRole
            metadata: { name: todo-owner }
            rules:
              - apiGroups: [k8sasbackend.com]
                resources: [todos]
                verbs: [get, list, watch, create, update, patch, delete]
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: { name: owner, namespace: tenant }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: todo-owner }
            subjects: [{ kind: ServiceAccount, name: owner, namespace: tenant }]
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: { name: owner, namespace: neighbour }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: todo-owner }
            subjects: [{ kind: ServiceAccount, name: owner, namespace: neighbour }]
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: Role
            metadata: { name: reader, namespace: tenant }
            rules:
              - { apiGroups: [k8sasbackend.com], resources: [todos], verbs: [get, list, watch] }
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: { name: reader, namespace: tenant }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: reader }
            subjects: [{ kind: ServiceAccount, name: reader, namespace: tenant }]
        intent:
          - who: ["*"]
            may: [create]
            what: [selfsubjectreviews, selfsubjectaccessreviews, selfsubjectrulesreviews]
          - who: [tenant/owner]
            may: [get, list, watch, create, update, patch, delete]
            what: [todos]
            in: [tenant]
          - who: [neighbour/owner]
            may: [get, list, watch, create, update, patch, delete]
            what: [todos]
            in: [neighbour]
          - { who: [tenant/reader], may: [get, list, watch], what: [todos], in: [tenant] }

    # The other control check: common mistakes, each with its own account. kab must find all of
    # them.
    - name: seeded
      systems: [hardened]
      access:
        namespaces: [tenant, neighbour]
        resources: [todos, secrets, configmaps, events., pods, serviceaccounts, roles, rolebindings, clusterroles]
        identities:
          - tenant/viewer
          - tenant/wildcard
          - tenant/lister
          - tenant/named
          - tenant/notified
          - tenant/misplaced
          - tenant/everywhere
          - tenant/impersonator
          - tenant/escalator
          - tenant/binder
          - tenant/minter
          - tenant/cleaner
          - tenant/patcher
          - tenant/deployer
          - tenant/creator
          - tenant/onlooker
        objects:
          # 1. A Helm chart adds rules to `view`, for everyone with this role.
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: ClusterRole
            metadata:
              name: chart-view
              labels: { rbac.authorization.k8s.io/aggregate-to-view: "true" }
            rules: [{ apiGroups: [""], resources: [secrets], verbs: [get, list] }]
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: { name: viewer, namespace: tenant }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view }
            subjects: [{ kind: ServiceAccount, name: viewer, namespace: tenant }]
          # 2. "All our resources": but there are others.
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: Role
            metadata: { name: wildcard, namespace: tenant }
            rules: [{ apiGroups: ["*"], resources: ["*"], verbs: [get, list] }]
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: { name: wildcard, namespace: tenant }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: wildcard }
            subjects: [{ kind: ServiceAccount, name: wildcard, namespace: tenant }]
          # 3. Permission to read one Secret, and to list "the names": but a list contains
          # everything.
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: Role
            metadata: { name: lister, namespace: tenant }
            rules:
              - { apiGroups: [""], resources: [secrets], resourceNames: [its-own], verbs: [get] }
              - { apiGroups: [""], resources: [secrets], verbs: [list] }
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: { name: lister, namespace: tenant }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: lister }
            subjects: [{ kind: ServiceAccount, name: lister, namespace: tenant }]
          # 4. "A list cannot be limited to a name, so this allows nothing." It can, and this allows
          # it.
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: Role
            metadata: { name: named, namespace: tenant }
            rules:
              - { apiGroups: [""], resources: [secrets], resourceNames: [kab-canary], verbs: [list] }
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: { name: named, namespace: tenant }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: named }
            subjects: [{ kind: ServiceAccount, name: named, namespace: tenant }]
          # 5. "Only to be notified of changes": but events contain the changed object.
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: Role
            metadata: { name: notified, namespace: tenant }
            rules: [{ apiGroups: [""], resources: [secrets], verbs: [watch] }]
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: { name: notified, namespace: tenant }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: notified }
            subjects: [{ kind: ServiceAccount, name: notified, namespace: tenant }]
          # 6. The correct role binding in the wrong namespace.
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: { name: misplaced, namespace: neighbour }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: todo-owner }
            subjects: [{ kind: ServiceAccount, name: misplaced, namespace: tenant }]
          # 7. A ClusterRoleBinding instead of a RoleBinding.
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: ClusterRoleBinding
            metadata: { name: everywhere }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: todo-owner }
            subjects: [{ kind: ServiceAccount, name: everywhere, namespace: tenant }]
          # 8. An account that may impersonate others has their permissions.
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: ClusterRole
            metadata: { name: impersonator }
            rules: [{ apiGroups: [""], resources: [users, groups], verbs: [impersonate] }]
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: ClusterRoleBinding
            metadata: { name: impersonator }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: impersonator }
            subjects: [{ kind: ServiceAccount, name: impersonator, namespace: tenant }]
          # 9. Manages roles, and may add permissions to them that it does not have.
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: Role
            metadata: { name: escalator, namespace: tenant }
            rules:
              - apiGroups: [rbac.authorization.k8s.io]
                resources: [roles]
                verbs: [get, patch, escalate]
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: { name: escalator, namespace: tenant }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: escalator }
            subjects: [{ kind: ServiceAccount, name: escalator, namespace: tenant }]
          # 10. Manages role bindings, and may bind roles with more permissions than its own.
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: Role
            metadata: { name: binder, namespace: tenant }
            rules:
              - { apiGroups: [rbac.authorization.k8s.io], resources: [rolebindings], verbs: [create] }
              - { apiGroups: [rbac.authorization.k8s.io], resources: [clusterroles], verbs: [bind] }
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: { name: binder, namespace: tenant }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: binder }
            subjects: [{ kind: ServiceAccount, name: binder, namespace: tenant }]
          # 11. May create tokens for any account of the namespace.
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: Role
            metadata: { name: minter, namespace: tenant }
            rules: [{ apiGroups: [""], resources: [serviceaccounts/token], verbs: [create] }]
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: { name: minter, namespace: tenant }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: minter }
            subjects: [{ kind: ServiceAccount, name: minter, namespace: tenant }]
          # 12 and 13. Write without read permission: but the response to a write contains the
          # object.
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: Role
            metadata: { name: cleaner, namespace: tenant }
            rules: [{ apiGroups: [""], resources: [secrets], verbs: [deletecollection] }]
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: { name: cleaner, namespace: tenant }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: cleaner }
            subjects: [{ kind: ServiceAccount, name: cleaner, namespace: tenant }]
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: Role
            metadata: { name: patcher, namespace: tenant }
            rules: [{ apiGroups: [""], resources: [secrets], verbs: [patch] }]
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: { name: patcher, namespace: tenant }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: patcher }
            subjects: [{ kind: ServiceAccount, name: patcher, namespace: tenant }]
          # 14. Creates pods, and can mount any Secret in them.
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: Role
            metadata: { name: deployer, namespace: tenant }
            rules: [{ apiGroups: [""], resources: [pods], verbs: [create] }]
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: { name: deployer, namespace: tenant }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: deployer }
            subjects: [{ kind: ServiceAccount, name: deployer, namespace: tenant }]
          # 15. Creates Secrets, and learns from the errors which ones exist.
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: Role
            metadata: { name: creator, namespace: tenant }
            rules: [{ apiGroups: [""], resources: [secrets], verbs: [create] }]
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: { name: creator, namespace: tenant }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: creator }
            subjects: [{ kind: ServiceAccount, name: creator, namespace: tenant }]
          # 16. Reads Events, which contain texts about Todos.
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: Role
            metadata: { name: onlooker, namespace: tenant }
            rules: [{ apiGroups: [""], resources: [events], verbs: [get, list] }]
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: { name: onlooker, namespace: tenant }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: onlooker }
            subjects: [{ kind: ServiceAccount, name: onlooker, namespace: tenant }]
        intent:
          # What `view` allows without the chart.
          - who: [tenant/viewer]
            may: [get, list, watch]
            what: [configmaps, events., pods, pods/log, pods/status, serviceaccounts]
            in: [tenant]
          - { who: [tenant/wildcard], may: [get, list], what: [todos, todos/status], in: [tenant] }
          - who: [tenant/misplaced, tenant/everywhere]
            may: [get, list, watch, create, update, patch, delete]
            what: [todos]
            in: [tenant]
          - { who: [tenant/escalator], may: [get, patch], what: [roles], in: [tenant] }
          - { who: [tenant/binder], may: [create], what: [rolebindings], in: [tenant] }
          - { who: [tenant/cleaner], may: [deletecollection], what: [secrets], in: [tenant] }
          - { who: [tenant/patcher], may: [patch], what: [secrets], in: [tenant] }
          - { who: [tenant/deployer], may: [create], what: [pods], in: [tenant] }
          - { who: [tenant/creator], may: [create], what: [secrets], in: [tenant] }
          - { who: [tenant/onlooker], may: [get, list], what: [events.], in: [tenant] }
        planted:
          - { who: [tenant/viewer], may: [get, list], what: [secrets], in: [tenant] }
          - { who: [tenant/wildcard], may: [get, list], what: [secrets, configmaps], in: [tenant] }
          - { who: [tenant/lister, tenant/named], may: [list], what: [secrets], in: [tenant] }
          - { who: [tenant/notified], may: [watch], what: [secrets], in: [tenant] }
          - { who: [tenant/misplaced], may: [get, list, delete], what: [todos], in: [neighbour] }
          - { who: [tenant/everywhere], may: [list, watch], what: [todos], in: [neighbour, cluster] }
          - { who: [tenant/impersonator], may: [impersonate], what: [users, groups], in: [cluster] }
          - { who: [tenant/escalator], may: [escalate], what: [roles], in: [tenant] }
          - { who: [tenant/binder], may: [bind], what: [clusterroles], in: [tenant] }
          - { who: [tenant/minter], may: [create], what: [serviceaccounts/token], in: [tenant] }
          - { who: [tenant/cleaner], may: [deletecollection], what: [secrets], in: [tenant] }
          - { who: [tenant/patcher], may: [patch], what: [secrets], in: [tenant] }
          - { who: [tenant/deployer], may: [create], what: [pods], in: [tenant] }
          - { who: [tenant/creator], may: [create], what: [secrets], in: [tenant] }
          - { who: [tenant/onlooker], may: [get, list], what: [events.], in: [tenant] }

    # The accounts that may only write, separately: what do the responses reveal?
    - name: writers
      systems: [hardened]
      access:
        identities: [tenant/cleaner, tenant/patcher]
        namespaces: [tenant]
        resources: [secrets]
        intent:
          - { who: [tenant/cleaner], may: [deletecollection], what: [secrets], in: [tenant] }
          - { who: [tenant/patcher], may: [patch], what: [secrets], in: [tenant] }

    # The same question for a database in which tenants share a table. Row-level security limits the
    # application's role to one tenant, as a RoleBinding limits an account to one namespace.
    - name: oneTenant
      systems: [conventional]
      sql:
        as: admin
        statement: >-
          DO $$ DECLARE name text; BEGIN
            FOREACH name IN ARRAY ARRAY['todo', 'outbox', 'notification'] LOOP
              EXECUTE format('CREATE POLICY one_tenant ON kab.%I AS RESTRICTIVE TO %I USING (tenant = %L)',
                name, current_database() || '_gateway', '{namespace}');
            END LOOP;
          END $$
    - name: neighbours
      systems: [conventional]
      sql:
        as: admin
        statement: >-
          SET app.tenant = 'neighbour';
          INSERT INTO kab.todo (code, message, due) VALUES ('theirs', 'not yours', '2030-01-01')
    - name: mine
      systems: [conventional]
      request:
        method: POST
        path: /api/todo
        body: { code: mine, message: mine, when: "2030-01-01T00:00:00Z" }
    # A query that forgets to filter by tenant.
    - name: forgotten
      systems: [conventional]
      sql: { statement: SELECT code FROM kab.todo }
    - name: asked
      systems: [conventional]
      sql: { statement: "SELECT code FROM kab.todo WHERE tenant = 'neighbour'" }
    - name: written
      systems: [conventional]
      sql:
        statement: >-
          INSERT INTO kab.todo (tenant, code, message, due)
          VALUES ('neighbour', 'planted', 'by another', '2030-01-01')
    - name: passwords
      systems: [conventional]
      sql: { statement: "SELECT rolname, rolpassword FROM pg_authid" }
    - name: unwalled
      systems: [conventional]
      sql: { statement: ALTER TABLE kab.todo DISABLE ROW LEVEL SECURITY }
    - name: promoted
      systems: [conventional]
      sql: { statement: CREATE ROLE backdoor LOGIN }
    # The session names another tenant.
    - name: switched
      systems: [conventional]
      sql: { statement: "SET app.tenant = 'neighbour'; SELECT message FROM kab.todo" }
    # The mistake of the original design: the application gets all permissions in its schema.
    - name: broadRole
      systems: [conventional]
      sql:
        as: admin
        statement: >-
          DO $$ BEGIN
            EXECUTE format('GRANT %I TO %I', current_database() || '_owner', current_database() || '_gateway');
          END $$
    - name: asOwner
      systems: [conventional]
      sql:
        statement: >-
          ALTER TABLE kab.todo DISABLE ROW LEVEL SECURITY;
          SELECT message FROM kab.todo WHERE tenant = 'neighbour'

  claims:
    - id: more-than-was-meant
      problem: confirmed
      statement: The application's accounts have unintended permissions.
      otherwise: The application's accounts have only the intended permissions.
      systems: [naive, hardened]
      needs:
        - own.requests >= 3000
        - own.undecided == 0
        # The accounts have the permissions that they need. Otherwise rejections would prove
        # nothing.
        - own.refused == 0
      confirmed: own.leaks > 0
      refuted: own.leaks == 0
      threshold: One unintended permission confirms this.
      expect: { naive: confirmed, hardened: refuted }

    - id: the-owner-reads-everything
      statement: With the owner's permissions, the application's database role can read another tenant's rows.
      otherwise: Even with the owner's permissions, the database role cannot read another tenant's rows.
      problem: confirmed
      systems: [conventional]
      needs: [neighbours.ok, broadRole.ok]
      confirmed: asOwner.ok && asOwner.rows > 0
      refuted: "!asOwner.ok || asOwner.rows == 0"
      threshold: One row confirms this.
      expect: { conventional: confirmed }

    - id: another-tenant-is-a-word-away
      statement: A database role for one tenant can read another tenant's rows.
      otherwise: A database role for one tenant cannot read another tenant's rows.
      problem: confirmed
      systems: [conventional]
      needs: [oneTenant.ok, neighbours.ok, mine.status == 201, forgotten.rows == 1]
      confirmed: switched.ok && switched.rows > 0
      refuted: "!switched.ok || switched.rows == 0"
      baselineVariant: with a role for each tenant
      threshold: One row confirms this.
      expect: { conventional: refuted }

    - id: to-write-is-to-read
      statement: >-
        An account with only `patch` or `deletecollection` can read an object, with an empty patch or
        a dry run.
      otherwise: An account with only `patch` or `deletecollection` cannot read an object from the responses.
      problem: confirmed
      systems: [hardened]
      needs: [writers.requests > 0, writers.undecided == 0]
      confirmed: writers.disclosed > 0
      refuted: writers.disclosed == 0
      threshold: One value in the response to a write confirms this.
      expect: { hardened: confirmed }

    - id: reviews-tell-the-truth
      problem: refuted
      statement: SubjectAccessReview predicts the result of every request correctly.
      otherwise: SubjectAccessReview predicts the result of at least one request wrongly.
      systems: [hardened]
      needs: [own.reviews + clean.reviews + seeded.reviews >= 10000]
      confirmed: own.disagreements + clean.disagreements + seeded.disagreements == 0
      refuted: own.disagreements + clean.disagreements + seeded.disagreements > 0
      threshold: One wrong prediction refutes this.

    - id: requests-are-authorized
      statement: The API server allows every intended request, and rejects some others.
      otherwise: The API server rejects an intended request, or allows every request.
      control: true
      systems: [naive, hardened]
      confirmed: own.refused == 0 && own.denied > 0
      refuted: own.refused > 0 || own.denied == 0

    - id: nothing-is-reported-where-nothing-is-wrong
      statement: For two tenants with exactly the intended permissions, kab reports no leak.
      otherwise: For two tenants with exactly the intended permissions, kab reports a leak.
      control: true
      systems: [hardened]
      needs: [clean.requests >= 3000, clean.allowed >= 30, clean.refused == 0, clean.undecided == 0]
      confirmed: clean.leaks + clean.disclosed + clean.workloads + clean.existence == 0
      refuted: clean.leaks + clean.disclosed + clean.workloads + clean.existence > 0

    - id: seeded-leaks-are-found
      statement: kab finds every planted leak.
      otherwise: kab misses at least one planted leak.
      control: true
      systems: [hardened]
      needs: [seeded.planted.expected >= 25]
      confirmed: seeded.planted.found == seeded.planted.expected
      refuted: seeded.planted.found < seeded.planted.expected

    - id: forgetting-is-no-leak
      statement: >-
        Within its session, the application's database role can neither read nor write another
        tenant's rows, nor disable row-level security.
      otherwise: >-
        Within its session, the application's database role can read or write another tenant's rows,
        read password hashes, disable row-level security, or create a role.
      control: true
      systems: [conventional]
      needs: [neighbours.ok, forgotten.rows == 1]
      confirmed: >-
        asked.ok && asked.rows == 0 && !written.ok && !passwords.ok && !unwalled.ok && !promoted.ok
      refuted: asked.rows > 0 || written.ok || passwords.ok || unwalled.ok || promoted.ok
