# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: references
  title: Deleting a customer leaves orders that name a missing customer
  summary: What happens to the orders when their customer is deleted?
spec:
  risk: references
  severity: major
  question: >-
    The orders have the guards and the quota of the recommended design. Each names its customer, and is an orphan if that customer does not exist. A client deletes 20 customers that have an order.
    Then it deletes 450 others, each within about 30 ms of the create of its first order. Another 20 such races run while a slow webhook of
    another team delays each write by 1 s, including that of the quota. How many orphans remain? The protections read from the API server, and not from a cache.
    The quota adds a write between the check and the create, which makes the race more likely.
    PostgreSQL has a foreign key. Its races are within 3 ms, because it is faster, and its slow writes wait for 1 s before they commit.
  evidence:
    - says: Kubernetes' own finalizer could release a volume claim that a new pod was using
      url: https://github.com/kubernetes/kubernetes/issues/76703
  mitigation: >-
    Use a database if a reference must never break. Otherwise, combine a webhook with a finalizer that waits, and let readers tolerate a missing
    customer. No remedy makes the check and the write one step, as a foreign key does. Use an owner reference only if the orders
    should be deleted with their customer.
  impact: dataLoss
  affects: { when: objects refer to others that can be deleted }
  headline:
    what: orders whose customer does not exist
    value: oldOrphans.outcomes.invalid + raceOrphans.outcomes.invalid + slowOrphans.outcomes.invalid
    for: { conventional: rowOldOrphans.rows + rowRaceOrphans.rows + rowSlowOrphans.rows }
    better: lower
  remedies:
    - name: webhook
      what: Let a webhook reject an order whose customer is missing, or is being deleted.
      cost: Each create needs the webhook and a further read. A restore must create the customers first.
      managed: true
      expect: confirmed
    - name: finalizer
      what: Give each customer a finalizer, which a controller removes only if it finds no order.
      cost: The DELETE succeeds, and cannot be undone. The customer then stays until its last order is deleted.
      managed: true
      set: &finalizers
        steps.oldCustomers.apply.manifests.0.metadata.finalizers: &finalizer [shop.example.com/orders]
        steps.raceCustomers.apply.manifests.0.metadata.finalizers: *finalizer
        steps.slowCustomers.apply.manifests.0.metadata.finalizers: *finalizer
      expect: confirmed
    - name: both
      what: Use the webhook and the finalizer together.
      cost: A customer that was deleted by mistake can never get another order.
      managed: true
      set: *finalizers
      expect: confirmed
    - name: both-and-a-wait
      what: Use the webhook and the finalizer, and let the controller wait for 60 s before it looks for orders. That leaves a margin, because the API server ends a single write after 34 s.
      cost: >-
        Each deletion takes a minute, and cannot be undone. This relies on time and not on a lock, so a write that reaches etcd even later would
        still leave an orphan. We did not test that.
      managed: true
      set: { <<: *finalizers, operator.env.WAIT_SECONDS: "60" }
      expect: refuted
  picture:
    shows: Clients delete customers, while others create orders for them. An orphan is an order whose customer does not exist.
    note: >-
      kab aims each create at the moment of the delete, so the counts do not say how often this happens in an application. In a repeated run,
      each cell is a median of its own, so two cells can be from different rounds.
    setups:
      - { label: No protection }
      - { label: A webhook, in: webhook }
      - { label: Webhook and finalizer, in: both }
      - { label: "Both, and a wait of 60 s", in: both-and-a-wait }
      - { label: "PostgreSQL, foreign key", in: conventional }
    steps:
      - { label: Create an order for a missing customer, value: unknown, for: { conventional: rowUnknown }, harm: works }
      - { label: Delete 20 customers that have an order }
      - { label: Orders whose customer is missing, value: oldOrphans.outcomes.invalid, for: { conventional: rowOldOrphans.rows }, harm: above 0 }
      - { label: Delete 450 customers just when their first order is created }
      - { label: Orders whose customer is missing, value: raceOrphans.outcomes.invalid, for: { conventional: rowRaceOrphans.rows }, harm: above 0 }
      - { label: "The same with 20 customers, while each write takes a second or more" }
      - { label: Orders whose customer is missing, value: slowOrphans.outcomes.invalid, for: { conventional: rowSlowOrphans.rows }, harm: above 0 }
  tier: nightly
  systems: [bare, conventional]
  cluster: { controllerManager: { flags: { controllers: "namespace-controller,garbage-collector-controller,resourcequota-controller" } } }
  entity:
    manifest: design/crd.yaml
    template: { spec: { number: "{name}", customer: ann, quantity: 1, note: "{text}" } }
  operator:
    env: { FAULT: customers, WEBHOOK: "{certificates}" }
    manifests: [crds/customers.yaml]

  steps:
    - name: design
      systems: &bare [bare]
      apply:
        manifests:
          - { apiVersion: v1, kind: Namespace, metadata: { name: shop, labels: &tenant { shop.example.com/tenant: "true" } } }
          - { apiVersion: v1, kind: ResourceQuota, metadata: { name: orders, namespace: shop }, spec: { hard: { count/orders.shop.example.com: "1000" } } }
          - design-guards/keep-data.yaml
          - design-guards/keep-fields.yaml
          - design-guards/metadata.yaml
          - design-guards/owners.yaml
    - name: served
      systems: *bare
      request: { <<: &admin { via: apiserver, as: admin }, path: &customers /apis/shop.example.com/v1/namespaces/shop/customers, until: { status: 200, atMost: 30s } }
    - name: oldCustomers
      systems: *bare
      apply: { count: 20, manifests: [&customer { apiVersion: shop.example.com/v1, kind: Customer, metadata: { name: "old-{i}", namespace: shop } }] }
    - { name: raceCustomers, systems: *bare, apply: { count: 450, manifests: [{ <<: *customer, metadata: { name: "race-{i}", namespace: shop } }] } }
    - { name: slowCustomers, systems: *bare, apply: { count: 20, manifests: [{ <<: *customer, metadata: { name: "slow-{i}", namespace: shop } }] } }
    # Otherwise, the controller manager can need minutes to find the new kinds.
    - { name: discovered, systems: *bare, fault: { restart: kube-controller-manager } }
    - name: counted
      systems: *bare
      request:
        via: apiserver
        as: admin
        path: "/api/v1/namespaces/shop/resourcequotas/orders"
        select: /status/used/count~1orders.shop.example.com
        until: { status: 200, value: "0", atMost: 2m }
    - name: active
      systems: *bare
      request: { via: apiserver, as: admin, method: DELETE, path: "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/orders.shop.example.com?dryRun=All", until: { status: 403, atMost: 30s } }
    - name: labelled
      systems: *bare
      arms: &checked [webhook, both, both-and-a-wait]
      apply: { manifests: [{ apiVersion: v1, kind: Namespace, metadata: { name: shop, labels: { <<: *tenant, check-customers: "true" } } }] }
    - name: guarded
      systems: *bare
      arms: *checked
      request:
        <<: *admin
        method: POST
        path: /apis/shop.example.com/v1/namespaces/shop/orders?dryRun=All
        body: &order { apiVersion: shop.example.com/v1, kind: Order, metadata: { name: unknown }, spec: { number: unknown, customer: unknown, quantity: 1 } }
        until: { status: 403, atMost: 30s }
    - { name: unknown, systems: *bare, request: &create { <<: *admin, method: POST, path: /apis/shop.example.com/v1/namespaces/shop/orders, body: *order } }

    - name: owner
      systems: *bare
      arms: [problem]
      request: { <<: *create, path: *customers, body: { <<: *customer, metadata: { name: owner } }, select: /metadata/uid }
    - name: owned
      systems: *bare
      arms: [problem]
      request:
        <<: *create
        repeat: 10
        body:
          <<: *order
          metadata: { name: "owned-{i}", labels: { case: owned }, ownerReferences: [{ apiVersion: shop.example.com/v1, kind: Customer, name: owner, uid: "{owner}" }] }
          spec: { number: "owned-{i}", customer: owner, quantity: 1 }
    - { name: ownerDeleted, systems: *bare, arms: [problem], request: &delete { <<: *admin, method: DELETE, path: /apis/shop.example.com/v1/namespaces/shop/customers/owner } }

    - name: oldCreates
      systems: *bare
      request: { <<: *create, repeat: 20, body: { <<: *order, metadata: { name: "old-{i}", labels: { case: old } }, spec: { number: "old-{i}", customer: "old-{i}", quantity: 1 } } }
    - { name: oldDeletes, systems: *bare, request: { <<: *delete, repeat: 20, path: "/apis/shop.example.com/v1/namespaces/shop/customers/old-{i}" } }
    - name: finished
      systems: *bare
      request: { <<: *admin, method: PATCH, path: &first /apis/shop.example.com/v1/namespaces/shop/orders/old-0, body: { spec: { note: finished } } }

    # The deletes start later and are a little faster, so that they overtake the creates half way.
    - name: raceCreates
      systems: *bare
      request: { <<: *create, repeat: 450, rate: 30/s, body: { <<: *order, metadata: { name: "race-{i}", labels: { case: race } }, spec: { number: "race-{i}", customer: "race-{i}", quantity: 1 } } }
    - name: raceDeletes
      systems: *bare
      parallel: true
      after: 30ms
      request: { <<: *delete, repeat: 450, rate: 30.12/s, path: "/apis/shop.example.com/v1/namespaces/shop/customers/race-{i}" }

    - { name: slow, systems: *bare, webhook: { behaves: slow, fail: [shop], timeout: 10s } }
    - { name: slowDeletes, systems: *bare, request: { <<: *delete, repeat: 20, inFlight: 20, path: "/apis/shop.example.com/v1/namespaces/shop/customers/slow-{i}" } }
    - name: slowCreates
      systems: *bare
      parallel: true
      after: 500ms
      request: { <<: *create, repeat: 20, inFlight: 20, body: { <<: *order, metadata: { name: "slow-{i}", labels: { case: slow } }, spec: { number: "slow-{i}", customer: "slow-{i}", quantity: 1 } } }

    # The controller labels each customer that it must keep.
    - name: undecided
      systems: *bare
      request: &none
        <<: *admin
        path: /apis/shop.example.com/v1/namespaces/shop/customers?labelSelector=!has-orders
        select: /items
        until: { status: 200, value: "0", atMost: 2m }
    - { name: ownedLeft, systems: *bare, arms: [problem], request: { <<: *none, path: "/apis/shop.example.com/v1/namespaces/shop/orders?labelSelector=case=owned" } }
    - { name: stuck, systems: *bare, request: &list { <<: *admin, path: *customers, select: /items } }
    # For each stored order, kab reads the customer that it names. Status 404 counts as `invalid`.
    - { name: oldOrders, systems: *bare, request: { <<: *list, path: "/apis/shop.example.com/v1/namespaces/shop/orders?labelSelector=case=old" } }
    - { name: raceOrders, systems: *bare, request: { <<: *list, path: "/apis/shop.example.com/v1/namespaces/shop/orders?labelSelector=case=race" } }
    - { name: slowOrders, systems: *bare, request: { <<: *list, path: "/apis/shop.example.com/v1/namespaces/shop/orders?labelSelector=case=slow" } }
    - { name: oldOrphans, systems: *bare, request: &lookUp { <<: *admin, itemsOf: oldOrders, inFlight: 8, path: "/apis/shop.example.com/v1/namespaces/shop/customers/{item:spec.customer}" } }
    - { name: raceOrphans, systems: *bare, request: { <<: *lookUp, itemsOf: raceOrders } }
    - { name: slowOrphans, systems: *bare, request: { <<: *lookUp, itemsOf: slowOrders } }
    - { name: lastOrderDeleted, systems: *bare, arms: [both-and-a-wait], request: { <<: *delete, path: *first } }
    - name: released
      systems: *bare
      arms: [both-and-a-wait]
      request: { <<: *admin, path: /apis/shop.example.com/v1/namespaces/shop/customers/old-0, until: { status: 404, atMost: 1m } }

    - name: tables
      systems: &sql [conventional]
      sql:
        as: admin
        statement: |
          CREATE SCHEMA shop;
          CREATE TABLE shop.customers (name text PRIMARY KEY);
          CREATE TABLE shop.orders (customer text CONSTRAINT known REFERENCES shop.customers);
          CREATE VIEW shop.orphans AS SELECT customer FROM shop.orders WHERE customer NOT IN (SELECT name FROM shop.customers);
          INSERT INTO shop.customers SELECT prefix || n FROM (VALUES ('old-', 20), ('race-', 450), ('slow-', 20)) cases (prefix, total), generate_series(1, total) n;
          INSERT INTO shop.orders SELECT name FROM shop.customers WHERE name LIKE 'old-%';
          CREATE TABLE shop.start AS SELECT now() + interval '2 s' AS at;
          CREATE PROCEDURE shop.race(command text) LANGUAGE plpgsql AS $$
          BEGIN
            FOR n IN 1..450 LOOP
              PERFORM pg_sleep_until(at + (n / 30.0 + random() * 0.003) * interval '1 s') FROM shop.start;
              BEGIN
                EXECUTE command USING 'race-' || n;
              EXCEPTION WHEN foreign_key_violation THEN NULL;
              END;
              COMMIT;
            END LOOP;
          END $$
    - { name: rowUnknown, systems: *sql, sql: { as: admin, statement: "INSERT INTO shop.orders VALUES ('unknown')" } }
    - { name: rowOldDeletes, systems: *sql, sql: { as: admin, statement: "DELETE FROM shop.customers WHERE name LIKE 'old-%'" } }
    - { name: rowRaceCreates, systems: *sql, sql: { as: admin, deadline: 1m, statement: "CALL shop.race('INSERT INTO shop.orders VALUES ($1)')" } }
    - { name: rowRaceDeletes, systems: *sql, parallel: true, sql: { as: admin, deadline: 1m, statement: "CALL shop.race('DELETE FROM shop.customers WHERE name = $1')" } }
    - { name: rowSlowDeletes, systems: *sql, sql: { as: admin, statement: "DELETE FROM shop.customers WHERE name LIKE 'slow-%'; SELECT pg_sleep(1)" } }
    - name: rowSlowCreates
      systems: *sql
      parallel: true
      after: 500ms
      sql: { as: admin, statement: "INSERT INTO shop.orders SELECT 'slow-' || n FROM generate_series(1, 20) n; SELECT pg_sleep(1)" }
    - { name: rowRaceOrders, systems: *sql, sql: { as: admin, statement: "SELECT FROM shop.orders WHERE customer LIKE 'race-%'" } }
    - { name: rowOldOrphans, systems: *sql, sql: { as: admin, statement: "SELECT FROM shop.orphans WHERE customer LIKE 'old-%'" } }
    - { name: rowRaceOrphans, systems: *sql, sql: { as: admin, statement: "SELECT FROM shop.orphans WHERE customer LIKE 'race-%'" } }
    - { name: rowSlowOrphans, systems: *sql, sql: { as: admin, statement: "SELECT FROM shop.orphans WHERE customer LIKE 'slow-%'" } }
    - name: withoutKey
      systems: *sql
      sql: { as: admin, statement: "ALTER TABLE shop.orders DROP CONSTRAINT known; DELETE FROM shop.customers WHERE name LIKE 'old-%'; SELECT FROM shop.orphans" }

  claims:
    - id: orphans-remain
      systems: *bare
      statement: Some stored orders name a customer that no longer exists.
      otherwise: The customer of each stored order still exists.
      problem: confirmed
      confirmed: oldOrphans.outcomes.invalid + raceOrphans.outcomes.invalid + slowOrphans.outcomes.invalid > 0
      refuted: oldOrphans.outcomes.applied + raceOrphans.outcomes.applied + slowOrphans.outcomes.applied == oldOrders.count + raceOrders.count + slowOrders.count
      threshold: One orphan confirms this.
      expect: { bare: confirmed }

    - id: orphaned-rows-remain
      systems: *sql
      statement: Despite a foreign key, some orders name a customer that no longer exists.
      otherwise: With a foreign key, the customer of each order still exists.
      problem: confirmed
      needs: [rowOldOrphans.ok, rowRaceOrphans.ok, rowSlowOrphans.ok]
      confirmed: rowOldOrphans.rows + rowRaceOrphans.rows + rowSlowOrphans.rows > 0
      refuted: rowOldOrphans.rows + rowRaceOrphans.rows + rowSlowOrphans.rows == 0
      expect: { conventional: refuted }

    - id: owned-orders-are-deleted
      systems: *bare
      arms: [problem]
      statement: With an owner reference, deleting the customer deletes its orders.
      otherwise: Orders with an owner reference outlast their customer.
      problem: confirmed
      needs: [owned.outcomes.applied == 10, ownerDeleted.status == 200]
      confirmed: ownedLeft.count == 0
      refuted: ownedLeft.count == 10
      expect: { bare: confirmed }

    - id: a-deletion-can-end
      systems: *bare
      arms: [both-and-a-wait]
      statement: A client can still update the order of a deleted customer, and the customer disappears after its last order.
      otherwise: The protections block an update of an order, or the end of a deletion.
      problem: refuted
      needs: [active.status == 403, counted.found, lastOrderDeleted.status == 200]
      confirmed: finished.status == 200 && released.status == 404
      refuted: finished.status != 200 || released.status == 200

    - id: all-deletes-are-handled
      systems: *bare
      control: true
      statement: Valid orders are stored, and in the end each customer is either deleted or kept for its orders.
      otherwise: Valid orders were rejected, or some customers were not deleted.
      confirmed: oldOrders.count == 20 && undecided.count == 0
      refuted: oldOrders.count < 20 || undecided.count > 0

    - id: the-requests-race
      systems: *bare
      arms: *checked
      control: true
      statement: Some creates come before their delete and some after it, and slow creates pass the webhook.
      otherwise: The creates and the deletes did not overlap.
      confirmed: raceCreates.outcomes.applied > 0 && raceCreates.outcomes.denied > 0 && slowCreates.outcomes.applied > 0
      refuted: raceCreates.outcomes.applied == 0 || raceCreates.outcomes.denied == 0 || slowCreates.outcomes.applied == 0

    - id: the-statements-race
      systems: *sql
      control: true
      statement: Some inserts come before their delete and some after it, and without the foreign key, kab finds orphans.
      otherwise: The inserts and the deletes did not overlap, or kab finds no orphans without the foreign key.
      needs: [rowRaceCreates.ok, rowRaceDeletes.ok, rowSlowDeletes.ok]
      confirmed: rowRaceOrders.rows > 0 && rowRaceOrders.rows < 450 && withoutKey.rows >= 20
      refuted: rowRaceOrders.rows == 0 || rowRaceOrders.rows == 450 || withoutKey.rows < 20
