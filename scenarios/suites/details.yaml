# yaml-language-server: $schema=../../schemas/suite.schema.json
apiVersion: kab.dev/v1alpha1
kind: Suite
metadata:
  name: details
  summary: Explains mechanisms and minor risks, on which neither the table of needs nor the risk register depends.
spec:
  withoutNeeds: true
  parts:
    - title: Examples
      run:
        - { scenario: own-crd }
        - { scenario: workload }
    - title: Load
      run:
        - { scenario: write-anatomy }
        - { scenario: read-mix }
        - { scenario: client-throttling }
    - title: etcd size limits
      run:
        - { scenario: write-amplification }
        - { scenario: defrag-stall }
    - title: Watch storms
      run:
        - { scenario: slow-consumer-eviction }
        - { scenario: no-cross-resource-order }
        - { scenario: stale-reads }
    - title: Conflict rates
      run:
        - { scenario: generate-name-collision }
        - { scenario: pagination-expiry }
    - title: Outages and administration
      run:
        - { scenario: no-multi-region }
        - scenario: crash-durability
          as: crash-durability-of-three
          systems: [hardened]
          set: [cluster.etcd.members=3]
