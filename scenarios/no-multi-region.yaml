# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: no-multi-region
  title: A write through a remote etcd member needs several round trips between regions
  summary: What does a write cost if etcd's members are in different regions?
spec:
  risk: no-multi-region
  severity: minor
  question: >-
    etcd has three members in three regions, with default timeouts. The leader is in the region of the
    API server, which uses all members in turn: two of three writes go to a remote follower first.
    Relays add a round-trip time of 130 ms between regions, and
    then of 400 ms. How long does a create take, without a ResourceQuota? Do all creates succeed?
    PostgreSQL's primary is in the gateway's region, as etcd's leader is in the remedy. Each commit waits
    for one of two remote replicas. It has no automatic failover, and NATS has no replicas.
  evidence:
    - says: etcd's timeouts must fit the round-trip time between its members
      url: https://etcd.io/docs/v3.6/tuning/
  mitigation: >-
    Keep all members of etcd in one region if you can. Otherwise, connect each API server to the member
    in its region, and move the leader to the region that writes most. Not tested: one cluster for each
    region, with a database or a queue between them.
  impact: delay
  affects: { when: the data must survive the loss of a region }
  headline:
    what: response time of creates with a round-trip time of 130 ms between regions, median
    value: far.response.p50
  picture:
    shows: Clients create objects, while the round-trip time between three regions grows.
    setups:
      - { label: "Kubernetes, through all members", says: "{headline} at 130 ms" }
      - { label: "Kubernetes, through the local leader", in: local-member, says: "{headline} at 130 ms" }
      - { label: PostgreSQL, in: conventional, says: "{headline} at 130 ms" }
    curve:
      x: round-trip time between regions, ms
      y: Response time of creates, median
      points:
        - { at: 0, value: near.response.p50 }
        - { at: 130, value: far.response.p50 }
        - { at: 400, value: farthest.response.p50 }
  tier: quick
  # The hardened system has a ResourceQuota, whose additional write `quota-write-cost` measures.
  systems: [naive, conventional]
  optional:
    - parts: [systems.1]
      without: PostgreSQL and NATS are left out here, because this test needs them as processes.
  cluster: { etcd: { members: 3 } }

  remedies:
    - name: local-member
      what: Connect the API server only to the etcd member in its region, which is the leader.
      cost: >-
        One round trip remains, and more in the other regions or after an election. The API server fails
        if its member fails, so each region needs its own API server. The loss of a region was not
        tested.
      managed: false
      set: { cluster.apiserver.flags.etcd-servers: etcd }

  steps:
    - name: nearReplicas
      systems: [conventional]
      servers: { replicate: { delay: 0s } }
    - name: near
      load: { rate: 10/s, duration: 3s }
    - name: leader
      systems: [naive, hardened, hardenedPolicy]
      etcd: moveLeader
    # A relay delays both directions, so the round-trip time is twice `by`.
    - name: far1
      systems: [naive, hardened, hardenedPolicy]
      fault: { node: { name: etcd-1, becomes: slow, by: 65ms } }
    - name: far2
      systems: [naive, hardened, hardenedPolicy]
      fault: { node: { name: etcd-2, becomes: slow, by: 65ms } }
    - name: farReplicas
      systems: [conventional]
      servers: { replicate: { delay: 65ms } }
    - name: far
      load: { rate: 10/s, duration: 8s }
    - name: farthest1
      systems: [naive, hardened, hardenedPolicy]
      fault: { node: { name: etcd-1, becomes: slow, by: 200ms } }
    - name: farthest2
      systems: [naive, hardened, hardenedPolicy]
      fault: { node: { name: etcd-2, becomes: slow, by: 200ms } }
    - name: farthestReplicas
      systems: [conventional]
      servers: { replicate: { delay: 200ms } }
    - name: farthest
      load: { rate: 10/s, duration: 5s, deadline: 10s }

  claims:
    - id: a-write-takes-several-round-trips
      statement: The median create needs more than one round trip between regions.
      otherwise: The median create needs one round trip between regions.
      problem: confirmed
      needs: [far.ops.ok >= 60]
      confirmed: far.response.p50 > near.response.p50 + duration("195ms")
      refuted: far.response.p50 <= near.response.p50 + duration("195ms")
      threshold: >-
        1.5 round trips more than through the same relays without a delay. One is the minimum, because
        a majority must confirm each write.
      expect: { naive: confirmed }

    - id: writes-fail-far-away
      statement: With a round-trip time of 400 ms, some creates fail.
      otherwise: With a round-trip time of 400 ms, every create succeeds.
      problem: confirmed
      needs: [farthest.ops.sent >= 45]
      confirmed: farthest.ops.ok < farthest.ops.sent
      refuted: farthest.ops.ok == farthest.ops.sent

    - id: near-members-are-fast
      statement: The median create takes less than 100 ms without the delay, and at least 130 ms with it.
      otherwise: Creates are slow without the delay, or the delay does not affect them.
      control: true
      needs: [near.ops.ok >= 25]
      confirmed: near.response.p50 < duration("100ms") && far.response.p50 >= duration("130ms")
      refuted: near.response.p50 >= duration("100ms") || far.response.p50 < duration("130ms")
