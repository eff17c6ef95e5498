# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: no-multi-region
  title: Each write needs several round trips between etcd's regions
  summary: What does a write cost if etcd's members are in different regions?
spec:
  risk: no-multi-region
  question: >-
    etcd has three members in three regions, and the API server uses all of them. How long does a
    write take if two members receive everything 50, 130 or 400 ms late? Do all writes succeed?
  evidence:
    - says: etcd's timeouts must fit the round-trip time between its members
      url: https://etcd.io/docs/v3.6/tuning/
  mitigation: >-
    Keep all members of etcd in one region, in several zones. Run one cluster for each region, and
    replicate data between them with a database or a queue.
  impact: delay
  affects: { when: users in several regions must read and write the same data }
  headline: { what: "response time of writes with 130 ms between regions, median", value: far.response.p50 }
  tier: quick
  systems: [naive, hardened]
  cluster: { etcd: { members: 3 } }

  steps:
    - name: near
      load: { rate: 10/s, duration: 8s }
    - name: near1
      fault: { node: { name: etcd-1, becomes: slow, by: 50ms } }
    - name: near2
      fault: { node: { name: etcd-2, becomes: slow, by: 50ms } }
    - name: middle
      load: { rate: 10/s, duration: 8s }
    - name: far1
      fault: { node: { name: etcd-1, becomes: slow, by: 130ms } }
    - name: far2
      fault: { node: { name: etcd-2, becomes: slow, by: 130ms } }
    - name: far
      load: { rate: 10/s, duration: 8s }
    - name: farthest1
      fault: { node: { name: etcd-1, becomes: slow, by: 400ms } }
    - name: farthest2
      fault: { node: { name: etcd-2, becomes: slow, by: 400ms } }
    - name: farthest
      load: { rate: 10/s, duration: 12s, deadline: 10s }

  claims:
    - id: a-write-takes-several-round-trips
      statement: With 130 ms between regions, half of the writes take more than 260 ms.
      otherwise: With 130 ms between regions, at least half of the writes take at most 260 ms.
      needs: [far.ops.ok >= 60]
      confirmed: far.response.p50 > duration("260ms")
      refuted: far.response.p50 <= duration("260ms")
      threshold: >-
        Twice the delay. One round trip would be enough, because a majority must confirm each write.
      expect: { naive: confirmed, hardened: confirmed }

    - id: writes-fail-far-away
      statement: With 400 ms between regions, some writes fail.
      otherwise: Even with 400 ms between regions, every write succeeds.
      problem: confirmed
      needs: [farthest.ops.sent >= 100]
      confirmed: farthest.ops.ok < farthest.ops.sent
      refuted: farthest.ops.ok == farthest.ops.sent

    - id: near-members-are-fast
      statement: Without a delay, half of the writes take less than 100 ms.
      otherwise: Even without a delay, at least half of the writes take 100 ms or longer.
      control: true
      needs: [near.ops.ok >= 60]
      confirmed: near.response.p50 < duration("100ms")
      refuted: near.response.p50 >= duration("100ms")
