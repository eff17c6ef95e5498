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
        - { scenario: consistency }
        - { scenario: consistency-finalizers }
    - title: kine
      run:
        - { scenario: consistency-kine }
        - { scenario: lost-creates }
