# What applications need, which claims decide it, and a sentence for each outcome.
#
# `plain`, `remedy` and `baseline` each name a matrix cell of `run`, and the verdicts with which it meets the need.
# {plain} is the headline number of that cell, and {plain:PATH} any other measurement.
# A test can name another `run`. `design` has the tests with the whole recommended design, which must pass, too.
# A note adds what another claim found, and appears if its test passes. In both, {test:PATH} is from the test's cell.
# The front page shows one result for each need: `brief`, or else `yes` or `no`. The need's report has all sentences.
# `harm` is our judgement of what happens if the need is not met. Equal rows keep the order of this file.

answers:
  no:
    verdict: "No."
    reason: "Custom resources fail at what every application needs: {needs}."
  some:
    verdict: Only for some applications.
    reason: "Use a database if you need any of these: {needs}."
  unknown:
    verdict: Not known yet.
    reason: No tested need rules out custom resources, but some needs were not tested.
  neither:
    verdict: Yes, with limits that a database has, too.
    reason: "Neither system met these needs: {needs}. The other rows name the remedies to use."
  remedies:
    verdict: Yes, with remedies.
    reason: Custom resources met each need below, some only with the remedy that its row names.
  yes:
    verdict: "Yes."
    reason: Custom resources met each need below.
  managed: "On a managed cluster (EKS, GKE, AKS), use a database if you need {needs}."
  # Only if each need that concerns all applications is met.
  suited: >-
    In kab's published tests, custom resources held tens of thousands of small objects on an API server with 4 GB, and a few hundred thousand with 16 GB.
    The limit is the recovery from a crash, because all clients that watch the objects then load them again.
    On two CPU cores, the API server accepted 400 creates per second for a few seconds. Plan with no more than we tested for 15 minutes, when it kept up with 50 writes per second and 30 watchers of 1 kB objects.

backends:
  systems: [naive, hardened, conventional]
  ratio: PostgreSQL ÷ hardened
  speed:
    run: three-backends
    validIf: { the-full-load-is-served: confirmed }
    rows:
      - { what: Reads at full load, value: reads.rate.achieved }
      - { what: CPU time for each of these reads, value: reads.cost.cpuPerOp }
      - { what: Updates at full load, value: updates.rate.achieved }
      - { what: CPU time for each of these updates, value: updates.cost.cpuPerOp }
      - { what: Creates at full load, value: creates.rate.achieved }
      - { what: CPU time for each of these creates, value: creates.cost.cpuPerOp }
      - { what: Median time to their notification, value: creates.delivery.lag.p50, noRatio: true }
      - { what: Median response time at 50 creates/s, value: steady.response.p50 }
      - { what: Median time to a notification at that rate, value: steady.delivery.lag.p50 }
      - { what: "CPU time for each create at that rate, with idle work", value: steady.cost.cpuPerOp }
    once: The speeds are from one run, so small differences can be noise.
    repeated: >-
      Each speed is the median of {rounds} rounds, with the lowest and the highest in brackets. The ratios are taken within a round.
      † marks backends that we cannot tell apart, because their ranges overlap or are less than 5 % apart.
  outage:
    what: Requests served while its own database was down
    run: control-plane-outage
    validIf: { all-is-well-before: confirmed }
    says:
      - &withoutEtcd "{test:etcdReads.ops.ok + etcdWrites.ops.ok} of {test:etcdReads.ops.sent + etcdWrites.ops.sent}"
      - *withoutEtcd
      - "{test:sqlReads.ops.ok + sqlWrites.ops.ok} of {test:sqlReads.ops.sent + sqlWrites.ops.sent}"
  servers:
    what: Servers that you run besides Kubernetes
    cells: [&stateless "gateway, webhook, informer", *stateless, "gateway, PostgreSQL, relay, NATS, consumer"]
  caption: >-
    Where notifications take seconds, the backend has postponed that work, which flatters the rate and the CPU time of its writes.
    That row has no ratio, because the backends ran at different rates. Unless a run turns that off, kab makes NATS wait for the disk after each message, which limits its notifications.
    Kubernetes pays for TLS, RBAC and a webhook. PostgreSQL {version} pays for row-level security, an outbox and NATS, but runs without TLS.
    Both wait for the disk, and share their CPU cores with the clients. No read is served from a cache of the application.

