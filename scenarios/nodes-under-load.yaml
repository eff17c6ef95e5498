# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: nodes-under-load
  title: An application's LIST requests make Kubernetes mark healthy nodes NotReady
  summary: Can an application's LIST requests make Kubernetes mark healthy nodes NotReady?
spec:
  risk: noisy-neighbour
  question: >-
    For 75 s, 32 clients list 2,000 objects of 2 kB without a pause. Each kubelet renews its node's Lease through the same
    API server. Does the cluster mark one of its two healthy nodes
    NotReady? Not tested: more clients, and an API server that runs out of memory.
  evidence:
    - says: Under load, leader election and nodes got 429 responses, although they sent few requests
      url: https://github.com/kubernetes/kubernetes/issues/121982
  mitigation: >-
    API Priority and Fairness reserves the priority level `node-high` for nodes. Keep applications
    out of it. Not tested here: give them a small level of their own.
  impact: outage
  affects: { when: clients can send LIST requests without a rate limit }
  headline:
    what: NotReady events of healthy nodes during 75 s of LIST requests from 32 clients
    value: given.count - before.count
    better: lower
  severity: major
  noBaseline: Requests to PostgreSQL do not pass through the API server.
  picture:
    shows: 32 clients send LIST requests for 75 s. Then kab freezes a node, to check that it would see the event.
    setups: [{ label: Events that report a node as NotReady }]
    bars:
      - { label: During the LIST requests, value: given.count - before.count, harm: above 0 }
      - { label: "As a check, with a frozen node", value: found.count - given.count }
  tier: quick
  systems: [naive]
  cluster: { provider: kind, workers: 1 }

  steps:
    # kube-proxy opens the gateway's port some time after its pod is ready.
    - name: reachable
      request: { path: /api/todo, until: { status: 200, atMost: 30s } }
    - name: fill
      seed: { count: 2000, payload: { size: 2kB } }
    # New nodes start as NotReady, so these events are counted first.
    - name: before
      request:
        via: apiserver
        as: admin
        path: /api/v1/events?fieldSelector=reason%3DNodeNotReady
        select: /items
    - name: flood
      load:
        via: apiserver
        mix: { list: 1 }
        # The node controller marks a node NotReady after 50 s without a renewed Lease.
        arrivals: { closed: { clients: 32, until: 75s } }
        identities: 2
        deadline: 60s
    - name: given
      request:
        via: apiserver
        as: admin
        path: /api/v1/events?fieldSelector=reason%3DNodeNotReady
        select: /items
    # Control check: Kubernetes marks a node NotReady that really fails.
    - name: away
      fault: { node: { name: worker, becomes: frozen } }
    - name: missed
      wait: { until: elapsed, atMost: 75s }
    - name: found
      request:
        via: apiserver
        as: admin
        path: /api/v1/events?fieldSelector=reason%3DNodeNotReady
        select: /items
        until: { status: 200, otherThan: "{before}", atMost: 2m }
    - name: back
      fault: { node: { name: worker, becomes: healthy } }

  claims:
    - id: a-healthy-node-is-given-up
      statement: >-
        While 32 clients send LIST requests without a pause, Kubernetes marks a healthy node NotReady.
      otherwise: >-
        While 32 clients send LIST requests without a pause, Kubernetes marks no healthy node NotReady.
      problem: confirmed
      needs: [flood.ops.ok >= 30, before.status == 200, given.status == 200]
      confirmed: given.count > before.count
      refuted: given.count == before.count
      threshold: "The node controller's own limit: 50 s without a renewed Lease."
      oneOutcome: The control check freezes a node, and finds the event that this claim looks for.

    - id: a-dead-node-is-given-up
      statement: Kubernetes marks a node NotReady that is unresponsive for 75 s.
      otherwise: Kubernetes does not mark a node NotReady that is unresponsive for 75 s.
      control: true
      needs: [found.status == 200, before.status == 200]
      # If the overload already caused a NotReady event, Kubernetes does not create a second one:
      # the first counts twice.
      confirmed: found.count > before.count
      refuted: found.count == before.count
