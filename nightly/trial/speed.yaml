apiVersion: kab.dev/v1alpha1
kind: Suite
metadata: { name: speed, summary: "Latencies, CPU time and a search, beside PostgreSQL." }
spec:
  parts:
    - title: Speed
      run:
        - { scenario: quickstart, systems: [hardened, conventional] }
        - { scenario: write-throughput }
        - { scenario: write-amplification }
