# A Lease that kab renews with the account of kube-controller-manager.
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata: { name: kab-controller, namespace: kube-system }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: kab-controller, namespace: kube-system }
rules: [{ apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [kab-controller], verbs: [patch] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: kab-controller, namespace: kube-system }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: kab-controller }
subjects: [{ apiGroup: rbac.authorization.k8s.io, kind: User, name: "system:kube-controller-manager" }]
