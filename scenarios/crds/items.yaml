apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: items.costs.example.com }
spec:
  group: costs.example.com
  scope: Namespaced
  names: { plural: items, singular: item, kind: Item }
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec: { type: object, x-kubernetes-preserve-unknown-fields: true }
