# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: revision-growth
  title: Frequent updates of a few objects can fill etcd between two compactions
  summary: How much disk space do frequent updates of a few objects use?
spec:
  risk: revision-growth
  severity: critical
  question: >-
    By design, etcd keeps every version of every object until a compaction, which the API server
    starts every five minutes. Old versions count towards etcd's quota. How much does the database
    file grow when 20 objects of 20 kB get 600 updates within one such interval?
    kab lowers the quota from 2 GiB to 18 MiB: do 240 more updates fill etcd? PostgreSQL gets the same
    600 updates, and stores each twice: in its table and its outbox. It has no quota. The updates run once without VACUUM, and
    once with autovacuum and a pruned outbox, both every two seconds. Between the two, kab empties the outbox and runs VACUUM FULL.
    Write-ahead logs do not count.
  evidence:
    - says: About 24 GB per day are written to etcd
      url: https://github.com/deckhouse/deckhouse/issues/22175
    - says: Frequent changes of sizes in a status create millions of revisions
      url: https://github.com/longhorn/longhorn/issues/8076
  mitigation: >-
    A shorter `--etcd-compaction-interval` limits the growth. Each compaction keeps the versions of
    the last interval, so etcd's quota must hold the writes of two intervals. A ResourceQuota does not
    limit updates. On a managed cluster, limit their rate in your clients or with a webhook
    (`docs/update-loops.md`), and move fields that change often into a small object.
  impact: outage
  affects: { when: the updates of ten minutes can reach etcd's quota (2 GiB by default) }
  headline:
    what: failed updates of 20 kB, out of 840 with a lowered quota of etcd, and 1,200 in PostgreSQL
    value: update.ops.sent + more.ops.sent - update.ops.ok - more.ops.ok
    for: { conventional: update.ops.sent + updateVacuumed.ops.sent - update.ops.ok - updateVacuumed.ops.ok }
  remedies:
    - name: frequent-compaction
      demonstration: true
      what: Compact more often; in this short test, every two seconds.
      cost: >-
        Continue tokens and old resourceVersions expire sooner, for all clients of the cluster. The file
        still holds the updates of two intervals.
      tradeOff: >-
        Two seconds are too short for production.
      managed: false
      expect: refuted
      set: { cluster.apiserver.flags.etcd-compaction-interval: 2s }
  picture:
    shows: 20 objects of 20 kB are updated again and again. etcd keeps each old version until a compaction.
    note: kab lowered etcd's quota, which is 2 GiB by default.
    setups:
      - { label: "Updates of 20 objects, with a compaction every five minutes", says: "failed updates: {headline}" }
      - { label: "The same, with a compaction every two seconds", in: frequent-compaction, says: "failed updates: {headline}" }
    timeline:
      during: [update, full]
      shade: [{ label: etcd is full, steps: [update, more], whileFailing: true }]
      rows:
        - { label: "Size of etcd's file", level: etcdSize }
  tier: quick
  systems: [hardened, conventional]
  # The step `update` fits into this quota, and `more` does not. Raise it if you raise their load.
  cluster: { etcd: { quota: 18MiB } }

  steps:
    - name: few
      seed: { count: 20, payload: { size: 20kB } }
    - name: lease
      systems: [naive, hardened, hardenedPolicy]
      apply:
        manifests: [{ apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: { name: node } }]
    - name: before
      systems: [naive, hardened, hardenedPolicy]
      etcd: status
    - name: databaseBefore
      systems: [conventional]
      sql: { as: admin, statement: "SELECT pg_database_size(current_database())" }
    - name: tableBefore
      systems: [conventional]
      sql: { as: admin, statement: "SELECT pg_total_relation_size('kab.todo')" }
    # 12 MB in total; the latest versions have 400 kB. Each client waits between two updates, so
    # that several compactions happen in this time, if there are any.
    - name: update
      load:
        arrivals: { closed: { clients: 4, think: 100ms, until: { operations: 600 } } }
        mix: { update: 1 }
        keys: { of: few }
        payload: { size: 20kB }
    - name: after
      systems: [naive, hardened, hardenedPolicy]
      etcd: status
    - name: databaseAfter
      systems: [conventional]
      sql: { as: admin, statement: "SELECT pg_database_size(current_database())" }
    - name: tableAfter
      systems: [conventional]
      sql: { as: admin, statement: "SELECT pg_total_relation_size('kab.todo')" }
    # Without this rewrite, the next updates would reuse the space of the first.
    - name: outboxEmptied
      systems: [conventional]
      sql: { as: admin, statement: DELETE FROM kab.outbox WHERE published IS NOT NULL }
    - name: rewritten
      systems: [conventional]
      sql: { as: admin, statement: "VACUUM FULL kab.todo, kab.outbox" }
    - name: autovacuum
      systems: [conventional]
      sql: { as: admin, statement: ALTER SYSTEM SET autovacuum_naptime = '2s' }
    - name: databaseRewritten
      systems: [conventional]
      sql: { as: admin, statement: "SELECT pg_reload_conf(); SELECT pg_database_size(current_database())" }
    - name: updateVacuumed
      systems: [conventional]
      load:
        arrivals: { closed: { clients: 4, think: 100ms, until: { operations: 600 } } }
        mix: { update: 1 }
        keys: { of: few }
        payload: { size: 20kB }
    - name: pruned
      systems: [conventional]
      parallel: true
      sql:
        as: admin
        statement: BEGIN; DELETE FROM kab.outbox WHERE published IS NOT NULL; COMMIT; SELECT pg_sleep(2)
        repeat: { clients: 1, for: 13s }
    - name: databaseVacuumed
      systems: [conventional]
      sql: { as: admin, statement: "SELECT pg_database_size(current_database())" }
    - name: more
      systems: [naive, hardened, hardenedPolicy]
      load:
        arrivals: { closed: { clients: 4, think: 100ms, until: { operations: 240 } } }
        mix: { update: 1 }
        keys: { of: few }
        payload: { size: 20kB }
    - name: full
      systems: [naive, hardened, hardenedPolicy]
      etcd: status
    - name: renewed
      systems: [naive, hardened, hardenedPolicy]
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: "/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases/node"
        body: { spec: { renewTime: "2030-01-01T00:00:00.000000Z" } }
    - name: compacted
      systems: [naive, hardened, hardenedPolicy]
      arms: [problem]
      etcd: compact

  claims:
    - id: updates-fill-etcd
      systems: [naive, hardened, hardenedPolicy]
      statement: Updates of 20 objects fill etcd, and then a Lease renewal fails.
      otherwise: The updates do not fill etcd, and a Lease renewal succeeds.
      problem: confirmed
      needs: [more.ops.sent == 240]
      confirmed: full.alarms > 0 && renewed.status >= 500
      refuted: full.alarms == 0 && renewed.status == 200 && more.ops.ok >= 220
      threshold: One renewal decides. This cluster has no nodes; kab renews a Lease in their place.
      expect: { hardened: confirmed }

    - id: updates-fail
      systems: [conventional]
      statement: Some of 1,200 such updates fail in PostgreSQL.
      otherwise: All 1,200 such updates succeed in PostgreSQL.
      problem: confirmed
      needs: [update.ops.sent + updateVacuumed.ops.sent == 1200]
      confirmed: update.ops.ok + updateVacuumed.ops.ok < 1200
      refuted: update.ops.ok + updateVacuumed.ops.ok == 1200
      threshold: PostgreSQL's files grow, too, but only its disk limits them.

    - id: every-state-takes-room
      systems: [naive, hardened, hardenedPolicy]
      statement: The database file grows by about the total size of all updates, or more.
      otherwise: The database file grows by less than half of the total size of all updates.
      problem: confirmed
      needs: [update.ops.ok >= 500]
      confirmed: after.after.size - before.after.size >= update.ops.ok * 18000
      refuted: after.after.size - before.after.size < update.ops.ok * 10000
      shows: { what: growth of the database file, value: after.after.size - before.after.size, unit: bytes }
      threshold: 90 % of the total size of all updates. The latest versions alone have 400 kB.
      expect: { hardened: confirmed }

    - id: the-database-grows
      systems: [conventional]
      statement: PostgreSQL's database, with its outbox, grows by about the total size of all updates, or more.
      otherwise: PostgreSQL's database, with its outbox, grows by less than half of the total size of all updates.
      problem: confirmed
      needs: [update.ops.ok >= 500]
      confirmed: databaseAfter.number - databaseBefore.number >= double(update.ops.ok) * 18000.0
      refuted: databaseAfter.number - databaseBefore.number < double(update.ops.ok) * 10000.0
      shows: { what: growth of the database, value: databaseAfter.number - databaseBefore.number, unit: bytes }
      threshold: >-
        As for etcd. The outbox keeps a copy of each version, as etcd's history does, and this
        application never deletes it. PostgreSQL's limit is its disk, which `full-disk` tests.

    - id: old-rows-take-room
      systems: [conventional]
      statement: Without the outbox, PostgreSQL's table grows by at least half of the total size of all updates.
      otherwise: Without the outbox, PostgreSQL's table grows by less than half of the total size of all updates.
      problem: confirmed
      needs: [update.ops.ok >= 500]
      confirmed: tableAfter.number - tableBefore.number >= double(update.ops.ok) * 10000.0
      refuted: tableAfter.number - tableBefore.number < double(update.ops.ok) * 10000.0
      shows: { what: growth of the table, value: tableAfter.number - tableBefore.number, unit: bytes }
      threshold: >-
        Old row versions stay until pruning or VACUUM removes them. By default, autovacuum checks a
        database once a minute, which is longer than this test.

    - id: the-database-grows-despite-vacuum
      systems: [conventional]
      statement: With frequent autovacuum and a pruned outbox, PostgreSQL's database grows by at least half of what it stores.
      otherwise: With frequent autovacuum and a pruned outbox, PostgreSQL's database grows by less than half of what it stores.
      problem: confirmed
      needs: [updateVacuumed.ops.ok >= 500, autovacuum.ok, pruned.repeated > 0]
      confirmed: databaseVacuumed.number - databaseRewritten.number >= double(updateVacuumed.ops.ok) * 20000.0
      refuted: databaseVacuumed.number - databaseRewritten.number < double(updateVacuumed.ops.ok) * 20000.0
      shows: { what: growth of the database, value: databaseVacuumed.number - databaseRewritten.number, unit: bytes }
      threshold: Half, as for etcd. PostgreSQL stores each update twice, in its table and its outbox.

    - id: only-defragmentation-frees-the-disk
      systems: [naive, hardened, hardenedPolicy]
      arms: [problem]
      statement: Compaction does not shrink the database file.
      otherwise: Compaction shrinks the database file.
      problem: never
      needs: [compacted.after.inUse < compacted.before.inUse]
      confirmed: compacted.after.size >= compacted.before.size
      refuted: compacted.after.size < compacted.before.size
      threshold: The size of the file before and after the compaction.
      expect: { hardened: confirmed }

    - id: old-versions-are-the-cause
      systems: [naive, hardened, hardenedPolicy]
      arms: [problem]
      control: true
      statement: A compaction frees more than half of the used space inside the file.
      otherwise: A compaction frees at most half of the used space inside the file.
      confirmed: compacted.after.inUse * 2 < compacted.before.inUse
      refuted: compacted.after.inUse * 2 >= compacted.before.inUse
      threshold: Half. Otherwise old versions would not be the cause of the growth.
