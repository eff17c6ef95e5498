# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: threshold-writes
  title: Writes take longer than 1 s from a certain rate on
  summary: How many custom resources can a cluster write per second until writes take more than 1 s?
spec:
  question: >-
    Clients create objects at rising rates, each for 20 s. Up to how many creates per second does the API server meet Kubernetes'
    objective of 1 s? etcd has one member, fsync, and a quota of 8 GiB.
  tier: nightly
  systems: [bare]
  entity:
    manifest: crds/records.yaml
    template: { spec: { text: "{text}" } }
  cluster: { etcd: { quota: 8GiB } }
  matrix:
    # For more sizes: --set 'matrix.size.values=[1kB, 50kB]'
    size: { path: steps.write.load.payload.size, values: [1kB] }
    # For one core: --set 'matrix.cores={path: cluster.apiserver, values: [{cpus: 1}], names: [one]}'
    cores: { path: cluster.apiserver, values: [{}], names: [all] }
    rate:
      path: steps.write.load.rate
      search: { from: 460/s, upTo: 10000/s, claim: writes-in-time, what: writes per second }
  curves:
    - { over: rate, show: [write.response.p99] }

  steps:
    # The first writes find a server that has just started.
    - name: first
      load: { rate: 100/s, duration: 5s, via: apiserver, payload: { size: 1kB } }
    # An HTTP/2 connection carries 100 requests at a time. With 24, no request in flight waits for one.
    - name: write
      load: { rate: 200/s, duration: 20s, via: apiserver, payload: { size: 1kB }, maxInFlight: 2000, connections: 24 }

  claims:
    - id: writes-in-time
      statement: P99 response time of writes is at most 1 s.
      otherwise: P99 response time of writes is more than 1 s, or some fail.
      problem: refuted
      needs: [write.ops.scheduled > 100]
      confirmed: write.response.p99 <= duration("1s") && write.ops.ok == write.ops.scheduled
      refuted: write.response.p99 > duration("1s") || write.ops.ok < write.ops.scheduled
      threshold: >-
        Kubernetes' objective for single requests
        (kubernetes/community, sig-scalability/slos/api_call_latency.md).

    - id: a-low-rate-works
      control: true
      statement: Before the test, the same writes succeed at 100 per second.
      otherwise: Writes fail even at 100 per second, so the rate may not be the cause of a failure.
      confirmed: first.ops.ok == first.ops.scheduled
      refuted: first.ops.ok < first.ops.scheduled
