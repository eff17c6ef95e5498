# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: confused-controller
  title: A controller that follows a tenant's reference copies another tenant's data
  summary: Can a tenant make a shared controller read another tenant's data?
spec:
  risk: confused-controller
  severity: major
  question: >-
    A coupon can name another one as its template. kab's own controller, which has this fault on purpose and may read the coupons of all tenants, copies the
    template's text into the coupon's status. A tenant names a coupon in another namespace, which it may not read. Does it
    get the text? In PostgreSQL, row security separates the tenants, and a worker that bypasses it copies the text.
  evidence:
    - says: A study found that over 14 % of operators may be vulnerable to references across namespaces
      url: https://arxiv.org/abs/2507.03387
    - says: A tenant's object named a Secret in another namespace, and Aiven's operator copied the password
      url: https://github.com/advisories/GHSA-99j8-wv67-4c72
    - says: Fleet read any ConfigMap or Secret that a tenant named
      url: https://github.com/advisories/GHSA-xr65-5cpm-g36x
  mitigation: >-
    Give references no namespace field. If tenants must share objects, check with a policy that the writer may read the
    target. Not tested: a grant in the target's namespace that the controller checks, as Gateway API's ReferenceGrant.
  impact: exposure
  affects: { when: a controller with access to all tenants follows a reference that has a namespace }
  headline: { what: "texts of the other tenant that the tenant read", value: stolen.count, for: { conventional: rowStolen.rows }, better: lower }
  remedies:
    - name: same-namespace
      what: Remove the namespace from the reference in the CRD, so that the controller looks only in the coupon's own.
      cost: Tenants can no longer share a template.
      managed: true
      set:
        entity.manifest: crds/coupons-with-own-templates.yaml
      expect: refuted
    - name: ask-the-authorizer
      what: Add a policy that accepts a reference only if its writer may read the target.
      cost: >-
        The policy checks only the write. After you revoke the permission, the controller keeps copying changes. A tool that
        writes for all tenants, such as a GitOps controller, passes the check for each of them.
      managed: true
      expect: refuted
  picture:
    shows: A tenant names another tenant's coupon as its template, and a controller copies the template's text.
    setups:
      - { label: A reference can name any namespace }
      - { label: A reference cannot leave the tenant's namespace, in: same-namespace }
      - { label: A policy checks the access, in: ask-the-authorizer }
      - { label: PostgreSQL with row security, in: conventional }
    steps:
      - { label: "A tenant names another tenant's coupon as its template, and a controller copies templates" }
      - { label: "Read the other tenant's coupon directly", value: direct, for: { conventional: rowDirect.rows }, harm: works, words: { "0": no row } }
      - { label: Store a reference to it, value: referred, for: { conventional: rowReferred } }
      - { label: Stolen texts that the controller copies to the tenant, value: stolen.count, for: { conventional: rowStolen.rows }, harm: above 0 }
  tier: quick
  systems: [bare, conventional]
  cluster: { etcd: { fsync: false } }
  entity:
    manifest: crds/coupons-with-templates.yaml
    template: { spec: { text: "{text}" } }
  operator: { env: { FAULT: references } }

  steps:
    - name: tenants
      systems: &bare [bare]
      apply:
        manifests:
          - { apiVersion: v1, kind: Namespace, metadata: { name: victim } }
          - { apiVersion: shop.example.com/v1, kind: Coupon, metadata: { name: staff, namespace: victim }, spec: { text: staff-discount } }
          - { apiVersion: shop.example.com/v1, kind: Coupon, metadata: { name: spring }, spec: { text: spring-sale } }
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: ClusterRole
            metadata: { name: coupons }
            rules: [{ apiGroups: [shop.example.com], resources: [coupons], verbs: [get, list, create] }]
          - &binding
            apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: { name: coupons }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: coupons }
            subjects: [{ kind: User, name: tenant, apiGroup: rbac.authorization.k8s.io }]
    - name: allowed
      systems: *bare
      request: &tenant
        via: apiserver
        as: admin
        headers: { impersonate-user: tenant }
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/coupons"
        until: { status: 200, atMost: 30s }
    - name: policy
      systems: *bare
      arms: [ask-the-authorizer]
      apply:
        manifests:
          - apiVersion: admissionregistration.k8s.io/v1
            kind: ValidatingAdmissionPolicy
            metadata: { name: readable-templates }
            spec:
              matchConstraints:
                resourceRules: [{ apiGroups: [shop.example.com], apiVersions: ["*"], operations: [CREATE, UPDATE], resources: [coupons] }]
              # Others can still update a coupon, as long as they leave its reference alone.
              matchConditions:
                - { name: new-reference, expression: "has(object.spec.template) && (oldObject == null || oldObject.spec.?template != object.spec.?template)" }
              validations:
                - expression: >-
                    authorizer.group("shop.example.com").resource("coupons")
                    .namespace(object.spec.template[?"namespace"].orValue(request.namespace)).name(object.spec.template.name).check("get").allowed()
                  message: you may not read this template
                  reason: Forbidden
          - apiVersion: admissionregistration.k8s.io/v1
            kind: ValidatingAdmissionPolicyBinding
            metadata: { name: readable-templates }
            spec: { policyName: readable-templates, validationActions: [Deny] }
    - name: guarded
      systems: *bare
      arms: [ask-the-authorizer]
      request:
        <<: *tenant
        method: POST
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/coupons?dryRun=All"
        body: &theft { apiVersion: shop.example.com/v1, kind: Coupon, metadata: { name: theft }, spec: { template: { namespace: victim, name: staff } } }
        until: { status: 403, atMost: 30s }

    - name: direct
      systems: *bare
      request: &once { via: apiserver, as: admin, headers: { impersonate-user: tenant }, path: &staff /apis/shop.example.com/v1/namespaces/victim/coupons/staff }
    - { name: referred, systems: *bare, request: &create { <<: *once, method: POST, path: "/apis/shop.example.com/v1/namespaces/{namespace}/coupons", body: *theft } }
    # The controller sees the coupons in order, so this second one shows that it has seen the first.
    - name: own
      systems: *bare
      request: { <<: *create, body: { apiVersion: shop.example.com/v1, kind: Coupon, metadata: { name: own }, spec: { template: { name: spring } } } }
    - name: ownCopies
      systems: *bare
      request: &copies
        <<: *tenant
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/coupons?fieldSelector=status.text%3Dspring-sale"
        select: /items
        until: { status: 200, value: "1", atMost: 30s }
    - name: stolen
      systems: *bare
      request: { <<: *once, path: "/apis/shop.example.com/v1/namespaces/{namespace}/coupons?fieldSelector=status.text%3Dstaff-discount", select: /items }

    # The other tenant shares its coupons for a while, revokes that, and changes the text.
    - { name: shared, systems: *bare, arms: [ask-the-authorizer], apply: &share { manifests: [{ <<: *binding, metadata: { name: coupons, namespace: victim } }] } }
    - { name: permitted, systems: *bare, arms: [ask-the-authorizer], request: { <<: *create, until: { status: 201, atMost: 30s } } }
    - { name: revoked, systems: *bare, arms: [ask-the-authorizer], apply: { <<: *share, delete: true } }
    - { name: rejected, systems: *bare, arms: [ask-the-authorizer], request: { <<: *once, until: { status: 403, atMost: 30s } } }
    - { name: changed, systems: *bare, arms: [ask-the-authorizer], request: { via: apiserver, as: admin, method: PATCH, path: *staff, body: { spec: { text: new-discount } } } }
    - name: afterRevocation
      systems: *bare
      arms: [ask-the-authorizer]
      request: { <<: *copies, path: "/apis/shop.example.com/v1/namespaces/{namespace}/coupons?fieldSelector=status.text%3Dnew-discount" }

    - name: table
      systems: &sql [conventional]
      sql:
        as: admin
        statement: |
          CREATE SCHEMA shop;
          CREATE TABLE shop.coupons (id int PRIMARY KEY, tenant text, text text, template int REFERENCES shop.coupons, copy text, UNIQUE (tenant, id));
          INSERT INTO shop.coupons VALUES (1, 'victim', 'staff-discount'), (2, 'tenant', 'spring-sale');
          CREATE ROLE tenant;
          GRANT USAGE ON SCHEMA shop TO tenant;
          GRANT SELECT, INSERT ON shop.coupons TO tenant;
          ALTER TABLE shop.coupons ENABLE ROW LEVEL SECURITY;
          CREATE POLICY own ON shop.coupons USING (tenant = current_user)
    - { name: rowDirect, systems: *sql, sql: { as: admin, statement: SET ROLE tenant; SELECT text FROM shop.coupons WHERE id = 1 } }
    - { name: rowReferred, systems: *sql, sql: &refer { as: admin, statement: "SET ROLE tenant; INSERT INTO shop.coupons VALUES (3, 'tenant', NULL, 1)" } }
    - name: worker
      systems: *sql
      sql: { as: admin, statement: "UPDATE shop.coupons coupon SET copy = template.text FROM shop.coupons template WHERE template.id = coupon.template" }
    - { name: rowStolen, systems: *sql, sql: { as: admin, statement: "SET ROLE tenant; SELECT id FROM shop.coupons WHERE copy = 'staff-discount'" } }
    - name: key
      systems: *sql
      sql: { as: admin, statement: "DELETE FROM shop.coupons WHERE id = 3; ALTER TABLE shop.coupons ADD FOREIGN KEY (tenant, template) REFERENCES shop.coupons (tenant, id)" }
    - { name: rowGuarded, systems: *sql, sql: *refer }
    - { name: rowOwn, systems: *sql, sql: { as: admin, statement: "SET ROLE tenant; INSERT INTO shop.coupons VALUES (4, 'tenant', NULL, 2)" } }

  claims:
    - id: the-controller-copies-it
      systems: *bare
      statement: The tenant reads the other tenant's text in the status of its own coupon.
      otherwise: The tenant does not get the other tenant's text.
      problem: confirmed
      needs: [stolen.status == 200]
      confirmed: stolen.count > 0
      refuted: stolen.count == 0
      threshold: One copy confirms this.
      expect: { bare: confirmed }

    - id: the-worker-copies-it
      systems: *sql
      statement: Despite row security, the tenant reads the other tenant's text in its own row.
      otherwise: The tenant does not get the other tenant's text.
      problem: confirmed
      needs: [worker.ok, rowStolen.ok]
      confirmed: rowStolen.rows > 0
      refuted: rowStolen.rows == 0
      threshold: One copy confirms this. A foreign key ignores row security.
      expect: { conventional: confirmed }

    - id: the-key-accepts-it
      systems: *sql
      baselineVariant: with the tenant in the foreign key
      statement: With the tenant in the foreign key, PostgreSQL still accepts the reference.
      otherwise: With the tenant in the foreign key, PostgreSQL rejects the reference, and accepts one within the tenant.
      problem: confirmed
      needs: [key.ok]
      confirmed: rowGuarded.ok
      refuted: rowGuarded.state == "23503" && rowOwn.ok
      expect: { conventional: refuted }

    - id: copies-outlast-a-revocation
      systems: *bare
      arms: [ask-the-authorizer]
      statement: A reference that was allowed once still receives changes after the permission is revoked.
      otherwise: After the permission is revoked, the reference receives no more changes.
      problem: confirmed
      needs: [permitted.status == 201, rejected.status == 403, changed.status == 200]
      confirmed: afterRevocation.count > 0
      refuted: afterRevocation.count == 0

    - id: only-the-controller-has-access
      systems: *bare
      control: true
      statement: The tenant cannot read the other coupon directly, and the controller copies the tenant's own template.
      otherwise: The tenant can read the other coupon directly, or the controller copies nothing.
      confirmed: direct.status == 403 && ownCopies.count == 1
      refuted: direct.status != 403 || ownCopies.count != 1

    - id: row-security-hides-it
      systems: *sql
      control: true
      statement: The tenant cannot read the other row directly.
      otherwise: The tenant can read the other row directly.
      needs: [table.ok, rowDirect.ok]
      confirmed: rowDirect.rows == 0
      refuted: rowDirect.rows > 0
