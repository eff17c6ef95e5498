# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: old-client-erases
  title: An older client's PUT erases a newer field, although its resourceVersion is right
  summary: Does a client that does not know a new field erase it?
spec:
  risk: old-client-erases
  severity: major
  question: >-
    During a rolling upgrade, new replicas store the field `express` in 20 orders. An old replica decodes each order into a
    type without that field, changes the quantity, and sends a PUT with the resourceVersion that it read. kab sends what
    such a typed client sends: the object without the field. Is the field still stored? In PostgreSQL, the old replica
    replaces a JSON document, with a version check.
  evidence:
    - says: Updates from clients with older types remove the fields that these types lack
      url: https://github.com/kubernetes/kubernetes/issues/87301
  mitigation: >-
    Send a patch of only the fields that you change, with the resourceVersion that you read. Or upgrade all writers before
    any of them uses a new field. Not tested: server-side apply, the usual advice.
  impact: dataLoss
  affects: { when: two versions of a typed client update the same objects with PUT }
  headline: { what: orders that lost the new field, value: afterwards.missing, of: orders.objects, for: { conventional: documentsErased.rows }, better: lower }
  remedies:
    - name: patch-with-version
      what: Send a merge patch of the changed fields, with the resourceVersion that the client read.
      cost: >-
        The account needs `patch`, so `role-without-patch.yaml` forbids it. A merge patch replaces a list as a whole, and
        so still erases new fields in the items of a list that the client changes.
      managed: true
      set:
        steps.updated.request:
          via: apiserver
          method: PATCH
          path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/order-{i}"
          body: { metadata: { resourceVersion: "{read}" }, spec: { quantity: 2 } }
          repeat: 20
          paired: true
      expect: refuted
  picture:
    shows: An old replica changes the quantity of 20 orders, in which a new replica has stored a field that the old one does not know.
    setups:
      - { label: "Kubernetes, with PUT" }
      - { label: "Kubernetes, with a patch", in: patch-with-version }
      - { label: PostgreSQL, in: conventional }
    steps:
      - { label: "An old client updates 20 orders, which have a new field that it does not know" }
      - { label: Updates that succeed, value: updated.outcomes.applied, for: { conventional: documents.rows } }
      - { label: Orders that lost the new field, value: afterwards.missing, for: { conventional: documentsErased.rows }, harm: above 0 }
      - { label: "The same if PostgreSQL has a column for each field, instead of one JSON column" }
      - { label: Orders that lost the new field, value: columnsErased.rows, harm: above 0 }
  tier: quick
  systems: [bare, conventional]
  cluster: { etcd: { fsync: false } }
  entity:
    manifest: design/crd.yaml
    template:
      spec: { number: "{name}", customer: ann, quantity: "{number}", note: "{text}" }

  steps:
    - name: orders
      systems: &bare [bare]
      apply:
        count: 20
        manifests:
          - apiVersion: shop.example.com/v1
            kind: Order
            metadata: { name: "order-{i}" }
            spec: { number: "order-{i}", customer: ann, quantity: 1, express: true, address: { city: Springfield } }
    - { name: before, systems: *bare, wait: &stored { until: has(object.spec.express), atMost: 2s } }
    - name: read
      systems: *bare
      request: { via: apiserver, path: &order "/apis/shop.example.com/v1/namespaces/{namespace}/orders/order-{i}", repeat: 20, select: /metadata/resourceVersion }
    - name: updated
      systems: *bare
      request: { via: apiserver, method: PUT, path: *order, bodyFrom: *order, body: { spec: { quantity: 2, express: null } }, repeat: 20 }
    - { name: afterwards, systems: *bare, wait: *stored }
    - { name: changed, systems: *bare, wait: { until: object.spec.quantity == 2, atMost: 2s } }
    - name: stale
      systems: *bare
      request: { via: apiserver, method: PATCH, path: *order, body: { metadata: { resourceVersion: "{read}" }, spec: { quantity: 3 } }, repeat: 20, paired: true }

    - name: table
      systems: &sql [conventional]
      sql:
        as: admin
        statement: >-
          CREATE TABLE orders AS SELECT generate_series(1, 20) AS id, 1 AS version, 1 AS quantity, true AS express,
          '{"quantity": 1, "express": true}'::jsonb AS document
    - name: documents
      systems: *sql
      sql: { as: admin, statement: "UPDATE orders SET document = jsonb_build_object('quantity', 2), version = 2 WHERE version = 1" }
    - { name: documentsErased, systems: *sql, sql: { as: admin, statement: "SELECT id FROM orders WHERE NOT document ? 'express'" } }
    - { name: columns, systems: *sql, sql: { as: admin, statement: "UPDATE orders SET quantity = 2, version = 3 WHERE version = 2" } }
    - { name: columnsErased, systems: *sql, sql: { as: admin, statement: SELECT id FROM orders WHERE express IS NULL } }

  claims:
    - id: the-field-is-erased
      systems: *bare
      statement: The old client's updates succeed, and erase the new field.
      otherwise: The old client's updates succeed, and the new field stays.
      problem: confirmed
      needs: [updated.outcomes.applied == 20, changed.missing == 0]
      confirmed: afterwards.missing > 0
      refuted: afterwards.missing == 0
      threshold: One order without the field confirms this.
      expect: { bare: confirmed }

    - id: the-document-loses-it
      systems: *sql
      statement: An old client that replaces a JSON document erases the new field.
      otherwise: An old client that replaces a JSON document keeps the new field.
      problem: confirmed
      needs: [documents.rows == 20, documentsErased.ok]
      confirmed: documentsErased.rows > 0
      refuted: documentsErased.rows == 0
      expect: { conventional: confirmed }

    - id: the-column-loses-it
      systems: *sql
      baselineVariant: with a column for each field
      statement: An old client that updates its own columns erases the new one.
      otherwise: An old client that updates its own columns keeps the new one.
      problem: confirmed
      needs: [columns.rows == 20, columnsErased.ok]
      confirmed: columnsErased.rows > 0
      refuted: columnsErased.rows == 0
      shows: { what: orders that lost the new field, value: columnsErased.rows }
      expect: { conventional: refuted }

    - id: the-version-is-checked
      systems: *bare
      control: true
      statement: All orders have the field at first, and the API server rejects each patch with an outdated resourceVersion.
      otherwise: An order lacks the field at first, or the API server accepts a patch with an outdated resourceVersion.
      confirmed: before.missing == 0 && stale.outcomes.conflict == 20
      refuted: before.missing > 0 || stale.outcomes.conflict < 20
