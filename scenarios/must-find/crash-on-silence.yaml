# yaml-language-server: $schema=../../schemas/scenario.schema.json
# Defect 8 of the original application, `crashOnSilence`: refuted while the system has it, confirmed
# without.
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: crash-on-silence
  title: The informer survives an outage of its subscriber
  summary: Does the informer survive an outage of its subscriber?
spec:
  question: >-
    The subscriber is down while clients write Todos. Is the informer still running afterwards?
  tier: quick
  systems: [naive, hardened]
  # Speed and durability of etcd do not matter here.
  cluster: { etcd: { fsync: false } }

  toleratedExits: [informer]
  steps:
    - name: listen
      subscribe: { count: 1 }
    - name: outage
      fault: { subscriber: { behaves: down } }
    - name: write
      load: { arrivals: { closed: { clients: 1, until: { operations: 20 } } } }
    # Wait until the informer has tried to notify the subscriber.
    - name: linger
      wait: { until: elapsed, atMost: 2s }
    - name: back
      fault: { subscriber: { behaves: normal } }
    # Writes after the outage show that the informer still works.
    - name: again
      load: { arrivals: { closed: { clients: 1, until: { operations: 10 } } } }
    - name: heard
      wait: { until: delivered, atMost: 4s }

  claims:
    - id: informer-survives
      statement: The informer survives an outage of its subscriber.
      otherwise: The informer exits during an outage of its subscriber.
      problem: refuted
      needs:
        - write.ops.ok >= 10
        # The informer has tried: it crashed, or succeeded in the end.
        - died.informer > 0 || again.delivery.delivered > 0
      confirmed: died.informer == 0
      refuted: died.informer > 0
      threshold: One exited process refutes this.
      expect: { naive: refuted, hardened: confirmed }
