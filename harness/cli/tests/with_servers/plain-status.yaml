apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: { name: plain-status, summary: Do the steps work with a CRD that has no status subresource? }
spec:
  question: Do the steps work with a CRD that has no status subresource?
  systems: [bare]
  cluster: { etcd: { fsync: false } }
  entity:
    manifest:
      apiVersion: apiextensions.k8s.io/v1
      kind: CustomResourceDefinition
      metadata: { name: kettles.test.example.com }
      spec:
        group: test.example.com
        scope: Namespaced
        names: { plural: kettles, kind: Kettle }
        versions:
          - name: v1
            served: true
            storage: true
            schema:
              openAPIV3Schema:
                type: object
                required: [spec, status]
                properties:
                  spec: { type: object, properties: { label: { type: string } } }
                  status:
                    type: object
                    required: [degrees]
                    properties: { phase: { type: string }, degrees: { type: integer, minimum: 10, maximum: 99 } }
    template: { spec: { label: "{text}" }, status: { phase: Cold, degrees: 98 } }
    status: { phase: Boiling }
  steps:
    - { name: fill, seed: { count: 6 } }
    - name: created
      request: &phase { path: "/apis/test.example.com/v1/namespaces/{namespace}/kettles", select: /items/0/status/phase, deadline: 1m }
    - name: patch
      load: &status
        resource: status
        mix: { patch: 1 }
        keys: &keys { of: fill, pick: sequential }
        arrivals: { closed: { clients: 1, until: { operations: 6 } } }
        deadline: 1m
    - { name: patched, request: *phase }
    - { name: update, load: { <<: *status, mix: { update: 1 } } }
    - { name: updated, request: *phase }
    - { name: heat, contend: { strategy: put, writers: [1], for: 2s, bursts: { updates: 3, pause: 500ms }, counter: { field: status.degrees } } }
    - { name: forGood, load: &deletes { mix: { delete: 1 }, keys: *keys, arrivals: { closed: { clients: 1, until: { operations: 2 } } }, deadline: 1m } }
    - { name: saved, etcd: backup }
    - { name: undone, load: *deletes }
    - { name: restored, etcd: restore }
    - { name: fresh, fault: { restart: kube-apiserver } }
    - { name: served, request: { <<: *phase, until: { status: 200, atMost: 2m } } }
    - { name: rest, load: { <<: *deletes, arrivals: { closed: { clients: 1, until: { operations: 4 } } } } }
  claims:
    - { id: created, statement: A create stores the status., confirmed: created.value == "Cold", refuted: created.value != "Cold" }
    - id: written
      statement: Patches and updates change the status.
      confirmed: patch.ops.ok + update.ops.ok == 12 && patched.value == "Boiling" && updated.value == "Boiling"
      refuted: patch.ops.ok + update.ops.ok < 12
    - { id: counted, statement: The counter has room., confirmed: heat.acknowledged > 0 && heat.refused + heat.lost == 0, refuted: heat.refused + heat.lost > 0 }
    - { id: deleted, statement: A load deletes the four objects of the backup., confirmed: rest.ops.ok == 4, refuted: rest.ops.ok < 4 }
