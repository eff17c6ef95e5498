# yaml-language-server: $schema=../../schemas/suite.schema.json
apiVersion: kab.dev/v1alpha1
kind: Suite
metadata:
  name: quick
  summary: Shows one risk of each of five families, in a few minutes.
# Counts and CPU time decide these scenarios, and no load has a schedule, so a busy machine only makes them slower.
spec:
  baselineIsOptional: true
  parts:
    - title: Load
      run:
        - { scenario: quick-queries }
    - title: etcd size limits
      run:
        # With its own name, this one run would make a table of needs with one row.
        - { scenario: etcd-quota-brownout, as: full-etcd }
    - title: Watch storms
      run:
        - { scenario: quick-watches }
    - title: RBAC leaks
      run:
        - scenario: cluster-admin-operator
          as: stolen-token
          set:
            - >-
              headline={what: "dangerous permissions of the stolen token, such as reading Secrets and binding roles",
              value: stolen.planted.found, of: stolen.planted.expected, better: lower}
    - title: Conflict rates
      run:
        - { scenario: quick-conflicts }
