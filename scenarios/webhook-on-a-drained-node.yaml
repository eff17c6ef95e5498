# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: webhook-on-a-drained-node
  title: Draining the node of a webhook's only replica causes failed or unvalidated writes
  summary: Do writes fail or skip validation while you drain a node?
spec:
  risk: admission-outage
  question: >-
    kab drains the node with the only replica of the webhook that validates the application's writes, as each upgrade does. Do writes fail in the meantime, or does the API server
    store them without validation? Clients send 20 creates/s directly to the API server for 30 s, and do
    not retry. The count depends on how fast the new pod starts; its image is already on the node.
  evidence:
    - says: A simple admission webhook caused a cluster outage during an upgrade of the nodes
      url: https://www.jetstack.io/blog/gke-webhook-outage/
  mitigation: >-
    Use a ValidatingAdmissionPolicy, which does not depend on a node. Not tested: several replicas of
    the webhook on different nodes, with a PodDisruptionBudget.
  remedies:
    - name: admission-policy
      what: Validate with a ValidatingAdmissionPolicy instead of a webhook.
      cost: >-
        The rules must be written in CEL. This arm has no webhook, so kab drains the gateway's node.
        The measured writes do not pass through the gateway.
      managed: true
      system: hardenedPolicy
  noBaseline: PostgreSQL validates writes itself. Draining the node of the database is not tested.
  partOf: admission-outage
  severity: minor
  impact: outage
  affects: { when: a webhook validates writes }
  headline:
    what: writes that got an error or no response in the 30 s around the drain
    value: maintained.ops.failed + maintained.ops.indeterminate
    of: maintained.ops.sent
  tier: quick
  systems: [naive, hardened, hardenedPolicy]
  cluster: { provider: kind, workers: 2, etcd: { fsync: false } }
  # The drain evicts these processes, and Kubernetes replaces them.
  toleratedExits: [gateway, webhook, informer, operator]

  steps:
    # Control check: while all nodes run, every write is validated.
    - name: calm
      load: { rate: 20/s, duration: 5s, via: apiserver }
    - name: made
      systems: [hardenedPolicy]
      request:
        via: apiserver
        method: POST
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos"
        body:
          apiVersion: k8sasbackend.com/v1
          kind: Todo
          metadata: { name: due }
          spec: { message: buy milk, when: "2030-01-01T00:00:00Z" }
    # The writes race with the start of the new pod, and with the update of its Service.
    - name: maintained
      chance: true
      load: { rate: 20/s, duration: 30s, via: apiserver, deadline: 15s }
    - name: drained
      systems: [naive, hardened]
      parallel: true
      after: 3s
      fault: { node: { name: webhook, becomes: drained } }
    # This system has no webhook, so kab drains the gateway's node.
    - name: drainedToo
      systems: [hardenedPolicy]
      parallel: true
      after: 3s
      fault: { node: { name: gateway, becomes: drained } }
    # The schema allows this date. Only the policy limits how far an update postpones a Todo.
    - name: postponed
      systems: [hardenedPolicy]
      parallel: true
      request:
        via: apiserver
        method: PATCH
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/due"
        body: { spec: { when: "2090-01-01T00:00:00Z" } }
        repeat: 60
        rate: 2/s

  claims:
    - id: writes-suffer
      statement: While you drain a node, some writes fail, or are stored without validation.
      otherwise: While you drain a node, every write succeeds and is validated.
      problem: confirmed
      chance: true
      needs: [maintained.ops.ok >= 100, calm.ops.ok >= 90]
      # If the webhook does not respond, the API server returns a 500, which kab counts as an unknown outcome.
      confirmed: >-
        maintained.ops.failed + maintained.ops.indeterminate > 0
        || system.webhook && maintained.coverage.webhook < 1.0
      refuted: >-
        maintained.ops.failed + maintained.ops.indeterminate == 0
        && (!system.webhook || maintained.coverage.webhook == 1.0)
      threshold: One failed or unvalidated write confirms this.
      expect: { naive: confirmed, hardened: confirmed, hardenedPolicy: refuted }

    - id: the-policy-validates
      statement: During the drain, the policy rejects every invalid update.
      otherwise: During the drain, the policy does not reject every invalid update.
      control: true
      systems: [hardenedPolicy]
      needs: [made.status == 201]
      confirmed: postponed.outcomes.invalid == postponed.attempts
      refuted: postponed.outcomes.invalid < postponed.attempts

    - id: all-is-well-without
      statement: Without a drain, every write succeeds and is validated.
      otherwise: Without a drain, some writes fail, or are stored without validation.
      control: true
      needs: [calm.ops.ok > 0]
      confirmed: >-
        calm.ops.failed + calm.ops.indeterminate == 0
        && (!system.webhook || calm.coverage.webhook == 1.0)
      refuted: >-
        calm.ops.failed + calm.ops.indeterminate > 0
        || system.webhook && calm.coverage.webhook < 1.0
