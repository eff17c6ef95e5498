# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: tenant-against-tenant
  title: One tenant's LISTs slow down the requests of another tenant
  summary: How much does one tenant's load delay another tenant?
spec:
  risk: noisy-neighbour
  severity: minor
  question: >-
    Two tenants share an API server, or a PostgreSQL table. The noisy tenant has 32 clients that
    read all its 5,000 objects as JSON, again and again. The quiet tenant reads and patches single
    objects through its gateway, which has its own priority level. How much longer do these requests
    take after 12 s of this flood? At first they can be faster, because the API server needs up to 10 s to give
    the LISTs more seats. It counts its objects every 2 s instead of every minute, so it knows the size of
    each LIST. Each client waits for its response, so the faster system serves more lists. The API
    server has its default number of seats, which does not depend on its CPU cores.
  evidence:
    - says: Fairness and noisy neighbours are challenges of a shared cluster
      url: https://kubernetes.io/docs/concepts/security/multi-tenancy/
  mitigation: >-
    Limit each tenant with a FlowSchema and a small priority level that cannot borrow seats. Reserved
    seats do not reserve CPU time, so limit the tenant that causes the load. Not tested: a control
    plane for each tenant.
  impact: delay
  affects: { when: tenants share a control plane and can send LISTs without a rate limit }
  headline:
    what: response time of the quiet tenant while 32 clients list 5,000 objects without a pause, mean
    value: crowded.response.mean
  picture:
    shows: 32 clients of one tenant list 5,000 objects again and again, while a quiet tenant reads and patches single objects.
    note: Each dot is a request of the quiet tenant. The sign ✗ means that the flood adds more than 25 ms to the median. With ↓, it still does, but the remedy at least halves the mean.
    setups:
      - { label: Kubernetes, says: "the mean goes from {alone.response.mean} to {crowded.response.mean}" }
      - { label: With a small priority level for LISTs, in: small-priority-level, says: "from {alone.response.mean} to {crowded.response.mean}" }
      - { label: PostgreSQL, in: conventional, says: "from {alone.response.mean} to {crowded.response.mean}" }
    timeline:
      during: [alone, crowded]
      shade: [{ label: the other tenant lists, steps: [flood, floodRows] }]
      rows: [{ latency: [alone, crowded] }]
  tier: nightly
  systems: [hardened, conventional]
  # API Priority and Fairness estimates the cost of a LIST from the last count of the objects. With
  # the default period, it would still assume an empty collection.
  cluster: { apiserver: { flags: { etcd-count-metric-poll-period: 2s } } }

  remedies:
    - name: small-priority-level
      what: Give the noisy tenant a priority level with one share and no borrowing.
      cost: >-
        The tenant's requests wait in a queue, even if the API server has free CPU cores. One share
        still allows several LISTs at once.
      managed: true
      reducesBy: 0.5
      overhead: { what: "response time of the noisy tenant's LISTs, median", value: flood.response.p50 }

  steps:
    - name: fill
      seed: { count: 100 }
    - name: place
      systems: [hardened]
      apply: { manifests: [{ apiVersion: v1, kind: Namespace, metadata: { name: noisy } }] }
    - name: tenant
      systems: [hardened]
      apply:
        manifests:
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: Role
            metadata: { name: reader, namespace: noisy }
            rules: [{ apiGroups: [k8sasbackend.com], resources: [todos], verbs: [list] }]
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: { name: reader, namespace: noisy }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: reader }
            subjects: [{ kind: ServiceAccount, name: app, namespace: noisy }]
          - apiVersion: k8sasbackend.com/v1
            kind: Todo
            metadata: { name: other-000000, namespace: noisy }
            spec: { message: one of many, when: "2030-01-01T00:00:00Z" }
    - name: others
      systems: [hardened]
      copy: { of: /apis/k8sasbackend.com/v1/namespaces/noisy/todos/other-000000, count: 4999 }
    # Like `copy`, this skips the triggers.
    - name: rows
      systems: [conventional]
      sql:
        as: admin
        statement: >-
          SET session_replication_role = replica;
          INSERT INTO kab.todo (tenant, code, message, due, revision)
          SELECT 'noisy', 'other-' || n, 'one of many', '2030-01-01', 0
          FROM generate_series(1, 5000) n;
          ANALYZE kab.todo;
          SELECT FROM kab.todo WHERE tenant = 'noisy'
        deadline: 60s
    - name: limit
      systems: [hardened]
      arms: [small-priority-level]
      apply:
        manifests:
          - apiVersion: flowcontrol.apiserver.k8s.io/v1
            kind: PriorityLevelConfiguration
            metadata: { name: noisy }
            spec:
              type: Limited
              limited:
                # With 0, the level serves no request.
                nominalConcurrencyShares: 1
                lendablePercent: 0
                borrowingLimitPercent: 0
                limitResponse:
                  type: Queue
                  queuing: { queues: 16, handSize: 4, queueLengthLimit: 100 }
          - apiVersion: flowcontrol.apiserver.k8s.io/v1
            kind: FlowSchema
            metadata: { name: noisy }
            spec:
              priorityLevelConfiguration: { name: noisy }
              matchingPrecedence: 900
              distinguisherMethod: { type: ByUser }
              rules:
                - subjects: [{ kind: Group, group: { name: "system:serviceaccounts:noisy" } }]
                  resourceRules:
                    - { verbs: ["*"], apiGroups: ["*"], resources: ["*"], namespaces: ["*"] }

    # In processes of their own, so that these requests do not wait while kab reads the LISTs.
    - name: alone
      load: { rate: 20/s, duration: 5s, mix: { get: 4, patch: 1 }, keys: { of: fill }, workers: 2 }
    # API Priority and Fairness classifies a request by the impersonated account.
    - name: flood
      systems: [hardened]
      request:
        via: apiserver
        as: admin
        headers: { Impersonate-User: "system:serviceaccount:noisy:app" }
        path: /apis/k8sasbackend.com/v1/namespaces/noisy/todos
        repeat: 10000
        inFlight: 32
        within: 22s
        deadline: 60s
    - name: floodRows
      systems: [conventional]
      parallel: true
      sql:
        statement: >-
          SET app.tenant = 'noisy';
          SELECT count(*), json_agg(todo ORDER BY code) FROM kab.todo
        repeat: { clients: 32, for: 22s }
    # An idle level has lent its seats to others, and gets them back at the next adjustment, which comes every 10 s.
    - name: crowded
      parallel: true
      after: 12s
      load: { rate: 20/s, duration: 8s, mix: { get: 4, patch: 1 }, keys: { of: fill }, workers: 2 }
    # As behind a connection pool, in which the other 31 clients would wait.
    - name: floodPooled
      systems: [conventional]
      sql:
        statement: >-
          SET app.tenant = 'noisy';
          SELECT count(*), json_agg(todo ORDER BY code) FROM kab.todo
        repeat: { clients: 1, for: 10s }
    - name: crowdedPooled
      systems: [conventional]
      parallel: true
      after: 1s
      load: { rate: 20/s, duration: 8s, mix: { get: 4, patch: 1 }, keys: { of: fill }, workers: 2 }

  claims:
    - id: the-quiet-tenant-waits
      statement: The noisy tenant adds more than 25 ms to the median response time of the quiet tenant.
      otherwise: The noisy tenant adds at most 25 ms to the median response time of the quiet tenant.
      problem: confirmed
      needs: [alone.ops.ok >= 95, crowded.ops.sent >= 150, host.backgroundCores < 0.3, host.steal < 0.1]
      confirmed: crowded.response.p50 > alone.response.p50 + duration("25ms")
      refuted: crowded.response.p50 <= alone.response.p50 + duration("25ms")
      threshold: >-
        Chosen by kab, the same for all systems. The tenants compete for CPU time: with more cores,
        the same delay needs more clients. A result within a few milliseconds of the threshold can
        change in another run.
      oneOutcome: >-
        In every arm, both tenants share the CPU cores, so a remedy only reduces the delay. Each arm is
        compared with its own response time without the noisy tenant.

    - id: the-quiet-tenant-misses-the-objective
      statement: P99 response time of the quiet tenant is more than 1 s, or some of its requests fail.
      otherwise: Every request of the quiet tenant succeeds, and P99 response time is at most 1 s.
      problem: confirmed
      chance: true
      needs: [crowded.ops.sent >= 150, host.backgroundCores < 0.3, host.steal < 0.1]
      confirmed: crowded.response.p99 > duration("1s") || crowded.ops.ok < crowded.ops.scheduled
      refuted: crowded.response.p99 <= duration("1s") && crowded.ops.ok == crowded.ops.scheduled
      threshold: >-
        Kubernetes' objective for single objects (kubernetes/community,
        sig-scalability/slos/api_call_latency.md).

    - id: the-quiet-tenant-waits-despite-a-pool
      systems: [conventional]
      baselineVariant: with one connection for the noisy tenant
      statement: With only one connection, the noisy tenant adds more than 25 ms to the median response time of the quiet tenant.
      otherwise: With only one connection, the noisy tenant adds at most 25 ms to the median response time of the quiet tenant.
      problem: confirmed
      needs: [floodPooled.repeated >= 32, crowdedPooled.ops.sent >= 150, host.backgroundCores < 0.3, host.steal < 0.1]
      confirmed: crowdedPooled.response.p50 > alone.response.p50 + duration("25ms")
      refuted: crowdedPooled.response.p50 <= alone.response.p50 + duration("25ms")
      shows: { what: "response time of the quiet tenant, mean", value: crowdedPooled.response.mean }

    - id: the-lists-are-served
      statement: The API server serves the LISTs of the noisy tenant.
      otherwise: The API server serves fewer LISTs than the noisy tenant has clients.
      control: true
      systems: [hardened]
      confirmed: flood.outcomes.applied >= 32
      refuted: flood.outcomes.applied < 32

    - id: the-queries-are-served
      statement: PostgreSQL serves the queries of the noisy tenant.
      otherwise: PostgreSQL serves fewer queries than the noisy tenant has clients.
      control: true
      systems: [conventional]
      needs: ['floodRows.value == "5000"']
      confirmed: floodRows.repeated >= 32
      refuted: floodRows.repeated < 32
