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
    A ResourceQuota limits a namespace to 500 custom resources. The API server updates the quota's
    status before it stores a new object. How many etcd writes do 100 creates need, one after the other
    and 16 at once? Do creates fail when two API servers update the same quota? No controller manager
    runs, so kab writes the first status of the quota.
  evidence:
    - says: Creates fail with a conflict on the ResourceQuota
      url: https://github.com/kubernetes/kubernetes/issues/67761
  mitigation: >-
    Keep a limit, because it protects etcd, and plan for the second write. If clients can use numbered
    names, limit the names with an admission policy instead. Not tested: retry creates that fail with a
    conflict on the quota.
  impact: cost
  affects: { when: a ResourceQuota counts objects that clients create often }
  headline: { what: writes to etcd for 100 sequential creates, value: after.revision - before.revision }
  noBaseline: >-
    PostgreSQL has no quota for rows. Not tested: a trigger that counts them in the transaction of
    each insert.
  tier: quick
  systems: [bare]
  cluster: { apiserver: { replicas: 2 } }
  entity:
    manifest:
      apiVersion: apiextensions.k8s.io/v1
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
    template: { spec: { text: "{text}" } }

  remedies:
    - name: numbered-names
      what: Replace the quota with an admission policy that allows only 500 different names.
      cost: Clients must find a free name, and the name cannot be a key of the application.
      managed: true
      expect: refuted

  steps:
    - name: quota
      arms: [problem]
      apply:
        manifests:
          - apiVersion: v1
            kind: ResourceQuota
            metadata: { name: tickets }
            spec: { hard: { count/tickets.shop.example.com: "500" } }
    - name: counted
      arms: [problem]
      request:
        as: admin
        method: PATCH
        path: "/api/v1/namespaces/{namespace}/resourcequotas/tickets/status"
        body:
          status:
            hard: { count/tickets.shop.example.com: "500" }
            used: { count/tickets.shop.example.com: "0" }
    - name: policy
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
      wait: { until: elapsed, atMost: 3s }

    - name: before
      etcd: status
    - name: sequential
      request:
        method: POST
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/tickets"
        body: { apiVersion: shop.example.com/v1, kind: Ticket, metadata: { name: "a-{i}" } }
        repeat: 100
    - name: after
      etcd: status
    - name: concurrent
      request:
        method: POST
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/tickets"
        body: { apiVersion: shop.example.com/v1, kind: Ticket, metadata: { name: "b-{i}" } }
        repeat: 100
        inFlight: 16
    - name: afterConcurrent
      etcd: status

    - name: first
      request:
        method: POST
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/tickets"
        body: { apiVersion: shop.example.com/v1, kind: Ticket, metadata: { name: "c-{i}" } }
        repeat: 100
        inFlight: 4
    - name: second
      parallel: true
      request:
        method: POST
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/tickets"
        body: { apiVersion: shop.example.com/v1, kind: Ticket, metadata: { name: "d-{i}" } }
        repeat: 100
        inFlight: 4
        server: 1

    # More objects than the limit allows, even if all creates through two API servers failed.
    - name: excess
      request:
        method: POST
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/tickets"
        body: { apiVersion: shop.example.com/v1, kind: Ticket, metadata: { name: "e-{i}" } }
        repeat: 310
        inFlight: 8
    - name: total
      request: { path: "/apis/shop.example.com/v1/namespaces/{namespace}/tickets", select: /items }

  claims:
    - id: two-writes-for-each-create
      statement: Each sequential create needs two etcd writes.
      otherwise: Each sequential create needs one etcd write.
      problem: confirmed
      needs: [sequential.outcomes.applied == 100]
      confirmed: after.revision - before.revision >= 200
      refuted: after.revision - before.revision <= 120
      threshold: >-
        Each write raises etcd's revision by one. The API servers add a few writes for their own Leases.
      expect: { bare: confirmed }

    - id: creates-conflict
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
      statement: Concurrent creates on one API server share updates of the quota.
      otherwise: Concurrent creates on one API server need two etcd writes each, too.
      problem: never
      arms: [problem]
      needs: [concurrent.outcomes.applied == 100]
      confirmed: afterConcurrent.revision - after.revision < 200
      refuted: afterConcurrent.revision - after.revision >= 200
      expect: { bare: confirmed }

    - id: the-limit-holds
      statement: The API server rejects creates beyond the limit of 500 objects.
      otherwise: The namespace has more than 500 objects.
      control: true
      confirmed: total.count <= 500 && excess.outcomes.denied > 0
      refuted: total.count > 500
