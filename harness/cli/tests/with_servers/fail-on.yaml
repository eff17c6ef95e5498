apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: { name: fail-on, summary: A test }
spec:
  question: Does a problem fail the job, although it is expected and has a remedy?
  systems: [bare]
  cluster: { etcd: { fsync: false } }
  entity: { manifest: ../coupons.crd.yaml, template: { spec: { text: "{text}" } } }
  remedies:
    - { name: note, what: Create the note., cost: One object., managed: true }
  steps:
    - { name: create, arms: [note], apply: { manifests: [{ apiVersion: v1, kind: ConfigMap, metadata: { name: note } }] } }
    - { name: read, request: { as: admin, path: "/api/v1/namespaces/{namespace}/configmaps/note" } }
  claims:
    - id: it-is-missing
      statement: The note is missing.
      problem: confirmed
      confirmed: read.status == 404
      refuted: read.status == 200
      expect: { bare: confirmed }
    - id: undecided
      statement: The note is large.
      confirmed: read.status == 1
      refuted: read.status == 2
