# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: quick-watches
  title: If many watchers reload all objects at once, the API server can run out of memory
  summary: Can an ordinary change of a CRD kill the API server? A short form of watch-storm.
spec:
  risk: watch-storm
  severity: critical
  question: >-
    80 clients watch 500 objects, each with 250 small records: 5 MB in total. Then an optional field is added to the CRD,
    which ends all watches, and each client sends a LIST, as client-go did before 1.35. Does the API server run out of
    memory? To keep the test small, kab gives it only two cores and 1.5 GiB. etcd runs without fsync.
  evidence:
    - says: More than 800 nodes listed 8,000 objects again after their watches ended, and the API servers ran out of memory
      url: https://github.com/kubernetes/kubernetes/issues/116903
  mitigation: Give the LISTs and watches of your kinds a priority level with few seats for each tenant.
  impact: outage
  affects: { when: dozens of clients each watch all objects of a kind with structured objects }
  headline: { what: kills of the API server for lack of memory, value: storm.server.memory.kills }
  remedies:
    - name: priority-level
      what: Give LISTs and watches of the kind a priority level with few seats, as `design/priority.yaml` does.
      cost: The watchers wait in a queue. Three clients that stop reading block all others in the level.
      managed: true
      expect: refuted
      set: { steps.settle.wait.atMost: 5m }
  noBaseline: Consumers of NATS never list objects. `watch-storm` tests them.
  picture:
    shows: A field is added to the CRD. Then 80 watchers each get 5 MB of objects again.
    note: kab lowered the API server's memory to 1.5 GiB; small control planes have 4 GB. Only the memory decides the verdict.
    setups:
      - { label: Kubernetes }
      - { label: With a priority level for LISTs, in: priority-level }
    timeline:
      during: [storm]
      shade: [{ label: CRD changes, steps: [change] }]
      rows:
        - { label: Memory of the API server, level: apiServerMemory }
        - { label: Lease renewals of a controller, requests: [storm] }
        - { label: Watchers that are current, watches: [streams] }
  tier: quick
  systems: [bare]
  cluster:
    memory: { limit: 1536MiB, maxBackoff: 2s }
    apiserver: { cpus: 2 }
    etcd: { fsync: false }
  entity:
    manifest: crds/shipments.yaml
    template:
      spec:
        note: "{text}"
        records: [{ "{repeat:250..250}": { sku: "{digits:10000000..99999999}", count: "{number:10..99}", bin: "{digits:10..99}" } }]

  steps:
    - { name: lease, apply: { manifests: [crds/controller-lease.yaml] } }
    - { name: limited, arms: [priority-level], apply: { manifests: [design/priority.yaml] } }
    - { name: fill, seed: { count: 500 } }
    - { name: streams, subscribe: { count: 80, client: raw, relist: list } }
    - name: calm
      request: &renewals
        as: admin
        method: PATCH
        path: /apis/coordination.k8s.io/v1/namespaces/kube-system/leases/kab-controller
        headers: { Impersonate-User: "system:kube-controller-manager" }
        body: { spec: { holderIdentity: "renewal-{i}" } }
        rate: 2/s
        repeat: 3
    - { name: storm, request: { <<: *renewals, repeat: 700, whileOthersRun: true } }
    - name: change
      parallel: true
      after: 1s
      request:
        as: admin
        method: PATCH
        path: /apis/apiextensions.k8s.io/v1/customresourcedefinitions/shipments.shop.example.com
        headers: { content-type: application/json-patch+json }
        body: [{ op: add, path: /spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/carrier, value: { type: string } }]
    # The API server ends the watches a few seconds after the change.
    - { name: settle, parallel: true, after: 10s, wait: { until: current, atMost: 30s } }

  claims:
    - id: all-list-again
      statement: After the change, the LISTs of the watchers make the API server run out of memory.
      otherwise: After the change, all watchers get their objects again, and the API server stays below its memory limit.
      problem: confirmed
      needs: [change.status == 200]
      confirmed: storm.server.memory.kills > 0
      refuted: storm.server.memory.kills == 0 && watch.relists >= watch.watchers
      shows: { what: peak memory, value: storm.server.memory.peak }
      expect: { bare: confirmed }

    - id: calm-before
      control: true
      statement: Before the change, all watchers are connected, and the API server uses less than half of its limit.
      otherwise: Even before the change, watchers are missing, or the API server uses more than half of its limit.
      confirmed: watch.openedWatchers == watch.watchers && calm.server.memory.peak * 2 < calm.server.memory.limit
      refuted: watch.openedWatchers < watch.watchers || calm.server.memory.peak * 2 >= calm.server.memory.limit
