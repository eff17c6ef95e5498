# yaml-language-server: $schema=../../schemas/scenario.schema.json
# Defect 6 of the original application, `noRetry`: refuted while the system has it, confirmed
# without.
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: no-retry
  title: The informer retries rejected notifications
  summary: Does the informer retry a rejected notification?
spec:
  question: >-
    The subscriber returns 503 for some time, and then accepts everything. Which notifications does
    it never receive?
  tier: quick
  systems: [naive, hardened]
  # Speed and durability of etcd do not matter here.
  cluster: { etcd: { fsync: false } }

  steps:
    - name: listen
      subscribe: { count: 1 }
    - name: upset
      fault: { subscriber: { behaves: refuse } }
    - name: write
      load: { arrivals: { closed: { clients: 1, until: { operations: 30 } } } }
    # Wait until the subscriber has received and rejected some notifications.
    - name: linger
      wait: { until: elapsed, atMost: 2s }
    - name: calm
      fault: { subscriber: { behaves: normal } }
    # The informer waits up to 30 s between two attempts. A shorter wait would count late as lost.
    - name: settle
      wait: { until: delivered, atMost: 35s }

  claims:
    - id: refused-is-not-lost
      statement: Notifications that the subscriber first rejects arrive later.
      otherwise: Some notifications that the subscriber first rejects never arrive.
      problem: refuted
      needs: [write.ops.ok >= 20, write.delivery.expected == write.ops.ok]
      confirmed: write.delivery.lost == 0
      refuted: write.delivery.lost > 0
      threshold: One notification that does not arrive within 35 s refutes this.
      expect: { naive: refuted, hardened: confirmed }
