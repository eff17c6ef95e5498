apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: { name: growth, summary: "Does a growing kind get the API server killed?" }
spec:
  question: A client creates objects with many small records, until the API server runs out of memory.
  systems: [bare]
  cluster:
    memory: { limit: 1GB, maxBackoff: 2s }
    etcd: { fsync: false }
    apiserver: { flags: { etcd-count-metric-poll-period: 1s } }
  entity:
    manifest: ../../../../scenarios/crds/shipments.yaml
    template:
      spec:
        note: "{text}"
        records: [{ "{repeat:250..250}": { sku: "{digits:10000000..99999999}", count: "{number:10..99}", bin: "{digits:10..99}" } }]
  steps:
    - { name: growing, load: { arrivals: { closed: { clients: 2, think: 50ms, until: { operations: 8000 } } } } }
  claims:
    - { id: killed, statement: It is killed., confirmed: server.memory.kills > 0, refuted: server.memory.kills == 0 }
