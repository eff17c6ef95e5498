# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: design-operations
  title: The recommended design survives upgrades, restores and uninstalls
  summary: Does an ordinary operation lose an order, or hang, because of the recommended design?
spec:
  question: >-
    kab installs the recommended design over 200 orders, and over some older ones that break its limits for labels and
    annotations. It upgrades the CRD and rolls it back, runs the garbage collector and a storage migration, restores an
    exported order as Velero would, removes a tenant, and deletes the application's files twice. Is an order lost, or
    does an operation hang? The rollback follows the upgrade at once, so no order has data in the new field.
  headline: { what: orders that are missing at the end, value: open.stored.missing }
  picture:
    shows: What administrators and controllers do to the recommended design, one after the other.
    setups: [{ label: Result }]
    steps:
      - { label: Add a finalizer to an older order, value: patched, harm: fails }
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
          - design/tenant/account.yaml
    # The API server loads new policies once a second. `guarded` waits for keep-data.yaml, so that file comes last.
    - name: design
      apply:
        manifests:
          - design-guards/keep-fields.yaml
          - design-guards/metadata.yaml
          - design-guards/keep-data.yaml
          - design/priority.yaml
          - design/tenant/quota.yaml
    # Otherwise, the controller manager can need five minutes to count the new kind.
    - name: discovered
      fault: { restart: kube-controller-manager }
    - name: counted
      request:
        as: admin
        path: "/api/v1/namespaces/{namespace}/resourcequotas/orders"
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
    - name: allowed
      request: { as: admin, method: PATCH, path: *crd, body: { metadata: { annotations: { shop.example.com/may-lose-data: "{upgraded}" } } } }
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

    # A tenant leaves, and a GitOps tool restores the label of its namespace too early.
    - name: unlabelled
      request: { as: admin, method: PATCH, path: /api/v1/namespaces/leaving, body: { metadata: { labels: { shop.example.com/tenant: null } } } }
    - name: left
      request: { as: admin, method: DELETE, path: /api/v1/namespaces/leaving, until: { status: 200, atMost: 10s } }
    - name: labelled
      request: { as: admin, method: PATCH, path: /api/v1/namespaces/leaving, body: { metadata: { labels: { shop.example.com/tenant: "true" } } } }
    - name: terminating
      request: { as: admin, path: /apis/shop.example.com/v1/namespaces/leaving/orders/exported, select: /metadata/deletionTimestamp, until: { status: 200, found: true, atMost: 1m } }
    - name: refunded
      request: { as: admin, method: PATCH, path: /apis/shop.example.com/v1/namespaces/leaving/orders/exported, body: { metadata: { finalizers: null } } }
    - name: removed
      request: { as: admin, path: /api/v1/namespaces/leaving, until: { status: 404, atMost: 2m } }

    # Each round deletes all files of the folder `design`.
    - name: uninstalled
      apply: { delete: true, manifests: [design/role.yaml, design/priority.yaml, design/tenant/account.yaml, design/tenant/quota.yaml] }
    - name: crdDeleted
      request: { as: admin, method: DELETE, path: *crd }
    - name: uninstalledAgain
      apply: { delete: true, manifests: [design/role.yaml, design/priority.yaml, design/tenant/account.yaml, design/tenant/quota.yaml] }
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

    - id: a-tenant-can-leave
      statement: The namespace of a tenant is deleted, also if its label comes back during the deletion.
      otherwise: The deletion of a tenant's namespace hangs.
      problem: refuted
      needs: [left.status == 200, labelled.status == 200]
      confirmed: removed.status == 404
      refuted: removed.status != 404
      expect: { bare: confirmed }

    - id: the-guards-are-in-force
      control: true
      statement: The guards reject a long annotation, and only they keep the CRD from being deleted.
      otherwise: The guards are not active, or something else protects the CRD.
      confirmed: counted.found && tooLarge.status == 403 && deletable.status == 200
      refuted: "!counted.found || tooLarge.status != 403 || deletable.status != 200"
