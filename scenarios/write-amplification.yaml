# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: write-amplification
  title: A small change writes the whole object to disk again
  summary: How much is written to disk when a few bytes of a 100 kB record change?
spec:
  risk: write-amplification
  severity: minor
  question: >-
    A client changes one timestamp of a 100 kB record, 200 times, one change after the other. How
    much does the database write to disk? Both databases use fsync and no compression. kab measures
    PostgreSQL twice: alone, and with NATS and an outbox table that keeps each version, as etcd does.
    Only the second also notifies subscribers. PostgreSQL stores the large text in a column of its own;
    one JSON column was not tested.
  evidence:
    - says: Nodes renew small Leases, instead of writing their large Node objects every ten seconds
      url: https://github.com/kubernetes/enhancements/issues/589
    - says: Frequent changes of sizes in a status create millions of revisions
      url: https://github.com/longhorn/longhorn/issues/8076
    - says: About 24 GB per day are written to etcd
      url: https://github.com/deckhouse/deckhouse/issues/22175
  mitigation: >-
    Store frequently changing data in small separate objects, as Kubernetes does with Leases. Not
    tested: combine several changes into one write.
  impact: cost
  affects: { when: large objects change often }
  headline:
    what: bytes written per small change of a 100 kB record, mean (PostgreSQL without outbox and NATS)
    value: changed.cost.bytesPerOp
    unit: bytes
    for: { conventional: alone.cost.written / 200 }
  remedies:
    - name: small-separate-object
      what: Keep the field that changes often in a small object of its own.
      cost: Readers need two requests, and no transaction covers both objects.
      managed: true
      expect: refuted
      set:
        steps.changed.request.path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/small"
  tier: quick
  systems: [hardened, conventional]

  steps:
    # The text repeats one letter, so compression would favour PostgreSQL.
    - name: uncompressed
      systems: [conventional]
      sql:
        as: admin
        statement: >-
          ALTER TABLE kab.todo ALTER message SET STORAGE EXTERNAL;
          ALTER TABLE kab.outbox ALTER message SET STORAGE EXTERNAL;
          ALTER TABLE kab.todo DISABLE TRIGGER announce
    - name: large
      request:
        method: POST
        path: /api/todo
        body: { code: large, message: "{filler}", when: "2030-01-01T00:00:00Z" }
        filler: 100kB
    - name: small
      request:
        method: POST
        path: /api/todo
        body: { code: small, message: belongs to large, when: "2030-01-01T00:00:00Z" }

    - name: before
      systems: [naive, hardened]
      etcd: compact
    # For more: --set steps.changed.request.repeat=1000
    - name: changed
      systems: [naive, hardened]
      request:
        via: apiserver
        method: PATCH
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/large"
        body: { spec: { when: "2030-01-02T00:00:00.{i}Z" } }
        repeat: 200
    - name: after
      systems: [naive, hardened]
      etcd: status

    # An `sql` step does not measure disk writes. A few reads in parallel mark the time in which kab
    # counts them. The checkpoint at the end includes the writes to the table's own files.
    - name: flushed
      systems: [conventional]
      sql: { as: admin, statement: CHECKPOINT }
    - name: settle
      systems: [conventional]
      wait: { until: elapsed, atMost: 1s }
    - name: alone
      systems: [conventional]
      request: { path: /api/todo/small, rate: 2/s, repeat: 12 }
    - name: changedRow
      systems: [conventional]
      parallel: true
      after: 500ms
      sql:
        as: admin
        statement: >-
          DO $$ BEGIN
            FOR n IN 1..200 LOOP
              UPDATE kab.todo SET due = due + interval '1 second' WHERE code = 'large';
              ASSERT FOUND;
              COMMIT;
            END LOOP;
            CHECKPOINT;
          END $$
    - name: outbox
      systems: [conventional]
      sql: { as: admin, statement: ALTER TABLE kab.todo ENABLE TRIGGER announce }
    - name: withOutbox
      systems: [conventional]
      request: { path: /api/todo/small, rate: 2/s, repeat: 12 }
    - name: publishedRow
      systems: [conventional]
      parallel: true
      after: 500ms
      sql:
        as: admin
        statement: >-
          DO $$ BEGIN
            FOR n IN 1..200 LOOP
              UPDATE kab.todo SET due = due + interval '1 second' WHERE code = 'large';
              ASSERT FOUND;
              COMMIT;
            END LOOP;
            CHECKPOINT;
          END $$

  claims:
    - id: a-small-change-writes-everything
      systems: [naive, hardened]
      statement: On average, a change of the timestamp writes more than 100 kB to disk.
      otherwise: On average, a change of the timestamp writes at most 100 kB to disk.
      problem: confirmed
      needs: [large.status == 201, changed.outcomes.applied == changed.attempts]
      confirmed: changed.cost.bytesPerOp > 100000
      refuted: changed.cost.bytesPerOp <= 100000
      threshold: The size of the record. Linux counts writes in whole pages.
      expect: { hardened: confirmed }

    - id: a-small-change-writes-the-whole-row
      systems: [conventional]
      statement: PostgreSQL alone writes more than 100 kB to disk for each change of the timestamp.
      otherwise: PostgreSQL alone writes at most 100 kB to disk for each change of the timestamp.
      problem: confirmed
      needs: [uncompressed.ok, changedRow.ok, changedRow.took < duration("4s")]
      confirmed: alone.cost.written > 200 * 100000
      refuted: alone.cost.written <= 200 * 100000
      threshold: The size of the record, for each of the 200 changes.
      expect: { conventional: refuted }

    - id: a-full-history-writes-everything
      systems: [conventional]
      statement: >-
        With an outbox table that keeps each version of the record, PostgreSQL and NATS
        write more than 100 kB per change.
      otherwise: >-
        Even with an outbox table that keeps each version, PostgreSQL and NATS write at most
        100 kB per change.
      problem: confirmed
      needs: [outbox.ok, publishedRow.ok]
      confirmed: withOutbox.cost.written > 200 * 100000
      refuted: withOutbox.cost.written <= 200 * 100000
      baselineVariant: with the outbox
      shows: { what: bytes written per change, value: withOutbox.cost.written / 200, unit: bytes }
      threshold: The size of the record, for each of the 200 changes.
      expect: { conventional: confirmed }

    - id: every-change-is-stored
      systems: [naive, hardened]
      control: true
      statement: etcd's revision grows by at least the number of changes.
      otherwise: The API server did not write some of the changes to etcd.
      confirmed: after.revision - before.revision >= changed.attempts
      refuted: after.revision - before.revision < changed.attempts

    - id: every-commit-is-counted
      systems: [conventional]
      control: true
      statement: kab counts at least one page of 4 KiB for each commit.
      otherwise: kab counts less than one page of 4 KiB for each commit.
      confirmed: alone.cost.written >= 200 * 4096
      refuted: alone.cost.written < 200 * 4096
