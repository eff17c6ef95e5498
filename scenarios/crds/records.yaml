apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: records.archive.example.com }
spec:
  group: archive.example.com
  scope: Namespaced
  names: { plural: records, singular: record, kind: Record, listKind: RecordList }
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          properties: { spec: { type: object, properties: { text: { type: string } } } }
