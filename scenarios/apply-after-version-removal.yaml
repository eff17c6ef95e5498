# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: apply-after-version-removal
  title: After you remove a CRD version, server-side apply can fail for older objects
  summary: Does server-side apply still work after you migrate all objects and remove the old version?
spec:
  risk: apply-after-version-removal
  severity: major
  question: >-
    One client applies 20 orders in version v1. The CRD then stores v2, and a second client applies
    another field in v2, which migrates every order. An administrator removes v1 from `storedVersions` and
    from the CRD. The first client's entry in `managedFields` still names v1. Can the second client still
    apply?
  evidence:
    - says: An entry in managedFields for a removed version blocks server-side apply
      url: https://github.com/kubernetes/kubernetes/issues/111937
    - says: After an upgrade of the Knative operator, users could not apply their objects
      url: https://github.com/knative/operator/issues/1184
  mitigation: >-
    Before you remove a version, let every field manager apply its fields in the new version. If the
    version is already removed, reset `managedFields`.
  impact: outage
  affects: { when: "you remove a version of a CRD, and clients use server-side apply" }
  headline:
    what: server-side applies that fail after the old version was removed
    value: applied.attempts - applied.outcomes.applied
    of: applied.attempts
    better: lower
  remedies:
    - name: apply-in-new-version
      what: Before the removal, let every field manager apply its fields in the new version.
      cost: One write for each object and field manager, also for managers that no longer run.
      managed: true
      expect: refuted
    - name: reset-managed-fields
      what: After the removal, reset `managedFields` of each object with a merge patch.
      cost: The owners of all fields are lost. Clients must force their next change of an existing field.
      managed: true
      set:
        steps.applied.request.path: "/apis/shop.example.com/v2/namespaces/{namespace}/orders/order-{i}?fieldManager=shipping&force=true"
      expect: refuted
  noBaseline: PostgreSQL has no API versions, and does not record which client owns a field.
  picture:
    shows: Two clients apply fields to 20 orders, while the CRD moves from v1 to v2.
    setups:
      - { label: No remedy }
      - { label: Apply again in v2, in: apply-in-new-version }
      - { label: Reset managedFields, in: reset-managed-fields }
    steps:
      - { label: One client applies in v1, value: made, harm: fails }
      - { label: Another client applies in v2, value: migrated, harm: fails }
      - { label: The first client applies in v2, value: reapplied, harm: fails }
      - { label: v1 is removed from the CRD }
      - { label: Reset managedFields, value: reset, harm: fails }
      - { label: The other client applies again, value: applied, harm: fails }
      - { label: It applies with force, value: forced, harm: fails }
  tier: quick
  systems: [bare]
  # Speed and durability of etcd do not matter here.
  cluster: { etcd: { fsync: false } }

  steps:
    - name: definition
      apply:
        until: served
        manifests:
          - apiVersion: apiextensions.k8s.io/v1
            kind: CustomResourceDefinition
            metadata: { name: orders.shop.example.com }
            spec:
              group: shop.example.com
              scope: Namespaced
              names: { plural: orders, singular: order, kind: Order }
              versions:
                - { name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } } }
    - name: made
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/order-{i}?fieldManager=sales"
        headers: { content-type: application/apply-patch+yaml }
        body: { apiVersion: shop.example.com/v1, kind: Order, metadata: { name: "order-{i}" }, spec: { article: tea } }
        repeat: 20
    - name: moved
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: /apis/apiextensions.k8s.io/v1/customresourcedefinitions/orders.shop.example.com
        body:
          spec:
            versions:
              - { name: v1, served: true, storage: false, schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } } }
              - { name: v2, served: true, storage: true, schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } } }
    - name: served
      request:
        via: apiserver
        as: admin
        path: "/apis/shop.example.com/v2/namespaces/{namespace}/orders"
        until: { status: 200, atMost: 30s }
    # Each write stores the order in v2.
    - name: migrated
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: "/apis/shop.example.com/v2/namespaces/{namespace}/orders/order-{i}?fieldManager=shipping"
        headers: { content-type: application/apply-patch+yaml }
        body: { apiVersion: shop.example.com/v2, kind: Order, metadata: { name: "order-{i}" }, spec: { carrier: rail } }
        repeat: 20
    - name: reapplied
      arms: [apply-in-new-version]
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: "/apis/shop.example.com/v2/namespaces/{namespace}/orders/order-{i}?fieldManager=sales"
        headers: { content-type: application/apply-patch+yaml }
        body: { apiVersion: shop.example.com/v2, kind: Order, metadata: { name: "order-{i}" }, spec: { article: tea } }
        repeat: 20

    - name: recorded
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: /apis/apiextensions.k8s.io/v1/customresourcedefinitions/orders.shop.example.com/status
        body: { status: { storedVersions: [v2] } }
    - name: removed
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: /apis/apiextensions.k8s.io/v1/customresourcedefinitions/orders.shop.example.com
        headers: { content-type: application/json-patch+json }
        body: [{ op: remove, path: /spec/versions/0 }]
    - name: removedInForce
      request:
        via: apiserver
        as: admin
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders"
        until: { status: 404, atMost: 30s }
    # The API server replaces the storage of the CRD just after it stops serving v1.
    - name: replaced
      wait: { until: elapsed, atMost: 1s }
    - name: listed
      request:
        via: apiserver
        as: admin
        path: "/apis/shop.example.com/v2/namespaces/{namespace}/orders"
        select: /items
        until: { status: 200, atMost: 30s }

    - name: reset
      arms: [reset-managed-fields]
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: "/apis/shop.example.com/v2/namespaces/{namespace}/orders/order-{i}"
        body: { metadata: { managedFields: [{}] } }
        repeat: 20
    - name: applied
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: "/apis/shop.example.com/v2/namespaces/{namespace}/orders/order-{i}?fieldManager=shipping"
        headers: { content-type: application/apply-patch+yaml }
        body: { apiVersion: shop.example.com/v2, kind: Order, metadata: { name: "order-{i}" }, spec: { carrier: ship } }
        repeat: 20
        select: /message
    - name: forced
      arms: [problem]
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: "/apis/shop.example.com/v2/namespaces/{namespace}/orders/order-{i}?fieldManager=shipping&force=true"
        headers: { content-type: application/apply-patch+yaml }
        body: { apiVersion: shop.example.com/v2, kind: Order, metadata: { name: "order-{i}" }, spec: { carrier: ship } }
        repeat: 20
    - name: patched
      arms: [problem]
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: "/apis/shop.example.com/v2/namespaces/{namespace}/orders/order-0"
        body: { spec: { carrier: road } }
        select: /metadata/managedFields

  claims:
    - id: apply-fails
      statement: Server-side apply in the new version returns 500, with an error that names the removed version.
      otherwise: Server-side apply in the new version succeeds for every order.
      problem: confirmed
      needs: [removed.status == 200, removedInForce.status == 404, applied.answered == 20]
      confirmed: applied.status == 500 && applied.value.contains("shop.example.com/v1")
      refuted: applied.outcomes.applied == 20
      threshold: One failed apply confirms this.
      expect: { bare: confirmed }

    - id: force-does-not-help
      arms: [problem]
      statement: Server-side apply fails with `force=true`, too.
      otherwise: Server-side apply succeeds with `force=true`.
      problem: confirmed
      needs: [removedInForce.status == 404]
      confirmed: forced.status == 500
      refuted: forced.outcomes.applied == 20

    - id: a-merge-patch-works
      arms: [problem]
      statement: A merge patch of such an order still succeeds.
      otherwise: A merge patch of such an order fails, too.
      problem: refuted
      needs: [removedInForce.status == 404]
      confirmed: patched.status == 200
      refuted: patched.status >= 400
      threshold: Only the HTTP status counts. The patch leaves the entry for v1 in `managedFields`, so it is no repair.

    - id: the-migration-is-complete
      statement: Both clients can apply before the removal, and all orders are readable after it.
      otherwise: An apply fails before the removal, or the orders are not readable after it.
      control: true
      needs: [listed.answered == 1]
      confirmed: made.outcomes.applied == 20 && migrated.outcomes.applied == 20 && listed.count == 20
      refuted: made.outcomes.applied < 20 || migrated.outcomes.applied < 20 || listed.status != 200
