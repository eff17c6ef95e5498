# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: stuck-deletes
  title: One abandoned finalizer blocks the deletion of a namespace and a CRD
  summary: Can you still delete a namespace and a CRD if an operator left a finalizer behind?
spec:
  risk: stuck-deletes
  documented:
    says: An object stays Terminating until controllers have removed all its finalizers
    url: https://kubernetes.io/docs/concepts/overview/working-with-objects/finalizers/
  question: >-
    An operator was removed, but one object still has its finalizer. What happens if you delete the
    object's namespace or its CRD? Can you still delete other namespaces?
  evidence:
    - says: If the operator is deleted before its resources, the namespace stays Terminating forever
      url: https://github.com/operator-framework/operator-sdk/issues/3967
  mitigation: >-
    As a last resort, remove the finalizer; the operator's cleanup then does not happen. Not tested: delete
    objects before their operator, and alert on objects that are Terminating for minutes.
  impact: outage
  affects: { when: operators use finalizers to clean up }
  tier: quick
  systems: [bare]
  # Speed and durability of etcd do not matter here.
  cluster: { etcd: { fsync: false }, controllerManager: {} }
  matrix:
    finalizer:
      path: steps.abandoned.request.body.metadata.finalizers
      values: [[shop.example.com/cleanup], []]
      names: [abandoned, none]

  steps:
    - name: definition
      apply:
        until: served
        manifests:
          - apiVersion: apiextensions.k8s.io/v1
            kind: CustomResourceDefinition
            metadata: { name: buckets.shop.example.com }
            spec:
              group: shop.example.com
              scope: Namespaced
              names: { plural: buckets, singular: bucket, kind: Bucket }
              versions:
                - name: v1
                  served: true
                  storage: true
                  schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } }
    - name: tenants
      apply:
        manifests:
          - { apiVersion: v1, kind: Namespace, metadata: { name: other } }
          - { apiVersion: v1, kind: Namespace, metadata: { name: orphaned } }
    - name: abandoned
      request:
        via: apiserver
        as: admin
        method: POST
        path: /apis/shop.example.com/v1/namespaces/orphaned/buckets
        body: { apiVersion: shop.example.com/v1, kind: Bucket, metadata: { name: archive, finalizers: [shop.example.com/cleanup] } }

    - name: deleted
      request: { via: apiserver, as: admin, method: DELETE, path: /api/v1/namespaces/orphaned }
    - name: blocked
      request: { via: apiserver, as: admin, path: /api/v1/namespaces/orphaned, until: { status: 404, atMost: 30s } }
    - name: otherDeleted
      parallel: true
      after: 2s
      request: { via: apiserver, as: admin, method: DELETE, path: /api/v1/namespaces/other }
    - name: otherGone
      request: { via: apiserver, as: admin, path: /api/v1/namespaces/other, until: { status: 404, atMost: 30s } }
    # A namespace that is being deleted accepts no new objects.
    - name: refused
      request:
        via: apiserver
        as: admin
        method: POST
        path: /api/v1/namespaces/orphaned/configmaps
        body: { metadata: { name: late } }
    - name: definitionDeleted
      request:
        via: apiserver
        as: admin
        method: DELETE
        path: /apis/apiextensions.k8s.io/v1/customresourcedefinitions/buckets.shop.example.com
    - name: definitionBlocked
      request:
        via: apiserver
        as: admin
        path: /apis/apiextensions.k8s.io/v1/customresourcedefinitions/buckets.shop.example.com
        until: { status: 404, atMost: 10s }
    - name: elsewhere
      request:
        via: apiserver
        as: admin
        method: POST
        path: /apis/shop.example.com/v1/namespaces/default/buckets
        body: { apiVersion: shop.example.com/v1, kind: Bucket, metadata: { name: late } }
    # The administrator's last resort.
    - name: freed
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: /apis/shop.example.com/v1/namespaces/orphaned/buckets/archive
        body: { metadata: { finalizers: null } }
    - name: definitionGone
      request:
        via: apiserver
        as: admin
        path: /apis/apiextensions.k8s.io/v1/customresourcedefinitions/buckets.shop.example.com
        until: { status: 404, atMost: 60s }
    - name: gone
      request: { via: apiserver, as: admin, path: /api/v1/namespaces/orphaned, until: { status: 404, atMost: 60s } }

  claims:
    - id: the-namespace-stays
      statement: The namespace of the object still exists 30 s after its deletion.
      otherwise: Kubernetes deletes the namespace of the object within 30 s.
      problem: never
      needs: [abandoned.status == 201, deleted.status == 200]
      confirmed: blocked.status == 200
      refuted: blocked.status == 404
      threshold: 30 s. The control check shows that this time is enough without a finalizer.

    - id: the-crd-stays
      statement: The same finalizer also blocks the deletion of the CRD.
      otherwise: Kubernetes deletes the CRD within 10 s, in spite of the abandoned finalizer.
      problem: never
      where: { finalizer: abandoned }
      needs: [blocked.status == 200, definitionDeleted.status == 200]
      confirmed: definitionBlocked.status == 200
      refuted: definitionBlocked.status == 404
      expect: { bare: confirmed }

    - id: nothing-new-can-be-created
      statement: Until then, the namespace accepts no new objects.
      otherwise: The namespace still accepts new objects.
      problem: never
      where: { finalizer: abandoned }
      needs: [blocked.status == 200]
      confirmed: refused.status == 403
      refuted: refused.status == 201
      expect: { bare: confirmed }

    - id: the-kind-is-closed-everywhere
      statement: While the CRD is Terminating, the API server rejects creates of its kind in another namespace, too.
      problem: never
      where: { finalizer: abandoned }
      needs: [definitionBlocked.status == 200]
      confirmed: elsewhere.status == 403 || elsewhere.status == 405
      refuted: elsewhere.status == 201
      threshold: This counts as no harm, because a completed deletion of the CRD ends these creates, too.

    - id: other-namespaces-stay
      statement: The blocked namespace also blocks the deletion of another namespace.
      otherwise: Kubernetes still deletes another namespace.
      problem: confirmed
      where: { finalizer: abandoned }
      needs: [blocked.status == 200, otherDeleted.status == 200]
      confirmed: otherGone.status == 200
      refuted: otherGone.status == 404
      expect: { bare: refuted }

    - id: without-the-finalizer-both-go
      statement: After you remove the finalizer, Kubernetes deletes the namespace and the CRD.
      otherwise: 60 s after you removed the finalizer, the namespace or the CRD is still there.
      problem: refuted
      where: { finalizer: abandoned }
      needs: [freed.status == 200]
      confirmed: gone.status == 404 && definitionGone.status == 404
      refuted: gone.status == 200 || definitionGone.status == 200
      expect: { bare: confirmed }

    - id: without-a-finalizer-it-goes
      statement: Without a finalizer, Kubernetes deletes the namespace within 30 s.
      otherwise: Even without a finalizer, the namespace still exists after 30 s.
      control: true
      where: { finalizer: none }
      needs: [deleted.status == 200]
      confirmed: blocked.status == 404
      refuted: blocked.status == 200
