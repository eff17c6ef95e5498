apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: { name: second-round-fails, summary: Does a statement work in each round? }
spec:
  question: PostgreSQL counts the rounds in a file, and fails the statement in the second one.
  headline: { what: time of a list, value: list.response.max }
  systems: [conventional]
  steps:
    - { name: list, request: { path: /api/todo } }
    # A test can kill kab here, before the round is counted.
    - { name: pause, wait: { until: elapsed, atMost: 2s } }
    - name: count
      sql: { as: admin, statement: "COPY (SELECT 1) TO PROGRAM 'cat >> COUNTER; test $(wc -l < COUNTER) != 2'" }
  claims:
    - id: it-lists
      statement: The list works.
      problem: refuted
      confirmed: list.status == 200
      refuted: list.status != 200
    - id: it-works
      statement: The statement works.
      otherwise: The statement fails.
      problem: refuted
      confirmed: count.ok
      refuted: "!count.ok"
      expect: { conventional: confirmed }
