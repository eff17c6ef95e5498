# yaml-language-server: $schema=../../schemas/suite.schema.json
apiVersion: kab.dev/v1alpha1
kind: Suite
metadata:
  name: conflicts
  summary: What goes wrong when several clients write at the same time?
spec:
  withoutNeeds: true
  parts:
    - title: Conflict rates
      run:
        - { scenario: conflict-rate }
        - { scenario: old-client-erases }
        - { scenario: uniqueness-race }
        - { scenario: no-transactions }
        - { scenario: references }
        - { scenario: finalizer-race }
        - { scenario: consistency }
        - { scenario: generate-name-collision }
        - { scenario: pagination-expiry }
