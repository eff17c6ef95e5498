# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: noisy-neighbour
  title: One application's LISTs make cluster controllers miss their Lease deadline
  summary: Can an application's LISTs keep the cluster's controllers from renewing their Leases?
spec:
  risk: noisy-neighbour
  severity: major
  question: >-
    A controller stops if it cannot renew its Lease for 10 s. 32 clients of an application list 5,000
    objects, again and again. Does a Lease renewal of kube-controller-manager's account miss this deadline?
    The API server counts its objects every 2 s instead of every minute, so it knows the size of each
    LIST. At the end, a control check pauses etcd.
  evidence:
    - says: Under load, leader election and nodes got 429 responses, although they sent few requests
      url: https://github.com/kubernetes/kubernetes/issues/121982
  mitigation: >-
    Keep the default FlowSchemas, which give leader election its own priority level. It covers only
    kube-controller-manager, kube-scheduler and service accounts in kube-system. Not tested: an operator
    in another namespace, which shares `workload-low` with the applications.
    `tenant-against-tenant` measures how a limit for the application reduces the delay for others.
  impact: outage
  affects: { when: clients can send LIST requests without a rate limit }
  headline:
    what: Lease renewals that failed or took more than 10 s, beside 32 clients that list 5,000 small objects
    value: renewedCrowded.attempts - renewedCrowded.outcomes.applied
    of: renewedCrowded.attempts
    better: lower
  noBaseline: The cluster's controllers do not use the application's PostgreSQL or NATS.
  picture:
    shows: 32 clients list 5,000 objects again and again, while a controller of the cluster renews its Lease.
    note: Each dot is a renewal. Longer and larger floods were not tested here; in the scenario watch-storm, renewals do fail.
    setups: [{ label: Default priority levels, says: "{headline} renewals missed the deadline" }]
    timeline:
      during: [renewedAlone, flood]
      shade: [{ label: "32 clients list 5,000 objects", steps: [flood] }]
      rows: [{ label: Response time of Lease renewals, latency: [renewedAlone, renewedCrowded], limit: 10s }]
  tier: nightly
  # Clients connect to the API server directly, so one system is enough.
  systems: [naive]
  # API Priority and Fairness estimates the cost of a LIST from the last count of the objects. With
  # the default period, it would still assume an empty collection.
  cluster: { apiserver: { flags: { etcd-count-metric-poll-period: 2s } } }
  optional:
    - parts: [cluster.apiserver.flags.etcd-count-metric-poll-period]
      without: With this provider, kab cannot shorten that period, so the API server may underestimate the LISTs.
    - parts:
        [steps.paused, steps.renewedPaused, steps.resumed, claims.a-missed-deadline-is-found, claims.controllers-give-up.oneOutcome]
      without: kab cannot pause etcd either, so this run omits that control check.

  steps:
    - name: other
      request:
        method: POST
        path: /api/todo
        body: { code: other-000000, message: one of many, when: "2030-01-01T00:00:00Z" }
    - name: others
      copy:
        of: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/other-000000"
        count: 4999
    # A real controller may write only its own Lease; here it may write all.
    - name: right
      request:
        via: apiserver
        as: admin
        method: POST
        path: /apis/rbac.authorization.k8s.io/v1/clusterrolebindings
        body:
          metadata: { name: a-controller }
          roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin }
          subjects:
            - { apiGroup: rbac.authorization.k8s.io, kind: User, name: "system:kube-controller-manager" }

    - name: leases
      request:
        via: apiserver
        as: admin
        method: POST
        path: /apis/coordination.k8s.io/v1/namespaces/kube-system/leases
        body: { metadata: { name: "controller-{i}" }, spec: { holderIdentity: me } }
        select: /metadata/resourceVersion
        repeat: 100
    # A renewal is a PUT with the last resourceVersion, as in client-go. A request times out after 10 s.
    - name: renewedAlone
      request:
        via: apiserver
        as: admin
        method: PUT
        path: "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/controller-{i}"
        headers: { Impersonate-User: "system:kube-controller-manager" }
        body:
          metadata: { name: "controller-{i}", resourceVersion: "{leases}" }
          spec: { holderIdentity: me, renewTime: "2030-01-01T00:00:01.000000Z" }
        paired: true
        select: /metadata/resourceVersion
        rate: 20/s
        repeat: 100
    - name: flood
      load:
        via: apiserver
        mix: { list: 1 }
        arrivals: { closed: { clients: 32, until: 22s } }
        identities: 2
        workers: 2
        deadline: 60s
    # They last until the end of the flood.
    - name: renewedCrowded
      parallel: true
      after: 2s
      request:
        via: apiserver
        as: admin
        method: PUT
        path: "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/controller-{i}"
        headers: { Impersonate-User: "system:kube-controller-manager" }
        body:
          metadata: { name: "controller-{i}", resourceVersion: "{renewedAlone}" }
          spec: { holderIdentity: me, renewTime: "2030-01-01T00:00:02.000000Z" }
        paired: true
        select: /metadata/resourceVersion
        rate: 5/s
        repeat: 100

    - name: paused
      fault: { pause: etcd }
    - name: renewedPaused
      request:
        via: apiserver
        as: admin
        method: PUT
        path: "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/controller-{i}"
        headers: { Impersonate-User: "system:kube-controller-manager" }
        body:
          metadata: { name: "controller-{i}", resourceVersion: "{renewedCrowded}" }
          spec: { holderIdentity: me, renewTime: "2030-01-01T00:00:03.000000Z" }
        paired: true
    - name: resumed
      fault: { resume: etcd }

  claims:
    - id: controllers-give-up
      statement: During the LISTs, some Lease renewals of kube-controller-manager's account fail or take more than 10 s.
      otherwise: The controller manager's account renews its Leases in time while 32 clients list 5,000 small objects.
      problem: confirmed
      oneOutcome: >-
        Only one load was tested. Leader election has its own seats, but shares the CPU cores with the
        LISTs. A control check
        shows that the same request can miss the deadline.
      needs:
        - run.valid
        - renewedCrowded.attempts == 100
        - flood.ops.ok >= 30
        # Other load on the machine must not count as the application's effect.
        - host.backgroundCores < 0.3
        - host.steal < 0.1
      confirmed: renewedCrowded.outcomes.applied < 100
      refuted: renewedCrowded.outcomes.applied == 100
      threshold: The default of kube-controller-manager's `--leader-elect-renew-deadline`.

    - id: controllers-wait
      statement: During the LISTs, the median Lease renewal takes more than 25 ms longer.
      otherwise: During the LISTs, the median Lease renewal takes at most 25 ms longer.
      problem: never
      needs: [flood.ops.ok >= 30, host.backgroundCores < 0.3, host.steal < 0.1]
      confirmed: renewedCrowded.response.p50 > renewedAlone.response.p50 + duration("25ms")
      refuted: renewedCrowded.response.p50 <= renewedAlone.response.p50 + duration("25ms")
      threshold: >-
        As in `tenant-against-tenant`. All requests share the CPU cores. A delay within the deadline does
        not stop a controller.

    - id: alone-they-do-not
      statement: Without other load, every Lease renewal succeeds.
      otherwise: Without other load, some Lease renewals fail.
      control: true
      confirmed: renewedAlone.outcomes.applied == renewedAlone.attempts
      refuted: renewedAlone.outcomes.applied < renewedAlone.attempts

    - id: a-missed-deadline-is-found
      statement: While etcd is paused, a Lease renewal misses the deadline.
      otherwise: A Lease renewal succeeds although etcd is paused.
      control: true
      confirmed: renewedPaused.outcomes.indeterminate == 1
      refuted: renewedPaused.outcomes.applied > 0
