# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: end-users
  title: RBAC by object names gives users no list of their orders, and an outdated role can show them another user's order
  summary: Can each of 2,000 users see only their own orders?
spec:
  risk: end-users
  severity: major
  question: >-
    A shop grows from 200 to 2,000 users with five orders of 1 kB each. Another user, Ann, has 25, and wants a page with her newest 20.
    Can she get it, and nothing else? kab compares a role with the names of each user's orders, a namespace for each user, and a
    gateway that filters. PostgreSQL has row-level security and an index. kab impersonates the users and sends the
    gateway's requests itself, so the costs include neither a login nor a gateway. PostgreSQL runs without TLS.
  evidence:
    - says: The API cannot list only the objects that a user may read
      url: https://github.com/kubernetes/kubernetes/issues/112686
  mitigation: >-
    Keep the data of end users in a database. If they must be custom resources, give the users no credentials for the cluster, and let
    a gateway filter and sort. A namespace for each user suits people who need kubectl. Do not grant access by object names, and do
    not create a ClusterRoleBinding for each user.
  impact: exposure
  affects: { when: many users must each see only their own objects }
  headline: { what: "orders of another user that Ann read", value: reused.count, for: { conventional: rowReused.rows }, better: lower }
  remedies:
    - name: gateway
      what: Give only a gateway access to the orders. It adds the user to each request as a field selector, and sorts the result.
      cost: >-
        Each page scans the orders of all users. The API server no longer protects one user from another, so the gateway must check
        every read and write, and one forgotten filter exposes all orders.
      managed: true
      set:
        steps.fewPages.request: &filteredPages
          via: apiserver
          as: admin
          headers: &gateway { impersonate-user: gateway }
          path: &filtered "/apis/shop.example.com/v1/namespaces/{namespace}/orders?fieldSelector=spec.customer=ann"
          repeat: 100000
          inFlight: 4
          within: 4s
        steps.manyPages.request: *filteredPages
        steps.browsing.request: { <<: *filteredPages, repeat: 40, inFlight: 1, rate: 10/s }
        steps.ownReads.request.headers: *gateway
        steps.ownReads.request.path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/{found}"
        steps.list.request.headers: *gateway
        steps.limited.request.headers: *gateway
        steps.unfiltered.request.headers: *gateway
        steps.forged.request.headers: *gateway
        steps.reused.request.headers: *gateway
        steps.reused.request.path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders?fieldSelector=metadata.name=order-10,spec.customer=ann"
      expect: refuted
    # Ann's namespace is the one that all users share in the other setups.
    - name: namespace-per-user
      what: Give each user a namespace, and a RoleBinding in it.
      cost: >-
        Each user needs credentials that the cluster accepts, and a quota. An order cannot move to another user, and its name is unique only for one user.
        A real cluster also adds a ServiceAccount and a ConfigMap to each namespace, which this test leaves out.
      managed: true
      set:
        steps.fewPages.request.path: &all "/apis/shop.example.com/v1/namespaces/{namespace}/orders"
        steps.manyPages.request.path: *all
        steps.browsing.request.path: *all
        steps.browsing.request.rate: 10/s
        steps.browsing.request.repeat: 40
        steps.ownReads.request.path: "/apis/shop.example.com/v1/namespaces/user-{i}/orders/order-{i}-a"
        steps.forged.request.path: &ofAnotherUser /apis/shop.example.com/v1/namespaces/user-0/orders
        steps.taken.request.path: *ofAnotherUser
      expect: refuted
  picture:
    shows: In a shop with up to 2,000 other users, Ann requests her newest 20 orders, and tries to get those of others.
    note: >-
      With a gateway, users have no permissions of their own. A reused name leaks only if Ann's role still has the name of her deleted order. Only PostgreSQL had a policy on the content of an order; we did not test
      an admission policy that rejects an order for another user.
    setups:
      - { label: Roles that name her orders }
      - { label: A namespace for each user, in: namespace-per-user }
      - { label: A gateway that filters for her, in: gateway }
      - { label: PostgreSQL, in: conventional }
    steps:
      - { label: "Ann may see only her own orders" }
      - { label: Ann lists her orders, value: list, for: { conventional: rowPage }, harm: fails }
      - { label: "She can read another user's order that reuses the name of one of hers", value: reused.count, for: { conventional: rowReused.rows }, harm: above 0, words: { "0": "no", "1": "yes" } }
      - { label: The application forgets to check a request of Ann }
      - { label: "Other users' orders in a list without a filter", value: unfiltered.count - 25, for: { conventional: rowUnfiltered.rows - 25 }, harm: above 0 }
      - { label: She stores an order for another user, value: forged, for: { conventional: rowForged }, harm: works }
  tier: nightly
  systems: [bare, conventional]
  entity:
    manifest: design/crd.yaml
    template: { spec: { number: "{name}", customer: ann, quantity: 1, note: "{text}" } }
  optional:
    - providers: [local, kind, k3s]
      warn: true
      without: >-
        This run leaves out the steps of scale, because they would slow down other applications. On Kubernetes, it has only one user
        besides Ann, creates no ClusterRoleBindings, and measures no rates.
      parts:
        [steps.fewRoles.apply.count, steps.fewOrders.apply.count, steps.fewNamespaces.apply.count,
         steps.foreignReads.request.repeat, steps.found.request.repeat, steps.ownReads.request.repeat,
         steps.fewPages, steps.fewOther, steps.manyRoles, steps.manyOrders, steps.manyNamespaces, steps.manyPages, steps.manyOther,
         steps.busyOther, steps.browsing, steps.design, steps.active, steps.crowd,
         steps.globalBindings, steps.globalOther, steps.moreBindings, steps.moreOther,
         steps.rowFewPages, steps.rowFewOther, steps.rowManyPages, steps.rowManyOther,
         claims.pages-get-slower, claims.idle-users-slow-down-others, claims.cluster-bindings-slow-down-others,
         claims.the-design-serves-a-crowd, claims.each-user-reads-an-own-order]

  steps:
    - name: shop
      systems: &bare [bare]
      apply:
        manifests:
          - apiVersion: &rbac rbac.authorization.k8s.io/v1
            kind: ClusterRole
            metadata: { name: orders }
            rules: [&orders { apiGroups: [shop.example.com], resources: [orders], verbs: [get, list, create] }]
          - { apiVersion: *rbac, kind: ClusterRole, metadata: { name: settings }, rules: [{ apiGroups: [""], resources: [configmaps], resourceNames: [settings], verbs: [get] }] }
          - { apiVersion: v1, kind: Namespace, metadata: { name: other } }
          - { apiVersion: v1, kind: ConfigMap, metadata: { name: settings, namespace: other } }
          - &binding
            apiVersion: *rbac
            kind: RoleBinding
            metadata: { name: settings, namespace: other }
            roleRef: &role { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: settings }
            subjects: [{ kind: User, name: other }]
    # One after the other, so that order-34 is the newest.
    - name: annOrders
      systems: *bare
      apply:
        first: 10
        count: 25
        inFlight: 1
        filler: 800B
        manifests:
          - &order { apiVersion: shop.example.com/v1, kind: Order, metadata: { name: "order-{i}" }, spec: &spec { number: "order-{i}", customer: ann, quantity: 1, note: "{filler}" } }
    - name: annRole
      systems: *bare
      arms: [problem]
      apply:
        manifests:
          - apiVersion: *rbac
            kind: Role
            metadata: { name: ann }
            rules:
              # RBAC cannot limit a create to some names.
              - &create { <<: *orders, verbs: [create] }
              - <<: *orders
                verbs: [get, list]
                resourceNames:
                  [order-10, order-11, order-12, order-13, order-14, order-15, order-16, order-17, order-18, order-19, order-20, order-21, order-22,
                   order-23, order-24, order-25, order-26, order-27, order-28, order-29, order-30, order-31, order-32, order-33, order-34]
          - &ann { <<: *binding, metadata: { name: ann }, roleRef: { <<: *role, kind: Role, name: ann }, subjects: [{ kind: User, name: ann }] }
    - name: annBinding
      systems: *bare
      arms: [namespace-per-user]
      apply: { manifests: [{ <<: *ann, roleRef: &allOrders { <<: *role, name: orders } }] }
    - name: gatewayBinding
      systems: *bare
      arms: [gateway]
      apply: { manifests: [{ <<: *binding, metadata: { name: gateway }, roleRef: *allOrders, subjects: [{ kind: User, name: gateway }] }] }

    - name: fewRoles
      systems: *bare
      arms: [problem]
      apply: &roles
        count: 200
        inFlight: 16
        manifests:
          - apiVersion: *rbac
            kind: Role
            metadata: { name: "user-{i}" }
            rules: [*create, { <<: *orders, verbs: [get, list], resourceNames: ["order-{i}-a", "order-{i}-b", "order-{i}-c", "order-{i}-d", "order-{i}-e"] }]
          - &user { <<: *binding, metadata: { name: "user-{i}" }, roleRef: { <<: *role, kind: Role, name: "user-{i}" }, subjects: [{ kind: User, name: "user-{i}" }] }
    - name: fewOrders
      systems: *bare
      arms: [problem, gateway]
      apply: &together
        count: 200
        inFlight: 16
        filler: 800B
        manifests:
          - &a { <<: *order, metadata: { name: "order-{i}-a" }, spec: { <<: *spec, number: "order-{i}-a", customer: "user-{i}" } }
          - &b { <<: *order, metadata: { name: "order-{i}-b" }, spec: { <<: *spec, number: "order-{i}-b", customer: "user-{i}" } }
          - &c { <<: *order, metadata: { name: "order-{i}-c" }, spec: { <<: *spec, number: "order-{i}-c", customer: "user-{i}" } }
          - &d { <<: *order, metadata: { name: "order-{i}-d" }, spec: { <<: *spec, number: "order-{i}-d", customer: "user-{i}" } }
          - &e { <<: *order, metadata: { name: "order-{i}-e" }, spec: { <<: *spec, number: "order-{i}-e", customer: "user-{i}" } }
    - name: fewNamespaces
      systems: *bare
      arms: [namespace-per-user]
      apply: &apart
        <<: *together
        manifests:
          - { apiVersion: v1, kind: Namespace, metadata: { name: "user-{i}" } }
          - { <<: *user, metadata: { name: owner, namespace: "user-{i}" }, roleRef: *allOrders }
          - { <<: *a, metadata: { name: "order-{i}-a", namespace: "user-{i}" } }
          - { <<: *b, metadata: { name: "order-{i}-b", namespace: "user-{i}" } }
          - { <<: *c, metadata: { name: "order-{i}-c", namespace: "user-{i}" } }
          - { <<: *d, metadata: { name: "order-{i}-d", namespace: "user-{i}" } }
          - { <<: *e, metadata: { name: "order-{i}-e", namespace: "user-{i}" } }
    - name: fewPages
      systems: *bare
      request: &pages
        <<: &asAnn { via: apiserver, as: admin, headers: { impersonate-user: ann } }
        path: &newest "/apis/shop.example.com/v1/namespaces/{namespace}/orders/order-34"
        repeat: 100000
        inFlight: 4
        within: 4s
    - name: fewOther
      systems: *bare
      request: &other { <<: *pages, headers: { impersonate-user: other }, path: /api/v1/namespaces/other/configmaps/settings }

    - { name: manyRoles, systems: *bare, arms: [problem], apply: { <<: *roles, first: 200, count: 1800 } }
    - { name: manyOrders, systems: *bare, arms: [problem, gateway], apply: { <<: *together, first: 200, count: 1800 } }
    - { name: manyNamespaces, systems: *bare, arms: [namespace-per-user], apply: { <<: *apart, first: 200, count: 1800 } }
    - name: foreignReads
      systems: *bare
      request: &eachUser { <<: *asAnn, headers: { impersonate-user: "user-{i}" }, path: *newest, repeat: 2000, inFlight: 8 }
    - name: found
      systems: *bare
      arms: [gateway]
      request:
        <<: *eachUser
        headers: *gateway
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders?fieldSelector=metadata.name=order-{i}-a,spec.customer=user-{i}"
        select: /items/0/metadata/name
    - { name: ownReads, systems: *bare, request: { <<: *eachUser, path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/order-{i}-a", paired: true } }
    - { name: manyPages, systems: *bare, request: *pages }
    - { name: manyOther, systems: *bare, request: *other }
    - { name: busyOther, systems: *bare, request: *other }
    - { name: browsing, systems: *bare, parallel: true, request: { <<: *asAnn, path: *newest, repeat: 800, rate: 200/s } }

    - { name: list, systems: *bare, request: &list { <<: *asAnn, path: *filtered, select: /items } }
    - name: limited
      systems: *bare
      request: { <<: *asAnn, path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders?fieldSelector=spec.customer=ann&limit=20", select: /items/0/metadata/name }
    - { name: unfiltered, systems: *bare, request: { <<: *list, path: *all, deadline: 1m } }
    - name: forged
      systems: *bare
      request: { <<: *asAnn, method: POST, path: *all, body: { <<: *order, metadata: { name: forged }, spec: { number: forged, customer: user-0, quantity: 1 } } }
    # The application has not yet removed the name from Ann's role. It cannot do that in the same request.
    - name: deleted
      systems: *bare
      request: { via: apiserver, as: admin, method: DELETE, path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders/order-10" }
    - name: taken
      systems: *bare
      request: { via: apiserver, as: admin, method: POST, path: *all, body: { <<: *order, metadata: { name: order-10 }, spec: { number: order-10, customer: user-0, quantity: 1 } } }
    - { name: reused, systems: *bare, request: { <<: *list, path: "/apis/shop.example.com/v1/namespaces/{namespace}/orders?fieldSelector=metadata.name=order-10" } }

    # The design lets only a few LISTs run at a time. Its quota does not concern reads.
    - name: design
      systems: *bare
      arms: [gateway]
      apply:
        manifests:
          - design-guards/keep-data.yaml
          - design-guards/keep-fields.yaml
          - design-guards/metadata.yaml
          - design-guards/owners.yaml
          - design/priority.yaml
          - design-templates/tenant-priority.yaml
    - name: active
      systems: *bare
      arms: [gateway]
      request: { via: apiserver, as: admin, method: DELETE, path: "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/orders.shop.example.com?dryRun=All", until: { status: 403, atMost: 30s } }
    - { name: crowd, systems: *bare, arms: [gateway], request: { <<: *list, headers: *gateway, repeat: 100, inFlight: 100, deadline: 1m } }

    # A cluster-scoped kind would need these.
    - name: globalBindings
      systems: *bare
      arms: [problem]
      apply: &global { count: 2000, inFlight: 16, manifests: [{ <<: *user, kind: ClusterRoleBinding, roleRef: *role }] }
    - { name: globalOther, systems: *bare, arms: [problem], request: *other }
    - { name: moreBindings, systems: *bare, arms: [problem], apply: { <<: *global, first: 2000, count: 8000 } }
    - { name: moreOther, systems: *bare, arms: [problem], request: *other }

    # As is usual, the application has one role, and sets the user for each transaction.
    - name: table
      systems: &sql [conventional]
      sql:
        as: admin
        statement: |
          CREATE SCHEMA shop;
          CREATE TABLE shop.orders (number text PRIMARY KEY, customer text, created bigint GENERATED ALWAYS AS IDENTITY, note text DEFAULT repeat('x', 800));
          CREATE INDEX ON shop.orders (customer, created);
          CREATE TABLE shop.settings AS SELECT 1 AS id;
          CREATE ROLE shop;
          GRANT USAGE ON SCHEMA shop TO shop;
          GRANT SELECT, INSERT ON shop.orders TO shop;
          ALTER TABLE shop.orders ENABLE ROW LEVEL SECURITY;
          CREATE POLICY own ON shop.orders USING (customer = current_setting('shop.customer'));
          CREATE FUNCTION shop.can_read(reader text, wanted text) RETURNS boolean LANGUAGE plpgsql AS $$
          BEGIN
            PERFORM set_config('shop.customer', reader, true);
            RETURN EXISTS (SELECT FROM shop.orders WHERE number = wanted);
          END $$;
          INSERT INTO shop.orders SELECT 'order-' || n, 'ann' FROM generate_series(10, 34) n;
          INSERT INTO shop.orders SELECT 'order-' || n || '-' || k, 'user-' || n FROM generate_series(0, 199) n, generate_series(1, 5) k;
          ANALYZE shop.orders
    - name: rowFewPages
      systems: *sql
      sql: &rowPages
        as: admin
        statement: &page SET LOCAL ROLE shop; SET LOCAL shop.customer = 'ann'; SELECT * FROM shop.orders ORDER BY created DESC LIMIT 20
        repeat: { clients: 4, for: 4s }
    - { name: rowFewOther, systems: *sql, sql: &rowOther { <<: *rowPages, statement: SELECT * FROM shop.settings WHERE id = 1 } }
    - name: moreRows
      systems: *sql
      sql:
        as: admin
        statement: |
          INSERT INTO shop.orders SELECT 'order-' || n || '-' || k, 'user-' || n FROM generate_series(200, 1999) n, generate_series(1, 5) k;
          ANALYZE shop.orders
    - name: rowForeignReads
      systems: *sql
      sql: { as: admin, statement: "SET ROLE shop; SELECT count(*) FROM generate_series(0, 1999) n WHERE shop.can_read('user-' || n, 'order-34')" }
    - name: rowOwnReads
      systems: *sql
      sql: { as: admin, statement: "SET ROLE shop; SELECT count(*) FROM generate_series(0, 1999) n WHERE shop.can_read('user-' || n, 'order-' || n || '-1')" }
    - { name: rowManyPages, systems: *sql, sql: *rowPages }
    - { name: rowManyOther, systems: *sql, sql: *rowOther }
    - { name: rowPage, systems: *sql, sql: { as: admin, statement: *page } }
    - { name: rowUnfiltered, systems: *sql, sql: { as: admin, statement: "SET ROLE shop; SET shop.customer = 'ann'; SELECT number FROM shop.orders" } }
    - { name: rowForged, systems: *sql, sql: { as: admin, statement: "SET ROLE shop; SET shop.customer = 'ann'; INSERT INTO shop.orders VALUES ('forged', 'user-0')" } }
    - { name: rowTaken, systems: *sql, sql: { as: admin, statement: "DELETE FROM shop.orders WHERE number = 'order-10'; INSERT INTO shop.orders VALUES ('order-10', 'user-0')" } }
    - { name: rowReused, systems: *sql, sql: { as: admin, statement: "SET ROLE shop; SET shop.customer = 'ann'; SELECT number FROM shop.orders WHERE number = 'order-10'" } }

  claims:
    - id: no-list-and-a-leak
      systems: *bare
      statement: Ann cannot list her orders, and she reads another user's order that has taken the name of her deleted one.
      otherwise: Ann lists her own orders, no other user can read her order, and a reused name shows her nothing.
      problem: confirmed
      needs: [taken.status == 201, reused.status == 200]
      confirmed: list.status == 403 && reused.count > 0
      refuted: list.status == 200 && list.count == 25 && reused.count == 0 && foreignReads.outcomes.denied == foreignReads.attempts
      threshold: The leak lasts until the application removes the name from Ann's role. Names that are never used again avoid it.
      expect: { bare: confirmed }

    - id: rows-leak
      systems: *sql
      statement: Ann does not get her newest 20 orders, or a user reads or writes another user's order.
      otherwise: Ann gets her newest 20 orders, and no user reads or writes another user's order, even without a filter.
      problem: confirmed
      needs: [rowTaken.ok, rowReused.ok, rowPage.ok, rowUnfiltered.ok]
      confirmed: rowPage.rows != 20 || rowPage.value != "order-34" || rowReused.rows > 0 || rowUnfiltered.rows > 25 || rowForeignReads.number > 0.0 || rowForged.ok
      refuted: rowPage.rows == 20 && rowPage.value == "order-34" && rowReused.rows == 0 && rowUnfiltered.rows == 25 && rowForeignReads.number == 0.0 && rowForged.state == "42501"
      threshold: The application tells PostgreSQL who the user is, so an attacker who controls the application can still read all orders.
      expect: { conventional: refuted }

    - id: a-forgotten-check-does-harm
      systems: *bare
      statement: Unless the application checks it, Ann stores an order for another user, or lists the orders of others.
      otherwise: The API server keeps Ann from storing or listing the orders of others.
      problem: confirmed
      confirmed: forged.status == 201 || unfiltered.status == 200 && unfiltered.count > 25
      refuted: forged.status == 403 && unfiltered.status == 200 && unfiltered.count == 25
      threshold: "Not tested: an admission policy that compares the order's customer with the user."

    - id: pages-get-slower
      systems: *bare
      statement: With ten times as many users, the API server serves less than two fifths as many pages per second.
      otherwise: With ten times as many users, the API server serves at least two fifths as many pages per second.
      problem: confirmed
      needs: &idle [host.backgroundCores < 0.3, host.steal < 0.1]
      confirmed: manyPages.attempts * 5 < fewPages.attempts * 2
      refuted: manyPages.attempts * 5 >= fewPages.attempts * 2
      threshold: Only a scan of all orders should cause so large a fall. The picture shows the smaller ones.
      shows: { what: "memory of the API server with 2,000 users", value: manyPages.server.apiserver.residentPeak }

    - id: idle-users-slow-down-others
      systems: *bare
      statement: With ten times as many users, another application loses more than a quarter of its reads per second, even while they are idle.
      otherwise: With ten times as many idle users, another application keeps at least three quarters of its reads per second.
      problem: confirmed
      needs: *idle
      confirmed: manyOther.attempts * 4 < fewOther.attempts * 3
      refuted: manyOther.attempts * 4 >= fewOther.attempts * 3

    - id: cluster-bindings-slow-down-others
      systems: *bare
      arms: [problem]
      statement: With 10,000 ClusterRoleBindings, another application loses more than a quarter of its reads per second.
      otherwise: With 10,000 ClusterRoleBindings, another application keeps at least three quarters of its reads per second.
      problem: confirmed
      needs: [host.backgroundCores < 0.3, host.steal < 0.1, globalOther.outcomes.applied + moreOther.outcomes.applied == globalOther.attempts + moreOther.attempts]
      confirmed: moreOther.attempts * 4 < manyOther.attempts * 3
      refuted: moreOther.attempts * 4 >= manyOther.attempts * 3
      threshold: RBAC searches the ClusterRoleBindings for each request, but only the RoleBindings of the request's namespace. The picture also shows 2,000 bindings, whose cost is too near a quarter for a steady verdict.

    - id: the-design-serves-a-crowd
      systems: *bare
      arms: [gateway]
      statement: With the priority level of the recommended design, the gateway gets 100 pages that it requests at once.
      otherwise: With the priority level of the recommended design, some of 100 pages that the gateway requests at once fail.
      problem: refuted
      needs: [active.status == 403]
      confirmed: crowd.outcomes.applied == 100
      refuted: crowd.outcomes.applied < 100
      shows: { what: slowest page, value: crowd.response.max }

    - id: each-user-reads-an-own-order
      systems: *bare
      control: true
      statement: Each of the 2,000 users gets an order of their own, and all timed requests succeed.
      otherwise: Some users do not get their own order, or timed requests fail.
      confirmed: >-
        ownReads.outcomes.applied == 2000
        && fewPages.outcomes.applied + manyPages.outcomes.applied + browsing.outcomes.applied == fewPages.attempts + manyPages.attempts + browsing.attempts
        && fewOther.outcomes.applied + manyOther.outcomes.applied + busyOther.outcomes.applied == fewOther.attempts + manyOther.attempts + busyOther.attempts
      refuted: >-
        ownReads.outcomes.applied < 2000
        || fewPages.outcomes.applied + manyPages.outcomes.applied + browsing.outcomes.applied < fewPages.attempts + manyPages.attempts + browsing.attempts
        || fewOther.outcomes.applied + manyOther.outcomes.applied + busyOther.outcomes.applied < fewOther.attempts + manyOther.attempts + busyOther.attempts

    # This one remains without the steps of scale.
    - id: another-user-reads-an-own-order
      systems: *bare
      control: true
      statement: A user other than Ann gets an order of their own.
      otherwise: No user other than Ann gets an order of their own.
      confirmed: ownReads.outcomes.applied > 0
      refuted: ownReads.outcomes.applied == 0

    - id: each-user-reads-an-own-row
      systems: *sql
      control: true
      statement: Each of the 2,000 users gets a row of their own.
      otherwise: Some users do not get their own row.
      confirmed: rowOwnReads.number == 2000.0
      refuted: rowOwnReads.number < 2000.0
