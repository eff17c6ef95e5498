# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: consistency-kine
  title: With kine, clients get responses that a correct database cannot return
  summary: Do all responses fit one order of the writes if kine replaces etcd?
spec:
  risk: consistency-kine
  severity: major
  question: >-
    Eight clients read, list, write and delete the same custom resources through two API servers, on
    one kine. Two clients watch. Could a correct database have returned all these responses? kab
    records one history without faults. During a second one, it kills and pauses an API server, kine
    and its database, in a random order. etcd's client library can also make the API server panic.
  evidence:
    - says: kine translates a part of etcd's API to SQLite, PostgreSQL, NATS and other databases
      url: https://github.com/k3s-io/kine
    - says: kine v0.17.8 and v0.16.9 correct the revision that a create returns on SQLite and PostgreSQL
      url: https://github.com/k3s-io/kine/pull/858
    - says: On NATS, kine keeps ten versions of each object by default
      url: https://github.com/k3s-io/kine/blob/v0.18.0/examples/nats.md
    - says: etcd's client library can panic after a watch was cancelled
      url: https://github.com/etcd-io/etcd/issues/21969
  mitigation: >-
    Do not run kine on NATS, because its watches can skip changes there, as reports/kine-on-nats.md shows.
    For another violation, use etcd.
  noRemedy: Use etcd, which the scenario consistency tests.
  noBaseline: The scenario consistency tests PostgreSQL without kine.
  impact: dataLoss
  affects: { when: kine replaces etcd }
  headline: { what: violations in both histories, value: calm.violations + record.violations }
  picture:
    shows: Eight clients read and write through kine, first without faults and then with them. kab checks every response.
    note: A violation is a response that a correct database cannot return. A failed or slow request is none.
    setups:
      - { label: kine on SQLite, where: { database: sqlite } }
      - { label: kine on PostgreSQL, where: { database: postgres } }
      - { label: kine on NATS, where: { database: nats } }
    bars:
      - { label: Violations without faults, value: calm.violations, harm: above 0 }
      - { label: Violations with crashes and pauses, value: record.violations, harm: above 0 }
  tier: nightly
  systems: [bare]
  cluster:
    apiserver: { replicas: 2 }
  toleratedExits: [apiserver]
  matrix:
    database: { path: cluster.datastore, values: [sqlite, postgres, nats] }
  entity:
    manifest: crds/parcels.yaml
    template: { spec: { text: "{text}" } }

  steps:
    - name: calm
      history: { operations: 2000 }
    - name: record
      history: { operations: 2000, faults: [all], deadline: 1s }

  claims:
    - id: history-is-violated
      statement: Some responses contradict each other.
      otherwise: A correct database could have returned all responses.
      problem: confirmed
      chance: true
      needs: [calm.violated || record.violated || (calm.ops.writes >= 100 && record.ops.writes >= 100)]
      confirmed: calm.violated || record.violated
      refuted: calm.valid && record.valid
      threshold: One violation is a problem.

    - id: violated-without-faults
      statement: Some responses contradict each other without any fault.
      otherwise: Without faults, a correct database could have returned all responses.
      problem: confirmed
      chance: true
      needs: [calm.violated || calm.ops.writes >= 100]
      confirmed: calm.violated
      refuted: calm.valid

    - id: writes-work-again
      statement: After each fault, every server accepts writes again.
      otherwise: After a fault, a server accepts no more writes.
      problem: refuted
      needs: [record.faults.effective > 0]
      confirmed: record.faults.unrecovered == 0
      refuted: record.faults.unrecovered > 0

    - id: the-api-server-crashes
      statement: An API server crashes, although no fault killed it.
      otherwise: In this run, no API server crashed by itself.
      problem: confirmed
      chance: true
      needs: [record.faults.effective > 0]
      confirmed: died.apiserver > 0
      refuted: died.apiserver == 0

    - id: faults-take-effect
      statement: Every fault has a visible effect on its target.
      otherwise: A fault has no visible effect, or none was injected.
      control: true
      confirmed: record.faults.injected > 0 && record.faults.effective == record.faults.injected
      refuted: record.faults.injected == 0 || record.faults.effective < record.faults.injected
