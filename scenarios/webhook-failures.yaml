# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: webhook-failures
  title: A failed webhook for all operations and subresources also blocks deletes and status updates
  summary: Which writes does a failed admission webhook block, for each way to fail?
spec:
  risk: admission-outage
  severity: minor
  partOf: admission-outage
  question: >-
    Another application's webhook for all kinds, subresources and operations fails: it does not respond within its
    timeout of 1 s, its certificate has expired, or its response is malformed. Which writes fail with the
    policy `Fail`, and which are stored with `Ignore`?
  evidence:
    - says: A webhook with an expired certificate blocked all changes of pods
      url: https://github.com/kubernetes/kubernetes/issues/92157
  mitigation: >-
    Use the policy `Ignore` for webhooks whose checks are optional. Not tested: select only the kinds and
    operations that the webhook checks.
  impact: outage
  affects: { when: a webhook selects all kinds and operations }
  picture:
    shows: Clients write while another application's webhook for all kinds is healthy, or fails in one of three ways.
    setups:
      - { label: Healthy, where: { webhook: allows } }
      - { label: No response, where: { webhook: silent } }
      - { label: Expired certificate, where: { webhook: expired } }
      - { label: Malformed response, where: { webhook: garbage } }
    steps:
      - { label: With the policy Fail }
      - { label: Create, value: strictCreate, harm: fails }
      - { label: Update the status, value: strictStatus, harm: fails }
      - { label: Remove a finalizer, value: strictFinalizer, harm: fails }
      - { label: Delete, value: strictDelete, harm: fails }
      - { label: With the policy Ignore }
      - { label: Create, value: lenientCreate, harm: fails }
      - { label: Delete, value: lenientDelete, harm: fails }
  tier: quick
  systems: [bare]
  # Speed and durability of etcd do not matter here.
  cluster: { etcd: { fsync: false } }
  matrix:
    webhook:
      path: steps.hook.webhook.behaves
      values: [allows, silent, expired, garbage]

  steps:
    - name: definition
      apply:
        until: served
        manifests:
          - apiVersion: apiextensions.k8s.io/v1
            kind: CustomResourceDefinition
            metadata: { name: orders.shop.example.com }
            spec:
              group: shop.example.com
              scope: Namespaced
              names: { plural: orders, singular: order, kind: Order }
              versions:
                - name: v1
                  served: true
                  storage: true
                  subresources: { status: {} }
                  schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } }
    - name: tenants
      apply:
        manifests:
          - { apiVersion: v1, kind: Namespace, metadata: { name: strict } }
          - { apiVersion: v1, kind: Namespace, metadata: { name: lenient } }
    - name: orders
      apply:
        manifests:
          - { apiVersion: shop.example.com/v1, kind: Order, metadata: { name: kept, namespace: strict, finalizers: [shop.example.com/bill] } }
          - { apiVersion: shop.example.com/v1, kind: Order, metadata: { name: gone, namespace: strict } }
          - { apiVersion: shop.example.com/v1, kind: Order, metadata: { name: kept, namespace: lenient, finalizers: [shop.example.com/bill] } }
          - { apiVersion: shop.example.com/v1, kind: Order, metadata: { name: gone, namespace: lenient } }
    - name: hook
      webhook: { behaves: expired, fail: [strict], ignore: [lenient], timeout: 1s }

    - name: strictCreate
      request: { via: apiserver, as: admin, method: POST, path: /apis/shop.example.com/v1/namespaces/strict/orders, body: { apiVersion: shop.example.com/v1, kind: Order, metadata: { name: new } } }
    - name: strictUpdate
      request: { via: apiserver, as: admin, method: PATCH, path: /apis/shop.example.com/v1/namespaces/strict/orders/kept, body: { spec: { article: tea } } }
    - name: strictStatus
      request: { via: apiserver, as: admin, method: PATCH, path: /apis/shop.example.com/v1/namespaces/strict/orders/kept/status, body: { status: { phase: Packed } } }
    - name: strictFinalizer
      request: { via: apiserver, as: admin, method: PATCH, path: /apis/shop.example.com/v1/namespaces/strict/orders/kept, body: { metadata: { finalizers: null } } }
    - name: strictDelete
      request: { via: apiserver, as: admin, method: DELETE, path: /apis/shop.example.com/v1/namespaces/strict/orders/gone }

    - name: lenientCreate
      request: { via: apiserver, as: admin, method: POST, path: /apis/shop.example.com/v1/namespaces/lenient/orders, body: { apiVersion: shop.example.com/v1, kind: Order, metadata: { name: new } } }
    - name: lenientUpdate
      request: { via: apiserver, as: admin, method: PATCH, path: /apis/shop.example.com/v1/namespaces/lenient/orders/kept, body: { spec: { article: tea } } }
    - name: lenientStatus
      request: { via: apiserver, as: admin, method: PATCH, path: /apis/shop.example.com/v1/namespaces/lenient/orders/kept/status, body: { status: { phase: Packed } } }
    - name: lenientFinalizer
      request: { via: apiserver, as: admin, method: PATCH, path: /apis/shop.example.com/v1/namespaces/lenient/orders/kept, body: { metadata: { finalizers: null } } }
    - name: lenientDelete
      request: { via: apiserver, as: admin, method: DELETE, path: /apis/shop.example.com/v1/namespaces/lenient/orders/gone }

  claims:
    - id: fail-blocks-every-write
      statement: >-
        With the policy `Fail`, creates, updates, status updates, deletes and the removal of finalizers
        all fail.
      otherwise: With the policy `Fail`, no write fails.
      problem: confirmed
      needs: [strictDelete.answered == 1]
      confirmed: >-
        strictCreate.status == 500 && strictUpdate.status == 500 && strictStatus.status == 500 &&
        strictFinalizer.status == 500 && strictDelete.status == 500
      refuted: >-
        strictCreate.status == 201 && strictUpdate.status == 200 && strictStatus.status == 200 &&
        strictFinalizer.status == 200 && strictDelete.status == 200
      threshold: All or none of the five writes.

    - id: ignore-accepts-every-write
      statement: With the policy `Ignore`, all these writes succeed.
      otherwise: Some writes fail even with the policy `Ignore`.
      problem: refuted
      needs: [lenientDelete.answered == 1]
      confirmed: >-
        lenientCreate.status == 201 && lenientUpdate.status == 200 && lenientStatus.status == 200 &&
        lenientFinalizer.status == 200 && lenientDelete.status == 200
      refuted: >-
        lenientCreate.status != 201 || lenientUpdate.status != 200 || lenientStatus.status != 200 ||
        lenientFinalizer.status != 200 || lenientDelete.status != 200

    - id: writes-wait
      statement: Even with the policy `Ignore`, a write waits for the timeout of an unresponsive webhook.
      otherwise: With the policy `Ignore`, a write does not wait for an unresponsive webhook.
      problem: confirmed
      where: { webhook: silent }
      needs: [lenientCreate.answered == 1]
      confirmed: lenientCreate.took >= duration("1s")
      refuted: lenientCreate.took < duration("1s")

    - id: a-working-webhook-blocks-nothing
      statement: A webhook that allows everything blocks nothing.
      otherwise: Even a webhook that allows everything blocks writes.
      control: true
      where: { webhook: allows }
      confirmed: strictCreate.status == 201 && strictDelete.status == 200
      refuted: strictCreate.status != 201 || strictDelete.status != 200
