# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: webhook-failures
  title: However a webhook fails, with the policy Fail even deletes and status updates fail
  summary: Which writes does a failed admission webhook block, for each way to fail?
spec:
  question: >-
    Another application's webhook for all kinds fails: nothing listens, it never responds, its
    certificate is wrong, or its response is. Which writes fail with the policy `Fail`, and which are
    stored with `Ignore`?
  evidence:
    - says: A webhook with an expired certificate blocked all changes of pods
      url: https://github.com/kubernetes/kubernetes/issues/92157
  tier: quick
  systems: [bare]
  # Speed and durability of etcd do not matter here.
  cluster: { etcd: { fsync: false } }
  matrix:
    webhook:
      path: steps.hook.webhook.behaves
      values: [allows, slow, refused, silent, expired, untrusted, garbage]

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
      webhook: { behaves: refused, fail: [strict], ignore: [lenient] }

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

    - id: ignore-accepts-every-write
      statement: With the policy `Ignore`, all these writes succeed, without validation.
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
      statement: A write waits for the webhook for 1 s or more.
      otherwise: A write does not wait for the webhook.
      problem: confirmed
      needs: [strictCreate.answered == 1]
      confirmed: strictCreate.took >= duration("1s")
      refuted: strictCreate.took < duration("1s")

    - id: a-working-webhook-blocks-nothing
      statement: A webhook that allows everything blocks nothing.
      otherwise: Even a webhook that allows everything blocks writes.
      control: true
      where: { webhook: allows }
      confirmed: strictCreate.status == 201 && strictDelete.status == 200
      refuted: strictCreate.status != 201 || strictDelete.status != 200
