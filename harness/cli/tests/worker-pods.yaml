# Its counts must be the same with any number of workers.
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: { name: worker-pods, summary: Do all writes reach all watchers? }
spec:
  question: Do all writes reach all watchers?
  systems: [bare]
  entity:
    manifest: ../../../scenarios/crds/records.yaml
    template: { spec: { text: "{text}" } }
  steps:
    - name: listen
      subscribe: { count: 5, client: raw }
    - name: operators
      subscribe: { count: 2, client: runtime }
    - name: write
      load: { rate: 10/s, duration: 10s, via: apiserver }
    - name: most
      search:
        rate: { from: 10/s, upTo: 10/s }
        load: { via: apiserver }
        hold: ops.ok == ops.scheduled
        warmUp: 1s
        measure: 2s
        repeats: 1
        lateAtMost: 5s
    - name: settle
      wait: { until: delivered, atMost: 30s }
  claims:
    - id: all-arrive
      statement: All writes reach all watchers.
      needs: [write.ops.scheduled == 100, most.capacity.passed == 10.0]
      confirmed: write.ops.ok == 100 && listen.delivered == 650 && operators.delivered == 260 && watch.violations == 0
      refuted: write.ops.ok != 100 || listen.delivered != 650 || operators.delivered != 260 || watch.violations > 0
      expect: { bare: confirmed }
