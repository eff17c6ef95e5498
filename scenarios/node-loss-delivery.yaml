# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: node-loss-delivery
  title: Notifications stop when the node of the only informer fails
  summary: Does another node take over within 100 s when the informer's node fails?
spec:
  risk: node-loss-delivery
  question: >-
    The only informer that notifies a subscriber runs on a node that stops responding for up to 100 s. Does
    another node take over in this time? Are any of the creates lost that clients send in the first 10 s?
  evidence:
    - says: By default, Kubernetes replaces the pods of an unreachable node only after five minutes
      url: https://kubernetes.io/docs/concepts/scheduling-eviction/taint-and-toleration/#taint-based-evictions
  mitigation: >-
    Shorten the toleration for `node.kubernetes.io/unreachable`. Not tested: setting it for one pod,
    and several replicas of the informer on different nodes.
  remedies:
    - name: short-toleration
      what: Replace the pods of an unreachable node after 5 s instead of 300 s.
      cost: >-
        Notifications still stop for about a minute, because Kubernetes needs 50 s to notice the failure. A
        network fault of that length evicts pods, too. kab changes the default with a flag of the API
        server. On any cluster, you can set `tolerationSeconds` in the pod instead (not tested).
      managed: true
      set: { cluster.apiserver.flags.default-unreachable-toleration-seconds: "5" }
  noBaseline: "Not tested. Any single pod waits as long for its replacement, also a consumer of NATS."
  severity: minor
  impact: outage
  affects: { when: subscribers cannot wait minutes for a notification }
  headline:
    what: changes that the subscriber did not receive while the node was down
    value: silent.missing
    of: write.ops.ok
  tier: quick
  # This system has no webhook, so writes depend only on the control plane's node.
  systems: [hardenedPolicy]
  cluster: { provider: kind, workers: 2, etcd: { fsync: false } }
  toleratedExits: [gateway, informer, operator]

  steps:
    - name: listen
      subscribe: { count: 1 }
    - name: calm
      load: { rate: 10/s, duration: 5s, via: apiserver }
    - name: heard
      wait: { until: delivered, atMost: 15s }
    - name: lost
      fault: { node: { name: informer-0, becomes: frozen } }
    - name: write
      load: { rate: 10/s, duration: 10s, via: apiserver }
    - name: silent
      wait: { until: delivered, atMost: 90s }
    - name: back
      fault: { node: { name: informer-0, becomes: healthy } }
    - name: settle
      wait: { until: delivered, atMost: 60s }

  claims:
    - id: nobody-takes-over
      statement: While the informer's node is down, the subscriber does not receive all changes.
      otherwise: The subscriber receives all changes while the informer's node is still down.
      problem: confirmed
      needs: [write.ops.ok >= 50]
      confirmed: silent.missing > 0
      refuted: silent.missing == 0
      threshold: Chosen by kab. It waits 90 s after the last write; Kubernetes replaces the pod after 5 minutes.
      expect: { hardenedPolicy: confirmed }

    - id: nothing-is-lost
      statement: After the node has recovered, the subscriber receives every create of the outage.
      otherwise: >-
        After the node has recovered, the subscriber still misses some creates of the outage.
      problem: refuted
      needs: [write.ops.ok >= 50]
      confirmed: write.delivery.lost == 0
      refuted: write.delivery.lost > 0
      threshold: One change that does not arrive within a minute refutes this.

    - id: with-its-node-it-hears
      statement: When all nodes run, the subscriber receives every change, in less than 10 s.
      otherwise: >-
        When all nodes run, the subscriber misses a change, or receives one after 10 s or more.
      control: true
      needs: [calm.ops.ok >= 40]
      confirmed: calm.delivery.lost == 0 && calm.delivery.lag.max < duration("10s")
      refuted: calm.delivery.lost > 0 || calm.delivery.lag.max >= duration("10s")
