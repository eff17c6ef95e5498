# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: quota-write-cost
  title: A ResourceQuota adds a second etcd write to each sequential create
  summary: What does a limit on the number of objects cost for each create?
spec:
  risk: quota-write-cost
  severity: minor
  question: >-
    Clients create objects in a namespace that a ResourceQuota limits to 500 custom resources. The API server updates the quota's
    status before it stores a new object. How many etcd writes do 100 creates need, one after the other
    and 16 at once? Do creates fail when two API servers update the same quota? No controller manager
    runs, so kab writes the first status of the quota.
    In PostgreSQL, a trigger counts the rows in a second table, whose constraint sets the same limit.
    In PostgreSQL, concurrent inserts wait for the counter's lock; this wait is not measured.
  evidence:
    - says: Creates fail with a conflict on the ResourceQuota
      url: https://github.com/kubernetes/kubernetes/issues/67761
  mitigation: >-
    Keep a limit, because it protects etcd, and plan for the second write. If clients can use numbered
    names, limit the names with an admission policy instead. Not tested: retry creates that fail with a
    conflict on the quota.
  impact: cost
  affects: { when: a ResourceQuota counts objects that clients create often }
  headline:
    what: write transactions in the database for 100 sequential creates
    value: after.revision - before.revision
    for: { conventional: idAfter.number - idBefore.number }
    better: lower
  tier: quick
  systems: [bare, conventional]
  cluster: { apiserver: { replicas: 2 } }

  remedies:
    - name: numbered-names
      demonstration: true
      what: Replace the quota with an admission policy that allows only 500 different names.
      cost: >-
        Each limit needs an admission policy.
      tradeOff: >-
        Clients must find a free name, and the name cannot be a key of the application.
      managed: true
      expect: refuted

  steps:
    - name: defined
      systems: [bare]
      apply:
        until: served
        manifests:
          - apiVersion: apiextensions.k8s.io/v1
            kind: CustomResourceDefinition
            metadata: { name: tickets.shop.example.com }
            spec:
              group: shop.example.com
              scope: Namespaced
              names: { plural: tickets, singular: ticket, kind: Ticket, listKind: TicketList }
              versions:
                - name: v1
                  served: true
                  storage: true
                  schema:
                    openAPIV3Schema:
                      type: object
                      properties: { spec: { type: object, properties: { text: { type: string } } } }
    - name: quota
      systems: [bare]
      arms: [problem]
      apply:
        manifests:
          - apiVersion: v1
            kind: ResourceQuota
            metadata: { name: tickets }
            spec: { hard: { count/tickets.shop.example.com: "500" } }
    - name: counted
      systems: [bare]
      arms: [problem]
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: "/api/v1/namespaces/{namespace}/resourcequotas/tickets/status"
        body:
          status:
            hard: { count/tickets.shop.example.com: "500" }
            used: { count/tickets.shop.example.com: "0" }
    - name: policy
      systems: [bare]
      arms: [numbered-names]
      apply:
        manifests:
          - apiVersion: admissionregistration.k8s.io/v1
            kind: ValidatingAdmissionPolicy
            metadata: { name: numbered-names }
            spec:
              matchConstraints:
                resourceRules:
                  - { apiGroups: [shop.example.com], apiVersions: ["*"], operations: [CREATE], resources: [tickets] }
              validations:
                - { expression: "object.metadata.name.matches('^[a-e]-[1-9]?[0-9]$')", reason: Forbidden }
          - apiVersion: admissionregistration.k8s.io/v1
            kind: ValidatingAdmissionPolicyBinding
            metadata: { name: numbered-names }
            spec: { policyName: numbered-names, validationActions: [Deny] }
    - name: loaded
      systems: [bare]
      wait: { until: elapsed, atMost: 3s }

    - name: before
      systems: [bare]
      etcd: status
    - name: sequential
      systems: [bare]
      request:
        via: apiserver
        method: POST
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/tickets"
        body: { apiVersion: shop.example.com/v1, kind: Ticket, metadata: { name: "a-{i}" } }
        repeat: 100
    - name: after
      systems: [bare]
      etcd: status
    - name: concurrent
      systems: [bare]
      request:
        via: apiserver
        method: POST
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/tickets"
        body: { apiVersion: shop.example.com/v1, kind: Ticket, metadata: { name: "b-{i}" } }
        repeat: 100
        inFlight: 16
    - name: afterConcurrent
      systems: [bare]
      etcd: status

    - name: first
      systems: [bare]
      request:
        via: apiserver
        method: POST
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/tickets"
        body: { apiVersion: shop.example.com/v1, kind: Ticket, metadata: { name: "c-{i}" } }
        repeat: 100
        inFlight: 4
    - name: second
      systems: [bare]
      parallel: true
      request:
        via: apiserver
        method: POST
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/tickets"
        body: { apiVersion: shop.example.com/v1, kind: Ticket, metadata: { name: "d-{i}" } }
        repeat: 100
        inFlight: 4
        server: 1

    # More objects than the limit allows, even if all creates through two API servers failed.
    - name: excess
      systems: [bare]
      request:
        via: apiserver
        method: POST
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/tickets"
        body: { apiVersion: shop.example.com/v1, kind: Ticket, metadata: { name: "e-{i}" } }
        repeat: 310
        inFlight: 8
    - name: total
      systems: [bare]
      request: { via: apiserver, path: "/apis/shop.example.com/v1/namespaces/{namespace}/tickets", select: /items }

    - name: tables
      systems: [conventional]
      sql:
        as: admin
        statement: |
          CREATE TABLE ticket (id serial PRIMARY KEY);
          CREATE TABLE quota (used int CHECK (used <= 500));
          INSERT INTO quota VALUES (0);
          CREATE FUNCTION count_ticket() RETURNS trigger LANGUAGE plpgsql AS
            $$ BEGIN UPDATE quota SET used = used + 1; RETURN NEW; END $$;
          CREATE TRIGGER counted BEFORE INSERT ON ticket FOR EACH ROW EXECUTE FUNCTION count_ticket()
    # Each transaction that writes takes the next id, as each write to etcd takes the next revision.
    - name: idBefore
      systems: [conventional]
      sql: { as: admin, statement: "SELECT pg_snapshot_xmax(pg_current_snapshot())" }
    - name: inserts
      systems: [conventional]
      sql:
        as: admin
        deadline: 1m
        statement: |
          DO $$ BEGIN FOR i IN 1..100 LOOP INSERT INTO ticket DEFAULT VALUES; COMMIT; END LOOP; END $$
    - name: idAfter
      systems: [conventional]
      sql: { as: admin, statement: "SELECT pg_snapshot_xmax(pg_current_snapshot())" }
    - name: used
      systems: [conventional]
      sql: { as: admin, statement: "SELECT used FROM quota" }
    # Each client stops at its first error.
    - name: excessRows
      systems: [conventional]
      sql:
        as: admin
        repeat: { clients: 8, for: 20s }
        statement: |
          INSERT INTO ticket DEFAULT VALUES
    - name: totalRows
      systems: [conventional]
      sql: { as: admin, statement: "SELECT FROM ticket" }

  claims:
    - id: two-writes-for-each-create
      systems: [bare]
      statement: Each sequential create needs two etcd writes.
      otherwise: Each sequential create needs one etcd write.
      problem: confirmed
      needs: [sequential.outcomes.applied == 100]
      confirmed: after.revision - before.revision >= 200
      refuted: after.revision - before.revision <= 120
      threshold: >-
        Each write raises etcd's revision by one. The API servers add a few writes for their own Leases.
      expect: { bare: confirmed }

    - id: two-commits-for-each-insert
      systems: [conventional]
      statement: Each sequential insert needs two transactions.
      otherwise: Each sequential insert needs one transaction, which also updates the counter.
      problem: confirmed
      needs: [inserts.ok, used.number == 100.0]
      confirmed: idAfter.number - idBefore.number >= 200.0
      refuted: idAfter.number - idBefore.number <= 120.0
      threshold: >-
        As for etcd. PostgreSQL also writes two rows, but by design it commits them together.

    - id: creates-conflict
      systems: [bare]
      statement: With two API servers, some creates of different objects fail with 409 Conflict.
      otherwise: With two API servers, all creates of different objects succeed.
      problem: confirmed
      needs: [first.answered + second.answered == 200]
      confirmed: first.outcomes.conflict + second.outcomes.conflict > 0
      refuted: first.outcomes.applied + second.outcomes.applied == 200
      threshold: >-
        Each API server has four clients. It retries the update of the quota three times, and then
        returns the conflict to the client.

    - id: concurrent-creates-share-the-write
      systems: [bare]
      statement: Concurrent creates on one API server share updates of the quota.
      otherwise: Concurrent creates on one API server need two etcd writes each, too.
      problem: never
      arms: [problem]
      needs: [concurrent.outcomes.applied == 100]
      confirmed: afterConcurrent.revision - after.revision < 200
      refuted: afterConcurrent.revision - after.revision >= 200
      expect: { bare: confirmed }

    - id: the-limit-holds
      systems: [bare]
      statement: The API server rejects creates beyond the limit of 500 objects.
      otherwise: The namespace has more than 500 objects.
      control: true
      confirmed: total.count <= 500 && excess.outcomes.denied > 0
      refuted: total.count > 500

    - id: the-row-limit-holds
      systems: [conventional]
      statement: Eight concurrent clients fill the table to exactly 500 rows.
      otherwise: The table has more than 500 rows.
      control: true
      confirmed: totalRows.rows == 500
      refuted: totalRows.rows > 500
