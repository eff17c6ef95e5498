# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: threshold-list
  title: LISTs of custom resources take longer than 5 s from a certain number on
  summary: How many custom resources can a namespace have until a LIST takes more than 5 s?
spec:
  question: >-
    One client lists a namespace, while the number of its custom resources grows. Up to how many does that take at most 5 s? That
    was the target of 2019; today, Kubernetes allows 30 s. The client reads JSON from a filled watch cache, on the same
    machine. The first three LISTs warm up the server, and do not count. etcd has a quota of 8 GiB and no fsync.
  evidence:
    - says: In 2019, the target was 1,500 custom resources of 10 kB, or 300 of 50 kB, in a namespace
      url: https://github.com/kubernetes/enhancements/tree/master/keps/sig-api-machinery/95-custom-resource-definitions
  tier: nightly
  # An API server with a CRD, and nothing else.
  systems: [bare]
  entity:
    manifest:
      apiVersion: apiextensions.k8s.io/v1
      kind: CustomResourceDefinition
      metadata: { name: records.archive.example.com }
      spec:
        group: archive.example.com
        scope: Namespaced
        names: { plural: records, singular: record, kind: Record, listKind: RecordList }
        versions:
          - name: v1
            served: true
            storage: true
            schema:
              openAPIV3Schema:
                type: object
                properties:
                  spec:
                    type: object
                    properties:
                      text: { type: string }
                      fields:
                        type: array
                        items:
                          type: object
                          properties: { name: { type: string }, value: { type: integer } }
    template: { spec: { text: "{text}" } }
  # Durability does not matter here, and the largest size that etcd's maintainers recommend leaves room.
  cluster: { etcd: { fsync: false, quota: 8GiB } }
  matrix:
    # For more sizes: --set 'matrix.size.values=[1kB, 10kB, 50kB]'
    size: { path: steps.model.seed.payload.size, values: [10kB] }
    # For one core: --set 'matrix.cores={path: cluster.apiserver, values: [{cpus: 1}], names: [one]}'
    cores: { path: cluster.apiserver, values: [{}], names: [all] }
    objects:
      path: steps.rest.copy.count
      search: { from: 46000, upTo: 1000000, claim: list-in-time, what: objects of a kind in a namespace, scope: namespace }
  curves:
    - { over: objects, show: [list.response.max, list.server.apiserver.residentPeak] }

  steps:
    - name: model
      seed: { count: 1, payload: { size: 1kB } }
    - name: made
      request:
        via: apiserver
        path: "/apis/archive.example.com/v1/namespaces/{namespace}/records"
        select: /items/0/metadata/name
    - name: rest
      copy: { of: "/apis/archive.example.com/v1/namespaces/{namespace}/records/{made}", count: 5000 }
    # The first LISTs take up to twice as long: the API server is still busy with the copies, and its memory grows.
    # They do not count.
    - name: first
      request:
        via: apiserver
        path: "/apis/archive.example.com/v1/namespaces/{namespace}/records"
        repeat: 3
        deadline: 60s
    # The slowest of 10: a p99 would need hours. One that is too slow decides.
    - name: list
      request:
        via: apiserver
        path: "/apis/archive.example.com/v1/namespaces/{namespace}/records"
        repeat: 10
        untilSlower: 5s
        deadline: 60s
    - name: hurried
      request:
        via: apiserver
        path: "/apis/archive.example.com/v1/namespaces/{namespace}/records"
        deadline: 1ms

  claims:
    - id: list-in-time
      statement: The slowest of 10 LISTs takes at most 5 s.
      otherwise: One of up to 10 LISTs takes more than 5 s, or fails.
      problem: refuted
      needs: [list.outcomes.denied == 0]
      confirmed: >-
        list.response.max <= duration("5s") && list.outcomes.applied == 10
      refuted: >-
        list.response.max > duration("5s") || list.outcomes.applied < list.attempts
      threshold: >-
        The target of 2019 (KEP-95). Today's objective is 30 s
        (kubernetes/community, sig-scalability/slos/api_call_latency.md).

    - id: a-late-list-fails
      control: true
      statement: A LIST that misses a deadline of 1 ms counts as failed.
      otherwise: A LIST counts as successful although its deadline is 1 ms.
      confirmed: hurried.outcomes.applied == 0
      refuted: hurried.outcomes.applied > 0

    - id: lists-are-complete
      control: true
      statement: A successful LIST returns at least as many bytes as were stored.
      otherwise: A successful LIST returns fewer bytes than were stored.
      confirmed: list.outcomes.applied < list.attempts || list.bytes >= rest.bytes
      refuted: list.outcomes.applied == list.attempts && list.bytes < rest.bytes
