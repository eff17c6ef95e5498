# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: restore-one-application
  title: Restoring exported objects unchanged loses their dependents and status
  summary: Can you restore one application's objects without the rest of the cluster?
spec:
  risk: restore-one-application
  severity: major
  question: >-
    An order has a status and owns 20 items. After a backup, another application creates 30 objects, and
    a user deletes the order by mistake. An administrator creates the order and its items again with
    their saved UID, owner references and status. Do both applications have all their data? In
    PostgreSQL, the items have a cascading foreign key, and the administrator inserts saved rows.
    Backup tools such as Velero are not tested.
  evidence:
    - says: Velero removes owner references, because the garbage collector would delete restored dependents
      url: https://github.com/velero-io/velero/pull/10556
    - says: Velero restores the status only on request, and users ask for the same for owner references
      url: https://github.com/velero-io/velero/issues/4707
  mitigation: >-
    Restore owners first, write their new UIDs into the owner references, and write each status in a
    second request. Do not restore etcd for one application: that undoes the writes of all others.
    Not tested: stop your operators during the restore.
  impact: dataLoss
  affects: { when: you restore objects that have owner references or a status }
  headline:
    what: objects missing in any application after the restore of an order with 20 items
    value: items.outcomes.applied + neighbour.objects - itemsAfter.count - neighbourAfter.count
    for: { conventional: rowsBefore.rows - rowsAfter.rows }
    better: lower
  remedies:
    - name: rewrite-owner-references
      what: Restore the owner first, give its new UID to the dependents, and write the status separately.
      cost: UIDs still change, so external references to a UID break. Clients can see a half-restored state.
      managed: true
      set:
        steps.itemsRestored.request.body.metadata.ownerReferences:
          - { apiVersion: shop.example.com/v1, kind: Order, name: first, uid: "{orderRestored}" }
      expect: refuted
    - name: restore-etcd
      what: Stop the control plane, restore a snapshot of etcd with raised revisions, and start it again.
      cost: All other applications lose their writes since the backup.
      managed: false
      expect: confirmed
  picture:
    shows: An order with 20 items is deleted by mistake, and restored. Another application has created 30 objects since the backup.
    setups:
      - { label: Create the export as it is }
      - { label: Set the new owner and the status, in: rewrite-owner-references }
      - { label: Restore all of etcd, in: restore-etcd }
    steps:
      - { label: "An order that owns 20 items was deleted by mistake, and is restored" }
      - { label: Create the order again, value: orderRestored, harm: fails }
      - { label: Create the items again, value: itemsRestored, harm: fails }
      - { label: The garbage collector runs }
      - { label: "Items left, of 20", value: itemsAfter.count, harm: below 20 }
      - { label: The order has its status, value: statusAfter.found, harm: is no }
      - { label: "Newer objects of another application, of 30", value: neighbourAfter.count, harm: below 30 }
  tier: quick
  systems: [bare, conventional]
  cluster: { controllerManager: {} }

  steps:
    - name: definition
      systems: [bare]
      apply:
        until: served
        manifests:
          - apiVersion: apiextensions.k8s.io/v1
            kind: CustomResourceDefinition
            metadata: { name: orders.shop.example.com }
            spec:
              group: shop.example.com
              scope: Namespaced
              names: { plural: orders, singular: order, kind: Order }
              versions:
                - { name: v1, served: true, storage: true, subresources: { status: {} }, schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } } }
          - apiVersion: apiextensions.k8s.io/v1
            kind: CustomResourceDefinition
            metadata: { name: items.shop.example.com }
            spec:
              group: shop.example.com
              scope: Namespaced
              names: { plural: items, singular: item, kind: Item }
              versions:
                - { name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } } }
    # Otherwise, the garbage collector needs up to 30 s to find the new kinds.
    - name: discovered
      systems: [bare]
      fault: { restart: kube-controller-manager }
    - name: tenant
      systems: [bare]
      apply: { manifests: [{ apiVersion: v1, kind: Namespace, metadata: { name: other } }] }
    - name: order
      systems: [bare]
      request:
        via: apiserver
        as: admin
        method: POST
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders"
        body: { apiVersion: shop.example.com/v1, kind: Order, metadata: { name: first }, spec: { customer: ann } }
        select: /metadata/uid
    - name: paid
      systems: [bare]
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/first/status"
        body: { status: { phase: Paid } }
        select: /status/phase
    - name: items
      systems: [bare]
      request:
        via: apiserver
        as: admin
        method: POST
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/items"
        body:
          apiVersion: shop.example.com/v1
          kind: Item
          metadata:
            name: "item-{i}"
            ownerReferences: [{ apiVersion: shop.example.com/v1, kind: Order, name: first, uid: "{order}" }]
          spec: { article: tea }
        repeat: 20
    - name: copied
      systems: [bare]
      arms: [restore-etcd]
      etcd: backup
    - name: neighbour
      systems: [bare]
      apply:
        count: 30
        manifests: [{ apiVersion: v1, kind: ConfigMap, metadata: { name: "note-{i}", namespace: other, labels: { app: other } } }]

    - name: mistake
      systems: [bare]
      request:
        via: apiserver
        as: admin
        method: DELETE
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/first"
    - name: collected
      systems: [bare]
      request:
        via: apiserver
        as: admin
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/items/item-{i}"
        repeat: 20
        within: 60s
        until: { status: 404, atMost: 60s }

    - name: orderRestored
      systems: [bare]
      arms: [problem, rewrite-owner-references]
      request:
        via: apiserver
        as: admin
        method: POST
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders"
        body:
          apiVersion: shop.example.com/v1
          kind: Order
          metadata: { name: first, uid: "{order}" }
          spec: { customer: ann }
          status: { phase: "{paid}" }
        select: /metadata/uid
    - name: statusRestored
      systems: [bare]
      arms: [rewrite-owner-references]
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/first/status"
        body: { status: { phase: "{paid}" } }
    - name: itemsRestored
      systems: [bare]
      arms: [problem, rewrite-owner-references]
      request:
        via: apiserver
        as: admin
        method: POST
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/items"
        body:
          apiVersion: shop.example.com/v1
          kind: Item
          metadata:
            name: "item-{i}"
            ownerReferences: [{ apiVersion: shop.example.com/v1, kind: Order, name: first, uid: "{order}" }]
          spec: { article: tea }
        repeat: 20

    - name: controllersStopped
      systems: [bare]
      arms: [restore-etcd]
      fault: { kill: kube-controller-manager }
    - name: stopped
      systems: [bare]
      arms: [restore-etcd]
      fault: { kill: kube-apiserver }
    - name: restored
      systems: [bare]
      arms: [restore-etcd]
      etcd: restoreBumped
    - name: started
      systems: [bare]
      arms: [restore-etcd]
      fault: { restart: kube-apiserver }
    - name: controllersStarted
      systems: [bare]
      arms: [restore-etcd]
      fault: { restart: kube-controller-manager }

    # An item whose owner never existed shows when the garbage collector has seen the restored items.
    - name: marker
      systems: [bare]
      request:
        via: apiserver
        as: admin
        method: POST
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/items"
        body:
          apiVersion: shop.example.com/v1
          kind: Item
          metadata:
            name: "marker"
            ownerReferences: [{ apiVersion: shop.example.com/v1, kind: Order, name: first, uid: "00000000-0000-0000-0000-000000000000" }]
          spec: { article: tea }
        until: { status: 201, atMost: 30s }
    - name: markerCollected
      systems: [bare]
      request:
        via: apiserver
        as: admin
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/items/marker"
        until: { status: 404, atMost: 60s }
    - name: settle
      systems: [bare]
      wait: { until: elapsed, atMost: 2s }
    - name: itemsAfter
      systems: [bare]
      request:
        via: apiserver
        as: admin
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/items"
        select: /items
    - name: neighbourAfter
      systems: [bare]
      request:
        via: apiserver
        as: admin
        path: "/api/v1/namespaces/other/configmaps?labelSelector=app"
        select: /items
    - name: statusAfter
      systems: [bare]
      request:
        via: apiserver
        as: admin
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/first"
        select: /status/phase
    - name: uidAfter
      systems: [bare]
      request:
        via: apiserver
        as: admin
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/first"
        select: /metadata/uid

    - name: rowsBefore
      systems: [conventional]
      sql:
        as: admin
        statement: |
          CREATE TABLE orders (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), customer text, phase text);
          CREATE TABLE items (id int PRIMARY KEY, owner uuid REFERENCES orders ON DELETE CASCADE, article text);
          INSERT INTO orders (customer, phase) VALUES ('ann', 'Paid');
          INSERT INTO items SELECT i, id, 'tea' FROM orders, generate_series(1, 20) i;
          CREATE TABLE saved_orders AS TABLE orders;
          CREATE TABLE saved_items AS TABLE items;
          CREATE TABLE notes AS SELECT generate_series(1, 30) AS id;
          SELECT id FROM items UNION ALL SELECT id FROM notes
    - name: rowsLeft
      systems: [conventional]
      sql: { as: admin, statement: DELETE FROM orders; SELECT id FROM items }
    - name: rowsRestored
      systems: [conventional]
      sql: { as: admin, statement: INSERT INTO orders TABLE saved_orders; INSERT INTO items TABLE saved_items }
    - name: rowsAfter
      systems: [conventional]
      sql: { as: admin, statement: SELECT id FROM items UNION ALL SELECT id FROM notes }
    - name: sameOrder
      systems: [conventional]
      sql: { as: admin, statement: TABLE orders INTERSECT TABLE saved_orders }

  claims:
    - id: data-are-missing
      systems: [bare]
      statement: After the restore, one of the two applications lacks data.
      otherwise: After the restore, the order has its status and items, and the other application has its objects.
      problem: confirmed
      needs: [items.outcomes.applied == 20, paid.found, statusAfter.status == 200]
      confirmed: itemsAfter.count < 20 || neighbourAfter.count < 30 || !statusAfter.found
      refuted: itemsAfter.count == 20 && neighbourAfter.count == 30 && statusAfter.found
      threshold: One missing object or status confirms this.
      expect: { bare: confirmed }

    - id: dependents-are-deleted
      systems: [bare]
      arms: [problem, rewrite-owner-references]
      statement: The API server accepts the restored items, and the garbage collector then deletes them.
      otherwise: The garbage collector keeps the restored items.
      problem: confirmed
      needs: [itemsRestored.outcomes.applied == 20]
      confirmed: itemsAfter.count < 20
      refuted: itemsAfter.count == 20
      expect: { bare: confirmed }

    - id: the-status-is-dropped
      systems: [bare]
      statement: The restored order has no status, because a create ignores it if the CRD has a status subresource.
      otherwise: The restored order has its status.
      problem: confirmed
      needs: [paid.found, statusAfter.status == 200]
      confirmed: "!statusAfter.found"
      refuted: statusAfter.found
      expect: { bare: confirmed }

    - id: the-uid-changes
      systems: [bare]
      statement: The restored order has a new UID, although the request contained the old one.
      otherwise: The restored order has its old UID.
      problem: confirmed
      needs: [order.found, uidAfter.found]
      confirmed: uidAfter.value != order.value
      refuted: uidAfter.value == order.value
      expect: { bare: confirmed }

    - id: the-neighbour-loses-writes
      systems: [bare]
      statement: The other application loses the objects that it created after the backup.
      otherwise: The other application keeps all its objects.
      problem: confirmed
      needs: [neighbour.objects == 30]
      confirmed: neighbourAfter.count < 30
      refuted: neighbourAfter.count == 30
      expect: { bare: refuted }

    - id: the-garbage-collector-works
      systems: [bare]
      statement: The garbage collector deletes items without an owner, before and after the restore.
      otherwise: The garbage collector does not delete items without an owner.
      control: true
      needs: [mistake.status == 200, marker.status == 201]
      confirmed: collected.outcomes.invalid == 20 && markerCollected.status == 404
      refuted: collected.outcomes.applied > 0 || markerCollected.status == 200

    - id: rows-are-missing
      systems: [conventional]
      statement: After the restore, rows are missing in PostgreSQL, or the order has changed.
      otherwise: After the restore, PostgreSQL has all rows, and the order has its old key and status.
      problem: confirmed
      needs: [rowsBefore.rows == 50, rowsRestored.ok, rowsAfter.ok, sameOrder.ok]
      confirmed: rowsAfter.rows < 50 || sameOrder.rows == 0
      refuted: rowsAfter.rows == 50 && sameOrder.rows == 1
      threshold: One missing or changed row confirms this.
      expect: { conventional: refuted }

    - id: the-rows-were-deleted
      systems: [conventional]
      statement: Deleting the order deletes its items in PostgreSQL, too.
      otherwise: Deleting the order leaves its items in PostgreSQL.
      control: true
      needs: [rowsLeft.ok]
      confirmed: rowsLeft.rows == 0
      refuted: rowsLeft.rows > 0
