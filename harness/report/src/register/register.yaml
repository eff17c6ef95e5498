# The risks, the worst first. A row's severity is the worst of its scenarios, and each of these must have found its problem.
# In `warning`, a name in backticks is an alert of scenarios/design-monitoring/alerts.yaml, or a check of `kab inspect`.

introduction: >-
  These are the risks of keeping an application's data in custom resources, the worst first. The rank is our judgement:
  harm to the whole cluster comes before harm to the application, and what stays broken comes before what ends by itself.
  It says nothing about how often a risk occurs, because kab provokes each one.

caption: >-
  Critical: one event stops the cluster or destroys all data. Major: data are wrong, lost or exposed, or a common need is
  not met. The alerts are Prometheus rules in `scenarios/design-monitoring/alerts.yaml`, the checks are those of
  `kab inspect`, and `docs/design.md` has the files of the remedies. kab measured on two cores, and on no managed cluster.

risks:
  - risk: Objects or updates fill etcd
    severity: critical
    harm: The whole cluster rejects creates and updates, until an administrator frees space and disarms etcd's alarm.
    from: etcd holds 2 GiB by default, and keeps each update for up to ten minutes. Above 0.5 GB, its compactions can already stall requests.
    warning: Alerts `EtcdHalfFull` and `EtcdFillingFast`; checks `etcd-size`, `growth` and `old-versions`. No warning for the stalls.
    remedy: A ResourceQuota, and size limits in the CRD and in an admission policy.
    remains: Updates have no remedy. A loop of them can fill etcd before an alert fires, so share a cluster only if you control all clients.
    runs: [etcd-quota-brownout, revision-growth, update-rate-limit, own-api-server]

  - risk: One large kind keeps the API server in a crash loop
    severity: critical
    harm: The whole cluster is down, even after the application has stopped.
    from: Objects have many nested fields. 100 MB of them were too much for an API server with 2 GiB.
    warning: Alerts `CustomResourceGrowing` and `ApiServerMemoryHigh`; check `api-server-memory`.
    remedy: A ResourceQuota that fits the memory, and fewer nested fields. To end a loop, hide the large field in the CRD, and delete objects.
    remains: While the field is hidden, any write of an object erases it.
    runs: [memory-crash-loop, entity-count-cost]

  - risk: "Watch storm: all watchers list again, and exhaust the API server's memory"
    severity: critical
    harm: The whole cluster is down, and each restart starts the next storm.
    from: Many clients watch all objects, and the server restarts or the CRD changes. With 20 MB of objects and 4 GiB, 16 watchers caused kills, and 30 a crash loop. With two API servers, the crash of one caused no storm, but a rolling restart did.
    warning: Alert `TooManyWatchers` and check `watch-storm`, in advance; the alert can miss a storm that only saturates a few cores. The storm itself is too fast for an alert.
    remedy: Queue LISTs and watches in a small priority level for each tenant (API Priority and Fairness). Also use label selectors, and streamed lists (WatchList). For rolling restarts, keep the kind loaded on every server.
    remains: After a restart, watchers are behind for minutes. On two busy cores, 100 watchers did not always catch up within five. Three hung clients block their level, and many levels together can delay controllers.
    runs: [watch-storm, rolling-restart-storm, restart-thundering-herd, schema-change-drops-subscribers]

  - risk: One request deletes all data
    severity: critical
    harm: The application loses its data for good.
    from: A person, an uninstall or a GitOps tool may delete the CRD, a namespace or a collection.
    warning: Check `crd-deletion`, for the CRD only. The alert `MassDeletion` fires only afterwards.
    remedy: Admission policies that reject these deletions, installed apart from the application.
    remains: Deletes by name still pass, and an administrator can remove the policies.
    runs: [cascade-delete, namespace-deletion]

  - risk: The data die with the cluster
    severity: critical
    harm: The application loses all data since its last export.
    from: Always, and above all if you replace clusters to upgrade them.
    warning: No warning.
    remedy: Export the objects to a place outside the cluster, and practise the restore.
    remains: An export of several kinds is not one snapshot. A managed cluster gives you no access to etcd's snapshots.
    runs: []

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
    remains: The policy does not check lists, maps or deeply nested fields.
    runs: [schema-evolution-loss]

  - risk: A restore loses objects or events
    severity: major
    harm: The garbage collector deletes restored objects, or watchers miss changes.
    from: You restore an export with owner references, or a snapshot of etcd.
    warning: No warning. The check `owner-references` finds such objects only after the restore.
    remedy: Rewrite the owner references, and write the status separately. Restore etcd only for the whole cluster, with `--bump-revision`.
    remains: UIDs change, and a snapshot undoes all later writes. kab has not measured the time to restore thousands of objects.
    runs: [restore-one-application, restore-time-travel]

  - risk: Concurrent writers lose updates, or store duplicates
    severity: major
    harm: Data stay wrong, and no client gets an error.
    from: Several clients write one object, an older client PUTs it, or a value other than the name must be unique.
    warning: No warning. Once clients send the resourceVersion, the alert `UpdatesConflict` shows contention.
    remedy: Send patches with the resourceVersion, and retry with backoff; client-go's default gives up in bursts. Use the unique value as the name. Set finalizers at creation.
    remains: Only one value can be unique. One race between finalizers and deletes has no remedy.
    runs: [conflict-rate, old-client-erases, uniqueness-race, finalizer-race]

  - risk: Access is broader, and lasts longer, than you intend
    severity: major
    harm: Tenants' data are exposed.
    from: >-
      Before you grant anything, 7 of 20 popular add-ons (no random sample) and GKE's viewer can read a new kind; but 17 of the 20 can read every Secret, and so a
      database's password. Users who can deploy beside the application can act as it. A shared controller follows references to other tenants.
    warning: Check `tenant-access` lists who can reach each kind. No warning for references, or for open watches.
    remedy: A namespace and a narrow role for each tenant, with its account elsewhere. A policy on owner references. No namespace in references.
    remains: An account that may patch can read. Open watches outlast a revocation. RBAC cannot decide by an object's content.
    runs: [indirect-access, confused-controller, rbac-leak, cluster-admin-operator, revocation-latency]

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

