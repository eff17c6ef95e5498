apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: { name: rolling, summary: "Do loads replace their objects, and do requests use their fields?" }
spec:
  question: Do loads replace their objects, and do requests use their fields?
  systems: [bare]
  cluster: { etcd: { fsync: false } }
  entity: { manifest: ../coupons.crd.yaml, template: { spec: { text: "{text}" } } }
  steps:
    - { name: fill, seed: { count: 20 } }
    - { name: seeded, request: &list { path: "/apis/shop.example.com/v1/namespaces/{namespace}/coupons", select: /items, deadline: 1m } }
    # No load deletes what it has created itself, so a slow server cannot change the result.
    - { name: first, load: &roll { rate: 30/s, duration: 1s, mix: { create: 1, delete: 1 }, keys: { of: fill, rolling: true }, deadline: 1m } }
    - { name: second, load: { <<: *roll, workers: 2 } }
    - { name: third, load: { <<: *roll, mix: { patch: 1 } } }
    - { name: seen, wait: { until: has(object.metadata.uid), of: fill, atMost: 1m } }
    - { name: old, request: &each { itemsOf: seeded, path: "/apis/shop.example.com/v1/namespaces/{namespace}/coupons/{item:metadata.name}", deadline: 1m } }
    - { name: left, request: *list }
    - { name: wrong, request: &delete { <<: *each, itemsOf: left, method: DELETE, body: { preconditions: { uid: "{item:metadata.name}" } } } }
    - { name: right, request: { <<: *delete, body: { preconditions: { uid: "{item:metadata.uid}" } } } }
  claims:
    - id: replaced
      statement: Each request finds its object, and as many new ones replace the seeded ones.
      confirmed: first.ops.ok + second.ops.ok + third.ops.ok == 90 && old.outcomes.invalid == 20 && left.count == 20 && seen.missing == 0
      refuted: first.ops.ok + second.ops.ok + third.ops.ok < 90
    - id: fields
      statement: Each delete has the field of its own object.
      confirmed: wrong.outcomes.conflict == 20 && right.outcomes.applied == 20
      refuted: right.outcomes.applied < 20
