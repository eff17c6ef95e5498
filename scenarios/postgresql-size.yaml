# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: postgresql-size
  title: PostgreSQL and NATS carry 100 writes/s and 100 subscribers for 15 minutes
  summary: Do PostgreSQL and NATS carry the load of `design-size`?
spec:
  question: >-
    PostgreSQL and NATS get the rows and the default requests of `design-size`, and 100 subscribers, for the same 15 minutes. Do they meet
    the same objectives? The requests pass through a REST gateway, and NATS sends only the id and revision of a change.
    Neither uses TLS, and no quota or policy checks the writes. An update is one PUT, while on Kubernetes it is a GET and a PUT.
  headline: { what: "response time of creates and updates, p99", value: write.response.p99 }
  picture:
    shows: For 15 minutes, clients write orders at {parameter:writes} and read some, while {parameter:watchers} subscribers receive them from NATS.
    note: A dot is the median of a few seconds, and its line ends at the slowest request. The objective is for the p99.
    timeline:
      during: [write]
      rows:
        - { label: "Response time of creates and updates, with retries", latency: [write], limit: 1s }
        - { label: Creates and updates, requests: [write] }
        - { label: CPU cores that servers and clients use, level: cpu }
  tier: nightly
  systems: [conventional]
  parameters:
    writes:
      description: Creates and updates per second, of which one in nine is a create
      default: 95/s
      sets: [steps.write.load.rate]
    watchers:
      description: Clients that receive every change
      default: 100
      sets: [steps.listen.subscribe.count]

  steps:
    - name: open
      seed: { count: 5500, inFlight: 16, payload: { size: 800B } }
    - name: cancelled
      seed: { count: 4500, inFlight: 16, payload: { size: 800B } }
    - name: listen
      subscribe: { count: 100, client: raw }
    - name: write
      load:
        rate: 95/s
        duration: 15m
        mix: { create: 1, update: 8 }
        keys: { of: open, pick: sequential }
        payload: { size: 800B }
        retries: 10
    - name: cancel
      parallel: true
      load: { rate: 5/s, duration: 15m, mix: { delete: 1 }, keys: { of: cancelled, pick: sequential }, retries: 10 }
    - name: read
      parallel: true
      load: { rate: 20/s, duration: 15m, mix: { get: 1 }, keys: { of: open }, retries: 10 }
    - name: delivered
      wait: { until: delivered, atMost: 30s }
    - name: stored
      check: { stored: write }
    - name: missed
      check: { stored: cancelled }

  claims:
    - id: the-load-is-carried
      statement: >-
        For 15 minutes, 99 % of the requests succeed, and the p99 of writes, reads and events is at most 1 s, retries included.
      otherwise: More than 1 % of the requests fail, or the p99 of writes, reads or events is more than 1 s.
      problem: refuted
      capacity: true
      oneOutcome: The scenario runs one load. `--set writes=RATE` raises it.
      needs: [run.valid, watch.openedWatchers == watch.watchers, host.backgroundCores < 0.3, host.steal < 0.1]
      confirmed: >-
        [write.response.bound.p99.high, cancel.response.bound.p99.high, read.response.bound.p99.high, watch.lag.p99].all(time, time <= duration("1s"))
        && (write.ops.ok + cancel.ops.ok + read.ops.ok) * 100 >= (write.ops.scheduled + cancel.ops.scheduled + read.ops.scheduled) * 99
      refuted: >-
        [write.response.p99, cancel.response.p99, read.response.p99, watch.lag.p99].exists(time, time > duration("1s"))
        || (write.ops.ok + cancel.ops.ok + read.ops.ok) * 100 < (write.ops.scheduled + cancel.ops.scheduled + read.ops.scheduled) * 99
      shows: { what: CPU cores that the servers used, value: write.cost.cores }
      threshold: >-
        Kubernetes' own objective for single objects (kubernetes/community, sig-scalability/slos/api_call_latency.md).
        Requests meet it only if the upper 95 % bound of their p99 does. kab has no such bound for events, so their plain p99 counts.

    - id: nothing-is-lost
      statement: Every acknowledged create is stored, and each watcher receives every change.
      otherwise: An acknowledged create is missing, or a watcher misses a change.
      problem: refuted
      needs: [write.stored.expected > 0, watch.openedWatchers == watch.watchers, watch.coverage >= 0.99]
      confirmed: write.stored.missing == 0 && watch.delivered == watch.expected
      refuted: write.stored.missing > 0 || watch.lost + watch.coalesced + watch.relisted + watch.cutOff > 0
      shows: { what: events that arrived, value: watch.delivered }

    - id: a-loss-is-found
      control: true
      statement: The check reports the deleted orders as missing, so it would detect lost writes.
      otherwise: The check does not report all deleted orders as missing.
      needs: [cancel.ops.ok > 0]
      confirmed: cancelled.stored.missing >= cancel.ops.ok
      refuted: cancelled.stored.missing < cancel.ops.ok
