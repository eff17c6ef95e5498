# yaml-language-server: $schema=../../schemas/suite.schema.json
apiVersion: kab.dev/v1alpha1
kind: Suite
metadata:
  name: families
  summary: Runs the main scenario of each of the five families on kind, which needs Docker or Podman.
spec:
  withoutNeeds: true
  # Each remedy would need a new cluster.
  set: [cluster.provider=kind, "remedies=[]"]
  parts:
    - { title: Load, run: [{ scenario: write-throughput }] }
    - { title: etcd size limits, run: [{ scenario: etcd-quota-brownout }] }
    - { title: Watch storms, run: [{ scenario: watch-storm }] }
    - { title: RBAC leaks, run: [{ scenario: rbac-leak }] }
    - { title: Conflict rates, run: [{ scenario: conflict-rate }] }