# The loads that were carried. `{cores}` names the machine, and how much of it was busy.
capacity:
  heads: ["With 10,000 objects of 1 kB", On a calm day, Through a restart]
  rows:
    - setup: The recommended design, on one API server and etcd member
      calm:
        test: { run: design-size, cell: bare, metIf: &carried { the-load-is-carried: confirmed, nothing-is-lost: confirmed } }
        size: &size "{test:write.rate.intended + cancel.rate.intended} writes/s, {test:watch.watchers} watchers"
        yes: &times "writes: median {test:write.response.p50}, p99 {test:write.response.p99}; events: p99 {test:watch.lag.p99}; {cores}"
        no: *times
        undecided: &wide "writes: median {test:write.response.p50}, p99 {test:write.response.p99}, with an upper 95 % bound of {test:write.response.bound.p99.high} against an objective of 1 s; events: p99 {test:watch.lag.p99}; {cores}"
      restart:
        test: { run: design-bad-day, cell: bare, metIf: &recovered { it-recovers: confirmed, nothing-is-lost: confirmed } }
        size: *size
        yes: "after a crash and a pause of 4 s, the server needed {test:back.took} to become ready, {test:write.ops.scheduled - write.ops.ok} writes and {test:renewed.attempts - renewed.outcomes.applied} Lease renewals failed, and the watchers had caught up after {test:write.watched.recovery.took}; over five minutes, the p99 was {test:write.response.p99} for writes and {test:watch.lag.p99} for events"
        no: &stuck no recovery without a loss within five minutes
        undecided: &noStorm "a recovery counts only if each watcher lists again, and {test:write.watched.relisted} of {test:watch.watchers} did; {test:write.ops.scheduled - write.ops.ok} writes failed"
    - setup: The same, on two servers and three members
      calm:
        test: { run: design-size-replicated, cell: bare, metIf: *carried }
        size: *size
        yes: *times
        no: *times
        undecided: *wide
      restart:
        test: { run: design-bad-day-rolling, cell: bare, changedSteps: [steps.down.fault, steps.back, steps.current.after, steps.current.wait.atMost], metIf: *recovered }
        size: *size
        yes: "in a rolling restart, {test:write.ops.scheduled - write.ops.ok} writes failed, and all watchers caught up; over five minutes, the p99 was {test:write.response.p99} for writes and {test:watch.lag.p99} for events"
        no: *stuck
        undecided: *noStorm
    - setup: PostgreSQL and NATS
      calm:
        test: { run: postgresql-size, cell: conventional, metIf: *carried }
        size: "{test:write.rate.intended + cancel.rate.intended} writes/s, {test:watch.watchers} subscribers"
        yes: *times
        no: *times
        undecided: *wide
  caption: >-
    We chose the design's loads to suit two slow cores, so they are not measured limits.
    Each cell is one run, with servers and clients on one machine; a calm day lasts 15 minutes. With 100 writes/s and 100 watchers, the design
    does not reliably recover from a crash on two cores. PostgreSQL was not near its limit, and had less to do: no TLS, no quota, smaller events, and no read
    before an update.

