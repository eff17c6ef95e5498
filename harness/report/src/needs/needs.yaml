# What applications need, which claims decide it, and a sentence for each outcome.
#
# `plain`, `remedy` and `baseline` each name a matrix cell of `run`, and the verdicts with which it meets the need.
# {plain} is the headline number of that cell, and {plain:PATH} any other measurement.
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
    no: etcd holds 2 GiB by default and advises 8 at most. Once full (32 MiB here), it rejected {plain} of the cluster's own writes.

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
    no: The API rejected a date range. Filtering by an exact value works, as a scan ({plain} for 50,000 objects).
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
    no: By default, etcd rejected records above {plain:create.accepted.body}. Keep files elsewhere, and store a link.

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
      with: With a ResourceQuota and size limits, if updates are rare
      says: >-
        Too many objects blocked {plain} Lease renewals (node heartbeats); with limits, {remedy}. Frequent updates
        still filled etcd: count their old versions.

  - id: mass-delete
    need: Protection from deleting everything
    short: protection from deleting everything
    concerns: all
    harm: critical
    run: cascade-delete
    plain: { cell: bare, metIf: { all-objects-are-deleted: refuted } }
    yes: Deleting the CRD deleted {plain} of {plain:before.count} objects.
    no: Even with an admission policy, deleting the CRD deleted {remedy} of {remedy:before.count} objects.
    remedy:
      test: { cell: bare-with_remedy=protect-the-crd, metIf: { all-objects-are-deleted: refuted } }
      with: With an admission policy that protects the CRD
      says: Deleting the CRD deleted {plain} of {plain:before.count} objects; with the policy, {remedy}.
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
    yes: After a long outage, a subscriber had missed {plain} changes.
    no: After a long outage, a subscriber had missed {plain} changes; with a longer history, {remedy}.
    remedy:
      test: { cell: hardened-with_remedy=keep-history, metIf: { changes-are-never-heard-of: refuted } }
      with: With daily compaction and no watch cache
      managed: false
      says: After a long outage, a subscriber missed {plain} changes; with the remedy, {remedy}. etcd must then hold old versions for two days, not ten minutes.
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
    no: Even with the value as the name, {remedy} concurrent creates stored a duplicate.
    remedy:
      test: { cell: hardened-with_remedy=name-as-key, metIf: { duplicates-get-in: refuted } }
      with: With the value as the object's name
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
      test: { cell: conventional, metIf: { adding-conflicts: refuted, who-looks-loses-nothing: confirmed } }
      yes: "{baseline:increment.with.w16.conflictRate} conflicts with an atomic increment"
      no: atomic increments failed

  - id: tenant-data
    need: Access control between tenants
    short: access control
    harm: major
    run: rbac-leak
    plain: { cell: naive, metIf: { more-than-was-meant: refuted } }
    yes: The accounts had {plain:own.leaks} unintended permissions.
    no: Even narrow roles gave {remedy:own.leaks} unintended permissions.
    remedy:
      test: { cell: hardened, metIf: { more-than-was-meant: refuted } }
      with: With a namespace and a narrow role each
      says: An admin role gave {plain:own.leaks} unintended permissions; narrow roles gave {remedy:own.leaks}.
    baseline:
      test: { cell: conventional, metIf: { another-tenant-is-a-word-away: refuted } }
      yes: with a role each and row security
      no: a role read another tenant's rows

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
    yes: While the webhook was down, {plain} writes got the wrong result.
    no: Even with CEL rules, {remedy} writes got the wrong result.
    remedy:
      test: { cell: hardenedPolicy, metIf: { writes-fail-or-skip-validation: refuted } }
      with: With CEL rules instead of a webhook
      says: While the only webhook replica was down, {plain} writes got the wrong result; with CEL, {remedy}.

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
      yes: "{baseline:crowded.response.p99}"
      no: "{baseline:crowded.response.p99}"

  - id: durability
    need: Writes that survive a process crash
    short: durable writes
    concerns: all
    harm: critical
    run: crash-durability
    plain: { cell: hardened, metIf: { acknowledged-writes-are-lost: refuted } }
    yes: "{plain} acknowledged writes were lost. Power loss was not tested."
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
      On etcd, {plain} violations in {plain:record.ops.checked} responses under {plain:record.faults.effective} faults.
      The test avoids a known race between finalizers and deletes.
    no: "Violations in {plain:record.ops.checked} responses under {plain:record.faults.effective} faults: {plain}."
    baseline:
      test: { cell: conventional, metIf: { history-is-violated: refuted } }
      yes: "{baseline} on one server"
      no: "{baseline} on one server"

  - id: write-rate
    need: 100 writes per second
    short: 100 writes per second
    concerns: numbers
    harm: major
    run: write-throughput
    plain: { cell: hardened, metIf: { no-hundred-writes-a-second: refuted } }
    yes: The limit on this machine was {plain} (creates for 6 s, p99 below 1 s).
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
    yes: 99 % of the events arrived within {plain:watch.lag.p99}.
    no: More than 1 % of the events did not arrive within 1 s.
    baseline:
      test: { cell: conventional-rate=50_s-watchers=500, metIf: { subscribers-hear-late: refuted } }
      yes: "{baseline:watch.lag.p99}, with smaller messages and no TLS"
      no: more than 1 s

caption: >-
  Within each answer, the worst harm comes first. Faults and races were provoked: the counts show what can happen, not
  how often. Where PostgreSQL fails, no remedy was tested.

background:
  - title: What you get for free
    text: >-
      A REST API with schema validation, authentication, RBAC, watches, `kubectl` and GitOps tools, and no further
      server to run.
  - title: What Kubernetes advises
    text: “Avoid using a Custom Resource as data storage for application, end user, or monitoring data.”
    url: https://kubernetes.io/docs/concepts/extend-kubernetes/api-extension/custom-resources/
  - title: Between yes and no
    text: >-
      A separate control plane that you run yourself protects other workloads and allows all remedies (the protection was not measured).
      An aggregated API server with its own database avoids etcd's limits (not measured). A read model in SQL, or a
      client's cache, adds queries (not measured).
