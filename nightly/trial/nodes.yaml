apiVersion: kab.dev/v1alpha1
kind: Suite
metadata: { name: one-on-kind, summary: The shortest scenario that needs nodes. }
spec:
  parts:
    - title: Nodes
      run:
        - { scenario: namespace-teardown }
