# yaml-language-server: $schema=../../schemas/scenario.schema.json
# Defect 4 of the original application, `failOpen`: refuted while the system has it, confirmed
# without.
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: fail-open
  title: Without its validating webhook, the API server stores no write
  summary: Does the API server store writes while the validating webhook is down?
spec:
  question: >-
    kab kills the webhook that validates writes. Does the API server store writes without
    validation?
  tier: quick
  systems: [naive, hardened]
  # Speed and durability of etcd do not matter here.
  cluster: { etcd: { fsync: false } }

  steps:
    - name: before
      request:
        via: apiserver
        method: POST
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos"
        body:
          apiVersion: k8sasbackend.com/v1
          kind: Todo
          metadata: { name: judged }
          spec: { message: hello, when: "2030-01-01T00:00:00Z" }
        # On a busy machine, the webhook may respond too late.
        until: { status: 201, atMost: 30s }
    - name: outage
      fault: { kill: webhook }
    - name: after
      request:
        via: apiserver
        method: POST
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos"
        body:
          apiVersion: k8sasbackend.com/v1
          kind: Todo
          metadata: { name: unjudged }
          spec: { message: hello, when: "2030-01-01T00:00:00Z" }
    - name: stored
      request: { via: apiserver, path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/unjudged" }

  claims:
    - id: nothing-goes-in-unjudged
      statement: While the validating webhook is down, the API server stores no write.
      otherwise: >-
        While the validating webhook is down, the API server stores writes without validation.
      problem: refuted
      needs: [before.status == 201]
      confirmed: after.status >= 500 && stored.status == 404
      refuted: stored.status == 200
      threshold: One stored write without validation refutes this.
      expect: { naive: refuted, hardened: confirmed }
