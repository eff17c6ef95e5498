# yaml-language-server: $schema=../../schemas/suite.schema.json
apiVersion: kab.dev/v1alpha1
kind: Suite
metadata:
  name: thresholds
  summary: How far do custom resources scale? Finds the highest numbers that meet each objective.
spec:
  parts:
    - title: Objects
      run:
        # Real objects have many fields. One long string is the best case.
        - scenario: threshold-list
          as: threshold-list-many-fields
          set:
            - matrix.size.values=[1kB]
            - matrix.size.names=[10 kB in 300 records]
            - matrix.objects.search.from=6800
            - 'entity.template.spec.fields=[{"{repeat:300..300}": {name: color, value: "{number}"}}]'
        - { scenario: threshold-list, set: ["matrix.size.names=[10 kB in one string]"] }
        # Each value takes minutes, so the search does not go above its first one.
        - scenario: threshold-list
          as: threshold-list-cluster
          set:
            - matrix.size.names=[10 kB in one string]
            - question=One client lists the custom resources of all namespaces. Up to how many does it meet Kubernetes' objective of 30 s? The client reads JSON from a filled watch cache, after one LIST that does not count. All objects are in one namespace. etcd has a quota of 8 GiB and no fsync.
            - steps.first.request.repeat=1
            - 'matrix.objects.search={from: 260000, upTo: 260000, precision: 0.5, claim: list-in-time, what: objects of a kind in a cluster, scope: cluster}'
            - 'steps.list.request={via: apiserver, as: admin, path: /apis/archive.example.com/v1/records, repeat: 3, untilSlower: 30s, deadline: 2m}'
            - claims.list-in-time.statement=The slowest of 3 LISTs of all namespaces takes at most 30 s.
            - claims.list-in-time.otherwise=One of up to 3 LISTs of all namespaces takes more than 30 s, or fails.
            - claims.list-in-time.confirmed=list.response.max <= duration("30s") && list.outcomes.applied == 3
            - claims.list-in-time.refuted=list.response.max > duration("30s") || list.outcomes.applied < list.attempts
            - claims.list-in-time.threshold=Kubernetes' objective for LISTs (kubernetes/community, sig-scalability/slos/api_call_latency.md).
            - claims.list-in-time.oneOutcome=The search can reach its highest value without a failure. The control check `a-late-list-fails` shows a failure.
        - { scenario: threshold-conversion }
        - { scenario: threshold-objects }
        - scenario: threshold-objects
          as: threshold-bytes
          set:
            - matrix.size.values=[50kB]
            - 'matrix.objects.search={from: 80000, upTo: 80000, precision: 1.0, claim: requests-in-time, what: large objects of a kind in a cluster}'
        - { scenario: threshold-restart }
    - title: Kinds
      run:
        - { scenario: threshold-crds }
    - title: Requests and events
      run:
        - { scenario: threshold-writes }
        - { scenario: threshold-watchers }
    - title: Watch storms
      run:
        - { scenario: threshold-storm }
        - scenario: threshold-storm
          as: threshold-storm-streamed
          set:
            - steps.listen.subscribe.relist=stream
            - 'matrix.watchers.search={from: 120, upTo: 120, precision: 1.0, claim: it-ends-by-itself, what: watchers that each get 20 MB as a streamed list}'
