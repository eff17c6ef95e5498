# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: schema-change-drops-subscribers
  title: A change of a CRD's spec disconnects all watchers of that kind, and can make them list again
  summary: What happens to watchers when you add an optional field to a CRD?
spec:
  risk: schema-change-drops-subscribers
  severity: minor
  partOf: watch-is-not-a-log
  question: >-
    Clients watch objects that change all the time, and an administrator adds an optional field to the CRD, and then edits a description in it.
    Later, while only another kind changes, the administrator edits that description again. Which
    watches end, and which clients can resume? etcd runs without fsync.
  evidence:
    - says: Whenever a CRD's spec changes, the API server ends the watches of its objects
      url: https://github.com/kubernetes/kubernetes/pull/78029
    - says: Before that fix, the watches stayed open without events
      url: https://github.com/kubernetes/kubernetes/issues/71138
  mitigation: >-
    Plan for one LIST from each watcher after a change of the CRD's spec. A change of its labels ends
    no watch.
  impact: delay
  affects: { when: you change a CRD's spec while clients watch its objects }
  headline:
    what: watchers that had to list again after a CRD change, while only other kinds changed
    value: quiet.watched.relisted
    of: watch.watchers
  remedies:
    - name: no-watch-cache
      what: Serve watches from etcd, with `--watch-cache=false`.
      cost: >-
        A compaction still deletes the history.
      tradeOff: >-
        etcd then serves every watch and LIST of the cluster, which suits only a small control plane.
      managed: false
      set:
        cluster.apiserver.flags.watch-cache: "false"
      expect: refuted
      overhead: { what: CPU time of etcd for the same writes and watchers, value: calm.server.etcd.cpu }
  picture:
    shows: Clients watch while an administrator changes the CRD three times. A client that cannot resume must list all objects.
    note: Each change ends every watch. The last two are the same edit, so only the traffic differs. Clients can resume if their kind had the latest write in etcd.
    setups: [{ label: Kubernetes }, { label: Without the watch cache, in: no-watch-cache }]
    timeline:
      during: [calm, later]
      shade: [{ label: a field is added, steps: [extended] }, { label: a description is edited, steps: [describedBusy] }, { label: it is edited again, steps: [described] }]
      phases: [{ label: the objects change, steps: [edited, busy] }, { label: only another kind changes, steps: [quiet] }]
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
      subscribe: { count: 80, client: raw }
    - name: operators
      subscribe: { count: 20, client: runtime }
    # Control check: a label does not change the CRD's spec.
    - name: calm
      load: { rate: 20/s, duration: 4s, via: apiserver, mix: { patch: 1 }, keys: { of: fill } }
    - name: labelled
      parallel: true
      after: 1s
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: /apis/apiextensions.k8s.io/v1/customresourcedefinitions/todos.k8sasbackend.com
        body: { metadata: { labels: { team: todo } } }
    - name: edited
      load: { rate: 20/s, duration: 10s, via: apiserver, mix: { patch: 1 }, keys: { of: fill } }
    # The original application's CRD declares no fields, so this is the first.
    - name: extendedNaive
      systems: [naive]
      parallel: true
      after: 1s
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: /apis/apiextensions.k8s.io/v1/customresourcedefinitions/todos.k8sasbackend.com
        headers: { content-type: application/json-patch+json }
        body:
          - op: add
            path: /spec/versions/0/schema/openAPIV3Schema/properties
            value: { note: { type: string } }
    - name: extended
      systems: [hardened]
      parallel: true
      after: 1s
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: /apis/apiextensions.k8s.io/v1/customresourcedefinitions/todos.k8sasbackend.com
        headers: { content-type: application/json-patch+json }
        body:
          - op: add
            path: /spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/note
            value: { type: string }
    # Wait until all watchers are connected again.
    - name: back
      wait: { until: delivered, atMost: 2m }
    - name: busy
      load: { rate: 20/s, duration: 10s, via: apiserver, mix: { patch: 1 }, keys: { of: fill } }
    - name: describedBusy
      parallel: true
      after: 1s
      request: &description
        via: apiserver
        as: admin
        method: PATCH
        path: /apis/apiextensions.k8s.io/v1/customresourcedefinitions/todos.k8sasbackend.com
        headers: { content-type: application/json-patch+json }
        body:
          - op: add
            path: /spec/versions/0/schema/openAPIV3Schema/description
            value: A task.
    - name: backAgain
      wait: { until: delivered, atMost: 2m }
    # The same in a quiet period: other kinds change, but this one does not.
    - name: quiet
      load: { rate: 20/s, duration: 10s, via: apiserver, resource: lease }
    - name: described
      parallel: true
      after: 1s
      request:
        <<: *description
        body:
          - op: add
            path: /spec/versions/0/schema/openAPIV3Schema/description
            value: Something to be done.
    # These writes show that all watches work again.
    - name: later
      load: { rate: 10/s, duration: 1s, via: apiserver }
    - name: settle
      wait: { until: delivered, atMost: 15s }

  claims:
    - id: they-must-list-again
      statement: After a CRD change in a quiet period, watchers cannot resume, and must list again.
      otherwise: After a CRD change in a quiet period, all watchers continue without listing again.
      problem: confirmed
      needs: [described.status == 200, later.ops.ok > 0, watch.pending + watch.cutOff == 0]
      confirmed: quiet.watched.relisted > 0
      refuted: quiet.watched.relisted == 0
      threshold: One watcher that lists again confirms this.
      expect: { hardened: confirmed }

    - id: every-stream-ends
      statement: Adding an optional field to the CRD disconnects every watcher.
      otherwise: Adding an optional field to the CRD disconnects no watcher.
      problem: never
      needs: [edited.ops.ok >= 50, watch.openedWatchers == watch.watchers]
      confirmed: edited.watched.ended >= watch.watchers
      refuted: edited.watched.ended == 0
      threshold: All or none. Anything in between is inconclusive.
      expect: { hardened: confirmed }

    - id: a-comment-is-enough
      statement: Changing only a description in the CRD also disconnects every watcher.
      otherwise: Changing only a description in the CRD disconnects no watcher.
      problem: never
      needs: [described.status == 200, watch.openedWatchers == watch.watchers]
      confirmed: quiet.watched.ended >= watch.watchers
      refuted: quiet.watched.ended == 0
      threshold: All or none. Anything in between is inconclusive.
      expect: { hardened: confirmed }

    - id: busy-watchers-resume
      statement: After the same edit while the objects change, all watchers resume without listing again.
      otherwise: After the same edit while the objects change, some watchers must list again.
      problem: never
      needs: [describedBusy.status == 200, busy.ops.ok >= 50, busy.watched.ended >= watch.watchers]
      confirmed: busy.watched.relisted == 0
      refuted: busy.watched.relisted > 0
      chance: true

    - id: no-change-is-missed
      statement: Every watcher receives every change, as an event or in a list.
      otherwise: Some watchers never receive some changes.
      problem: refuted
      needs: [edited.watched.ended > 0, watch.coverage >= 0.99]
      confirmed: watch.delivered + watch.relisted == watch.expected
      refuted: watch.coalesced + watch.lost > 0

    - id: a-label-ends-none
      statement: Adding a label to the CRD disconnects no watcher.
      otherwise: Adding a label to the CRD disconnects some watchers.
      control: true
      needs: [labelled.status == 200, calm.ops.ok >= 50, calm.watched.received > 0]
      confirmed: calm.watched.ended == 0
      refuted: calm.watched.ended > 0
