# yaml-language-server: $schema=../schemas/scenario.schema.json
# With `--provider kind`, the gateway of PostgreSQL runs as a pod, so it gets the outages of the control plane, too.
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: control-plane-outage
  title: While the control plane is down, the application is down, too
  summary: What do the application's users see while etcd or the API server is down?
spec:
  risk: control-plane-outage
  severity: major
  question: >-
    Clients read and write through the gateway, and a subscriber listens. First the only etcd member is down for a minute, and
    then the only API server. Clients wait 4 s for a response. What still works, and how soon does the rest return? The application with
    PostgreSQL depends on that server in the same way, so kab then stops it for a minute, too. Clients use IP addresses, so DNS is not tested.
  evidence:
    - says: In an outage of the control plane, Dex was down with its custom resources, while the other applications kept running
      url: https://github.com/hjacobs/kubernetes-failure-stories/pull/40
    - says: A user reports that an upgrade of AKS made the API server unavailable for five minutes, despite an SLA
      url: https://github.com/Azure/AKS/issues/2150
  mitigation: >-
    Use a replicated control plane (not tested here), and let the gateway serve stale reads. If users must write during its outages, use a
    database. `reports/design.md` compares what providers promise for both.
  impact: outage
  affects: { when: users must be served while the control plane is down or overloaded }
  headline:
    what: reads that failed while etcd or the API server was down
    value: etcdReads.ops.sent + apiReads.ops.sent - etcdReads.ops.ok - apiReads.ops.ok
    of: etcdReads.ops.sent + apiReads.ops.sent
    better: lower
  noBaseline: Their application has a control plane only with `--provider kind`.
  remedies:
    - name: stale-reads
      what: Let the gateway serve reads from its informer and mark them as stale, and reject writes at once with 503.
      cost: Each gateway keeps all objects in memory.
      tradeOff: Writes still fail, and a gateway that restarts during the outage has nothing to serve.
      managed: true
      system: hardened
      set: { staleReads: true }
      expect: refuted
  picture:
    shows: Clients read and write through the gateway while servers are down for a minute each.
    note: >-
      The API server reconnects to etcd with a random backoff, so chance decides how long that recovery takes. In the gaps, kab sends
      nothing, and waits for timeouts or for pods.
    setups:
      - { label: Custom resources, in: hardened, says: "while the control plane is down, {headline} reads fail" }
      - { label: Custom resources with stale reads, in: stale-reads, says: "while the control plane is down, {headline} reads fail" }
      - { label: PostgreSQL and NATS, in: conventional, says: "while the control plane is down, {headline} reads fail" }
    timeline:
      during: [etcdReads, apiReadsAfter, sqlReadsAfter]
      shade:
        - { label: no etcd, steps: [etcdReads] }
        - { label: no API server, steps: [apiReads] }
        - { label: no PostgreSQL, steps: [sqlReads] }
      rows:
        - { label: Reads, requests: [etcdReads, etcdReadsAfter, apiReads, apiReadsAfter, sqlReads, sqlReadsAfter] }
        - { label: Writes, requests: [etcdWrites, etcdWritesAfter, apiWrites, apiWritesAfter, sqlWrites, sqlWritesAfter] }
  tier: nightly
  systems: [naive, hardened, conventional]
  optional:
    - parts: [systems.2]
      providers: [kind]
      without: PostgreSQL and NATS are left out here.
    - { parts: [noBaseline], providers: [local], without: All gateways run as pods. }
  # On kind, the API server can fail its liveness probe while etcd is down.
  toleratedExits: [apiserver]

  steps:
    - { name: listen, subscribe: { count: 1 } }
    - { name: fill, seed: { count: 20 } }
    - { name: calmReads, load: &reads { rate: 5/s, duration: 5s, deadline: 4s, mix: { get: 1 }, keys: { of: fill } } }
    - { name: calmWrites, parallel: true, load: &writes { rate: 2/s, duration: 5s, deadline: 4s } }
    # Only a dry run, because a delete that times out could take effect later.
    - name: calmRevocation
      arms: [stale-reads]
      systems: &kubernetes [naive, hardened]
      request: &revoke { via: apiserver, as: admin, method: DELETE, path: "/apis/rbac.authorization.k8s.io/v1/namespaces/{namespace}/rolebindings?dryRun=All" }

    - { name: etcdDown, fault: { kill: etcd } }
    - { name: etcdReads, load: &readsDuring { <<: *reads, duration: 1m } }
    - { name: etcdWrites, parallel: true, load: &writesDuring { <<: *writes, duration: 1m } }
    - { name: revocation, arms: [stale-reads], systems: *kubernetes, parallel: true, after: 10s, request: *revoke }
    # The API server reconnects to etcd with a backoff, which has grown to most of a minute by now.
    - { name: etcdBack, fault: { restart: etcd } }
    - { name: etcdReadsAfter, parallel: true, chance: true, load: { <<: *reads, duration: 65s } }
    - { name: etcdWritesAfter, parallel: true, chance: true, load: { <<: *writes, duration: 65s } }

    - { name: apiDown, fault: { kill: kube-apiserver } }
    - { name: apiReads, load: *readsDuring }
    - { name: apiWrites, parallel: true, load: *writesDuring }
    - { name: apiBack, fault: { restart: kube-apiserver } }
    - { name: apiReadsAfter, parallel: true, load: { <<: *reads, duration: 25s } }
    - { name: apiWritesAfter, parallel: true, load: { <<: *writes, duration: 25s } }

    - { name: sqlDown, systems: &sql [conventional], fault: { kill: postgres } }
    - { name: sqlReads, systems: *sql, load: *readsDuring }
    - { name: sqlWrites, systems: *sql, parallel: true, load: *writesDuring }
    - { name: sqlBack, systems: *sql, fault: { restart: postgres } }
    - { name: sqlReadsAfter, systems: *sql, parallel: true, load: { <<: *reads, duration: 10s } }
    - { name: sqlWritesAfter, systems: *sql, parallel: true, load: { <<: *writes, duration: 10s } }

    - { name: notified, wait: { until: delivered, atMost: 60s } }
    - { name: etcdStored, check: { stored: etcdWrites } }
    - { name: apiStored, check: { stored: apiWrites } }

    - { name: downAgain, arms: [stale-reads], fault: { pause: kube-apiserver } }
    - { name: newGateway, arms: [stale-reads], fault: { restart: gateway } }
    - { name: coldReads, arms: [stale-reads], parallel: true, after: 5s, load: *reads }
    - { name: backAgain, arms: [stale-reads], parallel: true, after: 15s, fault: { resume: kube-apiserver } }

  claims:
    - id: reads-fail
      statement: While etcd or the API server is down, most reads fail.
      otherwise: While etcd or the API server is down, all reads succeed.
      problem: confirmed
      needs: [etcdReads.ops.sent > 0, apiReads.ops.sent > 0]
      confirmed: etcdReads.ops.ok * 2 < etcdReads.ops.sent || apiReads.ops.ok * 2 < apiReads.ops.sent
      refuted: etcdReads.ops.ok + apiReads.ops.ok == etcdReads.ops.sent + apiReads.ops.sent
      threshold: Half of the reads in either outage confirm this.
      expect: { naive: confirmed, hardened: confirmed, conventional: refuted }

    - id: writes-fail
      statement: In these outages, most writes fail.
      otherwise: In these outages, all writes succeed, and their notifications arrive within 4 s.
      problem: confirmed
      confirmed: etcdWrites.ops.ok * 2 < etcdWrites.ops.sent || apiWrites.ops.ok * 2 < apiWrites.ops.sent
      refuted: >-
        etcdWrites.ops.ok + apiWrites.ops.ok == etcdWrites.ops.sent + apiWrites.ops.sent && etcdWrites.delivery.lost + apiWrites.delivery.lost == 0
        && etcdWrites.delivery.lag.max < duration("4s") && apiWrites.delivery.lag.max < duration("4s")
      shows: { what: writes with an unknown outcome, value: etcdWrites.ops.indeterminate + apiWrites.ops.indeterminate }

    - id: rejected-writes-are-stored
      systems: [hardened]
      statement: The gateway reports a write as rejected, but it is stored.
      otherwise: No write that the gateway reported as rejected is stored.
      problem: confirmed
      needs: [etcdWrites.ops.failed + apiWrites.ops.failed > 0]
      confirmed: etcdWrites.stored.failedPresent + apiWrites.stored.failedPresent > 0
      refuted: etcdWrites.stored.failedPresent + apiWrites.stored.failedPresent == 0

    - id: it-recovers-with-etcd
      statement: After etcd is started again, the first write succeeds within 65 s.
      otherwise: After etcd is started again, no write succeeds for 65 s.
      problem: refuted
      confirmed: etcdWritesAfter.ops.ok > 0
      refuted: etcdWritesAfter.ops.ok == 0
      shows: { what: time until the last failure, value: etcdWritesAfter.failingFor }
      threshold: The API server's random backoff decides this time, so do not compare it between the setups.

    - id: it-recovers-with-the-api-server
      statement: After the API server is started again, the first write succeeds within 25 s, and the subscriber misses none.
      otherwise: After the API server is started again, no write succeeds for 25 s, or the subscriber misses one.
      problem: refuted
      confirmed: apiWritesAfter.ops.ok > 0 && apiWritesAfter.delivery.lost == 0
      refuted: apiWritesAfter.ops.ok == 0 || apiWritesAfter.delivery.lost > 0
      shows: { what: time until the last failure, value: apiWritesAfter.failingFor }

    - id: postgresql-is-needed
      systems: *sql
      baselineVariant: while PostgreSQL itself is down
      statement: While PostgreSQL is down, most reads fail.
      otherwise: While PostgreSQL is down, most reads succeed.
      problem: confirmed
      needs: [sqlReadsAfter.ops.ok > 0]
      confirmed: sqlReads.ops.ok * 2 < sqlReads.ops.sent
      refuted: sqlReads.ops.ok * 2 >= sqlReads.ops.sent
      shows: { what: reads that failed, value: sqlReads.ops.sent - sqlReads.ops.ok, of: sqlReads.ops.sent }

    - id: a-new-gateway-has-no-data
      arms: [stale-reads]
      statement: Even with stale reads, a gateway that restarts during an outage serves no reads.
      otherwise: A gateway that restarts during an outage serves reads.
      problem: confirmed
      needs: [coldReads.ops.sent > 0]
      confirmed: coldReads.ops.ok == 0
      refuted: coldReads.ops.ok > 0

    - id: access-cannot-be-revoked
      systems: *kubernetes
      arms: [stale-reads]
      statement: While the gateway serves stale reads, an administrator cannot revoke its permission.
      otherwise: During the outage, an administrator can revoke the gateway's permission.
      problem: confirmed
      needs: [etcdReads.ops.ok > 0, calmRevocation.status == 200]
      confirmed: revocation.outcomes.applied == 0
      refuted: revocation.outcomes.applied > 0

    - id: all-is-well-before
      control: true
      statement: Before the outages, all reads, writes and notifications succeed.
      otherwise: Reads, writes or notifications fail even before the outages.
      confirmed: calmReads.ops.ok == 25 && calmWrites.delivery.delivered == 10
      refuted: calmReads.ops.ok < 25 || calmWrites.delivery.delivered < 10
