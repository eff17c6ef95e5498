# yaml-language-server: $schema=../schemas/scenario.schema.json
# Needs root, and 8 GiB of free memory.
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: slow-disk-lease
  title: On a slow disk, large writes make the controller manager lose its Lease
  summary: Which load on a slow disk stops the cluster's controllers?
spec:
  risk: slow-disk-lease
  severity: major
  question: >-
    A real kube-controller-manager exits if it cannot renew its Lease for 10 s. etcd's disk has 120 IOPS and 25 MB/s. First 10 clients, then 40
    and then 160 update objects of 500 kB without a pause, for 20, 20 and 40 s. At which load is the Lease lost? The objects are ConfigMaps, because
    custom resources of that size need more CPU time, and the disk is to decide. No compaction runs.
  evidence:
    - says: 28 pods lost their Leases while builds used the disk of etcd
      url: https://github.com/KBVE/kbve/pull/15347
  mitigation: Use a faster disk, and limit the size of objects. If you cannot, give the application's writes a priority level with few seats.
  impact: outage
  affects: { when: many clients write large objects to an etcd with a slow disk }
  noBaseline: Writes to PostgreSQL do not wait in the same queue as the cluster's Leases.
  remedies:
    - name: write-level
      what: Give the application's writes a priority level with three seats, so that they wait in the API server and not in etcd.
      cost: All writes in that level wait for each other, also small ones and on a fast disk, and get status 429 after 15 s in the queue. It is not part of the recommended design.
      managed: true
      overhead: { what: updates of the 160 clients that succeeded, value: many.ops.ok + many2.ops.ok + many3.ops.ok + many4.ops.ok }
      expect: refuted
  picture:
    shows: 160 clients update ConfigMaps of 500 kB on a disk with 120 IOPS and 25 MB/s.
    note: The dots are renewals of other Leases, which kab sends as an administrator. The controller manager exits if it cannot renew its own for 10 s.
    setups: [{ label: Default priority levels, says: "{verdict}" }, { label: With a level for writes, in: write-level, says: "{verdict}" }]
    timeline:
      during: [many, many4]
      shade: [{ label: large writes on a slow disk, steps: [many, many4] }]
      rows:
        - { label: Time of a Lease renewal, latency: [probe] }
  tier: nightly
  systems: [bare]
  cluster:
    disk: 4GiB
    diskLimit: { iops: 3000, perSecond: 125MB }
    etcd: { quota: 3GiB }
    apiserver: { flags: { etcd-compaction-interval: 1h } }
    controllerManager: { flags: { leader-elect: "true", controllers: namespace-controller } }
  entity: { manifest: crds/records.yaml, template: { spec: { text: "{text}" } } }

  steps:
    - name: leases
      apply:
        count: 40
        manifests: [{ apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: { name: "probe-{i}", namespace: kube-system } }]
    - name: level
      arms: [write-level]
      apply:
        manifests:
          - apiVersion: flowcontrol.apiserver.k8s.io/v1
            kind: PriorityLevelConfiguration
            metadata: { name: shop-writes }
            spec:
              type: Limited
              limited:
                nominalConcurrencyShares: 1
                lendablePercent: 0
                borrowingLimitPercent: 0
                limitResponse: { type: Queue, queuing: { queues: 16, handSize: 4, queueLengthLimit: 100 } }
          - apiVersion: flowcontrol.apiserver.k8s.io/v1
            kind: FlowSchema
            metadata: { name: shop-writes }
            spec:
              priorityLevelConfiguration: { name: shop-writes }
              matchingPrecedence: 950
              distinguisherMethod: { type: ByUser }
              rules:
                - subjects: [{ kind: Group, group: { name: "system:serviceaccounts" } }]
                  resourceRules: [{ verbs: [create, update, patch], apiGroups: [""], resources: [configmaps], namespaces: ["{namespace}"] }]
    # The 160 writers start in four groups, because kab needs too long to generate 160 large bodies at once.
    - { name: fill, seed: &objects { count: 60, resource: configMap, payload: { size: 500kB } } }
    - { name: fill2, seed: *objects }
    - { name: fill3, seed: *objects }
    - { name: fill4, seed: *objects }
    - name: elected
      request: &holder
        as: admin
        path: /apis/coordination.k8s.io/v1/namespaces/kube-system/leases/kube-controller-manager
        select: /spec/holderIdentity
        until: { status: 200, found: true, atMost: 1m }

    # These end after a number of updates, because many cores would otherwise fill the disk.
    # The four groups race each other, so the numbers of a single group vary.
    - name: fast
      arms: [problem]
      chance: true
      load: &writers { resource: configMap, mix: { patch: 1 }, keys: { of: fill, pick: sequential }, payload: { size: 500kB }, deadline: 60s, arrivals: { closed: { clients: 40, until: { operations: 160 } } } }
    - { name: fast2, arms: [problem], parallel: true, chance: true, after: 1s, load: { <<: *writers, keys: { of: fill2, pick: sequential } } }
    - { name: fast3, arms: [problem], parallel: true, chance: true, after: 2s, load: { <<: *writers, keys: { of: fill3, pick: sequential } } }
    - { name: fast4, arms: [problem], parallel: true, chance: true, after: 3s, load: { <<: *writers, keys: { of: fill4, pick: sequential } } }
    - { name: afterFast, arms: [problem], request: &renewal { <<: *holder, select: /spec/renewTime } }
    - { name: renewedFast, arms: [problem], request: { <<: *renewal, until: { status: 200, otherThan: "{afterFast}", atMost: 10s } } }
    - { name: holderFast, arms: [problem], request: *holder }

    - { name: throttled, fault: { node: { name: store, becomes: throttled, to: { iops: 120, perSecond: 25MB } } } }
    - name: few
      arms: [problem]
      load: { <<: *writers, arrivals: { closed: { clients: 10, until: 20s } } }
    - { name: afterFew, arms: [problem], request: *renewal }
    - { name: renewedFew, arms: [problem], request: { <<: *renewal, until: { status: 200, otherThan: "{afterFew}", atMost: 10s } } }
    - { name: holderFew, arms: [problem], request: *holder }

    - name: some
      arms: [problem]
      load: { <<: *writers, arrivals: { closed: { clients: 40, until: 20s } } }
    - { name: afterSome, arms: [problem], request: *renewal }
    - { name: renewedSome, arms: [problem], request: { <<: *renewal, until: { status: 200, otherThan: "{afterSome}", atMost: 10s } } }
    - { name: holderSome, arms: [problem], request: *holder }

    - name: many
      chance: true
      load: &longer { <<: *writers, arrivals: { closed: { clients: 40, until: 40s } } }
    - { name: many2, parallel: true, chance: true, after: 1s, load: { <<: *longer, keys: { of: fill2, pick: sequential } } }
    - { name: many3, parallel: true, chance: true, after: 2s, load: { <<: *longer, keys: { of: fill3, pick: sequential } } }
    - { name: many4, parallel: true, chance: true, after: 3s, load: { <<: *longer, keys: { of: fill4, pick: sequential } } }
    - name: probe
      parallel: true
      request:
        as: admin
        method: PATCH
        path: "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/probe-{i}"
        body: { spec: { holderIdentity: kab } }
        rate: 1/s
        repeat: 40
        deadline: 30s
    # Otherwise, etcd can need minutes before it returns the Lease. Not `healthy`, which would no longer excuse a late exit.
    - { name: relieved, fault: { node: { name: store, becomes: throttled, to: { iops: 100000, perSecond: 1GB } } } }
    - { name: afterMany, request: *renewal }
    - { name: renewedMany, request: { <<: *renewal, until: { status: 200, otherThan: "{afterMany}", atMost: 10s } } }
    - { name: holderMany, request: *holder }

  # On kind, the kubelet starts the controller manager again, which then holds the Lease under another name.
  claims:
    - id: the-lease-is-lost
      statement: With up to 160 writers on the slow disk, the controller manager loses its Lease.
      otherwise: With 160 writers on the slow disk, the controller manager keeps its Lease.
      problem: confirmed
      needs: [many.ops.sent + many2.ops.sent + many3.ops.sent + many4.ops.sent >= 160, afterMany.found, renewedMany.found]
      confirmed: renewedMany.value == afterMany.value || holderMany.value != elected.value
      refuted: renewedMany.value != afterMany.value && holderMany.value == elected.value

    - id: forty-writers-suffice
      arms: [problem]
      statement: With up to 40 writers on the slow disk, the controller manager loses its Lease.
      otherwise: With 40 writers on the slow disk, the controller manager keeps its Lease.
      problem: confirmed
      needs: [some.ops.sent >= 40, afterSome.found, renewedSome.found]
      confirmed: renewedSome.value == afterSome.value || holderSome.value != elected.value
      refuted: renewedSome.value != afterSome.value && holderSome.value == elected.value

    - id: ten-writers-suffice
      arms: [problem]
      statement: With up to 10 writers on the slow disk, the controller manager loses its Lease.
      otherwise: With 10 writers on the slow disk, the controller manager keeps its Lease.
      problem: confirmed
      needs: [few.ops.sent >= 10, afterFew.found, renewedFew.found]
      confirmed: renewedFew.value == afterFew.value || holderFew.value != elected.value
      refuted: renewedFew.value != afterFew.value && holderFew.value == elected.value

    - id: a-fast-disk-copes
      arms: [problem]
      control: true
      statement: With 3,000 IOPS and 125 MB/s, the controller manager keeps its Lease beside up to 160 writers.
      otherwise: Even with 3,000 IOPS and 125 MB/s, the controller manager loses its Lease, so the CPU can be the cause.
      needs: [fast.ops.ok + fast2.ops.ok + fast3.ops.ok + fast4.ops.ok >= 160]
      confirmed: renewedFast.value != afterFast.value && holderFast.value == elected.value
      refuted: renewedFast.value == afterFast.value || holderFast.value != elected.value

    - id: the-limit-acts
      control: true
      statement: On the slow disk, a sync of etcd's log takes more than 10 ms on average.
      otherwise: Despite the limit, a sync of etcd's log takes at most 10 ms on average.
      confirmed: many.server.walFsync.mean > duration("10ms")
      refuted: many.server.walFsync.mean <= duration("10ms")
