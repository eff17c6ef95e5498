# yaml-language-server: $schema=../../schemas/suite.schema.json
apiVersion: kab.dev/v1alpha1
kind: Suite
metadata:
  name: consistency
  summary: Records random requests under random faults, and checks whether a correct database could have responded so.
spec:
  parts:
    - title: etcd and PostgreSQL
      run:
        # Under its own name, the run would give this suite a table of needs with one tested row.
        - { scenario: consistency, as: consistency-etcd }
        - { scenario: consistency-finalizers }
    - title: kine
      run:
        - { scenario: consistency-kine }
        - { scenario: lost-creates }
