# The risks, the worst first. A row's severity is the worst of its scenarios, and each of these must have found its problem.
# In `warning`, a name in backticks is an alert of scenarios/design-monitoring/alerts.yaml, or a check of `kab inspect`.
# The page must fit on three sheets of A4; a test prints it.

questions:
  - question: What is the best alternative?
    answer: Keep the records in PostgreSQL, and only configuration in custom resources.
  - question: May a small operator share a production cluster?
    answer: >-
      Yes, if it fits the budgets, and has a quota, size limits and a webhook that limits its writes. Without that webhook, one client that updates in a
      loop can stop all writes of the cluster.
  - question: Who else can read its objects?
    answer: >-
      Administrators; users who can run pods in the namespace of its ServiceAccount; accounts that may patch; add-ons such as
      Argo CD, Flux and Velero; and readers of etcd's disk or backups.
  - question: What else is missing?
    answer: A login for end users, and a schema for each tenant. kab has no test for these.
  - question: Is a rolling restart of the API servers dangerous?
    answer: >-
      Yes, with many older clients: of two API servers, one gets all watchers, and they list again. 60 plain LISTs of 6 MB killed a
      server with 1.5 GiB, and streamed lists did not.

severities:
  critical: "Critical: one event stops the cluster's API or destroys all data"
  major: "Major: data are wrong, lost or exposed, or a common need is not met"

caption: >-
  The order is our judgement of the harm. It does not say how often a risk occurs, because kab provokes each one. kab measured on
  two cores, and on no managed cluster. The alerts are in `scenarios/design-monitoring/alerts.yaml`, the checks are those of
  `kab inspect`, and `docs/design-files.md` has the files of the remedies.

