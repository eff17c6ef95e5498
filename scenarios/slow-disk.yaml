# yaml-language-server: $schema=../schemas/scenario.schema.json
# Needs root. With Kubernetes' default interval, the first compaction that removes anything comes after ten minutes:
#   kab run slow-disk --set compactions=5m --set each=11m
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: slow-disk
  title: On a disk with 120 IOPS, etcd cannot keep up with 100 writes/s
  summary: How fast must the disk be for 100 writes per second?
spec:
  risk: slow-disk
  severity: major
  partOf: slow-disk-lease
  question: >-
    Clients write 100 and read 20 of 10,000 orders per second, as `design-size` does by default, but at random, with 10 watchers, and without quota and policies.
    The kernel limits the database's disk to 3,000 IOPS, then to 500, and then to 120, for 40 s each. These are the rates of AWS gp3, and of Azure
    P10 and P4 without burst credits. Do 99 % of the writes succeed within 1 s? A p99 below that leaves the claim undecided, unless its upper 95 % bound is below it, too.
    etcd is compacted every 15 s instead of every five minutes,
    and no setup runs without compactions, so the test does not show their part in a delay.
    PostgreSQL gets the same disk, and a checkpoint at each speed. NATS keeps a fast disk, and PostgreSQL has no TLS and no read before an update.
  evidence:
    - says: etcd needs 50 sequential IOPS, and 500 under heavy load; providers quote concurrent IOPS, which can be ten times as high
      url: https://etcd.io/docs/v3.6/op-guide/hardware/
    - says: Control planes crashed on disks with 120 IOPS
      url: https://github.com/giantswarm/giantnetes-terraform/pull/391
  mitigation: >-
    Give etcd a disk of its own, with 3,000 IOPS that do not depend on burst credits. Do not rely on 500, because compactions at the default interval are
    20 times as large as those of this test.
  impact: delay
  affects: { when: etcd has a small or shared disk }
  headline: { what: "response time of writes at 120 IOPS, p99", value: slow.response.p99, for: { conventional: slowSql.response.p99 } }
  picture:
    shows: Clients write 100 times a second, while the disk of the database becomes slower.
    note: A dot is a median, and its line ends at the slowest request. The objective is for the p99. Once etcd falls behind, requests also wait in the client.
    setups: [{ label: Kubernetes, in: bare }, { label: PostgreSQL and NATS, in: conventional }]
    timeline:
      during: [fast, slow, fastSql, slowSql]
      shade: [{ label: 120 IOPS, steps: [slow, slowSql] }]
      phases: [{ label: "3,000 IOPS", steps: [fast, fastSql] }, { label: 500 IOPS, steps: [medium, mediumSql] }]
      rows:
        - { label: Response time of writes, latency: &loads [fast, medium, slow, fastSql, mediumSql, slowSql], limit: 1s }
        - { label: Writes, requests: *loads }
  tier: nightly
  systems: &both [bare, conventional]
  cluster:
    disk: 2GiB
    diskLimit: { iops: 100000, perSecond: 1GB }
    apiserver: { flags: { etcd-compaction-interval: 15s } }
  entity:
    manifest: design/crd.yaml
    template:
      spec: { number: "{name}", customer: ann, quantity: "{number}", note: "{text}", address: { street: 1 Main Street, city: Springfield } }
  parameters:
    writes:
      description: Creates and updates per second
      default: 100/s
      sets: [steps.fast.load.rate, steps.medium.load.rate, steps.slow.load.rate, steps.fastSql.load.rate, steps.mediumSql.load.rate, steps.slowSql.load.rate]
    each:
      description: Duration of the load on Kubernetes at each speed
      default: 40s
      sets:
        - steps.fast.load.duration
        - steps.fastReads.load.duration
        - steps.medium.load.duration
        - steps.mediumReads.load.duration
        - steps.slow.load.duration
        - steps.slowReads.load.duration
    compactions: { description: Interval of etcd's compactions, default: 15s, sets: [cluster.apiserver.flags.etcd-compaction-interval] }

  steps:
    - { name: fill, systems: *both, seed: { count: 10000, inFlight: 16, payload: { size: 800B } } }
    - { name: listen, systems: *both, subscribe: { count: 10, client: raw } }
    - { name: flushed, systems: &sql [conventional], sql: &checkpoint { as: admin, statement: CHECKPOINT } }
    - { name: probeFreeSql, systems: *sql, load: &probe { arrivals: { closed: { clients: 1, until: 3s } } } }
    - { name: probeFree, systems: &bare [bare], load: { <<: *probe, via: apiserver } }
    - { name: limited, systems: *both, fault: &slowest { node: { name: store, becomes: throttled, to: { iops: 120, perSecond: 25MB } } } }
    # The kernel lets writes pass in bursts, so a single write is either fast or slow, and the median jumps between the two.
    - { name: probeLimitedSql, systems: *sql, chance: true, load: *probe }
    - { name: probeLimited, systems: *bare, chance: true, load: { <<: *probe, via: apiserver } }

    - { name: toFast, systems: *both, fault: { node: { name: store, becomes: throttled, to: { iops: 3000, perSecond: 125MB } } } }
    - name: fastSql
      systems: *sql
      load: &writes { rate: 100/s, duration: 40s, mix: { create: 1, update: 8 }, keys: { of: fill }, payload: { size: 800B }, retries: 10, maxInFlight: 2000 }
    - { name: fastSqlReads, systems: *sql, parallel: true, load: &reads { rate: 20/s, duration: 40s, mix: { get: 1 }, keys: { of: fill } } }
    - { name: fastCheckpoint, systems: *sql, parallel: true, after: 15s, sql: *checkpoint }
    - { name: fast, systems: *bare, load: { <<: *writes, via: apiserver } }
    - { name: fastReads, systems: *bare, parallel: true, load: { <<: *reads, via: apiserver } }

    - { name: toMedium, systems: *both, fault: { node: { name: store, becomes: throttled, to: { iops: 500, perSecond: 100MB } } } }
    - name: revision
      systems: [bare]
      request: { via: apiserver, path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders?limit=1", select: /metadata/resourceVersion }
    - { name: mediumSql, systems: *sql, load: *writes }
    - { name: mediumSqlReads, systems: *sql, parallel: true, load: *reads }
    - { name: mediumCheckpoint, systems: *sql, parallel: true, after: 15s, sql: *checkpoint }
    - { name: medium, systems: *bare, load: { <<: *writes, via: apiserver } }
    - { name: mediumReads, systems: *bare, parallel: true, load: { <<: *reads, via: apiserver } }
    - name: compacted
      systems: [bare]
      request:
        via: apiserver
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders?limit=1&resourceVersionMatch=Exact&resourceVersion={revision}"
        until: { status: 410, atMost: 15s }

    - { name: toSlow, systems: *both, fault: *slowest }
    - { name: slowSql, systems: *sql, load: *writes }
    - { name: slowSqlReads, systems: *sql, parallel: true, load: *reads }
    - { name: slowCheckpoint, systems: *sql, parallel: true, after: 15s, sql: *checkpoint }
    - { name: slow, systems: *bare, load: { <<: *writes, via: apiserver } }
    - { name: slowReads, systems: *bare, parallel: true, load: { <<: *reads, via: apiserver } }

  claims:
    - id: a-small-disk-is-too-slow
      systems: *bare
      statement: At 120 IOPS, more than 1 % of the writes fail, or their p99 is above 1 s.
      otherwise: At 120 IOPS, 99 % of the writes succeed, and their p99 is at most 1 s.
      problem: confirmed
      oneOutcome: The same load must meet the objective on the fastest disk.
      # Otherwise, the CPU could be the cause.
      needs: &carried [fast.response.p99 <= duration("1s")]
      confirmed: slow.ops.ok * 100 < slow.ops.scheduled * 99 || slow.response.p99 > duration("1s")
      refuted: slow.ops.ok * 100 >= slow.ops.scheduled * 99 && slow.response.bound.p99.high <= duration("1s")
      shows: { what: p99, value: slow.response.p99 }
      threshold: &bound A disk passes only if the upper 95 % bound of the p99 is within 1 s, because a few stalls decide the p99 of a short load.

    - id: a-medium-disk-is-too-slow
      systems: *bare
      statement: At 500 IOPS, more than 1 % of the writes fail, or their p99 is above 1 s.
      otherwise: At 500 IOPS and with this interval of compactions, 99 % of the writes succeed, and their p99 is at most 1 s.
      problem: confirmed
      chance: true
      needs: *carried
      confirmed: medium.ops.ok * 100 < medium.ops.scheduled * 99 || medium.response.p99 > duration("1s")
      refuted: medium.ops.ok * 100 >= medium.ops.scheduled * 99 && medium.response.bound.p99.high <= duration("1s")
      shows: { what: p99, value: medium.response.p99 }
      threshold: *bound

    - id: an-ordinary-disk-is-too-slow
      systems: *bare
      statement: At 3,000 IOPS, more than 1 % of the writes fail, or their p99 is above 1 s.
      otherwise: At 3,000 IOPS, 99 % of the writes succeed, and their p99 is at most 1 s.
      problem: confirmed
      capacity: true
      confirmed: fast.ops.ok * 100 < fast.ops.scheduled * 99 || fast.response.p99 > duration("1s")
      refuted: fast.ops.ok * 100 >= fast.ops.scheduled * 99 && fast.response.bound.p99.high <= duration("1s")
      shows: { what: p99, value: fast.response.p99 }
      threshold: *bound

    - id: a-small-disk-is-too-slow-for-sql
      systems: *sql
      statement: At 120 IOPS, more than 1 % of PostgreSQL's writes fail, or their p99 is above 1 s.
      otherwise: At 120 IOPS, 99 % of PostgreSQL's writes succeed, and their p99 is at most 1 s.
      problem: confirmed
      chance: true
      needs: &carriedSql [fastSql.response.p99 <= duration("1s")]
      confirmed: slowSql.ops.ok * 100 < slowSql.ops.scheduled * 99 || slowSql.response.p99 > duration("1s")
      refuted: slowSql.ops.ok * 100 >= slowSql.ops.scheduled * 99 && slowSql.response.bound.p99.high <= duration("1s")
      shows: { what: p99, value: slowSql.response.p99 }
      threshold: *bound

    - id: a-medium-disk-is-too-slow-for-sql
      systems: *sql
      statement: At 500 IOPS, more than 1 % of PostgreSQL's writes fail, or their p99 is above 1 s.
      otherwise: At 500 IOPS, 99 % of PostgreSQL's writes succeed, and their p99 is at most 1 s.
      problem: confirmed
      needs: *carriedSql
      confirmed: mediumSql.ops.ok * 100 < mediumSql.ops.scheduled * 99 || mediumSql.response.p99 > duration("1s")
      refuted: mediumSql.ops.ok * 100 >= mediumSql.ops.scheduled * 99 && mediumSql.response.bound.p99.high <= duration("1s")
      shows: { what: p99, value: mediumSql.response.p99 }
      threshold: *bound

    - id: the-limit-acts
      systems: *bare
      control: true
      statement: At 120 IOPS, a single client writes at most 120 times a second, and at most half as often as without that limit.
      otherwise: The limit of 120 IOPS does not slow down a single client as it should.
      needs: [probeFree.ops.ok > 0]
      confirmed: probeLimited.ops.ok <= 360 && probeLimited.ops.ok * 2 <= probeFree.ops.ok
      refuted: probeLimited.ops.ok > 360 || probeLimited.ops.ok * 2 > probeFree.ops.ok

    - id: the-limit-acts-for-sql
      systems: *sql
      control: true
      statement: At 120 IOPS, a single client writes at most 120 times a second, and at most half as often as without that limit.
      otherwise: The limit of 120 IOPS does not slow down a single client as it should.
      needs: [probeFreeSql.ops.ok > 0]
      confirmed: probeLimitedSql.ops.ok <= 360 && probeLimitedSql.ops.ok * 2 <= probeFreeSql.ops.ok
      refuted: probeLimitedSql.ops.ok > 360 || probeLimitedSql.ops.ok * 2 > probeFreeSql.ops.ok

    - id: etcd-is-compacted
      systems: [bare]
      control: true
      statement: A compaction removes versions that the load has written.
      otherwise: No compaction removes versions that the load has written.
      confirmed: compacted.status == 410
      refuted: compacted.status == 200

    - id: checkpoints-run
      systems: *sql
      control: true
      statement: PostgreSQL completes a checkpoint at each speed.
      otherwise: A checkpoint of PostgreSQL fails.
      confirmed: fastCheckpoint.ok && mediumCheckpoint.ok && slowCheckpoint.ok
      refuted: "!fastCheckpoint.ok || !mediumCheckpoint.ok || !slowCheckpoint.ok"
