# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: lost-creates
  title: kine on PostgreSQL acknowledges creates that it never stores
  summary: Is every acknowledged create stored if PostgreSQL is briefly slow?
spec:
  risk: lost-creates
  severity: major
  question: >-
    Eight clients create objects with new names, through kine on PostgreSQL. kab pauses single
    PostgreSQL processes for 100 ms during an INSERT. Nothing crashes. Does every acknowledged object
    exist afterwards? The pauses provoke a bug of four releases of kine, so the rate of a loss says nothing about production.
    To test your own kine, set `KAB_KINE` to its path. PostgreSQL and NATS get the same pauses, without kine.
  evidence:
    - says: In v0.17.6, kine's Create returns no error if the insert stored nothing and the key does not exist
      url: https://github.com/k3s-io/kine/blob/v0.17.6/pkg/logstructured/logstructured.go#L103-L107
    - says: kine v0.17.8 and v0.16.9 repeat such an insert
      url: https://github.com/k3s-io/kine/pull/858
  mitigation: Upgrade kine to v0.17.8 or v0.16.9, or later.
  impact: dataLoss
  affects: { when: "kine v0.17.6, v0.17.7, v0.16.7 or v0.16.8 stores the objects in PostgreSQL" }
  headline:
    what: acknowledged creates that were lost, with provoking pauses
    value: record.anomalies.lostWrite
    of: record.ops.writes
  picture:
    shows: Eight clients create objects, while kab briefly pauses processes of the database.
    note: The pauses provoke a known bug, so the rate of a loss says nothing about production.
    setups:
      - { label: Kubernetes }
      - { label: PostgreSQL without kine, in: conventional }
    bars: [{ label: Acknowledged creates that were lost, value: record.anomalies.lostWrite, harm: above 0 }]
  tier: nightly
  systems: [bare, conventional]
  cluster: { datastore: postgres }

  steps:
    - name: record
      history:
        { operations: 1000, requests: creates, faults: [pauseBackends], rounds: 4, faultDuration: 100ms, deadline: 10s }

  claims:
    - id: creates-are-lost
      statement: An object does not exist although its create was acknowledged.
      otherwise: Although PostgreSQL pauses, every acknowledged create is stored, and the history is valid.
      problem: confirmed
      oneOutcome: The kine that kab installs has the fix. With v0.17.6, the same steps lose creates.
      chance: true
      needs: [record.ops.writes >= 200]
      confirmed: record.anomalies.lostWrite > 0
      refuted: record.valid
      threshold: One lost create is a problem.
      expect: { conventional: refuted }

    - id: faults-take-effect
      statement: Every fault has a visible effect on its target.
      otherwise: A fault has no visible effect, or none was injected.
      control: true
      confirmed: record.faults.injected > 0 && record.faults.effective == record.faults.injected
      refuted: record.faults.injected == 0 || record.faults.effective < record.faults.injected
