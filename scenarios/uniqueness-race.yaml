# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: uniqueness-race
  title: Concurrent creates can bypass a uniqueness check
  summary: How many duplicates pass a uniqueness check under concurrent creates?
spec:
  risk: uniqueness-race
  severity: major
  question: >-
    No two Todos may have the same message. The API server keeps only names unique, so a webhook
    lists all Todos before it allows a new one. PostgreSQL has a unique index. Three times, 100
    clients create the same value at once. On Kubernetes, another client creates 20 ConfigMaps per
    second, as background traffic. This can widen the race, because the webhook's LIST then waits for the
    API server's cache. How many duplicates are stored?
  evidence:
    - says: >-
        When two objects are created at the same time, a policy that checks for duplicates sees
        neither of them
      url: https://github.com/open-policy-agent/opa/issues/2064
  mitigation: >-
    Derive the object's name from the unique value or its hash, and make the value immutable. Names
    are the only thing that the API server keeps unique. In a database, use a unique index.
  impact: dataLoss
  affects: { when: a value other than the name must be unique }
  headline:
    what: creates that stored a duplicate, when 100 clients send the same value at once
    value: stored.count - 3
    of: race.attempts + race2.attempts + race3.attempts
    better: lower
  picture:
    shows: In each of three races, 100 clients create an object with the same unique value at once.
    note: Only one create of each race may succeed. Each further one stores a duplicate.
    setups:
      - { label: "Kubernetes, a webhook checks the value" }
      - { label: "Kubernetes, the value is the name", in: name-as-key }
      - { label: PostgreSQL with a unique index, in: conventional }
    bars:
      - { label: Creates that stored a duplicate, value: stored.count - 3, of: race.attempts + race2.attempts + race3.attempts, harm: above 0 }
  tier: nightly
  systems: [hardened, conventional]
  # The hardened webhook lists before it allows; the database has a unique index.
  uniqueMessages: true

  remedies:
    - name: name-as-key
      what: >-
        Use a hash of the unique value as the object's name, instead of the webhook's check. All writers
        must derive the name.
      cost: >-
        Each kind has only one such key, which is unique only within a namespace. The value must be
        immutable, and is free again after a delete. Names provide no sequence numbers. Here the gateway
        derives the name; a client with direct access can choose another.
      managed: true
      system: hardened
      # The gateway derives the name from `code`, and a CEL rule of the CRD makes `code` immutable.
      set:
        uniqueMessages: false
        steps.race.request.body.code: ann@example.com
        steps.race2.request.body.code: bob@example.com
        steps.race3.request.body.code: cleo@example.com
        steps.late.request.body.code: ann@example.com
        steps.gap20.request.body.code: "gap20-{i}"
        steps.gap50.request.body.code: "gap50-{i}"
        steps.gap100.request.body.code: "gap100-{i}"
      expect: refuted

  steps:
    # Open 100 connections everywhere first. Otherwise the first request with a connection would be
    # far ahead.
    - name: warm
      request: { method: POST, path: /api/todo, repeat: 100, inFlight: 100, deadline: 60s, body: { code: "warm-{i}", message: "warm {i}", when: "2030-01-01T00:00:00Z" } }
    # 100 concurrent creates with one value, then again with others. At the same time, other objects
    # are written, as in any cluster. Then a list waits until the API server's cache is as new as
    # etcd, and all waiting requests see the same state.
    - name: lull1
      wait: { until: elapsed, atMost: 500ms }
    - name: others1
      systems: [naive, hardened]
      parallel: true
      request: { via: apiserver, method: POST, path: "/api/v1/namespaces/{namespace}/configmaps", repeat: 20, rate: 20/s, body: { apiVersion: v1, kind: ConfigMap, metadata: { generateName: other- } } }
    - name: race
      parallel: true
      after: 500ms
      request: { method: POST, path: /api/todo, repeat: 100, inFlight: 100, deadline: 60s, body: { code: "race-{i}", message: ann@example.com, when: "2030-02-02T00:00:00Z" } }
    - name: lull2
      wait: { until: elapsed, atMost: 500ms }
    - name: others2
      systems: [naive, hardened]
      parallel: true
      request: { via: apiserver, method: POST, path: "/api/v1/namespaces/{namespace}/configmaps", repeat: 20, rate: 20/s, body: { apiVersion: v1, kind: ConfigMap, metadata: { generateName: other- } } }
    - name: race2
      parallel: true
      after: 500ms
      request: { method: POST, path: /api/todo, repeat: 100, inFlight: 100, deadline: 60s, body: { code: "race2-{i}", message: bob@example.com, when: "2030-02-02T00:00:00Z" } }
    - name: lull3
      wait: { until: elapsed, atMost: 500ms }
    - name: others3
      systems: [naive, hardened]
      parallel: true
      request: { via: apiserver, method: POST, path: "/api/v1/namespaces/{namespace}/configmaps", repeat: 20, rate: 20/s, body: { apiVersion: v1, kind: ConfigMap, metadata: { generateName: other- } } }
    - name: race3
      parallel: true
      after: 500ms
      request: { method: POST, path: /api/todo, repeat: 100, inFlight: 100, deadline: 60s, body: { code: "race3-{i}", message: cleo@example.com, when: "2030-02-02T00:00:00Z" } }
    # Only the Todos of the three races have this date.
    - name: stored
      request: { path: "/api/todo?when=2030-02-02T00:00:00Z&limit=500", select: /items }
    # Without concurrency, the check works.
    - name: late
      request:
        method: POST
        path: /api/todo
        body: { code: "late-{i}", message: ann@example.com, when: "2030-01-01T00:00:00Z" }
        repeat: 5

    # Pairs of creates with the same value, the second a fixed time after the first. The rate is not
    # 10/s, because the cache reads etcd's revision every 100 ms, and all pairs would hit the
    # same moment.
    - name: gap20
      request: { method: POST, path: /api/todo, repeat: 20, rate: 7/s, twice: 20ms, body: { code: "gap20-{i}-{turn}", message: "gap20-{i}", when: "2030-01-01T00:00:00Z" } }
    - name: meanwhile20
      systems: [naive, hardened]
      parallel: true
      request: { via: apiserver, method: POST, path: "/api/v1/namespaces/{namespace}/configmaps", repeat: 60, rate: 20/s, body: { apiVersion: v1, kind: ConfigMap, metadata: { generateName: other- } } }
    - name: gap50
      request: { method: POST, path: /api/todo, repeat: 20, rate: 7/s, twice: 50ms, body: { code: "gap50-{i}-{turn}", message: "gap50-{i}", when: "2030-01-01T00:00:00Z" } }
    - name: meanwhile50
      systems: [naive, hardened]
      parallel: true
      request: { via: apiserver, method: POST, path: "/api/v1/namespaces/{namespace}/configmaps", repeat: 60, rate: 20/s, body: { apiVersion: v1, kind: ConfigMap, metadata: { generateName: other- } } }
    - name: gap100
      request: { method: POST, path: /api/todo, repeat: 20, rate: 7/s, twice: 100ms, body: { code: "gap100-{i}-{turn}", message: "gap100-{i}", when: "2030-01-01T00:00:00Z" } }
    - name: meanwhile100
      systems: [naive, hardened]
      parallel: true
      request: { via: apiserver, method: POST, path: "/api/v1/namespaces/{namespace}/configmaps", repeat: 60, rate: 20/s, body: { apiVersion: v1, kind: ConfigMap, metadata: { generateName: other- } } }

    # The name is a hash of the value, and then an update changes the value to that of another
    # object.
    - name: ann
      systems: [naive, hardened]
      request:
        via: apiserver
        method: POST
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos"
        body:
          apiVersion: k8sasbackend.com/v1
          kind: Todo
          metadata: { name: x-17239b6e250110330eda64a29c610bf146f89883 }
          spec: { code: Ann, message: digest of Ann, when: "2030-01-01T00:00:00Z" }
    - name: bob
      systems: [naive, hardened]
      request:
        via: apiserver
        method: POST
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos"
        body:
          apiVersion: k8sasbackend.com/v1
          kind: Todo
          metadata: { name: x-cd9fb1e148ccd8442e5aa74904cc73bf6fb54d1d }
          spec: { code: Bob, message: digest of Bob, when: "2030-01-01T00:00:00Z" }
    - name: edit
      systems: [naive, hardened]
      request:
        via: apiserver
        method: PATCH
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/x-cd9fb1e148ccd8442e5aa74904cc73bf6fb54d1d"
        body: { spec: { code: Ann } }

  claims:
    - id: duplicates-get-in
      statement: Of 100 concurrent creates with the same unique value, more than one is stored.
      otherwise: Of 100 concurrent creates with the same unique value, exactly one is stored.
      problem: confirmed
      chance: true
      # The naive system has no uniqueness check: it accepts every duplicate.
      systems: [hardened, conventional]
      # At least one create succeeded each time, so the backend did respond.
      needs: [race.outcomes.applied >= 1, race2.outcomes.applied >= 1, race3.outcomes.applied >= 1]
      confirmed: stored.count > 3
      refuted: stored.count == 3
      threshold: >-
        One stored duplicate of the three values confirms this. The number depends on how many
        requests the API server handles at once.
      expect: { hardened: confirmed, conventional: refuted }

    # Of 20 pairs each, `gapN.outcomes.applied` above 20 is the number of duplicates.
    - id: the-window-is-20-ms-or-more
      statement: >-
        Two creates with the same unique value can both succeed when the second is sent 20 to 100 ms
        after the first.
      otherwise: >-
        Of two creates with the same unique value, sent 20 to 100 ms apart, at most one succeeded.
      problem: confirmed
      systems: [hardened, conventional]
      needs:
        - gap20.outcomes.applied >= 15
        - gap50.outcomes.applied >= 15
        - gap100.outcomes.applied >= 15
        # Other load on the machine makes duplicates more likely.
        - host.backgroundCores < 0.3
      confirmed: >-
        gap20.outcomes.applied > 20 || gap50.outcomes.applied > 20 || gap100.outcomes.applied > 20
      refuted: >-
        gap20.outcomes.applied <= 20 && gap50.outcomes.applied <= 20 && gap100.outcomes.applied <= 20
      threshold: One duplicate in 60 pairs confirms this. kab chose the intervals, to resemble a fast retry.

    - id: an-edit-gets-around-the-name
      statement: >-
        When the name is a hash of the unique value, an update of the value can still create a
        duplicate.
      otherwise: >-
        When the name is a hash of the unique value, a CEL rule rejects an update of the value.
      problem: confirmed
      systems: [naive, hardened]
      needs: [ann.status == 201, bob.status == 201]
      confirmed: edit.status == 200
      refuted: edit.status == 422
      # The hardened CRD does not allow changes of the code.
      expect: { naive: confirmed, hardened: refuted }

    - id: every-create-is-counted
      statement: The list contains as many Todos of the races as creates succeeded.
      otherwise: The list contains another number of Todos of the races than creates succeeded.
      control: true
      confirmed: stored.count == race.outcomes.applied + race2.outcomes.applied + race3.outcomes.applied
      refuted: stored.count != race.outcomes.applied + race2.outcomes.applied + race3.outcomes.applied

    # Otherwise the race would prove nothing.
    - id: the-rule-is-in-force
      statement: Without concurrency, the uniqueness check rejects every duplicate.
      otherwise: Without concurrency, the uniqueness check accepts a duplicate.
      control: true
      systems: [hardened, conventional]
      needs: [late.attempts == 5]
      confirmed: late.outcomes.applied == 0
      refuted: late.outcomes.applied > 0
