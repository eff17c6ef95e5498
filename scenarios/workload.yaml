# yaml-language-server: $schema=../schemas/scenario.schema.json
# Put in your own numbers:
#   kab run workload --set objects=30000 --set size=4kB --set writes=80/s --set subscribers=400
#   kab run workload --set size=100B --set records=250
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: workload
  title: Writes meet the latency objective at the chosen load
  summary: Does each system handle your number of objects, writes and subscribers together?
spec:
  question: >-
    The other scenarios test each load alone. Here, the database contains your number of objects,
    and clients write, read and subscribe at the same time. Which objectives does each system meet?
    All systems get the same requests and the same number of subscribers. The events differ: a watch
    sends the whole object over TLS, and NATS sends only its id and revision, without TLS. Without
    `records`, each object is one long text, which is the cheapest shape. The load lasts 30 s, so one short
    stall can decide a p99: do not rank the systems by it.
  headline: { what: "response time of writes, p99", value: write.response.p99 }
  picture:
    shows: Clients write at {parameter:writes} and read among {parameter:objects} objects, while others subscribe.
    note: Each dot is the median of the writes of a moment. The objective is for the p99. One short stall can decide it, so do not rank the systems by this run.
    setups:
      - { label: "Kubernetes, original design", in: naive }
      - { label: "Kubernetes, hardened", in: hardened }
      - { label: PostgreSQL and NATS, in: conventional }
    timeline:
      during: [write]
      rows: [{ latency: [write], limit: 1s }]
  tier: nightly
  systems: [naive, hardened, conventional]

  parameters:
    objects:
      description: Objects in the database before the load starts, up to 1,000,000
      default: 3000
      sets: [steps.fill.seed.count]
    size:
      description: Size of each object, up to 1MiB
      default: 4kB
      sets: [steps.fill.seed.payload.size, steps.write.load.payload.size]
    records:
      description: Records of three fields and 41 bytes in each object, beside its text
      default: 0
      sets: [steps.fill.seed.payload.records, steps.write.load.payload.records]
    writes:
      description: Writes per second, from 1/s; a quarter of them are creates
      default: 40/s
      sets: [steps.write.load.rate]
    subscribers:
      description: Clients that receive every change, 0 to 20,000
      default: 100
      sets: [steps.watchers.subscribe.count]

  steps:
    # These objects are deleted again. The check must report them as missing.
    - name: deleted
      seed: { count: 20 }
    - name: delete
      load: { rate: 20/s, duration: 1s, mix: { delete: 1 }, keys: { of: deleted, pick: sequential } }
    - name: missing
      check: { stored: deleted }
    - name: fill
      seed: { count: 3000, bulk: true, inFlight: 16, payload: { size: 4kB } }
    # Wait until the servers have finished the work that these writes caused.
    - name: settle
      wait: { until: elapsed, atMost: 5s }
    - name: watchers
      subscribe: { count: 100, client: raw }

    - name: write
      load:
        rate: 40/s
        duration: 30s
        mix: { create: 1, patch: 3 }
        keys: { of: fill }
        payload: { size: 4kB }
    - name: read
      parallel: true
      load: { rate: 10/s, duration: 30s, mix: { get: 1 }, keys: { of: fill } }
    - name: delivered
      wait: { until: delivered, atMost: 30s }
    - name: heap
      systems: [naive, hardened]
      request:
        via: apiserver
        as: admin
        path: "/debug/pprof/heap?gc=1&debug=1"
        select: /HeapAlloc
        repeat: 3
        deadline: 60s
    - name: stored
      check: { stored: write }
    - name: list
      request: { path: "/api/todo?limit=500", allPages: true, repeat: 5, within: 10s, deadline: 60s }

  claims:
    - id: writes-in-time
      statement: P99 response time of writes is at most 1 s, and at least 99 % of them succeed.
      otherwise: P99 response time of writes is more than 1 s, or fewer than 99 % of them succeed.
      problem: refuted
      oneOutcome: >-
        The scenario runs one load, which you choose. `write-throughput` raises the rate until writes
        miss the objective.
      needs:
        - run.valid
        - write.ops.scheduled >= 30
        - write.lateness.max < duration("100ms") || write.lateness.p99 < duration("100ms")
        # Other load on the machine must not count as the system's effect.
        - host.backgroundCores < 0.3
        - host.steal < 0.1
      confirmed: >-
        (write.response.count < 100 ? write.response.max : write.response.p99) <= duration("1s")
        && write.ops.ok * 100 >= write.ops.scheduled * 99
      refuted: >-
        (write.response.count < 100 ? write.response.max : write.response.p99) > duration("1s")
        || write.ops.ok * 100 < write.ops.scheduled * 99
      threshold: >-
        Kubernetes' own objective for writes (kubernetes/community,
        sig-scalability/slos/api_call_latency.md). `threshold-writes` searches the highest rate.
        With fewer than 100 writes, the slowest one counts.

    - id: events-in-time
      statement: >-
        P99 delivery latency is at most 1 s, and at most 1 % of the events never arrive.
      otherwise: >-
        P99 delivery latency is more than 1 s, or more than 1 % of the events never arrive.
      problem: refuted
      needs:
        - write.ops.ok >= 10
        - watch.openedWatchers == watch.watchers
        - watch.coverage >= 0.99
        - write.lateness.max < duration("100ms") || write.lateness.p99 < duration("100ms")
        - host.backgroundCores < 0.3
        - host.steal < 0.1
      # Events that never arrive have no latency, so no percentile includes them.
      confirmed: >-
        (watch.lag.count < 100 ? watch.lag.max : watch.lag.p99) <= duration("1s") &&
        (watch.expected - watch.delivered - watch.relisted) * 100 <= watch.expected
      refuted: >-
        (watch.lag.count < 100 ? watch.lag.max : watch.lag.p99) > duration("1s") ||
        (watch.expected - watch.delivered - watch.relisted) * 100 > watch.expected
      threshold: >-
        The same time as for a write. `threshold-watchers` searches the highest number of watchers.
        With fewer than 100 events, the slowest one counts.

    - id: acknowledged-writes-are-stored
      statement: The object of every acknowledged create is stored.
      otherwise: The object of at least one acknowledged create is missing.
      problem: refuted
      needs: [write.stored.expected > 0]
      confirmed: write.stored.missing == 0
      refuted: write.stored.missing > 0
      threshold: One missing object refutes this. The check does not cover patches.

    - id: reads-in-time
      statement: P99 response time of single reads is at most 1 s, and at least 99 % of them succeed.
      otherwise: >-
        P99 response time of single reads is more than 1 s, or fewer than 99 % of them succeed.
      problem: refuted
      needs:
        - run.valid
        - read.ops.scheduled >= 100
        - read.lateness.p99 < duration("100ms")
        - host.backgroundCores < 0.3
        - host.steal < 0.1
      confirmed: read.response.p99 <= duration("1s") && read.ops.ok * 100 >= read.ops.scheduled * 99
      refuted: read.response.p99 > duration("1s") || read.ops.ok * 100 < read.ops.scheduled * 99
      threshold: >-
        Kubernetes' own objective for reads of single objects (kubernetes/community,
        sig-scalability/slos/api_call_latency.md).

    - id: lists-in-time
      statement: After the load, each list of all objects succeeds within 5 s.
      otherwise: After the load, at least one list of all objects takes more than 5 s, or fails.
      problem: refuted
      needs: [list.attempts >= 1, host.backgroundCores < 0.3, host.steal < 0.1]
      confirmed: list.response.max <= duration("5s") && list.outcomes.applied == list.attempts
      refuted: list.response.max > duration("5s") || list.outcomes.applied < list.attempts
      threshold: >-
        Kubernetes' target of 2019 for a LIST of one namespace; its objective today is 30 s
        (kubernetes/community, sig-scalability/slos/api_call_latency.md). The naive gateway returns all
        objects at once. For the others, the time includes all pages of 500.

    - id: etcd-has-room
      statement: After 30 s of load, etcd's database uses at most half of its quota.
      otherwise: etcd's database uses more than half of its quota.
      problem: refuted
      systems: [naive, hardened]
      confirmed: server.db.quotaUsed <= 0.5
      refuted: server.db.quotaUsed > 0.5
      threshold: >-
        Half of the quota leaves time to react. A longer load uses more, because old revisions stay
        until a compaction. `etcd-quota-brownout` shows what happens when etcd is
        full.

    - id: a-loss-is-found
      statement: The check reports all 20 deleted objects as missing, so it would detect lost writes.
      otherwise: >-
        The check does not report all 20 deleted objects as missing, so it could overlook lost
        writes.
      control: true
      needs: [delete.ops.ok == 20, deleted.stored.expected == 20]
      confirmed: deleted.stored.missing == 20
      refuted: deleted.stored.missing < 20
