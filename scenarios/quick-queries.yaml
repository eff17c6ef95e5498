# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: quick-queries
  title: A query for ten objects costs more CPU time as the collection grows
  summary: Does the load of a query grow with the number of objects? A short form of no-index-no-join.
spec:
  risk: no-index-no-join
  severity: major
  question: >-
    An application searches ten objects with a certain date, at five sizes from 1,000 objects to
    20,000. Kubernetes uses a selectable field, and PostgreSQL an index. Does the query then use more CPU
    time? `no-index-no-join` tests larger collections and other queries.
  evidence:
    - says: Selectable fields of custom resources are filtered, not indexed
      url: https://github.com/kubernetes/enhancements/issues/4358
  mitigation: Read custom resources by name, and divide them into namespaces by a value that never changes.
  noRemedy: >-
    The API server finds custom resources by namespace and name only. An index of any other field needs a
    copy of the data outside the API server, which this scenario does not test.
  impact: cost
  affects: { when: clients without a cache of their own often search a large collection }
  headline:
    what: CPU time of gateway and servers for a query for 10 of 20,000 objects
    value: askLarge.cost.cpuPerOp
  picture:
    shows: A query finds the same ten objects, while the collection grows.
    note: The query filters by a field. Each point is the mean of many queries, for the application and all servers together.
    setups: [{ label: Kubernetes, in: hardened }, { label: PostgreSQL with an index, in: conventional }]
    curve:
      x: objects in the collection
      y: CPU time per query
      points:
        - { at: 1000, value: askSmall.cost.cpuPerOp }
        - { at: 5000, value: ask5000.cost.cpuPerOp }
        - { at: 10000, value: ask10000.cost.cpuPerOp }
        - { at: 15000, value: ask15000.cost.cpuPerOp }
        - { at: 20000, value: askLarge.cost.cpuPerOp }
  tier: quick
  systems: [hardened, conventional]

  # Like `copy`, the SQL statements skip validation and notifications.
  # The rows have different dates. If nearly all have one, PostgreSQL stops reusing its plan in the larger tables, and planning doubles its CPU time.
  steps:
    - name: wanted
      request:
        method: POST
        path: /api/todo
        body: { code: "wanted-{i}", message: find me, when: "2061-01-01T00:00:00Z" }
        repeat: 10
    - name: other
      systems: [naive, hardened]
      request:
        method: POST
        path: /api/todo
        body: { code: other-000000, message: one of many, when: "2030-01-01T00:00:00Z" }
    - name: toSmall
      systems: [naive, hardened]
      copy: { of: &other "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/other-000000", count: 989 }
    - name: rowsSmall
      systems: [conventional]
      sql:
        as: admin
        statement: >-
          SET session_replication_role = replica;
          INSERT INTO kab.todo (tenant, code, message, due, revision)
          SELECT '{namespace}', 'other-' || n, 'one of many', date '2030-01-01' + n * interval '1 hour', 0
          FROM generate_series(1, 990) n;
          ANALYZE kab.todo;
          SELECT FROM kab.todo WHERE tenant = '{namespace}'
        deadline: 60s
    - name: askSmall
      request: &ask
        path: "/api/todo?when=2061-01-01T00:00:00Z"
        select: /items
        repeat: 4000
        within: 4s
        deadline: 60s
    - name: to5000
      systems: [naive, hardened]
      copy: { of: *other, count: 4000, from: 1000 }
    - name: rows5000
      systems: [conventional]
      sql:
        as: admin
        statement: >-
          SET session_replication_role = replica;
          INSERT INTO kab.todo (tenant, code, message, due, revision)
          SELECT '{namespace}', 'other-' || n, 'one of many', date '2030-01-01' + n * interval '1 hour', 0 FROM generate_series(991, 4990) n;
          ANALYZE kab.todo
        deadline: 60s
    # Loading the copies must not count as the cost of the queries.
    - { name: calm5000, wait: { until: elapsed, atMost: 1s } }
    - { name: ask5000, request: { <<: *ask, within: 2s } }
    - name: to10000
      systems: [naive, hardened]
      copy: { of: *other, count: 5000, from: 5000 }
    - name: rows10000
      systems: [conventional]
      sql:
        as: admin
        statement: >-
          SET session_replication_role = replica;
          INSERT INTO kab.todo (tenant, code, message, due, revision)
          SELECT '{namespace}', 'other-' || n, 'one of many', date '2030-01-01' + n * interval '1 hour', 0 FROM generate_series(4991, 9990) n;
          ANALYZE kab.todo
        deadline: 60s
    - { name: calm10000, wait: { until: elapsed, atMost: 1s } }
    - { name: ask10000, request: { <<: *ask, within: 2s } }
    - name: to15000
      systems: [naive, hardened]
      copy: { of: *other, count: 5000, from: 10000 }
    - name: rows15000
      systems: [conventional]
      sql:
        as: admin
        statement: >-
          SET session_replication_role = replica;
          INSERT INTO kab.todo (tenant, code, message, due, revision)
          SELECT '{namespace}', 'other-' || n, 'one of many', date '2030-01-01' + n * interval '1 hour', 0 FROM generate_series(9991, 14990) n;
          ANALYZE kab.todo
        deadline: 60s
    - { name: calm15000, wait: { until: elapsed, atMost: 1s } }
    - { name: ask15000, request: { <<: *ask, within: 2s } }
    - name: toLarge
      systems: [naive, hardened]
      copy: { of: *other, count: 5000, from: 15000 }
    - name: rowsLarge
      systems: [conventional]
      sql:
        as: admin
        statement: >-
          SET session_replication_role = replica;
          INSERT INTO kab.todo (tenant, code, message, due, revision)
          SELECT '{namespace}', 'other-' || n, 'one of many', date '2030-01-01' + n * interval '1 hour', 0
          FROM generate_series(14991, 19990) n;
          ANALYZE kab.todo;
          SELECT FROM kab.todo WHERE tenant = '{namespace}'
        deadline: 60s
    - name: calm
      wait: { until: elapsed, atMost: 2s }
    - name: askLarge
      request: *ask

  claims:
    - id: cost-grows
      statement: With 20 times as many objects, a query uses more than three times the CPU time.
      otherwise: With 20 times as many objects, a query uses less than twice the CPU time.
      problem: confirmed
      needs:
        - askSmall.outcomes.applied == askSmall.attempts
        - askLarge.outcomes.applied == askLarge.attempts
      confirmed: askLarge.cost.cpuPerOp > askSmall.cost.cpuPerOp + askSmall.cost.cpuPerOp + askSmall.cost.cpuPerOp
      refuted: askLarge.cost.cpuPerOp < askSmall.cost.cpuPerOp + askSmall.cost.cpuPerOp
      threshold: As in `no-index-no-join`. A factor between two and three decides nothing.
      expect: { naive: confirmed, hardened: confirmed, conventional: refuted }

    - id: the-query-finds-ten
      control: true
      statement: The queries return the ten objects.
      otherwise: A query returns more or fewer than ten objects.
      confirmed: "[askSmall.count, ask5000.count, ask10000.count, ask15000.count, askLarge.count].all(count, count == 10)"
      refuted: "[askSmall.count, ask5000.count, ask10000.count, ask15000.count, askLarge.count].exists(count, count != 10)"

    - id: the-table-is-filled
      control: true
      systems: [conventional]
      statement: The table has 20,000 rows.
      otherwise: The table has fewer than 20,000 rows.
      confirmed: rowsLarge.rows >= 20000
      refuted: rowsLarge.rows < 20000
