# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: threshold-restart
  title: After a restart, a large API server is not ready within 60 s
  summary: How much data can a cluster have until the API server needs more than 60 s to restart?
spec:
  question: >-
    When it starts, the API server reads everything from etcd. Up to how many custom resources is it
    ready within 60 s?
  tier: nightly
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
                properties: { spec: { type: object, properties: { text: { type: string } } } }
    template: { spec: { text: "{text}" } }
  cluster: { etcd: { fsync: false, quota: 8GiB } }
  matrix:
    objects:
      path: steps.rest.copy.count
      search: { from: 300000, upTo: 300000, claim: ready-in-time, what: stored objects of 10 kB }
  curves:
    - { over: objects, show: [restarted.took, listed.response.max] }

  steps:
    - name: model
      seed: { count: 1, payload: { size: 10kB } }
    - name: made
      request:
        via: apiserver
        path: "/apis/archive.example.com/v1/namespaces/{namespace}/records"
        select: /items/0/metadata/name
    - name: rest
      copy: { of: "/apis/archive.example.com/v1/namespaces/{namespace}/records/{made}", count: 300000 }
    - name: restarted
      fault: { restart: kube-apiserver }
    # Ready for clients is an API server that answers from its cache.
    - name: listed
      request:
        via: apiserver
        path: "/apis/archive.example.com/v1/namespaces/{namespace}/records?limit=1&resourceVersion=0"
        until: { status: 200, atMost: 2m }
        deadline: 60s

  claims:
    - id: ready-in-time
      statement: The API server is ready within 60 s of a restart.
      otherwise: The API server needs more than 60 s after a restart.
      needs: [listed.answered > 0]
      confirmed: restarted.took <= duration("60s") && listed.response.max <= duration("60s")
      refuted: restarted.took > duration("60s") || listed.response.max > duration("60s")
