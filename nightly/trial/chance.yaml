apiVersion: kab.dev/v1alpha1
kind: Suite
metadata: { name: chance, summary: Writes whose times and failures kab excuses as chance. }
spec:
  parts:
    - title: Writes
      run:
        - { scenario: ./writes.yaml, set: [steps.write.chance=true, steps.stored.chance=true] }
