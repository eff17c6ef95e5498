# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: cost-of-writes
  title: A write uses less CPU time at a high rate
  summary: How does the CPU time of a write depend on the rate?
spec:
  question: >-
    `cost-of-requests` measures updates at 30 per second. At higher rates, etcd commits several writes together, and
    the servers wake up less often. How much CPU time do the API server and one etcd member use for a merge patch of
    1 kB at 30, 100, 200 and 400 per second? The time includes their idle use. There is no webhook, quota or watcher.
    If the machine cannot handle a rate, the time is that of a successful write at its limit.
  headline: { what: CPU time per write at 400 writes/s, value: at400.cost.cpuPerOp }
  picture:
    shows: Clients patch objects of 1 kB at four rates, and kab measures the CPU time of the API server and etcd.
    note: The time includes their idle use.
    setups: [{ label: per write }]
    curve:
      x: writes per second
      y: CPU time per write
      points:
        - { at: 30, value: at30.cost.cpuPerOp }
        - { at: 100, value: at100.cost.cpuPerOp }
        - { at: 200, value: at200.cost.cpuPerOp }
        - { at: 400, value: at400.cost.cpuPerOp }
  tier: nightly
  systems: [bare]
  entity:
    manifest: crds/items.yaml
    template: { spec: { text: "{text}" } }

  steps:
    - name: fill
      seed: { count: 1000, inFlight: 16, payload: { size: 1kB } }
    - name: at30
      load: { rate: 30/s, duration: 10s, mix: { patch: 1 }, keys: { of: fill, pick: sequential }, payload: { size: 1kB } }
    - name: at100
      load: { rate: 100/s, duration: 10s, mix: { patch: 1 }, keys: { of: fill, pick: sequential }, payload: { size: 1kB } }
    - name: at200
      load: { rate: 200/s, duration: 10s, mix: { patch: 1 }, keys: { of: fill, pick: sequential }, payload: { size: 1kB } }
    - name: at400
      load: { rate: 400/s, duration: 10s, mix: { patch: 1 }, keys: { of: fill, pick: sequential }, payload: { size: 1kB } }

  claims:
    - id: cheaper-at-400
      statement: At 400 writes/s, a write uses less CPU time than at 30 writes/s.
      otherwise: At 400 writes/s, a write uses at least as much CPU time as at 30 writes/s.
      problem: never
      oneOutcome: The scenario measures costs and has no fault.
      needs: [at400.ops.ok >= 2000, host.backgroundCores < 0.3, host.steal < 0.1]
      confirmed: at400.cost.cpuPerOp < at30.cost.cpuPerOp
      refuted: at400.cost.cpuPerOp >= at30.cost.cpuPerOp
      shows: { what: CPU time per write at 400 writes/s, value: at400.cost.cpuPerOp }

    - id: cheaper-at-200
      statement: At 200 writes/s, a write uses less CPU time than at 30 writes/s.
      otherwise: At 200 writes/s, a write uses at least as much CPU time as at 30 writes/s.
      problem: never
      needs: [at200.ops.ok == at200.ops.scheduled, host.backgroundCores < 0.3, host.steal < 0.1]
      confirmed: at200.cost.cpuPerOp < at30.cost.cpuPerOp
      refuted: at200.cost.cpuPerOp >= at30.cost.cpuPerOp
      shows: { what: CPU time per write at 200 writes/s, value: at200.cost.cpuPerOp }

    - id: cheaper-at-100
      statement: At 100 writes/s, a write uses less CPU time than at 30 writes/s.
      otherwise: At 100 writes/s, a write uses at least as much CPU time as at 30 writes/s.
      problem: never
      needs: [at100.ops.ok == at100.ops.scheduled, host.backgroundCores < 0.3, host.steal < 0.1]
      confirmed: at100.cost.cpuPerOp < at30.cost.cpuPerOp
      refuted: at100.cost.cpuPerOp >= at30.cost.cpuPerOp
      shows: { what: CPU time per write at 100 writes/s, value: at100.cost.cpuPerOp }

    - id: all-writes-succeed
      control: true
      statement: At 30 writes/s, all writes succeed.
      otherwise: At 30 writes/s, some writes do not succeed.
      confirmed: at30.ops.ok == at30.ops.scheduled
      refuted: at30.ops.ok < at30.ops.scheduled
      shows: { what: CPU time per write at 30 writes/s, value: at30.cost.cpuPerOp }
