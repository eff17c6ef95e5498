# yaml-language-server: $schema=../../schemas/scenario.schema.json
# Defect 2 of the original application, `noSchema`: refuted while the system has it, confirmed
# without.
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: no-schema
  title: The API server does not store unknown fields
  summary: Does the API server store fields that a Todo does not have?
spec:
  question: >-
    A client writes a Todo with an unknown field, directly to the API server. Is the field stored?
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
          metadata: { name: odd }
          spec: { message: hello, when: "2030-01-01T00:00:00Z", colour: green }
        # On a busy machine, the webhook may respond too late.
        until: { status: 201, atMost: 30s }
    - name: known
      request: { via: apiserver, path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/odd", select: /spec/message }
    - name: unknown
      request: { via: apiserver, path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/odd", select: /spec/colour }

  claims:
    - id: nothing-unknown-is-kept
      statement: The API server does not store unknown fields of a Todo.
      otherwise: The API server stores unknown fields of a Todo.
      problem: refuted
      needs: [made.status == 201, known.found, unknown.status == 200]
      confirmed: "!unknown.found"
      refuted: unknown.found
      threshold: One stored unknown field refutes this.
      expect: { naive: refuted, hardened: confirmed }
