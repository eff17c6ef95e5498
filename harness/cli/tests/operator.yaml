# Runs kab's own small operator. The name of a step is part of its objects' names, and selects a planted fault.
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: operator
  summary: How long does the operator take, and what does it ask for?
spec:
  question: Does the operator reconcile each coupon, with few requests and the permissions it has?
  systems: [bare]
  operator: { env: { FAULT: by-name } }
  steps:
    - { name: reconciled, subscribe: { when: reconciled } }
    - { name: write, load: { rate: 10/s, duration: 2s } }
    - { name: written, wait: { until: delivered, atMost: 1m } }
    - { name: requests, audit: {} }
    - { name: idle, audit: { for: 3s, afterQuiet: 1s } }
    - { name: secrets, seed: { count: 1 } }
    - { name: listed, wait: { until: delivered, atMost: 1m } }
    - { name: denied, audit: { since: secrets } }
    - { name: looper, seed: { count: 1 } }
    - { name: looping, wait: { until: object.status.turn > 1, of: looper, atMost: 1m } }
    - { name: restless, audit: { for: 3s, afterQuiet: 1s } }
  claims:
    - id: each-coupon-is-reconciled
      statement: The operator reconciles each coupon.
      needs: [write.ops.ok == 20, write.delivery.expected == 20, secrets.delivery.expected + looper.delivery.expected == 2]
      confirmed: write.delivery.lost + secrets.delivery.lost + looper.delivery.lost == 0
      refuted: write.delivery.lost + secrets.delivery.lost + looper.delivery.lost > 0
    - id: idle-without-writes
      statement: An idle operator writes nothing.
      needs: [requests.writes >= 20]
      confirmed: idle.writes == 0 && idle.changesPerMinute == 0.0
      refuted: idle.writes > 0
    - id: idle-without-writes-with-the-fault
      statement: An idle operator with the fault `loop` writes nothing.
      confirmed: restless.writes == 0
      refuted: restless.writes > 0 && restless.changesPerMinute > 6.0 && restless.denied == 0
      shows: { what: most frequent change, value: restless.mostChanged }
    - id: permissions-are-enough
      statement: The operator has all permissions that it uses.
      needs: [requests.requests > 0, requests.unrestricted == false]
      confirmed: requests.denied == 0
      refuted: requests.denied > 0
    - id: permissions-are-enough-with-the-fault
      statement: The operator with the fault `secrets` has all permissions that it uses.
      needs: [denied.requests > 0]
      confirmed: denied.denied == 0
      refuted: denied.denied > 0
