# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: quickstart
  title: Every acknowledged write is stored
  summary: Is each write stored, and does it reach a subscriber once, typically within 1 s?
spec:
  question: >-
    The cluster has no faults, and by default gets 40 creates/s. Is every acknowledged write stored? Does the
    subscriber receive it exactly once? Do 90 % of the writes take at most 1 s?
    This short run tests only the p90, so it does not show that Kubernetes' objective for the p99 is met.
  picture:
    shows: Clients create objects at a steady rate. kab looks for each one in the database, and at a subscriber.
    setups:
      - { label: Original design, in: naive }
      - { label: Hardened, in: hardened }
      - { label: Hardened with policies, in: hardenedPolicy }
      - { label: PostgreSQL and NATS, in: conventional }
    steps:
      - { label: Acknowledged writes, value: write.ops.ok }
      - { label: Missing in the database, value: write.stored.missing, harm: above 0 }
      - { label: Not delivered by the end, value: write.delivery.lost, harm: above 0 }
      - { label: Delivered twice, value: write.delivery.duplicated, harm: above 0 }
      - { label: "Response time, p90", value: write.response.p90 }
  tier: quick
  systems: [naive]

  steps:
    # First, because an informer sends all existing objects when it starts.
    - name: listen
      subscribe: { count: 1 }
    # The database is not empty, as in production.
    - name: fill
      seed: { count: 200 }
    # These objects are deleted again. The check must report them as missing; otherwise it would
    # overlook lost writes, too.
    - name: cancelled
      seed: { count: 20 }
    # Wait, so that no write is delayed by the notifications of these objects.
    - name: filled
      wait: { until: delivered, atMost: 30s }
    - name: cancel
      load: { rate: 20/s, duration: 1s, mix: { delete: 1 }, keys: { of: cancelled, pick: sequential } }
    # Long enough for several stalls of a small machine, so that one of them does not decide.
    - name: write
      load: { rate: 40/s, duration: 50s }
    - name: settle
      wait: { until: delivered, atMost: 15s }
    # A duplicate would arrive after the first notification.
    - name: linger
      wait: { until: elapsed, atMost: 3s }
    - name: stored
      check: { stored: write }
    - name: missed
      check: { stored: cancelled }

  claims:
    - id: acknowledged-writes-are-stored
      statement: Every acknowledged write is stored.
      otherwise: At least one acknowledged write is missing.
      problem: refuted
      needs:
        - write.ops.ok >= 400
        - write.stored.expected == write.ops.ok
      confirmed: write.stored.missing == 0
      refuted: write.stored.missing > 0
      threshold: One missing write refutes this.
      oneOutcome: Nothing here can lose a write. The control check shows that kab would notice a loss.
      expect:
        { naive: confirmed, hardened: confirmed, hardenedPolicy: confirmed, conventional: confirmed }

    - id: delivered-exactly-once
      statement: Every acknowledged write reaches the subscriber exactly once.
      otherwise: >-
        At least one acknowledged write does not reach the subscriber, or reaches it more than once.
      problem: refuted
      needs:
        - run.valid
        - write.ops.ok >= 400
        - write.delivery.expected == write.ops.ok * write.delivery.subscribers
        # If notifications take longer than `settle` waits, the missing ones may only be late.
        - >-
          write.delivery.lost == 0 || write.delivery.delivered == 0
          || write.delivery.lag.max < duration("15s")
      confirmed: write.delivery.lost == 0 && write.delivery.duplicated == 0
      refuted: write.delivery.lost > 0 || write.delivery.duplicated > 0
      threshold: >-
        One lost or duplicate write refutes this. Lost means not received within 15 s after the last
        write. Duplicate means received twice within 3 s after the last one arrived.
      expect:
        { naive: confirmed, hardened: confirmed, hardenedPolicy: confirmed, conventional: confirmed }

    # Both latency claims describe the writes of this run, and predict nothing. A prediction needs
    # confidence bounds, and on a busy machine 50 s are too short for narrow ones (docs/claims.md).
    # Other programs can cause a slow result, so it is a note and not a problem of the system.
    - id: acknowledged-within-a-second
      statement: In this run, 90 % of the writes got a response within 1 s.
      otherwise: >-
        In this run, more than 10 % of the writes got no response within 1 s. Other programs on this
        machine can be the cause.
      problem: never
      needs:
        - run.valid
        - write.ops.ok >= 400
        # A fast result must not come from writes that were rejected or dropped, or that skipped
        # the webhook. A write that timed out counts with its waiting time.
        - >-
          write.response.p90 > duration("1s")
          || (write.ops.failed + write.ops.dropped) * 100 <= write.ops.scheduled
          && (!system.webhook || write.coverage.webhook >= 0.99)
      confirmed: write.response.p90 <= duration("1s")
      refuted: write.response.p90 > duration("1s")
      threshold: >-
        1 s is Kubernetes' own objective for P99 of writes (kubernetes/community,
        sig-scalability/slos/api_call_latency.md). This short run tests only P90, so it does
        not show that the objective is met. The time includes gateway and webhook.

    - id: heard-within-a-second
      statement: In this run, 90 % of the notifications arrived within 1 s.
      otherwise: >-
        In this run, more than 10 % of the notifications took longer than 1 s. Other programs on this
        machine can be the cause.
      problem: never
      needs:
        - run.valid
        - write.ops.ok >= 400
        # A fast result must not come from writes that never arrived, or that skipped the webhook.
        - >-
          write.delivery.lag.p90 > duration("1s")
          || write.coverage.delivery >= 0.99 && (!system.webhook || write.coverage.webhook >= 0.99)
      confirmed: write.delivery.lag.p90 <= duration("1s")
      refuted: write.delivery.lag.p90 > duration("1s")
      threshold: >-
        The same limit as for the write itself. Kubernetes measures watch latency, but has no
        objective for it yet (kubernetes/community, sig-scalability/slos/watch_latency.md). An
        application that uses watches as events needs one.

    - id: a-loss-is-found
      statement: The check reports deleted objects as missing, so it would detect lost writes.
      otherwise: >-
        The check does not report all deleted objects as missing, so it could overlook lost writes.
      control: true
      needs: [cancel.ops.ok == 20, cancelled.stored.expected == 20]
      confirmed: cancelled.stored.missing == 20
      refuted: cancelled.stored.missing < 20
