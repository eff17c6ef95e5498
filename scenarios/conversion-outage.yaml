# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: conversion-outage
  title: A failed conversion webhook can block the deletion of unrelated namespaces
  summary: What stops working, even for other applications, when a conversion webhook fails?
spec:
  risk: conversion-outage
  severity: major
  question: >-
    A CRD stores v1 and also serves v2. A change of the CRD then points to a conversion
    webhook whose Service does not exist. Like an API server restart, this change empties the
    watch cache of the CRD. Can you still delete namespaces? Which reads and writes fail? Does garbage
    collection work after a restart of the controller manager? Not tested: a webhook that fails while
    the watch cache is still filled.
  evidence:
    - says: A failed conversion webhook stopped garbage collection in the whole cluster
      url: https://github.com/kubernetes/kubernetes/issues/110720
    - says: One object that could not be converted led to an outage of the cluster
      url: https://github.com/open-telemetry/opentelemetry-operator/issues/4288
  mitigation: >-
    Store all objects in the preferred (highest) version, which the cluster's controllers read. Not tested:
    run several replicas of the webhook, and remove it when no client needs the old version.
  impact: outage
  affects: { when: a conversion webhook fails while the API server loads objects stored in an older version }
  headline:
    what: empty namespaces that still exist 30 s after their deletion, if the CRD's watch cache must reload
    value: emptyGone.outcomes.applied
    of: emptyDeleted.outcomes.applied
    better: lower
  remedies:
    - name: store-preferred-version
      what: Make the preferred version the storage version, and migrate all objects while the webhook works.
      cost: One write for each object. Clients of the old version then fail during the outage instead.
      managed: true
      expect: refuted
  noBaseline: PostgreSQL calls no other service to read a row; a view for older clients runs inside the database.
  picture:
    shows: A CRD's conversion webhook cannot be reached, while clients read, write and delete.
    setups: [{ label: "v1 is stored, but clients prefer v2" }, { label: "A partial remedy: v2 is stored", in: store-preferred-version }]
    steps:
      - { label: "A CRD has the versions v1 and v2, and a conversion webhook" }
      - { label: Delete an empty namespace, value: earlyGone, harm: works, words: &gone { "404": deleted, "200": hangs } }
      - { label: The conversion webhook fails }
      - { label: "List in v2, as the namespace controller does", value: listNew, harm: fails }
      - { label: Write in v2, value: writeNew, harm: fails }
      - { label: List in v1, value: listOld, harm: fails }
      - { label: Write in v1, value: writeOld, harm: fails }
      - { label: "Delete empty, unrelated namespaces", value: emptyGone, harm: works, words: *gone }
  tier: quick
  systems: [bare]
  # Speed and durability of etcd do not matter here.
  cluster: { etcd: { fsync: false }, controllerManager: {} }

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
                - { name: v2, served: true, storage: false, schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } } }
    - name: tenants
      apply:
        manifests:
          - { apiVersion: v1, kind: Namespace, metadata: { name: with-orders } }
          - { apiVersion: v1, kind: Namespace, metadata: { name: early } }
          - { apiVersion: v1, kind: Namespace, metadata: { name: other } }
    - name: orders
      apply:
        manifests:
          - { apiVersion: shop.example.com/v1, kind: Order, metadata: { name: first, namespace: with-orders }, spec: { article: tea } }
          - { apiVersion: shop.example.com/v1, kind: Order, metadata: { name: first, namespace: other }, spec: { article: tea } }
    - name: unrelated
      apply: { count: 3, manifests: [{ apiVersion: v1, kind: Namespace, metadata: { name: "empty-{i}" } }] }
    - name: working
      arms: [store-preferred-version]
      webhook: { behaves: allows, converts: orders.shop.example.com }
    - name: moved
      arms: [store-preferred-version]
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: /apis/apiextensions.k8s.io/v1/customresourcedefinitions/orders.shop.example.com
        headers: { content-type: application/json-patch+json }
        body:
          - { op: replace, path: /spec/versions/0/storage, value: false }
          - { op: replace, path: /spec/versions/1/storage, value: true }

    # Control check: while conversion works, Kubernetes deletes a namespace.
    - name: earlyDeleted
      request: { via: apiserver, as: admin, method: DELETE, path: /api/v1/namespaces/early }
    - name: earlyGone
      request: { via: apiserver, as: admin, path: /api/v1/namespaces/early, until: { status: 404, atMost: 30s } }
    # Each write stores the order in the new storage version.
    - name: migrated
      arms: [store-preferred-version]
      apply:
        manifests:
          - { apiVersion: shop.example.com/v2, kind: Order, metadata: { name: first, namespace: with-orders }, spec: { article: tea } }
          - { apiVersion: shop.example.com/v2, kind: Order, metadata: { name: first, namespace: other }, spec: { article: tea } }
    - name: before
      request: { via: apiserver, as: admin, path: /apis/shop.example.com/v2/namespaces/other/orders, select: /items, until: { status: 200, atMost: 15s } }

    - name: converted
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: /apis/apiextensions.k8s.io/v1/customresourcedefinitions/orders.shop.example.com
        body:
          spec:
            conversion:
              strategy: Webhook
              webhook:
                conversionReviewVersions: [v1]
                clientConfig: { url: null, service: { namespace: default, name: deleted } }
    # The API server applies a changed CRD later. This dry run fails as soon as it has.
    - name: convertedInForce
      arms: [problem]
      request:
        via: apiserver
        as: admin
        method: POST
        path: /apis/shop.example.com/v2/namespaces/other/orders?dryRun=All
        body: { apiVersion: shop.example.com/v2, kind: Order, metadata: { name: probe }, spec: { article: tea } }
        until: { status: 500, atMost: 30s }
    - name: convertedInForceForOld
      arms: [store-preferred-version]
      request:
        via: apiserver
        as: admin
        method: POST
        path: /apis/shop.example.com/v1/namespaces/other/orders?dryRun=All
        body: { apiVersion: shop.example.com/v1, kind: Order, metadata: { name: probe }, spec: { article: tea } }
        until: { status: 500, atMost: 30s }
    # Old connections to the storage end within seconds.
    - name: replaced
      wait: { until: elapsed, atMost: 3s }
    - name: listNew
      request: { via: apiserver, as: admin, path: /apis/shop.example.com/v2/namespaces/other/orders, until: { status: 200, atMost: 5s } }
    - name: writeNew
      request:
        via: apiserver
        as: admin
        method: POST
        path: /apis/shop.example.com/v2/namespaces/other/orders
        body: { apiVersion: shop.example.com/v2, kind: Order, metadata: { name: second }, spec: { article: tea } }
    - name: listOld
      request: { via: apiserver, as: admin, path: /apis/shop.example.com/v1/namespaces/other/orders, until: { status: 200, atMost: 5s } }
    - name: writeOld
      request:
        via: apiserver
        as: admin
        method: POST
        path: /apis/shop.example.com/v1/namespaces/other/orders
        body: { apiVersion: shop.example.com/v1, kind: Order, metadata: { name: third }, spec: { article: tea } }

    - name: emptyDeleted
      request: { via: apiserver, as: admin, method: DELETE, path: "/api/v1/namespaces/empty-{i}", repeat: 3, inFlight: 3 }
    - name: fullDeleted
      request: { via: apiserver, as: admin, method: DELETE, path: /api/v1/namespaces/with-orders }
    - name: emptyGone
      request: { via: apiserver, as: admin, path: "/api/v1/namespaces/empty-{i}", repeat: 3, inFlight: 3, until: { status: 404, atMost: 30s } }
    - name: fullGone
      parallel: true
      request: { via: apiserver, as: admin, path: /api/v1/namespaces/with-orders, until: { status: 404, atMost: 30s } }

    # Garbage collection in a controller manager that starts during the outage.
    - name: restarted
      arms: [problem]
      fault: { restart: kube-controller-manager }
    - name: owner
      arms: [problem]
      request:
        { via: apiserver, as: admin, method: POST, path: /api/v1/namespaces/other/configmaps, body: { metadata: { name: owner-2 } }, select: /metadata/uid }
    - name: owned
      arms: [problem]
      apply:
        manifests:
          - apiVersion: v1
            kind: ConfigMap
            metadata:
              name: owned-2
              namespace: other
              ownerReferences: [{ apiVersion: v1, kind: ConfigMap, name: owner-2, uid: "{owner}" }]
    - name: ownerDeleted
      arms: [problem]
      request: { via: apiserver, as: admin, method: DELETE, path: /api/v1/namespaces/other/configmaps/owner-2 }
    - name: collected
      arms: [problem]
      request: { via: apiserver, as: admin, path: /api/v1/namespaces/other/configmaps/owned-2, until: { status: 404, atMost: 60s } }

  claims:
    - id: other-namespaces-stay
      statement: While the failed webhook keeps the watch cache from loading, Kubernetes does not delete even empty namespaces.
      otherwise: While the webhook fails, Kubernetes still deletes namespaces without an object of the CRD.
      problem: confirmed
      needs: [writeNew.status == 500 || writeOld.status == 500, emptyDeleted.outcomes.applied == 3]
      confirmed: emptyGone.outcomes.applied == 3
      refuted: emptyGone.outcomes.invalid == 3
      threshold: 30 s. The control check shows that this time is enough before the outage.
      expect: { bare: confirmed }

    - id: reads-and-writes-fail
      statement: LISTs and creates fail in the version that is not stored.
      otherwise: LISTs succeed in both versions.
      problem: confirmed
      needs: [writeNew.answered == 1, writeOld.answered == 1]
      confirmed: (listNew.status >= 400 && writeNew.status >= 400) || (listOld.status >= 400 && writeOld.status >= 400)
      refuted: listNew.status == 200 && listOld.status == 200
      threshold: >-
        One failed create, and LISTs that fail for 5 s. The API server returns 429 as long as its cache
        cannot read the objects.
      expect: { bare: confirmed }

    - id: the-stored-version-works
      arms: [problem]
      statement: Clients of the stored version can still read and write.
      otherwise: Clients of the stored version cannot read or write either.
      problem: refuted
      needs: [listNew.status >= 400]
      confirmed: listOld.status == 200 && writeOld.status == 201
      refuted: listOld.status >= 400 || writeOld.status >= 400
      expect: { bare: confirmed }

    - id: its-namespace-stays
      statement: A namespace with an object of the CRD cannot be deleted.
      otherwise: A namespace with an object of the CRD can still be deleted.
      problem: confirmed
      needs: [writeNew.status == 500 || writeOld.status == 500, fullDeleted.status == 200]
      confirmed: fullGone.status == 200
      refuted: fullGone.status == 404

    - id: garbage-collection-stops
      arms: [problem]
      statement: >-
        After a restart of the controller manager, garbage collection does not delete other
        applications' objects either.
      otherwise: >-
        After a restart of the controller manager, garbage collection deletes other applications'
        objects within 60 s.
      problem: confirmed
      needs: [listNew.status >= 400, ownerDeleted.status == 200]
      confirmed: collected.status == 200
      refuted: collected.status == 404
      threshold: 60 s. At startup, the garbage collector first waits 30 s for the failing cache, and deletes nothing.

    - id: all-works-without-it
      statement: Before the outage, clients can list v2, and Kubernetes deletes a namespace within 30 s.
      otherwise: Even before the outage, a LIST fails, or a namespace still exists after 30 s.
      control: true
      needs: [earlyDeleted.status == 200]
      confirmed: before.count == 1 && earlyGone.status == 404
      refuted: before.status != 200 || earlyGone.status == 200
