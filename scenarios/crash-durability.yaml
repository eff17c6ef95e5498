# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: crash-durability
  title: Acknowledged writes are missing after a run with process crashes
  summary: Does a process crash of the database lose acknowledged writes?
spec:
  risk: crash-durability
  severity: major
  question: >-
    While clients create objects, kab kills the database process with SIGKILL and restarts it. On
    Kubernetes, it then does the same to the API server. Are all acknowledged creates stored? Can
    clients safely retry the others? The kernel's page cache survives a process crash, so this
    tests neither fsync nor a power failure. Each process crashes once. etcd has one member by default;
    of several, kab kills only the first, which need not be the leader.
  evidence:
    - says: etcd promises that an acknowledged write survives a crash
      url: https://etcd.io/docs/v3.6/learning/api_guarantees/
    - says: Members of etcd 3.5.0 to 3.5.2 could disagree about their data after a crash under load
      url: https://github.com/etcd-io/etcd/issues/13766
  mitigation: >-
    Retry a create with an unknown outcome under the same name. Store a request ID in the object, and after
    409 AlreadyExists read it back, because another client may have taken the name. Not tested: keep fsync on, etcd's default, to survive a power failure.
  impact: dataLoss
  affects: { when: the database process can crash while clients write }
  headline:
    what: acknowledged writes that are missing at the end
    value: before.stored.missing + write.stored.missing
    of: before.stored.expected + write.stored.expected
  picture:
    shows: Clients create objects while kab kills the database or the API server. Afterwards, kab looks for every create that was acknowledged.
    note: A create that failed or has an unknown outcome is no lost write, because its client knows. Power loss was not tested.
    setups:
      - { label: "Kubernetes, after crashes of etcd and of the API server" }
      - { label: "PostgreSQL, after a crash", in: conventional }
    bars:
      - label: Acknowledged creates that are still stored
        value: before.stored.expected + write.stored.expected - before.stored.missing - write.stored.missing
        of: &acknowledged before.stored.expected + write.stored.expected
      - { label: Acknowledged creates that are lost, value: before.stored.missing + write.stored.missing, of: *acknowledged, harm: above 0 }
  tier: quick
  systems: [hardened, conventional]

  steps:
    # A planted loss: the check must report these objects as missing.
    - name: cancelled
      seed: { count: 10 }
    - name: cancel
      load: { rate: 10/s, duration: 1s, mix: { delete: 1 }, keys: { of: cancelled, pick: sequential } }
    - name: before
      load: { rate: 40/s, duration: 3s }
    - name: write
      load: { rate: 40/s, duration: 15s, deadline: 5s }
    # Creates with names that the client chooses, so that it can retry them.
    - name: orders
      parallel: true
      request:
        method: POST
        path: /api/todo
        body: { code: "order-{i}", message: "order {i}", when: "2041-02-02T00:00:00Z" }
        repeat: 150
        rate: 10/s
        deadline: 5s
    - name: etcdKilled
      systems: [naive, hardened]
      parallel: true
      after: 3s
      fault: { kill: etcd }
    - name: etcdBack
      systems: [naive, hardened]
      parallel: true
      after: 5s
      fault: { restart: etcd }
    - name: apiserverKilled
      systems: [naive, hardened]
      parallel: true
      after: 9s
      fault: { kill: kube-apiserver }
    - name: apiserverBack
      systems: [naive, hardened]
      parallel: true
      after: 10s
      fault: { restart: kube-apiserver }
    - name: postgresKilled
      systems: [conventional]
      parallel: true
      after: 3s
      fault: { kill: postgres }
    - name: postgresBack
      systems: [conventional]
      parallel: true
      after: 5s
      fault: { restart: postgres }
    - name: readable
      request: { path: "/api/todo?when=2041-02-02T00:00:00Z", until: { status: 200, atMost: 60s } }
    - name: after
      load: { rate: 40/s, duration: 3s }
    # The client sends every create again, as if it had received no response at all.
    - name: retried
      request:
        method: POST
        path: /api/todo
        body: { code: "order-{i}", message: "order {i}", when: "2041-02-02T00:00:00Z" }
        repeat: 150
    - name: storedOrders
      request: { path: "/api/todo?when=2041-02-02T00:00:00Z&limit=500", select: /items }
    - name: storedCancelled
      check: { stored: cancelled }
    - name: storedBefore
      check: { stored: before }
    - name: storedWrite
      check: { stored: write }

  claims:
    - id: acknowledged-writes-are-lost
      statement: After the process crashes, some acknowledged writes are missing.
      otherwise: After the process crashes, every acknowledged write is stored.
      problem: confirmed
      oneOutcome: >-
        Both databases write their log before they respond, so only a bug could lose a write here.
        A control check shows that kab finds missing objects.
      needs:
        - write.ops.ok >= 50
        - write.ops.failed + write.ops.indeterminate > 0
        - write.stored.expected > 0
      confirmed: before.stored.missing > 0 || write.stored.missing > 0
      refuted: before.stored.missing == 0 && write.stored.missing == 0
      threshold: One missing write is a problem.
      expect: { naive: refuted, hardened: refuted, conventional: refuted }

    - id: unacknowledged-writes-are-stored
      statement: Some writes are stored although the client got no response or an error.
      otherwise: None of the writes without a successful response is stored.
      # A write with an unknown outcome may be stored, in any database.
      problem: never
      needs: [write.ops.failed + write.ops.indeterminate > 0]
      confirmed: write.stored.failedPresent + write.stored.indeterminatePresent > 0
      refuted: write.stored.failedPresent + write.stored.indeterminatePresent == 0
      threshold: One such write confirms this. Whether there is one depends on the moment of the crash.

    - id: a-retry-stores-once
      statement: After a retry with the same name, each create is stored exactly once.
      otherwise: After a retry with the same name, a create is missing or was accepted twice.
      problem: refuted
      needs:
        - orders.outcomes.applied > 0
        - orders.outcomes.applied < orders.attempts
        - retried.outcomes.applied + retried.outcomes.conflict == orders.attempts
      confirmed: storedOrders.count == orders.attempts && retried.outcomes.conflict >= orders.outcomes.applied
      refuted: storedOrders.count != orders.attempts || retried.outcomes.conflict < orders.outcomes.applied
      expect: { hardened: confirmed, conventional: confirmed }
      # The naive gateway returns 400 for every error, so a client cannot recognize a conflict.
      systems: [hardened, conventional]

    - id: writes-work-again
      statement: After the restarts, at least 100 of 120 writes succeed.
      otherwise: After the restarts, more than 20 of 120 writes still fail.
      problem: refuted
      needs: [write.ops.failed + write.ops.indeterminate > 0]
      confirmed: after.ops.ok >= 100
      refuted: after.ops.ok < 100
      expect: { naive: confirmed, hardened: confirmed, conventional: confirmed }

    - id: writes-work-without-a-crash
      statement: Before the crashes, every write succeeds.
      otherwise: Some writes fail before the crashes.
      control: true
      confirmed: before.ops.ok == 120
      refuted: before.ops.ok < 120

    - id: a-loss-is-found
      statement: The check reports deleted objects as missing, so it would detect lost writes.
      otherwise: The check does not report all deleted objects as missing.
      control: true
      needs: [cancel.ops.ok == 10]
      confirmed: cancelled.stored.missing == 10
      refuted: cancelled.stored.missing != 10
