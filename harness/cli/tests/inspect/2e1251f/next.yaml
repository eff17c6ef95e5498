apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: coupons.shop.example.com }
spec:
  group: shop.example.com
  scope: Namespaced
  names: { plural: coupons, singular: coupon, kind: Coupon, listKind: CouponList }
  versions:
    - name: v1
      served: true
      storage: true
      subresources: { status: {} }
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec:
              type: object
              properties: { text: { type: string }, note: { type: string } }
            status:
              type: object
              properties: { phase: { type: string }, turn: { type: integer }, seen: { type: integer } }
