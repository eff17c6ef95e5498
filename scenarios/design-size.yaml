# yaml-language-server: $schema=../schemas/scenario.schema.json
# Try your own load, on three etcd members and two API servers, or on your own cluster:
#   kab run design-size --set writes=130/s --set cluster.etcd.members=3 --set cluster.apiserver.replicas=2
#   kab run design-size --provider existing --context NAME --allow-disruptive NAME
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: design-size
  title: The recommended design carries orders, writes and watchers together for 15 minutes
  summary: Which load does the recommended design carry as a whole, across two compactions?
spec:
  question: >-
    One tenant of the recommended design, with a raised quota, starts with 10,000 orders of about 1 kB. For 15 minutes, clients create and
    update orders at the rate `writes`. They also delete 5 and read 20 per second, while the `watchers` receive every change. An update is a GET and a PUT, and
    clients retry conflicts. Do requests and events meet Kubernetes' latency objective, and is every change delivered?
    The clients and all servers share one machine and one disk, and no gateway or controller of an application runs.
  headline: { what: "response time of creates and updates, p99", value: write.response.p99 }
  picture:
    shows: For 15 minutes, clients write orders at {parameter:writes} and read some, while {parameter:watchers} clients watch them.
    note: A dot is the median of a few seconds, and its line ends at the slowest request. The objective is met only if the upper bound of the p99 is below it.
    setups: [{ label: The recommended design, says: "the p99 is {headline}, and its upper 95 % bound is {write.response.bound.p99.high}" }]
    timeline:
      during: [write]
      rows:
        - { label: "Response time of creates and updates, with retries", latency: [write], limit: 1s }
        - { label: Creates and updates, requests: [write] }
        - { label: CPU cores that servers and clients use, level: cpu }
  tier: nightly
  systems: [bare]
  cluster:
    controllerManager:
      flags: { controllers: "namespace-controller,garbage-collector-controller,resourcequota-controller" }
  optional:
    - parts: [cluster.controllerManager, steps.discovered]
      without: The servers are those of your cluster, and kab waits until its controller manager has counted the orders.
  entity:
    manifest: design/crd.yaml
    template:
      spec: { number: "{name}", customer: ann, quantity: "{number}", note: "{text}", address: { street: 1 Main Street, city: Springfield } }
  parameters:
    writes:
      description: Creates and updates per second, of which one in nine is a create
      default: 95/s
      sets: [steps.write.load.rate]
    watchers:
      description: Clients that receive every change
      default: 80
      sets: [steps.listen.subscribe.count]

  steps:
    # Before the quota exists, because concurrent creates can conflict in it.
    - name: open
      seed: { count: 5500, inFlight: 16, payload: { size: 800B } }
    - name: cancelled
      seed: { count: 4500, inFlight: 16, payload: { size: 800B } }
    - name: tenant
      apply:
        manifests:
          - { apiVersion: v1, kind: Namespace, metadata: { name: "{namespace}", labels: { shop.example.com/tenant: "true" } } }
          - design/role.yaml
          - design/tenant/account.yaml
    - name: design
      apply:
        manifests:
          - design-guards/keep-data.yaml
          - design-guards/keep-fields.yaml
          - design-guards/metadata.yaml
          - design/priority.yaml
          - design-templates/tenant-priority.yaml
          - crds/large-quota.yaml
    # Otherwise, the controller manager can need five minutes to count the new kind.
    - name: discovered
      fault: { restart: kube-controller-manager }
    - name: counted
      request:
        as: admin
        path: "/api/v1/namespaces/{namespace}/resourcequotas/orders"
        select: /status/used/count~1orders.shop.example.com
        until: { status: 200, found: true, atMost: 6m }
    - name: guarded
      request: { as: admin, method: DELETE, path: "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/orders.shop.example.com?dryRun=All", until: { status: 403, atMost: 30s } }
    - name: listen
      subscribe: { count: 80, client: raw }
    # A LIST of an exact revision shows whether etcd has been compacted beyond it.
    - name: early
      request: { path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders?limit=1", select: /metadata/resourceVersion }
    - name: write
      load:
        rate: 95/s
        duration: 15m
        mix: { create: 1, update: 8 }
        keys: { of: open, pick: sequential }
        payload: { size: 800B }
        retries: 10
        identities: 2
    - name: cancel
      parallel: true
      load: { rate: 5/s, duration: 15m, mix: { delete: 1 }, keys: { of: cancelled, pick: sequential }, retries: 10, identities: 2 }
    - name: read
      parallel: true
      load: { rate: 20/s, duration: 15m, mix: { get: 1 }, keys: { of: open }, retries: 10, identities: 2 }
    - name: late
      parallel: true
      after: 5m
      request: { path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders?limit=1", select: /metadata/resourceVersion }
    - name: earlyCompacted
      parallel: true
      after: 10m
      request: { path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders?limit=1&resourceVersionMatch=Exact&resourceVersion={early}", until: { status: 410, atMost: 30s } }
    - name: lateCompacted
      request: { path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders?limit=1&resourceVersionMatch=Exact&resourceVersion={late}", until: { status: 410, atMost: 30s } }
    - name: delivered
      wait: { until: delivered, atMost: 30s }
    - name: stored
      check: { stored: write }
    - name: missed
      check: { stored: cancelled }

  claims:
    - id: the-load-is-carried
      statement: >-
        For 15 minutes, 99 % of the requests succeed, and the p99 of writes, reads and events is at most 1 s, retries included.
      otherwise: More than 1 % of the requests fail, or the p99 of writes, reads or events is more than 1 s.
      problem: refuted
      capacity: true
      oneOutcome: The scenario runs one load. `--set writes=RATE` raises it.
      needs: [run.valid, watch.openedWatchers == watch.watchers, host.backgroundCores < 0.3, host.steal < 0.1]
      confirmed: >-
        [write.response.bound.p99.high, cancel.response.bound.p99.high, read.response.bound.p99.high, watch.lag.p99].all(time, time <= duration("1s"))
        && (write.ops.ok + cancel.ops.ok + read.ops.ok) * 100 >= (write.ops.scheduled + cancel.ops.scheduled + read.ops.scheduled) * 99
      refuted: >-
        [write.response.p99, cancel.response.p99, read.response.p99, watch.lag.p99].exists(time, time > duration("1s"))
        || (write.ops.ok + cancel.ops.ok + read.ops.ok) * 100 < (write.ops.scheduled + cancel.ops.scheduled + read.ops.scheduled) * 99
      shows: { what: upper 95 % bound of the p99 of creates and updates, value: write.response.bound.p99.high }
      threshold: >-
        Kubernetes' own objective for single objects (kubernetes/community, sig-scalability/slos/api_call_latency.md).
        Requests meet it only if the upper 95 % bound of their p99 does. kab has no such bound for events, so their plain p99 counts.

    - id: nothing-is-lost
      statement: Every acknowledged create is stored, and each watcher receives every change.
      otherwise: An acknowledged create is missing, or a watcher misses a change.
      problem: refuted
      needs: [write.stored.expected > 0, watch.openedWatchers == watch.watchers, watch.coverage >= 0.99]
      confirmed: write.stored.missing == 0 && watch.delivered == watch.expected
      refuted: write.stored.missing > 0 || watch.lost + watch.coalesced + watch.relisted + watch.cutOff > 0
      shows: { what: events that arrived, value: watch.delivered }

    - id: a-loss-is-found
      control: true
      statement: The check reports the deleted orders as missing, so it would detect lost writes.
      otherwise: The check does not report all deleted orders as missing.
      needs: [cancel.ops.ok > 0]
      confirmed: cancelled.stored.missing >= cancel.ops.ok
      refuted: cancelled.stored.missing < cancel.ops.ok

    - id: two-compactions
      control: true
      statement: The load includes two compactions of etcd.
      otherwise: The load does not include two compactions.
      confirmed: earlyCompacted.status == 410 && lateCompacted.status == 410
      refuted: earlyCompacted.status == 200 || lateCompacted.status == 200
      threshold: >-
        By default, a compaction every five minutes removes what is older than five minutes. So a revision from the
        start and one from five minutes later expire in two different compactions.

    - id: the-design-is-in-force
      control: true
      statement: Before the test, the quota counts the orders, and the policies reject a forbidden request.
      otherwise: Before the test, the quota or the policies are not active.
      confirmed: counted.found && guarded.status == 403
      refuted: "!counted.found || guarded.status != 403"
