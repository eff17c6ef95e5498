# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: design-writes
  title: The recommended design handles 100 writes per second for 15 minutes
  summary: Does the recommended design handle a mixed load across two compactions?
spec:
  question: >-
    The recommended design runs on three etcd members and two API servers, which share one disk. For 15 minutes,
    clients send 15 creates, 80 updates, 5 deletes and 20 reads per second through both API servers, and ten
    clients watch. An update is a GET and a PUT. The orders have about 1 kB, and their number grows from 5,500 to
    14,500. Clients retry conflicts. Do the writes meet Kubernetes' latency objective, and does any fail?
  headline: { what: "response time of creates and updates, p99", value: write.response.p99 }
  picture:
    shows: 100 writes per second for 15 minutes, with five servers and the clients on one machine.
    note: A dot is the median of a few seconds, and its line ends at the slowest request. Clients give up after 10 s.
    timeline:
      during: [write]
      rows:
        - { label: Response time of creates and updates, latency: [write], limit: 1s }
        - { label: Creates and updates, requests: [write] }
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
    # Otherwise, the controller manager needs up to 30 s to find the new kind.
    - name: discovered
      fault: { restart: kube-controller-manager }
    - name: counted
      request:
        as: admin
        path: "/api/v1/namespaces/{namespace}/resourcequotas/orders"
        select: /status/used/count~1orders.shop.example.com
        until: { status: 200, value: "5500", atMost: 30s }
    - name: guarded
      request:
        as: admin
        server: 1
        method: DELETE
        path: "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/orders.shop.example.com?dryRun=All"
        until: { status: 403, atMost: 10s }
    - name: listen
      subscribe: { count: 10, client: raw }
    # The API servers compact etcd 10 and 15 minutes after their start, each time up to the revision of five
    # minutes earlier. A LIST of an exact revision shows whether that has happened.
    - name: early
      request: { as: admin, path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders?limit=1", select: /metadata/resourceVersion, deadline: 1m, until: { status: 200, atMost: 2m } }
    - name: write
      load:
        rate: 95/s
        duration: 15m
        mix: { create: 15, update: 80 }
        keys: { of: open, pick: sequential }
        payload: { size: 800B }
        identities: 2
        retries: 10
    - name: cancel
      parallel: true
      load: { rate: 5/s, duration: 15m, mix: { delete: 1 }, keys: { of: cancelled, pick: sequential }, identities: 2 }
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
    - name: stored
      check: { stored: write }
    - name: missed
      check: { stored: cancelled }

  claims:
    - id: the-load-is-handled
      statement: >-
        For 15 minutes, P99 response time of writes and reads is at most 1 s, and at least 99 % of the requests succeed.
      otherwise: With five servers on this machine, P99 response time is more than 1 s, or more than 1 % of the requests fail.
      problem: refuted
      capacity: true
      oneOutcome: The scenario runs one load. `write-throughput` raises the rate until writes miss the same objective.
      needs: [run.valid, host.backgroundCores < 0.3, host.steal < 0.1]
      confirmed: >-
        [write.response.bound.p99.high, cancel.response.bound.p99.high, read.response.bound.p99.high].all(time, time <= duration("1s"))
        && (write.ops.ok + cancel.ops.ok + read.ops.ok) * 100 >= (write.ops.scheduled + cancel.ops.scheduled + read.ops.scheduled) * 99
      refuted: >-
        [write.response.p99, cancel.response.p99, read.response.p99].exists(time, time > duration("1s"))
        || (write.ops.ok + cancel.ops.ok + read.ops.ok) * 100 < (write.ops.scheduled + cancel.ops.scheduled + read.ops.scheduled) * 99
      shows: { what: CPU cores that the servers used, value: write.cost.cores }
      threshold: >-
        Kubernetes' own objective for single objects (kubernetes/community, sig-scalability/slos/api_call_latency.md).
        Requests meet it only if the upper 95 % bound of their p99 does.

    - id: every-write-succeeds
      statement: Every write succeeds, after at most ten retries.
      otherwise: Some writes fail despite retries.
      problem: refuted
      capacity: true
      needs: [write.ops.ok > 0]
      confirmed: write.ops.ok == write.ops.scheduled && cancel.ops.ok == cancel.ops.scheduled
      refuted: write.ops.ok < write.ops.scheduled || cancel.ops.ok < cancel.ops.scheduled
      shows:
        what: writes that did not succeed
        value: write.ops.scheduled + cancel.ops.scheduled - write.ops.ok - cancel.ops.ok
        of: write.ops.scheduled + cancel.ops.scheduled

    - id: nothing-is-lost
      statement: Every acknowledged create is stored.
      otherwise: An acknowledged create is missing.
      problem: refuted
      needs: [write.stored.expected > 0]
      confirmed: write.stored.missing == 0
      refuted: write.stored.missing > 0

    - id: no-change-is-missed
      statement: Each watcher receives every change.
      otherwise: Watchers miss changes.
      problem: refuted
      needs: [watch.openedWatchers == 10, watch.coverage >= 0.99]
      confirmed: watch.delivered == watch.expected
      refuted: "!watch.reliable || watch.coalesced + watch.relisted > 0"
      shows: { what: changes that watchers missed, value: watch.coalesced + watch.lost, of: watch.expected }
      threshold: >-
        A watcher has missed a change if it receives a later one, or has to list the objects again. That also counts
        on a saturated machine. If events are still on their way at the end, this is inconclusive.

    - id: a-loss-is-found
      control: true
      statement: The check reports the deleted orders as missing, so it would detect lost writes.
      otherwise: The check does not report all deleted orders as missing.
      needs: [cancel.ops.ok > 0]
      confirmed: cancelled.stored.missing >= cancel.ops.ok
      refuted: cancelled.stored.missing < cancel.ops.ok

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
