# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: defrag-stall
  title: Defragmentation blocks the writes that an etcd member receives
  summary: How long does etcd defragmentation block writes?
spec:
  risk: defrag-stall
  severity: minor
  question: >-
    Only defragmentation makes etcd's database file smaller, and the member does not respond during
    it. An administrator defragments the only member, which stores 100 MB. How long do writes wait,
    and how much longer with 300 MB?
    PostgreSQL gets the command that also rewrites its file, `VACUUM FULL`; its outbox is off while
    kab stores the 100 MB. `VACUUM FULL` blocks one table, but defragmentation blocks all kinds. Neither
    database starts this by itself. PostgreSQL's headline is for its routine maintenance, a plain `VACUUM`, which runs
    afterwards on the rewritten table, and does not shrink the file. In the remedies, the three members share one disk.
    Tools that shrink a table without blocking it, such as pg_repack, are not tested.
  evidence:
    - says: Defragmentation blocks the member, by design
      url: https://github.com/etcd-io/etcd/issues/9222
    - says: Writes fail for about a minute in a large cluster
      url: https://github.com/kubernetes/kubernetes/issues/93280
    - says: 27 s for 2.1 GB
      url: https://github.com/rancher/k3k/issues/815
  mitigation: >-
    Run three members, and defragment only a member that no API server uses at that time. Not
    tested: defragment only when you need the space, because etcd reuses free pages in its file.
  impact: delay
  affects: { when: you or your provider defragment a large etcd database }
  headline:
    what: longest response time of a write during the maintenance of 100 MB (defragmentation, or VACUUM in PostgreSQL)
    value: during.response.max
    for: { conventional: duringVacuum.response.max }
  remedies:
    - name: unused-member
      what: Run three members, and leave the one that you defragment out of `--etcd-servers`.
      cost: >-
        kab does not measure that switch. On a managed cluster, the provider decides when and how to
        defragment.
      tradeOff: >-
        You must reconfigure the API servers, or move their clients, before each member's turn.
      managed: false
      set:
        cluster.etcd.members: 3
        cluster.apiserver.flags.etcd-servers: etcd-1,etcd-2
    - name: three-members
      what: Run three members, and defragment one at a time.
      cost: The API server still sends a part of its requests to the blocked member.
      managed: provider
      set: { cluster.etcd.members: 3 }
  picture:
    shows: Clients write while etcd rewrites its file of 100 MB.
    note: Each dot is a write. A blocked write waits until the end, so later ones wait less.
    setups:
      - { label: One etcd member }
      - { label: "Three members, and the API server uses all", in: three-members }
      - { label: "Three members, and the API server uses the other two", in: unused-member }
    timeline:
      during: [during]
      shade: [{ label: defragmentation, steps: [defragment] }]
      rows: [{ latency: [during] }]
  tier: nightly
  systems: [hardened, conventional]

  steps:
    - name: small
      seed: { count: 50, payload: { size: 100B } }
    - name: quiet
      load: { rate: 20/s, duration: 2s, mix: { update: 1 }, keys: { of: small, pick: sequential } }

    # Otherwise NATS would still receive the large records during the measurement.
    - name: outboxOff
      systems: [conventional]
      sql: { as: admin, statement: ALTER TABLE kab.todo DISABLE TRIGGER announce }
    - name: fill
      seed: { count: 200, inFlight: 4, payload: { size: 500kB } }
    - name: outboxOn
      systems: [conventional]
      sql: { as: admin, statement: ALTER TABLE kab.todo ENABLE TRIGGER announce; CHECKPOINT }
    - name: settle
      wait: { until: elapsed, atMost: 1s }

    - name: during
      load:
        rate: 20/s
        duration: 4s
        mix: { update: 1 }
        keys: { of: small, pick: sequential }
        deadline: 60s
    - name: defragment
      systems: [naive, hardened]
      parallel: true
      after: 1500ms
      etcd: defragment
    - name: vacuumFull
      systems: [conventional]
      parallel: true
      after: 1500ms
      sql: { as: admin, statement: VACUUM FULL kab.todo, deadline: 60s }

    - name: duringVacuum
      systems: [conventional]
      load: { rate: 20/s, duration: 4s, mix: { update: 1 }, keys: { of: small, pick: sequential }, deadline: 60s }
    - name: vacuum
      systems: [conventional]
      parallel: true
      after: 1500ms
      sql: { as: admin, statement: VACUUM (DISABLE_PAGE_SKIPPING) kab.todo, deadline: 60s }

    # For more: --set steps.more.seed.count=2000
    - name: more
      arms: [problem]
      systems: [naive, hardened]
      seed: { count: 400, inFlight: 4, payload: { size: 500kB } }
    - name: settleAgain
      arms: [problem]
      systems: [naive, hardened]
      wait: { until: elapsed, atMost: 1s }
    - name: duringMore
      arms: [problem]
      systems: [naive, hardened]
      load:
        rate: 10/s
        duration: 4s
        mix: { update: 1 }
        keys: { of: small, pick: sequential }
        deadline: 60s
    - name: defragmentMore
      arms: [problem]
      systems: [naive, hardened]
      parallel: true
      after: 1500ms
      etcd: defragment

  claims:
    - id: writes-wait-for-the-defragmentation
      systems: [naive, hardened]
      statement: A write waits for at least half of the defragmentation, or fails.
      otherwise: Every write succeeds in less than half of the time of the defragmentation.
      problem: confirmed
      needs: [during.ops.ok > 0, defragment.took > duration("100ms")]
      confirmed: >-
        during.response.max + during.response.max >= defragment.took || during.ops.ok < during.ops.sent
      refuted: >-
        during.response.max + during.response.max < defragment.took && during.ops.ok == during.ops.sent
      threshold: Half, because the first blocked write starts after the defragmentation has begun.
      expect: { hardened: confirmed }

    - id: writes-wait-for-plain-vacuum
      systems: [conventional]
      statement: During a plain `VACUUM`, a write takes at least half as long as `VACUUM FULL` did.
      otherwise: During a plain `VACUUM`, every write takes less than half as long as `VACUUM FULL` did.
      problem: confirmed
      needs: [duringVacuum.ops.ok > 0, vacuum.ok, vacuumFull.took > duration("100ms")]
      confirmed: duringVacuum.response.max + duringVacuum.response.max >= vacuumFull.took
      refuted: duringVacuum.response.max + duringVacuum.response.max < vacuumFull.took
      threshold: >-
        Half, as for etcd. Plain `VACUUM` only makes space reusable, as etcd's compaction does.

    - id: writes-wait-for-vacuum-full
      systems: [conventional]
      baselineVariant: with VACUUM FULL, which also shrinks the file, but is not routine
      statement: A write waits for at least half of `VACUUM FULL`.
      otherwise: Every write takes less than half of the time of `VACUUM FULL`.
      problem: confirmed
      needs: [during.ops.ok > 0, vacuumFull.ok, vacuumFull.took > duration("100ms")]
      confirmed: during.response.max + during.response.max >= vacuumFull.took
      refuted: during.response.max + during.response.max < vacuumFull.took
      shows: { what: longest response time of a write, value: during.response.max }
      threshold: Half, as for etcd.
      expect: { conventional: confirmed }

    - id: longer-with-more-data
      arms: [problem]
      systems: [naive, hardened]
      statement: With more than twice the data, the slowest write takes more than 1.5 times as long.
      otherwise: With more than twice the data, the slowest write takes at most 1.5 times as long.
      problem: confirmed
      needs: [during.ops.ok > 0, duringMore.ops.ok > 0, defragmentMore.before.inUse > 2 * defragment.before.inUse]
      confirmed: >-
        duringMore.response.max + duringMore.response.max > during.response.max + during.response.max + during.response.max
      refuted: >-
        duringMore.response.max + duringMore.response.max <= during.response.max + during.response.max + during.response.max
      shows:
        what: growth of the defragmentation time for each MB of data
        value: >-
          (defragmentMore.took - defragment.took) * 1000000 / (defragmentMore.before.inUse - defragment.before.inUse)
        unit: seconds
      threshold: Halfway between no growth and twice the time. Each size is measured once, on this machine's disk.

    - id: no-stall-without
      arms: [problem]
      control: true
      statement: Without maintenance, all writes succeed, and the slowest takes less than half as long.
      otherwise: Without maintenance, a write fails, or the slowest takes at least as long as with it.
      confirmed: >-
        quiet.ops.ok == quiet.ops.sent && quiet.response.max + quiet.response.max < during.response.max
      refuted: quiet.ops.ok < quiet.ops.sent || quiet.response.max >= during.response.max
      threshold: Half. Otherwise the machine itself could be the cause.
