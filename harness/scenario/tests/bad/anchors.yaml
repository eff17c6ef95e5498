apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: anchors
  summary: A test
spec: &all
  question: Does it?
  systems: [naive]
  steps:
    - name: listen
      subscribe: { count: 1 }
    - name: write
      load:
        rate: &r 40/s
        duration: *r
    - name: settle
      wait: { until: delivered, atMost: 15s }
    - name: stored
      check: { stored: write }
  claims:
    - id: nothing-lost
      statement: Nothing is lost.
      needs: !!seq
        - !run.valid && write.ops.ok >= 100
      confirmed: write.stored.missing == 0
      refuted: write.stored.missing > 0
      expect: { <<: *r, naive: confirmed }
