# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: memory-crash-loop
  title: One large kind keeps the API server in a crash loop, even without the application
  summary: What happens when a kind no longer fits into the API server's memory, and how do you get out?
spec:
  risk: memory-crash-loop
  severity: critical
  question: >-
    An application stores 9,000 objects, each with 250 small records. Those 100 MB are a twentieth of etcd's quota, and the only API
    server has 2 GiB. Then the application stops, and the API server restarts. Only the cluster's own controllers, such
    as the garbage collector, still ask for the kind. Does the API server run out of memory again, and which commands
    end that? For the last of them, kab starts the loop a second time. kab sends 1,000 of the creates to the API server, and writes the other objects directly into etcd. A killed
    server starts again within 2 s; a kubelet would wait up to five minutes. PostgreSQL and NATS have the same data and
    limit, and both crash. etcd runs without fsync.
  evidence:
    - says: The garbage collector's request for metadata makes the API server load all objects of a kind
      url: https://github.com/kubernetes/kubernetes/issues/142062
    - says: A misconfigured issuer kept creating requests, until the API servers ran out of memory
      url: https://github.com/cert-manager/website/issues/1625
  mitigation: >-
    Choose a ResourceQuota by the API server's memory, not by etcd's quota.
  impact: outage
  affects: { when: the objects of a kind can grow to a twentieth of the API server's memory }
  headline:
    what: kills for lack of memory after the application has stopped
    value: alone.server.memory.kills
    for: { conventional: server.memory.kills }
  remedies:
    - name: quota
      what: Limit the number of objects with a ResourceQuota, here to 2,500.
      cost: The API server rejects further creates. The schema must limit the size of each object, too.
      managed: true
      set: { steps.alone.request.repeat: 180, steps.served.request.until.atMost: 5m }
      expect: refuted
      overhead: { what: creates that did not succeed, value: more.ops.sent - more.ops.ok }
    - name: go-memory-limit
      what: Set `GOMEMLIMIT` to 90 % of the limit, so that Go collects garbage sooner.
      cost: Collecting garbage uses more CPU time.
      tradeOff: It only postpones the outage, until the objects alone fill the limit.
      managed: false
      set: { cluster.apiserver.goMemLimit: 1843MiB, steps.alone.request.repeat: 180, steps.served.request.until.atMost: 5m }
    - name: no-cache-for-the-kind
      what: Start the API server with `--watch-cache-sizes=shipments.shop.example.com#0`.
      cost: etcd then serves each watch of the kind, and the API server must decode all objects for each LIST with a selector.
      tradeOff: The help of this flag excludes custom resources, so a later version may ignore it.
      managed: false
      set:
        cluster.apiserver.flags.watch-cache-sizes: "shipments.shop.example.com#0"
        steps.alone.request.repeat: 180
        # Without the cache, a LIST with a selector can reach the API server's timeout.
        steps.served.request.path: "/apis/shop.example.com/v1/namespaces/{namespace}/shipments?limit=1"
  picture:
    shows: An application stores too many objects and stops. Only the cluster's own controllers still ask for them.
    note: A killed server starts again within 2 s. A kubelet would wait up to five minutes.
    setups:
      - { label: "9,000 nested objects of 10 kB", says: "crashes after the application stopped: {headline}" }
      - { label: "A ResourceQuota allows only 2,500", in: quota, says: "crashes after the application stopped: {headline}" }
    timeline:
      during: [crash, alone]
      shade: []
      phases: [{ label: "after one restart, and without the application", steps: [alone] }]
      rows:
        - { label: Memory of the API server, level: apiServerMemory }
  tier: nightly
  systems: [bare, conventional]
  cluster:
    memory: { limit: 2GiB, maxBackoff: 2s }
    etcd: { fsync: false }
    controllerManager:
      flags: { controllers: "namespace-controller,garbage-collector-controller,resourcequota-controller" }
  entity:
    manifest: crds/shipments.yaml
    template:
      spec:
        note: "{text}"
        records: [{ "{repeat:250..250}": { sku: "{digits:10000000..99999999}", count: "{number:10..99}", bin: "{digits:10..99}" } }]

  steps:
    - { name: lease, systems: [bare], apply: { manifests: [crds/controller-lease.yaml] } }
    - { name: model, systems: [bare], seed: { count: 1 } }
    - name: made
      systems: [bare]
      request: { via: apiserver, path: &all "/apis/shop.example.com/v1/namespaces/{namespace}/shipments", select: /items/0/metadata/name }
    - name: some
      systems: [bare]
      copy: { of: &model "/apis/shop.example.com/v1/namespaces/{namespace}/shipments/{made}", count: 1999 }
    - name: limited
      systems: [bare]
      arms: [quota]
      apply:
        manifests:
          - { apiVersion: v1, kind: ResourceQuota, metadata: { name: shipments }, spec: { hard: { count/shipments.shop.example.com: "2500" } } }
    # Otherwise, the controller manager can need minutes to discover the new kind.
    - { name: discovered, systems: [bare], fault: { restart: kube-controller-manager } }
    - name: counted
      systems: [bare]
      arms: [quota]
      request:
        via: apiserver
        as: admin
        path: "/api/v1/namespaces/{namespace}/resourcequotas/shipments"
        select: /status/used/count~1shipments.shop.example.com
        until: { status: 200, found: true, atMost: 2m }
    - name: growing
      systems: [bare]
      request: &renewals
        via: apiserver
        as: admin
        method: PATCH
        path: /apis/coordination.k8s.io/v1/namespaces/kube-system/leases/kab-controller
        headers: { Impersonate-User: "system:kube-controller-manager" }
        body: { spec: { holderIdentity: "renewal-{i}" } }
        rate: 2/s
        repeat: 700
        whileOthersRun: true
    - name: more
      systems: [bare]
      parallel: true
      load: { arrivals: { closed: { clients: 4, until: { operations: 1000 } } }, via: apiserver, retries: 10 }
    - { name: grown, systems: [bare], arms: &unlimited [problem, go-memory-limit, no-cache-for-the-kind], request: *renewals }
    - { name: rest, systems: [bare], arms: *unlimited, parallel: true, copy: { of: *model, from: 2000, count: 6000 } }
    - { name: up, systems: [bare], request: { via: apiserver, as: admin, path: /version, until: { status: 200, atMost: 2m } } }
    - { name: crash, systems: [bare], fault: { kill: kube-apiserver } }
    # Three minutes, because a controller can back off for one. With a remedy, half of that, because `served` loads the kind anyway.
    - { name: alone, systems: [bare], request: { <<: *renewals, repeat: 360, whileOthersRun: false } }
    # A selector that matches nothing: the response is small, but it needs the whole kind.
    - name: served
      systems: [bare]
      request: &served
        via: apiserver
        as: admin
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/shipments?labelSelector=none%3Dsuch"
        until: { status: 200, atMost: 30s }
        deadline: 30s

    # The ways out. First `kubectl delete --raw` of the collection.
    - name: deleted
      systems: [bare]
      arms: [problem]
      request: { via: apiserver, as: admin, method: DELETE, path: *all, until: { status: 200, atMost: 60s }, deadline: 60s }
    - name: left
      systems: [bare]
      arms: [problem]
      request:
        via: apiserver
        as: admin
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/shipments?limit=1"
        select: /metadata/remainingItemCount
        until: { status: 200, atMost: 60s }
    - name: hidden
      systems: [bare]
      arms: [problem]
      request: &hide
        via: apiserver
        as: admin
        method: PATCH
        path: /apis/apiextensions.k8s.io/v1/customresourcedefinitions/shipments.shop.example.com
        headers: { content-type: application/json-patch+json }
        body: [{ op: replace, path: /spec/versions/0/served, value: false }]
        until: { status: 200, atMost: 2m }
    # The server may still be loading the objects.
    - { name: hiding, systems: [bare], arms: [problem], request: { <<: *renewals, repeat: 30, whileOthersRun: false } }
    - { name: whileHidden, systems: [bare], arms: [problem], request: { <<: *renewals, repeat: 130, whileOthersRun: false } }
    - { name: purged, systems: [bare], arms: [problem], etcd: deleteObjects }
    - name: shown
      systems: [bare]
      arms: [problem]
      request: { <<: *hide, body: [{ op: replace, path: /spec/versions/0/served, value: true }] }
    - { name: servedAgain, systems: [bare], arms: [problem], request: *served }

    # The same loop again, which a user now ends with the CRD alone, and without losing the objects that should stay.
    - name: originals
      systems: [bare]
      arms: [problem]
      apply:
        manifests:
          - &original
            apiVersion: shop.example.com/v1
            kind: Shipment
            metadata: { name: kept-0 }
            spec: { note: original, records: [{ "{repeat:250..250}": { sku: "12345{n}", count: 10, bin: "12" } }] }
          - { <<: *original, metadata: { name: surplus-0 } }
    - { name: wanted, systems: [bare], arms: [problem], copy: { of: "/apis/shop.example.com/v1/namespaces/{namespace}/shipments/kept-0", count: 1999 } }
    - { name: surplus, systems: [bare], arms: [problem], copy: { of: "/apis/shop.example.com/v1/namespaces/{namespace}/shipments/surplus-0", count: 6999 } }
    - { name: upAgain, systems: [bare], arms: [problem], request: { via: apiserver, as: admin, path: /version, until: { status: 200, atMost: 2m } } }
    - { name: crashAgain, systems: [bare], arms: [problem], fault: { kill: kube-apiserver } }
    - { name: looping, systems: [bare], arms: [problem], request: { <<: *served, until: { status: 200, atMost: 40s } } }
    - name: fieldHidden
      systems: [bare]
      arms: [problem]
      request:
        <<: *hide
        body: [{ op: move, from: &records /spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/records, path: &parked /spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/parked }]
    - { name: servedSmall, systems: [bare], arms: [problem], request: { <<: *served, until: { status: 200, atMost: 2m } } }
    - name: touched
      systems: [bare]
      arms: [problem]
      request: { via: apiserver, method: PATCH, path: &touched "/apis/shop.example.com/v1/namespaces/{namespace}/shipments/kept-1", body: { metadata: { labels: { a: b } } } }
    - name: thinned
      systems: [bare]
      arms: [problem]
      request: { via: apiserver, method: DELETE, path: "/apis/shop.example.com/v1/namespaces/{namespace}/shipments/surplus-{i}", repeat: 7000, inFlight: 8 }
    - name: fieldShown
      systems: [bare]
      arms: [problem]
      request: { <<: *hide, body: [{ op: move, from: *parked, path: *records }] }
    - name: untouched
      systems: [bare]
      arms: [problem]
      request: { via: apiserver, path: "/apis/shop.example.com/v1/namespaces/{namespace}/shipments/kept-2", select: /spec/records, until: { status: 200, value: "250", atMost: 1m } }
    - { name: restored, systems: [bare], arms: [problem], request: { <<: *renewals, repeat: 30, whileOthersRun: false } }
    - name: whole
      systems: [bare]
      arms: [problem]
      wait: { until: "has(object.spec.records) && size(object.spec.records) == 250", atMost: 10s }
    - { name: erased, systems: [bare], arms: [problem], request: { via: apiserver, path: *touched, select: /spec/records } }
    - { name: remaining, systems: [bare], arms: [problem], request: { via: apiserver, path: "/apis/shop.example.com/v1/namespaces/{namespace}/shipments?limit=1", select: /metadata/remainingItemCount } }

    - { name: rows, systems: [conventional], seed: { count: 9000, payload: { records: 250 } } }
    - { name: write, systems: [conventional], load: { rate: 2/s, duration: 15s, payload: { records: 250 } } }
    - { name: databaseCrash, systems: [conventional], parallel: true, after: 3s, fault: { kill: postgres } }
    - { name: brokerCrash, systems: [conventional], parallel: true, after: 3s, fault: { kill: nats-server } }
    - name: read
      systems: [conventional]
      request: { path: "/api/todo?limit=500", allPages: true, until: { status: 200, atMost: 2m }, deadline: 60s }

  claims:
    - id: it-crashes-without-the-application
      systems: [bare]
      statement: After a restart, the API server runs out of memory again, although the application sends no request.
      otherwise: After a restart, the API server stays below its memory limit, and serves the kind.
      problem: confirmed
      confirmed: alone.server.memory.kills > 0
      refuted: alone.server.memory.kills == 0 && served.status == 200
      shows: { what: Lease renewals that failed, value: alone.attempts - alone.outcomes.applied, of: alone.attempts }
      expect: { bare: confirmed }

    - id: deleting-ends-it
      systems: [bare]
      arms: [problem]
      statement: A user can delete the collection through the API server within a minute.
      otherwise: Deleting the collection through the API server does not succeed within a minute.
      problem: refuted
      confirmed: deleted.outcomes.applied == 1
      refuted: deleted.outcomes.applied == 0
      shows: { what: objects that are left, value: left.number + 1.0 }

    - id: hiding-ends-it
      systems: [bare]
      arms: [problem]
      statement: "After a user sets `served: false` in the CRD, the kills end. The application then has no access to its objects."
      otherwise: "The kills continue after a user sets `served: false` in the CRD."
      problem: refuted
      needs: [hidden.status == 200]
      confirmed: whileHidden.server.memory.kills == 0
      refuted: whileHidden.server.memory.kills > 0
      threshold: 65 s, because a controller retries at least once a minute.

    - id: etcd-ends-it
      systems: [bare]
      arms: [problem]
      statement: After an administrator deletes the objects in etcd, the API server serves the kind again.
      otherwise: Even after an administrator deletes the objects in etcd, the API server does not serve the kind.
      problem: refuted
      needs: [shown.status == 200]
      confirmed: servedAgain.outcomes.applied == 1
      refuted: servedAgain.outcomes.applied == 0

    - id: hiding-the-field-ends-it
      systems: [bare]
      arms: [problem]
      statement: >-
        After a user hides the large field in the CRD, the kills end, and 7,000 objects can be deleted. With the field restored,
        all objects that no client wrote still have their records.
      otherwise: Hiding the large field in the CRD does not end the kills, or objects that no client wrote lose their records.
      problem: refuted
      needs: [looping.server.memory.kills > 0, fieldHidden.status == 200]
      confirmed: >-
        servedSmall.status == 200 && thinned.outcomes.applied == 7000 && thinned.server.memory.kills + restored.server.memory.kills == 0
        && untouched.count == 250 && remaining.number == 1999.0 && whole.missing <= 1
      refuted: >-
        servedSmall.status != 200 || thinned.outcomes.applied < 7000 || thinned.server.memory.kills + restored.server.memory.kills > 0
        || untouched.count != 250 || remaining.number != 1999.0 || whole.missing > 1
      shows: { what: peak memory while the field is hidden, value: thinned.server.memory.peak }
      threshold: Of the 2,000 objects that stay, kab writes one on purpose.

    - id: a-write-erases-the-hidden-field
      systems: [bare]
      arms: [problem]
      statement: While the field is hidden, any write of an object, even of a label, erases its records for good.
      otherwise: An object that gets a label while the field is hidden keeps its records.
      problem: confirmed
      needs: [touched.status == 200, untouched.count == 250, erased.status == 200]
      confirmed: "!erased.found"
      refuted: erased.found

    - id: the-baseline-runs-out-too
      systems: [conventional]
      statement: With the same data, PostgreSQL or NATS runs out of memory.
      otherwise: After both crash, PostgreSQL and NATS stay below the limit, and a client can read all objects.
      problem: confirmed
      confirmed: server.memory.kills > 0
      refuted: server.memory.kills == 0 && read.status == 200
      shows: { what: time in which writes failed, value: write.failingFor }

    - id: a-small-kind-fits
      systems: [bare]
      control: true
      statement: With up to 3,000 objects, the API server stays below its limit.
      otherwise: The API server runs out of memory with 3,000 objects or fewer.
      needs: [more.ops.ok > 0]
      confirmed: more.server.memory.kills == 0
      refuted: more.server.memory.kills > 0
