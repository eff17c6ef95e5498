# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: restore-time-travel
  title: After an etcd restore without a revision bump, running watchers miss new changes
  summary: What do running clients see after etcd was restored from a backup?
spec:
  risk: restore-time-travel
  severity: major
  question: >-
    Clients create 100 objects after a backup. An administrator then stops the API server (SIGKILL),
    restores a copy of etcd's volume, and starts the API server. Ten watchers keep running, and resume
    from their last resourceVersion. Do they receive the next 150 creates? The watchers are kab's own
    clients; client-go informers are not tested.
  evidence:
    - says: After a restore, nodes missed changes for hours, because their watches were ahead of the database
      url: https://github.com/kubernetes/kubernetes/issues/107457
    - says: etcd 3.6 can raise the revisions of a restored database, so that clients notice the restore
      url: https://github.com/etcd-io/etcd/issues/16028
  mitigation: >-
    Stop all API servers, restore with `etcdutl snapshot restore --bump-revision N --mark-compacted`, and
    start them again. N must exceed the number of writes since the backup.
    Not tested: if you cannot raise the revisions, restart every client that watches.
  impact: dataLoss
  affects: { when: you restore etcd from a backup while clients keep running }
  headline:
    what: events of new writes that watchers did not receive after the restore
    value: after.ops.ok * 10 - after.watched.received
    of: after.ops.ok * 10
  remedies:
    - name: bump-revisions
      what: Stop the API servers, restore with `--bump-revision --mark-compacted`, and start them again.
      cost: Every watcher must list again. All applications still lose their writes since the backup.
      managed: false
      set: { steps.restored.etcd: restoreBumped }
      expect: refuted
  noBaseline: >-
    Not tested: kab cannot restore the files of PostgreSQL or NATS.
  tier: quick
  systems: [hardened]

  steps:
    - name: streams
      subscribe: { count: 10, client: raw }
    - name: before
      load: { rate: 25/s, duration: 2s, via: apiserver }
    - name: copied
      etcd: backup
    - name: since
      load: { rate: 25/s, duration: 4s, via: apiserver }
    - name: made
      request:
        via: apiserver
        method: POST
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos"
        body:
          apiVersion: k8sasbackend.com/v1
          kind: Todo
          metadata: { name: ghost }
          spec: { message: made after the backup, when: "2030-01-01T00:00:00Z" }
    - name: received
      wait: { until: delivered, atMost: 15s }

    # Kubernetes' documentation forbids a restore while an API server runs.
    - name: stopped
      fault: { kill: kube-apiserver }
    - name: restored
      etcd: restore
    - name: restarted
      fault: { restart: kube-apiserver }
    - name: cached
      request:
        via: apiserver
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos?resourceVersion=0"
        until: { status: 200, atMost: 30s }
    - name: ghost
      request: { via: apiserver, path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/ghost" }
    - name: cachedGhost
      request: { via: apiserver, path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/ghost?resourceVersion=0" }
    # Watchers reconnect before the next writes, so that none of these arrives in a list.
    - name: reconnected
      wait: { until: elapsed, atMost: 15s }
    # More writes than the restore undid: the revision passes the watchers' resourceVersion again.
    - name: after
      load: { rate: 25/s, duration: 6s, via: apiserver }
    - name: settle
      wait: { until: elapsed, atMost: 3s }
    - name: storedBefore
      check: { stored: before }
    - name: storedSince
      check: { stored: since }

  claims:
    - id: watchers-miss-changes
      statement: Watchers miss writes that follow the restore, and receive them in no list either.
      otherwise: Watchers receive an event for every write that follows the restore.
      problem: confirmed
      needs: [streams.openedWatchers == 10, after.watched.received > 0, since.stored.missing > 0]
      confirmed: after.watched.received < after.ops.ok * 10 && streams.relists == 0
      refuted: after.watched.received == after.ops.ok * 10
      threshold: >-
        One missed event confirms this. Watchers receive nothing until the revision passes their
        resourceVersion, so the number grows with the age of the backup.
      expect: { hardened: confirmed }

    - id: watchers-keep-undone-objects
      statement: No watcher receives a 410 or lists again, so each keeps the objects that the restore removed.
      otherwise: The watchers receive a 410 and list again.
      problem: confirmed
      needs: [after.watched.received > 0, since.stored.missing > 0]
      confirmed: streams.expired == 0 && streams.relists == 0
      refuted: streams.expired >= 10 && streams.relists >= 10
      expect: { hardened: confirmed }

    - id: deleted-data-are-still-served
      statement: After the restore, the API server still returns an object that etcd no longer has.
      otherwise: The restarted API server returns 404 for an object that the restore removed.
      problem: confirmed
      needs: [made.status == 201, since.stored.missing > 0]
      confirmed: ghost.status == 200 || cachedGhost.status == 200
      refuted: ghost.status == 404 && cachedGhost.status == 404
      threshold: One such object confirms this.

    - id: writes-fail
      statement: Some writes fail after the API server has started again.
      otherwise: All writes succeed after the API server has started again.
      problem: confirmed
      needs: [after.ops.sent > 0]
      confirmed: after.ops.failed > 0
      refuted: after.ops.ok == after.ops.sent

    - id: watchers-work-before
      statement: Before the restore, watchers receive an event for every write.
      otherwise: Watchers miss events even before the restore.
      control: true
      needs: [since.ops.ok > 0]
      confirmed: since.watched.received == since.ops.ok * 10
      refuted: since.watched.received != since.ops.ok * 10

    - id: the-backup-is-complete
      statement: All writes before the backup are there after the restore, and later ones are not.
      otherwise: Some writes before the backup are missing, or later ones are still there.
      control: true
      needs: [before.stored.expected > 0, since.stored.expected > 0]
      confirmed: before.stored.missing == 0 && since.stored.present == 0
      refuted: before.stored.missing > 0 || since.stored.present > 0
