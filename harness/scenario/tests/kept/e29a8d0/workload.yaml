# yaml-language-server: $schema=../schemas/scenario.schema.json
# Put in your own numbers:
#   kab run workload --set objects=30000 --set size=4kB --set writes=80/s --set subscribers=400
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
  headline: { what: "response time of writes, p99", value: write.response.p99 }
  tier: nightly
  systems: [naive, hardened, conventional]

  parameters:
    objects:
      description: Objects in the database before the load starts
      default: 3000
      sets: [steps.fill.seed.count]
    size:
      description: Size of each object
      default: 4kB
      sets: [steps.fill.seed.payload.size, steps.write.load.payload.size]
    writes:
      description: Writes per second, a quarter of them creates
      default: 40/s
      sets: [steps.write.load.rate]
    subscribers:
      description: Clients that watch all objects (the conventional system always has 20)
      default: 100
      sets: [steps.watchers.subscribe.count]

  steps:
    # These objects are deleted again. The check must report them as missing.
    - name: deleted
      seed: { count: 20 }
    - name: delete
      load: { rate: 20/s, duration: 1s, mix: { delete: 1 }, keys: { of: deleted, pick: sequential } }
    - name: fill
      seed: { count: 3000, inFlight: 16, payload: { size: 4kB } }
    # Wait until the servers have finished the work that these writes caused.
    - name: settle
      wait: { until: elapsed, atMost: 5s }
    - name: watchers
      systems: [naive, hardened]
      subscribe: { count: 100, client: raw }
    # Each subscriber of the broker is a process of its own, so kab starts only some.
    - name: consumers
      systems: [conventional]
      subscribe: { count: 20 }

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
    - name: list
      request: { path: "/api/todo?limit=100", repeat: 20, within: 60s, deadline: 60s }
    - name: stored
      check: { stored: write }
    - name: missing
      check: { stored: deleted }

  claims:
    - id: writes-in-time
      statement: P99 response time of writes is at most 1 s, and at least 99 % of them succeed.
      otherwise: P99 response time of writes is more than 1 s, or fewer than 99 % of them succeed.
      needs:
        - run.valid
        - write.ops.scheduled >= 100
        - write.lateness.p99 < duration("100ms")
        # Other load on the machine must not count as the system's effect.
        - host.backgroundCores < 0.3
        - host.steal < 0.1
      confirmed: >-
        write.response.p99 <= duration("1s") && write.ops.ok * 100 >= write.ops.scheduled * 99
      refuted: >-
        write.response.p99 > duration("1s") || write.ops.ok * 100 < write.ops.scheduled * 99
      threshold: >-
        Kubernetes' own objective for writes (kubernetes/community,
        sig-scalability/slos/api_call_latency.md). `write-throughput` searches the highest rate.

    - id: events-in-time
      statement: >-
        P99 delivery latency is at most 1 s, and at most 1 % of the events never arrive.
      otherwise: >-
        P99 delivery latency is more than 1 s, or more than 1 % of the events never arrive.
      systems: [naive, hardened]
      needs:
        - write.ops.ok >= 100
        - watch.openedWatchers == watch.watchers
        - watch.coverage >= 0.99
        - write.lateness.p99 < duration("100ms")
        - host.backgroundCores < 0.3
        - host.steal < 0.1
      # Events that never arrive have no latency, so no percentile includes them.
      confirmed: >-
        watch.lag.p99 <= duration("1s") &&
        (watch.expected - watch.delivered - watch.relisted) * 100 <= watch.expected
      refuted: >-
        watch.lag.p99 > duration("1s") ||
        (watch.expected - watch.delivered - watch.relisted) * 100 > watch.expected
      threshold: >-
        The same time as for a write. `watch-fan-out` shows from which number of watchers on events
        arrive late.

    - id: notifications-in-time
      statement: >-
        With 20 subscribers, P99 delivery latency is at most 1 s, and at most 1 % of the changes
        never arrive.
      otherwise: >-
        With 20 subscribers, P99 delivery latency is more than 1 s, or more than 1 % of the changes
        never arrive.
      systems: [conventional]
      needs:
        - write.ops.ok >= 100
        - write.lateness.p99 < duration("100ms")
        - host.backgroundCores < 0.3
        - host.steal < 0.1
      confirmed: >-
        write.delivery.lag.p99 <= duration("1s")
        && write.delivery.lost * 100 <= write.delivery.expected
      refuted: >-
        write.delivery.lag.p99 > duration("1s")
        || write.delivery.lost * 100 > write.delivery.expected
      threshold: The same time as for a write.

    - id: acknowledged-writes-are-stored
      statement: Every acknowledged write is stored.
      otherwise: At least one acknowledged write is missing.
      needs: [write.stored.expected > 0]
      confirmed: write.stored.missing == 0
      refuted: write.stored.missing > 0
      threshold: One missing write refutes this.

    - id: reads-in-time
      statement: P99 response time of single reads is at most 1 s, and at least 99 % of them succeed.
      otherwise: >-
        P99 response time of single reads is more than 1 s, or fewer than 99 % of them succeed.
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
      statement: Each list request succeeds within 5 s.
      otherwise: At least one list request takes more than 5 s, or fails.
      needs: [list.attempts >= 5, host.backgroundCores < 0.3, host.steal < 0.1]
      confirmed: list.response.max <= duration("5s") && list.outcomes.applied == list.attempts
      refuted: list.response.max > duration("5s") || list.outcomes.applied < list.attempts
      threshold: >-
        Kubernetes' own objective for lists of one namespace (kubernetes/community,
        sig-scalability/slos/api_call_latency.md). The naive gateway returns all objects, the others
        return pages of 100. `read-mix` compares the CPU time.

    - id: etcd-has-room
      statement: etcd's database uses at most half of its quota.
      otherwise: etcd's database uses more than half of its quota.
      systems: [naive, hardened]
      confirmed: server.db.quotaUsed <= 0.5
      refuted: server.db.quotaUsed > 0.5
      threshold: >-
        Half of the quota leaves time to react. `etcd-quota-brownout` shows what happens when etcd is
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
