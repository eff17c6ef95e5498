# yaml-language-server: $schema=../../schemas/suite.schema.json
apiVersion: kab.dev/v1alpha1
kind: Suite
metadata:
  name: quick
  summary: Shows one risk of each of five families, in a few minutes.
# Counts and CPU time decide these scenarios, and no load has a schedule, so a busy machine only makes them slower.
spec:
  baselineIsOptional: true
  # These runs would decide only one row of the table of needs.
  withoutNeeds: true
  parts:
    - title: Load
      run:
        - { scenario: quick-queries }
    - title: etcd size limits
      run:
        - { scenario: etcd-quota-brownout }
    - title: Watch storms
      run:
        - { scenario: quick-watches }
    - title: RBAC leaks
      run:
        - scenario: cluster-admin-operator
          set:
            - >-
              headline={what: "dangerous permissions of the stolen token, such as reading Secrets and binding roles",
              value: stolen.planted.found, of: stolen.planted.expected, better: lower}
    - title: Conflict rates
      run:
        - { scenario: quick-conflicts }
