# yaml-language-server: $schema=../../schemas/suite.schema.json
# kab run suite:your-crd --crd FILE --set objects=2000 --set writes=5/s --set watchers=20 --set memory=4GB --set quota=2GiB
apiVersion: kab.dev/v1alpha1
kind: Suite
metadata:
  name: your-crd
  summary: Tests your CRD at your size, with one scenario of each family.
spec:
  describesCrd: true
  withoutNeeds: true
  parts:
    - { title: Load, run: [{ scenario: your-crd-load }] }
    - { title: etcd size limits, run: [{ scenario: your-crd-etcd }] }
    - { title: Watch storms, run: [{ scenario: your-crd-watches }] }
    - { title: RBAC leaks, run: [{ scenario: your-crd-rbac }] }
    - { title: Conflict rates, run: [{ scenario: your-crd-conflicts }] }
