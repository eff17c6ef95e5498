# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: revision-growth
  title: Frequent updates grow the etcd database until compaction
  summary: How much disk space do frequent updates of a few objects use?
spec:
  risk: revision-growth
  severity: minor
  partOf: etcd-quota-brownout
  question: >-
    By design, etcd keeps every version of every object until a compaction, which the API server
    starts every five minutes. Old versions count towards etcd's quota. How much does the database
    file grow when 20 objects of 20 kB get 600 updates within one such interval?
  evidence:
    - says: About 24 GB per day are written to etcd
      url: https://github.com/deckhouse/deckhouse/issues/22175
    - says: Frequent changes of sizes in a status create millions of revisions
      url: https://github.com/longhorn/longhorn/issues/8076
  mitigation: >-
    A shorter `--etcd-compaction-interval` limits the growth. Each compaction keeps the versions of
    the last interval, so etcd's quota must hold the writes of two intervals.
  impact: cost
  affects: { when: objects change many times between two compactions (5 minutes) }
  headline:
    what: growth of etcd's database file during 600 updates of 20 kB
    value: after.after.size - before.after.size
    unit: bytes
  remedies:
    - name: frequent-compaction
      what: Compact more often; in this short test, every two seconds.
      cost: >-
        Continue tokens and old resourceVersions expire sooner, for all clients of the cluster. Two
        seconds are too short for production, and the file still holds the updates of two intervals.
      managed: false
      expect: refuted
      set: { cluster.apiserver.flags.etcd-compaction-interval: 2s }
  noBaseline: "Not tested: PostgreSQL also keeps old row versions, until pruning or VACUUM removes them."
  tier: quick
  systems: [hardened]

  steps:
    - name: few
      seed: { count: 20, payload: { size: 20kB } }
    - name: before
      etcd: status
    # 12 MB in total; the latest versions have 400 kB. Each client waits between two updates, so
    # that several compactions happen in this time, if there are any.
    - name: update
      load:
        arrivals: { closed: { clients: 4, think: 100ms, until: { operations: 600 } } }
        mix: { update: 1 }
        keys: { of: few }
        payload: { size: 20kB }
    - name: after
      etcd: status
    - name: compacted
      arms: [problem]
      etcd: compact

  claims:
    - id: every-state-takes-room
      statement: The database file grows by about the total size of all updates, or more.
      otherwise: The database file grows by less than half of the total size of all updates.
      problem: confirmed
      needs: [update.ops.ok >= 500]
      confirmed: after.after.size - before.after.size >= update.ops.ok * 18000
      refuted: after.after.size - before.after.size < update.ops.ok * 10000
      threshold: 90 % of the total size of all updates. The latest versions alone have 400 kB.
      expect: { hardened: confirmed }

    - id: only-defragmentation-frees-the-disk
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
      arms: [problem]
      control: true
      statement: A compaction frees more than half of the used space inside the file.
      otherwise: A compaction frees at most half of the used space inside the file.
      confirmed: compacted.after.inUse * 2 < compacted.before.inUse
      refuted: compacted.after.inUse * 2 >= compacted.before.inUse
      threshold: Half. Otherwise old versions would not be the cause of the growth.
