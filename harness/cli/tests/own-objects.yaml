# Status, conditions and webhooks of objects with an operator of their own.
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: own-objects
  summary: Do the webhook, the status and the conditions of coupons work?
spec:
  question: Does the webhook check each coupon, and does each one become ready?
  systems: [bare]
  entity:
    manifest: coupons.crd.yaml
    template: { spec: { text: "{text}" } }
    status: { seen: "{number:7..7}" }
  operator:
    env: { WEBHOOK: "{certificates}" }
    manifests: [webhook]
  steps:
    - name: refused
      request:
        via: apiserver
        as: admin
        method: POST
        path: /apis/shop.example.com/v1/namespaces/{namespace}/coupons
        body:
          apiVersion: shop.example.com/v1
          kind: Coupon
          metadata: { name: without-text }
          spec: {}
    - name: begun
      subscribe: { when: has(object.status.phase) }
    - name: done
      subscribe: { when: object.status.phase == "Ready" && object.status.turn == 1 }
    # The seed must wait for the new webhook.
    - name: crash
      fault: { kill: operator }
    - name: back
      fault: { restart: operator }
    - name: fill
      seed: { count: 10, payload: { size: 16B } }
    - name: ready
      wait: { until: object.status.phase == "Ready", of: fill, atMost: 30s }
    - name: never
      wait: { until: object.status.phase == "Lost", of: fill, atMost: 1s }
    - name: see
      load: { resource: status, arrivals: { closed: { clients: 1, until: { operations: 20 } } }, mix: { patch: 1, update: 1 }, keys: { of: fill, pick: sequential } }
    - name: seen
      wait: { until: object.status.seen == 7, of: fill, atMost: 10s }
    - name: uses
      contend: { strategy: put, writers: [3], for: 1s, counter: { field: spec.uses } }
    - name: turns
      contend: { strategy: jsonPatch, writers: [3], for: 1s, counter: { field: status.seen } }
  claims:
    - id: coupons-are-checked
      statement: The webhook refuses a coupon without a text.
      confirmed: refused.status == 403
      refuted: refused.status != 403
    - id: conditions-are-awaited
      statement: A wait ends when all objects meet the condition, and tells how many do not.
      confirmed: ready.missing == 0 && never.missing == 10
      refuted: ready.missing > 0 || never.missing != 10
    - id: phases-are-told-apart
      statement: Each coupon goes through both phases.
      needs: [fill.phases.begun.expected == 10]
      confirmed: fill.phases.begun.lost == 0 && fill.phases.done.lag.count == 10
      refuted: fill.phases.begun.lost > 0 || fill.phases.done.lost > 0
    - id: the-status-is-written
      statement: A load writes the status of the objects.
      needs: [see.ops.ok == 20]
      confirmed: seen.missing == 0
      refuted: seen.missing > 0
    - id: nothing-is-lost
      statement: Concurrent writers lose no change of a field or of a status.
      needs: [uses.acknowledged > 0, turns.acknowledged > 0]
      confirmed: uses.lost == 0 && uses.invented == 0 && turns.lost == 0 && turns.invented == 0
      refuted: uses.lost > 0 || turns.lost > 0
