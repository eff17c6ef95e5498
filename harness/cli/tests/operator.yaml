# Runs kab's own small operator, also with planted faults.
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: operator
  summary: How long does the operator take, and what does it ask for?
spec:
  question: Does the operator reconcile each coupon, with few requests and the permissions it has?
  systems: [bare]
  operator: {}
  matrix:
    fault: { path: operator.env.FAULT, values: [none, loop, secrets] }
  steps:
    - name: reconciled
      subscribe: { when: reconciled }
    - name: write
      load: { rate: 10/s, duration: 2s }
    - name: settle
      wait: { until: delivered, atMost: 15s }
    - name: requests
      audit: {}
    - name: idle
      audit: { for: 3s }
  claims:
    - id: each-coupon-is-reconciled
      statement: The operator reconciles each coupon.
      needs: [write.ops.ok == 20, write.delivery.expected == 20]
      confirmed: write.delivery.lost == 0
      refuted: write.delivery.lost > 0
    - id: idle-without-writes
      statement: An idle operator writes nothing.
      needs: [requests.writes >= 20]
      confirmed: idle.writes == 0
      refuted: idle.writes > 0
    - id: permissions-are-enough
      statement: The operator has all permissions that it uses.
      needs: [requests.requests > 0, requests.unrestricted == false]
      confirmed: requests.denied == 0
      refuted: requests.denied > 0
