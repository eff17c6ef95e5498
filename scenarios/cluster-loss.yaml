# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: cluster-loss
  title: After the loss of a cluster, a restore with kubectl loses exported data and repeats work
  summary: If the cluster is lost, what does a restore into a new one bring back?
spec:
  risk: cluster-loss
  severity: critical
  question: >-
    100 shipped orders each own an item. While clients keep creating orders and then their payments, an administrator exports
    all three kinds. kab then empties the control plane, so that its revisions start again, and restores the export. What is missing? kab
    sends the requests of `kubectl get` and `kubectl create` itself, and lists the payments 1 s after the orders, as in a larger export.
    The controller is kab's own, and handles each order without a status. PostgreSQL has the same records, and a query as its controller.
    It and NATS return to snapshots of their volumes, which a managed cluster does not offer for etcd. So this compares two kinds of backup, and not two
    databases; `restore-time-travel` tests a snapshot of etcd. The share of lost objects follows from the test's data, in which half have an owner.
    Velero removes owner references, so it should keep these objects, but we did not test it.
  evidence:
    - says: A rebuilt cluster still had its disks, but had lost the records of LINSTOR
      url: https://github.com/piraeusdatastore/piraeus-operator/issues/660
    - says: In a test, a finished workflow was restored without its status, and an agent took it for expired
      url: https://github.com/canonical/bundle-kubeflow/issues/1197
  mitigation: >-
    Keep exports outside the cluster, and practise the procedure in `docs/backup.md`. That page has a script, and the time of a
    move of 50,000 orders.
  impact: dataLoss
  affects: { when: you can lose or replace the cluster }
  headline:
    what: shipped orders and their items that are missing after the restore
    value: shipped.attempts + items.attempts - ordersLeft.count - itemsLeft.count
    of: shipped.attempts + items.attempts
    for: { conventional: rowsBefore.rows - rowsLeft.rows }
    better: lower
  remedies:
    - name: careful-restore
      what: >-
        Export all kinds at one resourceVersion. Restore the statuses and the owners' new UIDs before the controller starts, and
        restart the subscribers.
      cost: The application is down until the restore has ended. UIDs and creation times change.
      managed: true
      set:
        steps.savedOrders.request.path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders?resourceVersionMatch=Exact&resourceVersion={snapshot}"
        steps.savedItems.request.path: "/apis/shop.example.com/v1/namespaces/{namespace}/items?resourceVersionMatch=Exact&resourceVersion={snapshot}"
        steps.savedPayments.request.path: "/apis/shop.example.com/v1/namespaces/{namespace}/payments?resourceVersionMatch=Exact&resourceVersion={snapshot}"
        steps.restoredItems.request.body.metadata.ownerReferences: [{ apiVersion: shop.example.com/v1, kind: Order, name: "{i}", uid: "{restoredOrders}" }]
        steps.events.request.path: "/apis/shop.example.com/v1/namespaces/{namespace}/payments?watch=1&timeoutSeconds=5&labelSelector=new&resourceVersion={newPosition}"
      expect: refuted
  picture:
    shows: The cluster is lost while clients write. Its backup, with 100 shipped orders and their items, goes into an empty one.
    note: In each setup, the writes since the backup are lost.
    setups:
      - { label: Restore with kubectl }
      - { label: Restore that also sets statuses and new owner UIDs, in: careful-restore }
      - { label: "PostgreSQL and NATS, from snapshots", in: conventional }
    steps:
      - { label: "A lost cluster is restored from a backup of 100 shipped orders, with one item each" }
      - { label: "Items that still exist, of 100", value: itemsLeft.count, for: { conventional: itemRows.rows }, harm: below 100 }
      - { label: "Orders that kept their status, of 100", value: withStatus.count, for: { conventional: statusRows.rows }, harm: below 100 }
      - { label: Shipped orders that the controller handles again, value: handledAgain.count, for: { conventional: rowsHandledAgain.rows }, harm: above 0 }
      - { label: "Later changes that a running subscriber receives, of 20", value: events.count, for: { conventional: newRows.delivery.delivered }, harm: below 20 }
  tier: quick
  systems: [bare, conventional]
  optional:
    - parts: [systems.1]
      without: PostgreSQL and NATS are left out here, because this test needs them as processes.
  cluster: { controllerManager: {} }
  entity:
    manifest: crds/tracked-orders.yaml
    template: { spec: { note: "{text}" } }
  operator:
    env: { KIND: Order }
    manifests:
      - crds/items-and-payments.yaml
      - { apiVersion: v1, kind: ServiceAccount, metadata: { name: controller, namespace: shop-system } }
      - apiVersion: rbac.authorization.k8s.io/v1
        kind: ClusterRole
        metadata: { name: shop-controller }
        rules: [{ apiGroups: [shop.example.com], resources: [orders, orders/status], verbs: [list, watch, patch] }]
      - apiVersion: rbac.authorization.k8s.io/v1
        kind: ClusterRoleBinding
        metadata: { name: shop-controller }
        roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: shop-controller }
        subjects: [{ kind: ServiceAccount, name: controller, namespace: shop-system }]

  steps:
    # This copy becomes the new cluster: it has the CRDs and accounts, but no data.
    - { name: installed, systems: &bare [bare], etcd: backup }
    - name: orders
      systems: *bare
      request: &create
        via: apiserver
        as: admin
        method: POST
        path: &orders "/apis/shop.example.com/v1/namespaces/{namespace}/orders"
        body: { apiVersion: shop.example.com/v1, kind: Order, metadata: { name: "order-{i}", labels: { old: "true" } } }
        select: /metadata/uid
        repeat: 100
    - name: items
      systems: *bare
      request:
        <<: *create
        path: &items "/apis/shop.example.com/v1/namespaces/{namespace}/items"
        paired: true
        body:
          apiVersion: shop.example.com/v1
          kind: Item
          metadata: { name: "order-{i}", ownerReferences: [{ apiVersion: shop.example.com/v1, kind: Order, name: "order-{i}", uid: "{orders}" }] }
    - name: handled
      systems: *bare
      request:
        <<: &list { via: apiserver, as: admin, select: /items }
        path: &handled "/apis/shop.example.com/v1/namespaces/{namespace}/orders?labelSelector=old&fieldSelector=status.turn%3D1"
        until: { status: 200, value: "100", atMost: 60s }
    # This removes the controller's mark, so that a new one shows that it has handled the order again.
    - name: shipped
      systems: *bare
      request: { <<: *create, method: PATCH, path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/order-{i}/status", body: { status: { parcel: sent, turn: null } } }
    # A cluster that has run for a while has had more writes than its restore needs.
    - name: history
      systems: *bare
      request: { <<: *create, method: PATCH, path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/order-0", body: { spec: { note: "note-{i}" } }, repeat: 600 }

    - name: ordering
      systems: *bare
      request: { <<: *create, body: { apiVersion: shop.example.com/v1, kind: Order, metadata: { name: "web-{i}" } }, rate: 10/s, repeat: 60, deadline: 2s }
    - name: paying
      systems: *bare
      parallel: true
      after: 300ms
      request: &pay
        <<: *create
        path: &payments "/apis/shop.example.com/v1/namespaces/{namespace}/payments"
        body: { apiVersion: shop.example.com/v1, kind: Payment, metadata: { name: "web-{i}" } }
        rate: 10/s
        repeat: 60
        deadline: 2s
    - { name: snapshot, systems: *bare, parallel: true, after: 1s, request: &position { <<: *list, path: *payments, select: /metadata/resourceVersion } }
    - { name: savedOrders, systems: *bare, parallel: true, after: 2s, request: { <<: *list, path: *orders } }
    - { name: savedItems, systems: *bare, parallel: true, after: 2500ms, request: { <<: *list, path: *items } }
    - { name: savedPayments, systems: *bare, parallel: true, after: 3s, request: { <<: *list, path: *payments } }
    - { name: oldPosition, systems: *bare, parallel: true, after: 4s, request: *position }
    - { name: lost, systems: *bare, parallel: true, after: 5s, fault: { kill: kube-apiserver } }
    - { name: managerLost, systems: *bare, fault: { kill: kube-controller-manager } }
    - { name: controllerLost, systems: *bare, fault: { kill: operator } }

    - { name: emptied, systems: *bare, etcd: restore }
    - { name: started, systems: *bare, fault: { restart: kube-apiserver } }
    - { name: managerStarted, systems: *bare, fault: { restart: kube-controller-manager } }
    - { name: empty, systems: *bare, request: { <<: *list, path: *items, until: { status: 200, atMost: 60s } } }
    - { name: earlyController, systems: *bare, arms: [problem], fault: { restart: operator } }
    - name: restoredOrders
      systems: *bare
      request: &restore
        via: apiserver
        as: admin
        method: POST
        path: *orders
        itemsOf: savedOrders
        body: { metadata: { resourceVersion: null } }
        select: /metadata/uid
    # Both lists are sorted by name, so an item has the same number as its order.
    - { name: restoredItems, systems: *bare, request: { <<: *restore, path: *items, itemsOf: savedItems, paired: true } }
    - { name: restoredPayments, systems: *bare, request: { <<: *restore, path: *payments, itemsOf: savedPayments } }
    - name: restoredStatuses
      systems: *bare
      arms: [careful-restore]
      request: { <<: *restore, method: PATCH, path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/{i}/status", body: { metadata: null } }
    - { name: lateController, systems: *bare, arms: [careful-restore], fault: { restart: operator } }

    # A last order, and an item whose owner never existed, show when both controllers have seen all others.
    - name: markers
      systems: *bare
      apply:
        manifests:
          - { apiVersion: shop.example.com/v1, kind: Order, metadata: { name: zz } }
          - apiVersion: shop.example.com/v1
            kind: Item
            metadata: { name: zz, ownerReferences: [{ apiVersion: shop.example.com/v1, kind: Order, name: none, uid: 00000000-0000-0000-0000-000000000000 }] }
    - { name: markerHandled, systems: *bare, request: { <<: *list, path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/zz", select: /status/turn, until: { status: 200, found: true, atMost: 60s } } }
    - { name: markerCollected, systems: *bare, request: { <<: *list, path: "/apis/shop.example.com/v1/namespaces/{namespace}/items/zz", until: { status: 404, atMost: 2m } } }

    - { name: newPosition, systems: *bare, request: *position }
    - name: events
      systems: *bare
      request: { <<: *list, path: "/apis/shop.example.com/v1/namespaces/{namespace}/payments?watch=1&timeoutSeconds=5&labelSelector=new&resourceVersion={oldPosition}", select: "" }
    - name: newPayments
      systems: *bare
      parallel: true
      request: { <<: *pay, body: { apiVersion: shop.example.com/v1, kind: Payment, metadata: { name: "order-{i}", labels: { new: "true" } } }, repeat: 20 }
    # The garbage collector works in no fixed order.
    - { name: itemsLeft, systems: *bare, request: { <<: *list, path: *items, until: { status: 200, value: "0", atMost: 10s } } }
    - { name: ordersLeft, systems: *bare, request: { <<: *list, path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders?labelSelector=old" } }
    - { name: withStatus, systems: *bare, request: { <<: *list, path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders?fieldSelector=status.parcel%3Dsent" } }
    - { name: handledAgain, systems: *bare, request: { <<: *list, path: *handled } }
    - { name: partners, systems: *bare, request: { via: apiserver, as: admin, path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/{i}", itemsOf: savedPayments } }

    - { name: subscriber, systems: &sql [conventional], subscribe: { count: 1 } }
    - name: tables
      systems: *sql
      sql:
        as: admin
        statement: |
          CREATE TABLE public.orders (id serial PRIMARY KEY, phase text, parcel text);
          CREATE TABLE public.items (id int REFERENCES public.orders ON DELETE CASCADE);
          CREATE TABLE public.payments (id int);
          INSERT INTO public.orders (phase, parcel) SELECT 'Ready', 'sent' FROM generate_series(1, 100);
          INSERT INTO public.items SELECT id FROM public.orders
    - { name: rowsBefore, systems: *sql, sql: &oldRows { as: admin, statement: SELECT id FROM public.orders WHERE id <= 100 UNION ALL TABLE public.items } }
    # Two transactions, as on Kubernetes.
    - name: rowWriter
      systems: *sql
      sql:
        as: admin
        statement: BEGIN; INSERT INTO public.orders DEFAULT VALUES; COMMIT; SELECT pg_sleep(0.3); INSERT INTO public.payments VALUES (lastval())
        repeat: { clients: 3, for: 6s }
    - { name: oldRows, systems: *sql, parallel: true, load: { rate: 10/s, duration: 5s } }
    - { name: volumesCopied, systems: *sql, parallel: true, after: 2s, servers: backup }
    - { name: databaseLost, systems: *sql, parallel: true, after: 5s, fault: { kill: postgres } }
    - { name: volumesRestored, systems: *sql, servers: restore }
    - { name: reconnected, systems: *sql, wait: { until: elapsed, atMost: 10s } }
    - { name: newRows, systems: *sql, load: { rate: 10/s, duration: 2s } }
    - { name: notified, systems: *sql, wait: { until: delivered, atMost: 10s } }
    - { name: rowsLeft, systems: *sql, sql: *oldRows }
    - { name: itemRows, systems: *sql, sql: { as: admin, statement: TABLE public.items } }
    - { name: statusRows, systems: *sql, sql: { as: admin, statement: SELECT id FROM public.orders WHERE parcel = 'sent' } }
    - { name: rowsHandledAgain, systems: *sql, sql: { as: admin, statement: UPDATE public.orders SET phase = 'Ready' WHERE phase IS NULL AND id <= 100 } }
    - { name: paymentRows, systems: *sql, sql: { as: admin, statement: TABLE public.payments } }
    - { name: lonelyRows, systems: *sql, sql: { as: admin, statement: TABLE public.payments EXCEPT SELECT id FROM public.orders } }

  claims:
    - id: exported-data-are-lost
      systems: *bare
      statement: Although each create of the restore succeeds, exported objects or their statuses are missing.
      otherwise: All shipped orders have their status and their item.
      problem: confirmed
      needs: [restoredOrders.outcomes.applied == savedOrders.count, restoredItems.outcomes.applied == 100, shipped.outcomes.applied == 100]
      confirmed: itemsLeft.count < 100 || withStatus.count < 100
      refuted: itemsLeft.count == 100 && withStatus.count == 100
      shows: { what: statuses that were lost, value: shipped.attempts - withStatus.count }
      threshold: One missing object or status confirms this.
      expect: { bare: confirmed }

    - id: orders-are-handled-twice
      systems: *bare
      statement: The controller handles shipped orders a second time.
      otherwise: The controller handles no order again that was shipped before the export.
      problem: confirmed
      needs: [handled.count == 100]
      confirmed: handledAgain.count > 0
      refuted: handledAgain.count == 0
      expect: { bare: confirmed }

    - id: payments-lack-their-order
      systems: *bare
      statement: Some restored payments have no order.
      otherwise: Each restored payment has its order.
      problem: confirmed
      needs: [restoredPayments.outcomes.applied == savedPayments.count, partners.outcomes.applied > 0]
      confirmed: partners.outcomes.invalid > 0
      refuted: partners.outcomes.applied == partners.attempts
      expect: { bare: confirmed }

    - id: the-subscriber-misses-changes
      systems: *bare
      statement: A subscriber that resumes its watch gets no error, and none of the new payments.
      otherwise: The subscriber receives each new payment.
      problem: confirmed
      needs: [events.status == 200, newPayments.outcomes.applied == 20]
      confirmed: events.count == 0
      refuted: events.count == 20
      threshold: This needs the same address and credentials, and lasts until the new cluster reaches the old resourceVersion.
      expect: { bare: confirmed }

    - id: the-cluster-is-new
      systems: *bare
      control: true
      statement: The loss interrupts the writers, the new cluster starts empty, and both controllers work in it.
      otherwise: The writers had finished, the new cluster is not empty, or a controller does not work.
      confirmed: ordering.outcomes.applied < 60 && empty.count == 0 && markerHandled.found && markerCollected.status == 404
      refuted: ordering.outcomes.applied == 60 || empty.count > 0 || !markerHandled.found || markerCollected.status != 404

    - id: rows-are-lost
      systems: *sql
      statement: Rows, statuses or new notifications are missing, or a payment has no order.
      otherwise: All saved rows and statuses are back, each payment has its order, and the subscriber receives each new write.
      problem: confirmed
      needs: [rowsBefore.rows == 200, lonelyRows.ok, rowsHandledAgain.ok, newRows.ops.ok == 20]
      confirmed: rowsLeft.rows < 200 || statusRows.rows < 100 || lonelyRows.rows + newRows.delivery.lost > 0
      refuted: rowsLeft.rows == 200 && statusRows.rows == 100 && lonelyRows.rows + newRows.delivery.lost == 0
      threshold: One missing row, status or notification confirms this.
      expect: { conventional: refuted }

    - id: the-snapshot-is-restored
      systems: *sql
      control: true
      statement: PostgreSQL has the earlier payments, but not those after the snapshot.
      otherwise: PostgreSQL has no payment, or all of them.
      confirmed: paymentRows.rows > 0 && paymentRows.rows < rowWriter.repeated
      refuted: paymentRows.rows == 0 || paymentRows.rows >= rowWriter.repeated
