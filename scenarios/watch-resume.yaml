# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: watch-resume
  title: After an API server restart, clients can fail to resume a watch
  summary: What prevents a disconnected watch from resuming?
spec:
  risk: watch-is-not-a-log
  severity: minor
  partOf: watch-is-not-a-log
  question: >-
    While a client is disconnected, an object is created, changed five times and deleted. Can the
    client resume its watch and receive these seven changes? Which event prevents it: a compaction,
    other writes, a CRD change, or an API server restart? The API server compacts etcd every 20 s instead
    of every 5 minutes, and etcd runs without fsync.
  evidence:
    - says: >-
        That a watch cannot resume from a deleted version "is working as designed"; clients must
        list again
      url: https://github.com/kubernetes/kubernetes/issues/72187
    - says: >-
        After a restart, an API server's cache of events begins "now", and it rejects older watches
      url: https://github.com/kubernetes/kubernetes/issues/86483
  mitigation: >-
    Expect a resourceVersion to be valid for only 75 s, and not after an API server restart or a CRD change.
    If a client must not miss a change, use a log with a retention time that you choose.
  impact: delay
  affects: { when: clients must resume a watch without listing all objects again }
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
  picture:
    shows: A client is offline during some changes, and then tries to resume its watch after each of these events.
    setups: [{ label: Kubernetes }, { label: Without the watch cache, in: no-watch-cache }]
    steps:
      - { label: A compaction of etcd, value: afterCompaction.value, harm: is ERROR, words: &resumes { ADDED: resumes, ERROR: too old } }
      - { label: 41 s without a write, value: afterInterval.value, harm: is ERROR, words: *resumes }
      - { label: "77 s, and then 200 other writes", value: afterOthers.value, harm: is ERROR, words: *resumes }
      - { label: A change of the CRD, value: afterEdit.value, harm: is ERROR, words: *resumes }
      - { label: A restart of the API server, value: afterRestart.value, harm: is ERROR, words: *resumes }
  tier: nightly
  # Clients connect to the API server directly, so one system is enough.
  systems: [hardened]
  cluster:
    etcd: { fsync: false }
    apiserver: { flags: { etcd-compaction-interval: 20s } }

  steps:
    - name: begin
      request:
        { via: apiserver, as: watcher, path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos?limit=1", select: /metadata/resourceVersion }
    - name: created
      request:
        via: apiserver
        method: POST
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos"
        body:
          apiVersion: k8sasbackend.com/v1
          kind: Todo
          metadata: { name: first }
          spec: { message: "as made", when: "2030-01-01T00:00:00Z" }
    - name: changed
      request:
        via: apiserver
        method: PATCH
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/first"
        body: { spec: { message: "change {i}" } }
        repeat: 5
    - name: deleted
      request:
        { via: apiserver, method: DELETE, path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/first" }
    - name: atOnce
      request:
        via: apiserver
        as: watcher
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos?watch=1&timeoutSeconds=1&resourceVersion={begin}"
        select: ""
    - name: compacted
      etcd: compact
    - name: afterCompaction
      request:
        via: apiserver
        as: watcher
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos?watch=1&timeoutSeconds=1&resourceVersion={begin}"
        select: /0/type
    # Wait until the API server has compacted etcd beyond these changes: twice its interval.
    - name: interval
      arms: [problem]
      wait: { until: elapsed, atMost: 41s }
    - name: afterInterval
      arms: [problem]
      request:
        via: apiserver
        as: watcher
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos?watch=1&timeoutSeconds=1&resourceVersion={begin}"
        select: /0/type
    # The API server caches at least 100 events. It caches more only if the oldest is younger than
    # 75 s.
    - name: quiet
      arms: [problem]
      wait: { until: elapsed, atMost: 36s }
    - name: other
      arms: [problem]
      request:
        via: apiserver
        method: POST
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos"
        body:
          apiVersion: k8sasbackend.com/v1
          kind: Todo
          metadata: { name: other }
          spec: { message: "as made", when: "2030-01-01T00:00:00Z" }
    - name: busy
      arms: [problem]
      request:
        via: apiserver
        method: PATCH
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/other"
        body: { spec: { message: "change {i}" } }
        repeat: 200
    - name: afterOthers
      arms: [problem]
      request:
        via: apiserver
        as: watcher
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos?watch=1&timeoutSeconds=1&resourceVersion={begin}"
        select: /0/type

    # A CRD change that does not change the stored objects.
    - name: beforeEdit
      request:
        { via: apiserver, as: watcher, path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos?limit=1", select: /metadata/resourceVersion }
    - name: second
      request:
        via: apiserver
        method: POST
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos"
        body:
          apiVersion: k8sasbackend.com/v1
          kind: Todo
          metadata: { name: second }
          spec: { message: "as made", when: "2030-01-01T00:00:00Z" }
    - name: edited
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: /apis/apiextensions.k8s.io/v1/customresourcedefinitions/todos.k8sasbackend.com
        body: { spec: { names: { shortNames: [td, tdo] } } }
    - name: editedInForce
      request:
        via: apiserver
        as: admin
        path: /apis/k8sasbackend.com/v1
        select: /resources/0/shortNames/1
        until: { status: 200, value: tdo, atMost: 30s }
    # The API server keeps the old storage until its requests have ended.
    - name: replaced
      wait: { until: elapsed, atMost: 3s }
    # The API server returns 429 until the new storage has read all objects.
    - name: afterEdit
      request:
        via: apiserver
        as: watcher
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos?watch=1&timeoutSeconds=1&resourceVersion={beforeEdit}"
        select: /0/type
        until: { status: 200, atMost: 20s }

    - name: beforeRestart
      request:
        { via: apiserver, as: watcher, path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos?limit=1", select: /metadata/resourceVersion }
    - name: third
      request:
        via: apiserver
        method: POST
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos"
        body:
          apiVersion: k8sasbackend.com/v1
          kind: Todo
          metadata: { name: third }
          spec: { message: "as made", when: "2030-01-01T00:00:00Z" }
    - name: restarted
      fault: { restart: kube-apiserver }
    # The API server is ready, but its first responses may be 429.
    - name: afterRestart
      request:
        via: apiserver
        as: watcher
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos?watch=1&timeoutSeconds=1&resourceVersion={beforeRestart}"
        select: /0/type
        until: { status: 200, atMost: 20s }
    - name: refusal
      arms: [problem]
      request:
        via: apiserver
        as: watcher
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos?watch=1&timeoutSeconds=1&resourceVersion={beforeRestart}"
        select: /0/object/code
    # This LIST succeeds only if etcd still has the history from that resourceVersion on.
    - name: history
      request:
        via: apiserver
        as: watcher
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos?resourceVersionMatch=Exact&resourceVersion={beforeRestart}"

  claims:
    - id: history-is-lost-early
      statement: >-
        After an API server restart, a client cannot resume its watch, although etcd still has all
        changes.
      otherwise: After an API server restart, a client can resume its watch.
      problem: confirmed
      needs: [atOnce.count == 7, third.status == 201, afterRestart.found, history.status == 200]
      confirmed: afterRestart.value == "ERROR"
      refuted: afterRestart.value == "ADDED"
      threshold: >-
        One rejected watch confirms this. The client missed one write before the restart, so its
        resourceVersion is older than the new watch cache. A LIST shows that etcd still has that version.
      expect: { hardened: confirmed }

    - id: an-edit-ends-it
      statement: After a change of the CRD's spec, a client that missed a write cannot resume its watch.
      otherwise: After a change of the CRD's spec, a client that missed a write can resume its watch.
      problem: confirmed
      needs: [edited.status == 200, second.status == 201, afterEdit.found]
      confirmed: afterEdit.value == "ERROR"
      refuted: afterEdit.value == "ADDED"
      expect: { hardened: confirmed }

    - id: other-writes-end-it
      arms: [problem]
      statement: >-
        After 77 s without writes, and then 200 writes to another object, a client cannot resume its watch.
      otherwise: >-
        After 77 s without writes, and then 200 writes to another object, a client can resume its watch.
      problem: confirmed
      needs: [busy.outcomes.applied == 200, afterOthers.found]
      confirmed: afterOthers.value == "ERROR"
      refuted: afterOthers.value == "ADDED"
      expect: { hardened: confirmed }

    # A 410 would be expected after a compaction. But the API server serves watches from its own
    # cache of events, which a compaction does not change: the next two claims are refuted.
    - id: compaction-ends-it
      statement: After a manual compaction of etcd, a client cannot resume its watch.
      otherwise: After a manual compaction of etcd, a client can resume its watch.
      problem: confirmed
      needs: [afterCompaction.found]
      confirmed: afterCompaction.value == "ERROR"
      refuted: afterCompaction.value == "ADDED"
      expect: { hardened: refuted }

    - id: own-compaction-ends-it
      arms: [problem]
      statement: After a compaction that the API server started, a client cannot resume its watch.
      otherwise: After a compaction that the API server started, a client can resume its watch.
      problem: confirmed
      needs: [afterInterval.found]
      confirmed: afterInterval.value == "ERROR"
      refuted: afterInterval.value == "ADDED"
      expect: { hardened: refuted }

    - id: refused-in-a-granted-stream
      arms: [problem]
      statement: >-
        The API server returns status 200, and sends the rejection (410) as an event in the watch.
      otherwise: The API server returns the rejection (410) as the status of the response.
      problem: never
      needs: [refusal.found]
      confirmed: refusal.status == 200 && refusal.number == 410.0
      refuted: refusal.status == 410
      expect: { hardened: confirmed }

    - id: all-seven-at-once
      statement: >-
        Immediately after the changes, a client can resume its watch and receives all seven.
      otherwise: Immediately after the changes, a client does not receive all seven.
      control: true
      needs: [created.status == 201, changed.outcomes.applied == 5, deleted.status == 200]
      confirmed: atOnce.count == 7
      refuted: atOnce.count != 7
