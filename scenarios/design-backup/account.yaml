# The account for backup.py (docs/backup.md). It can read, create, change and delete the objects of all tenants, so let only
# administrators deploy in its namespace.
apiVersion: v1
kind: Namespace
metadata: { name: shop-backup }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: backup, namespace: shop-backup }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: shop-backup }
rules:
  - { apiGroups: [shop.example.com], resources: ["*"], verbs: [get, list, create, patch, delete] }
  - { apiGroups: [shop.example.com], resources: ["*/status", "*/finalizers"], verbs: [update] }
  # To notice a namespace that is being deleted.
  - { apiGroups: [""], resources: [namespaces], verbs: [get] }
  # To record a restore, so that a repeat brings no deleted object back.
  - { apiGroups: [""], resources: [configmaps], resourceNames: [restored.shop.example.com], verbs: [get, create, patch] }
  # To notice a version that hides fields. Only a list shows a kind that serves no version.
  - { apiGroups: [apiextensions.k8s.io], resources: [customresourcedefinitions], verbs: [get, list] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: shop-backup }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: shop-backup }
subjects: [{ kind: ServiceAccount, name: backup, namespace: shop-backup }]
---
# A level for the LISTs of this account and of Velero. In the other levels of the design, three hung clients would block them.
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: PriorityLevelConfiguration
metadata: { name: shop-backup-lists }
spec:
  type: Limited
  limited:
    nominalConcurrencyShares: 1
    lendablePercent: 0
    borrowingLimitPercent: 0
    limitResponse:
      type: Queue
      queuing: { queues: 4, handSize: 2, queueLengthLimit: 100 }
---
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: FlowSchema
metadata: { name: shop-backup-lists }
spec:
  priorityLevelConfiguration: { name: shop-backup-lists }
  # Before the tenants' FlowSchemas at 860.
  matchingPrecedence: 855
  distinguisherMethod: { type: ByUser }
  rules:
    - subjects:
        - { kind: ServiceAccount, serviceAccount: { namespace: shop-backup, name: "*" } }
        - { kind: ServiceAccount, serviceAccount: { namespace: velero, name: "*" } }
      resourceRules:
        - { verbs: [list, watch], apiGroups: [shop.example.com], resources: ["*"], namespaces: ["*"], clusterScope: true }
