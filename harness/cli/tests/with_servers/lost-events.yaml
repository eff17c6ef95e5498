apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: { name: lost-events, summary: Does a run count the events that did not arrive? }
spec:
  question: After a restore, watchers miss the first deletes.
  systems: [bare]
  entity:
    manifest:
      apiVersion: apiextensions.k8s.io/v1
      kind: CustomResourceDefinition
      metadata: { name: fans.test.example.com }
      spec:
        group: test.example.com
        scope: Namespaced
        names: { plural: fans, kind: Fan }
        versions:
          - name: v1
            served: true
            storage: true
            schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } }
    template: { spec: { label: "{text}" } }
  steps:
    - { name: none, request: { path: "/apis/test.example.com/v1/namespaces/{namespace}/fans", select: /items } }
    - { name: each, request: { itemsOf: none, path: "/apis/test.example.com/v1/namespaces/{namespace}/fans/{i}" } }
    - { name: listen, subscribe: { count: 1, client: raw } }
    - { name: fill, seed: { count: 90 } }
    - { name: saved, etcd: backup }
    - name: undone
      load: &deletes { arrivals: { closed: { clients: 1, until: { operations: 30 } } }, mix: { delete: 1 }, keys: { of: fill, pick: sequential } }
    - { name: restored, etcd: restore }
    - { name: unseen, load: { <<: *deletes, arrivals: { closed: { clients: 1, until: { operations: 60 } } }, deadline: 1m } }
    - { name: settle, wait: { until: elapsed, atMost: 1s } }
  claims:
    - id: deletes-are-expected
      statement: kab expects an event for each acknowledged create and delete.
      needs: [unseen.ops.ok > 30]
      confirmed: listen.expected == fill.ops.ok + undone.ops.ok + unseen.ops.ok && listen.delivered < listen.expected
      refuted: listen.expected != fill.ops.ok + undone.ops.ok + unseen.ops.ok
    - id: empty-list
      statement: A request for each item of an empty list has counts.
      confirmed: each.attempts == 0 && each.outcomes.applied == 0
      refuted: each.attempts > 0
