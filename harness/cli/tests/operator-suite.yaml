apiVersion: kab.dev/v1alpha1
kind: Suite
metadata: { name: bugs, summary: Does the front page name each bug? }
spec:
  parts:
    - title: Faults
      run: [{ scenario: operator-bugs.yaml }]
