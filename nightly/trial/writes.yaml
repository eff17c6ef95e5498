# Its claim holds at any speed, so only the comparison of numbers can raise an alarm.
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: { name: writes, summary: Are writes acknowledged? }
spec:
  question: Clients create objects at a constant rate. The steps that only wait are the places for a planted regression.
  systems: [hardened]
  steps:
    - { name: hook, wait: { until: elapsed, atMost: 100ms } }
    - { name: write, load: { rate: 60/s, duration: 10s } }
    - { name: pause, parallel: true, after: 4s, wait: { until: elapsed, atMost: 100ms } }
    - { name: resume, parallel: true, after: 6s, wait: { until: elapsed, atMost: 100ms } }
    - { name: stored, check: { stored: write } }
  claims:
    - { id: acknowledged, statement: Some writes are acknowledged., confirmed: write.ops.ok > 0, refuted: write.ops.ok == 0, problem: refuted }
