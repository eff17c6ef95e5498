# yaml-language-server: $schema=../../schemas/suite.schema.json
apiVersion: kab.dev/v1alpha1
kind: Suite
metadata:
  name: datastores
  summary: >-
    Compares etcd with SQLite, PostgreSQL and NATS below the API server, through kine. Only SQLite
    acknowledges writes without fsync. The usual reasons for kine, which are etcd's quota, size limits and
    defragmentation, are not tested, and neither are queries.
spec:
  set: ["remedies=[]", "matrix.datastore={path: cluster.datastore, values: [etcd, sqlite, postgres, nats]}"]
  parts:
    - title: Load
      run:
        - scenario: datastore-load
          systems: [hardened]
          set:
            - "matrix.clients={path: steps.write.load.arrivals.closed.clients, values: [64, 1000]}"
            - steps.write.load.arrivals.closed.until=15s
        - scenario: write-throughput
          systems: [hardened]
          set:
            # An overload can end the API server. It is started again.
            - toleratedExits=[apiserver]
            - "steps.creates.search.rate={from: 50/s, upTo: 6400/s, resolution: 0.3}"
            - &four-setups >-
              picture.setups=[{label: etcd, where: {datastore: etcd}}, {label: kine on SQLite, where: {datastore: sqlite}},
              {label: kine on PostgreSQL, where: {datastore: postgres}}, {label: kine on NATS, where: {datastore: nats}}]
            - >-
              question=How many objects/s can an application create through its gateway before P99 response time
              reaches 1 s or a write fails? Each create also passes a webhook and a ResourceQuota. Each rate runs once,
              for 6 s, so the limit varies between runs. The search is coarser than in the nightly suite.
              Only SQLite acknowledges writes without fsync.
    - title: Conflict rates
      run:
        - { scenario: stale-reads }
        - { scenario: conflict-rate, systems: [hardened] }
        - { scenario: no-transactions, systems: [hardened] }
    - title: Outages
      run:
        - scenario: crash-durability
          systems: [hardened]
          set:
            - >-
              question=While clients create objects, kab kills etcd or kine with SIGKILL and restarts it, and then
              the API server. Are all acknowledged creates stored? SQLite runs inside kine, and crashes with it.
              PostgreSQL and NATS keep running. The kernel's page cache survives, so this tests neither fsync
              nor a power failure. On NATS, kine v0.18.0 can hide a stored object from LISTs; see reports/kine-on-nats.md.
            - >-
              claims.acknowledged-writes-are-lost.statement=After a crash of etcd or kine, but not of PostgreSQL or NATS,
              some acknowledged writes are missing.
            - *four-setups
            - >-
              picture.shows=Clients create objects while kab kills etcd or kine, and then the API server. One client chooses
              the names of its objects, and afterwards sends each create again.
            - >-
              picture.bars=[{label: Objects of that client that a LIST lacks, value: orders.attempts - storedOrders.count,
              of: orders.attempts, harm: above 0}, {label: Acknowledged creates of the other clients that are lost,
              value: before.stored.missing + write.stored.missing, of: before.stored.expected + write.stored.expected, harm: above 0}]
        - { scenario: no-consumer-semantics, systems: [hardened] }
