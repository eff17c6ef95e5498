# yaml-language-server: $schema=../../schemas/suite.schema.json
apiVersion: kab.dev/v1alpha1
kind: Suite
metadata:
  name: etcd
  summary: What happens when objects, updates or kinds exceed etcd or the API server's memory?
spec:
  withoutNeeds: true
  parts:
    - title: Size
      run:
        - { scenario: object-size-ceiling }
        - { scenario: etcd-quota-brownout }
        - { scenario: full-disk }
        - { scenario: write-amplification }
        - { scenario: revision-growth }
        - { scenario: update-rate-limit }
        - { scenario: defrag-stall }
        - { scenario: crd-count-cost }
        - { scenario: entity-count-cost }
        - { scenario: memory-crash-loop }
        - { scenario: own-api-server }
        - { scenario: postgresql-limits }
