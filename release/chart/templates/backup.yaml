{{- with .Values.backup.account }}
{{- $group := $.Values.group }}
{{- $namespace := first $.Values.backup.namespaces }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ quote . }}
  namespace: {{ quote $namespace }}
  {{ include "labels" $ }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $group }}-backup
  {{ include "labels" $ }}
rules:
  - { apiGroups: [{{ quote $group }}], resources: ["*"], verbs: [get, list, create, patch, delete] }
  - { apiGroups: [{{ quote $group }}], resources: ["*/status", "*/finalizers"], verbs: [update] }
  - { apiGroups: [""], resources: [namespaces], verbs: [get] }
  - { apiGroups: [""], resources: [configmaps], resourceNames: [restored.{{ $group }}], verbs: [get, create, patch] }
  # A list cannot be limited by name. It shows only schemas, which the API server also publishes to each client.
  - { apiGroups: [apiextensions.k8s.io], resources: [customresourcedefinitions], verbs: [get, list] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $group }}-backup
  {{ include "labels" $ }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $group }}-backup }
subjects: [{ kind: ServiceAccount, name: {{ quote . }}, namespace: {{ quote $namespace }} }]
{{- end }}
