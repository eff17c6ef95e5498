# yaml-language-server: $schema=../../schemas/scenario.schema.json
# Defect 15 of the original application, `sharedCertificate`: refuted while the system has it,
# confirmed without.
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: shared-certificate
  title: Each instance has its own webhook certificate
  summary: Do two instances share a certificate?
spec:
  question: Two instances of the application run in one cluster. Do they have the same certificate?
  tier: quick
  systems: [naive, hardened]
  # Speed and durability of etcd do not matter here.
  cluster: { etcd: { fsync: false } }

  instances: 2
  deployedBy: operator
  steps:
    - name: one
      request:
        via: apiserver
        as: admin
        path: "/api/v1/namespaces/{namespace}/secrets/kab01-tls"
        select: /data/tls.crt
    - name: other
      request:
        via: apiserver
        as: admin
        path: "/api/v1/namespaces/{namespace2}/secrets/kab02-tls"
        select: /data/tls.crt

  claims:
    - id: certificates-differ
      statement: Each instance's webhook has its own certificate.
      otherwise: Two instances' webhooks share one certificate.
      problem: refuted
      needs: [one.found, other.found]
      confirmed: one.value != other.value
      refuted: one.value == other.value
      threshold: One shared certificate refutes this.
      expect: { naive: refuted, hardened: confirmed }
