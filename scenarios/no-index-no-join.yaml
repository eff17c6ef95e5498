# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: no-index-no-join
  title: Query cost grows with the number of objects in the namespace
  summary: Does a query for ten objects cost more when more other objects exist?
spec:
  risk: no-index-no-join
  severity: major
  question: >-
    An application searches ten objects with a certain date. With an index, the cost hardly depends
    on the number of other objects. Does it grow here, from 1,000 to 50,000 objects in one
    namespace? Kubernetes uses a selectable field, and PostgreSQL an index. Can a query select a range
    of dates? The API has no request for a join, so none is measured.
  evidence:
    - says: >-
        Selectable fields of custom resources are filtered, not indexed, and there are at most eight
      url: https://github.com/kubernetes/enhancements/issues/4358
  mitigation: >-
    Read custom resources by name, and divide them into namespaces by a value that never changes. A
    label is no index. Not tested: search a copy that a watch fills, either an informer's cache with an
    index or a database. Such a copy can be stale.
  noRemedy: >-
    The API server finds custom resources by namespace and name only, and neither can change. An index
    of any other field needs a copy of the data outside the API server. Controllers usually keep one in
    an informer's cache, which kab did not test.
  impact: cost
  affects: { when: clients without a cache of their own often search a large collection }
  headline:
    what: response time of a query for 10 of 50,000 objects, median
    value: askLarge.response.p50
  tier: nightly
  systems: [hardened, conventional]

  # The database grows from 1,000 to 10,000 and then 50,000 objects. Like `copy`, the SQL statements
  # skip validation and notifications.
  steps:
    - name: wanted
      request:
        method: POST
        path: /api/todo
        body: { code: "wanted-{i}", message: find me, when: "2061-01-01T00:00:00Z" }
        repeat: 10
    - name: labelled
      systems: [naive, hardened]
      request:
        via: apiserver
        method: PATCH
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/wanted-{i}"
        body: { metadata: { labels: { is: wanted } } }
        repeat: 10
    - name: other
      systems: [naive, hardened]
      request:
        method: POST
        path: /api/todo
        body: { code: other-000000, message: one of many, when: "2030-01-01T00:00:00Z" }

    - name: toSmall
      systems: [naive, hardened]
      copy:
        of: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/other-000000"
        count: 989
    - name: rowsSmall
      systems: [conventional]
      sql:
        as: admin
        statement: >-
          SET session_replication_role = replica;
          INSERT INTO kab.todo (tenant, code, message, due, revision)
          SELECT '{namespace}', 'other-' || n, 'one of many', '2030-01-01', 0
          FROM generate_series(1, 990) n;
          ANALYZE kab.todo;
          SELECT FROM kab.todo WHERE tenant = '{namespace}'
        deadline: 60s
    # Through the gateway, like the application.
    - name: askSmall
      request:
        path: "/api/todo?when=2061-01-01T00:00:00Z"
        select: /items
        repeat: 4000
        within: 3s
        deadline: 60s
    - name: labelSmall
      systems: [naive, hardened]
      request:
        via: apiserver
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos?labelSelector=is=wanted"
        select: /items
        repeat: 20
    - name: nameSmall
      request: { path: /api/todo/wanted-0, select: /code, repeat: 4000, within: 3s }

    - name: toMedium
      systems: [naive, hardened]
      copy:
        of: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/other-000000"
        count: 9000
        from: 1000
    - name: rowsMedium
      systems: [conventional]
      sql:
        as: admin
        statement: >-
          SET session_replication_role = replica;
          INSERT INTO kab.todo (tenant, code, message, due, revision)
          SELECT '{namespace}', 'other-' || n, 'one of many', '2030-01-01', 0
          FROM generate_series(991, 9990) n;
          ANALYZE kab.todo;
          SELECT FROM kab.todo WHERE tenant = '{namespace}'
        deadline: 60s
    - name: askMedium
      request:
        path: "/api/todo?when=2061-01-01T00:00:00Z"
        select: /items
        repeat: 4000
        within: 3s
        deadline: 60s
    - name: labelMedium
      systems: [naive, hardened]
      request:
        via: apiserver
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos?labelSelector=is=wanted"
        select: /items
        repeat: 20

    - name: toLarge
      systems: [naive, hardened]
      copy:
        of: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/other-000000"
        count: 40000
        from: 10000
    - name: rowsLarge
      systems: [conventional]
      sql:
        as: admin
        statement: >-
          SET session_replication_role = replica;
          INSERT INTO kab.todo (tenant, code, message, due, revision)
          SELECT '{namespace}', 'other-' || n, 'one of many', '2030-01-01', 0
          FROM generate_series(9991, 49990) n;
          ANALYZE kab.todo;
          SELECT FROM kab.todo WHERE tenant = '{namespace}'
        deadline: 60s
    # The CPU time of the writes must not count for the queries.
    - name: calmLarge
      wait: { until: elapsed, atMost: 2s }
    - name: askLarge
      request:
        path: "/api/todo?when=2061-01-01T00:00:00Z"
        select: /items
        repeat: 4000
        within: 3s
        deadline: 60s
    - name: labelLarge
      systems: [naive, hardened]
      request:
        via: apiserver
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos?labelSelector=is=wanted"
        select: /items
        repeat: 20
    - name: nameLarge
      request: { path: /api/todo/wanted-0, select: /code, repeat: 4000, within: 3s }

    - name: elsewhere
      systems: [naive, hardened]
      apply:
        count: 10
        manifests:
          - apiVersion: k8sasbackend.com/v1
            kind: Todo
            metadata: { name: "wanted-{i}", namespace: default }
            spec: { message: find me, when: "2061-01-01T00:00:00Z" }
    - name: byNamespace
      systems: [naive, hardened]
      request:
        via: apiserver
        as: admin
        path: /apis/k8sasbackend.com/v1/namespaces/default/todos
        select: /items
        repeat: 20

    # Which conditions and fields can a query use?
    - name: range
      systems: [naive, hardened]
      request:
        via: apiserver
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos?fieldSelector=spec.when%3E2060-01-01T00:00:00Z"
    - name: rangeRows
      systems: [conventional]
      sql: { statement: "SELECT code FROM kab.todo WHERE due > '2060-01-01' ORDER BY due" }
    - name: undeclared
      systems: [naive, hardened]
      request:
        via: apiserver
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos?fieldSelector=spec.message=x"
    - name: eightFields
      systems: [naive, hardened]
      request:
        via: apiserver
        as: admin
        method: POST
        path: /apis/apiextensions.k8s.io/v1/customresourcedefinitions?dryRun=All
        body:
          apiVersion: apiextensions.k8s.io/v1
          kind: CustomResourceDefinition
          metadata: { name: things.kab.dev }
          spec:
            group: kab.dev
            scope: Namespaced
            names: { plural: things, singular: thing, kind: Thing, listKind: ThingList }
            versions:
              - name: v1
                served: true
                storage: true
                schema:
                  openAPIV3Schema:
                    type: object
                    properties:
                      { a: { type: string }, b: { type: string }, c: { type: string }, d: { type: string }, e: { type: string },
                        f: { type: string }, g: { type: string }, h: { type: string }, i: { type: string } }
                selectableFields:
                  [{ jsonPath: .a }, { jsonPath: .b }, { jsonPath: .c }, { jsonPath: .d }, { jsonPath: .e },
                   { jsonPath: .f }, { jsonPath: .g }, { jsonPath: .h }]
    - name: nineFields
      systems: [naive, hardened]
      request:
        via: apiserver
        as: admin
        method: POST
        path: /apis/apiextensions.k8s.io/v1/customresourcedefinitions?dryRun=All
        body:
          apiVersion: apiextensions.k8s.io/v1
          kind: CustomResourceDefinition
          metadata: { name: things.kab.dev }
          spec:
            group: kab.dev
            scope: Namespaced
            names: { plural: things, singular: thing, kind: Thing, listKind: ThingList }
            versions:
              - name: v1
                served: true
                storage: true
                schema:
                  openAPIV3Schema:
                    type: object
                    properties:
                      { a: { type: string }, b: { type: string }, c: { type: string }, d: { type: string }, e: { type: string },
                        f: { type: string }, g: { type: string }, h: { type: string }, i: { type: string } }
                selectableFields:
                  [{ jsonPath: .a }, { jsonPath: .b }, { jsonPath: .c }, { jsonPath: .d }, { jsonPath: .e },
                   { jsonPath: .f }, { jsonPath: .g }, { jsonPath: .h }, { jsonPath: .i }]

  claims:
    - id: finding-grows-with-the-others
      statement: >-
        A query for 10 objects takes more than 3 times the CPU time when 50 times as many objects
        exist.
      otherwise: >-
        A query for 10 objects takes less than 2 times the CPU time when 50 times as many objects
        exist.
      problem: confirmed
      needs:
        - run.valid
        - askSmall.outcomes.applied == askSmall.attempts
        - askLarge.outcomes.applied == askLarge.attempts
      # CPU time, because other load on the machine has less influence on it than on response times.
      confirmed: >-
        askLarge.cost.cpuPerOp > askSmall.cost.cpuPerOp + askSmall.cost.cpuPerOp + askSmall.cost.cpuPerOp
      refuted: askLarge.cost.cpuPerOp < askSmall.cost.cpuPerOp + askSmall.cost.cpuPerOp
      shows:
        what: growth of the median response time for each 1,000 more objects
        value: (askLarge.response.p50 - askSmall.response.p50) / 49
        unit: seconds
      threshold: >-
        An index of 50,000 entries is only slightly deeper than one of 1,000, but a scan is 50 times
        as long. Between 2 and 3 times, the claim is inconclusive.
      expect: { naive: confirmed, hardened: confirmed, conventional: refuted }

    - id: longer-each-time
      statement: >-
        The CPU time of the query grows by more than half from 1,000 to 10,000 objects, and again to
        50,000.
      otherwise: >-
        The CPU time of the query grows by at most half from 1,000 to 10,000 objects, and again to
        50,000.
      problem: confirmed
      needs:
        - run.valid
        - askSmall.outcomes.applied == askSmall.attempts
        - askMedium.outcomes.applied == askMedium.attempts
        - askLarge.outcomes.applied == askLarge.attempts
      confirmed: >-
        askMedium.cost.cpuPerOp + askMedium.cost.cpuPerOp
        > askSmall.cost.cpuPerOp + askSmall.cost.cpuPerOp + askSmall.cost.cpuPerOp
        && askLarge.cost.cpuPerOp + askLarge.cost.cpuPerOp
        > askMedium.cost.cpuPerOp + askMedium.cost.cpuPerOp + askMedium.cost.cpuPerOp
      refuted: >-
        askMedium.cost.cpuPerOp + askMedium.cost.cpuPerOp
        <= askSmall.cost.cpuPerOp + askSmall.cost.cpuPerOp + askSmall.cost.cpuPerOp
        && askLarge.cost.cpuPerOp + askLarge.cost.cpuPerOp
        <= askMedium.cost.cpuPerOp + askMedium.cost.cpuPerOp + askMedium.cost.cpuPerOp
      threshold: 1.5 times the CPU time at each step, for 10 times and 5 times as many objects.
      systems: [naive, hardened]
      expect: { naive: confirmed, hardened: confirmed }

    - id: every-entity-is-looked-at
      statement: To find 10 objects by label, the API server scans every object of the namespace.
      otherwise: To find 10 objects by label, the API server does not scan every object.
      problem: confirmed
      systems: [naive, hardened]
      needs:
        - run.valid
        - labelLarge.count == 10
        - labelLarge.outcomes.applied == labelLarge.attempts
        - labelMedium.outcomes.applied == labelMedium.attempts
        - labelSmall.outcomes.applied == labelSmall.attempts
      # The API server's own count of objects that it read for lists.
      confirmed: >-
        labelSmall.server.lists.read >= 1000 * labelSmall.attempts
        && labelMedium.server.lists.read >= 10000 * labelMedium.attempts
        && labelLarge.server.lists.read >= 50000 * labelLarge.attempts
      refuted: labelLarge.server.lists.read < 50000 * labelLarge.attempts
      threshold: The API server's own count of the objects that it read.
      expect: { naive: confirmed, hardened: confirmed }

    - id: by-name-it-does-not
      statement: >-
        Reading one object by name takes less than 2 times the CPU time when 50 times as many
        objects exist.
      otherwise: >-
        Reading one object by name takes more than 3 times the CPU time when 50 times as many
        objects exist.
      control: true
      needs:
        - run.valid
        - nameSmall.value == "wanted-0"
        - nameSmall.outcomes.applied == nameSmall.attempts
        - nameLarge.outcomes.applied == nameLarge.attempts
      confirmed: nameLarge.cost.cpuPerOp < nameSmall.cost.cpuPerOp + nameSmall.cost.cpuPerOp
      refuted: >-
        nameLarge.cost.cpuPerOp > nameSmall.cost.cpuPerOp + nameSmall.cost.cpuPerOp + nameSmall.cost.cpuPerOp
      threshold: As for the query.

    - id: other-namespaces-are-not-read
      statement: A LIST of a small namespace does not read the objects of the large namespace.
      otherwise: A LIST of a small namespace reads the objects of the large namespace, too.
      problem: refuted
      systems: [naive, hardened]
      needs: [byNamespace.count == 10]
      confirmed: byNamespace.server.lists.read < 50000
      refuted: byNamespace.server.lists.read >= 50000 * byNamespace.attempts
      threshold: The API server's own count of the objects that it read.

    - id: no-ranges
      statement: The API server rejects a field selector for a range of dates.
      otherwise: The API server accepts a field selector for a range of dates.
      problem: confirmed
      systems: [naive, hardened]
      confirmed: range.status == 400
      refuted: range.status == 200
      threshold: A label selector can compare integers, but it reads every object, too.

    - id: ranges-in-sql
      statement: PostgreSQL returns the 10 rows in a range of dates.
      otherwise: PostgreSQL does not return the 10 rows in a range of dates.
      problem: refuted
      systems: [conventional]
      confirmed: rangeRows.rows == 10
      refuted: rangeRows.rows != 10

    - id: the-query-finds-ten
      statement: The query returns exactly 10 objects.
      otherwise: The query does not return exactly 10 objects.
      control: true
      systems: [hardened, conventional]
      confirmed: askSmall.count == 10 && askLarge.count == 10
      refuted: askSmall.count != 10 || askLarge.count != 10

    - id: the-table-is-filled
      statement: The table has 50,000 rows in the end.
      otherwise: The table has fewer than 50,000 rows in the end.
      control: true
      systems: [conventional]
      confirmed: rowsLarge.rows >= 50000
      refuted: rowsLarge.rows < 50000

    - id: only-declared-fields
      statement: >-
        The API server rejects queries by a field that the CRD does not declare as selectable.
      otherwise: >-
        The API server accepts queries by a field that the CRD does not declare as selectable.
      problem: confirmed
      systems: [naive, hardened]
      needs: [undeclared.answered == 1]
      confirmed: undeclared.status == 400
      refuted: undeclared.status == 200
      threshold: One query decides.
      expect: { naive: confirmed, hardened: confirmed }

    - id: eight-fields-at-most
      statement: A CRD can declare at most eight selectable fields.
      otherwise: A CRD can declare nine selectable fields.
      problem: confirmed
      systems: [naive, hardened]
      needs: [eightFields.status == 201]
      confirmed: nineFields.status == 422
      refuted: nineFields.status == 201
      threshold: The limit in KEP-4358.
      expect: { naive: confirmed, hardened: confirmed }
