# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: design-faults
  title: The recommended design loses no write in 30 crashes
  summary: Does the recommended design stay correct while its servers crash?
spec:
  question: >-
    The recommended design runs on three etcd members and two API servers. Eight clients read, write and delete the
    same orders without a pause, and two clients watch. kab kills etcd's leader, a follower and an API server ten
    times each, one at a time. Then it injects each fault of the scenario `consistency` once more, and finally kills all three
    members at once. Is an acknowledged write lost, or a response wrong? The kernel's page cache survives a process
    crash, so this tests neither fsync nor a power failure. Objects with finalizers have one writer here;
    `design-remedies` tests several.
  headline: { what: violations in both histories, value: kills.violations + faults.violations }
  picture:
    shows: Eight clients read and write while kab crashes single servers, and then pauses and disconnects them. Then kab checks every response.
    note: A violation is a response that a correct database cannot return; a failed or slow request is none. Marks are the slowest requests of each moment.
    setups:
      - { label: Crashes, during: [kills], says: "{kills.violations} violations in {kills.ops.checked} responses" }
      - { label: Other faults, during: [faults], says: "{faults.violations} violations in {faults.ops.checked} responses" }
    timeline:
      rows: [{ label: Response time, latency: [kills, faults] }]
  tier: nightly
  systems: [bare]
  cluster:
    etcd: { members: 3 }
    apiserver: { replicas: 2 }
    controllerManager:
      flags: { controllers: "namespace-controller,garbage-collector-controller,resourcequota-controller" }
  entity:
    manifest: design/crd.yaml
    template:
      spec: { number: "{name}", customer: ann, quantity: "{number}", note: "{text}", address: { street: 1 Main Street, city: Springfield } }

  steps:
    - name: cancelled
      seed: { count: 10 }
    - name: tenant
      apply:
        manifests:
          - { apiVersion: v1, kind: Namespace, metadata: { name: "{namespace}", labels: { shop.example.com/tenant: "true" } } }
          - design/role.yaml
          - design/tenant/account.yaml
    - name: design
      apply:
        manifests:
          - design-guards/keep-data.yaml
          - design-guards/keep-fields.yaml
          - design-guards/metadata.yaml
          - design/priority.yaml
          - design-templates/tenant-priority.yaml
          - crds/large-quota.yaml
    # Otherwise, the controller manager needs up to 30 s to find the new kind.
    - name: discovered
      fault: { restart: kube-controller-manager }
    - name: counted
      request:
        as: admin
        path: "/api/v1/namespaces/{namespace}/resourcequotas/orders"
        select: /status/used/count~1orders.shop.example.com
        until: { status: 200, value: "10", atMost: 30s }
    - name: guarded
      request:
        as: admin
        server: 1
        method: DELETE
        path: "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/orders.shop.example.com?dryRun=All"
        until: { status: 403, atMost: 10s }
    # A planted loss: the check must report these orders as missing.
    - name: cancel
      load: { rate: 10/s, duration: 1s, mix: { delete: 1 }, keys: { of: cancelled, pick: sequential } }
    - name: kills
      history: { operations: 5000, faults: [killLeader, killFollower, killApiServer], rounds: 10, faultDuration: 500ms, deadline: 1s }
    - name: faults
      history: { operations: 5000, faults: [all], faultDuration: 3s, deadline: 1s }
    - name: write
      load: { rate: 40/s, duration: 12s, deadline: 5s, identities: 2 }
    - { name: killed0, parallel: true, after: 6s, fault: { kill: etcd } }
    - { name: killed1, parallel: true, after: 6s, fault: { kill: etcd-1 } }
    - { name: killed2, parallel: true, after: 6s, fault: { kill: etcd-2 } }
    - { name: back0, parallel: true, after: 7s, fault: { restart: etcd } }
    - { name: back1, parallel: true, after: 7s, fault: { restart: etcd-1 } }
    - { name: back2, parallel: true, after: 7s, fault: { restart: etcd-2 } }
    - name: readable
      request: { path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders?limit=1", until: { status: 200, atMost: 60s } }
    - name: stored
      check: { stored: write }
    - name: missed
      check: { stored: cancelled }

  claims:
    - id: no-write-is-lost
      statement: After 30 crashes of single servers and one of all etcd members, no acknowledged write is missing.
      otherwise: After the crashes, an acknowledged write is missing, or some responses contradict each other.
      problem: refuted
      oneOutcome: >-
        etcd promises this, so only a bug could lose a write. The same checks find the lost creates of kine v0.17.6.
      needs:
        - kills.violated || (kills.faults.effective == 30 && kills.ops.writes >= 1000)
        - write.stored.expected >= 100
      confirmed: kills.valid && write.stored.missing == 0
      refuted: kills.violated || write.stored.missing > 0
      shows: { what: acknowledged writes during the 30 crashes, value: kills.ops.writes }
      threshold: One missing write is a problem.
      expect: { bare: confirmed }

    - id: responses-are-correct
      statement: Under crashes, pauses and partitions, a correct database could have returned all responses.
      otherwise: Under crashes, pauses and partitions, some responses contradict each other.
      problem: refuted
      needs: [faults.violated || faults.ops.writes >= 100]
      confirmed: kills.valid && faults.valid
      refuted: kills.violated || faults.violated
      threshold: One violation is a problem.
      expect: { bare: confirmed }

    - id: writes-work-again
      statement: After each fault, every API server accepts writes again.
      otherwise: After a fault, an API server accepts no more writes.
      problem: refuted
      needs: [kills.faults.effective > 0]
      confirmed: kills.faults.unrecovered + faults.faults.unrecovered == 0 && readable.status == 200
      refuted: kills.faults.unrecovered + faults.faults.unrecovered > 0 || readable.status != 200
      shows: { what: longest time until every API server accepted writes after a crash, value: kills.recovery.max }

    - id: a-loss-is-found
      control: true
      statement: The check reports deleted orders as missing, so it would detect lost writes.
      otherwise: The check does not report all deleted orders as missing.
      needs: [cancel.ops.ok == 10]
      confirmed: cancelled.stored.missing == 10
      refuted: cancelled.stored.missing != 10

    - id: the-design-is-in-force
      control: true
      statement: Before the test, the quota counts the orders, and the policies reject a forbidden request.
      otherwise: Before the test, the quota or the policies are not active.
      confirmed: counted.found && guarded.status == 403
      refuted: "!counted.found || guarded.status != 403"