needs:
  - id: growth
    need: Data that grow without a limit
    short: unlimited growth
    harm: critical
    run: etcd-quota-brownout
    plain: { cell: hardened, metIf: { business-data-stop-the-cluster: refuted } }
    yes: The cluster kept working when the application wrote more than etcd's quota.
    no: A full etcd rejected {plain} node heartbeats. It holds 2 GiB by default; the test lowered that to 32 MiB.
    baseline:
      test: { run: postgresql-limits, cell: conventional, metIf: { it-keeps-growing: confirmed } }
      yes: "no quota; tested with {baseline}"
      no: rejected writes

  - id: transactions
    need: Changing two objects together
    short: transactions
    harm: major
    run: no-transactions
    plain: { cell: hardened, metIf: { readers-see-half-a-transfer: refuted } }
    yes: Client crashes left {plain} transfers half done.
    no: Client crashes left {plain} transfers half done.
    baseline:
      test: { cell: conventional, metIf: { readers-see-half-a-transfer: refuted } }
      yes: "{baseline} transfers half done"
      no: "{baseline} transfers half done"

  - id: control-plane
    need: Writes while the control plane is down
    short: writes while the control plane is down
    harm: major
    run: control-plane-outage
    plain: { cell: hardened, metIf: { writes-fail: refuted } }
    yes: All writes succeeded while etcd or the API server was down.
    no: Writes failed, and so did {plain} reads. A cache keeps only the reads working.
    baseline:
      test: { cell: conventional, metIf: { writes-fail: refuted } }
      yes: kept serving, but depends on PostgreSQL in the same way
      no: writes failed, too

  - id: queries
    need: Queries with sorting, joins or indexes
    short: queries
    harm: major
    run: no-index-no-join
    plain: { cell: hardened, metIf: { no-ranges: refuted } }
    yes: A field selector accepted a range of dates. Sorting and joins were not tested.
    no: The API has none of these. Each filter scans all objects, and only integer labels can be filtered by a range.
    baseline:
      test: { cell: conventional, metIf: { ranges-in-sql: confirmed, finding-grows-with-the-others: refuted } }
      yes: returned a sorted range of rows
      no: did not return the range, or scanned all rows for an exact value
    notes:
      - test: { cell: hardened, metIf: { finding-grows-with-the-others: confirmed } }
        says: "Filtering by an exact value works, but as a scan: it took {test} with 50,000 objects."
      - test: { cell: hardened-with_remedy=informer-index, metIf: { finding-grows-with-the-others: refuted } }
        says: >-
          An index in the client's informer took {test}, but after one restart of the only API server its results were stale for
          {test:foundAfterRestart.response.max}.

  - id: large-records
    need: Records above 1.5 MiB
    short: records above 1.5 MiB
    harm: minor
    run: object-size-ceiling
    plain: { cell: hardened, metIf: { etcd-refuses-first: refuted } }
    yes: etcd stored a record above 1.5 MiB.
    no: By default, etcd rejected records above {plain:create.accepted.body / 1048576} MiB. Keep files elsewhere, and store a link.
    baseline:
      test: { run: postgresql-limits, cell: conventional, metIf: { it-stores-large-records: confirmed } }
      yes: stored 10 MiB
      no: did not store 10 MiB

  - id: erasure
    need: Erasing deleted data from disk at once
    short: erasure from disk
    harm: minor
    run: data-exposure
    plain:
      cell: hardened-encryption=false
      metIf: { not-even-after-the-upkeep: refuted, rewriting-leaves-it: refuted }
    yes: After compaction and defragmentation, etcd's files no longer contained the deleted value.
    no: After compaction and defragmentation, etcd's write-ahead log still contained the deleted value. Encryption at rest only hides it.
    baseline:
      test:
        cell: conventional-encryption=false
        metIf: { not-even-after-the-upkeep: refuted, rewriting-leaves-it: refuted }
      yes: erased by VACUUM FULL
      no: the same problem

  - id: shared-cluster
    need: Sharing the cluster with other workloads
    short: a shared cluster
    concerns: sharedCluster
    harm: critical
    run: etcd-quota-brownout
    advice:
      risk: Your application harms the other workloads of the cluster
      remedy: a ResourceQuota, size limits, and a webhook with a budget for writes
      remains: >-
        Without a budget in a webhook, a client that updates in a loop can fill etcd, which stops all writes of the cluster. If you
        cannot run such a webhook, use a database. An API server of its own protects the cluster from it, but has no quotas.
    plain: { cell: hardened, metIf: { business-data-stop-the-cluster: refuted } }
    yes: After too many creates, {plain} Lease renewals (node heartbeats) failed.
    no: Even with limits, {remedy} Lease renewals (node heartbeats) failed.
    remedy:
      test: { cell: hardened-with_remedy=count-and-size-limits, metIf: { business-data-stop-the-cluster: refuted } }
      with: With a ResourceQuota, size limits, and a budget for writes
      brief: >-
        After the application filled etcd, {plain} node heartbeats failed. A quota stops creates, but a loop of updates can still fill etcd,
        unless a webhook gives each namespace a budget of bytes.
      says: >-
        Too many objects blocked {plain} Lease renewals (node heartbeats); with limits, {remedy}. Updates still
        filled etcd, which keeps old versions for up to 600 s. So the budget for etcd's size counts the writes, too.
        No admission policy can limit their rate.
    noBaseline: does not use the cluster's etcd
    notes:
      - test: { run: update-rate-limit, cell: bare-with_remedy=write-budget, metIf: { updates-fill-etcd: refuted } }
        says: With a budget in a webhook, {test} renewals failed.
      - test: { run: rolling-restart-storm, cell: bare, metIf: { all-list-again: confirmed } }
        says: With two API servers, a rolling restart made the watchers list again, unless a probe kept the kind loaded on both.
      - test:
          run: own-api-server
          cell: bare-with_remedy=own-server
          metIf: { the-cluster-suffers: refuted, the-quota-is-ignored: confirmed, other-namespaces-stay: confirmed }
        says: >-
          With the kind on an API server of its own, {test} Lease renewals failed while its etcd was full. But quotas
          stopped working, and while that server hung, an unrelated namespace could not be deleted.
      - test: { run: design-remedies, cell: bare-guards=applied, metIf: { the-quota-fails-creates: confirmed } }
        says: >-
          With two API servers, the quota made {test:many.outcomes.conflict + manyOther.outcomes.conflict} of
          {test:many.attempts + manyOther.attempts - many.outcomes.denied - manyOther.outcomes.denied} concurrent creates fail with 409, so clients must retry.
    design:
      - test: { run: design-remedies, cell: bare-guards=applied, metIf: { limits-hold: confirmed } }
        yes: The limits also held in the recommended design.
        no: In the recommended design, the limits did not hold.

  - id: mass-delete
    need: Protection from deleting everything with one request
    short: protection from mass deletion
    concerns: all
    harm: critical
    run: cascade-delete
    advice: { risk: One request deletes all objects, remedy: admission policies against mass deletion }
    plain: { cell: bare, metIf: { all-objects-are-deleted: refuted } }
    yes: Deleting the CRD deleted {plain} of {plain:before.count} objects.
    no: Even with an admission policy, deleting the CRD deleted {remedy} of {remedy:before.count} objects.
    remedy:
      test: { cell: bare-with_remedy=protect-the-crd, metIf: { all-objects-are-deleted: refuted } }
      with: With admission policies
      brief: "Deleting the CRD deleted {plain} objects. With an admission policy, {remedy} were lost. Deletes by name still pass."
      says: >-
        Deleting the CRD deleted {plain} of {plain:before.count} objects; with a policy, {remedy}. The design's policies allow
        deletes by name, and an administrator can remove them or the namespace's label.
    baseline:
      test: { cell: conventional, metIf: { all-rows-are-deleted: refuted } }
      yes: "{baseline} rows lost"
      no: DROP TABLE deleted {baseline} rows
      remedy:
        test: { cell: conventional, metIf: { rows-are-deleted-despite-an-event-trigger: refuted } }
        says: DROP TABLE deleted {baseline} rows; with an event trigger, {baseline:rowsBefore.rows - rowsKept.rows}
    notes:
      - test: { run: namespace-deletion, cell: bare, metIf: { all-orders-are-deleted: confirmed } }
        says: Without a policy, deleting a namespace and a collection deleted {test} objects.
    design:
      - test: { run: design-remedies, cell: bare-guards=applied, metIf: { deletions-are-rejected: confirmed } }
        yes: The recommended design rejected deleting the CRD, the namespace and the collection.
        no: The recommended design did not reject deleting the CRD, the namespace or the collection.
      - test: { run: design-operations, cell: bare, metIf: { no-order-is-lost: confirmed } }
        yes: Uninstalling it twice lost {test} orders.
        no: Its operations lost {test} orders.

  - id: every-event
    need: Subscribers that never miss a change
    short: every change as an event
    harm: major
    run: watch-is-not-a-log
    plain: { cell: hardened, metIf: { changes-are-never-heard-of: refuted } }
    yes: After an API server restart, an offline subscriber without a cache had missed {plain} changes.
    no: A subscriber without a cache was offline during an API server restart, and missed {plain} changes, which were deletes and intermediate updates.
    notes:
      - test: { run: watch-resume, cell: hardened, metIf: { an-edit-ends-it: confirmed, other-writes-end-it: confirmed } }
        says: A CRD change, or as little as 75 s offline, can also lose changes.
    baseline:
      test: { cell: conventional, metIf: { changes-are-never-heard-of: refuted } }
      yes: "{baseline} changes missed"
      no: "{baseline} changes missed"

  - id: unique
    need: A unique value, such as an email address
    short: unique values
    harm: major
    run: uniqueness-race
    plain: { cell: hardened, metIf: { duplicates-get-in: refuted } }
    yes: With a webhook's check, {plain} concurrent creates stored a duplicate.
    no: Even with a hash of the value as the name, {remedy} concurrent creates stored a duplicate.
    remedy:
      test: { cell: hardened-with_remedy=name-as-key, metIf: { duplicates-get-in: refuted } }
      with: With a hash of the value as the name, if all writers derive it
      brief: "Despite a webhook's check, {plain} concurrent creates stored a duplicate. With the value's hash as the name, {remedy} did. This covers only one field."
      says: With a webhook, {plain} racing creates stored a duplicate; with the name, {remedy}. This covers one fixed field, within a namespace.
    baseline:
      test: { cell: conventional, metIf: { duplicates-get-in: refuted } }
      yes: "{baseline} creates stored a duplicate"
      no: "{baseline} creates stored a duplicate"
    design:
      - test: { run: design-remedies, cell: bare-guards=applied, metIf: { values-are-unique: confirmed } }
        yes: >-
          In the recommended design, one of 100 racing creates succeeded. Its CRD enforces the name, which works only
          for values that are valid names, and not for a hash.
        no: In the recommended design, a duplicate was stored.

  - id: concurrent-updates
    need: Several writers of one object
    short: concurrent updates
    harm: major
    run: conflict-rate
    plain: { cell: hardened, metIf: { merge-patches-lose-updates: refuted } }
    yes: Concurrent patches lost {plain:mergePatch.lost} of {plain:mergePatch.acknowledged} updates.
    no: Even with a resourceVersion, the counter differed from the acknowledged updates.
    remedy:
      test: { cell: hardened, metIf: { who-looks-loses-nothing: confirmed } }
      with: With resourceVersion and retries
      brief: "Without a resourceVersion, patches lost {plain:mergePatch.lost} of {plain:mergePatch.acknowledged} updates, and with it none. PostgreSQL needs such a version check, too, but only it has an atomic increment."
      says: >-
        With the version, no increment was lost, but 16 writers without backoff had {remedy:put.with.w16.conflictRate} conflicts.
    notes:
      - test: { run: old-client-erases, cell: bare, metIf: { the-field-is-erased: confirmed } }
        says: Despite the version, an older client's PUT erased a newer field in {test} objects, so send patches with the version.
    baseline:
      test: { cell: conventional, metIf: { blind-updates-are-lost-too: refuted } }
      yes: no update lost, even without a version
      no: conflicts or lost updates, even with an atomic increment
      remedy:
        test: { cell: conventional, metIf: { adding-conflicts: refuted, who-looks-loses-nothing: confirmed } }
        says: "{baseline:blindRow.lost} of {baseline:blindRow.acknowledged} lost without a version; none with one, or with an atomic increment"
    design:
      - test: { run: design-remedies, cell: bare-guards=applied, metIf: { no-update-is-lost: confirmed } }
        yes: The recommended design lost none of {test:counter.acknowledged}.
        no: The recommended design lost updates, or allowed a patch.

  - id: tenant-data
    need: Access control between tenants
    short: access control
    harm: major
    run: rbac-leak
    plain: { cell: naive, metIf: { more-than-was-meant: refuted } }
    yes: The accounts had {plain:own.leaks} unintended permissions.
    no: Even narrow roles gave {remedy:own.leaks} unintended permissions.
    remedy:
      test:
        cell: hardened
        metIf: { more-than-was-meant: refuted, nothing-is-reported-where-nothing-is-wrong: confirmed }
      with: With a namespace and a narrow role each
      brief: >-
        With a namespace and a narrow role for each tenant, {remedy:clean.requests} direct requests found {remedy:clean.leaks} leaks. That leaves out detours:
        a user who can deploy beside the application can read its objects, and so can some add-ons.
      says: >-
        Two tenants had {remedy:clean.leaks} leaks in {remedy:clean.requests} direct requests, without detours or add-ons. The namespace is the boundary:
        RBAC has no rules by an object's content, such as “only the owner may read”.
    notes:
      - test: { run: indirect-access, cell: bare, metIf: { detours-work: confirmed } }
        says: By detours, a developer with the built-in role “edit” read an order, and an account that may only update deleted one.
      - test: { run: confused-controller, cell: bare, metIf: { the-controller-copies-it: confirmed } }
        says: A shared controller copied another tenant's data.
    baseline:
      test: { cell: conventional, metIf: { the-owner-reads-everything: refuted } }
      yes: even with the owner's role
      no: the owner's role read another tenant's rows
      remedy:
        test: { cell: conventional, metIf: { another-tenant-is-a-word-away: refuted } }
        says: with a role each and row security; the owner's role read another tenant's rows
    design:
      - test: { run: design-remedies, cell: bare-guards=applied, metIf: { tenants-are-separate: confirmed } }
        yes: In direct requests, the roles of the recommended design had {test:rights.leaks} leaks.
        no: The roles of the recommended design did not give the intended permissions.

  - id: end-users
    need: End users who each see only their own objects
    short: access for end users
    harm: major
    run: end-users
    plain: { cell: bare, metIf: { no-list-and-a-leak: refuted } }
    yes: With roles that name objects, a user listed her own orders, and read no other.
    no: Even through a gateway, a user could not list her orders, or read those of another user.
    remedy:
      test: { cell: bare-with_remedy=gateway, metIf: { no-list-and-a-leak: refuted } }
      with: With a gateway that filters
      brief: With roles that name objects, a user could not list her orders. A gateway that filters worked for 2,000 users, but only its own code then separates them.
      says: >-
        With roles that name objects, a user could not list her orders, and read another user's order after its name was used again.
        A gateway that filters worked for 2,000 users with five orders each. Each page scans all orders, and only the gateway's code separates the users.
    notes:
      - test: { cell: bare-with_remedy=namespace-per-user, metIf: { no-list-and-a-leak: refuted } }
        says: A namespace for each user worked, too, but each user then needs credentials for the cluster.
    baseline:
      test: { cell: conventional, metIf: { rows-leak: refuted } }
      yes: with row-level security and an index
      no: a user did not get her page, or reached another user's rows
    design:
      - test: { run: end-users, cell: bare-with_remedy=gateway, metIf: { the-design-serves-a-crowd: confirmed } }
        yes: With the design's priority level, the slowest of 100 concurrent pages took {test:crowd.response.max}.
        no: With the design's priority level, some of 100 concurrent pages failed.

  - id: references
    need: References to objects that can be deleted
    short: foreign keys
    harm: major
    run: references
    plain: { cell: bare, metIf: { orphans-remain: refuted } }
    yes: Deleting customers left {plain} orders without their customer.
    no: Even with a webhook and a finalizer that waits, {remedy} orders lost their customer.
    remedy:
      test: { cell: bare-with_remedy=both-and-a-wait, metIf: { orphans-remain: refuted } }
      with: With a webhook, and a finalizer that waits for a minute
      brief: Deleting customers left {plain} orders without one. With a webhook and a finalizer that waits for a minute, it left {remedy}. Unlike a foreign key, that relies on timing.
      says: Deleting customers left {plain} orders without one; with the remedy, {remedy}. Unlike a foreign key, it relies on timing, and a deletion cannot be undone.
    notes:
      - test: { cell: bare-with_remedy=both, metIf: { orphans-remain: confirmed } }
        says: Without the wait, the webhook and the finalizer left {test} such orders.
    baseline:
      test: { cell: conventional, metIf: { orphaned-rows-remain: refuted } }
      yes: "{baseline} such orders with a foreign key"
      no: "{baseline} such orders despite a foreign key"
    design:
      - test: { run: references, cell: bare-with_remedy=both-and-a-wait, metIf: { a-deletion-can-end: confirmed } }
        yes: With the design's guards and quota, a deleted customer disappeared after its last order.
        no: With the design's guards and quota, an update or a deletion was blocked.

  - id: retention
    need: Archiving and pruning finished objects
    short: an archive of finished objects
    harm: major
    run: retention
    plain: { cell: bare, metIf: { the-archive-is-wrong: refuted } }
    yes: An archiver that copied 500 orders and then deleted them left {plain} wrong records.
    no: Even with preconditions, the archive of 500 orders had {remedy} wrong records.
    remedy:
      test: { cell: bare-with_remedy=preconditions, metIf: { the-archive-is-wrong: refuted } }
      with: With a copy by UID, and then a delete with preconditions
      brief: A crash and concurrent updates left {plain} wrong records in the archive of 500 orders. A copy by UID and a delete with preconditions left {remedy}. That does not cover objects with a finalizer.
      says: A crash and concurrent updates left {plain} wrong records in the archive of 500 orders; with the remedy, {remedy}. You must write the archiver yourself.
    notes:
      - test: { cell: bare-with_remedy=preconditions, metIf: { a-finalizer-defeats-the-preconditions: confirmed } }
        says: An object with a finalizer could still change after its DELETE.
    baseline:
      test: { cell: conventional, metIf: { the-table-is-wrong: refuted } }
      yes: "{baseline} wrong records"
      no: "{baseline} wrong records"
      remedy:
        test: { cell: conventional, metIf: { wrong-despite-a-transaction: refuted } }
        says: "{baseline} wrong records with the same two steps, and none with one transaction"
    design:
      - test: { run: retention, cell: bare-with_remedy=preconditions, metIf: { pruning-frees-the-quota: confirmed } }
        yes: The design's guards allowed the deletes, and its quota was free afterwards.
        no: After the deletes, the design's quota still counted the orders.

  - id: schema-changes
    need: Schema changes without data loss
    short: safe schema changes
    concerns: all
    harm: major
    run: schema-evolution-loss
    advice: { risk: A change of the CRD deletes a field, remedy: a policy against removing fields from the CRD }
    plain: { cell: bare, metIf: { an-unrelated-write-deletes-the-field: refuted } }
    yes: While the CRD lacked a field, {plain} of 40 objects lost its data.
    no: Even with an admission policy, {remedy} of 40 objects lost the data of a removed field.
    remedy:
      test: { cell: bare-with_remedy=forbid-field-removal, metIf: { an-unrelated-write-deletes-the-field: refuted } }
      with: With an admission policy against removing fields
      brief: "Removing a field from the CRD lost data in {plain} of 40 objects. With an admission policy, {remedy} lost any. It does not check conversions."
      says: While the CRD lacked a field, {plain} of 40 objects lost its data; with the policy, {remedy}. It does not check stricter rules, defaults or conversion webhooks.
    baseline:
      test: { cell: conventional, metIf: { dropping-the-column-deletes-it: refuted } }
      yes: "{baseline} of 40 rows lost data"
      no: DROP COLUMN lost the data of {baseline} of 40 rows
      remedy:
        test: { cell: conventional, metIf: { the-column-is-dropped-despite-an-event-trigger: refuted } }
        says: DROP COLUMN lost the data of {baseline} of 40 rows; with an event trigger, {baseline:rowsBefore.rows - rowsKept.rows}
    design:
      - test: { run: design-remedies, cell: bare-guards=applied, metIf: { fields-stay: confirmed } }
        yes: The policy also held in the recommended design.
        no: In the recommended design, the policy did not hold.

  - id: restore
    need: Restoring one application's data
    short: a restore of one application
    harm: major
    run: restore-one-application
    plain: { cell: bare, metIf: { data-are-missing: refuted } }
    yes: After a restore from exported objects, {plain} of 20 dependents were missing.
    no: Even with new owner references, data were missing after the restore.
    remedy:
      test: { cell: bare-with_remedy=rewrite-owner-references, metIf: { data-are-missing: refuted } }
      with: With rewritten owner references
      brief: "Restoring an export lost {plain} of 20 dependent objects. With rewritten owner references, it lost {remedy}. UIDs change."
      says: Restoring an unchanged export lost {plain} of 20 dependent objects; with the remedy, {remedy}. UIDs change.
    baseline:
      test: { cell: conventional, metIf: { rows-are-missing: refuted } }
      yes: "{baseline} of 20 dependent rows lost"
      no: "{baseline} of 20 dependent rows lost"
    design: &acceptsExports
      - test: { run: design-operations, cell: bare, metIf: { a-restore-works: confirmed } }
        yes: The recommended design accepted an exported order with Velero's labels.
        no: The recommended design rejected an exported order.

  - id: cluster-loss
    need: Data that outlive the cluster
    short: data that outlive the cluster
    concerns: all
    harm: critical
    run: cluster-loss
    advice: { risk: The data die with the cluster, remedy: "exports outside the cluster, with a restore that you have practised" }
    plain: { cell: bare, metIf: { exported-data-are-lost: refuted } }
    yes: A restore with kubectl lost {plain} objects.
    no: Even a careful restore into a new cluster lost objects or statuses.
    remedy:
      test: { cell: bare-with_remedy=careful-restore, metIf: { exported-data-are-lost: refuted } }
      with: With exports and a careful restore
      brief: "A restore with kubectl lost {plain} objects, and a careful one {remedy}. The writes since the export are always lost."
      says: A restore with kubectl lost {plain} objects, and a careful one {remedy}.
    baseline:
      test: { cell: conventional, metIf: { rows-are-lost: refuted } }
      yes: "{baseline} saved rows lost"
      no: "{baseline} saved rows lost"
    design: *acceptsExports

  - id: validation
    need: Validation that is always available
    short: reliable validation
    harm: major
    run: admission-outage
    plain: { cell: hardened, metIf: { writes-fail-or-skip-validation: refuted } }
    yes: While the webhook was down, {plain} valid writes failed.
    no: Even with CEL rules, valid writes failed or invalid ones were stored.
    remedy:
      test: { cell: hardenedPolicy, metIf: { writes-fail-or-skip-validation: refuted } }
      with: With CEL rules instead of a webhook
      brief: "While the webhook was down, {plain} writes failed. With CEL rules instead, {remedy} did. CEL cannot call other services."
      says: With its only webhook replica down, {plain} valid writes failed. CEL needs no such process, but cannot read the clock or call other services.
    baseline:
      test: { run: postgresql-limits, cell: conventional, metIf: { it-validates-by-itself: confirmed } }
      yes: constraints need no other process
      no: an invalid row was stored, or a valid one rejected
    design:
      - test: { run: design-remedies, cell: bare-guards=applied, metIf: { validation-works: confirmed } }
        yes: >-
          The recommended design rejected {test:invalid.outcomes.invalid} invalid writes without a webhook.
        no: In the recommended design, a valid write failed, or an invalid one was stored.

  - id: tenant-load
    need: Protection from a busy tenant
    short: protection from a busy tenant
    harm: minor
    run: tenant-against-tenant
    open:
      label: "Open: runs disagree"
      brief: One tenant's LISTs slowed down another in every run. With a priority level, its p99 stayed within 1 s; without one, and on PostgreSQL, runs disagree.
      says: >-
        But outside the design, the two slowest of 160 requests decide the p99. Without the remedy, Kubernetes missed the
        objective. In a run on kind with a shorter flood, it met the objective, and PostgreSQL missed it. The finding is about the
        median, which rose in every run, and its class about the mean.
    plain: { cell: hardened, metIf: { the-quiet-tenant-misses-the-objective: refuted } }
    yes: Beside a flood of LISTs, another tenant's requests took {plain:crowded.response.p99} (p99).
    no: Even with a priority level, another tenant's requests failed or took {remedy:crowded.response.p99} (p99).
    remedy:
      test: { cell: hardened-with_remedy=small-priority-level, metIf: { the-quiet-tenant-misses-the-objective: refuted } }
      with: With a small API priority level for LISTs
      brief: "A priority level for LISTs: the other tenant's p99 was {plain:crowded.response.p99} without, {remedy:crowded.response.p99} with it."
      says: >-
        The objective is a p99 of 1 s. A tenant's 32 parallel LISTs delayed another to {plain:crowded.response.p99};
        with the remedy, to {remedy:crowded.response.p99}. Even then, the median rose from {remedy:alone.response.p50} to {remedy:crowded.response.p50}.
    baseline:
      test: { cell: conventional, metIf: { the-quiet-tenant-misses-the-objective: refuted } }
      yes: "p99 {baseline:crowded.response.p99} without a remedy; the median rose from {baseline:alone.response.p50} to {baseline:crowded.response.p50}"
      no: "p99 {baseline:crowded.response.p99}"
    design:
      - test: { run: design-remedies, cell: bare-guards=applied, metIf: { the-quiet-tenant-meets-the-objective: confirmed } }
        yes: >-
          In the recommended design, the p99 of {test:crowded.ops.scheduled} requests was {test:crowded.response.p99}.
        no: In the recommended design, requests failed or took {test:crowded.response.p99} (p99).

  - id: small-disk
    need: 100 writes per second on a slow disk
    short: many writes on a slow disk
    harm: minor
    run: slow-disk
    open:
      label: "Open: it depends on the disk"
      brief: With 120 IOPS, etcd fell behind, and PostgreSQL was at its limit. With 500, a large compaction delayed writes for seconds. With 3,000, small compactions did no harm.
      says: "With 120 IOPS, PostgreSQL is at its limit, and some runs of it have missed the objective."
    plain: { cell: bare, metIf: { a-small-disk-is-too-slow: refuted } }
    yes: The p99 of writes was {plain}.
    no: "The p99 of writes was {plain} with 120 IOPS, and {plain:fast.response.p99} with 3,000."
    baseline:
      test: { cell: conventional, metIf: { a-small-disk-is-too-slow-for-sql: refuted } }
      yes: "p99 {baseline}, with NATS on a fast disk"
      no: "p99 {baseline}"

  - id: durability
    need: Writes that survive a process crash
    short: durable writes
    concerns: all
    harm: critical
    run: crash-durability
    plain: { cell: hardened, metIf: { acknowledged-writes-are-lost: refuted } }
    yes: "With one etcd member, {plain} acknowledged writes were lost in a run with two crashes. Power loss was not tested."
    brief: "On etcd, {plain} acknowledged writes were lost in two crashes. Power loss was not tested."
    no: "{plain} acknowledged writes were lost."
    baseline:
      test: { cell: conventional, metIf: { acknowledged-writes-are-lost: refuted } }
      yes: "{baseline} writes lost in a run with one crash"
      no: "{baseline} writes lost"
    design:
      - test: { run: design-faults, cell: bare, metIf: { no-write-is-lost: confirmed } }
        yes: >-
          The recommended design lost none of {test:kills.ops.writes} in {test:kills.faults.effective} crashes of
          single servers, and {test:write.stored.missing} in a load during which all three
          etcd members crashed at once.
        no: The recommended design lost a write, or returned a wrong response, after crashes.

  - id: consistency
    need: Correct reads and writes while servers fail
    short: correct reads and writes
    concerns: all
    harm: critical
    run: consistency
    advice:
      risk: A DELETE ignores a finalizer that is added at the same moment
      remedy: finalizers that are set when an object is created, if a cleanup must never be skipped
    plain: { cell: hardened, metIf: { history-is-violated: refuted } }
    yes: >-
      On etcd, {plain} violations in {plain:record.ops.checked} responses under {plain:record.faults.effective} faults,
      each injected once for 3 s. During faults, writes can stall for seconds. With kine instead of etcd,
      a separate run found violations on NATS, but none on SQLite or PostgreSQL.
    no: "Violations in {plain:record.ops.checked} responses under {plain:record.faults.effective} faults: {plain}."
    baseline:
      test: { cell: conventional, metIf: { history-is-violated: refuted } }
      yes: "{baseline} violations on one server"
      no: "{baseline} violations on one server"
      only: one server only, without failover
    notes:
      # The history has one writer for each object with finalizers, so it cannot find this race.
      - test: { run: finalizer-race, cell: bare, metIf: { the-finalizer-is-ignored: confirmed } }
        with: Yes on etcd, except for races between finalizers and deletes
        brief: "On etcd, {plain} violations under {plain:record.faults.effective} faults. But finalizers have two races with deletes: setting them at creation avoids one, and the other has no remedy."
        says: By default, a DELETE can ignore a finalizer that is added at the same moment.
      - test: { run: design-remedies, cell: bare-guards=applied, metIf: { removing-finalizers-races: confirmed } }
        says: >-
          The write that removes the last finalizer of a deleted object can still ignore concurrent writes:
          {test:finalizers.violations} violations in {test:finalizers.ops.checked} responses, without any fault.
    design:
      - test: { run: design-faults, cell: bare, metIf: { responses-are-correct: confirmed } }
        yes: >-
          The recommended design had {test} violations under {test:kills.faults.effective + faults.faults.effective}
          faults.
        no: The recommended design had {test} violations under faults.
      - test: { run: design-remedies, cell: bare-guards=applied, metIf: { finalizers-hold: confirmed } }
        yes: With its optional policy and several writers, no DELETE ignored a finalizer.
        no: Despite its optional policy, a DELETE ignored a finalizer.

  - id: write-rate
    need: 100 writes per second on replicated servers
    short: 100 writes per second
    concerns: numbers
    harm: major
    run: write-throughput
    plain: { cell: hardened, metIf: { no-hundred-writes-a-second: refuted } }
    yes: With one etcd member and one API server, the limit was {plain} for 6 s of creates.
    no: At 100 creates/s, writes failed or p99 was above 1 s.
    baseline:
      test: { cell: conventional, metIf: { no-hundred-writes-a-second: refuted } }
      yes: "{baseline} or more for 6 s"
      no: less than 100/s
    notes:
      - test: { run: design-size, cell: bare, metIf: { the-load-is-carried: confirmed, nothing-is-lost: confirmed } }
        says: On single servers, the design carried {test:write.rate.intended + cancel.rate.intended} writes/s for 15 minutes.
      - test: { run: design-writes, cell: bare, metIf: { no-change-is-missed: refuted } }
        says: Under that overload, watchers missed {test:watch.coalesced} changes.
    design:
      - test: { run: design-writes, cell: bare, metIf: { the-load-is-handled: confirmed } }
        yes: >-
          The recommended design handled 100 creates, updates and deletes per second for 15 minutes, across two
          compactions, with a p99 of {test}.
        no: >-
          The recommended design did not handle 100 writes/s for 15 minutes: the p99 was {test}, and
          {test:write.ops.scheduled + cancel.ops.scheduled - write.ops.ok - cancel.ops.ok} of
          {test:write.ops.scheduled + cancel.ops.scheduled} writes did not succeed.
        saturated: >-
          Replicated servers missed the objective, with a p99 of {test}, but this machine was too small for them.
        missing: One API server reached this rate for 6 s. Two cores are too few to test it on replicated servers.

  - id: subscribers
    need: 500 subscribers at 50 changes per second on replicated servers
    short: hundreds of subscribers
    concerns: numbers
    harm: minor
    run: watch-fan-out
    plain: { cell: naive-rate=50_s-watchers=500, metIf: { subscribers-hear-late: refuted } }
    yes: For 10 s, the median delivery latency was {plain:watch.lag.p50}.
    no: More than 1 % of the events did not arrive within 1 s.
    baseline:
      test: { cell: conventional-rate=50_s-watchers=500, metIf: { subscribers-hear-late: refuted } }
      yes: "median {baseline:watch.lag.p50} for 10 s, with smaller messages and no TLS; 15 minutes not tested"
      no: more than 1 s
    notes:
      - test: { cell: naive-rate=50_s-watchers=3000, metIf: { subscribers-hear-late: confirmed } }
        says: With 3,000 subscribers, the API server fell behind.
      - test: { cell: conventional-rate=50_s-watchers=3000, metIf: { subscribers-hear-late: refuted } }
        says: NATS kept up with 3,000.
      - test: { run: design-subscribers, cell: bare, metIf: { every-event-arrives: refuted } }
        says: Under overload, the watchers of the recommended design missed {test:watch.coalesced} changes.
    design:
      - test: { run: design-subscribers, cell: bare, metIf: { events-in-time: confirmed } }
        yes: >-
          The recommended design served them for 15 minutes, across two compactions, with a median of
          {test:watch.lag.p50} and a p99 of {test}.
        brief: For 15 minutes, the p99 of delivery was {test}, and the objective is 1 s. Servers and clients used {cores}.
        no: >-
          The recommended design did not serve them for 15 minutes: the p99 was {test}.
        saturated: One API server served them for 10 s; NATS was tested no longer. For 15 minutes on replicated servers, this machine was too small.
        missing: One API server served them for 10 s. Two cores are too few to test that for 15 minutes on replicated servers.

