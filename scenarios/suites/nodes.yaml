# yaml-language-server: $schema=../../schemas/suite.schema.json
apiVersion: kab.dev/v1alpha1
kind: Suite
metadata:
  name: nodes
  summary: >-
    Tests risks that need a cluster with nodes: application upgrades, drained nodes and failed nodes. Each
    scenario creates a cluster with kind, which needs Docker or Podman.
spec:
  parts:
    - title: Nodes
      run:
        - { scenario: webhook-on-a-drained-node }
        - { scenario: node-loss-delivery }
        - { scenario: rolling-upgrade, systems: [hardened] }
        - { scenario: namespace-teardown }
        - { scenario: nodes-under-load }
