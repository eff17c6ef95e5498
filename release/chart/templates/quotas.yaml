{{- range $namespace, $tenant := .Values.tenants }}
{{- with $tenant.quota }}
---
apiVersion: v1
kind: ResourceQuota
metadata:
  name: {{ quote $.Values.group }}
  namespace: {{ quote $namespace }}
  {{ include "labels" $ }}
spec:
  hard:
    {{- range $plural, $count := . }}
    count/{{ $plural }}.{{ $.Values.group }}: {{ int64 $count | quote }}
    {{- end }}
{{- end }}
{{- end }}
