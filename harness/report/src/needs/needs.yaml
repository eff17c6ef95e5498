# What applications need, which claims decide it, and a sentence for each outcome.
#
# `plain`, `remedy` and `baseline` each name a matrix cell of `run`, and the verdicts with which it meets the need.
# {plain} is the headline number of that cell, and {plain:PATH} any other measurement.
# A note adds what another claim or run found: it appears if its test passes, and {note:PATH} is from its cell.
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
    Custom resources suit a bounded set of small objects that clients read by name or label, where only the latest
    state matters.

needs:
  - id: growth
    need: Data that grow without a limit
    short: unlimited growth
    harm: critical
    run: etcd-quota-brownout
    plain: { cell: hardened, metIf: { business-data-stop-the-cluster: refuted } }
    yes: The cluster kept working when the application wrote more than etcd's quota.
    no: >-
      etcd's quota is 2 GiB by default, and providers set their own. Once full (32 MiB here), etcd rejected {plain} of
      the cluster's own writes.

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
      yes: "{baseline}"
      no: "{baseline}"

  - id: queries
    need: Queries with ranges, sorting or joins
    short: queries
    harm: major
    run: no-index-no-join
    plain: { cell: hardened, metIf: { no-ranges: refuted } }
    yes: A selector accepted a range of dates. Sorting and joins were not tested.
    no: The API rejected a date range. Filtering by an exact value works, as a scan ({plain} for 50,000 objects). An informer's index was not tested.
    baseline:
      test: { cell: conventional, metIf: { ranges-in-sql: confirmed, finding-grows-with-the-others: refuted } }
      yes: "{baseline} with an index"
      no: "{baseline}"

  - id: large-records
    need: Records above 1.5 MiB
    short: records above 1.5 MiB
    harm: minor
    run: object-size-ceiling
    plain: { cell: hardened, metIf: { etcd-refuses-first: refuted } }
    yes: etcd stored a record above 1.5 MiB.
    no: By default, etcd rejected records above {plain:create.accepted.body / 1048576} MiB. Keep files elsewhere, and store a link.

  - id: erasure
    need: Erasing deleted data from disk at once
    short: erasure from disk
    harm: minor
    run: data-exposure
    plain:
      cell: hardened-encryption=false
      metIf: { not-even-after-the-upkeep: refuted, rewriting-leaves-it: refuted }
    yes: After compaction and defragmentation, etcd's files no longer contained the deleted value.
    no: After compaction and defragmentation, etcd's write-ahead log still contained the deleted value.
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
    plain: { cell: hardened, metIf: { business-data-stop-the-cluster: refuted } }
    yes: After too many creates, {plain} Lease renewals (node heartbeats) failed.
    no: Even with limits, {remedy} Lease renewals (node heartbeats) failed.
    remedy:
      test: { cell: hardened-with_remedy=count-and-size-limits, metIf: { business-data-stop-the-cluster: refuted } }
      with: With a ResourceQuota and size limits, against creates only
      says: >-
        Too many objects blocked {plain} Lease renewals (node heartbeats); with limits, {remedy}. Updates still
        filled etcd, so also keep (objects + 600 × writes/s) × size in etcd below half of its quota.
    notes:
      - run: quota-write-cost
        test: { cell: bare, metIf: { creates-conflict: confirmed } }
        says: >-
          With two API servers, a ResourceQuota made {note:first.outcomes.conflict + second.outcomes.conflict} of
          {note:first.attempts + second.attempts} concurrent creates fail with 409.

  - id: mass-delete
    need: Protection from deleting the CRD
    short: protection from deleting the CRD
    concerns: all
    harm: critical
    run: cascade-delete
    plain: { cell: bare, metIf: { all-objects-are-deleted: refuted } }
    yes: Deleting the CRD deleted {plain} of {plain:before.count} objects.
    no: Even with an admission policy, deleting the CRD deleted {remedy} of {remedy:before.count} objects.
    remedy:
      test: { cell: bare-with_remedy=protect-the-crd, metIf: { all-objects-are-deleted: refuted } }
      with: With an admission policy that protects the CRD
      says: >-
        Deleting the CRD deleted {plain} of {plain:before.count} objects; with the policy, {remedy}. The policy does not
        cover deleting the namespace or the collection, which kab did not test.
    baseline:
      test: { cell: conventional, metIf: { all-rows-are-deleted: refuted } }
      yes: "{baseline} rows lost"
      no: DROP TABLE deleted {baseline}

  - id: every-event
    need: Every change as an event, also after an outage
    short: every change as an event
    harm: major
    run: watch-is-not-a-log
    plain: { cell: hardened, metIf: { changes-are-never-heard-of: refuted } }
    yes: After an API server restart, a subscriber that was offline had missed {plain} changes.
    no: After an API server restart, a subscriber that was offline for seconds had missed {plain} changes.
    notes:
      - run: watch-resume
        test: { cell: hardened, metIf: { an-edit-ends-it: confirmed, other-writes-end-it: confirmed } }
        says: A CRD change, or as little as 75 s offline, can also lose changes.
    baseline:
      test: { cell: conventional, metIf: { changes-are-never-heard-of: refuted } }
      yes: "{baseline}"
      no: "{baseline}"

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
      says: With a webhook, {plain} racing creates stored a duplicate; with the name, {remedy}. This covers one fixed field, within a namespace.
    baseline:
      test: { cell: conventional, metIf: { duplicates-get-in: refuted } }
      yes: "{baseline}"
      no: "{baseline}"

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
      says: >-
        Plain patches lost {plain:mergePatch.lost} of {plain:mergePatch.acknowledged} increments. With the version,
        none was lost, but 16 writers without backoff had {remedy} conflicts.
    baseline:
      test: { cell: conventional, metIf: { a-database-conflicts-as-well: refuted } }
      yes: "{baseline} conflicts with a version column"
      no: "{baseline} conflicts with a version column"
      remedy:
        test: { cell: conventional, metIf: { adding-conflicts: refuted, who-looks-loses-nothing: confirmed } }
        says: "{baseline:increment.with.w16.conflictRate} conflicts with an atomic increment, {baseline} with a version column"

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
      says: >-
        Two tenants had {remedy:clean.leaks} leaks in {remedy:clean.requests} requests. The namespace is the boundary:
        RBAC has no rules per row, such as “only the owner may read”.
    baseline:
      test: { cell: conventional, metIf: { the-owner-reads-everything: refuted } }
      yes: even with the owner's role
      no: the owner's role read another tenant's rows
      remedy:
        test: { cell: conventional, metIf: { another-tenant-is-a-word-away: refuted } }
        says: with a role each and row security; the owner's role read another tenant's rows

  - id: schema-changes
    need: Schema changes without data loss
    short: safe schema changes
    concerns: all
    harm: major
    run: schema-evolution-loss
    plain: { cell: bare, metIf: { an-unrelated-write-deletes-the-field: refuted } }
    yes: While the CRD lacked a field, {plain} of 40 objects lost its data.
    no: Even with an admission policy, {remedy} of 40 objects lost the data of a removed field.
    remedy:
      test: { cell: bare-with_remedy=forbid-field-removal, metIf: { an-unrelated-write-deletes-the-field: refuted } }
      with: With an admission policy against removing fields
      says: While the CRD lacked a field, {plain} of 40 objects lost its data; with the policy, {remedy}. Nested fields stay unprotected.
    baseline:
      test: { cell: conventional, metIf: { dropping-the-column-deletes-it: refuted } }
      yes: "{baseline} of 40"
      no: DROP COLUMN lost {baseline} of 40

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
      says: Restoring an unchanged export lost {plain} of 20 dependent objects; with the remedy, {remedy}. UIDs change.
    baseline:
      test: { cell: conventional, metIf: { rows-are-missing: refuted } }
      yes: "{baseline} of 20"
      no: "{baseline} of 20"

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
      says: With its only webhook replica down, {plain} valid writes failed. CEL needs no such process.

  - id: tenant-load
    need: Protection from a busy tenant
    short: protection from a busy tenant
    harm: minor
    run: tenant-against-tenant
    plain: { cell: hardened, metIf: { the-quiet-tenant-misses-the-objective: refuted } }
    yes: Beside a flood of LISTs, another tenant's requests took {plain:crowded.response.p99} (p99).
    no: Even with a priority level, another tenant's requests failed or took {remedy:crowded.response.p99} (p99).
    remedy:
      test: { cell: hardened-with_remedy=small-priority-level, metIf: { the-quiet-tenant-misses-the-objective: refuted } }
      with: With a small API priority level for it
      says: >-
        Its 32 parallel LISTs delayed another tenant to {plain:crowded.response.p99} (p99); with the remedy, to
        {remedy:crowded.response.p99}.
    baseline:
      test: { cell: conventional, metIf: { the-quiet-tenant-misses-the-objective: refuted } }
      yes: "{baseline:crowded.response.p99} (p99), without a remedy"
      no: "{baseline:crowded.response.p99}"

  - id: durability
    need: Writes that survive a process crash
    short: durable writes
    concerns: all
    harm: critical
    run: crash-durability
    plain: { cell: hardened, metIf: { acknowledged-writes-are-lost: refuted } }
    yes: >-
      {plain} acknowledged writes were lost in one crash of etcd and one of the API server. Only the last writes before
      a crash are at risk, so this is a small sample. Power loss was not tested.
    no: "{plain} acknowledged writes were lost."
    baseline:
      test: { cell: conventional, metIf: { acknowledged-writes-are-lost: refuted } }
      yes: "{baseline}"
      no: "{baseline}"

  - id: consistency
    need: Correct reads and writes while servers fail
    short: correct reads and writes
    concerns: all
    harm: critical
    run: consistency
    plain: { cell: hardened, metIf: { history-is-violated: refuted } }
    yes: >-
      On etcd, {plain} violations in {plain:record.ops.checked} responses under {plain:record.faults.effective} faults,
      each injected once for 3 s. During faults, writes can stall for seconds. kine, the default of k3s, failed this
      test in kab's published suite:consistency.
    no: "Violations in {plain:record.ops.checked} responses under {plain:record.faults.effective} faults: {plain}."
    baseline:
      test: { cell: conventional, metIf: { history-is-violated: refuted } }
      yes: "{baseline} on one server"
      no: "{baseline} on one server"
    notes:
      # The history has one writer for each object with finalizers, so it cannot find this race.
      - run: finalizer-race
        test: { cell: bare, metIf: { the-finalizer-is-ignored: confirmed } }
        with: On etcd, with one writer for each object that has finalizers
        says: With several writers, a DELETE can ignore a finalizer that is being added.
      - run: finalizer-race
        test: { cell: bare-with_remedy=finalizer-at-creation, metIf: { the-finalizer-is-ignored: refuted } }
        says: In a separate test, setting the finalizer at creation prevented that.

  - id: write-rate
    need: 100 creates per second, for 6 s
    short: 100 creates per second
    concerns: numbers
    harm: major
    run: write-throughput
    plain: { cell: hardened, metIf: { no-hundred-writes-a-second: refuted } }
    yes: The limit on this machine was {plain}, with p99 below 1 s. The test has one etcd member, one API server, no updates and no compaction.
    no: At 100 creates/s, writes failed or p99 was above 1 s.
    baseline:
      test: { cell: conventional, metIf: { no-hundred-writes-a-second: refuted } }
      yes: "{baseline} or more"
      no: less than 100/s

  - id: subscribers
    need: 500 subscribers at 50 changes per second
    short: hundreds of subscribers
    concerns: numbers
    harm: minor
    run: watch-fan-out
    plain: { cell: naive-rate=50_s-watchers=500, metIf: { subscribers-hear-late: refuted } }
    yes: The median delivery latency was {plain:watch.lag.p50}, and 99 % of the events arrived within 1 s.
    no: More than 1 % of the events did not arrive within 1 s.
    baseline:
      test: { cell: conventional-rate=50_s-watchers=500, metIf: { subscribers-hear-late: refuted } }
      yes: "median {baseline:watch.lag.p50}, with smaller messages and no TLS"
      no: more than 1 s
    notes:
      - test: { cell: naive-rate=50_s-watchers=3000, metIf: { subscribers-hear-late: confirmed } }
        says: With 3,000 subscribers, the API server fell behind.
      - test: { cell: conventional-rate=50_s-watchers=3000, metIf: { subscribers-hear-late: refuted } }
        says: NATS kept up with 3,000.

