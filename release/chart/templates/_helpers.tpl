{{- define "labels" -}}
labels: {{ merge (include "ownLabels" . | fromYaml) (.Values.commonLabels | default dict) | toJson }}
{{- end }}

{{- define "ownLabels" -}}
app.kubernetes.io/name: {{ .Chart.Name }}
app.kubernetes.io/instance: {{ quote .Release.Name }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- /* Flux adds `+DIGEST` to the version, and a label cannot have a plus sign. */}}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" | trunc 63 | trimAll "-_." }}
{{- end }}

{{/* Helm, Argo CD and Flux leave an object with these annotations in place, and Argo CD still calls the application Synced. */}}
{{- define "keep" -}}
annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Delete=false,Prune=false
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    kustomize.toolkit.fluxcd.io/prune: disabled
{{- end }}

{{/*
A binding of a tenant. It survives an uninstall, but Argo CD may prune it, because `helm template` cannot find a dropped tenant.
The capital of `Keep` matters: Helm's uninstall ignores the case, but its rollback and its upgrade spare only `keep`.
So a rollback deletes the bindings of a later tenant, which the earlier revision cannot empty.
Takes `root`, `name`, `namespace`, `role` and `subjects`.
*/}}
{{- define "binding" -}}
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ .name }}
  namespace: {{ quote .namespace }}
  {{ include "labels" .root }}
  annotations:
    helm.sh/resource-policy: Keep
    argocd.argoproj.io/sync-options: Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ .role }} }
subjects: {{ toJson .subjects }}
{{- end }}

{{/* The plurals of the namespaced kinds, as a JSON list. */}}
{{- define "namespacedPlurals" }}
{{- $plurals := list }}
{{- range $plural, $kind := .Values.kinds }}
{{- if eq $kind.scope "Namespaced" }}{{ $plurals = append $plurals $plural }}{{ end }}
{{- end }}
{{- toJson $plurals }}
{{- end }}

{{/*
The binding of a guard, and its policy up to `spec`. Takes the root context and the end of the name.
Each policy writes out the defaults of `matchConstraints`, so that a repeated server-side apply finds no conflict.
*/}}
{{- define "guard" }}
{{- $root := first . }}
{{- $name := printf "%s-%s" $root.Values.group (last .) -}}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  {{ include "labels" $root }}
spec:
  policyName: {{ $name }}
  validationActions: {{ if $root.Values.warnOnly }}[Warn, Audit]{{ else }}[Deny]{{ end }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  {{ include "labels" $root }}
{{- end }}

{{/* A priority level with one share. */}}
{{- define "level" -}}
---
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: PriorityLevelConfiguration
metadata:
  name: {{ .root.Values.group }}-{{ .name }}
  {{ include "labels" .root }}
spec:
  type: Limited
  limited:
    nominalConcurrencyShares: 1
    lendablePercent: 0
    borrowingLimitPercent: 0
    limitResponse:
      type: Queue
      queuing: { queues: {{ .queues }}, handSize: {{ .handSize }}, queueLengthLimit: 100 }
{{- end }}

{{/* A FlowSchema up to `spec`. Takes the root context and the end of the name. */}}
{{- define "flowSchema" -}}
---
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: FlowSchema
metadata:
  name: {{ (first .).Values.group }}-{{ last . }}
  {{ include "labels" (first .) }}
{{- end }}

{{/* Is not empty if an object of the cluster belongs to this release. Takes the root context and the object. */}}
{{- define "isOwn" }}
{{- $release := (first .).Release }}
{{- $metadata := (last .).metadata }}
{{- if and (eq (dig "labels" "app.kubernetes.io/managed-by" "" $metadata) $release.Service)
  (eq (dig "annotations" "meta.helm.sh/release-name" "" $metadata) $release.Name)
  (eq (dig "annotations" "meta.helm.sh/release-namespace" "" $metadata) $release.Namespace) }}true{{ end }}
{{- end }}

{{/*
The objects of the group's priority level that exist outside this release, as a JSON list of `kind/name`. The first aid for a
watch storm can have created them. Helm would refuse to install over them, so the chart leaves them as they are.
*/}}
{{- define "firstAid" }}
{{- $found := list }}
{{- range list (list "PriorityLevelConfiguration" "lists") (list "FlowSchema" "lists") (list "FlowSchema" "controllers") }}
{{- $name := printf "%s-%s" $.Values.group (last .) }}
{{- $object := lookup "flowcontrol.apiserver.k8s.io/v1" (first .) "" $name }}
{{- if and $object (not (include "isOwn" (list $ $object))) }}
{{- $found = append $found (printf "%s/%s" (lower (first .)) $name) }}
{{- end }}
{{- end }}
{{- toJson $found }}
{{- end }}

{{/* The bindings of this release that still grant a role in a namespace that is no tenant any more, as a JSON list. */}}
{{- define "droppedBindings" }}
{{- $dropped := list }}
{{- /* Without a namespaced kind, no tenant has an account. */}}
{{- $tenants := eq (include "namespacedPlurals" .) "[]" | ternary dict (.Values.tenants | default dict) }}
{{- range (lookup "rbac.authorization.k8s.io/v1" "RoleBinding" "" "").items }}
{{- if and .subjects (include "isOwn" (list $ .)) (not (hasKey $tenants .metadata.namespace)) }}
{{- $dropped = append $dropped (dict "name" .metadata.name "namespace" .metadata.namespace "role" .roleRef.name) }}
{{- end }}
{{- end }}
{{- toJson $dropped }}
{{- end }}
