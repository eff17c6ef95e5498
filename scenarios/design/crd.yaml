# The entity of the recommended design (docs/design.md). Every field has a type and a maximum size.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: orders.shop.example.com }
spec:
  group: shop.example.com
  scope: Namespaced
  names: { plural: orders, singular: order, kind: Order }
  versions:
    - name: v1
      served: true
      storage: true
      subresources: { status: {} }
      selectableFields: [{ jsonPath: .spec.customer }]
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          # Names are unique and immutable, so this rule gives the number both properties.
          x-kubernetes-validations:
            - { rule: self.metadata.name == self.spec.number, message: the name must be the order's number }
          properties:
            spec:
              type: object
              required: [number, customer, quantity]
              x-kubernetes-validations:
                - { rule: "!has(self.express) || !self.express || has(self.address)", message: an express order needs an address }
              properties:
                number: { type: string, maxLength: 63 }
                customer: { type: string, maxLength: 63 }
                quantity: { type: integer, minimum: 0 }
                express: { type: boolean }
                note: { type: string, maxLength: 1000 }
                address:
                  type: object
                  properties:
                    street: { type: string, maxLength: 100 }
                    city: { type: string, maxLength: 100 }
            status:
              type: object
              properties:
                phase: { type: string, enum: [Paid, Shipped] }
