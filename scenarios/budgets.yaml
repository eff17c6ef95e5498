# yaml-language-server: $schema=../schemas/scenario.schema.json
# The calculator "Your case" fills in the parameters. For example:
#   kab run budgets --set objects=5000 --set size=100B --set records=100 --set watchers=50 --set memory=8GiB
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: budgets
  title: "{parameter:objects} {parameter:noun} fit an API server with {parameter:memory}, also after a crash"
  summary: Do your objects, writes and watchers fit a control plane of your size, also after a crash?
spec:
  question: >-
    Clients update your number of objects, while others watch them. Beside its metadata, each object has a text of `size`, and
    `records` of 41 bytes each. A full test needs `before=11m`, because
    etcd keeps old versions for up to 10 minutes, and the API server compares its cache with etcd after 5 to 8. Then the only API
    server crashes, and the updates continue. Does etcd stay below its quota, does the API server stay below its memory
    limit, and are all watchers current again in time? The API server starts again within 2 s of
    each kill, and shares its cores with etcd and kab. kab writes the first objects directly into etcd.
  headline: { what: peak memory of the API server, value: server.memory.peak }
  picture:
    shows: "{parameter:watchers} clients watch {parameter:objects} objects, while others send updates at {parameter:writes}. Then the only API server, which has {parameter:memory} of memory, crashes."
    note: A killed server starts again within 2 s. A kubelet would wait up to five minutes.
    setups: [{ label: The workload, says: "peak memory: {headline}; kills after the crash: {again.server.memory.kills}; watchers that stayed behind: {current.missing}" }]
    timeline:
      during: [write, again]
      shade: [{ label: crash, steps: [crash] }]
      rows:
        - { label: Memory of the API server, level: apiServerMemory }
        - { label: "Size of etcd's file", level: etcdSize }
        - { label: Watchers that are current, watches: [listen] }
  tier: nightly
  systems: [naive]
  cluster:
    memory: { limit: 4GB, maxBackoff: 2s }
    apiserver: { cpus: 2 }
    etcd: { quota: 2GiB }
  parameters:
    objects:
      description: Stored objects, up to 1,000,000
      default: 3000
      sets: [steps.fill.seed.count]
    noun:
      description: What the report's title calls these objects
      default: objects
    size:
      description: Size of the text in each object, up to 1MiB
      default: 2kB
      sets: [steps.fill.seed.payload.size, steps.write.load.payload.size, steps.again.load.payload.size]
    records:
      description: Records of three fields and 41 bytes in each object, beside its text
      default: 20
      sets: [steps.fill.seed.payload.records, steps.write.load.payload.records, steps.again.load.payload.records]
    writes:
      description: Updates per second
      default: 10/s
      sets: [steps.write.load.rate, steps.again.load.rate]
    watchers:
      description: Clients that watch the objects, from 1
      default: 20
      sets: [steps.listen.subscribe.count]
    shares:
      description: Each watcher selects one of this many shares of the objects, by a label
      default: 1
      sets: [steps.fill.seed.shares, steps.listen.subscribe.shares]
    versions:
      description: Versions that the CRD serves, up to 20
      default: 1
      sets: [steps.moreVersions.request.repeat]
    relist:
      description: How the watchers get all objects again, `list` or `stream`
      default: list
      sets: [steps.listen.subscribe.relist]
    noPriorityLevel:
      description: With `false`, LISTs and starting watches wait in the priority level of the recommended design
      default: true
      sets: [steps.priority.apply.delete]
    memory:
      description: Memory limit of the API server
      default: 4GB
      sets: [cluster.memory.limit]
    cores:
      description: CPU cores of the API server
      default: 2
      sets: [cluster.apiserver.cpus]
    controllerManager:
      description: With `true`, a controller manager runs, whose garbage collector also watches the objects
      default: false
      sets: [cluster.controllerManager]
    quota:
      description: Quota of etcd
      default: 2GiB
      sets: [cluster.etcd.quota]
    before:
      description: Duration of the updates before the crash
      default: 11m
      sets: [steps.write.load.duration]
    after:
      description: Time that the watchers get after the crash
      default: 5m
      sets: [steps.again.load.duration, steps.current.wait.atMost]

  steps:
    - name: priority
      apply:
        delete: true
        manifests:
          - design/priority.yaml
          - apiVersion: flowcontrol.apiserver.k8s.io/v1
            kind: FlowSchema
            metadata: { name: todo-lists }
            spec:
              priorityLevelConfiguration: { name: shop-lists }
              matchingPrecedence: 1000
              distinguisherMethod: { type: ByNamespace }
              rules:
                - subjects: [{ kind: Group, group: { name: "system:authenticated" } }]
                  resourceRules:
                    - { verbs: [list, watch], apiGroups: [k8sasbackend.com], resources: ["*"], namespaces: ["*"], clusterScope: true }
    # A request is sent at least once, so this adds one version too many, which the next step removes.
    - name: moreVersions
      request:
        <<: &changeCrd
          via: apiserver
          as: admin
          method: PATCH
          path: /apis/apiextensions.k8s.io/v1/customresourcedefinitions/todos.k8sasbackend.com
          headers: { content-type: application/json-patch+json }
        repeat: 1
        body:
          - { op: copy, from: /spec/versions/0, path: /spec/versions/1 }
          - { op: replace, path: /spec/versions/1/name, value: "v1beta{i}" }
          - { op: replace, path: /spec/versions/1/storage, value: false }
    - { name: oneLess, request: { <<: *changeCrd, body: [{ op: remove, path: /spec/versions/1 }] } }
    # The API server drops the caches of the earlier CRD after 5 s.
    - { name: settle, wait: { until: elapsed, atMost: 6s } }
    - { name: fill, seed: { count: 3000, bulk: true, shares: 1, payload: { size: 2kB, records: 20 } } }
    - { name: listen, subscribe: { count: 20, client: raw, relist: list, shares: 1 } }
    - name: write
      load: &updates { via: apiserver, rate: 10/s, duration: 11m, mix: { patch: 1 }, keys: { of: fill }, payload: { size: 2kB, records: 20 } }
    - { name: again, load: { <<: *updates, duration: 5m } }
    # Other kinds change all the time, so that the watchers cannot resume after a restart.
    - { name: others, parallel: true, load: { via: apiserver, rate: 20/s, duration: 3s, resource: lease } }
    - { name: crash, parallel: true, after: 2s, fault: { kill: kube-apiserver } }
    - { name: current, parallel: true, after: 4s, wait: { until: current, atMost: 5m } }

  claims:
    - id: memory-suffices
      statement: Before the crash, the API server stays below its memory limit.
      otherwise: With {parameter:objects} {parameter:noun}, an API server with {parameter:memory} runs out of memory even before the crash.
      problem: refuted
      oneOutcome: The scenario runs one workload. `--set objects=COUNT` raises it.
      confirmed: server.memory.killsBeforeFault == 0 && write.ops.ok > 0
      refuted: server.memory.killsBeforeFault > 0
      shows: { what: peak memory, value: write.server.memory.peak }

    - id: etcd-has-room
      statement: etcd's file stays below its quota.
      otherwise: With {parameter:objects} {parameter:noun}, etcd's file reaches its quota of {parameter:quota}.
      problem: refuted
      confirmed: server.db.quotaUsed < 0.97
      refuted: server.db.quotaUsed >= 0.97
      threshold: etcd raises its alarm at the first write that does not fit, so a full file can be a little below the quota.
      shows: { what: "size of etcd's file", value: server.db.size }

    - id: it-recovers
      statement: After the crash, all watchers are current again within {parameter:after}, and the API server stays below its memory limit.
      otherwise: With {parameter:objects} {parameter:noun}, some watchers are not current within {parameter:after} of the crash, or an API server with {parameter:memory} runs out of memory.
      causes:
        - when: again.server.memory.kills == 0 && listen.timedOutLists > 0
          statement: With {parameter:objects} {parameter:noun}, LISTs after the crash exceed the API server's timeout of 60 s, so some watchers are not current in time.
        - when: listen.timedOutLists > 0
          statement: With {parameter:objects} {parameter:noun}, LISTs after the crash exceed the timeout of 60 s, and an API server with {parameter:memory} runs out of memory.
        - { when: again.server.memory.kills > 0, statement: "With {parameter:objects} {parameter:noun}, an API server with {parameter:memory} runs out of memory after a crash." }
        - { when: current.missing > 0, statement: "With {parameter:objects} {parameter:noun}, some watchers are still behind {parameter:after} after the crash, although the memory suffices." }
      problem: refuted
      confirmed: current.missing == 0 && again.server.memory.kills == 0 && watch.relists >= watch.watchers
      refuted: current.missing > 0 || again.server.memory.kills > 0
      shows: { what: time of the recovery, value: again.watched.recovery.took }

    - id: writes-in-time
      statement: Before the crash, 99 % of the updates succeed, and their p99 response time is at most 1 s.
      otherwise: With {parameter:objects} {parameter:noun}, more than 1 % of the updates before the crash fail, or their p99 response time is more than 1 s.
      problem: refuted
      needs: [write.ops.scheduled >= 30, host.backgroundCores < 0.3, host.steal < 0.1]
      confirmed: >-
        (write.response.count < 100 ? write.response.max : write.response.p99) <= duration("1s")
        && write.ops.ok * 100 >= write.ops.scheduled * 99
      refuted: >-
        write.ops.ok * 100 < write.ops.scheduled * 99
        || (write.response.count < 100 ? write.response.max : write.response.p99) > duration("1s")
      threshold: >-
        Kubernetes' own objective for writes (kubernetes/community, sig-scalability/slos/api_call_latency.md). With fewer
        than 100 writes, the slowest one counts.

    - id: the-watchers-watch
      control: true
      statement: The CRD has its versions, and all watchers are connected.
      otherwise: The CRD did not get its versions, or some watchers never connected.
      confirmed: moreVersions.outcomes.applied == moreVersions.attempts && oneLess.outcomes.applied == 1 && watch.openedWatchers == watch.watchers
      refuted: moreVersions.outcomes.applied < moreVersions.attempts || oneLess.outcomes.applied == 0 || watch.openedWatchers < watch.watchers
