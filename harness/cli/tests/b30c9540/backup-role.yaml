apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: shop-backup }
rules:
  - { apiGroups: [shop.example.com], resources: ["*"], verbs: [get, list, create, delete] }
  - { apiGroups: [shop.example.com], resources: ["*/status", "*/finalizers"], verbs: [update] }
