# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: restore-time-travel
  title: After a restore of etcd, clients still see deleted data and miss new changes
  summary: What do running clients see after etcd was restored from a backup?
spec:
  risk: restore-time-travel
  question: >-
    An administrator restores etcd from the snapshot of a volume, and the API server keeps running.
    Clients have written 200 objects since the backup. Does the API server still return them? Do
    watchers receive the changes after the restore?
  evidence:
    - says: After a restore, nodes missed changes for hours, because their watches were ahead of the database
      url: https://github.com/kubernetes/kubernetes/issues/107457
    - says: etcd 3.6 can raise the revisions of a restored database, so that clients notice the restore
      url: https://github.com/etcd-io/etcd/issues/16028
  mitigation: >-
    Restore with `etcdutl snapshot restore --bump-revision --mark-compacted`, and then restart all API
    servers, controllers and informers. Remember that a restore also resets all other applications in
    the cluster.
  impact: dataLoss
  affects: { when: you restore etcd from a backup }
  headline:
    what: HTTP status of an object that etcd no longer has (200 = the API server still returns it)
    value: cachedGhost.status
  tier: quick
  systems: [naive, hardened]
  matrix:
    restore:
      path: steps.restored.etcd
      values: [restore, restoreBumped]
      names: [copied back, with new revisions]

  steps:
    - name: streams
      subscribe: { count: 10, client: raw }
    - name: before
      load: { rate: 40/s, duration: 3s, via: apiserver }
    - name: copied
      etcd: backup
    - name: since
      load: { rate: 40/s, duration: 5s, via: apiserver }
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
    - name: restored
      etcd: restore
    - name: ghost
      request: { via: apiserver, path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/ghost" }
    - name: cachedGhost
      request: { via: apiserver, path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/ghost?resourceVersion=0" }
    - name: after
      load: { rate: 20/s, duration: 5s, via: apiserver }
    - name: settle
      wait: { until: delivered, atMost: 10s }
    # Only then does the API server read everything from etcd again.
    - name: restarted
      fault: { restart: kube-apiserver }
    - name: ghostAfterRestart
      request:
        via: apiserver
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/ghost?resourceVersion=0"
        until: { status: 404, atMost: 20s }
    - name: storedBefore
      check: { stored: before }
    - name: storedSince
      check: { stored: since }

  claims:
    - id: deleted-data-are-still-served
      statement: After the restore, the API server still returns an object that etcd no longer has.
      otherwise: After the restore, the API server returns only objects that etcd has.
      needs: [made.status == 201, since.stored.missing > 0]
      confirmed: ghost.status == 200 || cachedGhost.status == 200
      refuted: ghost.status == 404 && cachedGhost.status == 404
      threshold: One such object confirms this.

    - id: watchers-miss-changes
      statement: Watchers miss changes that are made after the restore.
      otherwise: Watchers receive every change that is made after the restore.
      problem: confirmed
      # With a quota, the API server rejects all writes.
      systems: [naive]
      needs: [after.ops.ok > 0, since.stored.missing > 0]
      confirmed: after.watched.received < after.ops.ok * 10
      refuted: after.watched.received >= after.ops.ok * 10
      threshold: One missed change confirms this.

    - id: writes-fail
      statement: After the restore, all writes fail until the API server restarts.
      otherwise: After the restore, writes work again without a restart.
      problem: confirmed
      needs: [since.ops.ok >= 150, after.ops.sent == 100]
      confirmed: after.ops.ok == 0
      refuted: after.ops.ok > 0
      threshold: >-
        All or none. With a ResourceQuota, each write changes an object that the API server has in a
        newer version than etcd.

    - id: a-restart-helps
      statement: After a restart of the API server, the object is gone.
      otherwise: Even after a restart of the API server, the object is still there.
      needs: [made.status == 201]
      confirmed: ghostAfterRestart.status == 404
      refuted: ghostAfterRestart.status == 200

    - id: the-backup-is-complete
      statement: All writes before the backup are there after the restore, and later ones are not.
      otherwise: Some writes before the backup are missing, or later ones are still there.
      control: true
      needs: [before.stored.expected > 0, since.stored.expected > 0]
      confirmed: before.stored.missing == 0 && since.stored.present == 0
      refuted: before.stored.missing > 0 || since.stored.present > 0
