# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: own-api-server
  title: An application that fills a shared etcd stops the cluster, but not one that fills its own
  summary: Does an API server of its own protect the cluster, and what breaks instead?
spec:
  risk: own-api-server
  severity: critical
  question: >-
    The same CRD is served by the cluster's API server, or by the stock `apiextensions-apiserver` with an etcd of its own,
    behind an APIService. The server with the objects has 2 GiB and crashes once, while 80 clients watch 1,200 objects of
    10 kB. Then updates fill its etcd, whose quota is 64 MiB. Does a controller of the cluster still renew its Lease? And what
    happens to quotas, to the design's guards, to the latency, and to the deletion of other namespaces? All servers share two cores.
    kab does not test the guards of the CRD, which needs a direct connection to the second server.
  evidence:
    - says: 1.6 million reports (9.5 GB) made a managed cluster read-only, and Kyverno now offers a server of its own for them
      url: https://github.com/kyverno/kyverno/issues/8974
  mitigation: >-
    If the application can overload a server, prefer a database or a cluster of its own. An API server of its own is an
    experiment. Not measured: `kubectl explain`, tools that look for the CRD, backups of two etcds, authorization while the
    cluster is down, and quotas of other kinds that freeze while only the second etcd is down.
  impact: outage
  affects: { when: an application without limits shares its API server and etcd with a production cluster }
  headline:
    what: Lease renewals that failed while the application filled its etcd
    value: filling.attempts - filling.outcomes.applied
    of: filling.attempts
    better: lower
  noBaseline: An application with a database uses neither the cluster's API server nor its etcd.
  remedies:
    - name: own-server
      what: Serve the CRD from an `apiextensions-apiserver` with an etcd of its own.
      cost: You run a second API server and a second etcd. The storm and the full etcd still stop the application. It needs no flags of the cluster, but we tried it on no managed one.
      tradeOff: >-
        ResourceQuotas no longer limit the kind, without any error. While that server hangs, no namespace of the cluster can be deleted.
      managed: true
      set: &aggregated { cluster.aggregated: true, steps.crash.fault.kill: apiextensions-apiserver, steps.reset.fault.kill: apiextensions-apiserver }
      overhead: &latency { what: median time of an update, value: updates.response.p50 }
      expect: refuted
    - name: own-server-and-level
      what: Do the same, and install the priority level of `design/priority.yaml` in the cluster.
      cost: As above. The watchers wait in a queue.
      tradeOff: As above, quotas stop working, and a hung server blocks the deletion of namespaces.
      managed: true
      set: { <<: *aggregated, steps.current.wait.atMost: 3m }
      overhead: *latency
      expect: refuted
  picture:
    shows: The API server with the application's objects crashes once. Then updates fill its etcd, while kab renews a Lease of the cluster.
    note: Nodes and controllers depend on such renewals. kab lowered etcd's quota, which is 2 GiB by default.
    setups:
      - { label: "The application shares the cluster's etcd" }
      - { label: It has its own API server and etcd, in: own-server }
    bars:
      - label: "The cluster's failed Lease renewals while updates fill etcd"
        value: filling.attempts - filling.outcomes.applied
        of: filling.attempts
        harm: above 0
  tier: nightly
  systems: [bare]
  cluster:
    memory: { limit: 2GiB, maxBackoff: 2s }
    apiserver: { cpus: 2 }
    etcd: { fsync: false, quota: 64MiB }
    controllerManager: { flags: { controllers: "namespace-controller,garbage-collector-controller,resourcequota-controller" } }
  entity:
    manifest: crds/shipments.yaml
    template:
      spec:
        note: "{text}"
        records: [{ "{repeat:250..250}": { sku: "{digits:10000000..99999999}", count: "{number:10..99}", bin: "{digits:10..99}" } }]

  steps:
    - name: objects
      apply:
        manifests:
          - crds/controller-lease.yaml
          - { apiVersion: shop.example.com/v1, kind: Shipment, metadata: { name: small }, spec: { note: first } }
          - { apiVersion: v1, kind: Namespace, metadata: { name: unrelated } }
          - { apiVersion: v1, kind: Namespace, metadata: { name: tenant, labels: { shop.example.com/tenant: "true" } } }
          - { apiVersion: v1, kind: ResourceQuota, metadata: { name: shipments, namespace: tenant }, spec: { hard: { count/shipments.shop.example.com: "2" } } }
          - { apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: { name: patcher }, rules: [{ apiGroups: [shop.example.com], resources: [shipments], verbs: [patch] }] }
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: { name: patcher }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: patcher }
            subjects: [{ kind: User, name: patcher, apiGroup: rbac.authorization.k8s.io }]
    - name: updates
      request:
        via: apiserver
        method: PATCH
        path: &small "/apis/shop.example.com/v1/namespaces/{namespace}/shipments/small"
        body: { spec: { note: "update-{i}" } }
        repeat: 1000

    - { name: guards, arms: &all [problem, own-server], apply: { manifests: [design-guards/keep-data.yaml, design-guards/owners.yaml] } }
    # Otherwise, the controller manager can need five minutes to count the new kind.
    - { name: discovered, arms: *all, fault: { restart: kube-controller-manager } }
    - name: counted
      arms: *all
      request:
        via: apiserver
        as: admin
        path: /api/v1/namespaces/tenant/resourcequotas/shipments
        select: /status/used/count~1shipments.shop.example.com
        until: { status: 200, found: true, atMost: 2m }
    - name: creates
      arms: *all
      request: &create
        via: apiserver
        as: admin
        method: POST
        path: /apis/shop.example.com/v1/namespaces/tenant/shipments
        body: { apiVersion: shop.example.com/v1, kind: Shipment, metadata: { name: "shipment-{i}" } }
        repeat: 5
    - name: deleteAll
      arms: *all
      request: { via: apiserver, as: admin, method: DELETE, path: "/apis/shop.example.com/v1/namespaces/tenant/shipments?dryRun=All", select: /message, until: { status: 403, atMost: 15s } }
    # This policy asks the cluster's authorizer.
    - name: disowned
      arms: *all
      request:
        via: apiserver
        as: admin
        headers: { impersonate-user: patcher }
        method: PATCH
        path: *small
        body: { metadata: { ownerReferences: [{ apiVersion: v1, kind: ConfigMap, name: missing, uid: missing }] } }
        select: /message

    - { name: hang, arms: [own-server], fault: { pause: apiextensions-apiserver } }
    - { name: deletion, arms: *all, request: { via: apiserver, as: admin, method: DELETE, path: &unrelated /api/v1/namespaces/unrelated } }
    - { name: deleted, arms: *all, request: &gone { via: apiserver, as: admin, path: *unrelated, until: { status: 404, atMost: 30s } } }
    - { name: resume, arms: [own-server], fault: { resume: apiextensions-apiserver } }
    - { name: deletedLater, arms: [own-server], request: { <<: *gone, until: { status: 404, atMost: 3m } } }

    - { name: level, arms: [own-server-and-level], apply: { manifests: [design/priority.yaml] } }
    - { name: fill, seed: { count: 1200 } }
    - { name: listen, subscribe: { count: 80, client: raw, relist: list } }
    - name: storm
      request: &renewals
        via: apiserver
        as: admin
        method: PATCH
        path: /apis/coordination.k8s.io/v1/namespaces/kube-system/leases/kab-controller
        headers: { Impersonate-User: "system:kube-controller-manager" }
        body: { spec: { holderIdentity: "renewal-{i}" } }
        rate: 2/s
        repeat: 1000
        whileOthersRun: true
    # Another tenant writes. In an etcd of its own, nothing else would change, and the watchers could resume.
    - { name: others, parallel: true, after: 1s, request: { <<: *create, path: /apis/shop.example.com/v1/namespaces/default/shipments, rate: 1/s, repeat: 1 } }
    - { name: crash, parallel: true, after: 3s, fault: { kill: kube-apiserver } }
    - { name: current, parallel: true, after: 5s, wait: { until: current, atMost: 30s } }

    - { name: stop, subscribe: { count: 0, client: raw, replace: true } }
    # The server would go on with the LISTs that it has begun.
    - { name: reset, fault: { kill: kube-apiserver } }
    - name: served
      request: { via: apiserver, as: admin, path: "/apis/shop.example.com/v1/namespaces/{namespace}/shipments?labelSelector=none%3Dsuch", until: { status: 200, atMost: 2m } }
    - { name: filling, request: { <<: *renewals, body: { spec: { holderIdentity: "filling-{i}" } } } }
    - { name: large, parallel: true, request: { via: apiserver, method: PATCH, path: *small, body: { spec: { note: "{i}{filler}" } }, filler: 500kB, repeat: 200 } }
    - { name: full, etcd: status }

  claims:
    - id: the-cluster-suffers
      statement: The cluster's Lease renewals fail, both in the application's storm and when its updates have filled etcd.
      otherwise: The cluster renews every Lease, although the application's server crashes and its etcd is full.
      problem: confirmed
      needs: [listen.relists + listen.failedLists > 0, full.alarms > 0]
      confirmed: storm.server.memory.kills > 0 && storm.outcomes.applied < storm.attempts && filling.outcomes.applied < filling.attempts
      refuted: storm.outcomes.applied == storm.attempts && filling.outcomes.applied == filling.attempts
      threshold: A kill for lack of memory, and a failed renewal in each phase. In the shared arrangement, the first crash costs renewals, too.
      expect: { bare: confirmed }

    - id: the-storm-kills-its-server
      statement: After the crash, the lists make the server with the objects run out of memory.
      otherwise: After the crash, all watchers list again, and the server with the objects stays below its memory limit.
      problem: confirmed
      confirmed: storm.server.memory.kills > 0
      refuted: storm.server.memory.kills == 0 && current.missing == 0 && listen.relists >= listen.watchers
      shows: { what: kills for lack of memory, value: storm.server.memory.kills }

    - id: the-application-stops
      statement: When its etcd is full, the application's updates fail.
      otherwise: The application's updates all succeed.
      problem: confirmed
      oneOutcome: The updates are larger than the quota in both arrangements, so that the cluster's Leases face the same fault.
      confirmed: full.alarms > 0 && large.status >= 500
      refuted: large.outcomes.applied == large.attempts

    - id: the-quota-is-ignored
      arms: *all
      statement: A ResourceQuota of two objects accepts all five creates, without any error.
      otherwise: A ResourceQuota of two objects rejects the other three creates.
      problem: confirmed
      needs: [counted.found]
      confirmed: creates.outcomes.applied == 5
      refuted: creates.outcomes.applied == 2 && creates.outcomes.denied == 3
      shows: { what: creates that succeeded, value: creates.outcomes.applied, of: creates.attempts }

    - id: other-namespaces-stay
      arms: *all
      statement: While the application's server hangs, an unrelated, empty namespace is still not deleted after 30 s.
      otherwise: An unrelated, empty namespace is deleted within 30 s.
      problem: confirmed
      needs: [deletion.status == 200]
      confirmed: deleted.status == 200
      refuted: deleted.status == 404
      threshold: In the shared arrangement nothing hangs, because a hung API server would stop the whole cluster.

    - id: the-guards-apply
      arms: *all
      statement: The design's policies in the cluster reject the deletion of a collection, and a change of the owner.
      otherwise: A policy of the design lets its request pass.
      problem: refuted
      confirmed: deleteAll.status == 403 && deleteAll.value.contains("shop-keep-tenants") && disowned.status == 403 && disowned.value.contains("shop-owners")
      refuted: deleteAll.status == 200 || disowned.status == 200

    - id: the-deletion-continues
      arms: [own-server]
      control: true
      statement: After the server works again, the namespace is deleted.
      otherwise: The namespace stays, although the server works again.
      confirmed: deletedLater.status == 404
      refuted: deletedLater.status != 404

    - id: calm-before
      control: true
      statement: Before the faults, all updates succeed and all watchers connect.
      otherwise: Even before the faults, updates fail or watchers are missing.
      confirmed: updates.outcomes.applied == updates.attempts && listen.openedWatchers == listen.watchers
      refuted: updates.outcomes.applied < updates.attempts || listen.openedWatchers < listen.watchers
