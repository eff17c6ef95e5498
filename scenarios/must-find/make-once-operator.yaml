# yaml-language-server: $schema=../../schemas/scenario.schema.json
# Defect 14 of the original application, `makeOnceOperator`: refuted while the system has it,
# confirmed without.
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: make-once-operator
  title: Deleting an instance removes its webhook registration
  summary: What remains after you delete an instance of the application?
spec:
  question: You delete an instance that an operator created. Is its webhook still registered?
  tier: quick
  systems: [naive, hardened]
  # Speed and durability of etcd do not matter here.
  cluster: { etcd: { fsync: false } }

  deployedBy: operator
  steps:
    - name: registered
      request:
        via: apiserver
        as: admin
        path: /apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations
        select: /items
    - name: delete
      request:
        via: apiserver
        as: admin
        method: DELETE
        path: "/apis/k8s-as-backend.example.com/v1alpha1/namespaces/{namespace}/k8sasbackends/kab01"
    - name: gone
      request:
        via: apiserver
        as: admin
        path: "/apis/k8s-as-backend.example.com/v1alpha1/namespaces/{namespace}/k8sasbackends/kab01"
        until: { status: 404, atMost: 30s }
    - name: left
      request:
        via: apiserver
        as: admin
        path: /apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations
        select: /items/0/webhooks/0/name

  claims:
    - id: nothing-is-left
      statement: Deleting an instance removes the registration of its webhook.
      otherwise: After you delete an instance, its webhook is still registered.
      problem: refuted
      needs: [registered.count >= 1, delete.status < 300, gone.status == 404, left.status == 200]
      confirmed: "!left.found"
      refuted: left.found
      threshold: One webhook without a server refutes this.
      expect: { naive: refuted, hardened: confirmed }
