apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: { name: disturb, summary: A step without what it needs }
spec:
  question: Is each mistake reported?
  systems: [naive]
  steps:
    - name: life
      disturb: { only: [kill-2, crash-2], quiet: 0s }
  claims:
    - { id: none, statement: No case fails., confirmed: life.failed == 0, refuted: life.failed > 0 }
