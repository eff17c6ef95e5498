# yaml-language-server: $schema=../schemas/scenario.schema.json
# With streamed lists:
#   kab run threshold-storm --set steps.listen.subscribe.relist=stream --set matrix.watchers.search.upTo=1000
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: threshold-storm
  title: With enough watchers, a storm does not end by itself
  summary: With how many watchers does the API server still recover from a crash within five minutes?
spec:
  question: >-
    More and more clients watch 2,000 objects with 250 small records each, and get them all again after the only API
    server has crashed. By default they send a LIST, as in `watch-storm`. The server has two cores and 4 GiB, and starts again within 2 s of each kill. Up to how many watchers are all of
    them current again within five minutes? The backoff of the clients is random, so the limit varies between runs.
  tier: nightly
  systems: [bare]
  cluster:
    memory: { limit: 4GiB, maxBackoff: 2s }
    apiserver: { cpus: 2 }
    etcd: { fsync: false }
  entity:
    manifest: crds/shipments.yaml
    template:
      spec:
        note: "{text}"
        records: [{ "{repeat:250..250}": { sku: "{digits:10000000..99999999}", count: "{number:10..99}", bin: "{digits:10..99}" } }]
  matrix:
    watchers:
      path: steps.listen.subscribe.count
      search: { from: 30, upTo: 240, precision: 1.0, claim: it-ends-by-itself, what: watchers that each list 20 MB }
  curves:
    - { over: watchers, show: [server.memory.kills] }

  steps:
    - { name: fill, seed: { count: 2000 } }
    - { name: listen, subscribe: { count: 30, client: raw, relist: list } }
    # client-go takes a watch that ends within a second for a failure, and then lists without trying to resume.
    - { name: settled, wait: { until: elapsed, atMost: 2s } }
    # Other kinds change all the time, so that the watchers cannot resume after a restart.
    - { name: others, seed: { count: 5, resource: lease } }
    - { name: crash, fault: { kill: kube-apiserver } }
    - { name: current, wait: { until: current, atMost: 5m } }

  claims:
    - id: it-ends-by-itself
      statement: Within five minutes of the crash, all watchers are current again.
      otherwise: Five minutes after the crash, some watchers are still not current.
      problem: refuted
      oneOutcome: The search can reach its highest value without a failure. With LISTs, it finds one.
      needs: [watch.openedWatchers == watch.watchers]
      confirmed: current.missing == 0 && watch.relists >= watch.watchers
      refuted: current.missing > 0
      shows: { what: kills for lack of memory, value: server.memory.kills }
