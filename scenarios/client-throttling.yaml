# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: client-throttling
  title: A controller's own rate limit decides how fast it deletes many objects
  summary: How much does client-go's rate limit slow down the garbage collector?
spec:
  risk: client-throttling
  documented:
    says: client-go limits the request rate of each client, by default to 5 requests/s after a burst of 10.
    url: https://pkg.go.dev/k8s.io/client-go/rest#Config
  question: >-
    kube-controller-manager sets client-go's rate limit to 20 requests/s by default, and to twice that
    for its garbage collector. How long does it take to delete 150 dependent objects with this default,
    and with `--kube-api-qps=1000`? Each controller uses its own service account.
  evidence:
    - says: >-
        With 1,600 objects, the client-side rate limit of KEDA's operator delayed a new object by
        over 45 minutes
      url: https://github.com/kedacore/keda/issues/3730
  mitigation: >-
    Raise QPS and burst of your own controllers. For the garbage collector, this needs flags of
    kube-controller-manager, which a managed cluster may not offer.
  impact: delay
  affects: { when: "a controller creates, changes or deletes many objects at once" }
  headline: { what: time until 150 dependent objects are deleted, value: gone.response.max }
  picture:
    shows: The garbage collector deletes the 150 dependents of one object.
    setups:
      - { label: Default rate limit, where: { client: with default limits } }
      - { label: No rate limit, where: { client: without limits } }
    steps:
      - { label: Dependents, value: listed.count }
      - { label: Their owner is deleted }
      - { label: Time until all are deleted, value: gone.response.max, harm: above 5 }
  tier: nightly
  # kube-controller-manager uses client-go. Its garbage collector deletes the dependents of deleted
  # objects. The result does not depend on the system, so one is enough.
  systems: [naive]
  cluster: { controllerManager: {} }
  matrix:
    client:
      path: cluster.controllerManager.flags
      names: [with default limits, without limits]
      values:
        - { use-service-account-credentials: "true" }
        # High enough to have no effect.
        - { kube-api-qps: "1000", kube-api-burst: "2000", use-service-account-credentials: "true" }

  steps:
    - name: owner
      request:
        via: apiserver
        as: admin
        method: POST
        path: "/api/v1/namespaces/{namespace}/configmaps"
        body: { metadata: { name: owner } }
        select: /metadata/uid
    - name: dependents
      request:
        via: apiserver
        as: admin
        method: POST
        path: "/api/v1/namespaces/{namespace}/configmaps"
        body:
          metadata:
            name: "dependent-{i}"
            labels: { role: dependent }
            ownerReferences:
              - { apiVersion: v1, kind: ConfigMap, name: owner, uid: "{owner}", blockOwnerDeletion: true }
        repeat: 150
        inFlight: 8
    - name: listed
      request:
        via: apiserver
        as: admin
        path: "/api/v1/namespaces/{namespace}/configmaps?labelSelector=role%3Ddependent"
        select: /items
    # Wait until the garbage collector has received the objects and its burst allowance is full
    # again.
    - name: seen
      wait: { until: elapsed, atMost: 8s }
    # Foreground deletion: the owner exists until its last dependent is deleted.
    - name: deleted
      request:
        via: apiserver
        as: admin
        method: DELETE
        path: "/api/v1/namespaces/{namespace}/configmaps/owner"
        body: { propagationPolicy: Foreground }
    - name: gone
      request:
        via: apiserver
        as: admin
        path: "/api/v1/namespaces/{namespace}/configmaps/owner"
        until: { status: 404, atMost: 120s }
    # In a cluster with nodes, the namespace also has other ConfigMaps.
    - name: left
      request:
        via: apiserver
        as: admin
        path: "/api/v1/namespaces/{namespace}/configmaps?labelSelector=role%3Ddependent"
        select: /items

  claims:
    - id: the-client-holds-itself-up
      statement: Deleting 150 dependent objects takes at least 5 s.
      otherwise: Deleting 150 dependent objects takes less than 5 s.
      problem: never
      needs: [run.valid, gone.status == 404]
      confirmed: gone.response.max >= duration("5s")
      refuted: gone.response.max < duration("5s")
      threshold: >-
        The garbage collector sends two GETs and one DELETE per object. 450 requests at 40/s, after a
        burst of 30, take about 10 s. The threshold is half of that.

    - id: dependents-remain
      statement: The garbage collector does not delete all objects within 2 minutes.
      otherwise: The garbage collector deletes all objects.
      problem: confirmed
      needs: [run.valid, listed.count == 150]
      confirmed: left.count > 0
      refuted: left.count == 0
      expect: { naive: refuted }

    - id: the-deletion-starts
      statement: The API server creates all dependent objects, and accepts the deletion of their owner.
      otherwise: The API server rejects a dependent object, or the deletion of the owner.
      control: true
      confirmed: dependents.outcomes.applied == 150 && deleted.outcomes.applied == 1
      refuted: dependents.outcomes.applied < 150 || deleted.outcomes.applied == 0
