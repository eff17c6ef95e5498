# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: write-throughput
  title: Within the same latency objective, PostgreSQL and NATS accept about {ratio} times as many writes per second as Kubernetes
  summary: How does the highest write rate compare with PostgreSQL's on the same machine?
spec:
  risk: write-throughput
  severity: minor
  question: >-
    How many objects/s can an application create through its gateway before the p99 reaches 1 s or a write fails? Both
    databases use fsync, and no subscriber listens. Kubernetes has more to do for each create: TLS, a webhook and, if hardened, a quota.
    A rate also fails if it needs more than kab's 1,000 requests in flight, so PostgreSQL's limit can be higher. Each rate lasts
    6 s, so a queue can hide a small overload. One stall can end the search, so `three-backends` gives a steadier ratio.
    `threshold-writes` finds another limit, without a gateway, webhook or quota.
  evidence:
    - says: Tens of requests/s, sustained, are a sign that an API should not be a custom resource
      url: https://kubernetes.io/docs/concepts/extend-kubernetes/api-extension/custom-resources/
  mitigation: >-
    Not tested: combine several changes in one write, and keep frequently changing data, such as
    counters and positions, in a database.
  impact: delay
  affects: { when: the application writes hundreds of objects per second }
  headline:
    what: highest rate of creates that meets the latency objective for 6 s
    value: creates.capacity.passed
  picture:
    shows: Clients create objects of 1 KiB through the gateway, and kab raises their rate every 6 s until the p99 reaches 1 s.
    note: >-
      A rate also fails if a write fails, or if it needs more than 1,000 requests in flight. That rule is stricter for a faster backend, so it understates
      the difference. The limit is the highest rate that passed reliably.
    setups:
      - { label: "Kubernetes, original design", in: naive }
      - { label: "Kubernetes, hardened", in: hardened }
      - { label: PostgreSQL and NATS, in: conventional }
    bars: [{ label: Highest rate of creates with a p99 below 1 s, value: creates.capacity.passed }]
  tier: nightly
  systems: [naive, hardened, conventional]

  steps:
    # The database is not empty, as in production.
    - name: fill
      seed: { count: 200 }
    - name: slow
      load: { rate: 10/s, duration: 3s, payload: { size: 1KiB } }
    # One measurement per rate, so that a system takes under two minutes. For more precise results:
    # `--set steps.creates.search.repeats=3 --set steps.creates.search.rate.resolution=0.1`.
    - name: creates
      search:
        rate: { from: 50/s, upTo: 25600/s, resolution: 0.2 }
        hold: response.p99 < duration("1s") && ops.failed == 0 && ops.indeterminate == 0
        warmUp: 1s
        measure: 6s
        repeats: 1
        lateAtMost: 50ms
        # Wait until the effects of the previous measurement are over.
        settle: { until: elapsed, atMost: 2s }
        load: { payload: { size: 1KiB }, deadline: 5s, maxInFlight: 1000 }

  claims:
    - id: no-hundred-writes-a-second
      statement: >-
        The backend cannot handle 100 creates/s with a P99 response time below 1 s and no failed
        write.
      otherwise: >-
        In a short burst, the backend handles 100 creates per second.
      problem: confirmed
      oneOutcome: >-
        The claim reads one point of a search. The search shows that its probe can fail: it raises the
        rate until the same objective is missed.
      needs:
        - run.valid
        # Other load on the machine must not count as the system's effect.
        - host.backgroundCores < 0.3
        - host.steal < 0.1
      confirmed: creates.capacity.failed <= 100.0
      refuted: creates.capacity.passed >= 100.0
      threshold: >-
        Kubernetes' documentation advises against custom resources from tens of requests/s on
        (custom-resources.md); 100 is the upper end of tens. 1 s is Kubernetes' objective for writes
        (kubernetes/community, sig-scalability/slos/api_call_latency.md).

    - id: ten-a-second-are-nothing
      statement: At 10 writes/s, every write succeeds.
      otherwise: At 10 writes/s, at least one write does not succeed.
      control: true
      needs: [run.valid, slow.ops.sent >= 28]
      confirmed: slow.ops.ok == slow.ops.scheduled
      refuted: slow.ops.ok < slow.ops.scheduled
      threshold: A system that fails here is broken, not slow.
