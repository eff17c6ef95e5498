# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: poison-object
  title: Without field types in the CRD, one malformed object can keep typed clients from starting
  summary: Can one malformed object stop typed clients?
spec:
  risk: poison-object
  severity: minor
  question: >-
    kube-rs clients watch objects and decode them into their own type. Another client stores an
    object whose message is a number, not a text. In the original design, the CRD accepts any field
    (`x-kubernetes-preserve-unknown-fields`), and the webhook does not reject the object. Can new clients
    still start? etcd runs without fsync.
    In PostgreSQL, kab drops a CHECK constraint and stores the time `infinity`, which the gateway's type
    cannot hold. kab then requests five lists from the gateway.
    Not tested: a malformed NATS message.
  evidence:
    - says: A typed watcher fails if one object cannot be deserialised
      url: https://github.com/kube-rs/kube/issues/774
    - says: One invalid manifest sends a Go controller's watch into an endless loop of errors
      url: https://github.com/kubernetes/kubernetes/issues/57705
  mitigation: >-
    Define a schema that matches the type, from the first day. Not tested: let clients decode each
    object separately, so that only the malformed one fails.
  impact: outage
  affects: { when: "the CRD accepts values that a client's type cannot hold" }
  headline:
    what: typed clients that could not start (in PostgreSQL, failed lists without the constraint)
    value: late.watchers - late.openedWatchers
    of: late.watchers
    for: { conventional: lists.attempts - lists.outcomes.applied }
    better: lower
  remedies:
    - name: schema
      what: Declare the type of each field in the CRD's schema.
      cost: It does not repair stored objects, and it must be as strict as the type of every client.
      managed: true
      system: hardened
  picture:
    shows: One object with a value that the clients cannot decode, and what it does to them.
    setups:
      - { label: CRD without types, in: naive }
      - { label: CRD with types, in: hardened }
      - { label: PostgreSQL without a constraint, in: conventional }
    steps:
      - { label: Store the malformed object, value: poison, for: { conventional: poisonRow }, harm: works }
      - { label: New typed clients that cannot start, value: late.watchers - late.openedWatchers, harm: above 0 }
      - { label: List all rows, value: lists, harm: fails }
  tier: quick
  systems: [naive, hardened, conventional]
  # Speed and durability of etcd do not matter here.
  cluster: { etcd: { fsync: false } }

  steps:
    - name: typed
      systems: [naive, hardened, hardenedPolicy]
      subscribe: { count: 5, client: typed }
    # Control check: the same library, without a type.
    - name: dynamic
      systems: [naive, hardened, hardenedPolicy]
      subscribe: { count: 5, client: runtime }
    - name: before
      systems: [naive, hardened, hardenedPolicy]
      load: { rate: 10/s, duration: 3s, via: apiserver }
    - name: heard
      systems: [naive, hardened, hardenedPolicy]
      wait: { until: delivered, atMost: 10s }
    - name: poison
      systems: [naive, hardened, hardenedPolicy]
      request:
        via: apiserver
        method: POST
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos"
        body:
          apiVersion: k8sasbackend.com/v1
          kind: Todo
          metadata: { name: poison }
          spec: { message: 42, when: "2030-01-01T00:00:00Z" }
    # Clients start like this after each restart, and when their watch is too old to resume.
    - name: late
      systems: [naive, hardened, hardenedPolicy]
      subscribe: { count: 5, client: typed }
    - name: later
      systems: [naive, hardened, hardenedPolicy]
      load: { rate: 10/s, duration: 3s, via: apiserver }
    - name: settle
      systems: [naive, hardened, hardenedPolicy]
      wait: { until: delivered, atMost: 5s }

    - name: rows
      systems: [conventional]
      seed: { count: 30 }
    # A text column would store 42 as a text, so the malformed value is a time.
    - name: checkedRow
      systems: [conventional]
      sql:
        statement: INSERT INTO kab.todo (code, message, due) VALUES ('poison', 'text', 'infinity')
    - name: checkedLists
      systems: [conventional]
      request: { path: /api/todo, repeat: 5 }
    - name: unchecked
      systems: [conventional]
      sql: { as: admin, statement: "ALTER TABLE kab.todo DROP CONSTRAINT due_year" }
    - name: poisonRow
      systems: [conventional]
      sql:
        statement: INSERT INTO kab.todo (code, message, due) VALUES ('poison', 'text', 'infinity')
    - name: lists
      systems: [conventional]
      request: { path: /api/todo, repeat: 5 }

  claims:
    - id: nobody-can-begin
      systems: [naive, hardened, hardenedPolicy]
      statement: After an attempt to store a malformed object, no typed client can start.
      otherwise: After an attempt to store a malformed object, all typed clients can start.
      problem: confirmed
      # The API server must have stored or rejected the malformed object.
      needs: [poison.status == 201 || poison.status == 422, later.ops.ok >= 20]
      confirmed: late.openedWatchers == 0 && late.failedLists > 0
      refuted: late.openedWatchers == late.watchers
      threshold: All or none of the five clients. Anything in between is inconclusive.
      expect: { naive: confirmed, hardened: refuted }

    - id: nobody-can-list
      systems: [conventional]
      statement: Without the constraint, one malformed row makes each list that contains it fail.
      otherwise: Without the constraint, lists succeed despite a malformed row.
      problem: confirmed
      needs: [unchecked.ok, poisonRow.ok, lists.answered == 5]
      confirmed: lists.outcomes.applied == 0
      refuted: lists.outcomes.applied == 5
      threshold: >-
        All or none of the five lists.

    - id: lists-fail-despite-the-constraint
      systems: [conventional]
      statement: With the constraint, lists fail after an attempt to store a malformed row.
      otherwise: With the constraint, all lists succeed after an attempt to store a malformed row.
      problem: confirmed
      needs: [checkedLists.answered == 5]
      confirmed: checkedLists.outcomes.applied < 5
      refuted: checkedLists.outcomes.applied == 5
      baselineVariant: with its CHECK constraint
      shows: { what: failed lists, value: checkedLists.attempts - checkedLists.outcomes.applied, of: checkedLists.attempts }

    - id: who-runs-leaves-it-out
      statement: Typed kube-rs clients that already run never receive the malformed object.
      otherwise: >-
        Typed clients that already run receive every change, including the malformed object.
      problem: confirmed
      needs: [poison.status == 201, typed.openedWatchers == 5]
      systems: [naive]
      confirmed: typed.lost >= 5
      refuted: typed.lost == 0

    - id: without-a-type-nothing-is-missed
      systems: [naive, hardened, hardenedPolicy]
      statement: Clients without a type receive every change.
      otherwise: Clients without a type miss some changes.
      control: true
      needs: [later.ops.ok >= 20, dynamic.openedWatchers == 5]
      confirmed: dynamic.delivered == dynamic.expected
      refuted: dynamic.delivered < dynamic.expected

    - id: the-constraint-protects
      systems: [conventional]
      statement: With the constraint, PostgreSQL rejects the malformed row, and all lists succeed.
      otherwise: With the constraint, PostgreSQL stores the malformed row, or lists fail.
      control: true
      confirmed: checkedRow.state == "23514" && checkedLists.outcomes.applied == 5
      refuted: checkedRow.ok || checkedLists.outcomes.applied < 5