risks:
  - risk: The data die with the cluster, and a restore loses more
    severity: critical
    harm: You lose all data since the last export. A restore with kubectl also loses statuses and owned objects, and controllers repeat their work.
    from: Always, and above all if you replace clusters to upgrade them.
    warning: No warning.
    remedy: Keep exports outside the cluster, and practise the restore of `docs/backup.md`. Restore etcd itself only with `--bump-revision`, or watchers miss changes.
    remains: Objects get new UIDs and creation times. A managed cluster gives you no snapshots of etcd.
    runs: [cluster-loss, restore-one-application, restore-time-travel]

  - risk: Objects or updates fill etcd
    severity: critical
    harm: The whole cluster rejects creates and updates, until an administrator repairs etcd.
    from: All data together can reach etcd's default of 2 GiB, or updates 3.6 MB per second. Above 0.5 GB, compactions can already stall requests.
    warning: Alerts `EtcdHalfFull` and `EtcdFillingFast`; checks `etcd-size`, `growth` and `old-versions`. No warning for the stalls.
    remedy: A ResourceQuota, and size limits in the CRD and in an admission policy. Against loops of updates, a webhook with a budget of bytes.
    remains: Each write then needs that webhook. Without it, a loop can fill etcd before an alert fires; we tested that only with a lowered quota.
    runs: [etcd-quota-brownout, revision-growth, update-rate-limit, own-api-server, full-disk]

  - risk: One large kind keeps the API server in a crash loop
    severity: critical
    harm: The cluster's API stays down, even after the application has stopped. Running pods keep serving.
    from: A kind is large for the server's memory. 100 MB of nested records were too much for 2 GiB, and 500,000 flat objects of 1 kB needed 4.65 GiB.
    warning: Alerts `CustomResourceGrowing` and `ApiServerMemoryHigh`; check `api-server-memory`.
    remedy: A ResourceQuota that fits the memory, and fewer nested fields. To end a loop, hide the large field in the CRD, and delete objects.
    remains: While the field is hidden, any write of an object erases it.
    runs: [memory-crash-loop, entity-count-cost]

  - risk: "Watch storm: all watchers list again, and exhaust the API server's memory"
    severity: critical
    harm: The cluster's API is down, and each restart starts the next storm.
    from: >-
      Many clients watch all objects, and a server restarts or the CRD changes. 16 clients that each sent a plain LIST of 20 MB
      exhausted a server with 4 GiB, and 10 did not.
    warning: Alert `TooManyWatchers` and check `watch-storm`, in advance. The alert can miss a storm that only saturates a few cores.
    remedy: A small priority level for each tenant's LISTs and watches, label selectors, and streamed lists (client-go's default since 1.35). For rolling restarts, read an object each second over a new connection, and change one.
    remains: Watchers are behind for minutes. A few hung clients fill such a level, and many levels can delay controllers.
    runs: [watch-storm, rolling-restart-storm, restart-thundering-herd, schema-change-drops-subscribers, stalled-clients]

  - risk: One request deletes all data
    severity: critical
    harm: The application loses its data for good.
    from: A person, an uninstall or a GitOps tool may delete the CRD, a namespace or a collection.
    warning: Check `crd-deletion`, for the CRD only. The alert `MassDeletion` fires only afterwards.
    remedy: Admission policies that reject these deletions, installed apart from the application.
    remains: Deletes by name still pass, and an administrator can remove the policies.
    runs: [cascade-delete, namespace-deletion]

  - risk: The application is down whenever the control plane is
    severity: major
    harm: Users can neither read nor write, while an application with a database keeps serving.
    from: Always, for example in an upgrade of a single API server, or if another team overloads it.
    warning: No warning.
    remedy: A replicated control plane, and a gateway that serves stale reads from its informer.
    remains: Writes fail, and a restarted gateway has no data. A database has outages of its own.
    runs: [control-plane-outage]

  - risk: A slow disk stalls etcd
    severity: major
    harm: Requests take seconds, and controllers can lose their Leases.
    from: With 120 IOPS, etcd could not keep up with 100 writes/s. With 500, one large compaction delayed writes for seconds. Losing a Lease took 120 IOPS and 160 writers of ConfigMaps of 500 kB.
    warning: Alert `EtcdSlow`, but not for a short stall.
    remedy: A disk with 3,000 IOPS. A small priority level for large writes protects the Leases.
    remains: We tested 3,000 IOPS only with small compactions. On a managed cluster, the provider chooses the disk.
    runs: [slow-disk, slow-disk-lease]

  - risk: A client crash leaves a change of several objects half done
    severity: major
    harm: Data stay wrong until you repair them.
    from: Two objects must change together.
    warning: No warning.
    remedy: None within Kubernetes. Keep such data in one object, or in a database.
    remains: A repair can complete the change later, but readers see it half done until then.
    runs: [no-transactions]

  - risk: A schema change deletes data
    severity: major
    harm: The next write of each object deletes a field for good.
    from: You remove a field from the CRD, or roll a release back.
    warning: "`kab inspect --against`, before you apply the change."
    remedy: An admission policy that rejects the removal of a field.
    remains: The policy does not check stricter rules, defaults, or what a conversion webhook does.
    runs: [schema-evolution-loss, apply-after-version-removal]

  - risk: Concurrent writers lose updates, or store duplicates
    severity: major
    harm: Data stay wrong, and no client gets an error.
    from: Several clients write one object, an older client PUTs it, or a value other than the name must be unique.
    warning: No warning. Once clients send the resourceVersion, the alert `UpdatesConflict` shows contention.
    remedy: Send patches with the resourceVersion, and retry with backoff; client-go's default gives up in bursts. Use the unique value as the name. Set finalizers at creation.
    remains: Only one value can be unique. One race between finalizers and deletes has no remedy.
    runs: [conflict-rate, old-client-erases, uniqueness-race, finalizer-race]

  - risk: An archiver loses changes, or stores duplicates
    severity: major
    harm: The archive is wrong, and the original is deleted.
    from: You prune finished objects, which most applications must do to keep etcd small.
    warning: No warning.
    remedy: Archive first, under the object's UID. Then delete it, with its UID and resourceVersion as preconditions.
    remains: An object with a finalizer can change after its DELETE. A pruned name can be used again.
    runs: [retention]

  - risk: A reference names an object that was deleted
    severity: major
    harm: Orders lose their customer, or with an owner reference, are deleted with it.
    from: Objects refer to others that can be deleted.
    warning: No warning.
    remedy: A webhook that checks the reference, and a finalizer that waits for a minute before it looks for references.
    remains: That relies on timing, and a deletion cannot be undone. Without the wait, the race stays.
    runs: [references]

  - risk: A controller acts on a stale read, or repeats an action
    severity: major
    harm: It deletes an object that is in use, or handles a change twice, such as a payment.
    from: A controller decides from its cache, or fails between an action and the write that records it.
    warning: No warning. `kab run suite:operator` gives your operator a stale cache, and kills it at each write.
    remedy: "Send the cached resourceVersion as a precondition. Not tested: give each action outside the cluster a key, so that a second one does nothing."
    remains: We measured a wrong delete after a stale read, and repeats after a change of leader. We did not measure a repeat that a stale read causes.
    runs: [stale-cache-delete, no-consumer-semantics]

  - risk: Access is broader, and lasts longer, than you intend
    severity: major
    harm: Tenants' data are exposed.
    from: >-
      Users who can deploy beside the application can act as it, and a shared controller follows references to other tenants. Some add-ons
      can read every kind, as they can a database's password.
    warning: Check `tenant-access` lists who can reach each kind. No warning for references, or for open watches.
    remedy: A namespace and a narrow role for each tenant, with its account elsewhere. A policy on owner references. No namespace in references.
    remains: An account that may patch can read. Open watches outlast a revocation. RBAC cannot decide by an object's content.
    runs: [indirect-access, confused-controller, rbac-leak, cluster-admin-operator, revocation-latency]

  - risk: RBAC cannot show end users only their own objects
    severity: major
    harm: Users cannot list their objects, or read those of others.
    from: Many users share a namespace.
    warning: No warning.
    remedy: A gateway that filters, or a namespace for each user. No ClusterRoleBinding for each user.
    remains: Each page of a gateway scans all objects, and one forgotten filter exposes them. The API sorts only by name.
    runs: [end-users]

  - risk: Deleted data stay on disk
    severity: major
    harm: Readers of etcd's files or of the audit log see personal data, also after you delete them.
    from: You store personal data, at any scale. PostgreSQL has this risk, too.
    warning: No warning.
    remedy: Encrypt custom resources at rest, and audit them only at the level `Metadata`.
    remains: Encryption hides the data, but does not erase them. On a managed cluster, the provider decides both.
    runs: [data-exposure]

  - risk: Subscribers miss changes
    severity: major
    harm: After a restart or an outage, deletes and intermediate updates can be lost. The latest state arrives.
    from: Each change must trigger an action, such as an invoice.
    warning: No warning.
    remedy: None that is fit for production. Treat a watch as the latest state, or use a message broker.
    remains: Even with a saved position, a restart or a CRD change can lose events.
    runs: [watch-is-not-a-log, no-consumer-semantics]

  - risk: A webhook fails, and blocks writes or skips validation
    severity: major
    harm: Writes fail until the webhook is back; if it covers all kinds, node heartbeats do, too. Invalid objects stay.
    from: The kind has an admission or a conversion webhook.
    warning: Alert `WebhookFailing`; checks `admission-webhooks`, `webhook-replicas` and `ca-bundles`.
    remedy: CEL rules instead of a webhook, and only one version of the CRD.
    remains: CEL cannot call other services, or read the clock.
    runs: [admission-outage, conversion-outage]

  - risk: Each query scans all objects, and slows down other clients
    severity: major
    harm: Requests are slow while the queries last.
    from: You search thousands of objects by anything but their name.
    warning: No warning.
    remedy: An informer with an index, and a small priority level for each tenant's LISTs.
    remains: An informer's results can be stale. The API has no sorting and no joins.
    runs: [no-index-no-join, tenant-against-tenant]

  - risk: The application's own informers need memory for all objects
    severity: major
    harm: Each replica grows with the data, and can be killed for lack of memory.
    from: A controller or a gateway caches a large kind. An informer in Rust needed 3.7 KiB for each object of 500 B.
    warning: No warning. The calculator leaves this memory out.
    remedy: "Not tested for the client: watch only a share of the objects or only their metadata, and prune old ones."
    remains: We measured neither an informer in Go, nor the peak while it lists again, nor a kill.
    runs: [no-index-no-join]

  - risk: Writes overload the API server
    severity: minor
    harm: Requests wait or fail.
    from: You write hundreds of objects per second. The report finds no problem at 100 per second, and then raises the rate until the API server is overloaded.
    warning: No warning.
    remedy: "Not tested: combine changes, and keep counters in a database."
    remains: PostgreSQL takes several times the rate on the same cores.
    runs: [write-throughput]

