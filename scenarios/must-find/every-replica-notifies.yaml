# yaml-language-server: $schema=../../schemas/scenario.schema.json
# Defect 12 of the original application, `everyReplicaNotifies`: refuted while the system has it,
# confirmed without.
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: every-replica-notifies
  title: Only one replica of an informer notifies the subscriber
  summary: Does a subscriber get one notification for each replica of its informer?
spec:
  question: >-
    A subscriber has two replicas of its informer. How many notifications does it get for each
    write?
  tier: quick
  systems: [naive, hardened]
  # Speed and durability of etcd do not matter here.
  cluster: { etcd: { fsync: false } }

  steps:
    - name: listen
      subscribe: { count: 1, replicas: 2 }
    - name: write
      load: { arrivals: { closed: { clients: 1, until: { operations: 20 } } } }
    - name: settle
      wait: { until: delivered, atMost: 20s }
    - name: linger
      wait: { until: elapsed, atMost: 3s }

  claims:
    - id: told-by-one
      statement: Only one replica of an informer notifies the subscriber.
      otherwise: Several replicas of an informer notify the subscriber of the same write.
      problem: refuted
      needs: [write.ops.ok >= 10, write.delivery.delivered == write.ops.ok]
      confirmed: write.delivery.duplicated == 0
      refuted: write.delivery.duplicated > 0
      threshold: One write with two notifications within 3 s refutes this.
      expect: { naive: refuted, hardened: confirmed }
