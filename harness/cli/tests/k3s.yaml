# The system becomes ready only if the API server in the container reaches the webhook on this machine.
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: { name: k3s, summary: A cluster in one container. }
spec:
  question: Does the provider k3s store writes?
  # Its webhook timeout does not reject writes on a busy machine.
  systems: [naive]
  steps:
    - name: write
      seed: { count: 10 }
    - name: stored
      check: { stored: write }
  claims:
    - id: writes-are-stored
      statement: Every acknowledged write is stored.
      needs: [write.stored.expected > 0]
      confirmed: write.stored.missing == 0
      refuted: write.stored.missing > 0
      expect: { naive: confirmed }
