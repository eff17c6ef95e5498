# yaml-language-server: $schema=../schemas/scenario.schema.json
# Tests your own kind of object: replace the CRD and the fields with yours. See
# docs/your-crd.md.
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: own-crd
  title: Every acknowledged order is stored
  summary: Does your own CRD store, validate and deliver every change?
spec:
  question: >-
    Clients write and watch the orders of a shop, which are custom resources. Is every acknowledged order stored? Does each
    watcher receive every change? Do the rules in the CRD reject invalid orders?
  tier: quick
  # Only the API server and etcd: no gateway, no webhook, no informer.
  systems: [bare]

  entity:
    # The CRD itself, or the name of a file in the same folder: `manifest: order.yaml`.
    manifest:
      apiVersion: apiextensions.k8s.io/v1
      kind: CustomResourceDefinition
      metadata: { name: orders.shop.example.com }
      spec:
        group: shop.example.com
        scope: Namespaced
        names: { plural: orders, singular: order, kind: Order, listKind: OrderList }
        versions:
          - name: v1
            served: true
            storage: true
            subresources: { status: {} }
            schema:
              openAPIV3Schema:
                type: object
                required: [spec]
                properties:
                  spec:
                    type: object
                    required: [customer, items]
                    properties:
                      customer: { type: string, minLength: 1, maxLength: 253 }
                      note: { type: string, maxLength: 4096 }
                      items:
                        type: array
                        minItems: 1
                        maxItems: 50
                        items:
                          type: object
                          required: [article, quantity]
                          properties:
                            article: { type: string, minLength: 1, maxLength: 100 }
                            quantity: { type: integer, minimum: 1, maximum: 100 }
                    x-kubernetes-validations:
                      - rule: self.customer == oldSelf.customer
                        message: an order keeps its customer
                  status:
                    type: object
                    properties:
                      phase: { type: string, enum: [Packed, Shipped] }
    # The object to write. kab adds the kind, a name, and an annotation to track each write.
    template:
      metadata: { labels: { shop: corner } }
      spec:
        customer: "of-{name}"
        items: [{ article: tea, quantity: "{number}" }]
        note: "{text}"
    # The fields that a `patch` changes.
    patch: { spec: { note: "{text}" } }

  steps:
    - name: listen
      subscribe: { count: 20 }
    - name: fill
      seed: { count: 200 }
    - name: trade
      load:
        rate: 40/s
        duration: 20s
        mix: { create: 4, get: 4, update: 1, patch: 1 }
        keys: { of: fill }
        payload: { size: { uniform: { from: 20B, to: 2kB } } }
    - name: settle
      wait: { until: delivered, atMost: 15s }

    # Cancelled orders are deleted: the check below must report them as missing.
    - name: cancelled
      seed: { count: 20 }
    - name: cancel
      load: { rate: 20/s, duration: 1s, mix: { delete: 1 }, keys: { of: cancelled, pick: sequential } }
    - name: stored
      check: { stored: trade }
    - name: missed
      check: { stored: cancelled }

    # Single requests that show what the rules accept and reject.
    - name: order
      request:
        method: POST
        path: /apis/shop.example.com/v1/namespaces/{namespace}/orders
        body:
          apiVersion: shop.example.com/v1
          kind: Order
          metadata: { name: by-hand }
          spec: { customer: anna, items: [{ article: tea, quantity: 2 }] }
    - name: nothing
      request:
        method: PATCH
        path: /apis/shop.example.com/v1/namespaces/{namespace}/orders/by-hand
        body: { spec: { items: [{ article: tea, quantity: 0 }] } }
    - name: another
      request:
        method: PATCH
        path: /apis/shop.example.com/v1/namespaces/{namespace}/orders/by-hand
        body: { spec: { customer: bert } }
    - name: shipped
      request:
        method: PATCH
        path: /apis/shop.example.com/v1/namespaces/{namespace}/orders/by-hand/status
        body: { status: { phase: Shipped } }
        select: /status/phase

  claims:
    - id: acknowledged-orders-are-stored
      statement: Every acknowledged order is stored.
      otherwise: At least one acknowledged order is missing.
      problem: refuted
      needs:
        - trade.ops.ok >= 400
        - trade.stored.expected > 0
      confirmed: trade.stored.missing == 0
      refuted: trade.stored.missing > 0
      threshold: One missing order refutes this.
      oneOutcome: Nothing here can lose an order. The control check shows that kab would notice a loss.
      expect: { bare: confirmed }

    - id: everybody-hears-of-every-change
      statement: Each watcher receives every change of an order once and in order.
      otherwise: At least one change of an order is lost, duplicated or out of order.
      problem: refuted
      needs:
        - run.valid
        - watch.openedWatchers == 20
        - watch.expected >= 400 * 20
      confirmed: watch.lost == 0 && watch.pending == 0 && watch.duplicated == 0 && watch.ordered
      refuted: watch.lost > 0 || watch.duplicated > 0 || !watch.ordered
      threshold: One lost, duplicate or unordered change refutes this.
      expect: { bare: confirmed }

    - id: rules-are-kept
      statement: >-
        The API server rejects an order with quantity 0 and a change of the customer, and accepts a
        new status.
      otherwise: >-
        The API server accepts an order with quantity 0 or a change of the customer, or rejects a
        new status.
      problem: refuted
      needs:
        - order.status == 201
      confirmed: >-
        nothing.class == "invalid" && another.class == "invalid" && shipped.value == "Shipped"
      refuted: nothing.status == 200 || another.status == 200 || shipped.status != 200
      threshold: The CRD's schema, and the validation rule in it.
      expect: { bare: confirmed }

    - id: a-loss-is-found
      statement: The check reports all 20 deleted orders as missing, so it would detect lost orders.
      otherwise: >-
        The check does not report all 20 deleted orders as missing, so it could overlook lost
        orders.
      control: true
      needs:
        - cancelled.ops.ok == 20
        - cancel.ops.ok == 20
      confirmed: cancelled.stored.missing == 20
      refuted: cancelled.stored.missing < 20
      threshold: All 20, because all 20 were deleted.
      expect: { bare: confirmed }
