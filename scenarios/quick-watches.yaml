# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: quick-watches
  title: After a crash of the API server, watchers must list all objects again
  summary: Can watchers resume after a crash? A short form of restart-thundering-herd.
spec:
  risk: restart-thundering-herd
  severity: minor
  question: >-
    200 clients watch 100 objects. Then another kind changes, as Leases do all the time in a cluster, and the
    only API server crashes. How many clients cannot resume, and must list all objects again? With so few
    objects, this counts the LISTs, but does not test an overload. etcd runs without fsync.
  evidence:
    - says: In a rolling upgrade, every watch breaks, is rejected as too old, and lists again, all at once
      url: https://github.com/kubernetes/kubernetes/issues/86483
  mitigation: Plan for one LIST from each watcher after a restart.
  impact: delay
  affects: { when: clients watch the API server directly }
  headline: { what: watchers that had to list all objects again, value: watch.relists, of: watch.watchers }
  remedies:
    - name: no-watch-cache
      what: Serve watches from etcd, with `--watch-cache=false`.
      cost: etcd then serves every watch and LIST, and a compaction still deletes the history.
      tradeOff: The flag applies to the whole cluster, and suits only a small control plane.
      managed: false
      set: { cluster.apiserver.flags.watch-cache: "false" }
      expect: refuted
  noBaseline: >-
    Consumers of NATS never list objects. `watch-is-not-a-log` tests what they receive after a restart.
  picture:
    shows: 200 clients watch while the only API server crashes. A client that cannot resume its watch must list all objects.
    note: The server accepts watches shortly before it reports ready, and some clients return later. With 100 objects the LISTs are cheap; their cost grows with the objects.
    setups:
      - { label: Kubernetes }
      - { label: "Without the watch cache (a server flag)", in: no-watch-cache }
    timeline:
      during: [calm, settle]
      shade: [{ label: "crash, until the server is ready", steps: [crashed, restarted] }]
      rows:
        - { label: Working watches, watches: [streams] }
        - { label: LISTs of all objects, lists: [streams] }
  tier: quick
  systems: [hardened]
  cluster: { etcd: { fsync: false } }

  steps:
    - name: fill
      seed: { count: 100 }
    - name: streams
      subscribe: { count: 200, client: raw }
    - name: calm
      load: &patches
        arrivals: { closed: { clients: 1, think: 20ms, until: { operations: 30 } } }
        via: apiserver
        mix: { patch: 1 }
        keys: { of: fill }
    - name: received
      wait: { until: delivered, atMost: 60s }
    - name: others
      load: { arrivals: { closed: { clients: 1, until: { operations: 10 } } }, via: apiserver, resource: lease }
    - name: crashed
      fault: { kill: kube-apiserver }
    - name: restarted
      fault: { restart: kube-apiserver }
    # The API server is ready before it has loaded the objects of this kind.
    - name: served
      request:
        via: apiserver
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos?resourceVersion=0"
        until: { status: 200, atMost: 60s }
    - name: later
      load: *patches
    - name: settle
      wait: { until: delivered, atMost: 60s }

  claims:
    - id: all-list-again
      statement: After the crash, more than half of the watchers cannot resume, and must list all objects again.
      otherwise: After the crash, at most half of the watchers fail to resume.
      problem: confirmed
      needs: [others.ops.ok > 0, later.ops.ok > 0, watch.opened >= watch.watchers * 2]
      confirmed: watch.expired * 2 > watch.watchers
      refuted: watch.expired * 2 <= watch.watchers
      threshold: The API server rejects the resourceVersion of more than half of the watchers as too old.
      expect: { hardened: confirmed }

    - id: without-a-crash-they-stay
      control: true
      statement: Before the crash, the watchers receive events, and no watch ends.
      otherwise: Watches end even before the crash.
      needs: [calm.ops.ok > 0, calm.watched.received > 0]
      confirmed: calm.watched.ended == 0
      refuted: calm.watched.ended > 0
