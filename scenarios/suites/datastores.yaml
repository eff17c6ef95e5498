# yaml-language-server: $schema=../../schemas/suite.schema.json
apiVersion: kab.dev/v1alpha1
kind: Suite
metadata:
  name: datastores
  summary: Compares load, consistency and crashes with four databases below the API server. It tests no size limits or queries.
spec:
  set: ["remedies=[]", "matrix.datastore={path: cluster.datastore, values: [etcd, sqlite, postgres, nats]}"]
  parts:
    - title: Load
      run:
        - scenario: datastore-load
          systems: [hardened]
          set: ["matrix.clients={path: steps.write.load.arrivals.closed.clients, values: [64, 1000]}"]
        # With NATS, an overload ends the API server. It is started again.
        - { scenario: write-throughput, systems: [hardened], set: ["toleratedExits=[apiserver]"] }
    - title: Consistency
      run:
        - { scenario: stale-reads }
        - { scenario: conflict-rate, systems: [hardened] }
        - { scenario: no-transactions, systems: [hardened] }
    - title: Outages
      run:
        - { scenario: crash-durability, systems: [hardened] }
        - { scenario: no-consumer-semantics, systems: [hardened] }