alternatives:
  - name: Records in PostgreSQL, and only configuration in custom resources
    removes: For the records, 1 to 3, 6 and the scans of 13; 11 with an outbox and a broker; 5 if the database is outside the cluster. Constraints and roles reduce 8 to 10 and 12. `DROP` still deletes data, as in 4 and 7.
    measured: Mostly. The reports show PostgreSQL with NATS beside Kubernetes. kab did not run both stores in one application.
  - name: Keep the custom resources, and copy them to SQL
    removes: The scans of 13; and 1 to 3 get smaller if you then delete finished objects. Six projects that we read do this; only one moved to an API server of its own.
    measured: No. The copy can miss changes, as in 11.
  - name: A control plane of the application's own
    removes: None. But 1 to 3 no longer harm other workloads, and you can set the quota, the memory and the flags.
    measured: In part. kab's provider `local` is such a control plane, without nodes. kcp and vcluster were not tested.
  - name: kine, with SQL or NATS instead of etcd
    removes: Only etcd's quota in 1. The API server, and so every other risk, stays the same.
    measured: Not the quota. In `suite:consistency`, kine on PostgreSQL lost acknowledged creates, which is a new risk.
  - name: An aggregated API server of its own
    removes: None, but 1 to 3 no longer stop the cluster. Quotas stop working, and its outage blocks the deletion of namespaces. A database is simpler.
    measured: 1 and 3, in `own-api-server`, with the stock server and a second etcd. Not with your own code or database.

warnings:
  apply-after-version-removal: Check `managed-fields`.
  conversion-outage: Alert `WebhookFailing`; checks `readable-versions` and `storage-version`.
  object-size-ceiling: Check `object-size`.
  quick-watches: Alert `TooManyWatchers` and check `watch-storm`.
  stalled-clients: Alert `PriorityLevelRejects`.
  update-rate-limit: Alert `EtcdFillingFast`; checks `old-versions` and `rewrites`.
  webhook-failures: Alert `WebhookFailing`; check `admission-webhooks`.
  webhook-on-a-drained-node: Check `webhook-replicas`.
