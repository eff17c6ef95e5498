# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: etcd-quota-brownout
  title: Too many application objects fill etcd and block the Lease renewals that nodes need
  summary: What stops working when application data fill etcd, and how do you recover?
spec:
  risk: etcd-quota-brownout
  severity: critical
  question: >-
    Application data share etcd and its quota with the cluster's own data. kab lowers the quota from
    2 GiB to 32 MiB, and creates more objects of 50 kB than fit. The application's ResourceQuota
    allows them all. Can a client still renew a Lease, as each node does? How do you recover, and
    do tighter limits prevent the outage?
  evidence:
    - says: 1.6 million reports (9.5 GB) made a managed cluster read-only
      url: https://github.com/kyverno/kyverno/issues/8974
    - says: Reports accumulate until etcd fails
      url: https://github.com/kyverno/kyverno/issues/5354
  mitigation: >-
    Limit the number and the size of objects, so that their product stays far below etcd's quota.
    Leave space for the old versions of ten minutes of updates. To recover, delete objects, compact,
    defragment and disarm the alarm, in this order. Read rejected writes back, because etcd can have stored them.
    Only a webhook or the clients can limit updates; see `update-rate-limit`. Not tested: give the application its own control plane. `--etcd-servers-overrides` does not
    apply to custom resources.
  impact: outage
  affects:
    when: the number of objects times their size can reach etcd's quota (2 GiB by default)
  headline:
    what: failed Lease renewals after the application's creates
    value: renewed.attempts - renewed.outcomes.applied
    of: renewed.attempts
    better: lower
  remedies:
    - name: count-and-size-limits
      what: >-
        Limit the number of objects with a ResourceQuota, and their size in the CRD's schema.
      cost: >-
        The API server rejects creates beyond the limits. The limits do not cover metadata or old versions.
        `revision-growth` tests a flag of the API server against updates.
      tradeOff: >-
        It protects only against creates. The limits do not count updates, which can fill etcd, too.
      managed: true
      overhead: { what: creates that did not succeed, value: more.ops.sent - more.ops.ok }
      expect: refuted
  noBaseline: >-
    The cluster stores no Leases in the application's PostgreSQL database. The scenario `full-disk`
    tests what happens to the application when that database is full.
  picture:
    shows: An application fills etcd. All the time, kab renews a Lease as each node does.
    note: >-
      kab lowered etcd's quota, which is 2 GiB by default.
    timeline:
      during: [first, renewed]
      shade: [{ label: etcd is full, steps: [duringMore, renewed], whileFailing: true }]
      rows:
        - { label: "Size of etcd's file", level: etcdSize }
        - { label: Creates of the application, requests: [first, more], words: [stored, rejected] }
        - { label: "Lease renewals, the heartbeats of nodes, during the creates", requests: [duringFirst, duringMore] }
        - { label: Lease renewals after the creates, requests: [renewed] }
  tier: quick
  systems: [hardened]
  # For etcd's default:
  # --set cluster.etcd.quota=2GiB --set steps.more.load.arrivals.closed.until.operations=60000
  cluster: { etcd: { quota: 32MiB } }
  optional:
    - providers: [kind]
      parts:
        [steps.node, steps.scaled, steps.heartbeat, steps.grace, steps.heartbeatLater, steps.nodeStatus,
         steps.scaledAgain, steps.podsStarted, steps.heartbeatAgain, claims.nodes-look-ready,
         claims.no-scaling, claims.the-cluster-recovers]
      without: This cluster has no nodes; with `--provider kind`, kab also tests what happens to them.

  steps:
    # 300 objects of 50 kB use about half of etcd's quota.
    - name: sizeLimit
      arms: [count-and-size-limits]
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: /apis/apiextensions.k8s.io/v1/customresourcedefinitions/todos.k8sasbackend.com
        headers: { content-type: application/json-patch+json }
        body:
          - op: add
            path: /spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/message/maxLength
            value: 50000
    - name: countLimit
      arms: [count-and-size-limits]
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: "/api/v1/namespaces/{namespace}/resourcequotas/todos"
        body: { spec: { hard: { count/todos.k8sasbackend.com: "300" } } }
    # A controller manager would copy the limit to the status, but `local` runs none here.
    - name: countLimitActive
      arms: [count-and-size-limits]
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: "/api/v1/namespaces/{namespace}/resourcequotas/todos/status"
        body: { status: { hard: { count/todos.k8sasbackend.com: "300" } } }

    # What the cluster itself writes: each node renews such a Lease every 10 s.
    - name: cluster
      apply:
        manifests:
          - apiVersion: coordination.k8s.io/v1
            kind: Lease
            metadata: { name: node }
            spec: { holderIdentity: node, leaseDurationSeconds: 40 }
          - { apiVersion: v1, kind: ConfigMap, metadata: { name: plain } }
          - { apiVersion: v1, kind: ConfigMap, metadata: { name: held, finalizers: [example.com/hold] } }
    # Each request writes another time: a write that changes nothing returns 200, but is not stored.
    - name: renewedBefore
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: "/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases/node"
        body: { spec: { renewTime: "2030-01-01T00:00:01.000000Z" } }
    - name: node
      arms: [problem]
      request: { via: apiserver, as: admin, path: /api/v1/nodes, select: /items/0/metadata/name }
    - name: first
      seed: { count: 200, payload: { size: 50kB } }
    - name: duringFirst
      parallel: true
      request: &renewing
        via: apiserver
        as: admin
        method: PATCH
        path: "/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases/node"
        body: { spec: { holderIdentity: "first-{i}" } }
        repeat: 20000
        rate: 5/s
        whileOthersRun: true
    - name: oversized
      request:
        method: POST
        path: /api/todo
        body: { code: oversized, message: "{filler}", when: "2030-01-01T00:00:00Z" }
        filler: 100kB
    - name: more
      load:
        arrivals: { closed: { clients: 8, until: { operations: 600 } } }
        payload: { size: 50kB }
    - name: duringMore
      parallel: true
      request: { <<: *renewing, body: { spec: { holderIdentity: "more-{i}" } } }

    - name: full
      etcd: status
    - name: read
      request:
        via: apiserver
        as: admin
        path: "/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases/node"
    - name: renewed
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: "/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases/node"
        body: { spec: { renewTime: "2030-01-01T00:00:02.00000{i}Z" } }
        repeat: 10
        rate: 5/s
    - name: deletedPlain
      arms: [problem]
      request:
        via: apiserver
        as: admin
        method: DELETE
        path: "/api/v1/namespaces/{namespace}/configmaps/plain"
    - name: deletedHeld
      arms: [problem]
      request:
        via: apiserver
        as: admin
        method: DELETE
        path: "/api/v1/namespaces/{namespace}/configmaps/held"
    - name: scaled
      arms: [problem]
      request: &scale
        via: apiserver
        as: admin
        method: PATCH
        path: /apis/apps/v1/namespaces/kube-system/deployments/coredns/scale
        body: { spec: { replicas: 3 } }
    - name: heartbeat
      arms: [problem]
      request: &heartbeat
        via: apiserver
        as: admin
        path: "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/{node}"
        select: /spec/renewTime
    # Kubernetes marks a node NotReady after 50 s without a heartbeat.
    - name: grace
      arms: [problem]
      wait: { until: elapsed, atMost: 60s }
    - name: heartbeatLater
      arms: [problem]
      request: *heartbeat
    # The column STATUS of `kubectl get nodes`.
    - name: nodeStatus
      arms: [problem]
      request:
        via: apiserver
        as: admin
        path: /api/v1/nodes
        headers: { accept: "application/json;as=Table;g=meta.k8s.io;v=v1" }
        select: /rows/0/cells/1
    # Find rejected writes that were stored nevertheless.
    - name: stored
      arms: [problem]
      check: { stored: more }

    # What most people try first: delete objects, and write again.
    - name: cleared
      arms: [problem]
      load:
        arrivals: { closed: { clients: 4, until: { operations: 150 } } }
        mix: { delete: 1 }
        keys: { of: first, pick: sequential }
    - name: duringDeletes
      arms: [problem]
      parallel: true
      request: { <<: *renewing, body: { spec: { holderIdentity: "deletes-{i}" } } }
    - name: afterDeletes
      arms: [problem]
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: "/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases/node"
        body: { spec: { renewTime: "2030-01-01T00:00:03.00000{i}Z" } }
        repeat: 6
        rate: 5/s
    - name: compact
      arms: [problem]
      etcd: compact
    - name: afterCompact
      arms: [problem]
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: "/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases/node"
        body: { spec: { renewTime: "2030-01-01T00:00:04.00000{i}Z" } }
        repeat: 6
        rate: 5/s
    - name: defragment
      arms: [problem]
      etcd: defragment
    - name: afterDefragment
      arms: [problem]
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: "/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases/node"
        body: { spec: { renewTime: "2030-01-01T00:00:05.00000{i}Z" } }
        repeat: 6
        rate: 5/s
    - name: disarm
      arms: [problem]
      etcd: disarm
    - name: afterDisarm
      arms: [problem]
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: "/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases/node"
        body: { spec: { renewTime: "2030-01-01T00:00:06.00000{i}Z" } }
        repeat: 6
        rate: 5/s

    - name: scaledAgain
      arms: [problem]
      request: *scale
    - name: podsStarted
      arms: [problem]
      request:
        via: apiserver
        as: admin
        path: /apis/apps/v1/namespaces/kube-system/deployments/coredns
        select: /status/readyReplicas
        until: { status: 200, value: "3", atMost: 5m }
    - name: heartbeatAgain
      arms: [problem]
      request:
        via: apiserver
        as: admin
        path: "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/{node}"
        select: /spec/renewTime
        until: { status: 200, otherThan: "{heartbeatLater}", atMost: 5m }

    # What the limits do not cover: each update leaves an old version until the next compaction.
    - name: updates
      arms: [count-and-size-limits]
      load:
        arrivals: { closed: { clients: 4, until: { operations: 450 } } }
        mix: { update: 1 }
        keys: { of: first, pick: sequential }
        payload: { size: 50kB }
    - name: updated
      arms: [count-and-size-limits]
      etcd: status
    - name: afterUpdates
      arms: [count-and-size-limits]
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: "/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases/node"
        body: { spec: { renewTime: "2030-01-01T00:00:07.000000Z" } }

  claims:
    - id: business-data-stop-the-cluster
      statement: The application's creates fill etcd, and then every Lease renewal fails.
      otherwise: The application's creates do not fill etcd, and every Lease renewal succeeds.
      problem: confirmed
      needs: [renewedBefore.status == 200, more.ops.ok > 0, more.ops.ok < more.ops.sent]
      confirmed: full.alarms > 0 && renewed.outcomes.applied == 0 && renewed.status >= 500
      refuted: full.alarms == 0 && renewed.outcomes.applied == renewed.attempts
      threshold: >-
        All renewals or none. kab renews a Lease of its own, as a node does.
      expect: { hardened: confirmed }

    - id: updates-bypass-the-limits
      arms: [count-and-size-limits]
      statement: >-
        Despite limits on number and size, updates between two compactions fill etcd, and Lease
        renewal fails.
      otherwise: With limits on number and size, the updates do not fill etcd.
      problem: confirmed
      needs: [full.alarms == 0, updates.ops.ok > 0]
      confirmed: updated.alarms > 0 && afterUpdates.status >= 500
      refuted: updated.alarms == 0 && afterUpdates.status == 200
      threshold: >-
        One renewal decides. etcd keeps old versions for five to ten minutes. By calculation, the
        default quota of 2 GiB is full at about 3.6 MB of updates per second, or less if it holds other data.

    - id: limits-are-active
      arms: [count-and-size-limits]
      control: true
      statement: The API server enforces both limits.
      otherwise: The API server accepts too many objects, or one that is too large.
      needs: [sizeLimit.status == 200, countLimit.status == 200, countLimitActive.status == 200]
      confirmed: oversized.class == "invalid" && first.ops.ok + more.ops.ok <= 300
      refuted: oversized.class == "applied" || first.ops.ok + more.ops.ok > 300

    - id: writes-again-after-the-recovery
      arms: [problem]
      control: true
      statement: Lease renewal works before etcd is full, and again after you disarm the alarm.
      otherwise: Lease renewal fails before etcd is full, or still fails after you disarm the alarm.
      needs: [full.alarms > 0]
      confirmed: renewedBefore.status == 200 && afterDisarm.status == 200 && disarm.alarms == 0
      refuted: renewedBefore.status != 200 || afterDisarm.status != 200
      threshold: >-
        Both must work. Otherwise the failures in between would prove nothing about the quota.

    - id: reads-go-on
      arms: [problem]
      problem: refuted
      statement: When etcd is full, clients can still read.
      otherwise: When etcd is full, reads fail.
      needs: [full.alarms > 0, renewed.status >= 500]
      confirmed: read.status == 200
      refuted: read.status != 200
      threshold: One read decides.
      expect: { hardened: confirmed }

    - id: what-has-a-finalizer-cannot-be-deleted
      arms: [problem]
      statement: When etcd is full, clients can delete objects, but not those with a finalizer.
      otherwise: >-
        When etcd is full, clients cannot delete an object without a finalizer, or can delete one
        with a finalizer.
      problem: confirmed
      needs: [full.alarms > 0, renewed.status >= 500]
      confirmed: deletedPlain.status == 200 && deletedHeld.status >= 500
      refuted: deletedPlain.status != 200 || deletedHeld.status < 300
      threshold: One object of each kind decides. Deleting an object with a finalizer needs a write.
      expect: { hardened: confirmed }

    - id: deleting-does-not-help
      arms: [problem]
      statement: >-
        After deleting objects, compaction and defragmentation, writes still fail. They work again
        only after you disarm the alarm.
      otherwise: >-
        Writes work again after deleting objects, after compaction, or after defragmentation.
      problem: confirmed
      needs: [cleared.ops.ok >= 100, defragment.after.size < defragment.before.size]
      confirmed: >-
        afterDeletes.status >= 500 && afterCompact.status >= 500 && afterDefragment.status >= 500
        && afterDisarm.status == 200
      refuted: afterDeletes.status == 200 || afterCompact.status == 200 || afterDefragment.status == 200
      threshold: The last of six writes after each step decides. The order is that of etcd's maintenance guide.
      expect: { hardened: confirmed }

    - id: nodes-look-ready
      arms: [problem]
      statement: >-
        When etcd is full, the node's heartbeats stop, but it still shows as Ready after 60 s, because its
        status cannot be written either.
      otherwise: When etcd is full, the node's heartbeats continue, or it shows as NotReady.
      problem: confirmed
      needs: [full.alarms > 0, heartbeat.status == 200, heartbeatLater.status == 200, nodeStatus.status == 200]
      confirmed: heartbeat.value == heartbeatLater.value && nodeStatus.value == "Ready"
      refuted: heartbeat.value != heartbeatLater.value || nodeStatus.value != "Ready"
      threshold: The node's Lease has the same time after 60 s. Kubernetes would mark the node after 50 s.
      expect: { hardened: confirmed }

    - id: no-scaling
      arms: [problem]
      statement: When etcd is full, you cannot scale a Deployment.
      otherwise: When etcd is full, you can still scale a Deployment.
      problem: confirmed
      needs: [full.alarms > 0, scaledAgain.status == 200]
      confirmed: scaled.status >= 500
      refuted: scaled.status == 200
      threshold: One request decides. The same request must work after the recovery.
      expect: { hardened: confirmed }

    - id: the-cluster-recovers
      arms: [problem]
      statement: After you disarm the alarm, heartbeats resume and new pods start, without any other action.
      otherwise: After you disarm the alarm, heartbeats do not resume within 5 minutes, or no new pod starts in that time.
      problem: refuted
      needs: [full.alarms > 0, scaledAgain.status == 200, heartbeatAgain.status == 200]
      confirmed: podsStarted.value == "3" && heartbeatAgain.value != heartbeatLater.value
      refuted: podsStarted.value != "3" || heartbeatAgain.value == heartbeatLater.value
      shows: { what: time until a new pod is ready, value: podsStarted.response.max }
      threshold: One new pod decides.
      expect: { hardened: confirmed }

    # etcd's documentation says that a write with this error may have been stored.
    - id: refused-writes-persist
      arms: [problem]
      statement: etcd stores some writes that it rejected because it was full.
      otherwise: etcd stores none of the writes that it rejected because it was full.
      problem: confirmed
      chance: true
      needs: [more.ops.ok < more.ops.sent, more.stored.expected > 0]
      confirmed: more.stored.failedPresent > 0 || more.stored.indeterminatePresent > 0
      refuted: more.stored.failedPresent == 0 && more.stored.indeterminatePresent == 0
      threshold: One such write confirms this.
