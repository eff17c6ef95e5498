apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: { name: threshold, summary: Is the highest number of objects found? }
spec:
  question: Is the highest number of objects found that a claim allows, and one that is too high?
  systems: [bare]
  cluster: { etcd: { fsync: false } }
  matrix:
    notes:
      path: steps.notes.apply.count
      search: { from: 30, upTo: 100, claim: few-enough, what: notes }
  steps:
    - name: notes
      apply: { manifests: [{ apiVersion: v1, kind: ConfigMap, metadata: { name: "note-{i}" } }] }
  claims:
    - id: few-enough
      statement: There are at most 40 notes.
      confirmed: notes.objects <= 40
      refuted: notes.objects > 40
