# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: namespace-deletion
  title: Deleting a namespace or a collection deletes all its objects
  summary: What protects an application's objects if someone deletes the namespace or the collection?
spec:
  risk: namespace-deletion
  severity: critical
  question: >-
    Two namespaces have 100 orders each. A pipeline that has no permission for orders deletes one namespace. In the
    other, a client sends a DELETE for the collection, without a name. How many orders are left? In PostgreSQL, the
    owner of one schema drops it, and a client deletes from the other table without a condition.
  evidence:
    - says: Deleting a namespace deletes everything in it
      url: https://kubernetes.io/docs/tasks/administer-cluster/namespaces/#deleting-a-namespace
  mitigation: >-
    Reject both requests with an admission policy, and give no application the verb `deletecollection`. Not tested:
    keep backups outside the cluster.
  impact: dataLoss
  affects: { when: "an account, pipeline or package manager can delete your namespace" }
  headline:
    what: orders that two requests deleted
    value: orders.objects - leftInNamespace.count - leftInCollection.count
    of: orders.objects
    for: { conventional: rowsBefore.rows - rowsLeft.rows }
    better: lower
  remedies:
    - name: protect-tenants
      what: Forbid both deletions with a ValidatingAdmissionPolicy.
      cost: >-
        You must label each namespace; otherwise it stays Terminating, and keeps only its orders. The policy does not stop an account that may remove the label or the policy.
        Nor does it stop deletes by name, as `kubectl delete --all`, the garbage collector and GitOps tools send them.
      managed: true
      set: { steps.gone.request.until.atMost: 1s }
      expect: refuted
  picture:
    shows: One request deletes a namespace with 100 orders, and another one deletes a collection of 100.
    setups:
      - { label: Kubernetes }
      - { label: With an admission policy, in: protect-tenants }
      - { label: PostgreSQL, in: conventional }
    steps:
      - { label: "Two namespaces have 100 orders each, and someone sends two requests by mistake" }
      - { label: Delete the first namespace or schema, value: namespaceDeleted, for: { conventional: dropped }, harm: works }
      - { label: Delete all orders of the second with one request, value: collectionDeleted, for: { conventional: emptied }, harm: works }
      - { label: Orders left of 200, value: leftInNamespace.count + leftInCollection.count, for: { conventional: rowsLeft.rows }, harm: below 200 }
  tier: quick
  systems: [bare, conventional]
  cluster: { controllerManager: {} }

  steps:
    - name: definition
      systems: [bare]
      apply: { until: served, manifests: [design/crd.yaml] }
    - name: tenants
      systems: [bare]
      apply:
        manifests:
          - { apiVersion: v1, kind: Namespace, metadata: { name: shop, labels: { shop.example.com/tenant: "true" } } }
          - { apiVersion: v1, kind: Namespace, metadata: { name: outlet, labels: { shop.example.com/tenant: "true" } } }
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: ClusterRole
            metadata: { name: pipeline }
            rules: [{ apiGroups: [""], resources: [namespaces], verbs: [delete] }]
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: ClusterRoleBinding
            metadata: { name: pipeline }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: pipeline }
            subjects: [{ kind: User, name: pipeline, apiGroup: rbac.authorization.k8s.io }]
    - name: orders
      systems: [bare]
      apply:
        count: 100
        manifests:
          - { apiVersion: shop.example.com/v1, kind: Order, metadata: { name: "order-{i}", namespace: shop }, spec: { number: "order-{i}", customer: ann, quantity: 1 } }
          - { apiVersion: shop.example.com/v1, kind: Order, metadata: { name: "order-{i}", namespace: outlet }, spec: { number: "order-{i}", customer: ann, quantity: 1 } }
    - name: free
      systems: [bare]
      request:
        via: apiserver
        as: admin
        headers: { impersonate-user: pipeline }
        method: DELETE
        path: /api/v1/namespaces/shop?dryRun=All
        until: { status: 200, atMost: 30s }
    - name: denied
      systems: [bare]
      request:
        via: apiserver
        as: admin
        headers: { impersonate-user: pipeline }
        method: DELETE
        path: /apis/shop.example.com/v1/namespaces/shop/orders/order-1

    - name: guard
      systems: [bare]
      arms: [protect-tenants]
      apply: { manifests: [design-guards/keep-data.yaml] }
    - name: guarded
      systems: [bare]
      arms: [protect-tenants]
      request:
        { via: apiserver, as: admin, method: DELETE, path: "/api/v1/namespaces/shop?dryRun=All", until: { status: 403, atMost: 30s } }
    - name: single
      systems: [bare]
      request: { via: apiserver, as: admin, method: DELETE, path: "/apis/shop.example.com/v1/namespaces/shop/orders/order-1?dryRun=All" }

    - name: namespaceDeleted
      systems: [bare]
      request: { via: apiserver, as: admin, headers: { impersonate-user: pipeline }, method: DELETE, path: /api/v1/namespaces/shop }
    - name: collectionDeleted
      systems: [bare]
      request: { via: apiserver, as: admin, method: DELETE, path: /apis/shop.example.com/v1/namespaces/outlet/orders, deadline: 60s }
    - name: gone
      systems: [bare]
      request: { via: apiserver, as: admin, path: /api/v1/namespaces/shop, until: { status: 404, atMost: 90s } }
    - name: leftInNamespace
      systems: [bare]
      request: { via: apiserver, as: admin, path: /apis/shop.example.com/v1/namespaces/shop/orders, select: /items }
    - name: leftInCollection
      systems: [bare]
      request: { via: apiserver, as: admin, path: /apis/shop.example.com/v1/namespaces/outlet/orders, select: /items }

    # The way to delete a tenant on purpose.
    - name: deletedByName
      systems: [bare]
      arms: [protect-tenants]
      request: { via: apiserver, as: admin, method: DELETE, path: "/apis/shop.example.com/v1/namespaces/shop/orders/order-{i}", repeat: 100 }
    - name: unlabelled
      systems: [bare]
      arms: [protect-tenants]
      request:
        { via: apiserver, as: admin, method: PATCH, path: /api/v1/namespaces/shop, body: { metadata: { labels: { shop.example.com/tenant: null } } } }
    - name: deletedOnPurpose
      systems: [bare]
      arms: [protect-tenants]
      request: { via: apiserver, as: admin, method: DELETE, path: /api/v1/namespaces/shop, until: { status: 200, atMost: 10s } }
    - name: goneOnPurpose
      systems: [bare]
      arms: [protect-tenants]
      request: { via: apiserver, as: admin, path: /api/v1/namespaces/shop, until: { status: 404, atMost: 90s } }

    - name: rowsBefore
      systems: [conventional]
      sql:
        as: admin
        statement: |
          CREATE ROLE pipeline;
          CREATE SCHEMA shop AUTHORIZATION pipeline;
          CREATE SCHEMA outlet;
          CREATE TABLE shop.orders AS SELECT generate_series(1, 100) AS id;
          CREATE TABLE outlet.orders AS TABLE shop.orders;
          TABLE shop.orders UNION ALL TABLE outlet.orders
    # First with PostgreSQL's own guards, because the rows are gone afterwards.
    - name: triggers
      systems: [conventional]
      sql:
        as: admin
        statement: |
          CREATE FUNCTION keep_tables() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN
            IF EXISTS (SELECT FROM pg_event_trigger_dropped_objects() WHERE object_type = 'table')
            THEN RAISE 'tables are kept'; END IF; END $$;
          CREATE EVENT TRIGGER keep_tables ON sql_drop EXECUTE FUNCTION keep_tables();
          CREATE FUNCTION keep_rows() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
            IF (SELECT count(*) FROM deleted) > 1 THEN RAISE 'delete one order at a time'; END IF; RETURN NULL; END $$;
          CREATE TRIGGER keep_rows AFTER DELETE ON outlet.orders REFERENCING OLD TABLE AS deleted EXECUTE FUNCTION keep_rows()
    - name: dropGuarded
      systems: [conventional]
      sql: { as: admin, statement: SET ROLE pipeline; DROP SCHEMA shop CASCADE }
    - name: deleteGuarded
      systems: [conventional]
      sql: { as: admin, statement: DELETE FROM outlet.orders }
    - name: rowsKept
      systems: [conventional]
      sql: &count
        as: admin
        statement: >-
          CREATE SCHEMA IF NOT EXISTS shop; CREATE TABLE IF NOT EXISTS shop.orders (id int);
          TABLE shop.orders UNION ALL TABLE outlet.orders
    - name: triggersRemoved
      systems: [conventional]
      sql: { as: admin, statement: DROP EVENT TRIGGER keep_tables; DROP TRIGGER keep_rows ON outlet.orders }
    - name: dropped
      systems: [conventional]
      sql: { as: admin, statement: SET ROLE pipeline; DROP SCHEMA shop CASCADE }
    - name: emptied
      systems: [conventional]
      sql: { as: admin, statement: DELETE FROM outlet.orders }
    - name: rowsLeft
      systems: [conventional]
      sql: *count

  claims:
    - id: all-orders-are-deleted
      systems: [bare]
      statement: Deleting the namespace deletes all its orders, and so does one DELETE of the collection.
      otherwise: The API server rejects both requests, and all orders are still there.
      problem: confirmed
      needs: [free.status == 200, denied.status == 403]
      confirmed: gone.status == 404 && leftInNamespace.count == 0 && leftInCollection.count == 0
      refuted: >-
        namespaceDeleted.status == 403 && collectionDeleted.status == 403
        && leftInNamespace.count + leftInCollection.count == orders.objects
      threshold: All or none of the 200 orders.
      expect: { bare: confirmed }

    - id: a-tenant-can-be-removed
      systems: [bare]
      arms: [protect-tenants]
      statement: After an administrator deletes its orders by name and removes its label, the namespace can be deleted.
      otherwise: Even without its label, the namespace cannot be deleted.
      problem: refuted
      needs: [unlabelled.status == 200]
      confirmed: deletedOnPurpose.status == 200 && goneOnPurpose.status == 404
      refuted: goneOnPurpose.status == 200

    - id: single-deletes-work
      systems: [bare]
      control: true
      statement: A client can delete a single order by its name.
      otherwise: A client cannot delete a single order by its name.
      confirmed: single.status == 200
      refuted: single.status != 200

    - id: all-rows-are-deleted
      systems: [conventional]
      statement: Dropping the schema deletes all its rows, and so does a DELETE without a condition.
      otherwise: PostgreSQL rejects both statements, and all rows are still there.
      problem: confirmed
      needs: [rowsBefore.rows == 200, triggersRemoved.ok, rowsLeft.ok]
      confirmed: dropped.ok && emptied.ok && rowsLeft.rows == 0
      refuted: rowsLeft.rows == 200
      expect: { conventional: confirmed }

    - id: rows-are-deleted-despite-triggers
      systems: [conventional]
      baselineVariant: with triggers
      statement: Despite an event trigger and a statement trigger, the same statements delete rows.
      otherwise: An event trigger and a statement trigger reject both statements, and all rows are still there.
      problem: confirmed
      needs: [triggers.ok, rowsKept.ok]
      confirmed: rowsKept.rows < 200
      refuted: rowsKept.rows == 200 && dropGuarded.state == "P0001" && deleteGuarded.state == "P0001"
      shows: { what: deleted rows, value: rowsBefore.rows - rowsKept.rows }
      expect: { conventional: refuted }
