# It has the group of the recommended design, so that the design's priority level applies to it.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: shipments.shop.example.com }
spec:
  group: shop.example.com
  scope: Namespaced
  names: { plural: shipments, singular: shipment, kind: Shipment, listKind: ShipmentList }
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec:
              type: object
              properties:
                note: { type: string }
                records:
                  type: array
                  items:
                    type: object
                    properties: { sku: { type: string }, count: { type: integer }, bin: { type: string } }
