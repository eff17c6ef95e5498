# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: stalled-clients
  title: In the recommended design's shared priority level, one tenant's hung clients block the LISTs and watches of all
  summary: Can clients that stop reading block another tenant, and does a priority level for each tenant prevent it?
spec:
  risk: noisy-neighbour
  severity: major
  partOf: tenant-against-tenant
  question: >-
    This tests a side effect of kab's own remedy `design/priority.yaml`, and compares it with Kubernetes' default levels.
    kab's level has three seats, and a request keeps its seat until the client has read the
    response. One tenant has 3,000 orders of 9 kB. First 6 of its clients, and then 60, send a LIST or start a watch, and stop
    reading, as hung pods do. How long do the LISTs and new watches of another tenant take, which has 10 orders? The sockets of
    this machine buffer a few MB, so a smaller response would not stall. etcd runs without fsync.
  evidence:
    - says: A watch keeps its seat until its initial burst of notifications is over
      url: https://kubernetes.io/docs/concepts/cluster-administration/flow-control/
  mitigation: Give each tenant a priority level of its own, with `design-templates/tenant-priority.yaml`.
  impact: outage
  affects: { when: several tenants share a small priority level for LISTs and watches }
  headline:
    what: LISTs and watches of the other tenant that failed, by default with kab's own priority level
    value: >-
      listFew.attempts + watchFew.attempts + listMany.attempts + watchMany.attempts
      - listFew.outcomes.applied - watchFew.outcomes.applied - listMany.outcomes.applied - watchMany.outcomes.applied
    of: listFew.attempts + watchFew.attempts + listMany.attempts + watchMany.attempts
    better: lower
  remedies:
    - name: tenant-levels
      what: Give each tenant a priority level of its own.
      cost: >-
        The hung clients still block their own tenant. Each level takes seats from the cluster's other levels.
      tradeOff: In `watch-storm`, the LISTs of 20 such levels made Lease renewals time out on two cores.
      managed: true
      expect: refuted
      overhead: &slowest { what: "the other tenant's slowest LIST beside 60 hung clients", value: listMany.response.max }
    - name: default-levels
      what: Leave out `design/priority.yaml`, and keep Kubernetes' default levels, which have far more seats.
      cost: Nothing limits how much CPU time one tenant's LISTs use, so the other tenant can still be delayed.
      tradeOff: In `watch-storm`, the default levels let the API server run out of memory.
      managed: true
      overhead: *slowest
  picture:
    shows: Clients of one tenant stop reading. Another tenant lists its orders, and starts watches.
    note: Each watch lasts 1 s. The API server rejects a request with 429 after 15 s in its queue. With the default levels, this test cannot tell whether a request waits for a seat or for the CPU.
    setups:
      - { label: One priority level for all tenants }
      - { label: A priority level for each tenant, in: tenant-levels }
      - { label: "Kubernetes' default levels", in: default-levels }
    steps:
      - { label: 6 clients of one tenant stop reading their responses }
      - { label: "The other tenant's slowest LIST", value: listFew.response.max, harm: above 1 }
      - { label: Its slowest watch, value: watchFew.response.max, harm: above 2 }
      - { label: 60 of its clients stop reading }
      - { label: "The other tenant's slowest LIST", value: listMany.response.max, harm: above 1 }
      - { label: Its slowest watch, value: watchMany.response.max, harm: above 2 }
  tier: nightly
  systems: [bare]
  cluster: { etcd: { fsync: false } }
  entity:
    manifest: design/crd.yaml
    template:
      metadata: { annotations: { a-configuration: "{text}" } }
      spec: { number: "{name}", customer: ann, quantity: 1 }

  steps:
    - { name: shared, arms: &small [problem, tenant-levels], apply: { manifests: [design/priority.yaml] } }
    - { name: own, arms: [tenant-levels], apply: { manifests: [design-templates/tenant-priority.yaml] } }
    - { name: theirs, arms: [tenant-levels], apply: { manifests: [design-templates/tenant-priority.yaml], namespaces: 1 } }
    - name: noLevel
      arms: [default-levels]
      request: { as: admin, path: /apis/flowcontrol.apiserver.k8s.io/v1/prioritylevelconfigurations/shop-lists }
    - { name: small, seed: { count: 10 } }
    - { name: large, seed: { count: 3000, namespaces: 1, payload: { size: 8KiB } } }
    - name: calm
      request: &list
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders"
        repeat: 5
        rate: 2/s
        deadline: 20s

    - name: hungLists
      request: &hungLists
        as: watcher
        path: "/apis/shop.example.com/v1/namespaces/{namespace}-0/orders"
        repeat: 3
        inFlight: 30
        stall: 22s
        deadline: 20s
    - name: hungWatches
      parallel: true
      request: &hungWatches
        <<: *hungLists
        path: "/apis/shop.example.com/v1/namespaces/{namespace}-0/orders?watch=1&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true"
    - { name: listFew, parallel: true, after: 2s, request: *list }
    - name: watchFew
      parallel: true
      after: 2s
      request: &watch
        <<: *list
        select: /0/type
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders?watch=1&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true&timeoutSeconds=1"

    - { name: moreWatches, request: { <<: *hungWatches, repeat: 30 } }
    - { name: moreLists, parallel: true, after: 500ms, request: { <<: *hungLists, repeat: 30 } }
    - { name: listMany, parallel: true, after: 2s, request: *list }
    - { name: watchMany, parallel: true, after: 2s, request: *watch }
    - name: ownList
      parallel: true
      after: 2s
      request: { path: "/apis/shop.example.com/v1/namespaces/{namespace}-0/orders?limit=1", deadline: 20s }

  claims:
    - id: the-other-tenant-waits
      statement: Beside the hung clients, another tenant's LIST or watch fails, or is delayed by more than 1 s.
      otherwise: Beside 6 or 60 hung clients, each LIST and watch of another tenant succeeds, and is delayed by at most 1 s.
      problem: confirmed
      confirmed: >-
        listFew.outcomes.applied + watchFew.outcomes.applied + listMany.outcomes.applied + watchMany.outcomes.applied < 20
        || [listFew.response.max, listMany.response.max].exists(time, time > duration("1s"))
        || [watchFew.response.max, watchMany.response.max].exists(time, time > duration("2s"))
      refuted: >-
        listFew.outcomes.applied + watchFew.outcomes.applied + listMany.outcomes.applied + watchMany.outcomes.applied == 20
        && watchFew.value == "ADDED" && watchMany.value == "ADDED"
        && [listFew.response.max, listMany.response.max].all(time, time <= duration("1s"))
        && [watchFew.response.max, watchMany.response.max].all(time, time <= duration("2s"))
      threshold: Kubernetes' objective for a request is 1 s. The server ends each of these watches after one more second.
      shows: { what: "the other tenant's slowest LIST beside 60 hung clients", value: listMany.response.max }
      expect: { bare: confirmed }

    - id: the-clients-hold-their-seats
      arms: *small
      control: true
      statement: Each LIST succeeds before the clients hang, and afterwards the API server rejects one of their own tenant.
      otherwise: LISTs fail before the clients hang, or the hung clients do not keep their seats.
      confirmed: calm.outcomes.applied == calm.attempts && ownList.status == 429
      refuted: calm.outcomes.applied < calm.attempts || ownList.status != 429

    - id: the-clients-hang
      arms: [default-levels]
      control: true
      statement: Without kab's level, each LIST succeeds before the clients hang, and the API server begins to respond to the first six of them.
      otherwise: kab's level is installed, LISTs fail before the clients hang, or the first six clients get no response that they could leave unread.
      confirmed: noLevel.status == 404 && calm.outcomes.applied == calm.attempts && hungLists.status == 200 && hungWatches.status == 200
      refuted: noLevel.status != 404 || calm.outcomes.applied < calm.attempts || hungLists.status != 200 || hungWatches.status != 200
