# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: threshold-crds
  title: A new CRD is published more than 35 s late from a certain number of CRDs on
  summary: How many CRDs can a cluster have until a new one is published after more than 35 s?
spec:
  question: >-
    kab installs more and more CRDs, and waits until OpenAPI describes the newest. Up to how many CRDs does that take at most 35 s? Each CRD has 100 described fields and a running watch cache, but no objects. The API server
    builds OpenAPI v2 for all CRDs at the first request, which kab times. etcd runs without fsync.
  evidence:
    - says: The target of 2019 was 500 CRDs
      url: https://github.com/kubernetes/enhancements/tree/master/keps/sig-api-machinery/95-custom-resource-definitions
  tier: nightly
  systems: [bare]
  cluster: { etcd: { fsync: false } }
  matrix:
    crds:
      path: steps.many.copy.count
      # Each CRD needs several MB of memory. For more: --set matrix.crds.search.upTo=5000
      search: { from: 2000, upTo: 2000, precision: 0.5, claim: published-in-time, what: served CRDs of 100 fields }
  curves:
    - { over: crds, show: [changed.ready.max, allKinds.response.max, server.apiserver.residentPeak] }

  steps:
    - name: model
      apply:
        filler: 250B
        until: served
        manifests:
          - apiVersion: apiextensions.k8s.io/v1
            kind: CustomResourceDefinition
            metadata: { name: "things.g0.example.com" }
            spec:
              group: "g0.example.com"
              scope: Namespaced
              names: { plural: things, singular: thing, kind: Thing, listKind: ThingList }
              versions:
                - { name: v1, served: true, storage: true, subresources: { status: {} }, schema: { openAPIV3Schema: {} } }
    - name: many
      copy: { of: /apis/apiextensions.k8s.io/v1/customresourcedefinitions/things.g0.example.com, count: 2000 }
    # The first request for a kind starts its storage and its watch cache. In a complete cluster, the
    # garbage collector sends it.
    - name: served
      request:
        via: apiserver
        as: admin
        path: "/apis/g{i}.example.com/v1/things?limit=1"
        copies: each
        inFlight: 8
        until: { status: 200, atMost: 20s }
        deadline: 60s
    # The API server publishes CRDs in their order: when it has published one more, it has published all.
    - name: last
      copy: { of: /apis/apiextensions.k8s.io/v1/customresourcedefinitions/things.g0.example.com, from: 90000, count: 1 }
    - name: settled
      request:
        via: apiserver
        as: admin
        path: /openapi/v3/apis/g90000.example.com/v1
        until: { status: 200, atMost: 5m }
    - name: changed
      apply:
        count: 5
        first: 100000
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
    # Some clients read OpenAPI v2: one document for all kinds.
    - name: allKinds
      request:
        via: apiserver
        as: admin
        path: /openapi/v2
        select: /definitions/com.example.g100004.v1.Thing/type
        until: { status: 200, found: true, atMost: 2m }
        deadline: 2m
    - name: absent
      request:
        via: apiserver
        as: admin
        path: /openapi/v2
        select: /definitions/com.example.g100005.v1.Thing/type
        deadline: 2m

  claims:
    - id: published-in-time
      statement: Each of 5 new CRDs is in OpenAPI v3 within 35 s, and in OpenAPI v2 within 35 s of the request.
      otherwise: One of 5 new CRDs is in OpenAPI v3 or OpenAPI v2 only after more than 35 s.
      problem: refuted
      needs: [changed.objects == 5, allKinds.answered > 0, served.outcomes.applied == many.copied]
      confirmed: allKinds.response.max <= duration("35s") && changed.ready.max <= duration("35s")
      refuted: allKinds.response.max > duration("35s") || changed.ready.max > duration("35s")
      threshold: The time that 500 CRDs needed in 2019, which made them the suggested maximum (KEP-95).
      oneOutcome: >-
        The search can reach its highest value without a failure. The control check `the-probe-can-fail`
        shows a failure.

    - id: the-probe-can-fail
      control: true
      statement: The same request does not find a CRD that was never created.
      otherwise: The same request finds a CRD that was never created.
      confirmed: absent.outcomes.applied == 0 || !absent.found
      refuted: absent.outcomes.applied == 1 && absent.found

  parameters:
    # 100 fields and 29 kB with their descriptions, about as much as cert-manager's Certificate has.
    schema:
      description: OpenAPI schema of each CRD
      sets:
        - steps.model.apply.manifests.0.spec.versions.0.schema.openAPIV3Schema
        - steps.changed.apply.manifests.0.spec.versions.0.schema.openAPIV3Schema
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
