# A coupon can name a template in any namespace.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: coupons.shop.example.com }
spec:
  group: shop.example.com
  scope: Namespaced
  names: { plural: coupons, singular: coupon, kind: Coupon }
  versions:
    - name: v1
      served: true
      storage: true
      subresources: { status: {} }
      selectableFields: [{ jsonPath: .status.text }]
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          properties:
            spec:
              type: object
              properties:
                text: { type: string }
                template: { type: object, required: [name], properties: { name: { type: string }, namespace: { type: string } } }
            status: { type: object, properties: { phase: { type: string }, text: { type: string } } }
