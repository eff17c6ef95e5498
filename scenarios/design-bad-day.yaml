# yaml-language-server: $schema=../schemas/scenario.schema.json
# `suite:nightly` also runs it with a rolling restart of two API servers.
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: design-bad-day
  title: Under a moderate load, the recommended design recovers from a restart
  summary: When the API server of the recommended design crashes, how long do writes fail and watchers stay behind?
spec:
  question: >-
    The recommended design has 10,000 orders, and a load balancer that sends connections only to ready API servers, each with 4 GiB. After 15 s of
    writes, the only server crashes, and starts again 4 s later. In the run `design-bad-day-rolling`, two servers restart gracefully instead, a minute apart.
    Other clients renew five Leases a second, as 50 nodes do. A watcher that cannot resume must get all orders again, while the writes continue.
    How many writes and renewals fail, and when are the watchers current again?
  headline: { what: creates and updates that did not succeed, value: write.ops.scheduled - write.ops.ok, of: write.ops.scheduled, better: lower }
  picture:
    shows: The API server restarts, while clients write orders at {parameter:writes} and {parameter:watchers} clients watch them.
    note: A single late failure extends the time from the first failure to the last, so see the bars for how many writes failed when.
    setups: [{ label: The recommended design, says: "the watchers were current again after {write.watched.recovery.took}" }]
    timeline:
      during: [write]
      shade: [{ label: restart, steps: [down, back] }]
      rows:
        - { label: Creates and updates, requests: [write] }
        - { label: "Their response time, with retries", latency: [write], limit: 1s }
        - { label: "Lease renewals, sent for two minutes", requests: [renewed] }
        - { label: Watchers that are current, watches: [listen] }
        - { label: Memory of the API server, level: apiServerMemory }
  tier: nightly
  systems: [bare]
  cluster:
    memory: { limit: 4GiB }
    apiserver: { loadBalancer: true }
    controllerManager:
      flags: { controllers: "namespace-controller,garbage-collector-controller,resourcequota-controller" }
  optional:
    - parts: [cluster.apiserver.loadBalancer]
      without: This run has no load balancer, so clients reach the API server before it is ready.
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
      default: 50
      sets: [steps.listen.subscribe.count]

  steps:
    - { name: open, seed: { count: 8500, inFlight: 16, payload: { size: 800B } } }
    - { name: cancelled, seed: { count: 1500, inFlight: 16, payload: { size: 800B } } }
    - name: design
      apply:
        manifests:
          - { apiVersion: v1, kind: Namespace, metadata: { name: "{namespace}", labels: { shop.example.com/tenant: "true" } } }
          - design-guards/keep-data.yaml
          - design-guards/keep-fields.yaml
          - design-guards/metadata.yaml
          - design/priority.yaml
          - design-templates/tenant-priority.yaml
          - crds/large-quota.yaml
    # One for each renewal, so that no renewal waits for another.
    - name: leases
      apply:
        count: 600
        manifests: [{ apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: { name: "node-{i}" } }]
    - { name: discovered, fault: { restart: kube-controller-manager } }
    - name: counted
      request:
        as: admin
        path: "/api/v1/namespaces/{namespace}/resourcequotas/orders"
        select: /status/used/count~1orders.shop.example.com
        until: { status: 200, found: true, atMost: 6m }
    - { name: listen, subscribe: { count: 50, client: raw } }
    # Races decide how many watchers list at once, and so the times of these loads. `design-size` has them without a restart.
    - name: write
      chance: true
      load:
        rate: 95/s
        duration: 5m
        mix: { create: 1, update: 8 }
        keys: { of: open, pick: sequential }
        payload: { size: 800B }
        retries: 10
        identities: 2
    - name: cancel
      parallel: true
      chance: true
      load: { rate: 5/s, duration: 5m, mix: { delete: 1 }, keys: { of: cancelled, pick: sequential }, retries: 10, identities: 2 }
    - { name: read, parallel: true, chance: true, load: { rate: 20/s, duration: 5m, mix: { get: 1 }, keys: { of: open }, retries: 10, identities: 2 } }
    # As an administrator, because nodes do not share a priority level with the application, either.
    - name: renewed
      parallel: true
      after: 13s
      request:
        as: admin
        method: PATCH
        path: "/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases/node-{i}"
        body: { spec: { holderIdentity: "renewal-{i}" } }
        rate: 5/s
        repeat: 600
    - { name: down, parallel: true, after: 15s, fault: { kill: kube-apiserver } }
    # If it started at once, clients would connect again before the load balancer has noticed the crash.
    - { name: back, parallel: true, after: 19s, fault: { restart: kube-apiserver } }
    - { name: current, parallel: true, after: 30s, wait: { until: current, atMost: 270s } }
    - { name: stored, check: { stored: write } }

  claims:
    - id: it-recovers
      statement: While the writes continue, all watchers are current again within five minutes, and the API server stays below its memory limit.
      otherwise: While the writes continue, some watchers are still behind after five minutes, or the API server runs out of memory.
      problem: refuted
      oneOutcome: The scenario runs one load. `--set watchers=COUNT` raises it.
      needs: [watch.openedWatchers == watch.watchers, write.watched.relisted >= watch.watchers || current.missing > 0]
      confirmed: current.missing == 0 && server.memory.kills == 0
      refuted: current.missing > 0 || server.memory.kills > 0
      shows: { what: "time from the first disconnection until all watchers were current, with any pause between restarts", value: write.watched.recovery.took }

    - id: writes-return
      statement: A minute after the first failed write, no write fails or times out any more.
      otherwise: A minute after the first failed write, some writes still fail or time out.
      problem: refuted
      confirmed: write.failingFor < duration("1m")
      refuted: write.failingFor >= duration("1m")
      shows: { what: time from the first failed write to the last failure or timeout, value: write.failingFor }

    - id: leases-are-renewed
      statement: Lease renewals fail for at most 10 s in total.
      otherwise: Lease renewals fail for more than 10 s in total, which can end a controller's leadership.
      problem: refuted
      chance: true
      needs: [renewed.attempts == 600]
      confirmed: renewed.attempts - renewed.outcomes.applied <= 50
      refuted: renewed.attempts - renewed.outcomes.applied > 50
      shows: { what: renewals that did not succeed, value: renewed.attempts - renewed.outcomes.applied, of: renewed.attempts }
      threshold: 50 renewals at five a second. A controller stops if it cannot renew its Lease for 10 s.

    - id: the-server-returns
      statement: The restarted server is ready within a minute.
      otherwise: The restarted server needs more than a minute to become ready.
      problem: refuted
      confirmed: back.took <= duration("1m")
      refuted: back.took > duration("1m")
      shows: { what: "time until it was ready, with its shutdown in a rolling restart", value: back.took }

    - id: watchers-list-again
      statement: At least one watcher cannot resume, and gets all orders again.
      problem: never
      confirmed: write.watched.relisted > 0
      refuted: write.watched.relisted == 0 && current.missing == 0
      shows: { what: lists of all orders, value: write.watched.relisted }

    - id: nothing-is-lost
      statement: Every acknowledged create is stored.
      otherwise: An acknowledged create is missing.
      problem: refuted
      needs: [write.stored.expected > 0]
      confirmed: write.stored.missing == 0
      refuted: write.stored.missing > 0

    - id: the-restart-is-felt
      control: true
      statement: The quota counts the orders, and the restart disconnects every watcher.
      otherwise: The quota is not active, or some watchers keep their watch.
      confirmed: counted.found && write.watched.ended >= watch.watchers
      refuted: "!counted.found || write.watched.ended < watch.watchers"

    - id: one-restart-at-a-time
      control: true
      statement: The first fault is over within 55 s, so that in a rolling restart, the first server is ready before the second stops.
      otherwise: The first fault takes more than 55 s, so that in a rolling restart, both servers can be down together.
      confirmed: down.took <= duration("55s")
      refuted: down.took > duration("55s")

    - id: few-writes-fail
      statement: Fewer writes fail than the clients send in a minute.
      otherwise: At least as many writes fail as the clients send in a minute.
      problem: refuted
      confirmed: double(write.ops.scheduled - write.ops.ok) < 60.0 * write.rate.intended
      refuted: double(write.ops.scheduled - write.ops.ok) >= 60.0 * write.rate.intended

    - id: writes-stay-quick
      statement: Over this whole run, the p99 of creates and updates is at most 1 s.
      otherwise: The restart slows creates and updates down, so that their p99 over the whole run is above 1 s.
      problem: refuted
      # A restart lasts little more than 1 % of the run, so this p99 and the next vary widely.
      chance: true
      confirmed: write.response.p99 <= duration("1s")
      refuted: write.response.p99 > duration("1s")
      shows: { what: "response time, p99", value: write.response.p99 }
      threshold: &objective The objective of `design-size`, which runs the same load without a restart.

    - id: events-stay-quick
      statement: Over this whole run, the p99 of the delivery latency is at most 1 s.
      otherwise: The restart delays events, so that their p99 over the whole run is above 1 s.
      problem: refuted
      chance: true
      confirmed: watch.lag.p99 <= duration("1s")
      refuted: watch.lag.p99 > duration("1s")
      shows: { what: "delivery latency, p99", value: watch.lag.p99 }
      threshold: *objective
