# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: slow-consumer-eviction
  title: The API server disconnects watchers that stop reading
  summary: What happens to watchers that stop reading, and do healthy ones notice?
spec:
  risk: slow-consumer-eviction
  documented:
    says: The watch cache closes a watch whose buffer stays full, so that it does not block the others
    url: https://github.com/kubernetes/apiserver/blob/v0.37.3/pkg/storage/cacher/cache_watcher.go
  question: >-
    Some clients keep their watches open but stop reading, like processes that hang. Does the API
    server disconnect them? Do healthy watchers miss events, or receive them late? In a second cell,
    all clients read until the end. etcd runs without fsync.
  evidence:
    - says: >-
        The API server disconnects watchers that are too slow; they list again, which brings the API
        server down
      url: https://github.com/kubernetes/kubernetes/issues/116903
  mitigation: >-
    Alert on `apiserver_terminated_watchers_total`. Kubernetes 1.38 pauses such watchers instead, for as long as its cache
    has their events, so alert there on `apiserver_watch_cache_watcher_stalls_total`, too. Read each watch in a task that does
    nothing else, with a queue behind it; kab has not tested that.
  impact: delay
  affects: { when: "watchers can hang or become too slow, above all up to Kubernetes 1.37" }
  picture:
    shows: Some watchers stop reading while objects keep changing. Five others keep reading.
    setups:
      - { label: Some stop reading, where: { stopsReadingAfter: 0s } }
      - { label: All keep reading, where: { stopsReadingAfter: 1h } }
    steps:
      - { label: Watches that the API server closes, value: many.server.watch.terminated }
      - { label: Healthy watches that end, value: healthy.endedEarly, harm: above 0 }
      - { label: Events that healthy watchers lose, value: healthy.lost, harm: above 0 }
  tier: quick
  # Clients connect to the API server directly, so one system is enough.
  systems: [naive]
  # Speed and durability of etcd do not matter here.
  cluster: { etcd: { fsync: false } }

  # The run ends long before an hour has passed.
  matrix:
    stopsReadingAfter: { path: steps.stuck.subscribe.stall.after, values: [0s, 1h] }

  steps:
    - name: fill
      seed: { count: 50 }
    - name: healthy
      subscribe: { count: 5, client: raw }
    - name: none
      load:
        rate: 40/s
        duration: 3s
        via: apiserver
        mix: { patch: 1 }
        keys: { of: fill }
        payload: { size: 8KiB }
    - name: stuck
      subscribe: { count: 20, client: raw, stall: { after: 0s } }
    - name: many
      load:
        rate: 40/s
        duration: 10s
        via: apiserver
        mix: { patch: 1 }
        keys: { of: fill }
        payload: { size: 8KiB }
    - name: settle
      wait: { until: delivered, atMost: 15s }

  claims:
    - id: cut-off
      statement: The API server disconnects watchers that stop reading.
      otherwise: The API server disconnects no watcher.
      problem: never
      needs: [many.ops.ok >= 200]
      confirmed: many.server.watch.terminated > 0
      refuted: many.server.watch.terminated == 0
      threshold: >-
        One watch that the watch cache ends confirms this. kab reads the API server's counter; the TCP
        connection can stay open.

    - id: healthy-ones-miss-events
      statement: Healthy watchers are disconnected, too, or miss events.
      otherwise: Healthy watchers stay connected, and receive every event.
      problem: confirmed
      where: { stopsReadingAfter: 0s }
      needs: &some-are-too-slow
        - many.server.watch.terminated > 0 || many.server.watch.stalled > 0
        - healthy.openedWatchers == healthy.watchers
      confirmed: healthy.endedEarly > 0 || healthy.lost > 0
      refuted: healthy.endedEarly == 0 && healthy.delivered == healthy.expected
      expect: { naive: refuted }

    - id: healthy-ones-hear-later
      statement: Watchers that stop reading delay an event for healthy ones by more than 1 s.
      otherwise: Watchers that stop reading delay no event for healthy ones by more than 1 s.
      problem: confirmed
      where: { stopsReadingAfter: 0s }
      needs: *some-are-too-slow
      # Other load on the machine must not count as the API server's effect.
      confirmed: >-
        many.watched.lag.max > none.watched.lag.max + duration("1s")
        && host.backgroundCores < 0.3 && host.steal < 0.1
      # No baseline here: one slow event in it would hide a delay of more than 1 s.
      refuted: many.watched.lag.max <= duration("1s")
      threshold: >-
        Kubernetes' objective for a write. A shorter delay is intended: up to Kubernetes 1.37, the watch cache waits up to
        100 ms for slow watchers before it sends the next event.

    - id: readers-are-left-alone
      statement: When all watchers read, the API server disconnects none.
      otherwise: When all watchers read, the API server disconnects some nevertheless.
      control: true
      needs: [none.ops.ok >= 100]
      confirmed: none.server.watch.terminated == 0 && none.watched.ended == 0
      refuted: none.server.watch.terminated > 0 || none.watched.ended > 0
