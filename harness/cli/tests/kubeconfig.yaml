apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: { name: kubeconfig, summary: Does each client of kab reach the API server? }
spec:
  question: Do the applications, the load, both kinds of watchers and the scraper reach the API server?
  systems: [hardenedPolicy]
  steps:
    - { name: raw, subscribe: { count: 1, client: raw } }
    - { name: runtime, subscribe: { count: 1, client: runtime } }
    - { name: gateway, load: { rate: 10/s, duration: 1s } }
    - { name: direct, load: { rate: 10/s, duration: 1s, via: apiserver } }
    - { name: delivered, wait: { until: delivered, atMost: 60s } }
  claims:
    - id: all-reach-it
      statement: All writes succeed and are delivered, and kab reads the API server's metrics.
      confirmed: gateway.ops.ok + direct.ops.ok == 20 && watch.delivered == 40 && server.requests.total > 0
      refuted: gateway.ops.ok + direct.ops.ok < 20 || watch.delivered < 40 || server.requests.total == 0
