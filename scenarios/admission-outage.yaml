# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: admission-outage
  title: If the validating webhook fails, writes fail or skip validation
  summary: What still works if an admission webhook fails?
spec:
  risk: admission-outage
  severity: major
  question: >-
    The only replica of the application's webhook crashes. A client then sends 20 valid and 20 invalid
    creates. Do valid ones fail (best practice: policy `Fail`), or are invalid ones stored (original
    design: `Ignore`)? And what does another webhook for all kinds block if its Service was deleted?
  evidence:
    - says: During an upgrade, a misconfigured webhook made a cluster recreate all its nodes in a loop
      url: https://blog.jetstack.io/blog/gke-webhook-outage/
  mitigation: >-
    Validate with a schema and a ValidatingAdmissionPolicy, which run inside the API server. Not tested:
    if you need a webhook, run several replicas, use a short timeout, and select only your own kinds.
  impact: outage
  affects: { when: you validate in an admission webhook }
  headline:
    what: valid creates that failed without a running webhook (in the original design, invalid ones stored)
    value: createRefused.attempts - createRefused.outcomes.applied
    of: createRefused.attempts
    for: { naive: invalidRefused.outcomes.applied + 0 }
    better: lower
  remedies:
    - name: admission-policy
      what: >-
        Replace the webhook with the CRD's schema and a ValidatingAdmissionPolicy. They run inside the API
        server, so this test has no process to kill.
      cost: >-
        Rules must be CEL, and cannot call other services or read the clock. Webhooks of other applications
        can still fail.
      managed: true
      system: hardenedPolicy
      expect: refuted
  noBaseline: PostgreSQL validates with constraints inside the database, so there is no separate process to kill.
  picture:
    shows: Clients create objects before and after the only replica of the webhook crashes.
    note: With CEL rules, there is no webhook that could crash.
    setups:
      - { label: "A webhook with failurePolicy: Fail", in: hardened }
      - { label: "A webhook with failurePolicy: Ignore", in: naive }
      - { label: CEL rules instead of a webhook, in: hardenedPolicy }
    steps:
      - { label: "The validating webhook runs" }
      - { label: Valid creates, value: calm, harm: fails }
      - { label: An invalid create, value: invalid, harm: works }
      - { label: The webhook crashes }
      - { label: Valid creates, value: createRefused, harm: fails }
      - { label: Invalid creates, value: invalidRefused, harm: works }
  tier: quick
  systems: [naive, hardened, hardenedPolicy]
  # Speed and durability of etcd do not matter here.
  cluster: { etcd: { fsync: false } }
  toleratedExits: [webhook]
  # The original application's webhook accepts every write.
  defects: { alwaysValid: false }

  steps:
    - name: calm
      request:
        via: apiserver
        method: POST
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos"
        body: { apiVersion: k8sasbackend.com/v1, kind: Todo, metadata: { name: "calm-{i}" }, spec: { message: all is well, when: "2030-01-01T00:00:00Z" } }
        repeat: 3
    - name: invalid
      request:
        via: apiserver
        method: POST
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos"
        body: { apiVersion: k8sasbackend.com/v1, kind: Todo, metadata: { name: invalid-1 }, spec: { message: long ago, when: "1999-01-01T00:00:00Z" } }

    # Nothing listens at its address.
    - name: killed
      systems: [naive, hardened]
      fault: { kill: webhook }
    - name: createRefused
      request:
        via: apiserver
        method: POST
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos"
        body: { apiVersion: k8sasbackend.com/v1, kind: Todo, metadata: { name: "valid-{i}" }, spec: { message: no connection, when: "2030-01-01T00:00:00Z" } }
        repeat: 20
    - name: invalidRefused
      request:
        via: apiserver
        method: POST
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos"
        body: { apiVersion: k8sasbackend.com/v1, kind: Todo, metadata: { name: "unchecked-{i}" }, spec: { message: long ago, when: "1999-01-01T00:00:00Z" } }
        repeat: 20
    # The schema allows this date. Only the webhook or the policy limits how far an update postpones a Todo.
    - name: postponed
      request:
        via: apiserver
        method: PATCH
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/calm-1"
        body: { spec: { when: "2090-01-01T00:00:00Z" } }
    - name: back
      systems: [naive, hardened]
      fault: { restart: webhook }

    # Another application's webhook for all kinds.
    - name: account
      systems: [hardened]
      apply:
        manifests:
          - { apiVersion: v1, kind: ServiceAccount, metadata: { name: robot, namespace: default } }
          - { apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: { name: node, namespace: kube-node-lease } }
    - name: everything
      systems: [hardened]
      apply:
        manifests:
          - apiVersion: admissionregistration.k8s.io/v1
            kind: ValidatingWebhookConfiguration
            metadata: { name: everything.kab.dev }
            webhooks:
              - name: everything.kab.dev
                admissionReviewVersions: [v1]
                sideEffects: None
                clientConfig: { service: { namespace: default, name: deleted } }
                rules: [{ apiGroups: ["*"], apiVersions: ["*"], operations: ["*"], resources: ["*/*"] }]
    - name: heartbeat
      systems: [hardened]
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: /apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/node
        body: { spec: { renewTime: "2030-01-01T00:00:00.000000Z" } }
        until: { status: 500, atMost: 30s }
    - name: token
      systems: [hardened]
      request:
        via: apiserver
        as: admin
        method: POST
        path: "/api/v1/namespaces/default/serviceaccounts/robot/token"
        body: { apiVersion: authentication.k8s.io/v1, kind: TokenRequest, spec: {} }
    - name: review
      systems: [hardened]
      request:
        via: apiserver
        as: admin
        method: POST
        path: /apis/authorization.k8s.io/v1/selfsubjectaccessreviews
        body: { apiVersion: authorization.k8s.io/v1, kind: SelfSubjectAccessReview, spec: { resourceAttributes: { verb: get, resource: pods } } }
    - name: read
      systems: [hardened]
      request: { via: apiserver, as: admin, path: "/api/v1/namespaces/default/serviceaccounts/robot" }
    - name: removed
      systems: [hardened]
      request:
        via: apiserver
        as: admin
        method: DELETE
        path: /apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations/everything.kab.dev

  claims:
    - id: writes-fail-or-skip-validation
      statement: Without a running webhook, the API server rejects valid creates or stores invalid ones.
      otherwise: Without a running webhook, the API server stores valid creates and rejects invalid ones.
      problem: confirmed
      needs: [createRefused.answered == 20, invalidRefused.answered == 20]
      confirmed: createRefused.outcomes.applied < 20 || invalidRefused.outcomes.applied > 0
      refuted: createRefused.outcomes.applied == 20 && invalidRefused.outcomes.applied == 0
      threshold: One wrong result confirms this. The system with policies has no webhook, so kab kills nothing there.
      expect: { naive: confirmed, hardened: confirmed, hardenedPolicy: refuted }

    - id: writes-fail
      statement: Without a running webhook, valid writes fail.
      otherwise: Without a running webhook, valid writes succeed.
      problem: confirmed
      needs: [calm.outcomes.applied == 3]
      confirmed: createRefused.status == 500
      refuted: createRefused.status == 201
      expect: { naive: refuted, hardened: confirmed, hardenedPolicy: refuted }

    - id: validation-is-skipped
      statement: Without a running webhook, invalid data are stored.
      otherwise: Without a running webhook, invalid data are still rejected.
      problem: confirmed
      needs: [invalidRefused.answered == 20]
      confirmed: invalidRefused.status == 201
      refuted: invalidRefused.status != 201
      threshold: In both hardened systems, the CRD's schema rejects these creates (422) before validating admission.
      expect: { naive: confirmed, hardened: refuted, hardenedPolicy: refuted }

    - id: the-webhooks-rule-is-skipped
      statement: Without a running webhook, an update is stored that only the webhook's rule forbids.
      otherwise: An update that only the webhook's rule forbids is still rejected, by the policy or with an error.
      problem: confirmed
      needs: [postponed.status != 404]
      confirmed: postponed.status == 200
      refuted: postponed.status >= 400
      expect: { naive: confirmed, hardened: refuted, hardenedPolicy: refuted }

    - id: one-webhook-blocks-the-cluster
      systems: [hardened]
      statement: A failed webhook for all kinds blocks the renewal of a node's Lease, and new tokens.
      otherwise: A failed webhook for all kinds does not block the renewal of a node's Lease.
      problem: confirmed
      needs: [read.status == 200]
      confirmed: heartbeat.status == 500 && token.status == 500
      refuted: heartbeat.status == 200
      expect: { hardened: confirmed }

    # Until Kubernetes 1.36, it does.
    - id: one-webhook-blocks-permission-checks
      systems: [hardened]
      statement: A failed webhook for all kinds blocks permission checks.
      otherwise: A failed webhook for all kinds does not block permission checks.
      problem: confirmed
      needs: [heartbeat.status == 500]
      confirmed: review.status == 500
      refuted: review.status == 201

    - id: it-can-be-removed
      systems: [hardened]
      statement: An administrator can still delete the webhook's configuration.
      otherwise: Not even an administrator can delete the webhook's configuration.
      problem: refuted
      needs: [heartbeat.status == 500]
      confirmed: removed.status == 200
      refuted: removed.status == 500
      expect: { hardened: confirmed }

    - id: it-works-before
      statement: While the validation works, valid writes succeed and invalid ones are rejected.
      otherwise: Valid writes fail, or invalid ones succeed, although the validation works.
      control: true
      needs: [invalid.answered == 1]
      confirmed: calm.outcomes.applied == 3 && invalid.status != 201
      refuted: calm.outcomes.applied < 3 || invalid.status == 201
