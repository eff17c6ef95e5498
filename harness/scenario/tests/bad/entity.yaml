apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: { name: entity, summary: What the bare apiserver does not have }
spec:
  question: Is everything said?
  systems: [bare]
  instances: 2
  defects: { noRetry: true }
  entity:
    manifest:
      apiVersion: apiextensions.k8s.io/v1
      kind: CustomResourceDefinition
      metadata: { name: orders.shop.example.com }
      spec:
        group: shop.example.com
        scope: Cluster
        names: { plural: orders }
        versions: [{ name: v1, served: true, storage: true }, { name: v2, served: false, subresources: { status: {} } }]
    version: v2
    template:
      kind: Order
      metadata: { name: "{name}" }
      status: { phase: Shipped }
      spec: { note: "{txt}" }
  steps:
    - name: listen
      subscribe: { count: 1, client: informer }
    - name: write
      load: { rate: 1/s, duration: 1s, via: gateway }
    - name: asGateway
      request: { path: /api, as: gateway }
    - name: killed
      fault: { kill: informer-0 }
  claims:
    - { id: a, statement: b, confirmed: write.ops.ok > 0, refuted: write.ops.ok == 0 }
