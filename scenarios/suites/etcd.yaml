# yaml-language-server: $schema=../../schemas/suite.schema.json
apiVersion: kab.dev/v1alpha1
kind: Suite
metadata:
  name: etcd
  summary: What happens when objects, updates or kinds exceed etcd or the API server's memory?
spec:
  withoutNeeds: true
  parts:
    - title: etcd size limits
      run:
        - { scenario: object-size-ceiling }
        - { scenario: etcd-quota-brownout }
        - { scenario: full-disk }
        - { scenario: slow-disk }
        - { scenario: slow-disk-lease }
        - { scenario: write-amplification }
        - { scenario: revision-growth }
        - { scenario: update-rate-limit }
        - { scenario: retention }
        - { scenario: defrag-stall }
        - { scenario: crd-count-cost }
        - { scenario: entity-count-cost }
        - { scenario: memory-crash-loop }
        - { scenario: own-api-server }
        - { scenario: postgresql-limits }