withoutDesign: A test with the whole recommended design is missing.
saturated: >-
  Its three etcd members, two API servers and the clients used {cores}, so this failure does not count. Whether a larger machine suffices is
  not tested.

caption: >-
  kab provoked the faults and races, so the counts show what can happen, not how often. The recommended design combines
  the remedies; its files and its rules for clients are in kab's manual, in `docs/design.md`. PostgreSQL's results for growth,
  large records and validation are from the scenario postgresql-limits.

background:
  - title: What you get for free
    text: >-
      A REST API with schema validation, authentication, RBAC, watches, `kubectl` and GitOps tools. Clients that have
      credentials for the cluster need no further server.
  - title: What Kubernetes advises
    text: “Avoid using a Custom Resource as data storage for application, end user, or monitoring data.”
    url: https://kubernetes.io/docs/concepts/extend-kubernetes/api-extension/custom-resources/
  - title: How large etcd can be
    text: >-
      etcd advises 8 GiB at most, but it can be slow long before. In kab's published `suite:thresholds`, one compaction
      stalled requests for seconds with 0.8 GB of 50 kB objects, while 1 GB of 1 kB objects passed. With both sizes, etcd
      passed with a file of 0.5 GB. That depends on the disk, and varies between runs.
      That is no safe amount of data, because the API server's memory, or its recovery after a restart, usually sets a much lower limit; the calculator checks all three.
  - title: Point-in-time recovery (not tested)
    text: >-
      An export brings back only the state at its own time. PostgreSQL can also recover to any later moment, which kab has not
      tested.
    url: https://www.postgresql.org/docs/current/continuous-archiving.html
  - title: The way out
    text: >-
      The manual's page “Leave for a database” moves the objects into PostgreSQL. A nightly test runs its commands, but does not
      measure how long your application is down.
  - title: One schema for all tenants and stages (not tested)
    text: >-
      A CRD belongs to no namespace, so all tenants and stages in a cluster share its schema and migrate together.
    url: https://kubernetes.io/docs/tasks/extend-kubernetes/custom-resources/custom-resource-definitions/#create-a-customresourcedefinition
  - title: No login for end users (not tested)
    text: >-
      Kubernetes stores no user accounts. End users need credentials that the cluster accepts, or a gateway. kab's own
      test application runs a gateway, a webhook and an informer.
    url: https://kubernetes.io/docs/reference/access-authn-authz/authentication/#users-in-kubernetes
