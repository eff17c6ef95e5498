# yaml-language-server: $schema=../../schemas/suite.schema.json
apiVersion: kab.dev/v1alpha1
kind: Suite
metadata:
  name: operator
  summary: Tests your operator - how many objects it can handle, what it requests, how it recovers.
spec:
  parts:
    - title: Scale
      run:
        - { scenario: operator-scale }
    - title: Requests and permissions
      run:
        - { scenario: operator-idle }
        - { scenario: operator-permissions }
    - title: Faults
      run:
        - { scenario: operator-bugs }
        - { scenario: operator-restart }
        - { scenario: operator-outage }
