apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: { name: picture, summary: A picture that names what the scenario lacks. }
spec:
  question: Are writes fast?
  systems: [naive]
  picture:
    shows: Writes.
    setups: [{ label: a, in: hardend, says: "{write.ops.okay} stored" }]
    timeline:
      rows:
        - { requests: [wirte] }
        - { watches: [write], level: cpu }
    steps:
      - { label: a, value: write.ops.lost, harm: sometimes }
  steps:
    - { name: write, load: { rate: 40/s, duration: 5s } }
  claims:
    - { id: ok, statement: All succeed., confirmed: write.ops.failed == 0, refuted: write.ops.failed > 0 }
