apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: survey-reader, labels: { rbac.authorization.k8s.io/aggregate-to-view: "true" } }
rules: [{ apiGroups: [maps.example.org], resources: [surveys], verbs: [get, list] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: survey-pruner }
rules: [{ apiGroups: [maps.example.org], resources: [surveys], verbs: [delete] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: survey-pruner }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: survey-pruner }
subjects: [{ kind: ServiceAccount, namespace: maps, name: pruner }]
---
# If kab applied this, the API server would reject each survey.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: { name: surveys }
webhooks:
  - name: surveys.maps.example.org
    admissionReviewVersions: [v1]
    sideEffects: None
    clientConfig: { service: { namespace: maps, name: absent } }
    rules: [{ apiGroups: [maps.example.org], apiVersions: ["*"], resources: ["*"], operations: ["*"] }]
