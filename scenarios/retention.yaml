# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: retention
  title: An archiver that copies an order and then deletes it loses changes, and stores duplicates
  summary: Can finished orders be archived and pruned without a loss?
spec:
  risk: retention
  severity: major
  question: >-
    An archiver lists finished orders, copies them to an archive, and deletes them. For 100 orders, it crashes between the copy and the delete.
    Another 100 are refunded between these steps, and 300 within about 40 ms of their delete. Then the archiver runs again without a fault. Does the
    archive have each order once, with its refund? kab sends the archiver's requests itself, and a crash means that it omits the second step.
    The orders have the guards of the recommended design. A second kind stands for the archive, which belongs outside the cluster.
  evidence:
    - says: Tekton pruned runs whose records in its archive were missing or outdated
      url: https://github.com/tektoncd/results/issues/332
  mitigation: >-
    Store the order in the archive under its UID, so that a second copy replaces the first. Then delete it, with the UID and the resourceVersion of
    that copy as preconditions, and start again after a 409. Leave orders with a finalizer alone, and never use a name again.
  impact: dataLoss
  affects: { when: you move finished objects to an archive to keep etcd small }
  headline:
    what: lost, outdated or duplicate records for 500 orders
    value: lost.count + changes.outcomes.applied + races.outcomes.applied - refunds.count + ticked.outcomes.invalid
    for: { conventional: rowsLost.number + rowChanges.rows + rowRaced.rows - rowRefunds.rows + rowsTwice.number }
    better: lower
  remedies:
    - name: delete-first
      what: Delete the order first, so that a crash leaves no duplicate, and then archive the listed version.
      cost: After a crash, the order is in neither place.
      demonstration: true
      managed: true
      expect: confirmed
    - name: preconditions
      what: Store the copy under the order's UID. Then delete the order, with the UID and the resourceVersion of the copy as preconditions.
      cost: >-
        Readers can find an order in both places. An order with a finalizer can still change after its DELETE. We tested one
        archiver; with several, an older copy must not replace a newer one.
      managed: true
      set:
        steps.crashCopy.request: &replace
          via: apiserver
          as: admin
          itemsOf: crashBatch
          inFlight: 8
          method: PATCH
          path: "/apis/archive.example.com/v1/namespaces/{namespace}/records/{item:metadata.uid}?fieldManager=archiver"
          headers: { content-type: application/apply-patch+yaml }
          body: { apiVersion: archive.example.com/v1, kind: Record, metadata: { name: "{item:metadata.uid}", labels: { order: "{i}", note: "{item:spec.note}" } } }
        steps.copies.request: { <<: *replace, itemsOf: batch }
        steps.lastCopy.request: { <<: *replace, itemsOf: lastBatch }
        steps.deletes.request.body: &unchanged { preconditions: { uid: "{item:metadata.uid}", resourceVersion: "{item:metadata.resourceVersion}" } }
        steps.lastDelete.request.body: *unchanged
      expect: refuted
  picture:
    shows: An archiver moves 500 orders. It crashes once between its two steps, and clients refund orders while it works.
    note: >-
      kab aims the crash and the refunds at the gap between the steps, so the counts do not say how often this happens. PostgreSQL's transaction works only
      because its archive is in the same database. With an archive elsewhere, it needs the same steps as Kubernetes.
    setups:
      - { label: "Copy, then delete" }
      - { label: "Delete, then copy", in: delete-first }
      - { label: "Copy by UID, then delete with preconditions", in: preconditions }
      - { label: "PostgreSQL: copy, then delete", in: conventional }
    steps:
      - { label: "An archiver moves 500 orders while clients refund them, and crashes once" }
      - { label: Orders that the archive lacks, value: lost.count, for: { conventional: rowsLost.number }, harm: above 0 }
      - { label: Archived orders that lack their refund, value: changes.outcomes.applied + races.outcomes.applied - refunds.count, for: { conventional: rowChanges.rows + rowRaced.rows - rowRefunds.rows }, harm: above 0 }
      - { label: Orders that are archived twice, value: ticked.outcomes.invalid, for: { conventional: rowsTwice.number }, harm: above 0 }
      - { label: "PostgreSQL's remedy: wrong records if one transaction does both steps", value: &wrongInOne oneLost.number + oneChanges.rows + oneRaced.rows - oneRefunds.rows + oneTwice.number, harm: above 0 }
  tier: nightly
  systems: [bare, conventional]
  cluster: { controllerManager: { flags: { controllers: "namespace-controller,garbage-collector-controller,resourcequota-controller" } } }
  entity:
    manifest: design/crd.yaml
    template: { spec: { number: "{name}", customer: ann, quantity: 1, note: "{text}" } }

  steps:
    - { name: archive, systems: &bare [bare], apply: { manifests: [crds/records.yaml], until: served } }
    - name: design
      systems: *bare
      apply:
        manifests:
          - { apiVersion: v1, kind: Namespace, metadata: { name: "{namespace}", labels: { shop.example.com/tenant: "true" } } }
          - design-guards/keep-data.yaml
          - design-guards/keep-fields.yaml
          - design-guards/metadata.yaml
          - design-guards/owners.yaml
          - design/priority.yaml
    # Each order has a ConfigMap of its name, as a checklist for the count at the end.
    - name: busyOrders
      systems: *bare
      apply:
        first: 100
        count: 300
        manifests:
          - &order
            apiVersion: shop.example.com/v1
            kind: Order
            metadata: { name: "order-{i}", labels: { case: race } }
            spec: &spec { number: "order-{i}", customer: ann, quantity: 1, note: shipped }
          - &entry { apiVersion: v1, kind: ConfigMap, metadata: { name: "order-{i}", labels: { checklist: orders } } }
    - { name: changedOrders, systems: *bare, apply: { first: 400, count: 100, manifests: [{ <<: *order, metadata: { name: "order-{i}", labels: { case: change } } }, *entry] } }
    - { name: crashOrders, systems: *bare, apply: { first: 500, count: 100, manifests: [{ <<: *order, metadata: { name: "order-{i}", labels: { case: crash } } }, *entry] } }
    - { name: quota, systems: *bare, arms: [preconditions], apply: { manifests: [design/tenant/quota.yaml] } }
    # Otherwise, the controller manager can need minutes to find the new kinds.
    - { name: discovered, systems: *bare, arms: [preconditions], fault: { restart: kube-controller-manager } }
    - name: counted
      systems: *bare
      arms: [preconditions]
      request: &quota
        via: apiserver
        as: admin
        path: "/api/v1/namespaces/{namespace}/resourcequotas/orders"
        select: /status/used/count~1orders.shop.example.com
        until: { status: 200, value: "500", atMost: 2m }
    - name: active
      systems: *bare
      request: { via: apiserver, as: admin, method: DELETE, path: "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/orders.shop.example.com?dryRun=All", until: { status: 403, atMost: 30s } }

    # The archiver crashes after its first step.
    - name: crashBatch
      systems: *bare
      request: &list { via: apiserver, as: admin, path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders?labelSelector=case=crash", select: /items }
    - name: crashCopy
      systems: *bare
      arms: &copyFirst [problem, preconditions]
      request: &append
        via: apiserver
        as: admin
        itemsOf: crashBatch
        inFlight: 8
        method: POST
        path: &records "/apis/archive.example.com/v1/namespaces/{namespace}/records"
        body: { apiVersion: archive.example.com/v1, kind: Record, metadata: { generateName: "{i}-", labels: { order: "{i}", note: "{item:spec.note}" } } }
    - name: crashDelete
      systems: *bare
      arms: [delete-first]
      request: &delete { via: apiserver, itemsOf: crashBatch, method: DELETE, path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/{i}" }

    # Clients refund orders between the two steps, and during the deletes.
    - { name: toChange, systems: *bare, request: { <<: *list, path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders?labelSelector=case=change" } }
    - { name: toRace, systems: *bare, request: { <<: *list, path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders?labelSelector=case=race" } }
    - { name: batch, systems: *bare, request: { <<: *list, path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders?labelSelector=case!=crash" } }
    - { name: copies, systems: *bare, arms: *copyFirst, request: { <<: *append, itemsOf: batch } }
    - { name: changes, systems: *bare, request: &refund { <<: *delete, itemsOf: toChange, method: PATCH, body: { metadata: { uid: "{item:metadata.uid}" }, spec: { note: refunded } } } }
    # Both lists start with the same 300 orders. The refunds start later and are a little faster, so they overtake the deletes half way.
    - { name: deletes, systems: *bare, request: { <<: *delete, as: admin, itemsOf: batch, rate: 40/s } }
    - { name: races, systems: *bare, parallel: true, after: 30ms, request: { <<: *refund, as: admin, itemsOf: toRace, rate: 40.4/s } }
    - { name: lateCopies, systems: *bare, arms: [delete-first], request: { <<: *append, itemsOf: batch } }

    # Without a fault, the order of the two steps does not matter.
    - { name: lastBatch, systems: *bare, request: &orders { <<: *list, path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders" } }
    - { name: lastCopy, systems: *bare, request: { <<: *append, itemsOf: lastBatch } }
    - { name: lastDelete, systems: *bare, request: { <<: *delete, itemsOf: lastBatch, inFlight: 8 } }

    # Each record deletes its order from the checklist. A duplicate gets status 404, and the lost orders remain.
    - { name: left, systems: *bare, request: *orders }
    - { name: archived, systems: *bare, request: { <<: *list, path: *records } }
    - name: ticked
      systems: *bare
      request: { <<: *delete, as: admin, itemsOf: archived, path: "/api/v1/namespaces/{namespace}/configmaps/{item:metadata.labels.order}" }
    - { name: lost, systems: *bare, request: { <<: *list, path: "/api/v1/namespaces/{namespace}/configmaps?labelSelector=checklist" } }
    - { name: refunds, systems: *bare, request: { <<: *list, path: "/apis/archive.example.com/v1/namespaces/{namespace}/records?labelSelector=note=refunded" } }
    - { name: freed, systems: *bare, arms: [preconditions], request: { <<: *quota, until: { status: 200, value: "0", atMost: 1m } } }

    # What the remedy leaves open: an archived name is free again, and a finalizer keeps a deleted order writable.
    - name: again
      systems: *bare
      arms: [preconditions]
      request:
        via: apiserver
        method: POST
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders"
        body: { <<: *order, metadata: { name: order-100, finalizers: [shop.example.com/invoice] }, spec: { <<: *spec, number: order-100 } }
    - { name: held, systems: *bare, arms: [preconditions], request: *orders }
    - { name: heldDelete, systems: *bare, arms: [preconditions], request: { <<: *delete, itemsOf: held, body: *unchanged } }
    - { name: heldChange, systems: *bare, arms: [preconditions], request: { <<: *refund, itemsOf: held } }
    - { name: heldRelease, systems: *bare, arms: [preconditions], request: { <<: *refund, itemsOf: held, body: { metadata: { uid: "{item:metadata.uid}", finalizers: null } } } }
    - { name: heldLeft, systems: *bare, arms: [preconditions], request: *orders }

    - name: tables
      systems: &sql [conventional]
      sql: &tables
        as: admin
        statement: |
          DROP SCHEMA IF EXISTS shop CASCADE;
          CREATE SCHEMA shop;
          CREATE TABLE shop.orders (number int PRIMARY KEY, note text);
          CREATE TABLE shop.archive (number int, note text);
          CREATE TABLE shop.acknowledged (number int);
          INSERT INTO shop.orders SELECT n, 'shipped' FROM generate_series(100, 599) n;
          CREATE TABLE shop.start AS SELECT now() + interval '3 s' AS at;
          CREATE PROCEDURE shop.race(command text) LANGUAGE plpgsql AS $$
          BEGIN
            FOR n IN 0..299 LOOP
              PERFORM pg_sleep_until(at + (n / 40.0 + random() * 0.003) * interval '1 s') FROM shop.start;
              EXECUTE command USING 100 + n;
              COMMIT;
            END LOOP;
          END $$
    # The orders from 500 on are not deleted before the next pass, because of the crash.
    - { name: rowCopies, systems: *sql, sql: { as: admin, statement: INSERT INTO shop.archive SELECT * FROM shop.orders } }
    - { name: rowChanges, systems: *sql, sql: &changeRows { as: admin, statement: "UPDATE shop.orders SET note = 'refunded' WHERE number BETWEEN 400 AND 499" } }
    - { name: rowDeletes, systems: *sql, sql: { as: admin, statement: DELETE FROM shop.orders WHERE number BETWEEN 400 AND 499 } }
    - { name: rowRaceDeletes, systems: *sql, sql: { as: admin, deadline: 1m, statement: "CALL shop.race('DELETE FROM shop.orders WHERE number = $1')" } }
    - name: rowRaces
      systems: *sql
      parallel: true
      sql: &raceRows
        as: admin
        deadline: 1m
        statement: CALL shop.race($$WITH changed AS (UPDATE shop.orders SET note = 'refunded' WHERE number = $1 RETURNING number) INSERT INTO shop.acknowledged TABLE changed$$)
    - { name: rowLast, systems: *sql, sql: { as: admin, statement: INSERT INTO shop.archive SELECT * FROM shop.orders; DELETE FROM shop.orders } }
    - { name: rowRaced, systems: *sql, sql: &raced { as: admin, statement: SELECT FROM shop.acknowledged } }
    - { name: rowRefunds, systems: *sql, sql: &refunds { as: admin, statement: "SELECT FROM shop.archive WHERE note = 'refunded'" } }
    - { name: rowsLost, systems: *sql, sql: &lost { as: admin, statement: SELECT 500 - count(DISTINCT number) FROM shop.archive } }
    - { name: rowsTwice, systems: *sql, sql: &twice { as: admin, statement: SELECT count(*) - count(DISTINCT number) FROM shop.archive } }

    # The same with one transaction. The client disconnects before its first commit, and is slow before its second.
    - { name: oneTables, systems: *sql, sql: *tables }
    - { name: oneCrash, systems: *sql, sql: { as: admin, statement: BEGIN; WITH moved AS (DELETE FROM shop.orders WHERE number >= 500 RETURNING *) INSERT INTO shop.archive TABLE moved } }
    - name: oneMove
      systems: *sql
      sql: { as: admin, statement: WITH moved AS (DELETE FROM shop.orders WHERE number BETWEEN 400 AND 499 RETURNING *) INSERT INTO shop.archive TABLE moved; SELECT pg_sleep(1) }
    - { name: oneChanges, systems: *sql, parallel: true, after: 500ms, sql: *changeRows }
    - name: oneRaceMoves
      systems: *sql
      sql: { as: admin, deadline: 1m, statement: "CALL shop.race('WITH moved AS (DELETE FROM shop.orders WHERE number = $1 RETURNING *) INSERT INTO shop.archive TABLE moved')" }
    - { name: oneRaces, systems: *sql, parallel: true, sql: *raceRows }
    - { name: oneLast, systems: *sql, sql: { as: admin, statement: WITH moved AS (DELETE FROM shop.orders RETURNING *) INSERT INTO shop.archive TABLE moved } }
    - { name: oneRaced, systems: *sql, sql: *raced }
    - { name: oneRefunds, systems: *sql, sql: *refunds }
    - { name: oneLost, systems: *sql, sql: *lost }
    - { name: oneTwice, systems: *sql, sql: *twice }

  claims:
    - id: the-archive-is-wrong
      systems: *bare
      statement: The archive lacks an order or a refund, or has an order twice.
      otherwise: The archive has each order once, with every acknowledged refund.
      problem: confirmed
      confirmed: lost.count > 0 || refunds.count < changes.outcomes.applied + races.outcomes.applied || ticked.outcomes.invalid > 0
      refuted: lost.count == 0 && refunds.count == changes.outcomes.applied + races.outcomes.applied && archived.count == 500
      threshold: One wrong record confirms this.
      expect: { bare: confirmed }

    - id: the-table-is-wrong
      systems: *sql
      statement: With the same two steps, PostgreSQL's archive lacks an order or a refund, or has an order twice.
      otherwise: With the same two steps, PostgreSQL's archive has each order once, with every refund.
      problem: confirmed
      confirmed: rowsLost.number > 0.0 || rowRefunds.rows < rowChanges.rows + rowRaced.rows || rowsTwice.number > 0.0
      refuted: rowsLost.number == 0.0 && rowRefunds.rows == rowChanges.rows + rowRaced.rows && rowsTwice.number == 0.0
      threshold: The races are within 3 ms, because PostgreSQL is faster.
      expect: { conventional: confirmed }

    - id: wrong-despite-a-transaction
      systems: *sql
      baselineVariant: with one transaction
      statement: Even if one transaction moves the order, the archive lacks an order or a refund, or has an order twice.
      otherwise: If one transaction moves the order, the archive has each order once, with every refund.
      problem: confirmed
      needs: [oneCrash.rows == 100, oneMove.ok, oneChanges.ok, oneLast.rows == 100]
      confirmed: oneLost.number > 0.0 || oneRefunds.rows < oneChanges.rows + oneRaced.rows || oneTwice.number > 0.0
      refuted: oneLost.number == 0.0 && oneRefunds.rows == oneChanges.rows + oneRaced.rows && oneTwice.number == 0.0
      shows: { what: wrong records, value: *wrongInOne }
      threshold: This needs the archive in the same database.
      expect: { conventional: refuted }

    - id: a-finalizer-defeats-the-preconditions
      systems: *bare
      arms: [preconditions]
      statement: An order with a finalizer accepts a refund after its DELETE, and then disappears with it.
      otherwise: An order with a finalizer rejects a refund after its DELETE.
      problem: confirmed
      needs: [heldDelete.status == 200]
      confirmed: heldChange.status == 200 && heldLeft.count == 0
      refuted: heldChange.status >= 400

    - id: an-archived-name-is-free
      systems: *bare
      arms: [preconditions]
      statement: A client can create an archived order again, so its name no longer prevents a duplicate.
      otherwise: The API server rejects the name of an archived order.
      problem: confirmed
      confirmed: again.status == 201
      refuted: again.status == 409

    - id: pruning-frees-the-quota
      systems: *bare
      arms: [preconditions]
      statement: The guards of the recommended design allow the deletes, and its quota is free again afterwards.
      otherwise: After the deletes, the quota of the recommended design still counts orders.
      problem: refuted
      needs: [active.status == 403, counted.value == "500"]
      confirmed: freed.value == "0"
      refuted: freed.value != "0"

    - id: all-orders-are-pruned
      systems: *bare
      control: true
      statement: No order is left, and some refunds come before their delete and some after it.
      otherwise: Orders are left, or the refunds and the deletes did not overlap.
      confirmed: left.count == 0 && races.outcomes.applied > 0 && races.outcomes.invalid > 0
      refuted: left.count > 0 || races.outcomes.applied == 0 || races.outcomes.invalid == 0

    - id: the-statements-race
      systems: *sql
      control: true
      statement: Some updates come before their delete, and some after it.
      otherwise: The updates and the deletes did not overlap.
      needs: [rowCopies.rows == 500, rowLast.rows == 100, rowRaces.ok, oneRaces.ok, rowRefunds.ok]
      confirmed: "[rowRaced.rows, oneRaced.rows].all(count, count > 0 && count < 300)"
      refuted: "[rowRaced.rows, oneRaced.rows].exists(count, count == 0 || count == 300)"
