# yaml-language-server: $schema=../../schemas/suite.schema.json
apiVersion: kab.dev/v1alpha1
kind: Suite
metadata:
  name: rbac
  summary: Who can read the application's data, and for how long after you revoke access?
spec:
  withoutNeeds: true
  parts:
    - title: RBAC leaks
      run:
        - { scenario: indirect-access }
        - { scenario: confused-controller }
        - { scenario: rbac-leak }
        - { scenario: end-users }
        - { scenario: cluster-admin-operator }
        - { scenario: revocation-latency }
        - { scenario: data-exposure }
