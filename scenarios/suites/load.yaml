# yaml-language-server: $schema=../../schemas/suite.schema.json
apiVersion: kab.dev/v1alpha1
kind: Suite
metadata:
  name: load
  summary: How many writes and queries can the API server handle, and who suffers beside them?
spec:
  withoutNeeds: true
  parts:
    - title: Load
      run:
        - { scenario: write-throughput }
        - { scenario: three-backends }
        - { scenario: write-anatomy }
        - { scenario: read-mix }
        - { scenario: no-index-no-join }
        - { scenario: list-memory-blowup }
        - { scenario: noisy-neighbour }
        - { scenario: tenant-against-tenant }
        - { scenario: stalled-clients }
        - { scenario: quota-write-cost }
        - { scenario: client-throttling }
