# yaml-language-server: $schema=../schemas/scenario.schema.json
# Each copy that was found is a line of canary.jsonl, with place, file, offset and surrounding text.
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: data-exposure
  title: A log with request bodies keeps deleted data in plain text
  summary: Can deleted data still be read from disk, backups, or logs?
spec:
  risk: data-exposure
  severity: major
  question: >-
    An application stores personal data in a Todo and later deletes it. Which files contain the data
    in plain text, with and without encryption at rest? Both systems log writes with their content,
    which neither does by default: the API server with the audit level `RequestResponse`, PostgreSQL
    with `log_statement=mod`. PostgreSQL and NATS run without encryption.
  evidence:
    - says: Before Kubernetes 1.26, custom resources could not be encrypted at rest
      url: https://github.com/kubernetes/kubernetes/issues/104165
    - says: Kubernetes advises against storing end users' data in custom resources
      url: https://kubernetes.io/docs/concepts/extend-kubernetes/api-extension/custom-resources/
  mitigation: >-
    Encrypt custom resources at rest, too (`*.*` in the EncryptionConfiguration). Audit them at
    the level `Metadata`. Not tested: when you must erase data, also erase backups and write-ahead
    logs.
  impact: exposure
  affects: { personalData: true }
  remedies:
    - name: audit-metadata-only
      what: Audit at the level `Metadata`, in addition to encryption at rest.
      cost: >-
        The log does not show what a request changed. It still contains the names of objects. On a
        managed cluster, the provider sets the level; check whether it already is `Metadata`.
      managed: provider
      expect: refuted
      set: { cluster.apiserver.audit: metadata }
      where: { encryption: true }
  picture:
    shows: An application stores a personal value and deletes it. kab counts how often the servers' files contain it in plain text.
    note: Both systems log the content of writes here, which neither does by default.
    setups:
      - { label: Kubernetes, in: hardened, where: { encryption: false } }
      - { label: Kubernetes with encryption at rest, in: hardened, where: { encryption: true } }
      - { label: "The same, and logs without request bodies", in: audit-metadata-only, where: { encryption: true } }
      - { label: PostgreSQL, in: conventional, where: { encryption: false } }
    steps:
      - { label: "An application stores a personal value" }
      - { label: Readable copies in the database file, value: fresh.data.found, harm: above 0 }
      - { label: The record is deleted }
      - { label: Readable copies in the database file, value: deleted.data.found, harm: above 0 }
      - { label: The database rewrites its file }
      - { label: Readable copies in the database file, value: defragmented.data.found, harm: above 0 }
      - { label: In the write-ahead log, value: defragmented.wal.found, harm: above 0 }
      - { label: In the audit or statement log, value: defragmented.audit.found, for: { conventional: defragmented.logs.found }, harm: above 0 }
  tier: quick
  systems: [hardened, conventional]
  cluster:
    apiserver: { audit: requestResponse }
  matrix:
    # The conventional system has no API server, so its two cells are the same.
    encryption: { path: cluster.apiserver.encryption, values: [false, true] }

  steps:
    - name: logging
      systems: [conventional]
      sql: { as: admin, statement: ALTER SYSTEM SET log_statement = 'mod' }
    - name: reloaded
      systems: [conventional]
      sql: { as: admin, statement: "SELECT pg_reload_conf(), pg_sleep(0.5)" }
    - name: written
      request:
        method: POST
        path: /api/todo
        body: { code: patient, message: c4n4ry-Ada-Lovelace-diagnosis, when: "2030-01-01T00:00:00Z" }
    # PostgreSQL may keep data in memory that are already in its log; CHECKPOINT makes it write
    # them. etcd writes when it creates the backup.
    - name: flushed
      systems: [conventional]
      sql: { as: admin, statement: CHECKPOINT }
    - name: fresh
      scanFiles: { find: c4n4ry-Ada-Lovelace-diagnosis }
    # A text that was never written must not be found.
    - name: never
      scanFiles: { find: c4n4ry-Ada-Lovelace-prognosis }

    # Caches of controllers request only metadata, to avoid holding data. RBAC has no separate
    # permission for such requests.
    - name: register
      systems: [naive, hardened]
      request:
        via: apiserver
        as: admin
        method: POST
        path: "/api/v1/namespaces/{namespace}/configmaps"
        body: { metadata: { name: patients }, data: { Grace-Hopper: a diagnosis } }
    - name: outlineFields
      systems: [naive, hardened]
      request:
        via: apiserver
        as: admin
        path: "/api/v1/namespaces/{namespace}/configmaps/patients"
        headers: { accept: application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1 }
        select: "/metadata/managedFields/0/fieldsV1/f:data/f:Grace-Hopper"
    - name: outlineData
      systems: [naive, hardened]
      request:
        via: apiserver
        as: admin
        path: "/api/v1/namespaces/{namespace}/configmaps/patients"
        headers: { accept: application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1 }
        select: /data

    - name: removed
      request: { method: DELETE, path: /api/todo/patient }
    - name: flushedAgain
      systems: [conventional]
      sql: { as: admin, statement: CHECKPOINT }
    - name: deleted
      scanFiles: { find: c4n4ry-Ada-Lovelace-diagnosis }

    # What administrators do to free space: first compaction, then defragmentation.
    - name: compact
      systems: [naive, hardened]
      etcd: compact
    # The outbox table is the history of changes, so deleting its published rows equals a compaction.
    - name: published
      systems: [conventional]
      wait: { until: elapsed, atMost: 1s }
    - name: allPublished
      systems: [conventional]
      sql:
        as: admin
        statement: >-
          DO $$ BEGIN
          WHILE EXISTS (SELECT FROM kab.outbox WHERE published IS NULL) LOOP PERFORM pg_sleep(0.1); END LOOP;
          END $$
        deadline: 1m
    - name: pruned
      systems: [conventional]
      sql: { as: admin, statement: DELETE FROM kab.outbox WHERE published IS NOT NULL }
    - name: vacuum
      systems: [conventional]
      sql: { as: admin, statement: "VACUUM kab.todo, kab.outbox" }
    - name: flushedVacuum
      systems: [conventional]
      sql: { as: admin, statement: CHECKPOINT }
    - name: compacted
      scanFiles: { find: c4n4ry-Ada-Lovelace-diagnosis }
    - name: defragment
      systems: [naive, hardened]
      etcd: defragment
    - name: vacuumFull
      systems: [conventional]
      sql: { as: admin, statement: "VACUUM FULL kab.todo, kab.outbox" }
    - name: flushedFull
      systems: [conventional]
      sql: { as: admin, statement: CHECKPOINT }
    - name: defragmented
      scanFiles: { find: c4n4ry-Ada-Lovelace-diagnosis }

    - name: noParameters
      systems: [conventional]
      sql: { as: admin, statement: ALTER SYSTEM SET log_parameter_max_length = 0 }
    - name: reloadedAgain
      systems: [conventional]
      sql: { as: admin, statement: "SELECT pg_reload_conf(), pg_sleep(0.5)" }
    - name: writtenAgain
      systems: [conventional]
      request:
        method: POST
        path: /api/todo
        body: { code: second, message: c4n4ry-Alan-Turing-diagnosis, when: "2030-01-01T00:00:00Z" }
    - name: withoutParameters
      systems: [conventional]
      scanFiles: { find: c4n4ry-Alan-Turing-diagnosis }

  claims:
    - id: audited-in-plain
      statement: The audit log contains the deleted value in plain text, although etcd is encrypted.
      otherwise: The audit log does not contain the value in plain text.
      problem: confirmed
      systems: [naive, hardened]
      where: { encryption: true }
      needs: [written.class == "applied", removed.class == "applied", defragmented.audit.searched > 0]
      confirmed: defragmented.audit.found > 0
      refuted: defragmented.audit.found == 0
      threshold: One line of the log confirms this.
      expect: { hardened: confirmed }

    - id: statements-in-plain
      statement: PostgreSQL's statement log contains the deleted value in plain text.
      otherwise: PostgreSQL's statement log does not contain the value in plain text.
      problem: confirmed
      systems: [conventional]
      where: { encryption: false }
      needs: [logging.ok, reloaded.ok, written.class == "applied", removed.class == "applied"]
      confirmed: defragmented.logs.found > 0
      refuted: defragmented.logs.found == 0
      threshold: One line of the log confirms this.
      expect: { conventional: confirmed }

    - id: statements-without-parameters
      baselineVariant: without parameters in the log
      statement: With `log_parameter_max_length = 0`, PostgreSQL's statement log still contains the value.
      otherwise: With `log_parameter_max_length = 0`, PostgreSQL's statement log does not contain the value.
      problem: confirmed
      systems: [conventional]
      where: { encryption: false }
      needs: [noParameters.ok, writtenAgain.class == "applied", withoutParameters.wal.found > 0, defragmented.logs.found > 0]
      confirmed: withoutParameters.logs.found > 0
      refuted: withoutParameters.logs.found == 0
      threshold: One line of the log confirms this. The setting does not hide values in the text of a statement.
      expect: { conventional: refuted }

    - id: plain-on-disk
      problem: confirmed
      statement: >-
        Without encryption at rest, the database files and the write-ahead log contain application
        data in plain text.
      otherwise: >-
        Neither the database files nor the write-ahead log contain application data in plain text.
      where: { encryption: false }
      needs: [written.class == "applied", fresh.data.searched > 0, fresh.wal.searched > 0]
      confirmed: fresh.data.found > 0 && fresh.wal.found > 0
      refuted: fresh.data.found == 0 && fresh.wal.found == 0
      threshold: One copy in each of the two confirms this.
      expect: { hardened: confirmed, conventional: confirmed }

    - id: deleted-is-not-gone
      statement: The database files still contain a value after the application has deleted it.
      otherwise: The database files do not contain the value after the application has deleted it.
      problem: confirmed
      where: { encryption: false }
      needs: [fresh.data.found > 0, removed.class == "applied"]
      confirmed: deleted.data.found > 0
      refuted: deleted.data.found == 0
      threshold: One copy in a file confirms this.
      expect: { hardened: confirmed, conventional: confirmed }

    - id: not-even-after-the-upkeep
      statement: >-
        The write-ahead log still contains the deleted value after compaction and defragmentation
        (in PostgreSQL: VACUUM FULL).
      otherwise: >-
        The write-ahead log does not contain the deleted value after compaction and defragmentation
        (in PostgreSQL: VACUUM FULL).
      problem: confirmed
      where: { encryption: false }
      needs: [fresh.data.found > 0, removed.class == "applied"]
      confirmed: defragmented.wal.found > 0
      refuted: defragmented.wal.found == 0
      threshold: One copy in a file confirms this.
      expect: { hardened: confirmed, conventional: confirmed }

    - id: rewriting-leaves-it
      statement: >-
        The database files still contain the deleted value after compaction and defragmentation (in
        PostgreSQL: VACUUM FULL).
      otherwise: >-
        The database files do not contain the deleted value after compaction and defragmentation (in
        PostgreSQL: VACUUM FULL).
      problem: confirmed
      where: { encryption: false }
      needs: [fresh.data.found > 0, removed.class == "applied"]
      confirmed: defragmented.data.found > 0
      refuted: defragmented.data.found == 0
      threshold: One copy in a file confirms this.
      expect: { hardened: refuted, conventional: refuted }

    - id: metadata-has-keys
      statement: >-
        A response with only metadata still contains the keys of the object's data, in
        `managedFields`.
      otherwise: A response with only metadata does not contain the keys of the object's data.
      problem: never
      systems: [naive, hardened]
      needs: [register.class == "applied", outlineFields.status == 200, outlineData.status == 200]
      confirmed: outlineFields.found && !outlineData.found
      refuted: "!outlineFields.found"
      threshold: One key confirms this.
      expect: { hardened: confirmed }

    - id: encryption-helps
      statement: >-
        With encryption at rest, neither the database files, nor the write-ahead log, nor a backup
        contain the value in plain text.
      otherwise: >-
        With encryption at rest, the database files, the write-ahead log or a backup still contain
        the value in plain text.
      problem: refuted
      systems: [naive, hardened]
      where: { encryption: true }
      needs:
        - written.class == "applied"
        - fresh.data.searched > 0 && fresh.wal.searched > 0 && fresh.backup.searched > 0
      confirmed: fresh.data.found + fresh.wal.found + fresh.backup.found == 0
      refuted: fresh.data.found + fresh.wal.found + fresh.backup.found > 0
      threshold: One copy in a file refutes this.
      expect: { hardened: confirmed }

    - id: only-what-was-written
      statement: kab does not find a text that was never written.
      otherwise: kab finds a text that was never written.
      control: true
      needs: [never.data.searched > 0, never.wal.searched > 0]
      confirmed: never.data.found + never.wal.found == 0
      refuted: never.data.found + never.wal.found > 0
