# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: restart-thundering-herd
  title: After a restart of the only API server, watchers must list all objects again
  summary: What happens to watchers when the API server restarts?
spec:
  risk: restart-thundering-herd
  severity: minor
  partOf: watch-is-not-a-log
  question: >-
    Hundreds of clients watch objects that change often, while another kind changes, too. The only
    API server restarts: kab sends SIGTERM, and SIGKILL after 10 s. The last write before that is of the other kind, as is
    likely in a real cluster; otherwise the watchers can resume. How many clients must list again, and
    which changes do they never receive? With 100 objects, this counts the LISTs, but does not test an
    overload. etcd runs without fsync.
  evidence:
    - says: >-
        In a rolling upgrade, every watch breaks, is rejected as too old, and lists again, all at
        once
      url: https://github.com/kubernetes/kubernetes/issues/86483
    - says: The fix is called "avoid thundering herd of relists on etcd"
      url: https://github.com/kubernetes/kubernetes/pull/86430
  mitigation: >-
    Plan for one LIST from each watcher after a restart. Set `--shutdown-watch-termination-grace-period`,
    so that open watches do not delay the shutdown. Not tested: run several API servers behind a load
    balancer, so that drained watches can resume on another one.
  impact: delay
  affects: { when: clients watch the API server directly }
  headline: { what: watchers that had to list all objects again, value: watch.relists, of: watch.watchers }
  remedies:
    - name: drain-watches
      what: Close watches gradually at shutdown, with `--shutdown-watch-termination-grace-period=5s`.
      cost: It shortens the shutdown, but the new process still starts without a history of events.
      managed: false
      set:
        cluster.apiserver.flags.shutdown-watch-termination-grace-period: 5s
      overhead: { what: time from SIGTERM until the API server is ready, value: restarted.took }
    - name: no-watch-cache
      what: Serve watches from etcd, with `--watch-cache=false`.
      cost: >-
        etcd then serves every watch and LIST of the cluster, which suits only a small control plane.
        A compaction still deletes the history. And a watcher that reconnects before the API server has loaded its
        RBAC rules gets status 403, and then lists again.
      tradeOff: >-
        The flag applies to the whole cluster.
      managed: false
      set:
        cluster.apiserver.flags.watch-cache: "false"
      expect: refuted
      overhead: { what: CPU time of etcd for the same writes and watchers, value: calm.server.etcd.cpu }
  picture:
    shows: Clients watch while the only API server restarts. A client that cannot resume its watch must list all objects.
    note: With 100 objects, the LISTs cause no overload.
    setups:
      - { label: Kubernetes }
      - { label: Watches are drained at shutdown, in: drain-watches }
      - { label: Without the watch cache, in: no-watch-cache }
    timeline:
      during: [calm, settle]
      shade: [{ label: API server restarts, steps: [restarted] }]
      rows:
        - { label: Working watches, watches: [streams, operators] }
        - { label: LISTs of all objects, lists: [streams, operators] }
  tier: quick
  systems: [hardened]
  # Speed and durability of etcd do not matter here.
  cluster: { etcd: { fsync: false } }

  steps:
    - name: fill
      seed: { count: 100 }
    - name: streams
      subscribe: { count: 150, client: raw }
    - name: operators
      subscribe: { count: 50, client: runtime }
    # Control check: without a restart, watchers stay connected.
    - name: calm
      load: { rate: 20/s, duration: 3s, via: apiserver, mix: { patch: 1 }, keys: { of: fill } }
    # This ends before the restart, because watchers can resume if the cluster's last write was one that they received.
    - name: storm
      load:
        { rate: 20/s, duration: 1500ms, via: apiserver, mix: { patch: 1 }, keys: { of: fill }, deadline: 5s }
    # In a real cluster, other kinds change all the time. Each write increases the resourceVersion
    # at which the API server's cache begins after the restart.
    - name: others
      parallel: true
      load: { rate: 100/s, duration: 3s, via: apiserver, resource: lease, deadline: 5s }
    - name: restarted
      parallel: true
      after: 2s
      fault: { restart: kube-apiserver }
    # Writers return at once, while watchers still wait to reconnect.
    - name: later
      load: { rate: 20/s, duration: 4s, via: apiserver, mix: { patch: 1 }, keys: { of: fill } }
    - name: settle
      wait: { until: delivered, atMost: 2m }

  claims:
    - id: all-list-again
      statement: >-
        After the restart, more than half of the watchers cannot resume, and must list all objects
        again.
      otherwise: After the restart, at most half of the watchers fail to resume.
      problem: confirmed
      needs: [storm.ops.ok >= 20, later.ops.ok >= 20, watch.opened >= watch.watchers * 2]
      confirmed: watch.relists * 2 > watch.watchers
      refuted: watch.relists * 2 <= watch.watchers
      threshold: >-
        More than half of the watchers list again, because their resourceVersion is too old, or because their request to resume fails.

    - id: all-are-thrown-out
      statement: A restart of the only API server disconnects every watcher.
      otherwise: A restart of the only API server disconnects no watcher.
      problem: never
      needs: [storm.ops.ok >= 20, watch.openedWatchers == watch.watchers]
      confirmed: watch.opened >= watch.watchers * 2
      refuted: watch.endedEarly == 0
      threshold: All or none. Anything in between is inconclusive.
      expect: { hardened: confirmed }

    - id: changes-are-skipped
      statement: >-
        Watchers never receive some changes made before they reconnect, because a list shows only the
        latest state.
      otherwise: Watchers receive every change, as an event or in a list.
      problem: confirmed
      needs: [watch.endedEarly > 0, watch.coverage >= 0.99]
      confirmed: watch.coalesced > 0
      refuted: watch.coalesced == 0

    - id: without-a-restart-they-stay
      statement: Without a restart, no watcher is disconnected.
      otherwise: Without a restart, some watchers are disconnected.
      control: true
      needs: [calm.ops.ok >= 50, calm.watched.received > 0]
      confirmed: calm.watched.ended == 0
      refuted: calm.watched.ended > 0
