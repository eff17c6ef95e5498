# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: entity-count-cost
  title: Structured objects use several times their size in API server memory
  summary: How much API server memory does each stored object use?
spec:
  risk: entity-count-cost
  severity: minor
  question: >-
    The watch cache of each API server contains every custom resource in decoded form. How much live
    heap does an object use, after a garbage collection? kab copies small objects into etcd, and objects
    of 10 kB in three shapes. The process needs more memory than its live heap. etcd runs without fsync.
  evidence:
    - says: >-
        The design goal for custom resources is 1,500 objects per namespace and 10,000 per cluster
      url: https://github.com/kubernetes/enhancements/issues/95
  mitigation: >-
    Store data that the API server need not validate as one string. Plan memory by the number of fields,
    not by bytes.
  impact: cost
  affects: { when: the application stores tens of thousands of objects with many fields }
  headline:
    what: live heap of the API server per stored object
    value: (heapOfMany.number - heapOfSome.number) / more.copied
    unit: bytes
    better: lower
  remedies:
    - name: one-string
      demonstration: true
      what: Store each object's 10 kB of data as one string that clients decode.
      cost: >-
        The cost of the metadata stays.
      tradeOff: >-
        The API server cannot validate, select or patch the fields, which are the reasons to use a CRD.
      managed: true
      where: { shape: 10 kB in 250 records }
      expect: refuted
    - name: no-watch-cache
      what: Start the API server with --watch-cache=false.
      cost: etcd then serves every LIST and every watch, of all kinds.
      tradeOff: >-
        It suits only a small control plane.
      managed: false
      where: { shape: 10 kB in 250 records }
      expect: refuted
      set:
        cluster.apiserver.flags: { watch-cache: "false" }
  noBaseline: "Not tested: kab does not measure PostgreSQL's memory. Its cache has a fixed size (shared_buffers)."
  picture:
    shows: kab stores 2,000 more objects in each of three shapes, and measures the API server's memory before and after.
    note: The live heap is what remains after a garbage collection. The process needs more.
    setups:
      - { label: 10 kB in 250 records, where: { shape: 10 kB in 250 records }, says: "{headline} per object" }
      - { label: 10 kB in 300 fields, where: { shape: 10 kB in 300 fields }, says: "{headline} per object" }
      - { label: 10 kB in one string, where: { shape: 10 kB in one string }, says: "{headline} per object" }
    curve:
      x: stored objects
      y: Live heap of the API server, MiB
      points:
        - { at: 200, value: heapOfSome.number / 1048576 }
        - { at: 2200, value: heapOfMany.number / 1048576 }
  tier: nightly
  systems: [bare]
  cluster: { etcd: { fsync: false } }

  # For more: --set steps.more.copy.count=20000
  steps:
    - name: defined
      systems: [bare, naive, hardened]
      apply:
        until: served
        manifests:
          - apiVersion: apiextensions.k8s.io/v1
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
                            fields: { type: object, additionalProperties: { type: string } }
                            records:
                              type: array
                              items: { type: object, properties: { key: { type: string }, value: { type: integer } } }
    - name: model
      systems: [bare, naive, hardened]
      apply:
        manifests: [{ apiVersion: archive.example.com/v1, kind: Record, metadata: { name: record-0 } }]
    # Replaces the spec, because both steps apply as the same field manager.
    - name: packed
      systems: [bare, naive, hardened]
      arms: [one-string]
      apply:
        filler: 10kB
        manifests:
          - { apiVersion: archive.example.com/v1, kind: Record, metadata: { name: record-0 }, spec: { text: "{filler}" } }
    # What the API server allocates only once does not count.
    - name: some
      systems: [bare, naive, hardened]
      copy: { of: "/apis/archive.example.com/v1/namespaces/{namespace}/records/record-0", count: 200 }
    # Each request runs a garbage collection. Several are needed to empty Go's pools of buffers.
    - name: heapAtFirst
      systems: [bare, naive, hardened]
      request: { via: apiserver, as: admin, path: "/debug/pprof/heap?gc=1&debug=1", select: /HeapAlloc, repeat: 3, deadline: 60s }
    - name: heapOfSome
      systems: [bare, naive, hardened]
      request: { via: apiserver, as: admin, path: "/debug/pprof/heap?gc=1&debug=1", select: /HeapAlloc, repeat: 3, deadline: 60s }
    - name: more
      systems: [bare, naive, hardened]
      copy: { of: "/apis/archive.example.com/v1/namespaces/{namespace}/records/record-0", from: 1000, count: 2000 }
    # Succeeds only when the watch cache, if there is one, contains all objects.
    - name: cached
      systems: [bare, naive, hardened]
      request:
        via: apiserver
        as: admin
        path: "/apis/archive.example.com/v1/namespaces/{namespace}/records?labelSelector=none%3Dsuch"
        until: { status: 200, atMost: 2m }
        deadline: 60s
    - name: heapOfMany
      systems: [bare, naive, hardened]
      request: { via: apiserver, as: admin, path: "/debug/pprof/heap?gc=1&debug=1", select: /HeapAlloc, repeat: 3, deadline: 60s }
    # Only with --system: these systems read Todos in pages, through their gateway.
    - name: someTodos
      systems: [hardened, conventional]
      request:
        method: POST
        path: /api/todo
        body: { code: "some-{i}", message: "some {i}", when: "2030-01-01T00:00:00Z" }
        repeat: 200
        inFlight: 4
    - name: pageOfSome
      systems: [hardened, conventional]
      request: { path: "/api/todo?limit=100", repeat: 200, within: 10s, deadline: 60s }
    - name: moreTodos
      systems: [hardened, conventional]
      request:
        method: POST
        path: /api/todo
        body: { code: "more-{i}", message: "more {i}", when: "2030-01-01T00:00:00Z" }
        repeat: 800
        inFlight: 4
    - name: pageOfMany
      systems: [hardened, conventional]
      request: { path: "/api/todo?limit=100", repeat: 200, within: 10s, deadline: 60s }

  claims:
    - id: entities-take-memory
      systems: [bare, naive, hardened]
      statement: Objects use more than three times their stored size in the API server's live heap.
      otherwise: Objects use at most three times their stored size in the API server's live heap.
      problem: confirmed
      needs: [cached.status == 200]
      confirmed: heapOfMany.number - heapOfSome.number > 3.0 * double(more.bytes)
      refuted: heapOfMany.number - heapOfSome.number <= 3.0 * double(more.bytes)
      threshold: Three times the JSON in etcd, including metadata and managedFields.

    - id: a-page-costs-more
      systems: [hardened, conventional]
      statement: Reading one page takes more than twice the CPU time when five times as many objects exist.
      otherwise: Reading one page takes at most twice the CPU time when five times as many objects exist.
      problem: confirmed
      needs:
        - someTodos.outcomes.applied == 200 && moreTodos.outcomes.applied == 800
        - pageOfSome.attempts >= 5 && pageOfSome.outcomes.applied == pageOfSome.attempts
        - pageOfMany.attempts >= 5 && pageOfMany.outcomes.applied == pageOfMany.attempts
      confirmed: pageOfMany.cost.cpuPerOp > pageOfSome.cost.cpuPerOp + pageOfSome.cost.cpuPerOp
      refuted: pageOfMany.cost.cpuPerOp <= pageOfSome.cost.cpuPerOp + pageOfSome.cost.cpuPerOp
      threshold: Twice the CPU time for a page of the same length.

    - id: the-heap-is-steady
      systems: [bare, naive, hardened]
      control: true
      statement: Without new objects, the live heap grows by less than 3 MB between two measurements.
      otherwise: Without new objects, the live heap grows by 3 MB or more between two measurements.
      confirmed: heapOfSome.number - heapAtFirst.number < 3000000.0
      refuted: heapOfSome.number - heapAtFirst.number >= 3000000.0

  matrix:
    shape:
      path: steps.model.apply
      names: [100 B in one string, 10 kB in one string, 10 kB in 300 fields, 10 kB in 250 records]
      values:
        - filler: 100B
          manifests:
            - apiVersion: archive.example.com/v1
              kind: Record
              metadata: { name: record-0 }
              spec: { text: "{filler}" }
        - filler: 10kB
          manifests:
            - apiVersion: archive.example.com/v1
              kind: Record
              metadata: { name: record-0 }
              spec: { text: "{filler}" }
        - filler: 23B
          manifests:
            - apiVersion: archive.example.com/v1
              kind: Record
              metadata: { name: record-0 }
              spec:
                fields: { "{repeat:300..300}": { "f{n}": "{filler}" } }
        - filler: 18B
          manifests:
            - apiVersion: archive.example.com/v1
              kind: Record
              metadata: { name: record-0 }
              spec:
                records: [{ "{repeat:250..250}": { key: "{filler}", value: 100 } }]
