apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: { name: budget-outage, summary: "What passes while the budget's webhook is down?" }
spec:
  question: A tenant uses up its budget, and then kab kills the webhook. Which requests pass?
  systems: [bare]
  writeBudget: { perSecond: 1B, burst: 1kB }
  entity: { manifest: parcels.yaml, template: { spec: { label: "{text}" } } }
  steps:
    - name: stored
      apply: { manifests: [{ apiVersion: post.example.org/v1, kind: Parcel, metadata: { name: held, finalizers: [post.example.org/refund] } }] }
    - name: limited
      request: &create
        method: POST
        path: /apis/post.example.org/v1/namespaces/{namespace}/parcels
        body: { apiVersion: post.example.org/v1, kind: Parcel, metadata: { generateName: new- } }
        until: { status: 429, atMost: 1m }
    - { name: down, fault: { kill: webhook } }
    - { name: created, request: { <<: *create, until: { status: 500, atMost: 1m } } }
    - { name: deleted, request: &delete { method: DELETE, path: "/apis/post.example.org/v1/namespaces/{namespace}/parcels/held?propagationPolicy=Foreground" } }
    - { name: repeated, request: *delete }
    - { name: back, fault: { restart: webhook } }
    - { name: recovered, request: { <<: *create, until: { status: 201, atMost: 1m } } }
    - { name: released, request: { as: admin, method: PATCH, path: "/apis/post.example.org/v1/namespaces/{namespace}/parcels/held", body: { metadata: { finalizers: null } } } }
  claims:
    - id: only-a-first-delete-passes
      statement: Until the webhook is back, only a first delete passes.
      confirmed: limited.status == 429 && created.status == 500 && deleted.status == 200 && repeated.status == 500 && recovered.status == 201
      refuted: limited.status != 429 || created.status != 500 || deleted.status != 200 || repeated.status != 500 || recovered.status != 201
      expect: { bare: confirmed }
