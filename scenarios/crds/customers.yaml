# Customers, and the webhook of kab's example operator that checks an order's customer in namespaces with a label.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: customers.shop.example.com }
spec:
  group: shop.example.com
  scope: Namespaced
  names: { plural: customers, singular: customer, kind: Customer }
  versions:
    - { name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object } } }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: customers, namespace: shop-system }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: customers }
rules:
  - { apiGroups: [shop.example.com], resources: [customers], verbs: [get, list, watch, patch] }
  - { apiGroups: [shop.example.com], resources: [orders], verbs: [list] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: customers }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: customers }
subjects: [{ kind: ServiceAccount, name: customers, namespace: shop-system }]
---
apiVersion: v1
kind: Service
metadata: { name: webhook, namespace: shop-system }
spec: { ports: [{ port: 443, targetPort: 19443 }] }
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: { name: customers }
webhooks:
  - name: customers.shop.example.com
    admissionReviewVersions: [v1]
    sideEffects: None
    clientConfig: { service: { namespace: shop-system, name: webhook, path: /check-customer } }
    namespaceSelector: { matchLabels: { check-customers: "true" } }
    rules:
      - { apiGroups: [shop.example.com], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [orders] }
    # Otherwise, the orders of a customer that is being deleted could no longer be finished.
    matchConditions:
      - { name: new-reference, expression: oldObject == null || oldObject.spec.customer != object.spec.customer }
