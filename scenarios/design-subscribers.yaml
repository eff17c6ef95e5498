# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: design-subscribers
  title: The recommended design serves 500 subscribers for 15 minutes
  summary: Do 500 subscribers receive every change in time, also across two compactions?
spec:
  question: >-
    The recommended design runs on three etcd members and two API servers, which share one disk. For 15 minutes,
    clients send 5 creates, 45 updates and 20 reads per second through both API servers. 500 clients watch all
    orders of about 1 kB, at the first API server, and share its CPU cores. Does each of them receive every change
    within 1 s?
  headline: { what: "delivery latency, p99", value: watch.lag.p99 }
  picture:
    shows: 500 watchers for 15 minutes, with five servers and the clients on one machine.
    note: A dot is the median of a few seconds, and its line ends at the slowest request. Clients give up after 10 s.
    setups: [{ label: The recommended design, says: "delivery latency, p99: {headline}; the objective is 1 s" }]
    timeline:
      during: [write]
      rows:
        - { label: Events sent to watchers per second, level: eventsSent }
        - { label: Response time of writes, latency: [write] }
        - { label: CPU cores that servers and clients use, level: cpu }
  tier: nightly
  systems: [bare]
  cluster:
    etcd: { members: 3 }
    apiserver: { replicas: 2 }
    controllerManager:
      flags: { controllers: "namespace-controller,garbage-collector-controller,resourcequota-controller" }
  entity:
    manifest: design/crd.yaml
    template:
      spec: { number: "{name}", customer: ann, quantity: "{number}", note: "{text}", address: { street: 1 Main Street, city: Springfield } }

  steps:
    # Before the quota exists, because concurrent creates can conflict in it.
    - name: open
      seed: { count: 1000, inFlight: 16, payload: { size: 800B } }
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
    # Otherwise, the controller manager needs up to 30 s to find the new kind.
    - name: discovered
      fault: { restart: kube-controller-manager }
    - name: counted
      request:
        as: admin
        path: "/api/v1/namespaces/{namespace}/resourcequotas/orders"
        select: /status/used/count~1orders.shop.example.com
        until: { status: 200, value: "1k", atMost: 30s }
    - name: guarded
      request:
        as: admin
        server: 1
        method: DELETE
        path: "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/orders.shop.example.com?dryRun=All"
        until: { status: 403, atMost: 10s }
    - name: listen
      subscribe: { count: 500, client: raw }
    # The API servers compact etcd 10 and 15 minutes after their start, each time up to the revision of five
    # minutes earlier. A LIST of an exact revision shows whether that has happened.
    - name: early
      request: { as: admin, path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders?limit=1", select: /metadata/resourceVersion, deadline: 1m, until: { status: 200, atMost: 2m } }
    - name: write
      load:
        rate: 50/s
        duration: 15m
        mix: { create: 5, update: 45 }
        keys: { of: open, pick: sequential }
        payload: { size: 800B }
        identities: 2
        retries: 10
    - name: read
      parallel: true
      load: { rate: 20/s, duration: 15m, mix: { get: 1 }, keys: { of: open }, identities: 2 }
    - name: late
      parallel: true
      after: 6m
      request: { as: admin, path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders?limit=1", select: /metadata/resourceVersion, deadline: 1m, until: { status: 200, atMost: 2m } }
    - name: earlyAfterFirst
      parallel: true
      after: 11m
      request: { as: admin, path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders?limit=1&resourceVersionMatch=Exact&resourceVersion={early}", deadline: 2m }
    - name: lateAfterFirst
      parallel: true
      after: 11m
      request: { as: admin, path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders?limit=1&resourceVersionMatch=Exact&resourceVersion={late}", deadline: 2m }
    - name: lateAfterSecond
      request: { as: admin, path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders?limit=1&resourceVersionMatch=Exact&resourceVersion={late}", deadline: 2m }
    - name: delivered
      wait: { until: delivered, atMost: 30s }

  claims:
    - id: events-in-time
      statement: For 15 minutes, 99 % of the writes succeed, and 99 % of their events arrive within 1 s.
      otherwise: With five servers on this machine, more than 1 % of the events need over 1 s, or more than 1 % of the writes fail.
      problem: refuted
      capacity: true
      oneOutcome: The scenario runs one load. `watch-fan-out` tests the same objective with more watchers.
      chance: true
      needs: [watch.openedWatchers == 500, watch.coverage >= 0.99, host.backgroundCores < 0.3, host.steal < 0.1]
      # Events that have not arrived have no latency, so no percentile includes them.
      confirmed: >-
        watch.lag.p99 <= duration("1s") && (watch.expected - watch.delivered) * 100 <= watch.expected
        && write.ops.ok * 100 >= write.ops.scheduled * 99
      refuted: >-
        watch.lag.p99 > duration("1s") || (watch.expected - watch.delivered) * 100 > watch.expected
        || write.ops.ok * 100 < write.ops.scheduled * 99
      shows: { what: CPU cores that the servers used, value: write.cost.cores }
      threshold: >-
        The same time as Kubernetes' objective for a write.

    - id: every-event-arrives
      statement: Each watcher receives every change once and in order.
      otherwise: A watcher misses a change, or receives one twice or out of order.
      problem: refuted
      chance: true
      needs: [watch.openedWatchers == 500, watch.coverage >= 0.99]
      confirmed: watch.delivered == watch.expected && watch.violations == 0
      refuted: watch.violations > 0 || watch.coalesced + watch.relisted > 0
      shows: { what: changes that watchers missed, value: watch.coalesced + watch.lost, of: watch.expected }
      threshold: >-
        A watcher has missed a change if it receives a later one, or has to list the objects again. That also counts
        on a saturated machine. If events are still on their way at the end, this is inconclusive.

    - id: two-compactions
      control: true
      statement: The API servers compact etcd twice during the load.
      otherwise: The load does not include two compactions.
      confirmed: earlyAfterFirst.status == 410 && lateAfterFirst.status == 200 && lateAfterSecond.status == 410
      refuted: earlyAfterFirst.status == 200 || lateAfterFirst.status == 410 || lateAfterSecond.status == 200

    - id: the-design-is-in-force
      control: true
      statement: Before the test, the quota counts the orders, and the policies reject a forbidden request.
      otherwise: Before the test, the quota or the policies are not active.
      confirmed: counted.found && guarded.status == 403
      refuted: "!counted.found || guarded.status != 403"
