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
    A faulty client updates 10 orders of the recommended design up to 130 times a second, for 95 s. kab shortens the interval
    of compactions from five minutes to 30 s, and lowers etcd's quota from 2 GiB to 8 MiB. Does etcd fill, although the
    design's size limits are in force? Does a client that waits between its updates prevent that? etcd runs without fsync.
  evidence:
    - says: Frequent changes of sizes in a status create millions of revisions
      url: https://github.com/longhorn/longhorn/issues/8076
  mitigation: >-
    Kubernetes cannot limit the rate of updates, so limit it in each client. Choose etcd's quota for the updates of ten minutes at
    that rate.
  impact: outage
  affects: { when: a client can update objects in a loop }
  headline: { what: Lease renewals that failed, value: renewed.attempts - renewed.outcomes.applied, of: renewed.attempts, better: lower }
  remedies:
    - name: update-interval
      what: Let the client update each object only once in five seconds.
      cost: Each change can be five seconds late.
      tradeOff: Nothing in the API server enforces it, so one faulty client still fills etcd.
      managed: true
      set: { steps.update.load.arrivals.closed.think: 1s }
      expect: refuted
      overhead: { what: updates that were stored, value: update.ops.ok }
  picture:
    shows: A client updates 10 orders in a loop. etcd is compacted every 30 s.
    note: kab lowered etcd's quota, which is 2 GiB by default.
    setups:
      - { label: Without a limit }
      - { label: A client that waits five seconds for each order, in: update-interval }
    timeline:
      during: [update]
      rows:
        - { label: "Size of etcd's file", level: etcdSize }
        - { label: Updates, requests: [update], words: [stored, failed] }
        - { label: Lease renewals of a controller, requests: [renewed] }
  tier: nightly
  systems: [bare]
  cluster:
    etcd: { quota: 8MiB, fsync: false }
    apiserver: { flags: { etcd-compaction-interval: 30s } }
  entity:
    manifest: design/crd.yaml
    template:
      spec: { number: "{name}", customer: ann, quantity: "{number}", note: "{text}", address: { street: 1 Main Street, city: Springfield } }

  steps:
    - { name: lease, apply: { manifests: [crds/controller-lease.yaml] } }
    - name: design
      apply: { manifests: [design-guards/metadata.yaml] }
    - { name: few, seed: { count: 10, payload: { size: 800B } } }
    - name: update
      load:
        arrivals: { closed: { clients: 2, think: 15ms, until: 95s } }
        mix: { patch: 1 }
        keys: { of: few, pick: sequential }
        payload: { size: 800B }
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
    # A LIST of an exact revision shows whether etcd has been compacted beyond it.
    - name: later
      arms: [update-interval]
      parallel: true
      after: 31s
      request: { path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders?limit=1", select: /metadata/resourceVersion }
    - name: compacted
      arms: [update-interval]
      request:
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders?limit=1&resourceVersionMatch=Exact&resourceVersion={later}"
        until: { status: 410, atMost: 20s }
    - { name: full, etcd: status }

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

    - id: updates-still-work
      arms: [update-interval]
      control: true
      statement: The API server stores about one update of each order in five seconds.
      otherwise: The API server stores far more or far fewer updates than one of each order in five seconds.
      confirmed: update.ops.ok >= 150 && update.ops.ok <= 250
      refuted: update.ops.ok < 150 || update.ops.ok > 250

    - id: two-compactions
      arms: [update-interval]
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
