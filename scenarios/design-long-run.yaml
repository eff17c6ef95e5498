# yaml-language-server: $schema=../schemas/scenario.schema.json
# This runs for a day. See reports/long-run.md for the memory and the disk that it needs.
#   kab run design-long-run --set between=1395m
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: design-long-run
  title: With pruning, etcd's file levels off in the recommended design
  summary: Does the recommended design stay level in a long run, while orders come and go?
spec:
  question: >-
    One tenant of the recommended design, with a raised quota, starts with 5,000 orders of about 1 kB. For each order that clients create, they
    send two updates and a read, and prune as many of the oldest orders as `deletes` says. Ten watchers receive every change, and etcd has its default
    compaction. The first 15 minutes are a warm-up. Are etcd's file, the API server's memory and the p99 higher at the end than just after it?
    A slower leak than the claims allow would need a longer run.
  headline: { what: "size of etcd's file at the end", value: late.server.db.size, better: lower }
  picture:
    shows: Clients create, update and read orders without a pause, on Kubernetes with the recommended design.
    note: >-
      The claims compare the two marked periods. The lines are rounded and leave out readings, so the claims' peaks can differ from theirs.
      Each point of the p99 covers up to a minute, or more in a run of several hours.
    setups:
      - { label: At the end, says: "{left.count} orders, and etcd's file has {headline}" }
    timeline:
      during: &loads [warmUp, early, middle, late]
      phases: [{ label: early, steps: [early] }, { label: late, steps: [late] }]
      rows:
        - { label: "Size of etcd's file", level: etcdSize }
        - { label: Memory of the API server, level: apiServerMemory }
        - { label: "Response time, p99", p99: *loads }
  tier: soak
  systems: [bare]
  cluster:
    controllerManager:
      flags: { controllers: "namespace-controller,garbage-collector-controller,resourcequota-controller" }
  entity:
    manifest: design/crd.yaml
    template:
      spec: { number: "{name}", customer: ann, quantity: "{number}", note: "{text}", address: { street: 1 Main Street, city: Springfield } }
  parameters:
    requests:
      description: Creates, updates, reads and deletes per second
      default: 50/s
      sets: [steps.warmUp.load.rate, steps.early.load.rate, steps.middle.load.rate, steps.late.load.rate]
    deletes:
      description: Pruned orders for each new one, 1 or 0
      default: 1
      sets: [steps.warmUp.load.mix.delete, steps.early.load.mix.delete, steps.middle.load.mix.delete, steps.late.load.mix.delete]
    window:
      description: Length of each of the two periods that the claims compare
      default: 15m
      sets: [steps.early.load.duration, steps.late.load.duration]
    between:
      description: Time between these periods
      default: 45m
      sets: [steps.middle.load.duration]

  steps:
    # Before the quota exists, because concurrent creates can conflict in it.
    - name: orders
      seed: { count: 5000, inFlight: 16, payload: { size: 800B } }
    - name: design
      apply:
        manifests:
          - { apiVersion: v1, kind: Namespace, metadata: { name: "{namespace}", labels: { shop.example.com/tenant: "true" } } }
          - design/role.yaml
          - design/tenant/account.yaml
          - design-guards/keep-choices.yaml
          - design-guards/keep-data.yaml
          - design-guards/keep-fields.yaml
          - design-guards/metadata.yaml
          - design-guards/owners.yaml
          - design/priority.yaml
          - design-templates/tenant-priority.yaml
          # Enough for half an hour without pruning.
          - { apiVersion: v1, kind: ResourceQuota, metadata: { name: orders }, spec: { hard: { count/orders.shop.example.com: "30000" } } }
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
      subscribe: { count: 10, client: raw }
    # One load in four steps, so that claims can compare its parts.
    - name: warmUp
      load: &load
        rate: 50/s
        duration: 15m
        mix: { create: 1, update: 2, get: 1, delete: 1 }
        keys: { of: orders, rolling: true }
        payload: { size: 800B }
        retries: 10
    - { name: early, load: *load }
    - { name: middle, load: { <<: *load, duration: 45m } }
    - { name: late, load: *load }
    # `until: delivered` would keep each write in kab's memory.
    - { name: rest, wait: { until: elapsed, atMost: 5s } }
    - name: left
      request: { path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders", select: /items, deadline: 1m }

  claims:
    - id: etcd-levels-off
      statement: From the end of the early period to the end of the run, etcd's file grows by at most a tenth.
      otherwise: After the warm-up, etcd's file keeps growing.
      problem: refuted
      oneOutcome: The scenario runs one load. `suite:long-run` runs it with and without pruning.
      # etcd keeps old versions for up to ten minutes. Until then, its file grows even with pruning, and in a shorter time it hardly grows without.
      needs: &longEnough
        - &warmedUp double(warmUp.ops.scheduled) >= 600.0 * warmUp.rate.intended
        - &farApart double(middle.ops.scheduled + late.ops.scheduled) >= 600.0 * late.rate.intended
      confirmed: late.server.db.size * 10 <= early.server.db.size * 11
      refuted: late.server.db.size * 10 > early.server.db.size * 11
      shows: { what: "size of etcd's file after the early period", value: early.server.db.size }
      threshold: The warm-up must last at least ten minutes, and so must the time from the end of the early period to the end of the run.

    - id: memory-levels-off
      statement: The API server's peak memory is at most a tenth higher in the late period than in the early one.
      otherwise: The API server's peak memory is more than a tenth higher in the late period than in the early one.
      problem: refuted
      needs: *longEnough
      confirmed: late.server.apiserver.residentPeak * 10 <= early.server.apiserver.residentPeak * 11
      refuted: late.server.apiserver.residentPeak * 10 > early.server.apiserver.residentPeak * 11
      shows: { what: peak memory in the late period, value: late.server.apiserver.residentPeak }

    - id: p99-levels-off
      statement: In this run, the p99 of the late period is at most twice that of the early one.
      otherwise: In this run, the p99 of the late period is more than twice that of the early one.
      problem: refuted
      needs: [*warmedUp, *farApart, host.backgroundCores < 0.3, host.steal < 0.1]
      confirmed: late.response.p99 <= early.response.p99 + early.response.p99
      refuted: late.response.p99 > early.response.p99 + early.response.p99
      shows: { what: p99 in the late period, value: late.response.p99 }
      threshold: A few stalls decide a p99, so a smaller change can be noise.

    - id: the-prediction-holds
      statement: etcd's file and the API server's memory stay within 1.5 times the calculator's prediction for 5,000 orders, which is 57 MiB and 505 MiB.
      otherwise: etcd's file or the API server's memory exceeds 1.5 times the calculator's prediction for 5,000 orders, which is 57 MiB and 505 MiB.
      problem: refuted
      needs: *longEnough
      confirmed: server.db.size <= 90000000 && server.apiserver.residentPeak <= 795000000
      refuted: server.db.size > 90000000 || server.apiserver.residentPeak > 795000000
      shows: { what: peak memory of the API server, value: server.apiserver.residentPeak }
      threshold: >-
        We wrote the prediction down before the first run. It is for 40 writes/s and 10 watchers, and the calculator itself allows for a factor of 1.5.
        For the 23,000 orders and 30 writes/s of half an hour without pruning, it predicted 81 MiB and 820 MiB.

    - id: no-change-is-missed
      statement: Each watcher receives every change.
      otherwise: A watcher misses a change.
      problem: refuted
      needs: [watch.openedWatchers == watch.watchers, watch.coverage >= 0.99]
      confirmed: watch.delivered == watch.expected
      refuted: watch.lost + watch.coalesced + watch.relisted + watch.cutOff > 0
      shows: { what: events that arrived, value: watch.delivered }

    - id: the-load-runs
      control: true
      statement: The quota and the guards are active, and 99 % of the requests after the warm-up succeed.
      otherwise: The quota or the guards are not active, or more than 1 % of the requests after the warm-up fail.
      confirmed: >-
        counted.found && guarded.status == 403
        && (early.ops.ok + middle.ops.ok + late.ops.ok) * 100 >= (early.ops.scheduled + middle.ops.scheduled + late.ops.scheduled) * 99
      refuted: >-
        !counted.found || guarded.status != 403
        || (early.ops.ok + middle.ops.ok + late.ops.ok) * 100 < (early.ops.scheduled + middle.ops.scheduled + late.ops.scheduled) * 99
      shows: { what: orders at the end, value: left.count }
