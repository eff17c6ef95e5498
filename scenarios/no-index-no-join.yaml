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
    label is no index. For other queries, search a copy that a watch fills, and accept that it can be stale.
    Not tested: a database as that copy.
  remedies:
    - name: informer-index
      what: Keep all objects in an informer's cache in the client, and search an index of it.
      cost: >-
        Each replica of the client needs the memory for all objects, and lists them at its start and often after an API
        server restart. This informer uses kube-rs; one in Go has other costs per object.
      tradeOff: >-
        The result can be stale, so a client may not find what it has just written, and nothing tells it so.
      managed: true
      set:
        steps.askSmall.request.path: &cached "/api/todo?when=2061-01-01T00:00:00Z&cached=true"
        steps.askMedium.request.path: *cached
        steps.askLarge.request.path: *cached
        # One garbage collection in the API server can cost more CPU time than 4,000 of these queries.
        steps.askLarge.request.repeat: 40000
        steps.askLarge.request.within: 6s
      expect: refuted
  impact: cost
  affects: { when: clients without a cache of their own often search a large collection }
  headline:
    what: response time of a query for 10 of 50,000 objects, median
    value: askLarge.response.p50
  picture:
    shows: A query finds the same ten objects, while the namespace grows to 50,000.
    setups:
      - { label: Kubernetes, in: hardened }
      - { label: "Kubernetes, with an index in the client's informer", in: informer-index }
      - { label: PostgreSQL with an index, in: conventional }
    curve:
      x: objects in the namespace
      y: Median time to find ten objects
      points:
        - { at: 1000, value: askSmall.response.p50 }
        - { at: 10000, value: askMedium.response.p50 }
        - { at: 50000, value: askLarge.response.p50 }
  tier: nightly
  systems: [hardened, conventional]
  optional:
    - parts: [steps.restarted, steps.afterRestart, steps.foundAfterRestart, claims.stale-after-a-restart]
      without: This run does not restart the API server.

  # The database grows from 1,000 to 10,000 and then 50,000 objects. Like `copy`, the SQL statements
  # skip validation and notifications.
  # The rows have different dates. If nearly all have one, PostgreSQL can stop reusing its plan in the larger tables, and planning doubles its CPU time.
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
          SELECT '{namespace}', 'other-' || n, 'one of many', date '2030-01-01' + n * interval '1 hour', 0
          FROM generate_series(1, 990) n;
          ANALYZE kab.todo;
          SELECT FROM kab.todo WHERE tenant = '{namespace}'
        deadline: 60s
    # The informer has all objects when it has the last one.
    - name: markerSmall
      systems: [hardened]
      arms: [informer-index]
      request: { method: POST, path: /api/todo, body: { code: marker-small, message: the last one, when: "2051-01-01T00:00:00Z" } }
    - name: loadedSmall
      systems: [hardened]
      arms: [informer-index]
      request: { path: "/api/todo?when=2051-01-01T00:00:00Z&cached=true", select: /items/0, until: { status: 200, found: true, atMost: 2m } }
    - name: memorySmall
      systems: [hardened]
      arms: [informer-index]
      request: { path: /metrics, select: /process_resident_memory_bytes }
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
          SELECT '{namespace}', 'other-' || n, 'one of many', date '2030-01-01' + n * interval '1 hour', 0
          FROM generate_series(991, 9990) n;
          ANALYZE kab.todo;
          SELECT FROM kab.todo WHERE tenant = '{namespace}'
        deadline: 60s
    - name: markerMedium
      systems: [hardened]
      arms: [informer-index]
      request: { method: POST, path: /api/todo, body: { code: marker-medium, message: the last one, when: "2052-01-01T00:00:00Z" } }
    - name: loadedMedium
      systems: [hardened]
      arms: [informer-index]
      request: { path: "/api/todo?when=2052-01-01T00:00:00Z&cached=true", select: /items/0, until: { status: 200, found: true, atMost: 2m } }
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
          SELECT '{namespace}', 'other-' || n, 'one of many', date '2030-01-01' + n * interval '1 hour', 0
          FROM generate_series(9991, 49990) n;
          ANALYZE kab.todo;
          SELECT FROM kab.todo WHERE tenant = '{namespace}'
        deadline: 60s
    - name: markerLarge
      systems: [hardened]
      arms: [informer-index]
      request: { method: POST, path: /api/todo, body: { code: marker-large, message: the last one, when: "2053-01-01T00:00:00Z" } }
    - name: loadedLarge
      systems: [hardened]
      arms: [informer-index]
      request: { path: "/api/todo?when=2053-01-01T00:00:00Z&cached=true", select: /items/0, until: { status: 200, found: true, atMost: 2m } }
    - name: memoryLarge
      systems: [hardened]
      arms: [informer-index]
      request: { path: /metrics, select: /process_resident_memory_bytes }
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

    # How stale is the index?
    - name: restarted
      systems: [hardened]
      arms: [informer-index]
      fault: { restart: kube-apiserver }
    - name: afterRestart
      systems: [hardened]
      arms: [informer-index]
      request:
        method: POST
        path: /api/todo
        body: { code: after-restart, message: new, when: "2080-01-01T00:00:00Z" }
        until: { status: 201, atMost: 2m }
    - name: foundAfterRestart
      systems: [hardened]
      arms: [informer-index]
      request: { path: "/api/todo?when=2080-01-01T00:00:00Z&cached=true", select: /items/0, until: { status: 200, found: true, atMost: 5m } }
    # A watcher of the same library, because it reports the exact time of each event.
    - name: informer
      systems: [hardened]
      arms: [informer-index]
      subscribe: { count: 1, client: runtime }
    - name: fresh
      systems: [hardened]
      arms: [informer-index]
      load: { rate: 40/s, duration: 3s }
    - name: arrived
      systems: [hardened]
      arms: [informer-index]
      wait: { until: delivered, atMost: 30s }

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

    - id: the-index-uses-memory
      systems: [hardened]
      arms: [informer-index]
      statement: The client's memory grows with the number of objects.
      otherwise: The client's memory does not grow with the number of objects.
      problem: never
      confirmed: memoryLarge.number > memorySmall.number
      refuted: memoryLarge.number <= memorySmall.number
      shows: { what: "memory (RSS) for each object of about 500 B", value: (memoryLarge.number - memorySmall.number) / 49000.0, unit: bytes }

    - id: the-index-follows
      systems: [hardened]
      arms: [informer-index]
      statement: Normally, an informer receives each new object within 1 s after its create was sent.
      otherwise: Even without a fault, an informer needs more than 1 s for a new object.
      problem: refuted
      needs: [fresh.watched.received >= 100]
      confirmed: fresh.watched.lag.max <= duration("1s")
      refuted: fresh.watched.lag.max > duration("1s")
      shows: { what: "time from the start of a create until the informer has it, median", value: fresh.watched.lag.p50 }
      threshold: The time includes the create itself.

    - id: stale-after-a-restart
      systems: [hardened]
      arms: [informer-index]
      statement: After an API server restart, queries succeed for more than 1 s without finding an acknowledged create.
      otherwise: After an API server restart, queries find an acknowledged create within 1 s.
      problem: confirmed
      needs: [afterRestart.status == 201, foundAfterRestart.found]
      confirmed: foundAfterRestart.response.max > duration("1s")
      refuted: foundAfterRestart.response.max <= duration("1s")
      shows: { what: time until a query finds the acknowledged create, value: foundAfterRestart.response.max }
      threshold: One restart of the only API server decides.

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
