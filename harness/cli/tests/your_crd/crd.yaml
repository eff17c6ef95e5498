# Cluster-scoped, without `spec` and without an integer field. Its content is immutable and repeats the name, most of its
# bytes are in the status, and the webhook that converts its two versions does not exist.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: surveys.maps.example.org }
spec:
  group: maps.example.org
  scope: Cluster
  names: { plural: surveys, kind: Survey }
  conversion:
    strategy: Webhook
    webhook: { conversionReviewVersions: [v1], clientConfig: { service: { namespace: maps, name: absent } } }
  versions:
    - name: v1
      served: true
      storage: true
      schema: { openAPIV3Schema: { type: object, properties: { region: { type: string } } } }
    - name: v2
      served: true
      storage: false
      subresources: { status: {} }
      schema:
        openAPIV3Schema:
          type: object
          required: [area]
          properties:
            area:
              type: object
              x-kubernetes-validations: [{ rule: self == oldSelf }]
              properties:
                id: { type: string, maxLength: 63 }
                since: { type: string, format: date-time }
                grid: { type: string, default: utm }
            status:
              type: object
              properties: { points: { type: array, items: { type: string } } }
          x-kubernetes-validations: [{ rule: "!has(self.area.id) || self.area.id == self.metadata.name" }]
