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
    With PostgreSQL and NATS, the administrator restores the volumes of both servers, and
    ten subscribers keep running. Unlike the watchers, they keep their position on the server, so the
    restore resets it, too.
    Not tested with NATS: subscribers that store their own position, and a restore of only one server.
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
    for: { conventional: rowsAfter.delivery.lost }
    better: lower
  remedies:
    - name: bump-revisions
      what: Stop the API servers, restore with `--bump-revision --mark-compacted`, and start them again.
      cost: Every watcher must list again. All applications still lose their writes since the backup.
      managed: provider
      set: { steps.restored.etcd: restoreBumped }
      expect: refuted
  picture:
    shows: Ten clients watch while an administrator restores etcd from a backup. Clients create objects before and after it.
    note: A watcher that does not list again keeps the removed objects, and receives nothing until etcd's revision passes its own.
    setups: [{ label: A plain restore }, { label: With a revision bump, in: bump-revisions }]
    steps:
      - { label: "After the backup, clients create 100 objects" }
      - { label: "Events that ten watchers receive, of 1,000", value: since.watched.received, harm: below 1000 }
      - { label: An administrator restores etcd from the backup }
      - { label: Objects since the backup that are lost, value: since.stored.missing, harm: above 0 }
      - { label: "Watchers that notice it and list again, of ten", value: streams.relists, harm: below 10 }
      - { label: Clients create 150 more objects }
      - { label: "Events that the watchers receive, of 1,500", value: after.watched.received, harm: below 1500 }
  tier: quick
  systems: [hardened, conventional]
  optional:
    - parts: [systems.1]
      without: PostgreSQL and NATS are left out here, because this test needs them as processes.

  steps:
    - name: streams
      systems: [naive, hardened, hardenedPolicy]
      subscribe: { count: 10, client: raw }
    - name: before
      systems: [naive, hardened, hardenedPolicy]
      load: { rate: 25/s, duration: 2s, via: apiserver }
    - name: copied
      systems: [naive, hardened, hardenedPolicy]
      etcd: backup
    - name: since
      systems: [naive, hardened, hardenedPolicy]
      load: { rate: 25/s, duration: 4s, via: apiserver }
    - name: made
      systems: [naive, hardened, hardenedPolicy]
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
      systems: [naive, hardened, hardenedPolicy]
      wait: { until: delivered, atMost: 15s }

    # Kubernetes' documentation forbids a restore while an API server runs.
    - name: stopped
      systems: [naive, hardened, hardenedPolicy]
      fault: { kill: kube-apiserver }
    - name: restored
      systems: [naive, hardened, hardenedPolicy]
      etcd: restore
    # A watcher that returns while the API server starts gets 403, and then lists again. After a longer outage, few do.
    - name: outage
      systems: [naive, hardened, hardenedPolicy]
      wait: { until: elapsed, atMost: 25s }
    - name: restarted
      systems: [naive, hardened, hardenedPolicy]
      fault: { restart: kube-apiserver }
    - name: cached
      systems: [naive, hardened, hardenedPolicy]
      request:
        via: apiserver
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos?resourceVersion=0"
        until: { status: 200, atMost: 30s }
    - name: ghost
      systems: [naive, hardened, hardenedPolicy]
      request: { via: apiserver, path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/ghost" }
    - name: cachedGhost
      systems: [naive, hardened, hardenedPolicy]
      request: { via: apiserver, path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/ghost?resourceVersion=0" }
    # Watchers reconnect before the next writes, so that none of these arrives in a list.
    - name: reconnected
      systems: [naive, hardened, hardenedPolicy]
      wait: { until: current, atMost: 2m }
    # More writes than the restore undid: the revision passes the watchers' resourceVersion again.
    - name: after
      systems: [naive, hardened, hardenedPolicy]
      load: { rate: 25/s, duration: 6s, via: apiserver }
    - name: settle
      systems: [naive, hardened, hardenedPolicy]
      wait: { until: elapsed, atMost: 3s }
    - name: storedBefore
      systems: [naive, hardened, hardenedPolicy]
      check: { stored: before }
    - name: storedSince
      systems: [naive, hardened, hardenedPolicy]
      check: { stored: since }

    # The same writes and waits, through the gateway.
    - name: consumers
      systems: [conventional]
      subscribe: { count: 10 }
    - name: rowsBefore
      systems: [conventional]
      load: { rate: 25/s, duration: 2s }
    - name: volumesCopied
      systems: [conventional]
      servers: backup
    - name: rowsSince
      systems: [conventional]
      load: { rate: 25/s, duration: 4s }
    - name: consumed
      systems: [conventional]
      wait: { until: delivered, atMost: 15s }
    - name: volumesRestored
      systems: [conventional]
      servers: restore
    - name: consumersReconnected
      systems: [conventional]
      wait: { until: elapsed, atMost: 15s }
    - name: rowsAfter
      systems: [conventional]
      load: { rate: 25/s, duration: 6s }
    - name: consumersSettle
      systems: [conventional]
      wait: { until: delivered, atMost: 3s }
    - name: rowsStoredBefore
      systems: [conventional]
      check: { stored: rowsBefore }
    - name: rowsStoredSince
      systems: [conventional]
      check: { stored: rowsSince }

  claims:
    - id: watchers-miss-changes
      systems: [naive, hardened, hardenedPolicy]
      statement: Watchers that resume their watch miss writes that follow the restore, and receive them in no list either.
      otherwise: Watchers receive an event for every write that follows the restore.
      problem: confirmed
      needs: [streams.openedWatchers == 10, after.watched.received > 0, since.stored.missing > 0]
      confirmed: after.watched.received < after.ops.ok * 10 && streams.relists < 10
      refuted: after.watched.received == after.ops.ok * 10
      threshold: >-
        One missed event confirms this. Watchers receive nothing until the revision passes their
        resourceVersion, so the number grows with the age of the backup.
      expect: { hardened: confirmed }

    - id: subscribers-miss-changes
      systems: [conventional]
      statement: NATS subscribers miss writes that follow the restore.
      otherwise: NATS subscribers receive a message for every write that follows the restore.
      problem: confirmed
      needs: [rowsAfter.delivery.subscribers == 10, rowsAfter.ops.ok > rowsSince.ops.ok]
      confirmed: rowsAfter.delivery.lost > 0
      refuted: rowsAfter.delivery.lost == 0
      threshold: >-
        One missed message confirms this. NATS stores the position of each durable consumer, so the
        restore resets it, too. As in Kubernetes, the writes since the backup are lost, and nothing
        announces that.

    - id: watchers-keep-undone-objects
      systems: [naive, hardened, hardenedPolicy]
      statement: No watcher receives a 410, so each one that resumes its watch keeps the objects that the restore removed.
      otherwise: The watchers receive a 410 and list again.
      problem: confirmed
      needs: [after.watched.received > 0, since.stored.missing > 0]
      confirmed: streams.expired == 0 && streams.relists < 10
      refuted: streams.expired > 0 && streams.relists >= 10
      expect: { hardened: confirmed }

    - id: deleted-data-are-still-served
      systems: [naive, hardened, hardenedPolicy]
      statement: After the restore, the API server still returns an object that etcd no longer has.
      otherwise: The restarted API server returns 404 for an object that the restore removed.
      problem: confirmed
      needs: [made.status == 201, since.stored.missing > 0]
      confirmed: ghost.status == 200 || cachedGhost.status == 200
      refuted: ghost.status == 404 && cachedGhost.status == 404
      threshold: One such object confirms this.

    - id: writes-fail
      systems: [naive, hardened, hardenedPolicy]
      statement: Some writes fail after the API server has started again.
      otherwise: All writes succeed after the API server has started again.
      problem: confirmed
      needs: [after.ops.sent > 0]
      confirmed: after.ops.failed > 0
      refuted: after.ops.ok == after.ops.sent

    - id: watchers-work-before
      systems: [naive, hardened, hardenedPolicy]
      statement: Before the restore, watchers receive an event for every write.
      otherwise: Watchers miss events even before the restore.
      control: true
      needs: [since.ops.ok > 0]
      confirmed: since.watched.received == since.ops.ok * 10
      refuted: since.watched.received != since.ops.ok * 10

    - id: the-backup-is-complete
      systems: [naive, hardened, hardenedPolicy]
      statement: All writes before the backup are there after the restore, and later ones are not.
      otherwise: Some writes before the backup are missing, or later ones are still there.
      control: true
      needs: [before.stored.expected > 0, since.stored.expected > 0]
      confirmed: before.stored.missing == 0 && since.stored.present == 0
      refuted: before.stored.missing > 0 || since.stored.present > 0

    - id: the-volumes-are-restored
      systems: [conventional]
      statement: Subscribers received the writes since the backup, and the restore removed exactly these rows.
      otherwise: Subscribers missed writes before the restore, or PostgreSQL did not return to the backup.
      control: true
      needs: [rowsBefore.stored.expected > 0, rowsSince.stored.expected > 0]
      confirmed: rowsBefore.stored.missing + rowsSince.stored.present + rowsSince.delivery.lost == 0
      refuted: rowsBefore.stored.missing + rowsSince.stored.present + rowsSince.delivery.lost > 0
