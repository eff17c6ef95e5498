# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: schema-evolution-loss
  title: While a field is missing from the CRD, an unrelated write deletes its data
  summary: Is a field's data still there after the field was missing from the CRD for a moment?
spec:
  risk: schema-evolution-loss
  severity: major
  question: >-
    An upgrade removes the field `address` from the CRD by mistake, and a rollback restores it. In
    between, a client adds a label to 20 of 40 orders. Which orders have lost their address? In PostgreSQL,
    the upgrade drops the column, and the rollback adds it. And what happens to fields with a typing
    error, and to objects in a version that you remove without a migration?
  evidence:
    - says: After an upgrade of an operator, objects in the older version had lost their whole spec
      url: https://github.com/splunk/splunk-operator/pull/463
    - says: The API server removes fields that the schema does not define, when it reads and when it writes
      url: https://github.com/kubernetes/kubernetes/pull/77333
  mitigation: >-
    Reject CRD changes that remove a field, with an admission policy. `fieldValidation=Strict` finds typing
    errors, but does not prevent this loss. Migrate all objects before you remove a version. Not tested:
    compare the old and the new CRD in CI.
  impact: dataLoss
  affects: { when: your CRD changes while it has objects }
  headline:
    what: orders that lost their address
    value: labelledAfter.outcomes.invalid + untouchedAfter.outcomes.invalid
    for: { conventional: rowsBefore.rows - rowsAfter.rows }
    better: lower
  remedies:
    - name: forbid-field-removal
      what: Reject CRD changes that remove a field, with a ValidatingAdmissionPolicy.
      cost: The policy checks neither stricter rules nor new versions. It also rejects the rollback of a new field.
      managed: true
      set: { steps.removedInForce.request.until.atMost: 1s }
      expect: refuted
    - name: strict-validation
      what: Send the write with `fieldValidation=Strict`.
      cost: It does not cover stored fields, which the API server drops when it reads the object.
      managed: true
      set:
        steps.labelled.request.path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/labelled-{i}?fieldValidation=Strict"
      expect: confirmed
  picture:
    shows: An upgrade removes one field from the schema by mistake, and a rollback restores it.
    setups:
      - { label: Kubernetes }
      - { label: With an admission policy, in: forbid-field-removal }
      - { label: PostgreSQL, in: conventional }
    steps:
      - { label: "An upgrade removes the field address by mistake" }
      - { label: Remove the field or column, value: removed, for: { conventional: columnRemoved }, harm: works }
      - { label: "Write 20 of 40 orders, to add a label", value: labelled, for: { conventional: rowsLabelled } }
      - { label: The rollback restores the field }
      - { label: Written orders that have lost the field, value: labelledAfter.outcomes.invalid, harm: above 0 }
      - { label: Other orders that have lost it, value: untouchedAfter.outcomes.invalid, harm: above 0 }
      - { label: Rows that have lost it, value: rowsBefore.rows - rowsAfter.rows, harm: above 0 }
      - { label: The same upgrade if PostgreSQL has a trigger against it }
      - { label: Remove the column, value: dropGuarded, harm: works }
  tier: quick
  systems: [bare, conventional]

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
                - name: v1
                  served: true
                  storage: true
                  schema:
                    openAPIV3Schema:
                      type: object
                      properties:
                        spec: { type: object, properties: { article: { type: string }, address: { type: string } } }
    - name: made
      systems: [bare]
      apply:
        count: 20
        manifests:
          - apiVersion: shop.example.com/v1
            kind: Order
            metadata: { name: "untouched-{i}" }
            spec: { article: tea, address: 1 Main Street }
          - apiVersion: shop.example.com/v1
            kind: Order
            metadata: { name: "labelled-{i}" }
            spec: { article: tea, address: 1 Main Street }
    # A JSON patch that only tests: it returns 422 if the order does not have its address.
    - name: labelledBefore
      systems: [bare]
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/labelled-{i}?dryRun=All"
        headers: { content-type: application/json-patch+json }
        body: [{ op: test, path: /spec/address, value: 1 Main Street }]
        repeat: 20

    # A typing error: `adress`.
    - name: misspelt
      systems: [bare]
      arms: [problem]
      request:
        via: apiserver
        as: admin
        method: POST
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders"
        body: { apiVersion: shop.example.com/v1, kind: Order, metadata: { name: misspelt }, spec: { article: tea, adress: 1 Main Street } }
        select: /spec/adress
    - name: misspeltStrict
      systems: [bare]
      arms: [problem]
      request:
        via: apiserver
        as: admin
        method: POST
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders?fieldValidation=Strict"
        body: { apiVersion: shop.example.com/v1, kind: Order, metadata: { name: strict }, spec: { article: tea, adress: 1 Main Street } }

    - name: guard
      systems: [bare]
      arms: [forbid-field-removal]
      apply: { manifests: [design-guards/keep-fields.yaml] }
    - name: guarded
      systems: [bare]
      arms: [forbid-field-removal]
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/orders.shop.example.com?dryRun=All"
        headers: { content-type: application/json-patch+json }
        body: [{ op: remove, path: /spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/address }]
        until: { status: 403, atMost: 30s }
    - name: extended
      systems: [bare]
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/orders.shop.example.com?dryRun=All"
        headers: { content-type: application/json-patch+json }
        body: [{ op: add, path: /spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/note, value: { type: string } }]

    # The field is missing for a moment.
    - name: removed
      systems: [bare]
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: /apis/apiextensions.k8s.io/v1/customresourcedefinitions/orders.shop.example.com
        headers: { content-type: application/json-patch+json }
        body: [{ op: remove, path: /spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/address }]
    - name: removedInForce
      systems: [bare]
      request:
        via: apiserver
        as: admin
        method: POST
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders?fieldValidation=Strict&dryRun=All"
        body: { apiVersion: shop.example.com/v1, kind: Order, metadata: { name: probe }, spec: { address: 1 Main Street } }
        until: { status: 400, atMost: 30s }
    - name: labelled
      systems: [bare]
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/labelled-{i}"
        body: { metadata: { labels: { team: shop } } }
        repeat: 20
    - name: restored
      systems: [bare]
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: /apis/apiextensions.k8s.io/v1/customresourcedefinitions/orders.shop.example.com
        headers: { content-type: application/json-patch+json }
        body: [{ op: add, path: /spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/address, value: { type: string } }]
    - name: restoredInForce
      systems: [bare]
      request:
        via: apiserver
        as: admin
        method: POST
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders?fieldValidation=Strict&dryRun=All"
        body: { apiVersion: shop.example.com/v1, kind: Order, metadata: { name: probe }, spec: { address: 1 Main Street } }
        until: { status: 201, atMost: 30s }
    - name: untouchedAfter
      systems: [bare]
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/untouched-{i}?dryRun=All"
        headers: { content-type: application/json-patch+json }
        body: [{ op: test, path: /spec/address, value: 1 Main Street }]
        repeat: 20
    - name: labelledAfter
      systems: [bare]
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/labelled-{i}?dryRun=All"
        headers: { content-type: application/json-patch+json }
        body: [{ op: test, path: /spec/address, value: 1 Main Street }]
        repeat: 20

    # A second version replaces the first one, while objects are still stored in the first.
    - name: moved
      systems: [bare]
      arms: [problem]
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: /apis/apiextensions.k8s.io/v1/customresourcedefinitions/orders.shop.example.com
        body:
          spec:
            versions:
              - { name: v1, served: true, storage: false, schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } } }
              - { name: v2, served: true, storage: true, schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } } }
    - name: readable
      systems: [bare]
      arms: [problem]
      request:
        { via: apiserver, as: admin, path: "/apis/shop.example.com/v2/namespaces/{namespace}/orders", select: /items, until: { status: 200, atMost: 30s } }
    - name: dropped
      systems: [bare]
      arms: [problem]
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: /apis/apiextensions.k8s.io/v1/customresourcedefinitions/orders.shop.example.com
        body:
          spec:
            versions:
              - { name: v2, served: true, storage: true, schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } } }
    # The usual way around this error.
    - name: forgotten
      systems: [bare]
      arms: [problem]
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: /apis/apiextensions.k8s.io/v1/customresourcedefinitions/orders.shop.example.com/status
        body: { status: { storedVersions: [v2] } }
    - name: droppedByForce
      systems: [bare]
      arms: [problem]
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: /apis/apiextensions.k8s.io/v1/customresourcedefinitions/orders.shop.example.com
        body:
          spec:
            versions:
              - { name: v2, served: true, storage: true, schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } } }
    - name: oldVersionGone
      systems: [bare]
      arms: [problem]
      request:
        { via: apiserver, as: admin, path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders", until: { status: 404, atMost: 30s } }
    - name: listed
      systems: [bare]
      arms: [problem]
      request:
        { via: apiserver, as: admin, path: "/apis/shop.example.com/v2/namespaces/{namespace}/orders", select: /items, until: { status: 200, atMost: 10s } }

    - name: rowsBefore
      systems: [conventional]
      sql:
        as: admin
        statement: |
          CREATE TABLE orders (id int PRIMARY KEY, article text, address text, team text);
          INSERT INTO orders SELECT generate_series(1, 40), 'tea', '1 Main Street';
          SELECT id FROM orders WHERE address = '1 Main Street'
    # First with PostgreSQL's own guard, because the data are gone afterwards.
    - name: trigger
      systems: [conventional]
      sql:
        as: admin
        statement: |
          CREATE FUNCTION refuse() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN
            IF EXISTS (SELECT FROM pg_event_trigger_dropped_objects() WHERE object_type = 'table column')
            THEN RAISE 'columns are kept'; END IF; END $$;
          CREATE EVENT TRIGGER refuse ON sql_drop EXECUTE FUNCTION refuse()
    - name: dropGuarded
      systems: [conventional]
      sql: { as: admin, statement: ALTER TABLE orders DROP COLUMN address }
    - name: rowsKept
      systems: [conventional]
      sql:
        as: admin
        statement: >-
          DROP EVENT TRIGGER refuse; ALTER TABLE orders ADD COLUMN IF NOT EXISTS address text;
          SELECT id FROM orders WHERE address = '1 Main Street'
    - name: columnRemoved
      systems: [conventional]
      sql: { as: admin, statement: ALTER TABLE orders DROP COLUMN address }
    - name: rowsLabelled
      systems: [conventional]
      sql: { as: admin, statement: UPDATE orders SET team = 'shop' WHERE id <= 20 }
    - name: columnRestored
      systems: [conventional]
      sql: { as: admin, statement: ALTER TABLE orders ADD COLUMN address text }
    - name: rowsAfter
      systems: [conventional]
      sql: { as: admin, statement: SELECT id FROM orders WHERE address = '1 Main Street' }

  claims:
    - id: an-unrelated-write-deletes-the-field
      systems: [bare]
      statement: While the field is missing from the CRD, a write that only adds a label deletes the field's data.
      otherwise: All orders that got a label still have their address.
      problem: confirmed
      needs:
        - removedInForce.status == 400 || removed.status == 403
        - labelled.outcomes.applied == 20
        - restoredInForce.status == 201
      confirmed: labelledAfter.status == 422
      refuted: labelledAfter.outcomes.applied == 20
      threshold: One lost value confirms this.
      expect: { bare: confirmed }

    - id: without-a-write-nothing-is-lost
      systems: [bare]
      statement: Orders that no client wrote in between have their address after the rollback.
      otherwise: Even orders that no client wrote in between have lost their address.
      problem: refuted
      needs: [restoredInForce.status == 201]
      confirmed: untouchedAfter.outcomes.applied == 20
      refuted: untouchedAfter.outcomes.invalid > 0
      expect: { bare: confirmed }

    - id: misspelt-fields-are-dropped
      systems: [bare]
      arms: [problem]
      statement: By default, the API server drops a field with a typing error, and returns success.
      otherwise: The API server rejects a field with a typing error.
      problem: confirmed
      needs: [misspelt.answered == 1]
      confirmed: misspelt.status == 201 && !misspelt.found
      refuted: misspelt.status == 400
      threshold: >-
        The default, `fieldValidation=Warn`, also returns a Warning header, which this claim does not check.
        kubectl uses `Strict` by default.
      expect: { bare: confirmed }

    - id: a-forced-removal-breaks-lists
      systems: [bare]
      arms: [problem]
      statement: >-
        After the old version was removed by editing `storedVersions`, without a migration, clients
        cannot list the objects.
      otherwise: >-
        After the old version was removed by editing `storedVersions`, clients can still list all
        objects.
      problem: confirmed
      needs: [readable.count == 41, dropped.status == 422, droppedByForce.status == 200, oldVersionGone.status == 404]
      confirmed: listed.status >= 400
      refuted: listed.status == 200 && listed.count == 41
      threshold: >-
        LISTs that fail for 10 s. The API server returns 429 as long as its cache cannot read the objects.

    - id: strict-validation-reports-it
      systems: [bare]
      arms: [problem]
      statement: With `fieldValidation=Strict`, the API server rejects the field with the typing error.
      otherwise: Even with `fieldValidation=Strict`, the API server accepts the field with the typing error.
      problem: refuted
      needs: [misspeltStrict.answered == 1]
      confirmed: misspeltStrict.status == 400
      refuted: misspeltStrict.status == 201

    - id: it-works-before
      systems: [bare]
      statement: Before the upgrade, the orders have their address, and the CRD accepts a new field.
      otherwise: Before the upgrade, an address is missing, or the CRD accepts no new field.
      control: true
      needs: [labelledBefore.answered == 20]
      confirmed: labelledBefore.outcomes.applied == 20 && extended.status == 200
      refuted: labelledBefore.outcomes.applied < 20 || extended.status != 200

    - id: dropping-the-column-deletes-it
      systems: [conventional]
      statement: In PostgreSQL, dropping the column deletes its data in all rows.
      otherwise: In PostgreSQL, all rows have their address after the rollback.
      problem: confirmed
      needs: [columnRemoved.ok, rowsLabelled.rows == 20, columnRestored.ok, rowsAfter.ok]
      confirmed: rowsAfter.rows == 0
      refuted: rowsAfter.rows == rowsBefore.rows
      threshold: All or none of the 40 rows.
      expect: { conventional: confirmed }

    - id: the-column-is-dropped-despite-an-event-trigger
      systems: [conventional]
      baselineVariant: with an event trigger
      statement: Despite an event trigger, dropping the column deletes its data.
      otherwise: An event trigger rejects DROP COLUMN, and all rows keep their address.
      problem: confirmed
      needs: [trigger.ok, rowsKept.ok]
      confirmed: rowsKept.rows < rowsBefore.rows
      refuted: dropGuarded.state == "P0001" && rowsKept.rows == rowsBefore.rows
      shows: { what: rows that lost their address, value: rowsBefore.rows - rowsKept.rows }
      expect: { conventional: refuted }

    - id: the-rows-have-it-before
      systems: [conventional]
      statement: Before the upgrade, all rows have their address.
      otherwise: Before the upgrade, some rows have no address.
      control: true
      needs: [rowsBefore.ok]
      confirmed: rowsBefore.rows == 40
      refuted: rowsBefore.rows != 40
