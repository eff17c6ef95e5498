# yaml-language-server: $schema=../schemas/scenario.schema.json
# The benchmark behind the README's chart. One round cannot tell small differences from noise, so repeat it:
#   kab run three-backends --repeat 5
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: three-backends
  title: In a short burst, PostgreSQL and NATS accept about {ratio} times as many creates per second as Kubernetes
  summary: How many reads, updates and creates does each backend serve, and how quickly?
spec:
  question: >-
    Each backend starts with 1,000 objects of 1 KiB, one subscriber and a warm-up. How quickly does it respond and notify at a low, steady rate?
    And how many requests does it serve if each client sends its next request as soon as it has a response?
    All requests pass the same gateway, and both databases wait for the disk. Kubernetes also pays for TLS, authentication, RBAC and a call of the
    webhook. At a low rate, each create also writes an Event in the original design, and the quota in the hardened one. At full load, the Events are
    postponed, and several creates share a write of the quota. PostgreSQL pays for row-level security, an outbox, the relay and NATS, but uses no TLS.
    kab makes NATS wait for the disk after each message, which limits the rate of notifications. Each read reaches etcd or PostgreSQL, whereas
    an application would often read its informer's cache.
  headline: { what: creates per second, value: creates.rate.achieved, better: higher }
  picture:
    shows: The same requests through the same gateway, on each of the three backends.
    note: >-
      The CPU time is that of all servers during the load, without kab's clients. If notifications take seconds, the backend has postponed that work
      until after the load. Its CPU time then lacks that work, and it could not hold its rate of writes for long.
    setups:
      - { label: "Kubernetes, original design", in: naive }
      - { label: "Kubernetes, hardened", in: hardened }
      - { label: PostgreSQL and NATS, in: conventional }
    steps:
      - { label: At full load }
      - { label: Reads per second, value: reads.rate.achieved }
      - { label: CPU time per read, value: reads.cost.cpuPerOp }
      - { label: Updates per second, value: updates.rate.achieved }
      - { label: CPU time per update, value: updates.cost.cpuPerOp }
      - { label: Creates per second, value: creates.rate.achieved }
      - { label: CPU time per create, value: creates.cost.cpuPerOp }
      - { label: Median time to the notification of these creates, value: creates.delivery.lag.p50, noRatio: true }
      - { label: At a steady 50 creates per second }
      - { label: Median response time at the steady rate, value: steady.response.p50 }
      - { label: p99 of that response time, value: steady.response.p99 }
      - { label: Median time to the notification at the steady rate, value: steady.delivery.lag.p50 }
      - { label: "CPU time per create at the steady rate, with idle work", value: steady.cost.cpuPerOp }
  tier: nightly
  systems: [naive, hardened, conventional]
  parameters:
    clients:
      description: Clients at full load; raise it if the servers leave CPU cores idle
      default: 32
      sets: [steps.reads.load.arrivals.closed.clients, steps.updates.load.arrivals.closed.clients, steps.creates.load.arrivals.closed.clients]
    each:
      description: Duration of each measured load
      default: 12s
      sets:
        - steps.steady.load.duration
        - steps.reads.load.arrivals.closed.until
        - steps.updates.load.arrivals.closed.until
        - steps.creates.load.arrivals.closed.until

  steps:
    - { name: listen, subscribe: { count: 1 } }
    - { name: fill, seed: { count: 1000, inFlight: 32, payload: &payload { size: 1KiB } } }
    - name: warmUp
      load: { arrivals: { closed: { clients: 32, until: 3s } }, mix: { get: 4, update: 1 }, keys: &inTurn { of: fill, pick: sequential }, payload: *payload }
    # No load may pay for the notifications of the one before it.
    - { name: warm, wait: &delivered { until: delivered, atMost: 60s } }
    - { name: steady, load: { rate: 50/s, duration: 12s, payload: *payload } }
    - { name: reads, load: { arrivals: { closed: { clients: 32, until: 12s } }, mix: { get: 1 }, keys: { of: fill } } }
    - { name: updates, load: { arrivals: { closed: { clients: 32, until: 12s } }, mix: { update: 1 }, keys: *inTurn, payload: *payload } }
    - { name: updated, wait: *delivered }
    - { name: creates, load: { arrivals: { closed: { clients: 32, until: 12s } }, payload: *payload } }
    - { name: created, wait: *delivered }
    - { name: stored, check: { stored: creates } }

  claims:
    - id: the-full-load-is-served
      statement: At full load, every read, update and create succeeds, and every create is stored.
      otherwise: At full load, a request fails or a create is missing, so the rates count more than the backend has served.
      problem: refuted
      oneOutcome: The clients wait for each response, so they cannot overload a healthy backend.
      needs: [reads.ops.sent > 0, updates.ops.sent > 0, creates.ops.sent > 0, host.backgroundCores < 0.3, host.steal < 0.1]
      confirmed: >-
        reads.ops.ok == reads.ops.scheduled && updates.ops.ok == updates.ops.scheduled && creates.ops.ok == creates.ops.scheduled
        && creates.stored.missing == 0
      refuted: >-
        reads.ops.ok < reads.ops.scheduled || updates.ops.ok < updates.ops.scheduled || creates.ops.ok < creates.ops.scheduled
        || creates.stored.missing > 0

    - id: notifications-keep-up
      statement: At full load, most creates reach the subscriber within 1 s.
      problem: never
      needs: [creates.delivery.delivered > 0]
      confirmed: creates.delivery.lost == 0 && creates.delivery.lag.p50 <= duration("1s")
      refuted: creates.delivery.lost > 0 || creates.delivery.lag.p50 > duration("1s")
      threshold: Otherwise, the backend accepts writes faster than it passes them on, which flatters its rate.

    - id: the-steady-rate-is-held
      control: true
      statement: At the steady rate, every create succeeds and reaches the subscriber, and no queue builds up.
      otherwise: The backend cannot hold the steady rate, so its times are those of a queue.
      confirmed: steady.ops.ok == steady.ops.scheduled && steady.delivery.lost == 0 && steady.delivery.lag.p90 <= duration("1s")
      refuted: steady.ops.ok < steady.ops.scheduled || steady.delivery.lost > 0 || steady.delivery.lag.p90 > duration("1s")
