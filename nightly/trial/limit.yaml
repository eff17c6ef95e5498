apiVersion: kab.dev/v1alpha1
kind: Suite
metadata: { name: limit, summary: The search for the highest write rate. }
spec:
  parts:
    - title: Writes
      run:
        - { scenario: write-throughput, systems: [hardened] }
