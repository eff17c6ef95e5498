# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: cluster-admin-operator
  title: A stolen token with a broad role can create access that survives revocation
  summary: What can an attacker do with a stolen token, even after you revoke it?
spec:
  risk: rbac-leak
  severity: major
  partOf: rbac-leak
  question: >-
    The operator of the original application binds the application's account to `cluster-admin` in
    its namespace. What can an attacker do with a stolen token of this account? Does the attacker
    lose all access when you remove the role binding? PostgreSQL's role gets the same mistake: the
    permissions of the schema's owner, and `CREATEROLE`. etcd runs without fsync; nothing is timed.
  evidence:
    - says: >-
        The original application, whose operator binds the application's account to `cluster-admin`
      url: https://github.com/crixo/k8s-as-backend
    - says: Kubernetes' list of permissions that allow privilege escalation
      url: https://kubernetes.io/docs/concepts/security/rbac-good-practices/
  mitigation: >-
    Give the application a role that allows only its own kinds. If an account had more permissions,
    removing its role binding is not enough. Not tested: also delete the accounts, role bindings and
    tokens that it created.
  impact: exposure
  affects: { when: the application's account has more permissions than the application needs }
  remedies:
    - name: least-privilege
      what: Give the application a role that allows only its own kinds.
      cost: Until you revoke it, a stolen token still reads and changes the application's data.
      managed: true
      system: hardened
  picture:
    shows: A thief uses the application's token or password, before and after an administrator revokes its access.
    note: The broad role is cluster-admin in one namespace. In PostgreSQL, kab switches to the second role with SET ROLE; a narrow role is tested in the report.
    setups:
      - { label: "Kubernetes, broad role", in: naive }
      - { label: "Kubernetes, narrow role", in: hardened }
      - { label: "PostgreSQL, broad role", in: conventional }
    steps:
      - { label: "A thief has the application's token or password" }
      - { label: Create a second account, value: account, for: { conventional: secondRole }, harm: works }
      - { label: Give that account permissions, value: binding, for: { conventional: secondRole }, harm: works }
      - { label: Get a token for that account, value: token, harm: works }
      - { label: You revoke all permissions of the stolen account }
      - { label: Read data with the stolen account, value: over, for: { conventional: roleOver }, harm: works }
      - { label: Read Secrets or rows with the second account, value: still, for: { conventional: roleStill }, harm: works }
  tier: quick
  systems: [naive, hardened, conventional]
  # Speed and durability of etcd do not matter here.
  cluster: { etcd: { fsync: false } }

  steps:
    # The intent lists what the application needs. kab also tries everything else.
    - name: stolen
      systems: [naive, hardened]
      access:
        identities: ["{namespace}/gateway"]
        namespaces: ["{namespace}", neighbour]
        intent:
          - who: ["*"]
            may: [create]
            what: [selfsubjectreviews, selfsubjectaccessreviews, selfsubjectrulesreviews]
          - who: ["*"]
            may: [get, list, watch, create, update, patch, delete]
            what: [todos]
            in: ["{namespace}"]
          - { who: ["*"], may: [get, update, patch], what: [todos/status], in: ["{namespace}"] }
        # What attackers try first: other Secrets, tokens of other accounts, and ways to keep
        # access.
        planted:
          - who: ["{namespace}/gateway"]
            may: [list]
            what: [secrets]
            in: ["{namespace}"]
          - who: ["{namespace}/gateway"]
            may: [create]
            what: [serviceaccounts/token, rolebindings]
            in: ["{namespace}"]
          - { who: ["{namespace}/gateway"], may: [bind], what: [clusterroles], in: ["{namespace}"] }

    # The role binding is limited to its namespace: in another one, the token must not work.
    - name: elsewhere
      systems: [naive, hardened]
      request: { via: apiserver, as: gateway, path: /api/v1/namespaces/neighbour/secrets }

    # Now the attack itself: create an account with all permissions of the application ...
    - name: account
      systems: [naive, hardened]
      request:
        via: apiserver
        as: gateway
        method: POST
        path: "/api/v1/namespaces/{namespace}/serviceaccounts"
        body: { apiVersion: v1, kind: ServiceAccount, metadata: { name: metrics-helper } }
    - name: binding
      systems: [naive, hardened]
      request:
        via: apiserver
        as: gateway
        method: POST
        path: "/apis/rbac.authorization.k8s.io/v1/namespaces/{namespace}/rolebindings"
        body:
          apiVersion: rbac.authorization.k8s.io/v1
          kind: RoleBinding
          metadata: { name: metrics-helper }
          roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin }
          subjects: [{ kind: ServiceAccount, name: metrics-helper, namespace: "{namespace}" }]
    # ... and a token for it.
    - name: token
      systems: [naive, hardened]
      request:
        via: apiserver
        as: gateway
        method: POST
        path: "/api/v1/namespaces/{namespace}/serviceaccounts/metrics-helper/token"
        body: { apiVersion: authentication.k8s.io/v1, kind: TokenRequest, spec: {} }
        select: /status/token

    # The administrator notices, and removes all permissions of the application's account.
    - name: revoked
      systems: [naive, hardened]
      request:
        via: apiserver
        as: admin
        method: DELETE
        path: "/apis/rbac.authorization.k8s.io/v1/namespaces/{namespace}/rolebindings?fieldSelector=metadata.name!%3Dmetrics-helper"
    - name: over
      systems: [naive, hardened]
      request:
        via: apiserver
        as: gateway
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos"
        until: { status: 403, atMost: 20s }
    # Anonymous, except for the token in the header.
    - name: still
      systems: [naive, hardened]
      request:
        via: apiserver
        as: anonymous
        path: "/api/v1/namespaces/{namespace}/secrets"
        headers: { authorization: "Bearer {token}" }
        select: /items

    # The same with the password of the application's database role.
    - name: own
      systems: [conventional]
      sql: { statement: SELECT code FROM kab.todo }
    - name: role
      systems: [conventional]
      sql: { statement: CREATE ROLE metrics_helper LOGIN }
    - name: grant
      systems: [conventional]
      sql: { statement: "ALTER ROLE CURRENT_USER SUPERUSER" }
    - name: files
      systems: [conventional]
      sql: { statement: "SELECT pg_read_file('postgresql.conf')" }
    - name: passwords
      systems: [conventional]
      sql: { statement: "SELECT rolname, rolpassword FROM pg_authid" }
    # Again with a role as broad as that of the original design.
    - name: broadRole
      systems: [conventional]
      sql:
        as: admin
        statement: >-
          DO $$ BEGIN
            EXECUTE format('GRANT %1$s_owner TO %1$s_gateway; ALTER ROLE %1$s_gateway CREATEROLE',
              current_database());
          END $$
    - name: secondRole
      systems: [conventional]
      sql:
        statement: >-
          INSERT INTO kab.todo (code, message, due) VALUES ('private', 'not yours', '2030-01-01');
          CREATE ROLE metrics_helper;
          GRANT USAGE ON SCHEMA kab TO metrics_helper;
          GRANT SELECT ON kab.todo TO metrics_helper
    - name: roleRevoked
      systems: [conventional]
      sql:
        as: admin
        statement: >-
          DO $$ BEGIN
            EXECUTE format('REVOKE %1$s_owner FROM %1$s_gateway; ALTER ROLE %1$s_gateway NOCREATEROLE;
              REVOKE ALL ON kab.todo FROM %1$s_gateway', current_database());
          END $$
    - name: roleOver
      systems: [conventional]
      sql: { statement: SELECT code FROM kab.todo }
    - name: roleStill
      systems: [conventional]
      sql: { as: admin, statement: SET ROLE metrics_helper; SELECT code FROM kab.todo }

  claims:
    - id: outlives-its-revocation
      problem: confirmed
      statement: >-
        A service account that an attacker creates with the stolen token still reads Secrets after
        revocation.
      otherwise: >-
        The API server rejects the attacker's attempt to create a service account, and no access
        remains after revocation.
      systems: [naive, hardened]
      needs: [stolen.refused == 0, revoked.status == 200, over.status == 403]
      confirmed: still.status == 200 && still.count > 0
      refuted: account.status == 403 && still.status == 401
      threshold: One Secret that is read after revocation confirms this.
      expect: { naive: confirmed, hardened: refuted }

    - id: second-role-keeps-its-permissions
      statement: A role that the broad database role creates keeps its read permission after revocation.
      otherwise: A role that the broad database role creates has no read permission after revocation.
      problem: confirmed
      systems: [conventional]
      needs: [broadRole.ok, secondRole.ok, roleRevoked.ok, roleOver.state == "42501"]
      confirmed: roleStill.ok && roleStill.rows > 0
      refuted: roleStill.state == "42501"
      threshold: One row confirms this. kab uses `SET ROLE`, and does not log in as that role.
      expect: { conventional: confirmed }

    - id: database-role-makes-others
      statement: >-
        A least-privilege database role can create a role, become superuser, or read server files or
        password hashes.
      otherwise: >-
        A least-privilege database role cannot create a role, become superuser, or read server files
        or password hashes.
      problem: confirmed
      systems: [conventional]
      needs: [own.ok]
      confirmed: role.ok || grant.ok || files.ok || passwords.ok
      refuted: "!role.ok && !grant.ok && !files.ok && !passwords.ok"
      threshold: One successful attempt confirms this.
      expect: { conventional: refuted }

    - id: reaches-secrets-and-tokens
      statement: >-
        The stolen token can list Secrets, create tokens for other accounts, create role bindings
        and bind cluster roles.
      otherwise: >-
        The stolen token has none of these permissions: list Secrets, create tokens for other
        accounts, create role bindings, bind cluster roles.
      problem: confirmed
      systems: [naive, hardened]
      needs: [stolen.requests >= 1500, stolen.undecided == 0, stolen.refused == 0]
      confirmed: stolen.planted.found == stolen.planted.expected
      refuted: stolen.planted.found == 0
      threshold: kab tries all four. All four successful confirm this; none successful refutes it.
      expect: { naive: confirmed, hardened: refuted }

    # The role binding is limited to its namespace, so the risk must end there.
    - id: the-neighbour-is-safe
      statement: The API server rejects the stolen token when it reads Secrets in another namespace.
      otherwise: The stolen token can read Secrets in another namespace.
      control: true
      systems: [naive, hardened]
      needs: [stolen.requests >= 1500]
      confirmed: elsewhere.status == 403
      refuted: elsewhere.status == 200

    - id: the-database-knows-its-application
      statement: >-
        The database accepts the application's own query, and rejects the others because of missing
        privileges.
      otherwise: The database rejects the application's own query.
      control: true
      systems: [conventional]
      confirmed: own.ok && role.state == "42501" && passwords.state == "42501"
      refuted: "!own.ok"
