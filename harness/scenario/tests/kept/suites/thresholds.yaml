# yaml-language-server: $schema=../../schemas/suite.schema.json
apiVersion: kab.dev/v1alpha1
kind: Suite
metadata:
  name: thresholds
  summary: How far do custom resources scale? Finds the highest numbers that meet Kubernetes' objectives.
spec:
  parts:
    - title: Objects
      run:
        - { scenario: threshold-list }
        - scenario: threshold-list
          as: threshold-list-many-fields
          set:
            - matrix.size.values=[1kB]
            - matrix.size.names=[10 kB in 300 fields]
            - 'entity.template.spec.fields=[{"{repeat:300..300}": {name: color, value: "{number}"}}]'
        # One size is enough: the time grows with the number of objects as in one namespace.
        - scenario: threshold-list
          as: threshold-list-cluster
          set:
            - matrix.size.values=[10kB]
            - matrix.cores.values=[{}]
            - matrix.cores.names=[all]
            - 'matrix.objects.search={from: 300000, upTo: 800000, claim: list-in-time, what: objects of a kind in a cluster, scope: cluster}'
            - 'steps.list.request={via: apiserver, as: admin, path: /apis/archive.example.com/v1/records, repeat: 3, untilSlower: 30s, deadline: 2m}'
            - claims.list-in-time.statement=The slowest of 3 LISTs of all namespaces takes at most 30 s.
            - claims.list-in-time.otherwise=One of up to 3 LISTs of all namespaces takes more than 30 s, or fails.
            - claims.list-in-time.confirmed=list.response.max <= duration("30s") && list.outcomes.applied == 3
            - claims.list-in-time.refuted=list.response.max > duration("30s") || list.outcomes.applied < list.attempts
        - { scenario: threshold-conversion }
        - { scenario: threshold-objects }
        - scenario: threshold-objects
          as: threshold-bytes
          set:
            - matrix.size.values=[50kB]
            - 'matrix.objects.search={from: 160000, upTo: 160000, claim: requests-in-time, what: "objects of a kind in a cluster, up to the 8 GB that etcd recommends"}'
        - { scenario: threshold-restart }
    - title: Kinds
      run:
        - { scenario: threshold-crds }
    - title: Requests and events
      run:
        - { scenario: threshold-writes }
        - { scenario: threshold-watchers }
