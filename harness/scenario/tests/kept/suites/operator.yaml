# yaml-language-server: $schema=../../schemas/suite.schema.json
apiVersion: kab.dev/v1alpha1
kind: Suite
metadata:
  name: operator
  summary: Tests your operator - which bugs it has, how it recovers, what it requests, how many objects it can handle.
spec:
  parts:
    - title: Faults
      run:
        - { scenario: operator-bugs }
        - { scenario: operator-restart }
        - { scenario: operator-outage }
    - title: Requests and permissions
      run:
        - { scenario: operator-idle }
        - { scenario: operator-permissions }
    # Last, because it can take longer than all others together.
    - title: Scale
      run:
        - { scenario: operator-scale }
