# yaml-language-server: $schema=../schemas/scenario.schema.json
# Put in your own numbers:
#   kab run watch-storm --set objects=5000 --set watchers=100 --set memory=8GiB
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: watch-storm
  title: If many watchers reload all objects at once, the API server can run out of memory
  summary: Does the API server survive when all watchers list their objects again?
spec:
  risk: watch-storm
  severity: critical
  question: >-
    50 clients watch 2,000 objects, each with 250 small records: 20 MB in total. The only API server has two cores and
    4 GiB. It crashes once. Later, with new clients, an optional field is added to the CRD. Both times, every watcher must
    get all objects again, with a plain LIST and the backoff of client-go before 1.35. Does the API server run out of memory, do Lease
    renewals fail, and when are the watchers current again? A killed server starts again
    within 2 s; a kubelet would wait up to five minutes. PostgreSQL and NATS have the same data, subscribers and limit,
    and both crash.
  evidence:
    - says: More than 800 nodes listed 8,000 objects again after their watches ended, and the API servers ran out of memory
      url: https://github.com/kubernetes/kubernetes/issues/116903
    - says: Agents on 200 nodes listed at the same time, and kept a control plane with 16 GB in a crash loop
      url: https://palark.com/blog/kubernetes-api-flow-control-management
    - says: A change of a CRD disconnects all its watchers
      url: https://github.com/kubernetes/kubernetes/issues/123074
  mitigation: >-
    Give the LISTs and watches of your kinds a priority level with few seats for each tenant, and let each watcher select only the
    objects that it needs.
  impact: outage
  affects: { when: dozens of clients each watch all objects of a kind with thousands of structured objects }
  noBaseline: Their subscribers only continue in a stream, and none loads the rows.
  headline:
    what: kills for lack of memory after one crash
    value: afterCrash.server.memory.kills
    for: { conventional: server.memory.kills }
  remedies:
    - name: priority-level
      what: Give LISTs and watches of the kind a priority level with few seats, as `design/priority.yaml` does.
      cost: >-
        The watchers wait in a queue, and the API server still needs the CPU time for each list. Three clients that stop
        reading block all others in the level; see `stalled-clients`.
      managed: true
      set: { steps.current.wait.atMost: 5m, steps.currentAgain.wait.atMost: 5m }
      expect: refuted
      overhead: &recovery { what: time until all watchers are current after the crash, value: afterCrash.watchers.took }
    - name: tenant-levels
      what: >-
        With tenants, give each a level of its own, as `design-templates/tenant-priority.yaml` does. Here, 20 tenants have 100
        objects and 50 watchers each, so all watchers together get the same data.
      cost: Each level takes seats from the cluster's other levels.
      tradeOff: >-
        The levels limit the memory, but together they run 60 LISTs at once. With too little CPU time, Lease renewals then time out
        until the storm ends.
      managed: true
      set:
        steps.fill.seed.namespaces: 20
        steps.listen.subscribe: { count: 1000, namespaces: 20, client: raw, relist: list }
        steps.listenAgain.subscribe: { count: 1000, namespaces: 20, client: raw, relist: list }
        steps.current.wait.atMost: 5m
        steps.currentAgain.wait.atMost: 5m
      expect: refuted
      overhead: *recovery
    - name: streamed-lists
      what: Use streamed lists, as client-go does by default since 1.35.
      cost: >-
        Every client must do it, and the API server still needs the CPU time for each list. Clients that have just connected
        can fall back to a LIST while the server starts, and many such LISTs can still kill it.
      managed: true
      set:
        steps.listen.subscribe.relist: stream
        steps.listenAgain.subscribe.relist: stream
        steps.current.wait.atMost: 5m
        steps.currentAgain.wait.atMost: 5m
      overhead: *recovery
    - name: own-share
      what: Let each watcher select only its share of the objects, by a label.
      cost: It works only if no client needs all objects.
      managed: true
      set: { steps.listen.subscribe.selector: "share={i}", steps.current.wait.atMost: 5m }
      overhead: *recovery
    - name: only-metadata
      what: Let the watchers list only the metadata of the objects.
      cost: A client must read each object whose content it needs.
      managed: true
      set: { steps.listen.subscribe.relist: metadata, steps.current.wait.atMost: 5m }
      overhead: *recovery
  picture:
    shows: The only API server crashes once. Then {parameter:watchers} watchers each load all {parameter:objects} custom resources again, which are deeply nested.
    note: Each object has 10 kB. A killed server starts again within 2 s; a kubelet would wait up to five minutes.
    setups:
      - { label: Watchers send plain LISTs, says: "further crashes: {headline}" }
      - { label: A priority level queues these LISTs, in: priority-level, says: "further crashes: {headline}" }
    timeline:
      during: [afterCrash]
      shade: [{ label: one crash, steps: [crash] }]
      phases: [{ label: the watchers reload all objects, steps: [current] }]
      rows: [{ label: Memory of the API server, level: apiServerMemory }]
  tier: nightly
  systems: [bare, conventional]
  cluster:
    memory: { limit: 4GiB, maxBackoff: 2s }
    # On a larger machine, the first lists would end before the last ones start.
    apiserver: { cpus: 2 }
    etcd: { fsync: false }
  optional:
    - providers: [local]
      parts: [steps.consumeMore]
      without: Here, NATS has only 10 subscribers, because each is a pod, and a small node has no room for 50.
  entity:
    manifest: crds/shipments.yaml
    template:
      metadata: { labels: { share: "{digits:0..49}" } }
      spec:
        note: "{text}"
        records: [{ "{repeat:250..250}": { sku: "{digits:10000000..99999999}", count: "{number:10..99}", bin: "{digits:10..99}" } }]
  parameters:
    objects:
      description: Objects of 10 kB
      default: 2000
      sets: [steps.fill.seed.count, steps.rows.seed.count]
    watchers:
      description: Clients that watch all objects on the API server
      default: 50
      sets: [steps.listen.subscribe.count, steps.listenAgain.subscribe.count]
    memory:
      description: Memory limit of each server
      default: 4GiB
      sets: [cluster.memory.limit]

  steps:
    - { name: lease, systems: [bare], apply: { manifests: [crds/controller-lease.yaml] } }
    - { name: limited, systems: [bare], arms: [priority-level, tenant-levels], apply: { manifests: [design/priority.yaml] } }
    - { name: isolated, systems: [bare], arms: [tenant-levels], apply: { manifests: [design-templates/tenant-priority.yaml], namespaces: 20 } }
    - { name: fill, systems: [bare], seed: { count: 2000 } }
    - { name: listen, systems: [bare], subscribe: { count: 50, client: raw, relist: list } }
    - name: calm
      systems: [bare]
      request: &renewals
        via: apiserver
        as: admin
        method: PATCH
        path: /apis/coordination.k8s.io/v1/namespaces/kube-system/leases/kab-controller
        headers: { Impersonate-User: "system:kube-controller-manager" }
        body: { spec: { holderIdentity: "renewal-{i}" } }
        rate: 2/s
        repeat: 6
    - { name: afterCrash, systems: [bare], request: { <<: *renewals, repeat: 700, whileOthersRun: true } }
    - { name: crash, systems: [bare], parallel: true, after: 3s, fault: { kill: kube-apiserver } }
    - { name: current, systems: [bare], parallel: true, after: 5s, wait: { until: current, atMost: 1m } }
    # The first watchers may never recover, and their long backoff would spread the next storm.
    - { name: stop, systems: [bare], arms: &changing [problem, priority-level, tenant-levels, streamed-lists], subscribe: { count: 0, client: raw, replace: true } }
    - { name: drain, systems: [bare], arms: *changing, wait: { until: elapsed, atMost: 5s } }
    - name: served
      systems: [bare]
      arms: *changing
      request:
        via: apiserver
        as: admin
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/shipments?labelSelector=none%3Dsuch"
        until: { status: 200, atMost: 2m }
    - { name: listenAgain, systems: [bare], arms: *changing, subscribe: { count: 50, client: raw, relist: list } }
    - { name: afterChange, systems: [bare], arms: *changing, request: { <<: *renewals, repeat: 700, whileOthersRun: true } }
    - name: change
      systems: [bare]
      arms: *changing
      parallel: true
      after: 1s
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: /apis/apiextensions.k8s.io/v1/customresourcedefinitions/shipments.shop.example.com
        headers: { content-type: application/json-patch+json }
        body: [{ op: add, path: /spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/carrier, value: { type: string } }]
    # The API server ends the watches a few seconds after the change.
    - { name: currentAgain, systems: [bare], arms: *changing, parallel: true, after: 10s, wait: { until: current, atMost: 45s } }

    - { name: rows, systems: [conventional], seed: { count: 2000, payload: { records: 250 } } }
    - { name: consume, systems: [conventional], subscribe: { count: 10 } }
    - { name: consumeMore, systems: [conventional], subscribe: { count: 40 } }
    - name: write
      systems: [conventional]
      load: { rate: 2/s, duration: 15s, mix: { patch: 1 }, keys: { of: rows }, payload: { records: 250 } }
    - { name: databaseCrash, systems: [conventional], parallel: true, after: 3s, fault: { kill: postgres } }
    - { name: brokerCrash, systems: [conventional], parallel: true, after: 3s, fault: { kill: nats-server } }
    - { name: settle, systems: [conventional], wait: { until: elapsed, atMost: 15s } }

  claims:
    - id: a-crash-causes-more
      systems: [bare]
      statement: After one crash, the lists of the watchers make the API server run out of memory.
      otherwise: After one crash, all watchers get their objects again, and the API server stays below its memory limit.
      problem: confirmed
      needs: [afterCrash.attempts > 0]
      confirmed: afterCrash.server.memory.kills > 0
      refuted: afterCrash.server.memory.kills == 0 && current.missing == 0 && listen.relists >= listen.watchers
      shows: { what: peak memory, value: afterCrash.server.memory.peak }
      expect: { bare: confirmed }

    - id: a-crd-change-causes-one
      systems: [bare]
      arms: *changing
      statement: After an optional field is added to the CRD, the lists make the API server run out of memory.
      otherwise: After an optional field is added to the CRD, all watchers list again within the memory limit.
      problem: confirmed
      needs: [change.status == 200, served.status == 200]
      confirmed: afterChange.server.memory.kills > 0
      refuted: afterChange.server.memory.kills == 0 && currentAgain.missing == 0 && listenAgain.relists >= listenAgain.watchers
      shows: { what: time until all watchers are current, value: afterChange.watchers.took }

    - id: it-ends-by-itself
      systems: [bare]
      statement: After the crash, all watchers become current again.
      otherwise: A minute after the crash, or five minutes with a remedy, some watchers are still not current.
      problem: refuted
      confirmed: current.missing == 0
      refuted: current.missing > 0
      shows: *recovery
      threshold: The run `threshold-storm` of `suite:thresholds` always waits five minutes, and searches the size.

    - id: controllers-suffer
      systems: [bare]
      arms: [problem, priority-level, tenant-levels]
      statement: After the crash, a controller's Lease renewals fail for more than 10 s in total.
      otherwise: After the crash, a controller's Lease renewals fail for at most 10 s in total, the crash itself included.
      problem: confirmed
      confirmed: afterCrash.attempts - afterCrash.outcomes.applied > 20
      refuted: afterCrash.attempts - afterCrash.outcomes.applied <= 20
      threshold: 20 renewals at two a second. A controller stops if it cannot renew its Lease for 10 s.
      shows: { what: renewals that failed, value: afterCrash.attempts - afterCrash.outcomes.applied, of: afterCrash.attempts }

    - id: the-baseline-runs-out-too
      systems: [conventional]
      statement: After both crash, PostgreSQL or NATS runs out of memory.
      otherwise: After both crash, PostgreSQL and NATS stay below the limit, and the subscribers receive every write.
      problem: confirmed
      needs: [write.ops.ok >= 10]
      confirmed: server.memory.kills > 0
      refuted: server.memory.kills == 0 && write.delivery.delivered == write.delivery.expected
      shows: { what: "the longest time until a subscriber received a write", value: write.delivery.lag.max }
      threshold: Each subscriber continues at its position in the stream, so none reads all objects.

    - id: calm-before
      systems: [bare]
      control: true
      statement: Before the crash, all watchers are connected, each renewal succeeds, and the server uses less than half of its limit.
      otherwise: Even before the crash, watchers are missing, renewals fail, or the server uses more than half of its limit.
      confirmed: >-
        listen.openedWatchers == listen.watchers && calm.outcomes.applied == calm.attempts
        && calm.server.memory.peak * 2 < calm.server.memory.limit
      refuted: >-
        listen.openedWatchers < listen.watchers || calm.outcomes.applied < calm.attempts
        || calm.server.memory.peak * 2 >= calm.server.memory.limit
