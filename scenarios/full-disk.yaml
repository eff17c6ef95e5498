# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: full-disk
  title: A full disk stops a single etcd member, and also PostgreSQL
  summary: What still works when the database disk is full, and is data lost?
spec:
  risk: full-disk
  # Not critical: it needs a single etcd member and a cause outside the application, and loses no data.
  severity: major
  question: >-
    Another process fills the disk of the only etcd member, or of PostgreSQL. The disk has 256 MiB
    and is in memory; NATS uses another one. Do reads still work in the first five seconds, and
    afterwards? In between, kab forces a checkpoint and a new write-ahead log file in PostgreSQL only; kab does
    not measure how soon that would happen by itself. After you free space, is every acknowledged
    write still there?
    Both databases are new. An etcd file with free pages from compactions may last longer.
  evidence:
    - says: etcd "promptly died" on a full disk
      url: https://github.com/etcd-io/etcd/issues/4744
    - says: A cluster had no etcd until an administrator checked the disk
      url: https://github.com/Azure/acs-engine/issues/382
    - says: etcd did not start again after its disk had been full
      url: https://github.com/k0sproject/k0s/issues/2553
  mitigation: >-
    Run three etcd members, each with a disk that nothing else uses. A quota below the disk size
    limits only etcd's own database file; at the quota, reads continue (`etcd-quota-brownout`). Not
    tested: alert on free disk space.
  impact: outage
  affects: { when: etcd has only one member and its disk can fill up }
  headline:
    what: reads that failed or timed out while one disk stays full (PostgreSQL after a forced checkpoint and log switch)
    value: later.ops.sent - later.ops.ok
    of: later.ops.sent
  remedies:
    - name: three-members
      what: Run three etcd members, each with its own disk. This covers one full disk, not growing data.
      cost: >-
        Three machines. If the leader exits, requests can fail for some seconds. Growing data fill all three
        disks together. On a managed cluster, the provider chooses the members and disks; EKS, for example,
        runs three members.
      managed: provider
      set: { cluster.etcd.members: 3 }
    - name: quota-below-disk
      what: Set etcd's quota well below the size of the disk.
      cost: The quota reserves no space, so it does not protect etcd from other files on the disk.
      managed: provider
      expect: confirmed
      set: { cluster.etcd.quota: 32MiB }
  picture:
    shows: Another process fills the disk of the database, while clients read and write.
    note: A request that timed out counts as failed. After the first five seconds, kab forces PostgreSQL to write a checkpoint and to start a new log file.
    setups:
      - { label: One etcd member }
      - { label: "Three etcd members, one full disk", in: three-members }
      - { label: PostgreSQL, in: conventional }
    bars:
      - { label: Failed writes in the first five seconds, value: full.kinds.create.ops.sent - full.kinds.create.ops.ok, of: full.kinds.create.ops.sent, harm: above 0 }
      - { label: Failed reads while the disk stays full, value: later.ops.sent - later.ops.ok, of: later.ops.sent, harm: above 0 }
  tier: quick
  systems: [hardened, conventional]
  # The disk is in memory: this scenario does not test power loss.
  cluster: { disk: 256MiB }

  steps:
    # The worst case: the member with the full disk is the leader.
    - name: leader
      systems: [naive, hardened]
      arms: [three-members]
      etcd: moveLeader
    - name: fill
      seed: { count: 50, payload: { size: 1KiB } }
    - name: before
      load: { rate: 40/s, duration: 1s, mix: { create: 1, get: 1 }, keys: { of: fill }, payload: { size: 4KiB } }
    - name: filled
      fault: { node: { name: store, becomes: full } }
    - name: full
      load: { rate: 40/s, duration: 5s, mix: { create: 1, get: 1 }, keys: { of: fill }, payload: { size: 4KiB } }
    # Reads from the API server's cache, which may be outdated.
    - name: cached
      systems: [naive, hardened]
      request:
        via: apiserver
        as: admin
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos?resourceVersion=0"
        select: /items
    # PostgreSQL allocates its write-ahead log in files of 16 MiB. This skips the rest of the
    # current file. A server that has run for longer also has spare files.
    - name: nextLogFile
      systems: [conventional]
      sql: { as: admin, statement: SELECT pg_switch_wal(); CHECKPOINT }
    - name: later
      load: { rate: 40/s, duration: 2s, mix: { get: 1 }, keys: { of: fill }, deadline: 3s }
    # Free space, and start exited processes at once. A kubelet may wait for minutes.
    - name: roomy
      fault: { node: { name: store, becomes: healthy } }
    - name: after
      load: { rate: 40/s, duration: 1s, mix: { create: 1, get: 1 }, keys: { of: fill }, payload: { size: 4KiB } }
    - name: storedBefore
      check: { stored: before }
    - name: storedFull
      check: { stored: full }

  claims:
    - id: reads-end-with-the-disk
      statement: While the disk stays full, fewer than half of the reads succeed.
      otherwise: While the disk stays full, more than 90 % of the reads succeed.
      problem: confirmed
      needs: [later.ops.sent > 50]
      confirmed: later.ops.ok * 2 < later.ops.sent
      refuted: later.ops.ok * 10 > later.ops.sent * 9
      threshold: >-
        These reads start when all requests of the first five seconds have ended. PostgreSQL
        stops at the forced checkpoint; by default, one is due every five minutes.
      expect: { hardened: confirmed, conventional: confirmed }

    - id: reads-end-at-once
      arms: [problem]
      statement: In the first five seconds with a full disk, fewer than half of the reads succeed.
      otherwise: In the first five seconds with a full disk, more than 90 % of the reads succeed.
      problem: confirmed
      needs: [full.kinds.get.ops.sent > 50]
      confirmed: full.kinds.get.ops.ok * 2 < full.kinds.get.ops.sent
      refuted: full.kinds.get.ops.ok * 10 > full.kinds.get.ops.sent * 9
      threshold: >-
        Half of the reads, because the first ones succeed until the database needs more space.
      expect: { hardened: confirmed, conventional: refuted }

    - id: the-disk-is-full
      arms: [problem]
      control: true
      statement: With a full disk, most creates do not succeed.
      otherwise: Most creates succeed although the disk should be full.
      confirmed: full.kinds.create.ops.ok * 2 < full.kinds.create.ops.sent
      refuted: full.kinds.create.ops.ok * 2 >= full.kinds.create.ops.sent

    - id: all-is-well-before-and-after
      control: true
      statement: Reads and writes succeed before the disk is full, and again after space is freed.
      otherwise: >-
        No request succeeds before the disk is full, or no read or no write succeeds after space is
        freed.
      confirmed: >-
        before.kinds.get.ops.ok > 0 && before.kinds.create.ops.ok > 0
        && after.kinds.get.ops.ok > 0 && after.kinds.create.ops.ok > 0
      refuted: before.ops.ok == 0 || after.kinds.get.ops.ok == 0 || after.kinds.create.ops.ok == 0
      threshold: >-
        Both must work. Otherwise the failures in between would prove nothing about the disk.

    - id: writers-are-left-in-doubt
      arms: [problem]
      statement: When the disk is full, most failed writes time out instead of returning an error.
      otherwise: When the disk is full, writes return an error, and none times out.
      problem: confirmed
      needs: [full.kinds.create.ops.ok * 2 < full.kinds.create.ops.sent]
      confirmed: full.kinds.create.ops.indeterminate > full.kinds.create.ops.failed
      refuted: full.kinds.create.ops.failed > 0 && full.kinds.create.ops.indeterminate == 0
      threshold: More writes with an unknown outcome than with an error confirm this.
      expect: { hardened: confirmed, conventional: refuted }

    - id: nothing-acknowledged-is-lost
      problem: refuted
      statement: After space is freed, every acknowledged write is still stored.
      otherwise: After space is freed, at least one acknowledged write is missing.
      needs: [before.stored.expected > 0]
      # etcd can exit before it acknowledges a write to the full disk.
      confirmed: before.stored.missing == 0 && (full.ops.ok == 0 || full.stored.missing == 0)
      refuted: before.stored.missing > 0 || (full.ops.ok > 0 && full.stored.missing > 0)
      threshold: One missing write refutes this.
      expect: { hardened: confirmed, conventional: confirmed }

    # A write in progress may have been stored before etcd exited; a timeout promises nothing.
    - id: refused-writes-persist
      arms: [problem]
      statement: Some writes are stored although the backend did not acknowledge them.
      otherwise: None of the unacknowledged writes is stored.
      problem: never
      needs: [full.kinds.create.ops.ok * 2 < full.kinds.create.ops.sent]
      confirmed: full.stored.failedPresent > 0 || full.stored.indeterminatePresent > 0
      refuted: full.stored.failedPresent == 0 && full.stored.indeterminatePresent == 0
      threshold: One such write confirms this.

    - id: memory-can-be-read
      arms: [problem]
      problem: refuted
      statement: >-
        When the disk is full, clients can still read from the API server's cache
        (`resourceVersion=0`).
      otherwise: >-
        When the disk is full, reads from the API server's cache (`resourceVersion=0`) fail.
      systems: [naive, hardened]
      needs: [full.kinds.get.ops.ok * 2 < full.kinds.get.ops.sent]
      confirmed: cached.status == 200 && cached.count >= 50
      refuted: cached.status != 200
      threshold: One list with all objects confirms this.
      expect: { hardened: confirmed }
