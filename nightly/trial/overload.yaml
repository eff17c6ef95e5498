apiVersion: kab.dev/v1alpha1
kind: Suite
metadata: { name: overload, summary: "A light load, and one that saturates two cores." }
spec:
  parts:
    - title: Writes
      run:
        - scenario: ./writes.yaml
          set: ["matrix.rate={path: steps.write.load.rate, values: [20/s, 1000/s]}"]
