apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: { name: what-happened, summary: Does a run say what happened? }
spec:
  question: Clients write the same status again and again, delete in two cycles, and watch a server that is frozen.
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
            subresources: { status: {} }
            schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } }
    template: { spec: { label: "{text}" } }
    status: { phase: Turning }
  steps:
    - { name: listen, subscribe: { count: 3, client: raw } }
    - { name: two, seed: { count: 2 } }
    - name: same
      load: { arrivals: &ten { closed: { clients: 1, until: { operations: 10 } } }, resource: status, mix: { patch: 1 }, keys: { of: two, pick: sequential } }
    - { name: whole, load: { arrivals: *ten, mix: { patch: 1 }, keys: { of: two, pick: sequential } } }
    - { name: many, seed: { count: 20 } }
    - { name: early, check: { stored: two } }
    - { name: first, load: &deletes { arrivals: *ten, mix: { delete: 1 }, keys: { of: many, pick: sequential } } }
    - { name: second, load: *deletes }
    - { name: late, check: { stored: many } }
    - { name: left, request: { path: "/apis/test.example.com/v1/namespaces/{namespace}/fans", select: /items } }
    - { name: before, wait: { until: current, atMost: 2m } }
    - { name: freeze, fault: { pause: kube-apiserver } }
    - { name: frozen, wait: { until: current, atMost: 5s } }
    - { name: thaw, fault: { resume: kube-apiserver } }
    - { name: after, wait: { until: current, atMost: 2m } }
    - { name: one, seed: { count: 1 } }
    - { name: saved, etcd: backup }
    - { name: undone, load: &patches { arrivals: { closed: { clients: 1, until: { operations: 40 } } }, mix: { patch: 1 }, keys: { of: one } } }
    - { name: restored, etcd: restore }
    - { name: crash, fault: { kill: kube-apiserver } }
    - { name: fresh, fault: { restart: kube-apiserver } }
    - { name: redone, load: *patches }
  claims:
    - id: reused-revisions
      statement: After a restore, writes change the object, although they get revisions that it had before.
      confirmed: redone.ops.ok > 30 && redone.ops.unchanged == 0
      refuted: redone.ops.unchanged > 0
    - id: two-checks
      statement: A check misses the objects that only an earlier check has seen.
      confirmed: many.stored.missing == 20
      refuted: many.stored.missing < 20
    - id: idle-writes
      statement: Only the first status changes each object, but each write of a whole object does.
      confirmed: same.ops.ok == 10 && same.ops.unchanged == 8 && whole.ops.unchanged == 0
      refuted: same.ops.unchanged != 8 || whole.ops.unchanged > 0
    - id: delete-cycles
      statement: The second cycle deletes the objects that the first has left.
      confirmed: first.ops.ok == 10 && second.ops.ok == 10 && left.count == 2
      refuted: second.ops.failed > 0 || left.count != 2
    - id: frozen-server
      statement: Its watchers are current only before and after.
      confirmed: before.missing == 0 && frozen.missing == 3 && after.missing == 0
      refuted: before.missing > 0 || frozen.missing != 3 || after.missing > 0
