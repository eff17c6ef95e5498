# The default for `operator: {}`: a small built-in operator and its CRD.
entity:
  manifest:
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
                spec: { type: object, properties: { text: { type: string } } }
                status:
                  type: object
                  properties: { phase: { type: string }, turn: { type: integer } }
  template: { spec: { text: "{text}" } }
operator:
  command: ["{kab}", app, coupon-operator, --config, "{kubeconfig}"]
  reconciled: object.status.phase == "Ready"
  manifests:
    - apiVersion: v1
      kind: ServiceAccount
      metadata: { name: coupon-operator, namespace: coupon-system }
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: ClusterRole
      metadata: { name: coupon-operator }
      rules:
        - { apiGroups: [shop.example.com], resources: [coupons], verbs: [list, watch] }
        - { apiGroups: [shop.example.com], resources: [coupons/status], verbs: [patch] }
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: ClusterRoleBinding
      metadata: { name: coupon-operator }
      roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: coupon-operator }
      subjects: [{ kind: ServiceAccount, name: coupon-operator, namespace: coupon-system }]
