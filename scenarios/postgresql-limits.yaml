# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: postgresql-limits
  title: PostgreSQL stores more, and larger records, than etcd does by default
  summary: Does PostgreSQL have the limits that rule out custom resources?
spec:
  question: >-
    kab gives PostgreSQL much data, a large record and invalid values. The scenarios for etcd's quota, its size limit and admission
    webhooks ask Kubernetes the same questions, but with other steps. Does it accept writes with 2.2 GiB of data, which is
    more than etcd's default quota? Does it store a record of 10 MiB? Does it validate without another process? Its
    limit is the disk, which `full-disk` tests. The 2.2 GiB are in a table without indexes or a write-ahead log.
  headline: { what: size of the database, value: size.number + 0.0, unit: bytes, better: lower }
  tier: nightly
  systems: [conventional]

  steps:
    # `EXTERNAL` turns compression off.
    - name: filled
      sql:
        as: admin
        deadline: 10m
        statement: |
          CREATE UNLOGGED TABLE records (data text);
          ALTER TABLE records ALTER data SET STORAGE EXTERNAL;
          INSERT INTO records SELECT repeat('x', 10 * 1024 * 1024) FROM generate_series(1, 220)
    - name: size
      sql: { as: admin, statement: "SELECT pg_database_size(current_database())" }
    - name: record
      sql: { as: admin, statement: "SELECT length(data) FROM records LIMIT 1" }
    - name: valid
      request:
        method: POST
        path: /api/todo
        body: { code: "valid-{i}", message: all is well, when: "2030-01-01T00:00:00Z" }
        repeat: 20
        deadline: 60s
    # Without the gateway, which validates, too.
    - name: invalid
      sql: { statement: "INSERT INTO kab.todo (code, message, due) VALUES ('invalid', 'long ago', '1999-01-01')" }

  claims:
    - id: it-keeps-growing
      statement: With more than 2 GiB of data, PostgreSQL still accepts writes.
      otherwise: PostgreSQL does not store 2 GiB, or rejects writes afterwards.
      problem: refuted
      oneOutcome: PostgreSQL has no quota. In `full-disk`, the same writes fail.
      confirmed: size.number > 2147483648.0 && valid.outcomes.applied == 20
      refuted: "!filled.ok || valid.outcomes.applied < 20"
      expect: { conventional: confirmed }

    - id: it-stores-large-records
      statement: PostgreSQL stores and returns a record of 10 MiB.
      otherwise: PostgreSQL does not return the whole record of 10 MiB.
      problem: refuted
      needs: [filled.ok]
      confirmed: record.number == 10485760.0
      refuted: record.number != 10485760.0
      expect: { conventional: confirmed }

    - id: it-validates-by-itself
      statement: PostgreSQL accepts valid writes, and a constraint rejects an invalid one.
      otherwise: PostgreSQL rejects a valid write, or stores an invalid one.
      problem: refuted
      confirmed: valid.outcomes.applied == 20 && invalid.state == "23514"
      refuted: valid.outcomes.applied < 20 || invalid.ok
      expect: { conventional: confirmed }
