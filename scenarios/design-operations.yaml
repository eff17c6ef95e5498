# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: design-operations
  title: The recommended design survives ordinary operations and a faulty tenant
  summary: Does the recommended design break an ordinary operation, or let one tenant harm another?
spec:
  question: >-
    kab installs the recommended design over 200 orders, and over some older ones that break its limits for labels and
    annotations. With the optional guards and a budget for writes in force, a tenant sends the requests of kubectl. A faulty tenant sends large
    orders, updates in a loop, and stops reading. Then kab upgrades the CRD and rolls it back, runs the garbage collector and a storage migration, restores an
    exported order as Velero would, removes a tenant, and deletes the application's files twice. Is an order lost, does an
    operation fail or hang, or is the other tenant harmed? The rollback follows the upgrade at once, so no order has data in the new field.
  headline: { what: orders that are missing at the end, value: open.stored.missing }
  picture:
    shows: Tenants, administrators and controllers use the recommended design, one after the other.
    setups: [{ label: Result }]
    steps:
      - { label: Add a finalizer to an older order, value: patched, harm: fails }
      - { label: Remove a field, value: fieldRemoved, harm: fails }
      - { label: Delete an owner and keep its dependent, value: orphaned, harm: works, words: { "404": deleted, "200": hangs } }
      - { label: A faulty tenant stores 200 kB of metadata, value: huge, harm: works }
      - { label: "Its clients hang, and another tenant lists", value: otherList, harm: fails }
      - { label: Upgrade the CRD, value: upgraded, harm: fails }
      - { label: "Roll it back, which would drop a field", value: rollbackRejected, harm: works }
      - { label: Roll it back after allowing that once, value: rolledBack, harm: fails }
      - { label: The garbage collector deletes an order, value: collected, harm: works, words: { "404": deleted, "200": hangs } }
      - { label: Restore an export, value: restored, harm: fails }
      - { label: Remove a tenant, value: removed, harm: works, words: { "404": deleted, "200": hangs } }
      - { label: "The application's files are deleted, twice" }
      - { label: Delete the CRD, value: crdDeleted, harm: works }
      - { label: Delete the CRD again, value: crdDeletedAgain, harm: works }
      - { label: Orders that are missing, value: open.stored.missing, harm: above 0 }
  tier: quick
  systems: [bare]
  # The webhook of design-budget/. Its burst lets the faulty tenant fill its quota.
  writeBudget: { perSecond: 25kB, burst: 20MB }
  cluster:
    controllerManager:
      flags: { controllers: "namespace-controller,garbage-collector-controller,resourcequota-controller,storage-version-migrator-controller" }
  entity:
    manifest: design/crd.yaml
    template:
      spec: { number: "{name}", customer: ann, quantity: "{number}", note: "{text}", address: { street: 1 Main Street, city: Springfield } }

  steps:
    - name: open
      seed: { count: 200, payload: { size: 800B } }
    - name: older
      apply:
        filler: 300B
        manifests:
          - { apiVersion: v1, kind: Namespace, metadata: { name: leaving, labels: { shop.example.com/tenant: "true" } } }
          - apiVersion: shop.example.com/v1
            kind: Order
            metadata: &oversized
              name: old
              labels: { a: a, b: a, c: a, d: a, e: a, f: a, g: a, h: a, i: a }
              annotations: { note: "{filler}" }
            spec: { number: old, customer: ann, quantity: 1 }
          - apiVersion: shop.example.com/v1
            kind: Order
            metadata: { <<: *oversized, name: parent }
            spec: { number: parent, customer: ann, quantity: 1 }
          - apiVersion: shop.example.com/v1
            kind: Order
            metadata: { <<: *oversized, name: exported, namespace: leaving, finalizers: [shop.example.com/refund] }
            spec: { number: exported, customer: bob, quantity: 7 }

    # The installation.
    - name: tenant
      apply:
        manifests:
          - { apiVersion: v1, kind: Namespace, metadata: { name: "{namespace}", labels: { shop.example.com/tenant: "true" } } }
          - design/role.yaml
          - design/split-roles.yaml
          - design/tenant/account.yaml
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: { name: checkout }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: shop-place-orders }
            subjects: [{ kind: ServiceAccount, name: checkout }]
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: { name: payments }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: shop-order-status }
            subjects: [{ kind: ServiceAccount, name: payments }]
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: { name: velero }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin }
            subjects: [{ kind: ServiceAccount, name: velero, namespace: velero }]
    # The API server loads new policies once a second. `guarded` waits for keep-data.yaml, so that file comes last.
    - name: design
      apply:
        manifests:
          - design-guards/keep-fields.yaml
          - design-guards/metadata.yaml
          - design-guards/owners.yaml
          - design-guards/keep-choices.yaml
          - design-guards/keep-data.yaml
          - design/priority.yaml
          - design-backup/account.yaml
          - design-templates/tenant-priority.yaml
          - design/tenant/quota.yaml
    - name: faultyTenant
      apply: { namespaces: 1, manifests: [design/tenant/account.yaml, design/tenant/quota.yaml, design-templates/tenant-priority.yaml] }
    # Otherwise, the controller manager can need five minutes to count the new kind.
    - name: discovered
      fault: { restart: kube-controller-manager }
    - name: counted
      request:
        as: admin
        path: "/api/v1/namespaces/{namespace}/resourcequotas/orders"
        select: /status/used/count~1orders.shop.example.com
        until: { status: 200, found: true, atMost: 6m }
    - name: countedFaulty
      request:
        as: admin
        path: "/api/v1/namespaces/{namespace}-0/resourcequotas/orders"
        select: /status/used/count~1orders.shop.example.com
        until: { status: 200, found: true, atMost: 6m }
    - name: guarded
      request: { as: admin, method: DELETE, path: "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/orders.shop.example.com?dryRun=All", until: { status: 403, atMost: 30s } }
    - name: tooLarge
      request:
        method: PATCH
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/old"
        body: { metadata: { annotations: { more: "{filler}" } } }
        filler: 300B
    # As kubectl apply and operator frameworks do.
    - name: patched
      request:
        as: admin
        headers: { impersonate-user: "system:serviceaccount:{namespace}:app" }
        method: PATCH
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/old"
        body: { metadata: { finalizers: [shop.example.com/refund] } }
    - name: released
      request: { method: PATCH, path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/old", body: { metadata: { finalizers: null } }, select: /metadata/resourceVersion }

    # From here on, the optional guard is in force, too. role-without-patch.yaml is left out, because kubectl needs patches.
    - name: optional
      apply: { manifests: [design-optional/finalizers-at-creation.yaml] }
    - name: lateFinalizer
      request:
        method: PATCH
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/old?dryRun=All"
        body: { metadata: { finalizers: [shop.example.com/late] } }
        until: { status: 403, atMost: 30s }

    # The requests of kubectl, from the tenant's account.
    - name: created
      request: &app
        as: admin
        headers: { impersonate-user: &account "system:serviceaccount:{namespace}:app" }
        method: POST
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders?fieldManager=kubectl-client-side-apply"
        deadline: 1m
        filler: 1000B
        body:
          apiVersion: shop.example.com/v1
          kind: Order
          metadata:
            name: daily
            finalizers: [shop.example.com/refund]
            annotations: { kubectl.kubernetes.io/last-applied-configuration: '{"spec":{"note":"{filler}"}}' }
          spec: { number: daily, customer: ann, quantity: 1, note: "{filler}", express: false }
    - name: applied
      request: { <<: *app, method: PATCH, path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/daily?fieldManager=kubectl-client-side-apply", body: { spec: { quantity: 2 } } }
    - name: edited
      request: { <<: *app, method: PATCH, path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/daily?fieldManager=kubectl-edit", body: { spec: { customer: bob } } }
    - name: labelAdded
      request: { <<: *app, method: PATCH, path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/daily?fieldManager=kubectl-label", body: { metadata: { labels: { paid: "no" } } } }
    - name: labelRemoved
      request: { <<: *app, method: PATCH, path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/daily?fieldManager=kubectl-label", body: { metadata: { labels: { paid: null } } } }
    - name: fieldRemoved
      request: { <<: *app, method: PATCH, path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/daily?fieldManager=kubectl-edit", body: { spec: { express: null } } }
    - name: finalizerRemoved
      request: { <<: *app, method: PATCH, path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/daily?fieldManager=kubectl-patch", body: { metadata: { finalizers: null } } }
    - name: paid
      request: { <<: *app, method: PATCH, path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/daily/status?fieldManager=controller", body: { status: { phase: Paid } } }
    - name: appliedOnServer
      request:
        <<: *app
        headers: { impersonate-user: *account, content-type: application/apply-patch+yaml }
        method: PATCH
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/daily?fieldManager=kubectl&force=true"
        body: { apiVersion: shop.example.com/v1, kind: Order, metadata: { name: daily }, spec: { number: daily, customer: ann, quantity: 1 } }
    - name: replaced
      request: { <<: *app, method: PUT, path: &daily "/apis/shop.example.com/v1/namespaces/{namespace}/orders/daily", bodyFrom: *daily, body: { spec: { quantity: 3 } } }
    # `kubectl get -o yaml`, and `kubectl create` with another name.
    - name: imported
      request: { <<: *app, bodyFrom: *daily, body: { metadata: { name: copy, uid: null, resourceVersion: null }, spec: { number: copy } } }
    - name: deleted
      request: { as: admin, headers: { impersonate-user: *account }, method: DELETE, path: *daily }

    # A delete in the background, and one that orphans its dependents. The one in the foreground follows below.
    - name: owners
      request: { <<: *app, repeat: 2, select: /metadata/uid, body: { apiVersion: shop.example.com/v1, kind: Order, metadata: { name: "owner-{i}" }, spec: { number: "owner-{i}", customer: ann, quantity: 1 } } }
    - name: dependents
      request:
        <<: *app
        repeat: 2
        paired: true
        body:
          apiVersion: shop.example.com/v1
          kind: Order
          metadata: { name: "dependent-{i}", ownerReferences: [{ apiVersion: shop.example.com/v1, kind: Order, name: "owner-{i}", uid: "{owners}" }] }
          spec: { number: "dependent-{i}", customer: ann, quantity: 1 }
    - { name: inBackground, request: { method: DELETE, path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/owner-0?propagationPolicy=Background" } }
    - { name: orphaning, request: { method: DELETE, path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/owner-1?propagationPolicy=Orphan" } }
    - { name: cascaded, request: { path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/dependent-0", until: { status: 404, atMost: 1m } } }
    - { name: orphaned, request: { path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/owner-1", until: { status: 404, atMost: 1m } } }
    - { name: orphan, request: { path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/dependent-1" } }

    # Two services with the split roles share an order.
    - name: placed
      request:
        <<: *app
        headers: &checkout { impersonate-user: "system:serviceaccount:{namespace}:checkout" }
        body: { apiVersion: shop.example.com/v1, kind: Order, metadata: { name: split }, spec: { number: split, customer: ann, quantity: 1 }, status: { phase: Paid } }
        select: /status/phase
    - { name: amended, request: &amend { as: admin, headers: *checkout, method: PATCH, path: &split "/apis/shop.example.com/v1/namespaces/{namespace}/orders/split", body: { spec: { quantity: 2 } } } }
    - { name: selfPaid, request: &pay { <<: *amend, path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/split/status", body: { status: { phase: Paid } } } }
    - { name: paymentRecorded, request: { <<: *pay, headers: &payments { impersonate-user: "system:serviceaccount:{namespace}:payments" } } }
    - { name: paymentAmends, request: { <<: *amend, headers: *payments } }
    - name: disowned
      request: &disown { <<: *amend, body: { metadata: { ownerReferences: [{ apiVersion: shop.example.com/v1, kind: Order, name: old, uid: wrong }] } } }
    # A write of the status ignores the metadata.
    - name: disownedByStatus
      request: { <<: *disown, headers: *payments, path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/split/status", select: /metadata/ownerReferences }
    - { name: adopted, request: { <<: *disown, headers: { impersonate-user: *account }, path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/split?dryRun=All" } }

    # A faulty tenant tries to enlarge its orders, and fills its quota with orders of 10 kB.
    - name: huge
      request: &faulty
        as: admin
        headers: &asFaulty { impersonate-user: "system:serviceaccount:{namespace}-0:app" }
        method: POST
        path: &theirs "/apis/shop.example.com/v1/namespaces/{namespace}-0/orders"
        filler: 200kB
        body:
          apiVersion: shop.example.com/v1
          kind: Order
          metadata: { name: huge, labels: { velero.io/restore-name: fake }, annotations: { a: "{filler}" } }
          spec: { number: huge, customer: eve, quantity: 1 }
    - name: hugeOwner
      request:
        <<: *faulty
        body:
          apiVersion: shop.example.com/v1
          kind: Order
          metadata: { name: owned, ownerReferences: [{ apiVersion: example.com/v1, kind: Unknown, name: "{filler}", uid: a }] }
          spec: { number: owned, customer: eve, quantity: 1 }
    - name: filled
      request:
        <<: *faulty
        filler: 4000B
        repeat: 1010
        inFlight: 8
        body:
          apiVersion: shop.example.com/v1
          kind: Order
          metadata: { name: "large-{i}", annotations: { a-configuration: "{filler}", b-configuration: "{filler}" } }
          spec: { number: "large-{i}", customer: eve, quantity: 1 }
    - name: hugeFields
      request:
        <<: *faulty
        method: PATCH
        path: &first "/apis/shop.example.com/v1/namespaces/{namespace}-0/orders/large-0"
        body:
          metadata:
            managedFields: [{ manager: a, operation: Apply, apiVersion: shop.example.com/v1, fieldsType: FieldsV1, fieldsV1: { "f:{filler}": {} } }]
    - { name: hugePrefix, request: { <<: *faulty, method: PATCH, path: *first, body: { metadata: { generateName: "{filler}" } } } }

    # Then it updates in a loop, and its clients hang. So do agents in kube-system that read the orders of all tenants.
    - name: agent
      apply:
        manifests:
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: ClusterRoleBinding
            metadata: { name: shop-agent }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: shop-orders }
            subjects: [{ kind: ServiceAccount, name: agent, namespace: kube-system }]
    - name: agentReads
      request:
        as: admin
        headers: { impersonate-user: "system:serviceaccount:kube-system:agent" }
        path: /apis/shop.example.com/v1/orders
        until: { status: 200, atMost: 30s }
    - name: hung
      request: { as: admin, headers: *asFaulty, path: *theirs, repeat: 6, inFlight: 6, stall: 20s, deadline: 20s }
    - name: hungAgents
      parallel: true
      request: { as: admin, headers: { impersonate-user: "system:serviceaccount:kube-system:agent" }, path: /apis/shop.example.com/v1/orders, repeat: 6, inFlight: 6, stall: 20s, deadline: 20s }
    - name: looped
      parallel: true
      request: { <<: *faulty, method: PATCH, path: *first, body: { spec: { note: "{i}" } }, repeat: 300, within: 15s }
    - name: otherList
      parallel: true
      after: 3s
      request: &other { as: admin, headers: { impersonate-user: *account }, path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders", deadline: 1m }
    - { name: otherWatch, parallel: true, after: 3s, request: { <<: *other, path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders?watch=1&timeoutSeconds=3", select: /0/type } }
    - { name: otherCreate, parallel: true, after: 3s, request: { <<: *app, body: { apiVersion: shop.example.com/v1, kind: Order, metadata: { name: unharmed }, spec: { number: unharmed, customer: ann, quantity: 1 } } } }
    - name: controllerList
      parallel: true
      after: 3s
      request: { as: admin, headers: { impersonate-user: "system:serviceaccount:kube-system:namespace-controller" }, path: "/apis/shop.example.com/v1/orders?limit=1", deadline: 1m }
    - name: backupList
      parallel: true
      after: 3s
      request: &backup { as: admin, headers: { impersonate-user: "system:serviceaccount:shop-backup:backup" }, path: "/apis/shop.example.com/v1/orders?limit=1", deadline: 1m }
    - { name: backupOfTenant, parallel: true, after: 3s, request: { <<: *backup, path: "/apis/shop.example.com/v1/namespaces/{namespace}-0/orders?limit=1" } }
    # The migration below would need a minute for these orders. On a slow machine, one request does not delete them all.
    - name: clearRejected
      request: { as: admin, method: DELETE, path: "/apis/shop.example.com/v1/namespaces/{namespace}-0/orders?dryRun=All" }
    - name: disposable
      request: { as: admin, method: PATCH, path: "/api/v1/namespaces/{namespace}-0", body: { metadata: { labels: { shop.example.com/disposable: "true" } } } }
    - name: cleared
      request:
        as: admin
        method: DELETE
        path: "/apis/shop.example.com/v1/namespaces/{namespace}-0/orders?fieldSelector=metadata.name!=large-0"
        deadline: 1m
        until: { status: 200, atMost: 5m }

    # First aid stops the faulty account, and stays in force for all that follows.
    - name: account
      request:
        as: admin
        headers: *asFaulty
        method: POST
        path: /apis/authentication.k8s.io/v1/selfsubjectreviews
        body: { apiVersion: authentication.k8s.io/v1, kind: SelfSubjectReview }
        select: /status/userInfo/username
    - { name: firstAid, apply: { manifests: [design-templates/stop-writer.yaml] } }
    - { name: stopped, request: { <<: *faulty, method: PATCH, path: *first, body: { spec: { note: stopped } }, until: { status: 403, atMost: 30s } } }

    # An upgrade, and its rollback.
    - name: upgraded
      request:
        as: admin
        method: PATCH
        path: &crd "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/orders.shop.example.com"
        headers: &jsonPatch { content-type: application/json-patch+json }
        body: [{ op: add, path: &gift "/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/gift", value: { type: boolean } }]
        select: /metadata/generation
    - name: rollbackRejected
      request:
        as: admin
        method: PATCH
        path: *crd
        headers: *jsonPatch
        body: [{ op: remove, path: *gift }]
    - name: crdUid
      request: { as: admin, path: *crd, select: /metadata/uid }
    # A rejection proposes a deadline in one hour, but a scenario has no date.
    - name: allowed
      request: { as: admin, method: PATCH, path: *crd, body: { metadata: { annotations: { shop.example.com/may-lose-data: "{crdUid}.{upgraded}.9999999999" } } } }
    - name: rolledBack
      request:
        as: admin
        method: PATCH
        path: *crd
        headers: *jsonPatch
        body: [{ op: remove, path: *gift }]
    - name: nextRemoval
      request:
        as: admin
        method: PATCH
        path: *crd
        headers: *jsonPatch
        body: [{ op: remove, path: "/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/note" }]
    - name: retyped
      request:
        as: admin
        method: PATCH
        path: *crd
        headers: *jsonPatch
        body: [{ op: replace, path: "/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/address/properties/city/type", value: integer }]
    - name: unserved
      request: { as: admin, method: PATCH, path: *crd, headers: *jsonPatch, body: [{ op: replace, path: /spec/versions/0/served, value: false }] }
    - name: statusMerged
      request: { as: admin, method: PATCH, path: *crd, headers: *jsonPatch, body: [{ op: remove, path: /spec/versions/0/subresources }] }

    # The garbage collector must patch the older order, to remove its own finalizer.
    - name: parent
      request: { path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/parent", select: /metadata/uid }
    - name: child
      request:
        method: POST
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders"
        body:
          apiVersion: shop.example.com/v1
          kind: Order
          metadata: { name: child, ownerReferences: [{ apiVersion: shop.example.com/v1, kind: Order, name: parent, uid: "{parent}", blockOwnerDeletion: true }] }
          spec: { number: child, customer: ann, quantity: 1 }
        until: { status: 201, atMost: 30s }
    - name: parentDeleted
      request: { method: DELETE, path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/parent?propagationPolicy=Foreground" }
    - name: collected
      request: { path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/parent", until: { status: 404, atMost: 1m } }

    # Kubernetes rewrites all orders in a new storage version.
    - name: secondVersion
      request:
        as: admin
        method: PATCH
        path: *crd
        headers: *jsonPatch
        body:
          - { op: copy, from: /spec/versions/0, path: /spec/versions/- }
          - { op: replace, path: /spec/versions/0/storage, value: false }
          - { op: replace, path: /spec/versions/1/name, value: v2 }
    - name: served
      request: { as: admin, path: "/apis/shop.example.com/v2/namespaces/{namespace}/orders/old", until: { status: 200, atMost: 30s } }
    - name: migration
      apply:
        manifests:
          - apiVersion: storagemigration.k8s.io/v1
            kind: StorageVersionMigration
            metadata: { name: orders }
            spec: { resource: { group: shop.example.com, resource: orders } }
    - name: migrated
      request: { as: admin, path: *crd, select: /status/storedVersions/0, until: { status: 200, value: v2, atMost: 3m } }
    - name: rewritten
      request: { path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/old", select: /metadata/resourceVersion }

    # Velero restores an order into another namespace: without the fields of the server, and with two more labels.
    - name: restored
      request:
        as: admin
        headers: { impersonate-user: "system:serviceaccount:velero:velero" }
        method: POST
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders"
        bodyFrom: /apis/shop.example.com/v1/namespaces/leaving/orders/exported
        body:
          metadata:
            namespace: "{namespace}"
            uid: null
            resourceVersion: null
            finalizers: null
            labels: { velero.io/backup-name: daily, velero.io/restore-name: daily-1 }
        select: /spec/quantity
        until: { status: 201, atMost: 30s }

    # A namespace is deleted before its order, and a GitOps tool restores its label.
    - name: unlabelled
      request: { as: admin, method: PATCH, path: /api/v1/namespaces/leaving, body: { metadata: { labels: { shop.example.com/tenant: null } } } }
    - name: left
      request: { as: admin, method: DELETE, path: /api/v1/namespaces/leaving, until: { status: 200, atMost: 10s } }
    - name: labelled
      request: { as: admin, method: PATCH, path: /api/v1/namespaces/leaving, body: { metadata: { labels: { shop.example.com/tenant: "true" } } } }
    # The namespace controller writes its conditions after it has tried to delete each kind.
    - name: emptied
      request: { as: admin, path: /api/v1/namespaces/leaving, select: /status/conditions/0/type, until: { status: 200, found: true, atMost: 1m } }
    - name: spared
      request: { as: admin, path: /apis/shop.example.com/v1/namespaces/leaving/orders/exported, select: /metadata/deletionTimestamp }
    - name: terminating
      request: { as: admin, method: DELETE, path: /apis/shop.example.com/v1/namespaces/leaving/orders/exported }
    - name: refunded
      request: { as: admin, method: PATCH, path: /apis/shop.example.com/v1/namespaces/leaving/orders/exported, body: { metadata: { finalizers: null } } }
    - name: removed
      request: { as: admin, path: /api/v1/namespaces/leaving, until: { status: 404, atMost: 2m } }

    # A tenant moves its account into a namespace of its own.
    - { name: moved, apply: { manifests: [design-templates/separate-account.yaml] } }
    - name: oldAccount
      request: { <<: *other, until: { status: 403, atMost: 30s } }
    - name: newAccount
      request: { <<: *other, headers: { impersonate-user: "system:serviceaccount:{namespace}-app:app" } }

    # Each round deletes all files of the folder `design`.
    - name: uninstalled
      apply: { delete: true, manifests: [design/role.yaml, design/split-roles.yaml, design/priority.yaml, design/tenant/account.yaml, design/tenant/quota.yaml] }
    - name: crdDeleted
      request: { as: admin, method: DELETE, path: *crd }
    - name: uninstalledAgain
      apply: { delete: true, manifests: [design/role.yaml, design/split-roles.yaml, design/priority.yaml, design/tenant/account.yaml, design/tenant/quota.yaml] }
    - name: crdDeletedAgain
      request: { as: admin, method: DELETE, path: *crd }
    - name: kept
      check: { stored: open }
    - name: unguarded
      apply: { delete: true, manifests: [design-guards/keep-data.yaml] }
    - name: deletable
      request: { as: admin, method: DELETE, path: "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/orders.shop.example.com?dryRun=All", until: { status: 200, atMost: 30s } }

  claims:
    - id: no-order-is-lost
      statement: After all operations, and after deleting the application's files twice, every order is stored.
      otherwise: An operation deletes orders.
      problem: refuted
      oneOutcome: The control check shows that the CRD can be deleted as soon as its guard is.
      needs: [open.stored.expected == 200]
      confirmed: open.stored.missing == 0 && crdDeleted.status == 403 && crdDeletedAgain.status == 403
      refuted: open.stored.missing > 0 || crdDeleted.status == 200 || crdDeletedAgain.status == 200
      expect: { bare: confirmed }

    - id: patches-work
      statement: The tenant's account can patch an older order, and add a finalizer to it.
      otherwise: The design rejects the patches of GitOps tools and operator frameworks.
      problem: refuted
      confirmed: patched.status == 200 && released.status == 200
      refuted: patched.status != 200 || released.status != 200
      expect: { bare: confirmed }

    - id: ordinary-requests-work
      statement: >-
        With the optional guards, a tenant can apply, edit, label, replace, export and delete an order, and remove its fields,
        labels and finalizers.
      otherwise: A guard rejects an ordinary request of kubectl.
      problem: refuted
      confirmed: >-
        [created.status, applied.status, edited.status, labelAdded.status, labelRemoved.status, fieldRemoved.status, finalizerRemoved.status,
        paid.status, appliedOnServer.status, replaced.status, imported.status, deleted.status].all(status, status < 300)
      refuted: >-
        [created.status, applied.status, edited.status, labelAdded.status, labelRemoved.status, fieldRemoved.status, finalizerRemoved.status,
        paid.status, appliedOnServer.status, replaced.status, imported.status, deleted.status].exists(status, status >= 300)
      expect: { bare: confirmed }

    - id: cascading-deletes-work
      statement: A delete in the background removes the dependent order, and one that orphans it keeps it.
      otherwise: A cascading delete hangs, or deletes an order that it should keep.
      problem: refuted
      needs: [dependents.outcomes.applied == 2, inBackground.status == 200, orphaning.status == 200]
      confirmed: cascaded.status == 404 && orphaned.status == 404 && orphan.status == 200
      refuted: cascaded.status != 404 || orphaned.status != 404 || orphan.status != 200
      expect: { bare: confirmed }

    - id: the-roles-stay-apart
      statement: With the split roles, one service places and changes an order, and only the other marks it as paid. Neither can change its owner, but the tenant's account can.
      otherwise: A service with a split role cannot do its own work, or can do more.
      problem: refuted
      confirmed: >-
        placed.status == 201 && !placed.found && !disownedByStatus.found && [amended.status, paymentRecorded.status, adopted.status].all(status, status == 200)
        && [selfPaid.status, paymentAmends.status, disowned.status].all(status, status == 403)
      refuted: >-
        placed.status != 201 || placed.found || disownedByStatus.found || [amended.status, paymentRecorded.status, adopted.status].exists(status, status != 200)
        || [selfPaid.status, paymentAmends.status, disowned.status].exists(status, status != 403)
      expect: { bare: confirmed }

    - id: the-account-can-move
      statement: After its account has moved to a separate namespace, only the new account reads the tenant's orders.
      otherwise: The old account keeps its access, or the new one has none.
      problem: refuted
      confirmed: oldAccount.status == 403 && newAccount.status == 200
      refuted: oldAccount.status != 403 || newAccount.status != 200
      expect: { bare: confirmed }

    - id: a-faulty-tenant-is-bounded
      statement: A faulty tenant cannot store 200 kB of metadata, also not with Velero's label, or more orders than its quota.
      otherwise: A faulty tenant stores 200 kB of metadata, or more orders than its quota.
      problem: refuted
      needs: [filled.outcomes.applied >= 900]
      confirmed: "[huge.status, hugeOwner.status, hugeFields.status, hugePrefix.status].all(status, status == 403) && filled.outcomes.applied <= 1000"
      refuted: "[huge.status, hugeOwner.status, hugeFields.status, hugePrefix.status].exists(status, status < 300) || filled.outcomes.applied > 1000"
      expect: { bare: confirmed }

    - id: the-other-tenant-is-unharmed
      statement: >-
        While that tenant loops and its clients hang, another tenant can list, watch and create orders, and the namespace
        controller can list them.
      otherwise: The faulty tenant blocks another tenant, or the namespace controller.
      problem: refuted
      needs: [hung.outcomes.applied < hung.attempts, looped.outcomes.applied > 0]
      confirmed: otherList.outcomes.applied + otherWatch.outcomes.applied + otherCreate.outcomes.applied + controllerList.outcomes.applied == 4 && otherWatch.value == "ADDED"
      refuted: otherList.outcomes.applied + otherWatch.outcomes.applied + otherCreate.outcomes.applied + controllerList.outcomes.applied < 4
      threshold: The loop lasts seconds. One of minutes can fill etcd for all tenants, as `update-rate-limit` shows.
      expect: { bare: confirmed }

    - id: a-backup-can-list
      statement: While those clients hang, the backup account lists their orders.
      otherwise: Hung clients block the backup account.
      problem: refuted
      needs: [hung.outcomes.applied < hung.attempts, hungAgents.outcomes.applied < hungAgents.attempts]
      confirmed: backupList.outcomes.applied + backupOfTenant.outcomes.applied == 2
      refuted: backupList.outcomes.applied + backupOfTenant.outcomes.applied < 2
      expect: { bare: confirmed }

    - id: the-level-covers-kube-system
      statement: The LISTs of an agent in kube-system wait in the design's priority level.
      otherwise: The LISTs of an agent in kube-system bypass the design's priority level.
      problem: refuted
      needs: [agentReads.status == 200]
      confirmed: hungAgents.outcomes.applied < hungAgents.attempts
      refuted: hungAgents.outcomes.applied == hungAgents.attempts
      expect: { bare: confirmed }

    - id: a-rollback-works
      statement: A rollback passes once it is allowed by an annotation, and later changes that can lose data are still rejected.
      otherwise: A rollback cannot be allowed, or the guard accepts a change that can lose data.
      problem: refuted
      needs: [upgraded.status == 200]
      confirmed: rolledBack.status == 200 && [rollbackRejected.status, nextRemoval.status, retyped.status, unserved.status, statusMerged.status].all(status, status == 403)
      refuted: rolledBack.status != 200 || [rollbackRejected.status, nextRemoval.status, retyped.status, unserved.status, statusMerged.status].exists(status, status != 403)
      expect: { bare: confirmed }

    - id: controllers-finish
      statement: The garbage collector and a storage migration finish on orders that are older than the limits.
      otherwise: The garbage collector or a storage migration hangs on an older order.
      problem: refuted
      needs: [child.status == 201, parentDeleted.status == 200, served.status == 200]
      confirmed: collected.status == 404 && migrated.value == "v2" && rewritten.value != released.value
      refuted: collected.status != 404 || migrated.value != "v2" || rewritten.value == released.value
      expect: { bare: confirmed }

    - id: a-restore-works
      statement: An exported order with nine labels and a long annotation can be restored, with the two labels that Velero adds.
      otherwise: The design rejects the restore of an exported order.
      problem: refuted
      confirmed: restored.status == 201
      refuted: restored.status != 201
      expect: { bare: confirmed }

    - id: no-label-is-needed
      statement: A namespace without the label keeps its orders, when a client deletes their collection or the namespace.
      otherwise: One request deletes the orders of a namespace without the label.
      problem: refuted
      needs: [left.status == 200, emptied.found]
      confirmed: clearRejected.status == 403 && spared.status == 200 && !spared.found
      refuted: clearRejected.status != 403 || spared.status != 200 || spared.found
      expect: { bare: confirmed }

    - id: a-tenant-can-leave
      statement: The namespace of a tenant is deleted once its orders are, also if its label comes back during the deletion.
      otherwise: The deletion of a tenant's namespace hangs.
      problem: refuted
      needs: [left.status == 200, labelled.status == 200]
      confirmed: removed.status == 404
      refuted: removed.status != 404
      expect: { bare: confirmed }

    - id: the-guards-are-in-force
      control: true
      statement: The guards reject a long annotation, a late finalizer and a stopped account, and only they keep the CRD from being deleted.
      otherwise: The guards are not active, or something else protects the CRD.
      confirmed: counted.found && tooLarge.status == 403 && lateFinalizer.status == 403 && stopped.status == 403 && deletable.status == 200
      refuted: "!counted.found || tooLarge.status != 403 || lateFinalizer.status != 403 || stopped.status != 403 || deletable.status != 200"
