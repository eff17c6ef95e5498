apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: { name: kubeconfig, summary: Does each client of kab reach the API server? }
spec:
  question: Do the applications, the load, both kinds of watchers and the scraper reach the API server?
  systems: [hardenedPolicy]
  steps:
    - { name: raw, subscribe: { count: 1, client: raw } }
    - { name: runtime, subscribe: { count: 1, client: runtime } }
    - { name: gateway, seed: { count: 5 } }
    # Enough parallel requests on one connection that some cross a GOAWAY.
    - name: direct
      load:
        arrivals: { closed: { clients: 16, until: { operations: 200 } } }
        via: apiserver
        protocol: http2
        connections: 1
        deadline: 60s
    - { name: single, request: { via: apiserver, path: /version, deadline: 60s } }
    - { name: delivered, wait: { until: delivered, atMost: 60s } }
  claims:
    - id: all-reach-it
      statement: All writes succeed and are delivered, and kab reads the API server's metrics.
      needs: [single.status == 200, server.requests.total > 0]
      confirmed: gateway.ops.ok + direct.ops.ok == 205 && watch.delivered == 410
      refuted: gateway.ops.ok + direct.ops.ok < 205 || watch.delivered < 410
      expect: { hardenedPolicy: confirmed }
