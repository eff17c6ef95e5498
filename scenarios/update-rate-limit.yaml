# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: update-rate-limit
  title: A loop that updates a few objects fills etcd despite compactions
  summary: Does a loop of updates fill etcd, and can anything but the client stop it?
spec:
  risk: revision-growth
  severity: critical
  partOf: revision-growth
  question: >-
    A faulty client updates 10 orders of the recommended design, of 4 kB each, up to 130 times a second, for 95 s. kab shortens the interval
    of compactions from five minutes to 30 s, and lowers etcd's quota from 2 GiB to 8 MiB. Does etcd fill, although the
    design's size limits are in force? What prevents that, and can another tenant still write? etcd runs without fsync.
    This loop is too slow to fill a default etcd. That takes about 3.6 MB/s, or 150 updates per second of the largest order that the design allows.
  evidence:
    - says: Frequent changes of sizes in a status create millions of revisions
      url: https://github.com/longhorn/longhorn/issues/8076
  mitigation: >-
    No quota or policy limits the rate of updates, but a webhook can. Without one, stop the client before etcd is full.
    `docs/update-loops.md` explains both.
  impact: outage
  affects: { when: a client can update objects in a loop }
  headline: { what: Lease renewals that failed, value: renewed.attempts - renewed.outcomes.applied, of: renewed.attempts, better: lower }
  remedies:
    - name: write-budget
      what: Let a webhook give each namespace a budget of bytes, and reject further writes with 429.
      cost: >-
        Each write needs the webhook. The loop starves the other writers in its own namespace. A client with an
        administrator's permissions is not limited.
      managed: true
      set: { writeBudget: { perSecond: 10kB, burst: 400kB } }
      expect: refuted
      overhead: { what: "response time of an update before the loop, median", value: calm.response.p50 }
    - name: first-aid
      what: Reject the writes of the faulty account with an admission policy. kab does that after 3 s, and ends the loop after 50 s.
      cost: That account can only read and delete.
      tradeOff: A person must act before etcd is full.
      managed: true
      set: { steps.update.load.arrivals.closed.until: 50s, steps.renewed.request.repeat: 50 }
      expect: refuted
    - name: update-interval
      what: Let the client update each object only once in five seconds.
      cost: Each change can be five seconds late.
      tradeOff: Nothing in the API server enforces it, so one faulty client still fills etcd.
      managed: true
      set: { steps.update.load.arrivals.closed.think: 1s }
      expect: refuted
      overhead: { what: updates that were stored, value: update.ops.ok }
  picture:
    shows: A client updates 10 orders in a loop, while a controller renews its Lease. etcd has only 8 MiB, and is compacted every 30 s.
    note: kab lowered etcd's quota, which is 2 GiB by default. A default etcd would need a much faster loop. Both remedies work by rejecting updates of the loop.
    setups:
      - { label: Without a limit }
      - { label: With a budget in a webhook, in: write-budget }
      - { label: An administrator stops the writer in time, in: first-aid }
    timeline:
      during: [update]
      rows:
        - { label: "Size of etcd's file", level: etcdSize }
        - { label: Lease renewals of a controller, requests: [renewed] }
  tier: nightly
  systems: [bare]
  cluster:
    etcd: { quota: 8MiB, fsync: false }
    apiserver: { flags: { etcd-compaction-interval: 30s } }
  entity:
    manifest: design/crd.yaml
    template:
      # The design allows a long annotation for the copy that `kubectl apply` keeps.
      metadata: { annotations: { shop.example.com/last-configuration: "{text}" } }
      spec: { number: "{name}", customer: ann, quantity: "{number}", address: { street: 1 Main Street, city: Springfield } }

  steps:
    - { name: lease, apply: { manifests: [crds/controller-lease.yaml] } }
    - name: design
      apply: { manifests: [design-guards/metadata.yaml] }
    - { name: few, seed: { count: 10, payload: { size: 3kB } } }
    - name: tenant
      apply:
        manifests:
          - { apiVersion: v1, kind: Namespace, metadata: { name: other } }
          - design/role.yaml
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: { name: neighbour, namespace: other }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: shop-orders }
            subjects: [{ apiGroup: rbac.authorization.k8s.io, kind: User, name: neighbour }]
          - { apiVersion: shop.example.com/v1, kind: Order, metadata: { name: quiet, namespace: other }, spec: &quiet { number: quiet, customer: bob, quantity: 1 } }
          - { apiVersion: shop.example.com/v1, kind: Order, metadata: { name: quiet }, spec: *quiet }
    - name: account
      request:
        method: POST
        path: /apis/authentication.k8s.io/v1/selfsubjectreviews
        body: { apiVersion: authentication.k8s.io/v1, kind: SelfSubjectReview }
        select: /status/userInfo/username
    - { name: calm, load: { rate: 20/s, duration: 4s, mix: { patch: 1 }, keys: { of: few, pick: sequential }, payload: { size: 3kB } } }
    - name: update
      load:
        arrivals: { closed: { clients: 2, think: 15ms, until: 95s } }
        mix: { patch: 1 }
        keys: { of: few, pick: sequential }
        payload: { size: 3kB }
    - name: renewed
      parallel: true
      request:
        as: admin
        method: PATCH
        path: /apis/coordination.k8s.io/v1/namespaces/kube-system/leases/kab-controller
        headers: { Impersonate-User: "system:kube-controller-manager" }
        body: { spec: { holderIdentity: "renewal-{i}" } }
        rate: 1/s
        repeat: 95
    - name: neighbour
      parallel: true
      request: &quietWrites
        as: admin
        method: PATCH
        path: /apis/shop.example.com/v1/namespaces/other/orders/quiet
        headers: { Impersonate-User: neighbour }
        body: { spec: { note: "note-{i}" } }
        rate: 1/s
        repeat: 95
        whileOthersRun: true
    - name: administrator
      parallel: true
      request: { <<: *quietWrites, path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/quiet", headers: {} }
    - { name: stopped, arms: [first-aid], parallel: true, after: 3s, apply: { manifests: [design-templates/stop-writer.yaml] } }
    # A LIST of an exact revision shows whether etcd has been compacted beyond it.
    - name: later
      arms: &wholeLoop [write-budget, update-interval]
      parallel: true
      after: 31s
      request: { path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders?limit=1", select: /metadata/resourceVersion }
    - name: compacted
      arms: *wholeLoop
      request:
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders?limit=1&resourceVersionMatch=Exact&resourceVersion={later}"
        until: { status: 410, atMost: 20s }
    - { name: full, etcd: status }
    - name: lateAid
      request:
        as: admin
        method: POST
        path: /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings
        body: { metadata: { name: late }, spec: { policyName: shop-stop-writer, validationActions: [Deny] } }

  claims:
    - id: updates-fill-etcd
      statement: The updates fill etcd, and Lease renewals fail.
      otherwise: The updates do not fill etcd, and every Lease renewal succeeds.
      problem: confirmed
      needs: [update.ops.sent >= 150]
      confirmed: full.alarms > 0 && renewed.outcomes.applied < renewed.attempts
      refuted: full.alarms == 0 && renewed.outcomes.applied == renewed.attempts
      shows: { what: "size of etcd's file", value: full.after.size }
      expect: { bare: confirmed }

    - id: others-cannot-write
      statement: Another tenant, or an administrator in the faulty tenant's namespace, cannot write.
      otherwise: Another tenant, and an administrator in the faulty tenant's namespace, can always write.
      problem: confirmed
      needs: [neighbour.outcomes.applied > 0, administrator.outcomes.applied > 0]
      confirmed: neighbour.outcomes.applied + administrator.outcomes.applied < neighbour.attempts + administrator.attempts
      refuted: neighbour.outcomes.applied + administrator.outcomes.applied == neighbour.attempts + administrator.attempts

    - id: first-aid-comes-too-late
      statement: After the loop, etcd has no room for the policy that would stop it.
      otherwise: After the loop, an administrator can still apply a policy.
      problem: confirmed
      confirmed: lateAid.status == 500 && full.alarms > 0
      refuted: lateAid.status == 201

    - id: the-budget-refills
      arms: [write-budget]
      control: true
      statement: The webhook rejects most updates, but admits more than its burst.
      otherwise: The webhook rejects few updates, or admits no more than its burst.
      confirmed: update.server.webhook.rejected * 2 > update.ops.sent && update.ops.ok > 150
      refuted: update.server.webhook.rejected * 2 <= update.ops.sent || update.ops.ok <= 150
      shows: { what: mean time of a call of the webhook, value: calm.server.webhook.duration.mean }

    - id: the-policy-stops-enough
      arms: [first-aid]
      control: true
      statement: The updates that the policy rejects would have filled etcd.
      otherwise: The policy rejects too few updates to show its effect.
      confirmed: update.ops.failed >= 2000
      refuted: update.ops.failed < 2000
      threshold: 2,000 versions of 4 kB are the whole quota, and etcd keeps them until the second compaction.

    - id: updates-still-work
      arms: [update-interval]
      control: true
      statement: The API server stores about one update of each order in five seconds.
      otherwise: The API server stores far more or far fewer updates than one of each order in five seconds.
      confirmed: update.ops.ok >= 150 && update.ops.ok <= 250
      refuted: update.ops.ok < 150 || update.ops.ok > 250

    - id: two-compactions
      arms: *wholeLoop
      control: true
      statement: The load includes at least two compactions.
      otherwise: The load includes fewer than two compactions.
      confirmed: compacted.status == 410
      refuted: compacted.status == 200
      threshold: A revision from after the first interval expires in the second compaction or a later one.

    - id: the-lease-works
      control: true
      statement: Before etcd is full, Lease renewals succeed.
      otherwise: No Lease renewal succeeds.
      confirmed: renewed.outcomes.applied > 0
      refuted: renewed.outcomes.applied == 0
