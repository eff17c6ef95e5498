# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: threshold-restart
  title: After a restart, a large watch cache is not ready within 60 s
  summary: How much data can a cluster have until the API server needs more than 60 s to refill its cache?
spec:
  question: >-
    kab kills and restarts the only API server. It rejects watches and most LISTs of a kind until it has
    read all its objects from etcd. Up to how many objects, each with one string of 10 kB, does a LIST
    from the watch cache succeed within 60 s of the start? etcd has a quota of 8 GiB and no fsync.
  tier: nightly
  systems: [bare]
  entity:
    manifest: crds/records.yaml
    template: { spec: { text: "{text}" } }
  cluster: { etcd: { fsync: false, quota: 8GiB } }
  matrix:
    objects:
      path: steps.rest.copy.count
      search: { from: 100000, upTo: 300000, precision: 0.5, claim: ready-in-time, what: stored objects of 10 kB }
  curves:
    - { over: objects, show: [listed.response.max, restarted.took, warm.response.max] }

  steps:
    - name: model
      seed: { count: 1, payload: { size: 10kB } }
    - name: made
      request:
        via: apiserver
        path: "/apis/archive.example.com/v1/namespaces/{namespace}/records"
        select: /items/0/metadata/name
    - name: rest
      copy: { of: "/apis/archive.example.com/v1/namespaces/{namespace}/records/{made}", count: 100000 }
    - name: killed
      fault: { kill: kube-apiserver }
    # As an administrator, because kab cannot prepare another account without an API server.
    - name: down
      request:
        via: apiserver
        as: admin
        path: "/apis/archive.example.com/v1/namespaces/{namespace}/records?labelSelector=none%3Dsuch&resourceVersion=0"
        until: { status: 200, atMost: 200ms }
    - name: restarted
      fault: { restart: kube-apiserver }
    # Starts with the process, so its time includes the start. The selector matches nothing, but needs
    # the cache: a LIST with a limit and no selector would go to etcd instead.
    - name: listed
      parallel: true
      request:
        via: apiserver
        as: admin
        path: "/apis/archive.example.com/v1/namespaces/{namespace}/records?labelSelector=none%3Dsuch&resourceVersion=0"
        until: { status: 200, atMost: 90s }
        deadline: 60s
    # For comparison, and for the memory of the new process.
    - name: warm
      request:
        via: apiserver
        as: admin
        path: "/apis/archive.example.com/v1/namespaces/{namespace}/records?labelSelector=none%3Dsuch&resourceVersion=0"
        deadline: 60s

  claims:
    - id: ready-in-time
      statement: A LIST from the watch cache succeeds within 60 s of a restart.
      otherwise: No LIST from the watch cache succeeds within 60 s of a restart.
      problem: refuted
      needs: [listed.answered > 0, listed.outcomes.denied == 0]
      confirmed: listed.response.max <= duration("60s") && listed.outcomes.applied == 1
      refuted: listed.response.max > duration("60s") || listed.outcomes.applied == 0
      threshold: The API server's default request timeout. For a restart, Kubernetes has no objective.
      oneOutcome: >-
        The search can reach its highest value without a failure. The control check `the-probe-can-fail`
        shows a failure.

    - id: the-probe-can-fail
      control: true
      statement: The same LIST fails while the API server is down.
      otherwise: The same LIST succeeds while the API server is down.
      confirmed: down.outcomes.applied == 0
      refuted: down.outcomes.applied > 0
