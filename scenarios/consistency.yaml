# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: consistency
  title: Under faults, clients get responses that a correct database cannot return
  summary: Do all responses fit one order of the writes, also during crashes and partitions?
spec:
  risk: consistency
  severity: major
  question: >-
    Eight clients read, list, write and delete the same custom resources through two API servers, on
    three etcd members. Two clients watch. In a random order, kab kills, pauses and disconnects
    servers, and compacts etcd. Could a correct database have returned all these responses? Objects
    with finalizers have only one writer here, which avoids a known race. PostgreSQL is a single
    server, which kab kills and pauses. There, kab checks only requests for single objects.
  evidence:
    - says: etcd promises that its key-value operations are strictly serializable
      url: https://etcd.io/docs/v3.6/learning/api_guarantees/
    - says: Members of etcd 3.5.0 to 3.5.2 could disagree about their data after a crash under load
      url: https://github.com/etcd-io/etcd/issues/13766
  mitigation: >-
    Treat a timeout or a 5xx response to a write as an unknown outcome: the write can still happen
    later. Send a resourceVersion with each write that depends on a read.
  impact: dataLoss
  affects: { when: servers can fail while several clients write the same objects }
  headline: { what: violations in the history, value: record.violations }
  picture:
    shows: Eight clients read and write while kab kills, pauses and disconnects servers. Then kab checks every response.
    note: A violation is a response that a correct database cannot return. A failed or slow request is none.
    setups:
      - { label: Kubernetes on etcd }
      - { label: PostgreSQL, in: conventional }
    bars:
      - { label: "Responses that no correct database could return, while servers are killed, paused and disconnected", value: record.violations, of: record.ops.checked, harm: above 0 }
  tier: nightly
  systems: [hardened, conventional]
  cluster:
    etcd: { members: 3 }
    apiserver: { replicas: 2 }

  steps:
    - name: record
      history: { operations: 5000, faults: [all], faultDuration: 3s, deadline: 1s }

  claims:
    - id: history-is-violated
      statement: Some responses contradict each other.
      otherwise: A correct database could have returned all responses.
      problem: confirmed
      oneOutcome: >-
        Both databases promise this, so only a bug could violate it. The same checks find the
        violations in consistency-finalizers, and the lost creates of kine v0.17.6.
      needs: [record.violated || record.ops.writes >= 100]
      confirmed: record.violated
      refuted: record.valid
      threshold: One violation is a problem.
      expect: { hardened: refuted, conventional: refuted }

    - id: writes-work-again
      statement: After each fault, every server accepts writes again.
      otherwise: After a fault, a server accepts no more writes.
      problem: refuted
      needs: [record.faults.effective > 0]
      confirmed: record.faults.unrecovered == 0
      refuted: record.faults.unrecovered > 0

    - id: faults-take-effect
      statement: Every fault has a visible effect on its target.
      otherwise: A fault has no visible effect, or none was injected.
      control: true
      confirmed: record.faults.injected > 0 && record.faults.effective == record.faults.injected
      refuted: record.faults.injected == 0 || record.faults.effective < record.faults.injected
