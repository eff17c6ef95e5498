apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: { name: conventional, summary: Do the steps for PostgreSQL and NATS work? }
spec:
  question: Does each step have its effect?
  systems: [conventional]
  servers: { natsFsync: false }
  steps:
    - { name: table, sql: { as: admin, statement: CREATE TABLE t (n serial CHECK (n <= 20)) } }
    - { name: copied, servers: backup }
    - name: filled
      sql: { as: admin, statement: INSERT INTO t DEFAULT VALUES, repeat: { clients: 3, for: 1m } }
    - name: rejected
      sql: { as: admin, statement: INSERT INTO t DEFAULT VALUES, repeat: { clients: 3, for: 1m } }
    - { name: endless, sql: { statement: SELECT 'NaN', repeat: { clients: 1, for: 10ms } } }
    - { name: before, sql: { as: admin, statement: SELECT count(*) FROM t } }
    - { name: restored, servers: restore }
    - { name: after, sql: { as: admin, statement: SELECT count(*) FROM t } }
    - { name: replicated, servers: { replicate: { delay: 1ms } } }
    - { name: replicas, sql: { as: admin, statement: SELECT FROM pg_stat_replication WHERE sync_state = 'quorum' } }
    - { name: listen, subscribe: { count: 1 } }
    - { name: allowed, seed: { count: 1 } }
    - { name: received, wait: { until: delivered, atMost: 1m } }
    - { name: revoked, servers: revokeSubscribers }
    - { name: denied, seed: { count: 1 } }
    - { name: missed, wait: { until: delivered, atMost: 500ms } }
  claims:
    - { id: stored, statement: Writes succeed., confirmed: denied.ops.ok == 1, refuted: denied.ops.ok == 0 }
