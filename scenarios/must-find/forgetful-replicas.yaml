# yaml-language-server: $schema=../../schemas/scenario.schema.json
# Defect 10 of the original application, `forgetfulReplicas`: refuted while the system has it,
# confirmed without.
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: forgetful-replicas
  title: The gateway keeps notifications across a restart
  summary: Does the gateway lose notifications when it restarts?
spec:
  question: >-
    The gateway has received a notification about a Todo, and restarts. Does it still have the
    notification?
  tier: quick
  systems: [naive, hardened]
  # Speed and durability of etcd do not matter here.
  cluster: { etcd: { fsync: false } }

  steps:
    - name: made
      request:
        method: POST
        path: /api/todo
        body: { code: remembered, message: hello, when: "2030-01-01T00:00:00Z" }
        select: /id
    - name: told
      request:
        method: POST
        path: /api/todonotifications
        body: { todoId: "{made}", issuedAt: "2026-01-01T00:00:00Z" }
    - name: before
      request: { path: /api/todonotifications, select: /notifications }
    - name: rollout
      fault: { restart: gateway }
    - name: after
      request: { path: /api/todonotifications, select: /notifications }

  claims:
    - id: remembered
      statement: After a restart, the gateway still has the notification.
      otherwise: After a restart, the gateway has lost the notification.
      problem: refuted
      needs: [made.found, told.status == 200, before.count == 1]
      confirmed: after.count == 1
      refuted: after.count == 0
      threshold: One lost notification refutes this.
      expect: { naive: refuted, hardened: confirmed }
