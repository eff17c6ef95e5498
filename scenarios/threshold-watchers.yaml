# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: threshold-watchers
  title: Events take longer than 1 s from a certain number of watchers on
  summary: How many clients can watch a kind until events arrive more than 1 s late?
spec:
  question: >-
    More and more clients watch one kind, and each receives every event. Up to how many watchers do 99 % of the events
    arrive within 1 s? Each event has 1 kB of payload. The watchers run on kab's machine, unless
    `--worker-image` puts them into pods. etcd runs without fsync.
  tier: nightly
  systems: [bare]
  entity:
    manifest: crds/records.yaml
    template: { spec: { text: "{text}" } }
  cluster: { etcd: { fsync: false } }
  matrix:
    # For more rates: --set 'matrix.events.values=[1/s, 10/s, 50/s]'
    events: { path: steps.write.load.rate, values: [10/s] }
    # For one core: --set 'matrix.cores={path: cluster.apiserver, values: [{cpus: 1}], names: [one]}'
    cores: { path: cluster.apiserver, values: [{}], names: [all] }
    watchers:
      path: steps.listen.subscribe.count
      search: { from: 5600, upTo: 20000, claim: events-in-time, what: watchers of a kind }
  curves:
    - { over: watchers, show: [watch.lag.p99] }

  steps:
    - name: listen
      subscribe: { count: 500, client: raw }
    - name: write
      load: { rate: 1/s, duration: 15s, via: apiserver, payload: { size: 1kB } }
    - name: settle
      wait: { until: delivered, atMost: 20s }

  claims:
    - id: events-in-time
      statement: 99 % of the events arrive within 1 s.
      otherwise: More than 1 % of the events take more than 1 s, or never arrive.
      problem: refuted
      needs: [write.ops.ok > 0, watch.expected > 0]
      confirmed: watch.lag.p99 <= duration("1s") && watch.delivered * 100 >= watch.expected * 99
      refuted: watch.lag.p99 > duration("1s") || watch.delivered * 100 < watch.expected * 99
      threshold: The same time that Kubernetes allows for a write. For events, it has no objective.

    - id: the-watchers-are-connected
      control: true
      statement: At least 99 % of the watchers open a watch.
      otherwise: More than 1 % of the watchers never open a watch, so the test has fewer than it states.
      confirmed: watch.openedWatchers * 100 >= watch.watchers * 99
      refuted: watch.openedWatchers * 100 < watch.watchers * 99
