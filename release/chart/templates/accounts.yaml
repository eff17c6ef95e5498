{{- /* The application runs with these objects, so they survive an uninstall. */}}
{{- $group := .Values.group }}
{{- $plurals := include "namespacedPlurals" . | fromJsonArray }}
{{- if and .Values.tenants $plurals }}
{{- $statuses := list }}
{{- range $plurals }}{{ $statuses = append $statuses (printf "%s/status" .) }}{{ end }}
{{- $change := ternary "update, patch" "update" .Values.roles.patch }}
{{- $writes := dict "full" (printf ", create, %s, delete" $change) "spec" (printf ", create, %s" $change) "status" "" "read" "" }}

{{- range $role, $verbs := $writes }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $group }}-{{ $role }}
  {{ include "labels" $ }}
  {{ include "keep" $ }}
rules:
  - { apiGroups: [{{ quote $group }}], resources: {{ toJson $plurals }}, verbs: [get, list, watch{{ $verbs }}] }
  {{- if has $role (list "full" "status") }}
  - { apiGroups: [{{ quote $group }}], resources: {{ toJson $statuses }}, verbs: [get, {{ $change }}] }
  {{- end }}

{{- /* A binding without subjects is rendered, too. Otherwise Helm would keep that of an earlier chart with its last account. */}}
{{- range $namespace, $tenant := $.Values.tenants }}
{{- $subjects := list }}
{{- range $tenant.accounts }}
{{- if eq .role $role }}
{{- $subjects = append $subjects (dict "kind" "ServiceAccount" "name" .name "namespace" (.namespace | default $namespace)) }}
{{- end }}
{{- end }}
---
{{- if and $subjects $.Values.guards.copiedRoles }}
# WARNING: `guards.copiedRoles` does not stop this binding from adding to a stricter one that you have copied, and
# `helm template` cannot look for that. Check with: kubectl get rolebindings --namespace {{ $namespace }} --selector {{ $group }}/choice
{{- end }}
{{- $name := printf "%s-%s" $group $role }}
{{ include "binding" (dict "root" $ "name" $name "namespace" $namespace "role" $name "subjects" $subjects) }}
{{- end }}
{{- end }}

{{- /* An account can have several roles, and serve several tenants. */}}
{{- $accounts := list }}
{{- range $namespace, $tenant := .Values.tenants }}
{{- range $tenant.accounts }}
{{- if dig "create" true . }}
{{- $accounts = append $accounts (dict "name" .name "namespace" (.namespace | default $namespace)) }}
{{- end }}
{{- end }}
{{- end }}
{{- range uniq $accounts }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ quote .name }}
  namespace: {{ quote .namespace }}
  {{ include "labels" $ }}
  {{ include "keep" $ }}
{{- end }}
{{- end }}

{{- /* Helm would keep the bindings of a dropped tenant if an earlier chart or release has created them. An installation must not stop an application that has outlived its guards. */}}
{{- if .Release.IsUpgrade }}
{{- range include "droppedBindings" . | fromJsonArray }}
---
{{ include "binding" (dict "root" $ "name" .name "namespace" .namespace "role" .role "subjects" list) }}
{{- end }}
{{- end }}
