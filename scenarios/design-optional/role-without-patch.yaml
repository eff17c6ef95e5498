# Use this instead of design/role.yaml. Its price: `kubectl apply`, `kubectl edit`, GitOps tools and most operator
# frameworks send patches, and so do not work with it.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: shop-orders }
rules:
  # Without `patch`, each change needs the resourceVersion, so no client overwrites a change that it has not read.
  - { apiGroups: [shop.example.com], resources: [orders], verbs: [get, list, watch, create, update, delete] }
  - { apiGroups: [shop.example.com], resources: [orders/status], verbs: [update] }
