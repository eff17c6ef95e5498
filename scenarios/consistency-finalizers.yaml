# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: consistency-finalizers
  title: Concurrent writes can remove an object that has a finalizer
  summary: Do random requests find the race between finalizers and deletes?
spec:
  risk: consistency-finalizers
  severity: major
  question: >-
    Eight clients add and remove finalizers of the same two custom resources, and delete them, at
    random. There are no faults, and kab schedules no race. Does a DELETE remove an object although
    the API server acknowledged its finalizer?
  evidence:
    - says: The API server reads the finalizers first, and then deletes without checking them again
      url: https://github.com/kubernetes/kubernetes/issues/77988
  mitigation: >-
    Let only one client at a time write to an object with finalizers. The scenario finalizer-race
    tests remedies that allow several writers.
  noBaseline: PostgreSQL has no finalizers. The scenario finalizer-race compares them with foreign keys.
  impact: dataLoss
  affects: { when: a client can delete an object while another changes its finalizers }
  headline: { what: deletes that ignored a finalizer, value: record.anomalies.ignoredFinalizer }
  picture:
    shows: Eight clients add and remove finalizers, and delete objects, at random and without any fault.
    setups:
      - { label: The clients share two objects }
      - { label: One writer for each object with finalizers, in: single-writer }
    bars: [{ label: Objects deleted despite their finalizer, value: record.anomalies.ignoredFinalizer, harm: above 0 }]
  tier: nightly
  systems: [bare]
  entity:
    manifest: crds/parcels.yaml
    template: { spec: { text: "{text}" } }

  remedies:
    - name: single-writer
      what: Let only one client write to each object that gets finalizers.
      cost: Users and controllers cannot share such an object.
      tradeOff: >-
        It excludes the purpose of finalizers, that a user deletes an object and a controller cleans up.
      managed: true
      set: { steps.record.history.requests: all }
      expect: refuted

  steps:
    # With new names, each violation involves only one object.
    - name: record
      history: { operations: 5000, keys: 2, requests: finalizerRaces, reuseNames: false, deadline: 10s }

  claims:
    - id: a-finalizer-is-ignored
      statement: A DELETE removes an object that has an acknowledged finalizer.
      otherwise: No DELETE ignores a finalizer, and the history is valid.
      problem: confirmed
      chance: true
      confirmed: record.anomalies.ignoredFinalizer > 0
      refuted: record.valid
      threshold: One such delete is a problem.
      expect: { bare: confirmed }

    - id: enough-writes-succeed
      statement: At least 500 writes succeed.
      otherwise: Fewer than 500 writes succeed.
      control: true
      confirmed: record.ops.writes >= 500
      refuted: record.ops.writes < 500
