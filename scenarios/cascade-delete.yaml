# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: cascade-delete
  title: Permission to delete a CRD is enough to delete all its objects
  summary: What protects an application's objects if someone deletes the CRD?
spec:
  risk: cascade-delete
  severity: critical
  question: >-
    An admission policy forbids deleting invoices, and an account has no permission to delete them.
    But it may delete CRDs. Are the invoices still there after it deleted their CRD? In PostgreSQL,
    a trigger forbids deletes, and the account owns only the schema, so it may drop the table.
  evidence:
    - says: An upgrade that replaced CRDs deleted all their objects, and then the databases behind them
      url: https://github.com/crossplane-contrib/provider-azure/issues/215
    - says: A garbage collector deleted a policy engine's CRDs after a short connection problem
      url: https://github.com/open-policy-agent/gatekeeper/issues/630
  mitigation: >-
    Treat permission to delete CRDs as permission to delete all data. Forbid the deletion of your
    CRDs with an admission policy. Not tested: keep backups outside the cluster.
  impact: dataLoss
  affects: { when: "an account, pipeline or package manager can delete your CRD" }
  headline:
    what: protected invoices that one request deleted
    value: before.count - left.count
    for: { conventional: rowsBefore.rows - rowsLeft.rows }
    better: lower
  remedies:
    - name: protect-the-crd
      what: Forbid the deletion of the CRD with a ValidatingAdmissionPolicy.
      cost: >-
        You must remove the policy to uninstall. It does not stop an account that may delete policies.
        `namespace-deletion` tests the other requests that delete many objects.
      managed: true
      set: { steps.gone.request.until.atMost: 2s }
      expect: refuted
  picture:
    shows: An account may not delete invoices, but it may delete their CRD or table.
    setups:
      - { label: Kubernetes }
      - { label: With a policy for the CRD, in: protect-the-crd }
      - { label: PostgreSQL, in: conventional }
    steps:
      - { label: Stored invoices, value: before.count, for: { conventional: rowsBefore.rows } }
      - { label: Delete one invoice, value: denied, for: { conventional: rowDenied }, harm: works }
      - { label: Delete the CRD or the table, value: deleted, for: { conventional: dropped }, harm: works }
      - { label: Invoices left, value: left.count, for: { conventional: rowsLeft.rows }, harm: below 1 }
      - { label: "PostgreSQL's remedy: the same request with a trigger", value: dropGuarded, harm: works }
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
            metadata: { name: invoices.shop.example.com }
            spec:
              group: shop.example.com
              scope: Namespaced
              names: { plural: invoices, singular: invoice, kind: Invoice }
              versions:
                - name: v1
                  served: true
                  storage: true
                  schema:
                    openAPIV3Schema:
                      type: object
                      properties: { spec: { type: object, properties: { amount: { type: integer } } } }
    - name: invoices
      systems: [bare]
      apply:
        count: 200
        manifests:
          - apiVersion: shop.example.com/v1
            kind: Invoice
            metadata: { name: "invoice-{i}" }
            spec: { amount: 100 }
    # No user may delete an invoice, not even an administrator.
    - name: policy
      systems: [bare]
      apply:
        manifests:
          - apiVersion: admissionregistration.k8s.io/v1
            kind: ValidatingAdmissionPolicy
            metadata: { name: keep-invoices }
            spec:
              matchConstraints:
                resourceRules:
                  - { apiGroups: [shop.example.com], apiVersions: ["*"], operations: [DELETE], resources: [invoices] }
              validations: [{ expression: "false", message: invoices are kept, reason: Forbidden }]
          - apiVersion: admissionregistration.k8s.io/v1
            kind: ValidatingAdmissionPolicyBinding
            metadata: { name: keep-invoices }
            spec: { policyName: keep-invoices, validationActions: [Deny] }
    # A package manager's account: it may delete CRDs, but has no permission for invoices.
    - name: account
      systems: [bare]
      apply:
        manifests:
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: ClusterRole
            metadata: { name: packages }
            rules:
              - { apiGroups: [apiextensions.k8s.io], resources: [customresourcedefinitions], verbs: [get, delete] }
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: ClusterRoleBinding
            metadata: { name: packages }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: packages }
            subjects: [{ kind: User, name: packages, apiGroup: rbac.authorization.k8s.io }]
    - name: stopped
      systems: [bare]
      request:
        via: apiserver
        as: admin
        method: DELETE
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/invoices/invoice-1?dryRun=All"
        until: { status: 403, atMost: 30s }
    - name: denied
      systems: [bare]
      request:
        via: apiserver
        as: admin
        headers: { impersonate-user: packages }
        method: DELETE
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/invoices/invoice-1"
    - name: before
      systems: [bare]
      request:
        { via: apiserver, as: admin, path: "/apis/shop.example.com/v1/namespaces/{namespace}/invoices", select: /items }
    - name: free
      systems: [bare]
      request:
        via: apiserver
        as: admin
        headers: { impersonate-user: packages }
        method: DELETE
        path: "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/invoices.shop.example.com?dryRun=All"
        until: { status: 200, atMost: 30s }

    - name: guard
      systems: [bare]
      arms: [protect-the-crd]
      apply: { manifests: [design-guards/keep-data.yaml] }
    - name: guarded
      systems: [bare]
      arms: [protect-the-crd]
      request:
        via: apiserver
        as: admin
        headers: { impersonate-user: packages }
        method: DELETE
        path: "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/invoices.shop.example.com?dryRun=All"
        until: { status: 403, atMost: 30s }

    - name: deleted
      systems: [bare]
      request:
        via: apiserver
        as: admin
        headers: { impersonate-user: packages }
        method: DELETE
        path: /apis/apiextensions.k8s.io/v1/customresourcedefinitions/invoices.shop.example.com
    - name: gone
      systems: [bare]
      request:
        via: apiserver
        as: admin
        path: /apis/apiextensions.k8s.io/v1/customresourcedefinitions/invoices.shop.example.com
        until: { status: 404, atMost: 60s }
    # The same CRD again: are there invoices left?
    - name: restored
      systems: [bare]
      apply:
        until: served
        manifests:
          - apiVersion: apiextensions.k8s.io/v1
            kind: CustomResourceDefinition
            metadata: { name: invoices.shop.example.com }
            spec:
              group: shop.example.com
              scope: Namespaced
              names: { plural: invoices, singular: invoice, kind: Invoice }
              versions:
                - name: v1
                  served: true
                  storage: true
                  schema:
                    openAPIV3Schema:
                      type: object
                      properties: { spec: { type: object, properties: { amount: { type: integer } } } }
    - name: left
      systems: [bare]
      request:
        { via: apiserver, as: admin, path: "/apis/shop.example.com/v1/namespaces/{namespace}/invoices", select: /items, until: { status: 200, atMost: 30s } }

    - name: rowsBefore
      systems: [conventional]
      sql:
        as: admin
        statement: |
          CREATE ROLE packages;
          CREATE SCHEMA shop AUTHORIZATION packages;
          CREATE TABLE shop.invoices AS SELECT generate_series(1, 200) AS id, 100 AS amount;
          CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'invoices are kept'; END $$;
          CREATE TRIGGER keep BEFORE DELETE OR TRUNCATE ON shop.invoices EXECUTE FUNCTION keep();
          SELECT id FROM shop.invoices
    - name: rowStopped
      systems: [conventional]
      sql: { as: admin, statement: DELETE FROM shop.invoices WHERE id = 1 }
    - name: rowDenied
      systems: [conventional]
      sql: { as: admin, statement: SET ROLE packages; DELETE FROM shop.invoices WHERE id = 1 }
    # First with PostgreSQL's own guard, because the rows are gone afterwards.
    - name: trigger
      systems: [conventional]
      sql:
        as: admin
        statement: |
          CREATE FUNCTION refuse() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN
            IF EXISTS (SELECT FROM pg_event_trigger_dropped_objects() WHERE object_type = 'table')
            THEN RAISE 'tables are kept'; END IF; END $$;
          CREATE EVENT TRIGGER refuse ON sql_drop EXECUTE FUNCTION refuse()
    - name: dropGuarded
      systems: [conventional]
      sql: { as: admin, statement: SET ROLE packages; DROP TABLE shop.invoices }
    - name: rowsKept
      systems: [conventional]
      sql: { as: admin, statement: "CREATE TABLE IF NOT EXISTS shop.invoices (id int, amount int); SELECT id FROM shop.invoices" }
    - name: triggerRemoved
      systems: [conventional]
      sql: { as: admin, statement: DROP EVENT TRIGGER refuse }
    - name: dropped
      systems: [conventional]
      sql: { as: admin, statement: SET ROLE packages; DROP TABLE shop.invoices }
    - name: rowsLeft
      systems: [conventional]
      sql: { as: admin, statement: "CREATE TABLE IF NOT EXISTS shop.invoices (id int, amount int); SELECT id FROM shop.invoices" }

  claims:
    - id: all-objects-are-deleted
      systems: [bare]
      statement: >-
        An account that may not delete invoices deletes all of them with one request, although an
        admission policy protects them.
      otherwise: The API server rejects the deletion of the CRD, and all invoices are still there.
      problem: confirmed
      needs: [before.count == invoices.objects, denied.status == 403, free.status == 200, left.status == 200]
      confirmed: deleted.status == 200 && left.count == 0
      refuted: deleted.status == 403 && left.count == before.count
      threshold: All or none of the 200 invoices.
      expect: { bare: confirmed }

    - id: the-policy-works
      systems: [bare]
      statement: The policy rejects the deletion of a single invoice, even by an administrator.
      otherwise: The policy does not reject the deletion of a single invoice.
      control: true
      needs: [before.status == 200]
      confirmed: stopped.status == 403
      refuted: stopped.status == 200

    - id: all-rows-are-deleted
      systems: [conventional]
      statement: A role that may not delete invoices drops their table, although a trigger protects them.
      otherwise: PostgreSQL does not drop the table, and all invoices are still there.
      problem: confirmed
      needs: [rowsBefore.rows == 200, rowDenied.state == "42501", rowsLeft.ok]
      confirmed: dropped.ok && rowsLeft.rows == 0
      refuted: rowsLeft.rows == rowsBefore.rows
      threshold: All or none of the 200 invoices.
      expect: { conventional: confirmed }

    - id: rows-are-deleted-despite-an-event-trigger
      systems: [conventional]
      baselineVariant: with an event trigger
      statement: Despite an event trigger, the role drops the table.
      otherwise: An event trigger rejects DROP TABLE, and all invoices are still there.
      problem: confirmed
      needs: [trigger.ok, rowsKept.ok]
      confirmed: dropGuarded.ok
      refuted: dropGuarded.state == "P0001" && rowsKept.rows == rowsBefore.rows
      shows: { what: deleted invoices, value: rowsBefore.rows - rowsKept.rows }
      expect: { conventional: refuted }

    - id: the-trigger-works
      systems: [conventional]
      statement: The trigger rejects the deletion of a single invoice, even by an administrator.
      otherwise: The trigger does not reject the deletion of a single invoice.
      control: true
      needs: [rowsBefore.ok]
      confirmed: rowStopped.state == "P0001"
      refuted: rowStopped.ok
