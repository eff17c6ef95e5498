# The account of one tenant. Apply this in the namespace of each tenant.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: shop-orders }
rules:
  # Without `patch`, each change needs the resourceVersion, so no client overwrites a change that it has not read.
  - { apiGroups: [shop.example.com], resources: [orders], verbs: [get, list, watch, create, update, delete] }
  - { apiGroups: [shop.example.com], resources: [orders/status], verbs: [update] }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: app }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: shop-orders }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: shop-orders }
subjects: [{ kind: ServiceAccount, name: app }]
