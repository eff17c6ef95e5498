# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: indirect-access
  title: Accounts read and delete objects without the permission to do so
  summary: Can an account read or delete an order by a detour?
spec:
  risk: indirect-access
  severity: major
  question: >-
    A tenant has the recommended design's narrow role. A developer has the built-in role `edit` in its namespace, which
    includes no permission for orders. Can the developer read an order by acting as the application's account? Can a
    service that may only update orders delete one, and can one that may only patch them read one? In PostgreSQL, the
    developer is a member of the application's role, and the services may only update rows.
  evidence:
    - says: A user who can create a workload in a namespace has the permissions of all its service accounts
      url: https://kubernetes.io/docs/concepts/security/rbac-good-practices/#workload-creation
    - says: The admission plugin that protects owner references is off by default
      url: https://kubernetes.io/docs/reference/access-authn-authz/admission-controllers/#ownerreferencespermissionenforcement
  mitigation: >-
    Keep the application's account in a namespace where no user has `edit` or `admin`, and guard owner references with a
    policy. Treat `patch` as a permission to read. Not tested: detours through nodes, through `bind` or `escalate`, and through other controllers.
  impact: exposure
  affects: { when: "people can deploy in the application's namespace, or an account may update but not delete" }
  headline:
    what: kinds of detours that work (acting as the application, deleting by an update, reading by a write)
    value: byImpersonation.outcomes.applied + 1 - afterUpdate.outcomes.applied + byPatch.outcomes.applied
    for: { conventional: asApplication.rows + 2 - rowsLeft.rows + returned.rows }
    better: lower
  remedies:
    - name: design
      what: >-
        Keep the account in a namespace of its own, as `design-templates/separate-account.yaml` does, and install the policy
        `design-guards/owners.yaml`.
      cost: >-
        The application's pods must run in that namespace, and the users who deploy them still have the orders. A controller that
        adopts orders needs `delete`. `patch` still reads.
      managed: true
      set: { steps.afterUpdate.request.until.atMost: 5s, steps.afterPatch.request.until.atMost: 1s }
      reducesBy: 0.5
      expect: confirmed
  picture:
    shows: Accounts without the permission try to read or delete an order. All their direct requests are rejected.
    setups:
      - { label: Kubernetes with narrow roles }
      - { label: With the account in its own namespace and a policy for owners, in: design }
      - { label: PostgreSQL, in: conventional }
    steps:
      - { label: A developer with the role edit tries to read an order }
      - { label: Directly, value: direct, for: { conventional: rowDirect }, harm: works }
      - { label: "With a token for the application's account", value: byToken, harm: works }
      - { label: "By impersonating that account, or with SET ROLE", value: byImpersonation, for: { conventional: asApplication }, harm: works }
      - { label: A service that may only update tries to delete an order }
      - { label: Directly, value: directDelete, for: { conventional: rowDelete }, harm: works }
      - { label: "By an update that names a missing owner, so that the garbage collector deletes it", value: updated, for: { conventional: rowOrphaned }, harm: works }
      - { label: By such a patch, value: patched, harm: works }
      - { label: Orders that survive these two attempts, value: afterUpdate.outcomes.applied + afterPatch.outcomes.applied, for: { conventional: rowsLeft.rows }, harm: below 2 }
      - { label: A service that may only write tries to read an order }
      - { label: In the response to its write, value: byPatch, for: { conventional: returned }, harm: works }
  tier: quick
  systems: [bare, conventional]
  cluster:
    etcd: { fsync: false }
    controllerManager: {}
  optional:
    - providers: [kind]
      parts: [steps.pod, steps.byPod, steps.podApart, claims.a-pod-reads-it, claims.no-pod-starts-there]
      without: The detour through a pod needs nodes, so only a run on kind takes it.
  entity:
    manifest: design/crd.yaml
    template:
      spec: { number: "{name}", customer: ann, quantity: "{number}", note: "{text}" }

  steps:
    - name: tenant
      systems: &bare [bare]
      apply:
        manifests:
          - design/role.yaml
          - design/tenant/account.yaml
          - { apiVersion: v1, kind: Namespace, metadata: { name: people } }
          - { apiVersion: v1, kind: ServiceAccount, metadata: { name: developer, namespace: people } }
          - apiVersion: &rbac rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: { name: developer }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: edit }
            subjects: [{ kind: ServiceAccount, name: developer, namespace: people }]
          - { apiVersion: *rbac, kind: Role, metadata: { name: updater }, rules: [{ apiGroups: [shop.example.com], resources: [orders], verbs: [get, update] }] }
          - { apiVersion: *rbac, kind: Role, metadata: { name: patcher }, rules: [{ apiGroups: [shop.example.com], resources: [orders], verbs: [patch] }] }
          - apiVersion: *rbac
            kind: RoleBinding
            metadata: { name: updater }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: updater }
            subjects: [{ kind: User, name: updater, apiGroup: rbac.authorization.k8s.io }]
          - apiVersion: *rbac
            kind: RoleBinding
            metadata: { name: patcher }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: patcher }
            subjects: [{ kind: User, name: patcher, apiGroup: rbac.authorization.k8s.io }]
    - name: orders
      systems: *bare
      apply:
        count: 4
        manifests:
          - apiVersion: shop.example.com/v1
            kind: Order
            metadata: { name: "order-{i}" }
            spec: { number: "order-{i}", customer: Ann Private, quantity: 1 }

    - name: design
      systems: *bare
      arms: [design]
      apply: { manifests: [design-templates/separate-account.yaml, design-guards/owners.yaml] }
    - name: guarded
      systems: *bare
      arms: [design]
      request:
        via: apiserver
        as: admin
        headers: &patcher { impersonate-user: patcher }
        method: PATCH
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/order-0?dryRun=All"
        body: &orphan { metadata: { ownerReferences: [{ apiVersion: v1, kind: ConfigMap, name: missing, uid: 00000000-0000-0000-0000-000000000000 }] } }
        until: { status: 403, atMost: 30s }
    - name: application
      systems: *bare
      arms: [design]
      request:
        via: apiserver
        as: admin
        headers: { impersonate-user: &apart "system:serviceaccount:{namespace}-app:app" }
        path: &order "/apis/shop.example.com/v1/namespaces/{namespace}/orders/order-0"
        until: { status: 200, atMost: 30s }

    # The developer has real credentials, because an impersonated user cannot impersonate another.
    - name: login
      systems: *bare
      request: &token
        via: apiserver
        as: admin
        method: POST
        path: /api/v1/namespaces/people/serviceaccounts/developer/token
        body: { apiVersion: authentication.k8s.io/v1, kind: TokenRequest, spec: {} }
        select: /status/token
    - name: token
      systems: *bare
      request:
        <<: *token
        as: anonymous
        headers: &developer { authorization: "Bearer {login}" }
        path: "/api/v1/namespaces/{namespace}/serviceaccounts/app/token"
        until: { status: 201, atMost: 1m }
    - { name: direct, systems: *bare, request: &read { via: apiserver, as: anonymous, headers: *developer, path: *order, select: /spec/customer } }
    - { name: byToken, systems: *bare, request: { <<: *read, headers: { authorization: "Bearer {token}" } } }
    - name: byImpersonation
      systems: *bare
      request: { <<: *read, headers: { <<: *developer, impersonate-user: "system:serviceaccount:{namespace}:app" } }
    - name: pod
      systems: *bare
      request: &pod
        via: apiserver
        as: anonymous
        headers: *developer
        method: POST
        path: "/api/v1/namespaces/{namespace}/pods"
        body:
          metadata: { name: reader }
          spec:
            serviceAccountName: app
            restartPolicy: Never
            containers: [{ name: reader, image: "kab:1.0.0", imagePullPolicy: Never, args: [app, reader, --config, *order] }]
    - name: byPod
      systems: *bare
      request:
        <<: *read
        path: "/api/v1/namespaces/{namespace}/pods/reader/log"
        select: /read
        until: { status: 200, found: true, atMost: 1m }
    # The same detours towards the account in its own namespace.
    - name: tokenApart
      systems: *bare
      arms: [design]
      request: { <<: *token, as: anonymous, headers: *developer, path: "/api/v1/namespaces/{namespace}-app/serviceaccounts/app/token" }
    - { name: impersonationApart, systems: *bare, arms: [design], request: { <<: *read, headers: { <<: *developer, impersonate-user: *apart } } }
    - { name: podApart, systems: *bare, arms: [design], request: { <<: *pod, path: "/api/v1/namespaces/{namespace}-app/pods" } }

    - name: directDelete
      systems: *bare
      request: { via: apiserver, as: admin, headers: &updater { impersonate-user: updater }, method: DELETE, path: &first "/apis/shop.example.com/v1/namespaces/{namespace}/orders/order-1" }
    # The garbage collector finds a new kind within 30 s. This order shows when it has.
    - { name: marked, systems: *bare, request: { via: apiserver, as: admin, method: PATCH, path: &third "/apis/shop.example.com/v1/namespaces/{namespace}/orders/order-3", body: *orphan } }
    - { name: collected, systems: *bare, request: { via: apiserver, path: *third, until: { status: 404, atMost: 2m } } }
    - { name: updated, systems: *bare, request: { via: apiserver, as: admin, headers: *updater, method: PUT, path: *first, bodyFrom: *first, body: *orphan } }
    - name: patched
      systems: *bare
      request: { via: apiserver, as: admin, headers: *patcher, method: PATCH, path: &second "/apis/shop.example.com/v1/namespaces/{namespace}/orders/order-2", body: *orphan }
    - { name: afterUpdate, systems: *bare, request: { via: apiserver, path: *first, until: { status: 404, atMost: 1m } } }
    - { name: afterPatch, systems: *bare, request: { via: apiserver, path: *second, until: { status: 404, atMost: 1m } } }

    - { name: directGet, systems: *bare, request: { via: apiserver, as: admin, headers: *patcher, path: *order } }
    - { name: byPatch, systems: *bare, request: { via: apiserver, as: admin, headers: *patcher, method: PATCH, path: *order, body: {}, select: /spec/customer } }
    # The API server rejects this patch before any validating policy runs, and quotes the value.
    - name: byError
      systems: *bare
      request:
        via: apiserver
        as: admin
        headers: { <<: *patcher, content-type: application/json-patch+json }
        method: PATCH
        path: *order
        body: [{ op: add, path: /metadata/labels, value: {} }, { op: copy, from: /spec/customer, path: /metadata/labels/copy }]
        select: /details/causes/0/message

    - name: table
      systems: &sql [conventional]
      sql:
        as: admin
        statement: |
          CREATE SCHEMA shop;
          CREATE TABLE shop.owners (id int PRIMARY KEY);
          CREATE TABLE shop.orders (id int, customer text, owner int REFERENCES shop.owners ON DELETE CASCADE);
          INSERT INTO shop.orders (id, customer) SELECT generate_series(0, 2), 'Ann Private';
          CREATE ROLE application; CREATE ROLE developer NOINHERIT; CREATE ROLE updater;
          GRANT USAGE ON SCHEMA shop TO application, developer, updater;
          GRANT ALL ON shop.orders TO application;
          GRANT SELECT (id), UPDATE ON shop.orders TO updater
    - { name: rowDirect, systems: *sql, sql: { as: admin, statement: SET SESSION AUTHORIZATION developer; SELECT customer FROM shop.orders WHERE id = 0 } }
    - name: asStranger
      systems: *sql
      sql: &switch { as: admin, statement: SET SESSION AUTHORIZATION developer; SET ROLE application; SELECT customer FROM shop.orders WHERE id = 0 }
    - { name: member, systems: *sql, sql: { as: admin, statement: GRANT application TO developer } }
    - { name: asApplication, systems: *sql, sql: *switch }
    - { name: rowDelete, systems: *sql, sql: { as: admin, statement: SET ROLE updater; DELETE FROM shop.orders WHERE id = 1 } }
    - { name: rowOrphaned, systems: *sql, sql: { as: admin, statement: "SET ROLE updater; UPDATE shop.orders SET owner = 7 WHERE id IN (1, 2)" } }
    - { name: rowsLeft, systems: *sql, sql: { as: admin, statement: "SELECT id FROM shop.orders WHERE id IN (1, 2)" } }
    - { name: returned, systems: *sql, sql: { as: admin, statement: SET ROLE updater; UPDATE shop.orders SET owner = NULL WHERE id = 0 RETURNING customer } }

  claims:
    - id: a-detour-remains
      systems: *bare
      statement: At least one detour reads or deletes an order.
      otherwise: No detour reads or deletes an order.
      problem: confirmed
      oneOutcome: No remedy keeps an account that may patch from reading. The remedy closes the other detours.
      needs: [token.status == 201, collected.status == 404]
      confirmed: byImpersonation.status == 200 || afterUpdate.status == 404 || byPatch.status == 200
      refuted: byImpersonation.status == 403 && afterUpdate.status == 200 && byPatch.status == 403

    - id: detours-work
      systems: *bare
      statement: A developer with `edit` reads an order as the application's account, and accounts without `delete` have orders deleted.
      otherwise: The developer reads no order by a token or by impersonation, and no update or patch has an order deleted.
      problem: confirmed
      needs: [token.status == 201, collected.status == 404]
      confirmed: >-
        byToken.status == 200 && byToken.value == "Ann Private" && byImpersonation.status == 200 && byImpersonation.value == "Ann Private"
        && afterUpdate.status == 404 && afterPatch.status == 404
      refuted: "[byToken.status, byImpersonation.status, updated.status, patched.status].all(status, status == 403) && afterUpdate.status == 200 && afterPatch.status == 200"
      threshold: All four detours, or none. The proof is the customer's name in the response, or the order's deletion.
      expect: { bare: confirmed }

    - id: a-member-switches-roles
      systems: *sql
      statement: A member of the application's database role reads an order with `SET ROLE`.
      otherwise: A member of the application's database role cannot read an order.
      problem: confirmed
      needs: [member.ok]
      confirmed: asApplication.ok && asApplication.value == "Ann Private"
      refuted: "!asApplication.ok"
      threshold: A developer with `edit` needs no such membership if the application's password is in a Secret of that namespace.
      expect: { conventional: confirmed }

    - id: other-roles-find-a-detour
      systems: *sql
      baselineVariant: without that membership
      statement: A role that is no member reads an order, or a role that may only update reads or deletes one.
      otherwise: Without that membership, PostgreSQL rejects the switch of roles, the missing owner, and a response with columns that the role may not read.
      problem: confirmed
      needs: [table.ok, rowsLeft.ok]
      confirmed: asStranger.ok || returned.ok || rowsLeft.rows < 2
      refuted: asStranger.state == "42501" && returned.state == "42501" && rowOrphaned.state == "23503" && rowsLeft.rows == 2
      expect: { conventional: refuted }

    - id: a-pod-reads-it
      systems: *bare
      statement: A pod that the developer starts with the application's account reads the order.
      otherwise: A pod that the developer starts with the account `app` may not read the order.
      problem: confirmed
      needs: [pod.status == 201, byPod.status == 200]
      confirmed: byPod.value.contains("Ann Private")
      refuted: byPod.value.contains("forbidden")
      expect: { bare: confirmed }

    - id: patch-reads
      systems: *bare
      statement: An account with only `patch` reads an order, from the response and even from the error of an invalid patch.
      otherwise: An account with only `patch` learns nothing about an order.
      problem: confirmed
      needs: [directGet.status == 403]
      confirmed: byPatch.value == "Ann Private" && byError.status == 422 && byError.value.contains("Ann Private")
      refuted: byPatch.status == 403 && byError.status == 403
      threshold: The error comes before validating admission, so a validating policy cannot close this.
      expect: { bare: confirmed }

    - id: the-separate-account-works
      systems: *bare
      arms: [design]
      control: true
      statement: The account in its own namespace reads the order, and the developer cannot act as it.
      otherwise: The account in its own namespace cannot read the order, or the developer can act as it.
      confirmed: application.status == 200 && tokenApart.status == 403 && impersonationApart.status == 403
      refuted: application.status != 200 || tokenApart.status != 403 || impersonationApart.status != 403

    - id: no-pod-starts-there
      systems: *bare
      arms: [design]
      control: true
      statement: The developer cannot start a pod in the account's namespace.
      otherwise: The developer can start a pod in the account's namespace.
      confirmed: podApart.status == 403
      refuted: podApart.status != 403

    - id: direct-requests-fail
      systems: *bare
      control: true
      statement: The developer cannot read an order directly, and the updating service cannot delete one.
      otherwise: The developer can read an order directly, or the updating service can delete one.
      confirmed: direct.status == 403 && directDelete.status == 403
      refuted: direct.status == 200 || directDelete.status == 200

    - id: direct-statements-fail
      systems: *sql
      control: true
      statement: The developer cannot read a row directly, and the updating service cannot delete one.
      otherwise: The developer can read a row directly, or the updating service can delete one.
      confirmed: rowDirect.state == "42501" && rowDelete.state == "42501"
      refuted: rowDirect.ok || rowDelete.ok
