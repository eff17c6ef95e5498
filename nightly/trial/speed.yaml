# With races.yaml, the suite in which reports/nightly-alarms.md plants small regressions.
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
