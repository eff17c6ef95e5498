# yaml-language-server: $schema=../../schemas/scenario.schema.json
# Defect 9 of the original application, `replayOnStart`: refuted while the system has it, confirmed
# without.
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: replay-on-start
  title: An informer restart causes no duplicate notifications
  summary: Does an informer restart repeat all notifications?
spec:
  question: >-
    The subscriber has received all notifications. Then the informer restarts, as in each rollout.
    Which notifications does the subscriber receive twice?
  tier: quick
  systems: [naive, hardened]
  # Speed and durability of etcd do not matter here.
  cluster: { etcd: { fsync: false } }

  steps:
    - name: listen
      subscribe: { count: 1 }
    - name: write
      load: { arrivals: { closed: { clients: 1, until: { operations: 40 } } } }
    - name: settle
      wait: { until: delivered, atMost: 20s }
    # The informer saves its checkpoint once per second, so wait until it is saved.
    - name: rest
      wait: { until: elapsed, atMost: 2s }
    - name: rollout
      fault: { restart: informer-0 }
    # The informer works again: without this, missing duplicates would prove nothing.
    - name: again
      load: { arrivals: { closed: { clients: 1, until: { operations: 10 } } } }
    - name: heard
      wait: { until: delivered, atMost: 20s }
    - name: linger
      wait: { until: elapsed, atMost: 3s }

  claims:
    - id: told-once
      statement: A restart of the informer causes no duplicate notification.
      otherwise: A restart of the informer causes duplicate notifications.
      problem: refuted
      needs:
        - write.ops.ok >= 30
        - write.delivery.delivered == write.ops.ok
        - again.ops.ok >= 5 && again.delivery.delivered == again.ops.ok
      confirmed: write.delivery.duplicated == 0
      refuted: write.delivery.duplicated > 0
      threshold: One duplicate notification within 3 s of the restart refutes this.
      expect: { naive: refuted, hardened: confirmed }
