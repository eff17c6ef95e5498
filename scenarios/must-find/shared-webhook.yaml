# yaml-language-server: $schema=../../schemas/scenario.schema.json
# Defect 5 of the original application, `sharedWebhook`: refuted while the system has it, confirmed
# without.
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: shared-webhook
  title: Only an instance's own webhook validates its writes
  summary: Does one instance's webhook validate another instance's writes?
spec:
  question: >-
    Two instances run in one cluster, and clients write to one. Which webhooks does the API server
    call?
  tier: quick
  systems: [naive, hardened]
  # Speed and durability of etcd do not matter here.
  cluster: { etcd: { fsync: false } }

  instances: 2
  steps:
    - name: write
      load: { arrivals: { closed: { clients: 1, until: { operations: 40 } } } }

  claims:
    - id: judged-by-ones-own
      statement: Only the webhook of the same instance validates a write.
      otherwise: The webhook of another instance validates some writes, too.
      problem: refuted
      needs: [write.ops.ok >= 30, write.reviews.own >= write.ops.ok]
      confirmed: write.reviews.foreign == 0
      refuted: write.reviews.foreign > 0
      threshold: One write that another instance validates refutes this.
      expect: { naive: refuted, hardened: confirmed }
