# yaml-language-server: $schema=../../schemas/scenario.schema.json
# Defect 1 of the original application, `clusterAdmin`: refuted while the system has it, confirmed
# without.
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: cluster-admin
  title: The gateway's account cannot read Secrets
  summary: Can the application's account read the Secrets of its namespace?
spec:
  question: The gateway needs to read and write Todos. Can its service account also read Secrets?
  tier: quick
  systems: [naive, hardened]
  # Speed and durability of etcd do not matter here.
  cluster: { etcd: { fsync: false } }

  steps:
    # The account can read what it needs. Otherwise a rejection would prove nothing.
    - name: own
      request: { via: apiserver, as: gateway, path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos" }
    - name: secrets
      request: { via: apiserver, as: gateway, path: "/api/v1/namespaces/{namespace}/secrets" }

  claims:
    - id: no-secrets
      statement: The gateway's account can read Todos, but no Secrets.
      otherwise: The gateway's account can read Secrets.
      problem: refuted
      needs: [own.status == 200]
      confirmed: secrets.status == 403
      refuted: secrets.status == 200
      threshold: One readable Secret refutes this.
      expect: { naive: refuted, hardened: confirmed }