alternatives:
  - name: Records in PostgreSQL, and only configuration in custom resources
    removes: >-
      A full etcd, the crash loop, the watch storm, half-done changes and scans. A database outside the cluster outlives it, and an outbox
      with a broker delivers every change. `DROP` still deletes data, and access control stays your job.
    measured: Mostly. The reports show PostgreSQL and NATS beside Kubernetes, but no application with both stores.
  - name: Keep the custom resources, and copy them to SQL
    removes: The scans. If you then delete finished objects, etcd and the API server hold less.
    measured: Only the pruning, in `retention`. A copy that a watch fills can miss changes, as any subscriber can.
  - name: A control plane of the application's own
    removes: None. But a full etcd or a crash loop no longer harms other workloads, and you set the quota, the memory and the flags.
    measured: In part. kab's provider `local` is one, without nodes. kcp and vcluster were not tested.
  - name: An aggregated API server of its own
    removes: None, but a full etcd no longer stops the cluster. Quotas stop working, and its outage blocks the deletion of namespaces. A database is simpler.
    measured: Yes, in `own-api-server`, with the stock server and a second etcd. Not with your own code or database.
  - name: kine, with SQL or NATS instead of etcd
    removes: Only etcd's quota. The API server, and so every other risk, stays the same.
    measured: Not the quota. In `suite:consistency`, kine v0.18.0 was consistent on SQLite and PostgreSQL, but on NATS, watches skipped changes.

warnings:
  apply-after-version-removal: Check `managed-fields`.
  conversion-outage: Alert `WebhookFailing`; checks `readable-versions` and `storage-version`.
  old-client-erases: No warning, because the loss causes no conflict.
  object-size-ceiling: Check `object-size`.
  quick-watches: Alert `TooManyWatchers` and check `watch-storm`.
  restore-one-application: No warning. The check `owner-references` finds such objects only after the restore.
  stalled-clients: Alert `PriorityLevelRejects`.
  update-rate-limit: Alert `EtcdFillingFast`; checks `old-versions` and `rewrites`.
  webhook-failures: Alert `WebhookFailing`; check `admission-webhooks`.
  webhook-on-a-drained-node: Check `webhook-replicas`.

runbooks:
  - title: etcd is full
    file: docs/etcd-full.md
    runs: [etcd-quota-brownout, revision-growth, update-rate-limit, own-api-server]
  - title: The API server was OOM-killed
    file: docs/oom-killed.md
    runs: [watch-storm, rolling-restart-storm, memory-crash-loop, threshold-storm]
