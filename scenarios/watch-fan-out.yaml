# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: watch-fan-out
  title: Events arrive late when too many watchers overload the CPU
  summary: What happens when the API server has more watchers than it can serve in time?
spec:
  risk: watch-fan-out
  severity: minor
  question: >-
    1, 500 or 3,000 clients watch objects that change 50 times per second. The API server sends each
    event to each client. Do the events arrive within 1 s, and do the watch guarantees hold? The clients
    share the CPU cores with the servers. Beyond the capacity of the machine, writes slow down too, and
    the API server closes watches that fall behind. Delivery latency then only shows how long the
    overload lasted. An event that has not arrived when kab stops waiting counts as late, not as lost.
    `threshold-watchers` measures the limit. NATS has the same number of subscribers, each with its own
    JetStream consumer; kab raises its default limit of 1,000 consumers. NATS sends only the id and
    revision of the object, without TLS. A watch sends the whole object over TLS.
  evidence:
    - says: >-
        In a cluster with 800 nodes, each with a watch of 8,000 custom resources that changed very
        often, the API server repeatedly ran out of memory (2023)
      url: https://github.com/kubernetes/kubernetes/issues/116903
    - says: >-
        A watch of custom resources uses 10 to 15 times the API server memory of a watch of built-in
        kinds
      url: https://github.com/kubernetes/kubernetes/issues/124680
  mitigation: >-
    Keep the product of watchers and changes per second below what your machine can deliver.
    `threshold-watchers` finds that limit. Not tested: selectors that give each watcher only its own
    objects, more API servers, or one informer that forwards changes through a broker.
  impact: delay
  affects: { when: thousands of clients watch the same frequently changing objects }
  headline: { what: "delivery latency of received events, p99 (under overload, the length of the backlog)", value: watch.lag.p99 }
  picture:
    shows: Up to 3,000 clients watch objects that change 50 times per second.
    note: NATS sends smaller messages, without TLS. One short stall decides a p99, so small differences are noise. Under overload, the latency only shows how long the overload lasted.
    setups: [{ label: Kubernetes, in: naive }, { label: NATS, in: conventional }]
    curve: { x: watchers, y: "Delivery latency, p99", over: watchers, limit: 1s }
  tier: nightly
  # Watchers connect to the API server directly, so one Kubernetes system is enough.
  systems: [naive, conventional]

  # For more: --set 'matrix.watchers.values=[1, 1000, 5000, 10000]'
  matrix:
    watchers: { path: steps.listen.subscribe.count, values: [1, 500, 3000] }
    rate: { path: steps.write.load.rate, values: [50/s] }
  curves:
    - over: watchers
      show:
        - server.apiserver.cpuPerOk
        - server.apiserver.residentPeak

  steps:
    - name: fill
      seed: { count: 100 }
    - name: listen
      subscribe: { count: 1, client: raw }
    - name: write
      load: { rate: 50/s, duration: 10s, mix: { patch: 1 }, keys: { of: fill } }
    - name: settle
      wait: { until: delivered, atMost: 15s }

  claims:
    - id: subscribers-hear-late
      statement: More than 1 % of the events do not arrive within 1 s.
      otherwise: 99 % of the events arrive within 1 s.
      problem: confirmed
      needs:
        - write.ops.ok >= 100
        - watch.openedWatchers == watch.watchers
        - watch.coverage >= 0.99
        - write.lateness.p99 < duration("100ms")
        # Other load on the machine must not count as the API server's effect.
        - host.backgroundCores < 0.3
        - host.steal < 0.1
      # Events that have not arrived have no latency, so no percentile includes them.
      confirmed: >-
        watch.lag.p99 > duration("1s") ||
        (watch.expected - watch.delivered - watch.relisted) * 100 > watch.expected
      refuted: >-
        watch.lag.p99 <= duration("1s") &&
        (watch.expected - watch.delivered - watch.relisted) * 100 <= watch.expected
      threshold: >-
        Kubernetes' objective for a write is 1 s. It measures watch latency, too, but has no
        objective for it (kubernetes/community, sig-scalability/slos/watch_latency.md).

    - id: guarantees-kept
      statement: The events that arrive are in order, without duplicates and without gaps.
      otherwise: Some watchers receive events twice, in the wrong order or with gaps.
      problem: refuted
      systems: [naive]
      needs:
        - write.ops.ok >= 100
        - watch.openedWatchers == watch.watchers
        - watch.coverage >= 0.99
      confirmed: watch.ordered && watch.unique && watch.reliable
      refuted: watch.violations > 0
      threshold: >-
        One such event refutes this. A late event does not, nor does a watch that the API server closes.

    - id: one-hears-everything
      statement: A single watcher receives every change as an event.
      otherwise: A single watcher misses some changes.
      control: true
      where: { watchers: 1 }
      needs: [write.ops.ok >= 100, watch.openedWatchers == 1, watch.coverage >= 0.99]
      confirmed: watch.delivered == watch.expected
      refuted: watch.delivered < watch.expected
