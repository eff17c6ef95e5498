# yaml-language-server: $schema=../../schemas/scenario.schema.json
# Defect 3 of the original application, `alwaysValid`: refuted while the system has it, confirmed
# without.
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: always-valid
  title: The backend rejects updates that break a business rule
  summary: Does the backend reject a write that breaks a business rule?
spec:
  question: >-
    An update delays a Todo by thirty years, but the rules allow ten. Does the backend reject it?
  tier: quick
  systems: [naive, hardened]
  # Speed and durability of etcd do not matter here.
  cluster: { etcd: { fsync: false } }

  steps:
    - name: made
      request:
        via: apiserver
        method: POST
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos"
        body:
          apiVersion: k8sasbackend.com/v1
          kind: Todo
          metadata: { name: patient }
          spec: { message: hello, when: "2030-01-01T00:00:00Z" }
        # This write is valid, but on a busy machine the webhook may respond too late.
        until: { status: 201, atMost: 30s }
    # A change within the rules must succeed. Otherwise a rejection would prove nothing.
    - name: little
      request:
        via: apiserver
        method: PATCH
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/patient"
        body: { spec: { when: "2031-01-01T00:00:00Z" } }
        until: { status: 200, atMost: 30s }
    - name: far
      request:
        via: apiserver
        method: PATCH
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/patient"
        body: { spec: { when: "2061-01-01T00:00:00Z" } }

  claims:
    - id: rules-are-kept
      statement: The backend rejects a Todo that is delayed by more than the rules allow.
      otherwise: The backend accepts a Todo that is delayed by more than the rules allow.
      problem: refuted
      needs: [made.status == 201, little.status == 200]
      confirmed: far.status == 400 || far.status == 422
      refuted: far.status == 200
      threshold: One accepted write that breaks the rule refutes this.
      expect: { naive: refuted, hardened: confirmed }