caption: >-
  kab provoked the faults and races, so the counts show what can happen, not how often. Each remedy was tested alone,
  and some exclude each other: no run combines them.

background:
  - title: What you get for free
    text: >-
      A REST API with schema validation, authentication, RBAC, watches, `kubectl` and GitOps tools. Clients that have
      credentials for the cluster need no further server.
  - title: What Kubernetes advises
    text: “Avoid using a Custom Resource as data storage for application, end user, or monitoring data.”
    url: https://kubernetes.io/docs/concepts/extend-kubernetes/api-extension/custom-resources/
  - title: Between yes and no
    text: >-
      A separate control plane that you run yourself keeps the application away from other workloads, and lets you set
      server flags. An aggregated API server with its own database avoids etcd's limits. A read model in SQL, or a
      client's cache, adds queries. kab measured none of these.
  - title: How large etcd can be
    text: >-
      etcd advises 8 GiB at most, but it can be slow long before. In kab's published `suite:thresholds`, one compaction
      stalled requests for seconds with 2 GB of objects. That depends on the disk.
  - title: The data die with the cluster (not tested)
    text: >-
      All objects are in the cluster's etcd, so deleting or replacing the cluster deletes them. A snapshot restores the
      whole cluster to the time of that snapshot, and needs access to etcd, which a managed cluster does not give you.
    url: https://kubernetes.io/docs/tasks/administer-cluster/configure-upgrade-etcd/#backing-up-an-etcd-cluster
  - title: One schema for all tenants and stages (not tested)
    text: >-
      A CRD belongs to no namespace, so all tenants and stages in a cluster share its schema and migrate together.
      Deleting a namespace deletes all objects in it.
    url: https://kubernetes.io/docs/tasks/extend-kubernetes/custom-resources/custom-resource-definitions/#create-a-customresourcedefinition
  - title: No foreign keys (not tested)
    text: >-
      A field can name an object that does not exist. The API server does not check that even for an owner reference.
    url: https://github.com/kubernetes-client/java/issues/679
  - title: No accounts for end users (not tested)
    text: >-
      Kubernetes stores no user accounts. End users need credentials that the cluster accepts, or a gateway. kab's own
      test application runs a gateway, a webhook and an informer.
    url: https://kubernetes.io/docs/reference/access-authn-authz/authentication/#users-in-kubernetes
