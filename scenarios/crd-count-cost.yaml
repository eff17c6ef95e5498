# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: crd-count-cost
  title: Each served CRD uses far more API server memory than its size
  summary: How much API server memory does each served CRD use?
spec:
  risk: crd-count-cost
  severity: minor
  question: >-
    An application has 40 types of objects, and a CRD of 100 described fields (29 kB) for each. Clients
    create one small object of each type, and read OpenAPI v2 and v3. How much live heap does each type
    add to the API server, after a garbage collection? The process needs more memory than its live heap.
    The result includes the OpenAPI documents, and each CRD has its own API group. etcd runs without fsync.
    PostgreSQL gets 40 tables of 100 described columns, and one connection writes and reads each of them.
  evidence:
    - says: Registering about 700 CRDs at once keeps the API server's CPUs busy
      url: https://github.com/kubernetes/kubernetes/issues/105932
    - says: 125 CRDs use 13 MB each of the API server's memory
      url: https://github.com/Azure/azure-service-operator/issues/2920
  mitigation: >-
    If types share a schema, use one kind with a label that names the type. Not tested: install only the
    CRDs that you use.
  impact: cost
  affects: { when: the application or its operators install hundreds of CRDs }
  headline:
    what: memory per type of 100 fields, in the API server's live heap or in one PostgreSQL connection
    value: (heapOfMany.number - heapOfSome.number) / objects.attempts
    unit: bytes
    for: { conventional: (memoryOfMany.number - memoryOfSome.number) / 40 }
    better: lower
  remedies:
    - name: one-kind
      what: If the types share a schema, store them as one kind, with a label that names the type.
      cost: >-
        The types share one schema, and RBAC cannot tell them apart. Here, all 40 schemas are equal.
        Not tested: types with different fields, which need a larger schema or lose validation.
      tradeOff: >-
        A CRD costs as much as before; the number is the cost of one CRD, divided among 40 types.
      managed: true
      set:
        steps.many.apply.count: 1
        steps.objects.request.path: "/apis/g0.example.com/v1/namespaces/{namespace}/things"
        steps.objects.request.body.apiVersion: g0.example.com/v1
      expect: refuted
    - name: no-descriptions
      what: Remove the text of the descriptions from the schemas.
      cost: kubectl explain and editors no longer describe the fields.
      managed: true
      set:
        steps.many.apply.filler: 1B
      expect: confirmed
  tier: nightly
  systems: [bare, conventional]
  cluster: { etcd: { fsync: false } }

  # Each CRD has an API group of its own, as if from different products. For more:
  # --set steps.many.apply.count=400 --set steps.objects.request.repeat=400
  steps:
    # What the API server allocates only once does not count.
    - name: some
      systems: [bare, naive, hardened, hardenedPolicy]
      apply:
        filler: 250B
        until: published
        manifests:
          - apiVersion: apiextensions.k8s.io/v1
            kind: CustomResourceDefinition
            metadata: { name: "things.first.example.com" }
            spec:
              group: "first.example.com"
              scope: Namespaced
              names: { plural: things, singular: thing, kind: Thing, listKind: ThingList }
              versions:
                - { name: v1, served: true, storage: true, subresources: { status: {} }, schema: { openAPIV3Schema: {} } }
    - name: documentOfSome
      systems: [bare, naive, hardened, hardenedPolicy]
      request:
        via: apiserver
        as: admin
        path: /openapi/v2
        select: /definitions/com.example.first.v1.Thing/type
        until: { status: 200, found: true, atMost: 2m }
        deadline: 60s
    # Each request runs a garbage collection. Several are needed to empty Go's pools of buffers.
    - name: heapAtFirst
      systems: [bare, naive, hardened, hardenedPolicy]
      request: { via: apiserver, as: admin, path: "/debug/pprof/heap?gc=1&debug=1", select: /HeapAlloc, repeat: 3, deadline: 60s }
    - name: heapOfSome
      systems: [bare, naive, hardened, hardenedPolicy]
      request: { via: apiserver, as: admin, path: "/debug/pprof/heap?gc=1&debug=1", select: /HeapAlloc, repeat: 3, deadline: 60s }
    - name: many
      systems: [bare, naive, hardened, hardenedPolicy]
      apply:
        count: 40
        inFlight: 20
        filler: 250B
        until: published
        atMost: 5m
        manifests:
          - apiVersion: apiextensions.k8s.io/v1
            kind: CustomResourceDefinition
            metadata: { name: "things.g{i}.example.com" }
            spec:
              group: "g{i}.example.com"
              scope: Namespaced
              names: { plural: things, singular: thing, kind: Thing, listKind: ThingList }
              versions:
                - { name: v1, served: true, storage: true, subresources: { status: {} }, schema: { openAPIV3Schema: {} } }
    - name: objects
      systems: [bare, naive, hardened, hardenedPolicy]
      request:
        via: apiserver
        as: admin
        method: POST
        path: "/apis/g{i}.example.com/v1/namespaces/{namespace}/things"
        body: { apiVersion: "g{i}.example.com/v1", kind: Thing, metadata: { name: "thing-{i}", labels: { type: "t{i}" } } }
        repeat: 40
        inFlight: 20
        deadline: 60s
    - name: documentOfMany
      systems: [bare, naive, hardened, hardenedPolicy]
      request: { via: apiserver, as: admin, path: /openapi/v2, deadline: 60s }
    - name: heapOfMany
      systems: [bare, naive, hardened, hardenedPolicy]
      request: { via: apiserver, as: admin, path: "/debug/pprof/heap?gc=1&debug=1", select: /HeapAlloc, repeat: 3, deadline: 60s }

    - name: tables
      systems: [conventional]
      sql:
        as: admin
        deadline: 1m
        statement: |
          DO $$ BEGIN FOR t IN 0..40 LOOP
            EXECUTE format('CREATE TABLE thing%s (id serial PRIMARY KEY, %s)', t,
              (SELECT string_agg(format('c%s text', c), ', ') FROM generate_series(1, 100) c));
            FOR c IN 1..100 LOOP
              EXECUTE format('COMMENT ON COLUMN thing%s.c%s IS %L', t, c, repeat('x', 250));
            END LOOP;
          END LOOP; END $$
    # Each step has a new connection: this one uses one table, the next one 40 more.
    - name: memoryOfSome
      systems: [conventional]
      sql:
        as: admin
        statement: |
          DO $$ BEGIN FOR t IN 0..0 LOOP
            EXECUTE format('INSERT INTO thing%s DEFAULT VALUES; SELECT * FROM thing%1$s', t);
          END LOOP; END $$;
          COMMIT;
          SELECT sum(used_bytes) FROM pg_backend_memory_contexts
    - name: memoryOfMany
      systems: [conventional]
      sql:
        as: admin
        statement: |
          DO $$ BEGIN FOR t IN 0..40 LOOP
            EXECUTE format('INSERT INTO thing%s DEFAULT VALUES; SELECT * FROM thing%1$s', t);
          END LOOP; END $$;
          COMMIT;
          SELECT sum(used_bytes) FROM pg_backend_memory_contexts

  claims:
    - id: definitions-take-memory
      systems: [bare, naive, hardened, hardenedPolicy]
      statement: Each type of object adds more than 1 MB to the API server's live heap.
      otherwise: Each type of object adds at most 1 MB to the API server's live heap.
      problem: confirmed
      needs: [objects.outcomes.applied == objects.attempts, many.objects <= objects.attempts]
      confirmed: heapOfMany.number - heapOfSome.number > 1000000.0 * double(objects.attempts)
      refuted: heapOfMany.number - heapOfSome.number <= 1000000.0 * double(objects.attempts)
      threshold: >-
        More than 30 times the size of the CRD. For another operator's CRDs, 13 MB each were reported
        (see evidence).
      expect: { bare: confirmed }

    - id: tables-take-memory
      systems: [conventional]
      statement: Each table adds more than 1 MB to a PostgreSQL connection that uses it.
      otherwise: Each table adds at most 1 MB to a PostgreSQL connection that uses it.
      problem: confirmed
      needs: [tables.ok, memoryOfMany.number > memoryOfSome.number]
      confirmed: memoryOfMany.number - memoryOfSome.number > 40000000.0
      refuted: memoryOfMany.number - memoryOfSome.number <= 40000000.0
      threshold: >-
        As for a CRD. Each connection has its own caches, so multiply the result by the size of your
        pool. Pages in `shared_buffers` do not count, because that cache has a fixed size.

    - id: all-definitions-are-known
      systems: [bare, naive, hardened, hardenedPolicy]
      control: true
      statement: The OpenAPI document grows by at least the size of the added CRDs.
      otherwise: The OpenAPI document grows by less than the size of the added CRDs.
      confirmed: documentOfMany.bytes >= documentOfSome.bytes + many.bytes
      refuted: documentOfMany.bytes < documentOfSome.bytes + many.bytes

    - id: the-heap-is-steady
      systems: [bare, naive, hardened, hardenedPolicy]
      control: true
      statement: Without new CRDs, the live heap grows by less than 3 MB between two measurements.
      otherwise: Without new CRDs, the live heap grows by 3 MB or more between two measurements.
      confirmed: heapOfSome.number - heapAtFirst.number < 3000000.0
      refuted: heapOfSome.number - heapAtFirst.number >= 3000000.0

  parameters:
    # 100 fields and 29 kB with their descriptions, about as much as cert-manager's Certificate has.
    schema:
      description: OpenAPI schema of each CRD
      sets:
        - steps.some.apply.manifests.0.spec.versions.0.schema.openAPIV3Schema
        - steps.many.apply.manifests.0.spec.versions.0.schema.openAPIV3Schema
      default:
        type: object
        properties:
          spec:
            type: object
            properties:
              customer:
                description: "{filler}"
                type: object
                properties:
                  id: { type: string, description: "{filler}" }
                  name: { type: string, description: "{filler}" }
                  email: { type: string, description: "{filler}" }
                  phone: { type: string, description: "{filler}" }
                  language: { type: string, description: "{filler}" }
                  segment: { type: string, description: "{filler}" }
                  verified: { type: boolean, description: "{filler}" }
                  age: { type: integer, description: "{filler}" }
              billing:
                description: "{filler}"
                type: object
                properties:
                  name: { type: string, description: "{filler}" }
                  company: { type: string, description: "{filler}" }
                  street: { type: string, description: "{filler}" }
                  city: { type: string, description: "{filler}" }
                  region: { type: string, description: "{filler}" }
                  postcode: { type: string, description: "{filler}" }
                  country: { type: string, description: "{filler}" }
                  taxId: { type: string, description: "{filler}" }
              shipping:
                description: "{filler}"
                type: object
                properties:
                  name: { type: string, description: "{filler}" }
                  street: { type: string, description: "{filler}" }
                  city: { type: string, description: "{filler}" }
                  postcode: { type: string, description: "{filler}" }
                  country: { type: string, description: "{filler}" }
                  carrier: { type: string, description: "{filler}" }
                  express: { type: boolean, description: "{filler}" }
                  days: { type: integer, description: "{filler}" }
              payment:
                description: "{filler}"
                type: object
                properties:
                  method: { type: string, description: "{filler}" }
                  provider: { type: string, description: "{filler}" }
                  reference: { type: string, description: "{filler}" }
                  currency: { type: string, description: "{filler}" }
                  amount: { type: integer, description: "{filler}" }
                  instalments: { type: integer, description: "{filler}" }
                  captured: { type: boolean, description: "{filler}" }
                  dueDate: { type: string, description: "{filler}" }
              items:
                description: "{filler}"
                type: array
                items:
                  type: object
                  properties:
                    article: { type: string, description: "{filler}" }
                    title: { type: string, description: "{filler}" }
                    quantity: { type: integer, description: "{filler}" }
                    price: { type: integer, description: "{filler}" }
                    tax: { type: integer, description: "{filler}" }
                    weight: { type: integer, description: "{filler}" }
                    warehouse: { type: string, description: "{filler}" }
                    gift: { type: boolean, description: "{filler}" }
              discounts:
                description: "{filler}"
                type: array
                items:
                  type: object
                  properties:
                    code: { type: string, description: "{filler}" }
                    campaign: { type: string, description: "{filler}" }
                    percent: { type: integer, description: "{filler}" }
                    amount: { type: integer, description: "{filler}" }
                    validFrom: { type: string, description: "{filler}" }
                    validUntil: { type: string, description: "{filler}" }
                    exclusive: { type: boolean, description: "{filler}" }
                    reason: { type: string, description: "{filler}" }
              notifications:
                description: "{filler}"
                type: object
                properties:
                  channel: { type: string, description: "{filler}" }
                  address: { type: string, description: "{filler}" }
                  template: { type: string, description: "{filler}" }
                  sender: { type: string, description: "{filler}" }
                  retries: { type: integer, description: "{filler}" }
                  interval: { type: string, description: "{filler}" }
                  enabled: { type: boolean, description: "{filler}" }
                  secretName: { type: string, description: "{filler}" }
              invoice:
                description: "{filler}"
                type: object
                properties:
                  number: { type: string, description: "{filler}" }
                  issuer: { type: string, description: "{filler}" }
                  date: { type: string, description: "{filler}" }
                  format: { type: string, description: "{filler}" }
                  net: { type: integer, description: "{filler}" }
                  gross: { type: integer, description: "{filler}" }
                  sent: { type: boolean, description: "{filler}" }
                  archive: { type: string, description: "{filler}" }
              returns:
                description: "{filler}"
                type: array
                items:
                  type: object
                  properties:
                    article: { type: string, description: "{filler}" }
                    reason: { type: string, description: "{filler}" }
                    quantity: { type: integer, description: "{filler}" }
                    refund: { type: integer, description: "{filler}" }
                    label: { type: string, description: "{filler}" }
                    received: { type: boolean, description: "{filler}" }
                    condition: { type: string, description: "{filler}" }
                    comment: { type: string, description: "{filler}" }
          status:
            type: object
            properties:
              conditions:
                description: "{filler}"
                type: array
                items:
                  type: object
                  properties:
                    type: { type: string, description: "{filler}" }
                    status: { type: string, description: "{filler}" }
                    reason: { type: string, description: "{filler}" }
                    message: { type: string, description: "{filler}" }
                    lastTransitionTime: { type: string, description: "{filler}" }
                    observedGeneration: { type: integer, description: "{filler}" }
              delivery:
                description: "{filler}"
                type: object
                properties:
                  phase: { type: string, description: "{filler}" }
                  carrier: { type: string, description: "{filler}" }
                  trackingId: { type: string, description: "{filler}" }
                  location: { type: string, description: "{filler}" }
                  attempts: { type: integer, description: "{filler}" }
                  sentAt: { type: string, description: "{filler}" }
                  expectedAt: { type: string, description: "{filler}" }
                  signed: { type: boolean, description: "{filler}" }
                  recipient: { type: string, description: "{filler}" }
