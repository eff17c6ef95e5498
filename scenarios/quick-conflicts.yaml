# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: quick-conflicts
  title: Concurrent updates of one object often fail with conflicts
  summary: How often do concurrent updates of one object conflict? A short form of conflict-rate.
spec:
  risk: conflict-rate
  severity: minor
  question: >-
    The API server cannot increment a number, so a client reads an object, changes it and writes it back with
    its version. 16 clients do this to one object, without a pause or backoff. How often must they retry? In
    PostgreSQL, they do the same to one row, and then use its atomic increment.
  evidence:
    - says: In Karmada, 10 to 35 % of a controller's updates failed with a conflict
      url: https://github.com/karmada-io/karmada/issues/4093
  mitigation: >-
    Always send the resourceVersion that you read, and retry after a 409. If many clients count, give each its
    own object, or use a database that can increment.
  impact: delay
  affects: { when: several clients update the same object at the same time }
  headline:
    what: update attempts rejected with a conflict, 16 writers of one counter
    value: put.with.w16.conflictRate
    for: { conventional: version.with.w16.conflictRate }
  remedies:
    - name: object-per-writer
      what: Split the counter into one object for each writer.
      cost: Readers must list and add the parts. This cannot enforce a limit on the total, such as a stock.
      managed: true
      system: hardened
      set: { steps.put.contend.keys: 16, steps.put.contend.pick: sequential }
      expect: refuted
  picture:
    shows: 16 writers add 1 to a counter. Each line is a writer, and each dash an attempt. Of those that read the same version, one wins.
    note: Half a second from the middle of each load. The percentages cover the whole load. Writers retry without backoff.
    setups:
      - { label: "Kubernetes, one object", during: [put], says: "{put.with.w16.conflictRate} rejected" }
      - { label: "PostgreSQL, version check", in: conventional, during: [version], says: "{version.with.w16.conflictRate} rejected" }
      - { label: "Kubernetes, an object per writer", in: object-per-writer, during: [put], says: "{put.with.w16.conflictRate} rejected" }
      - { label: "PostgreSQL, atomic increment", in: conventional, during: [increment], says: "{increment.with.w16.conflictRate} rejected" }
    timeline:
      rows: [{ requests: [put, version, increment], lanes: true, words: [stored, conflicts] }]
  tier: quick
  systems: [hardened, conventional]

  steps:
    - name: put
      systems: [naive, hardened]
      contend: { strategy: put, writers: [16], for: 5s }
    - name: version
      systems: [conventional]
      contend: { strategy: sqlVersion, writers: [16], for: 3s }
    - name: increment
      systems: [conventional]
      contend: { strategy: sqlIncrement, writers: [16], for: 3s }

  claims:
    - id: counting-conflicts
      systems: [naive, hardened]
      statement: With 16 writers of one counter, at least 10 % of the update attempts fail with a conflict.
      otherwise: With 16 writers of one counter, fewer than 10 % of the update attempts fail with a conflict.
      problem: confirmed
      needs: [put.with.w16.attempts >= 100]
      confirmed: put.with.w16.conflictRate >= 0.1
      refuted: put.with.w16.conflictRate < 0.1
      threshold: The lower end of a reported problem, 10 to 35 % (karmada-io/karmada#4093).
      expect: { naive: confirmed, hardened: confirmed }

    - id: a-database-conflicts-as-well
      systems: [conventional]
      statement: With 16 writers that write one row back with its version, at least 10 % of the attempts conflict.
      otherwise: With 16 writers that write one row back with its version, fewer than 10 % of the attempts conflict.
      problem: confirmed
      needs: [version.with.w16.attempts >= 100]
      confirmed: version.with.w16.conflictRate >= 0.1
      refuted: version.with.w16.conflictRate < 0.1
      threshold: As above.

    - id: adding-conflicts
      systems: [conventional]
      statement: With 16 writers that increment one row, at least 10 % of the attempts fail with a conflict.
      otherwise: With 16 writers that increment one row, fewer than 10 % of the attempts fail with a conflict.
      problem: confirmed
      needs: [increment.with.w16.attempts >= 100]
      confirmed: increment.with.w16.conflictRate >= 0.1
      refuted: increment.with.w16.conflictRate < 0.1
      baselineVariant: with an atomic increment
      shows: { what: conflicts, value: increment.with.w16.conflictRate }
      threshold: As above.

    - id: the-counter-is-right
      control: true
      systems: [naive, hardened]
      statement: The counters add up to the number of acknowledged updates.
      otherwise: The counters differ from the number of acknowledged updates.
      needs: [put.acknowledged > 0]
      confirmed: put.lost + put.invented == 0
      refuted: put.lost + put.invented > 0

    - id: the-row-is-right
      control: true
      systems: [conventional]
      statement: The counter in the row equals the number of acknowledged updates.
      otherwise: The counter in the row differs from the number of acknowledged updates.
      needs: [version.acknowledged > 0, increment.acknowledged > 0]
      confirmed: version.lost + version.invented + increment.lost + increment.invented == 0
      refuted: version.lost + version.invented + increment.lost + increment.invented > 0
