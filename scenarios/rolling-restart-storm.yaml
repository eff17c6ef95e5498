# yaml-language-server: $schema=../schemas/scenario.schema.json
# Put in your own numbers:
#   kab run rolling-restart-storm --set objects=2000 --set memory=4GiB
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: rolling-restart-storm
  title: With plain LISTs, a rolling restart of two API servers makes one run out of memory
  summary: Does a second API server prevent the storm, and what decides whether watchers resume?
spec:
  risk: rolling-restart-storm
  # Not critical, because today's default client causes no kill.
  severity: major
  question: >-
    Two API servers with 1.5 GiB each stand behind a load balancer, and share two cores. 60 clients, each with its own
    connection, watch 600 objects of 10 kB, and use a plain LIST if they cannot resume, as client-go did before 1.35. The controller manager runs, and a Lease is
    renewed twice a second. One server crashes; then both restart gracefully, 26 s apart; then the CRD changes. Each
    event has new watchers, spread over both servers. Which events make the watchers list again, and does a server run out of memory? A killed server starts again
    within 2 s; a kubelet would wait up to five minutes. kab's watchers imitate client-go. With 40 real informers behind HAProxy, a writer
    prevented the lists in a nearly idle cluster, but not in one with nine Lease writes a second.
  evidence:
    - says: More than 800 nodes listed 8,000 objects again after their watches ended, and the API servers ran out of memory
      url: https://github.com/kubernetes/kubernetes/issues/116903
    - says: A change of a CRD disconnects all its watchers
      url: https://github.com/kubernetes/kubernetes/issues/123074
  mitigation: >-
    Use streamed lists, and size each of two servers for all watchers. To prevent the lists, keep the kind loaded on every server, and keep
    the watchers' position fresh. Not tested here: a priority level, more servers, and `--goaway-chance`, which spreads connections again.
  impact: outage
  affects: { when: dozens of clients watch a kind that a restarted API server has not served yet }
  headline: { what: kills for lack of memory in a rolling restart, value: rolling.server.memory.kills }
  noBaseline: In `watch-storm`, the subscribers of NATS continue at their position after a crash. kab does not replicate NATS.
  remedies:
    - name: streamed-lists
      what: Use streamed lists, as client-go does by default since 1.35.
      cost: Every client must do it, and the watchers still get all objects again.
      managed: true
      set: { steps.listenRolling.subscribe.relist: stream, steps.afterRolling.wait.atMost: 3m }
    - name: writes
      what: Change one object every second, over a connection that stays open, as an ordinary application does.
      cost: The writer stays with the server that restarts last, so the other one does not load the kind.
      managed: true
    - name: probe
      what: >-
        Read one object every second over a new connection, so that a restarted server soon loads the kind. Leave 75 s
        between the restarts, so that each watcher gets a bookmark.
      cost: On a managed cluster, the provider chooses the pause. It does not help against a change of the CRD.
      managed: false
      set: { steps.cached.after: 84s, steps.second.after: 85s, steps.afterRolling.after: 94s }
      expect: refuted
    - name: probe-and-writes
      what: Run that probe, and change one object every second. The restarts follow each other within seconds.
      cost: >-
        The load balancer must spread new connections, and the writes must reach each watcher's namespace and selector. It
        does not help against a change of the CRD.
      managed: true
      expect: refuted
  picture:
    shows: Two API servers restart, one after the other. When the second stops, all {parameter:watchers} watchers move to the first.
    setups:
      - { label: Watchers reload with plain LISTs, says: "crashes: {headline}" }
      - { label: Watchers reload with streamed lists, in: streamed-lists, says: "crashes: {headline}" }
    timeline:
      during: [rolling]
      shade:
        - { label: server 1 restarts, steps: [first] }
        - { label: "server 2 restarts, so all watchers move to server 1", steps: [second] }
      rows: [{ label: Memory of server 1, level: apiServerMemory }]
  tier: nightly
  systems: [bare]
  cluster:
    memory: { limit: 1536MiB, maxBackoff: 2s }
    apiserver:
      replicas: 2
      loadBalancer: true
      cpus: 2
      flags: { shutdown-delay-duration: 3s, shutdown-watch-termination-grace-period: 3s }
    # As kubeadm sets it. Without it, the bookmarks of an idle kind would not advance.
    etcd: { fsync: false, flags: { watch-progress-notify-interval: 5s } }
    controllerManager: {}
  entity:
    manifest: crds/shipments.yaml
    template:
      spec:
        note: "{text}"
        records: [{ "{repeat:250..250}": { sku: "{digits:10000000..99999999}", count: "{number:10..99}", bin: "{digits:10..99}" } }]
  parameters:
    objects: { description: Objects of 10 kB, default: 600, sets: [steps.fill.seed.count] }
    watchers:
      description: Clients that watch all objects
      default: 60
      sets: [steps.listenCrash.subscribe.count, steps.listenRolling.subscribe.count, steps.listenChange.subscribe.count]
    memory: { description: Memory limit of each server, default: 1536MiB, sets: [cluster.memory.limit] }

  steps:
    - name: objects
      apply:
        manifests:
          - crds/controller-lease.yaml
          - { apiVersion: shop.example.com/v1, kind: Shipment, metadata: { name: heartbeat }, spec: { note: first } }
    - { name: fill, seed: { count: 600 } }

    # A calm state: both servers have loaded the kind, and the watchers are spread over them.
    - name: loaded
      request: &loaded
        via: apiserver
        as: admin
        server: 0
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/shipments?labelSelector=none%3Dsuch&resourceVersion=0"
        until: { status: 200, atMost: 2m }
    - { name: alsoLoaded, request: { <<: *loaded, server: 1 } }
    - { name: listenCrash, subscribe: &watchers { count: 60, client: raw, relist: list, replace: true } }
    - name: duringCrash
      request: &renewals
        via: apiserver
        as: admin
        method: PATCH
        path: /apis/coordination.k8s.io/v1/namespaces/kube-system/leases/kab-controller
        headers: { Impersonate-User: "system:kube-controller-manager" }
        body: { spec: { holderIdentity: "renewal-{i}" } }
        rate: 2/s
        repeat: 2000
        whileOthersRun: true
    - name: writesCrash
      arms: &writing [writes, probe-and-writes]
      parallel: true
      request: &writes
        via: apiserver
        method: PATCH
        path: &heartbeat "/apis/shop.example.com/v1/namespaces/{namespace}/shipments/heartbeat"
        body: { spec: { note: "beat-{i}" } }
        rate: 1/s
        repeat: 1000
        whileOthersRun: true
    - { name: crash, parallel: true, after: 2s, fault: { kill: kube-apiserver } }
    - { name: afterCrash, parallel: true, after: 5s, wait: &current { until: current, atMost: 20s } }

    - { name: back, fault: { restart: kube-apiserver } }
    - { name: loadedAgain, request: *loaded }
    - { name: listenRolling, subscribe: *watchers }
    - name: spread
      request: &watches { via: apiserver, as: admin, server: 0, path: /metrics, select: /apiserver_longrunning_requests/resource=shipments }
    - { name: rolling, request: *renewals }
    # Each step keeps its connection until a server closes it.
    - { name: writesRolling, arms: *writing, parallel: true, request: *writes }
    - name: probe
      arms: [probe, probe-and-writes]
      parallel: true
      request: { via: apiserver, as: watcher, path: *heartbeat, headers: { connection: close }, rate: 1/s, repeat: 1000, whileOthersRun: true }
    - { name: first, parallel: true, after: 2s, fault: { restart: kube-apiserver } }
    - { name: cached, parallel: true, after: 27s, request: { <<: *watches, select: /apiserver_watch_cache_initializations_total/resource=shipments } }
    - { name: second, parallel: true, after: 28s, fault: { restart: kube-apiserver-1 } }
    - { name: afterRolling, parallel: true, after: 37s, wait: *current }
    - { name: onFirst, request: *watches }
    - { name: onSecond, request: { <<: *watches, server: 1 } }

    - { name: stop, arms: &changing [problem, writes], subscribe: { <<: *watchers, count: 0 } }
    # The server would go on with the LISTs that it has begun.
    - { name: reset, arms: *changing, fault: { kill: kube-apiserver } }
    - { name: recovered, arms: *changing, request: *loaded }
    - { name: alsoRecovered, arms: *changing, request: { <<: *loaded, server: 1 } }
    - { name: listenChange, arms: *changing, subscribe: *watchers }
    - { name: duringChange, arms: *changing, request: *renewals }
    - { name: writesChange, arms: [writes], parallel: true, request: *writes }
    - name: change
      arms: *changing
      parallel: true
      after: 2s
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: /apis/apiextensions.k8s.io/v1/customresourcedefinitions/shipments.shop.example.com
        headers: { content-type: application/json-patch+json }
        body: [{ op: add, path: /spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/carrier, value: { type: string } }]
    # The API servers end the watches a few seconds after the change.
    - { name: afterChange, arms: *changing, parallel: true, after: 11s, wait: { until: current, atMost: 12s } }

  claims:
    - id: a-server-runs-out
      statement: In a rolling restart, the lists make a server run out of memory.
      otherwise: In a rolling restart, both servers stay below their memory limit, and all watchers become current.
      problem: confirmed
      chance: true
      needs: [first.took < duration("25s")]
      confirmed: rolling.server.memory.kills > 0
      refuted: rolling.server.memory.kills == 0 && afterRolling.missing == 0
      shows: { what: Lease renewals that failed, value: rolling.attempts - rolling.outcomes.applied, of: rolling.attempts }

    - id: all-list-again
      statement: In a rolling restart, most watchers cannot resume, and must list all objects again.
      otherwise: In a rolling restart, at least 90 % of the watchers resume without a list.
      problem: confirmed
      needs: [first.took < duration("25s")]
      confirmed: listenRolling.expired * 2 > listenRolling.watchers
      refuted: listenRolling.relists * 10 <= listenRolling.watchers && afterRolling.missing == 0
      threshold: >-
        The API server tells more than half of the watchers that their position is too old.
      expect: { bare: confirmed }

    - id: the-kind-is-not-loaded
      statement: When the second server stops, the first has not loaded the kind since its restart.
      otherwise: When the second server stops, the first has loaded the kind again.
      problem: confirmed
      # After a slower restart, the reading comes before the probe can have reached the server.
      needs: [cached.found, first.took < duration("22s")]
      confirmed: cached.number == 0
      refuted: cached.number > 0
      threshold: >-
        A server loads a kind at the first request for it. Its watch cache then starts at etcd's current revision, and cannot
        resume a watch from an earlier one.

    - id: a-crash-causes-lists
      statement: When one server crashes, its watchers list again, although the other has loaded the kind.
      otherwise: When one server crashes, its watchers resume on the other, which has loaded the kind.
      problem: confirmed
      oneOutcome: The second restart shows what happens if the remaining server has not loaded the kind.
      needs: [listenCrash.reconnects * 3 >= listenCrash.watchers]
      confirmed: listenCrash.relists > 0
      refuted: listenCrash.relists == 0 && afterCrash.missing == 0

    - id: a-crd-change-causes-lists
      arms: *changing
      statement: After an optional field is added to the CRD, watchers must list again.
      otherwise: After an optional field is added to the CRD, all watchers resume without a list.
      problem: confirmed
      chance: true
      needs: [change.status == 200]
      confirmed: listenChange.expired > 0
      refuted: listenChange.reconnects >= listenChange.watchers && listenChange.expired == 0
      shows: { what: kills for lack of memory, value: duringChange.server.memory.kills }
      threshold: With writes, chance decides.

    - id: one-server-gets-all
      arms: [probe, probe-and-writes]
      statement: After a rolling restart without a storm, all watches are on the server that restarted first.
      otherwise: After a rolling restart without a storm, both servers have watchers.
      problem: confirmed
      needs: [onFirst.status == 200, onSecond.status == 200, afterRolling.missing == 0]
      confirmed: onFirst.number >= listenRolling.watchers
      refuted: onFirst.number < listenRolling.watchers
      shows: { what: watches on the first server, value: onFirst.number }
      threshold: They stay there as long as their connections last. The count includes the controller manager's watch.

    - id: spread-before
      control: true
      statement: Before the rolling restart, each server has at least a third of the watchers.
      otherwise: Before the rolling restart, one server has more than two thirds of the watchers.
      needs: [spread.found]
      confirmed: spread.number * 3.0 >= listenRolling.watchers && spread.number * 3.0 <= listenRolling.watchers * 2
      refuted: spread.number * 3.0 < listenRolling.watchers || spread.number * 3.0 > listenRolling.watchers * 2
