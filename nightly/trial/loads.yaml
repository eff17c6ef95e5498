apiVersion: kab.dev/v1alpha1
kind: Suite
metadata: { name: loads, summary: "The same writes, for 10 s and for a minute." }
spec:
  parts:
    - title: Writes
      run:
        - { scenario: ./writes.yaml, as: ten-seconds }
        - { scenario: ./writes.yaml, as: one-minute, set: [steps.write.load.duration=1m] }
