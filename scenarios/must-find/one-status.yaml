# yaml-language-server: $schema=../../schemas/scenario.schema.json
# Defect 11 of the original application, `oneStatus`: refuted while the system has it, confirmed
# without.
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: one-status
  title: Clients can distinguish errors by their status
  summary: Can a client distinguish different errors?
spec:
  question: >-
    One request uses a code that exists already; another requests a Todo that does not exist. Does
    the gateway return different errors?
  tier: quick
  systems: [naive, hardened]
  # Speed and durability of etcd do not matter here.
  cluster: { etcd: { fsync: false } }

  steps:
    - name: made
      request: { method: POST, path: /api/todo, body: { code: twice, message: hello, when: "2030-01-01T00:00:00Z" } }
    - name: taken
      request: { method: POST, path: /api/todo, body: { code: twice, message: hello, when: "2030-01-01T00:00:00Z" } }
    - name: missing
      request: { path: /api/todo/nowhere }

  claims:
    - id: refusals-differ
      statement: The gateway returns 409 for a conflict, and 404 for a Todo that does not exist.
      otherwise: >-
        The gateway returns the same status for a conflict and for a Todo that does not exist.
      problem: refuted
      needs: [made.status < 300, taken.status >= 400, missing.status >= 400]
      confirmed: taken.status == 409 && missing.status == 404
      refuted: taken.status == missing.status
      threshold: The status codes of RFC 9110, sections 15.5.10 and 15.5.5.
      expect: { naive: refuted, hardened: confirmed }
