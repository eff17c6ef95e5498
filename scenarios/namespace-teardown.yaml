# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: namespace-teardown
  title: Removing the operator first leaves namespaces stuck in Terminating
  summary: Can you delete a tenant's namespace after you removed the operator?
spec:
  risk: stuck-deletes
  question: >-
    kab deletes the namespace of an application whose instance has a finalizer. Kubernetes deletes the namespace only after the
    operator has cleaned up. What happens if the operator was removed first?
  evidence:
    - says: If the operator is deleted before its resources, the namespace stays Terminating forever
      url: https://github.com/operator-framework/operator-sdk/issues/3967
  mitigation: >-
    Delete instances before operators. Alert on namespaces that are Terminating for minutes. As a
    last resort, remove the finalizer and clean up manually.
  impact: outage
  affects: { when: operators use finalizers to clean up }
  partOf: stuck-deletes
  documented:
    says: Kubernetes keeps an object until its controller has removed all finalizers
    url: https://kubernetes.io/docs/concepts/overview/working-with-objects/finalizers/
  tier: quick
  systems: [hardened]
  instances: 2
  cluster: { provider: kind, etcd: { fsync: false } }
  toleratedExits: [gateway, webhook, informer, operator]

  steps:
    # Control check: with a running operator, the namespace is deleted.
    - name: tended
      apply: { delete: true, until: gone, manifests: [{ apiVersion: v1, kind: Namespace, metadata: { name: kab02 } }] }
    - name: removed
      apply:
        delete: true
        until: gone
        manifests:
          - apiVersion: apps/v1
            kind: Deployment
            metadata: { name: kab-operator, namespace: kab-system }
    # The pod outlives its Deployment for a moment, and could still remove the finalizer.
    - name: stopping
      wait: { until: elapsed, atMost: 10s }
    - name: operators
      request:
        via: apiserver
        as: admin
        path: /api/v1/namespaces/kab-system/pods
        select: /items
        until: { status: 200, value: "0", atMost: 2m }
    - name: deleted
      request: { via: apiserver, as: admin, method: DELETE, path: "/api/v1/namespaces/{namespace}" }
    - name: orphaned
      request:
        via: apiserver
        as: admin
        path: "/api/v1/namespaces/{namespace}"
        until: { status: 404, atMost: 45s }
    - name: why
      request:
        via: apiserver
        as: admin
        path: "/apis/k8s-as-backend.example.com/v1alpha1/namespaces/{namespace}/k8sasbackends/kab01"
        select: /metadata/finalizers/0
    # The administrator's last resort.
    - name: freed
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: "/apis/k8s-as-backend.example.com/v1alpha1/namespaces/{namespace}/k8sasbackends/kab01"
        body: { metadata: { finalizers: null } }
    - name: gone
      request:
        via: apiserver
        as: admin
        path: "/api/v1/namespaces/{namespace}"
        until: { status: 404, atMost: 60s }

  claims:
    - id: it-does-not-go
      statement: >-
        Without its operator, the namespace is still there 45 s after its deletion, because of the
        operator's finalizer.
      otherwise: Without its operator, the namespace is deleted within 45 s.
      problem: never
      needs: [operators.count == 0, deleted.status == 200]
      confirmed: orphaned.status == 200 && why.value == "k8s-as-backend.example.com/cleanup"
      refuted: orphaned.status == 404
      threshold: >-
        45 s. The control check shows that the deletion takes less time with a running operator.
      oneOutcome: The control check deletes a second namespace while the operator still runs.
      expect: { hardened: confirmed }

    - id: without-the-finalizer-it-goes
      statement: >-
        After you remove the finalizer manually, Kubernetes deletes the namespace within 60 s.
      otherwise: 60 s after you removed the finalizer manually, the namespace is still there.
      problem: refuted
      needs: [orphaned.status == 200, freed.status == 200]
      confirmed: gone.status == 404
      refuted: gone.status == 200
      expect: { hardened: confirmed }

    - id: with-its-operator-it-goes
      statement: With a running operator, Kubernetes deletes the namespace in less than 45 s.
      otherwise: With a running operator, Kubernetes needs at least 45 s to delete the namespace.
      control: true
      needs: [tended.objects == 1]
      confirmed: tended.took < duration("45s")
      refuted: tended.took >= duration("45s")
