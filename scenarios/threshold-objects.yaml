# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: threshold-objects
  title: Single reads and writes take longer than 1 s from a certain number of objects on
  summary: How many custom resources of one kind can a cluster have until single requests take more than 1 s?
spec:
  question: >-
    Clients read and patch single objects of a growing kind. Up to how many custom resources does the API server meet
    Kubernetes' objective of 1 s? For 30 s, clients read 25 and patch 25 random objects per second, and
    kab compacts etcd once, as the API server does every 5 min. A compaction reads every stored value, and
    can block requests. It is the first one after the fill, so it also depends on the disk and the page cache.
    Kubernetes' own P99 covers 5 min, so this test is stricter.
    Each object has one string, which needs the least memory. etcd has a quota
    of 8 GiB.
  evidence:
    - says: For built-in types, the limits are 150,000 objects and 1.5 GB of one type
      url: https://github.com/kubernetes/community/blob/master/sig-scalability/configs-and-limits/thresholds.md
  tier: nightly
  systems: [bare]
  entity:
    manifest: crds/records.yaml
    template: { spec: { text: "{text}" } }
  cluster: { etcd: { quota: 8GiB } }
  optional:
    - parts: [steps.compacted]
      without: With this provider, kab cannot compact etcd, so this run omits the compaction.
    - parts: [steps.paused, steps.stalled, steps.resumed, claims.the-probe-can-fail, claims.requests-in-time.oneOutcome]
      without: kab cannot pause etcd either, so no control check shows that the reads can miss the objective.
  matrix:
    size: { path: steps.fill.request.filler, values: [1kB] }
    objects:
      path: steps.rest.copy.count
      # For more: --set matrix.objects.search.upTo=1000000
      search: { from: 500000, upTo: 500000, precision: 1.0, claim: requests-in-time, what: objects of a kind in a cluster }
  curves:
    - { over: objects, show: [work.response.p99, reads.response.p99, server.apiserver.residentPeak] }

  steps:
    - name: fill
      request:
        via: apiserver
        method: POST
        path: "/apis/archive.example.com/v1/namespaces/{namespace}/records"
        filler: 1kB
        body: { apiVersion: archive.example.com/v1, kind: Record, metadata: { name: record-0 }, spec: { text: "{filler}" } }
    - name: rest
      copy: { of: "/apis/archive.example.com/v1/namespaces/{namespace}/records/record-0", count: 500000 }
    - name: work
      request:
        via: apiserver
        method: PATCH
        path: "/apis/archive.example.com/v1/namespaces/{namespace}/records/record-{i}"
        body: { metadata: { labels: { changed: "true" } } }
        copies: random
        repeat: 750
        rate: 25/s
    - name: reads
      parallel: true
      request:
        via: apiserver
        path: "/apis/archive.example.com/v1/namespaces/{namespace}/records/record-{i}"
        copies: random
        repeat: 750
        rate: 25/s
    - name: compacted
      parallel: true
      after: 5s
      etcd: compact
    - name: paused
      fault: { pause: etcd }
    # As an administrator, because kab cannot prepare another account while etcd is paused.
    - name: stalled
      request:
        via: apiserver
        as: admin
        path: "/apis/archive.example.com/v1/namespaces/{namespace}/records/record-{i}"
        copies: random
        repeat: 100
        rate: 25/s
    - name: resumed
      parallel: true
      after: 2s
      fault: { resume: etcd }

  claims:
    - id: requests-in-time
      statement: In 30 s with an etcd compaction, P99 response time of reads and writes of random objects is at most 1 s.
      otherwise: In 30 s with an etcd compaction, P99 response time of reads or writes of random objects is more than 1 s, or some fail.
      problem: refuted
      needs: [work.attempts >= 100, reads.attempts >= 100]
      confirmed: >-
        work.response.p99 <= duration("1s") && work.outcomes.applied == work.attempts
        && reads.response.p99 <= duration("1s") && reads.outcomes.applied == reads.attempts
      refuted: >-
        work.response.p99 > duration("1s") || work.outcomes.applied < work.attempts
        || reads.response.p99 > duration("1s") || reads.outcomes.applied < reads.attempts
      oneOutcome: >-
        The search can reach its highest value without a failure. The control check `the-probe-can-fail`
        shows a failure.
      threshold: >-
        Kubernetes' objective for single requests
        (kubernetes/community, sig-scalability/slos/api_call_latency.md).

    - id: the-probe-can-fail
      control: true
      statement: The same reads miss the objective when kab pauses etcd for 2 s.
      otherwise: The same reads meet the objective although kab pauses etcd for 2 s.
      confirmed: stalled.response.p99 > duration("1s")
      refuted: stalled.response.p99 <= duration("1s")
