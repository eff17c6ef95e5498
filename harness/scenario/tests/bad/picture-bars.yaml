apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: { name: picture-bars, summary: Bars without a number. }
spec:
  question: Do writes fail?
  systems: [naive]
  picture:
    shows: Writes.
    bars:
      - { label: correct, value: write.ops.failed, of: write.ops.sent, harm: above 0 }
      - { label: a step, value: write }
      - { label: an unknown total, value: write.ops.failed, of: write.ops.snet }
      - { label: the harm of a step, value: write.ops.failed, harm: fails }
  steps:
    - { name: write, load: { rate: 40/s, duration: 5s } }
  claims:
    - { id: ok, statement: All succeed., confirmed: write.ops.failed == 0, refuted: write.ops.failed > 0 }
