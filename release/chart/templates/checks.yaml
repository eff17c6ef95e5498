{{- /* Rejects values with which a part of the chart would silently do nothing. This file renders no object. */}}
{{- $group := .Values.group }}
{{- $kinds := .Values.kinds | default dict }}
{{- if contains "/charts/" .Template.BasePath }}
  {{- fail "this chart cannot be a dependency, because an uninstall of the application would remove its guards; install it as a release of its own" }}
{{- end }}
{{- if not $group }}
  {{- fail "the value `group` is missing; name the API group of your CRD, as in --set group=shop.example.com" }}
{{- end }}
{{- if and (or .Values.metadata.enabled .Values.guards.finalizersAtCreation) (not $kinds) }}
  {{- fail "`metadata` and `guards.finalizersAtCreation` apply only to `kinds`, which is empty; name yours, as in --set kinds.orders.scope=Namespaced" }}
{{- end }}
{{- if and .Values.backup.account (not .Values.backup.namespaces) }}
  {{- fail "`backup.account` has no namespace; name one in `backup.namespaces`" }}
{{- end }}
{{- range $name, $_ := .Values.commonLabels }}
  {{- if hasKey (include "ownLabels" $ | fromYaml) $name }}
    {{- fail (printf "the chart sets the label %s itself; remove it from `commonLabels`" $name) }}
  {{- end }}
{{- end }}

{{- $namespaces := list }}
{{- if .Values.backup.account }}
  {{- $namespaces = list (first .Values.backup.namespaces) }}
{{- end }}
{{- range $namespace, $tenant := .Values.tenants }}
  {{- $namespaces = append $namespaces $namespace }}
  {{- range $tenant.accounts }}
    {{- $namespaces = append $namespaces (.namespace | default $namespace) }}
  {{- end }}
  {{- range $plural, $_ := $tenant.quota }}
    {{- if not (hasKey $kinds $plural) }}
      {{- fail (printf "the quota of %s names %s, which is not in `kinds`; correct the plural, or add it there" $namespace $plural) }}
    {{- else if eq (get $kinds $plural).scope "Cluster" }}
      {{- fail (printf "the quota of %s would not act, because %s are cluster-scoped; remove it" $namespace $plural) }}
    {{- end }}
  {{- end }}
  {{- if and $tenant.accounts (eq (include "namespacedPlurals" $) "[]") }}
    {{- fail (printf "the accounts of %s would get no permission, because `kinds` has no namespaced kind; add one, or remove the accounts" $namespace) }}
  {{- end }}
  {{- if and $tenant.priorityLevel (not $.Values.priority.enabled) }}
    {{- fail (printf "the priority level of %s needs that of the group; set `priority.enabled`" $namespace) }}
  {{- end }}
{{- end }}

{{- /* Without a cluster, as in `helm template`, a lookup returns not even an empty list. */}}
{{- with lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" "" }}
  {{- $scopes := dict }}
  {{- range .items }}
    {{- if eq .spec.group $group }}{{ $_ := set $scopes .spec.names.plural .spec.scope }}{{ end }}
  {{- end }}
  {{- if not (or $scopes $.Values.crdComesLater) }}
    {{- fail (printf "the cluster has no CRD of the group %s; compare it with `kubectl get crd`, or set `crdComesLater`" $group) }}
  {{- end }}
  {{- range $plural, $kind := $kinds }}
    {{- $scope := get $scopes $plural }}
    {{- if not (or $scope $.Values.crdComesLater) }}
      {{- fail (printf "the group %s has no plural %s, but only %s; correct `kinds`, or set `crdComesLater`" $group $plural (keys $scopes | sortAlpha | join ", ")) }}
    {{- else if and $scope (ne $scope $kind.scope) }}
      {{- fail (printf "the scope of %s.%s is %s; correct it in `kinds`" $plural $group $scope) }}
    {{- end }}
  {{- end }}
  {{- range uniq $namespaces }}
    {{- if not (lookup "v1" "Namespace" "" .) }}
      {{- fail (printf "the namespace %s does not exist; create it, or remove it from the values" .) }}
    {{- end }}
  {{- end }}
  {{- range $namespace, $tenant := $.Values.tenants }}
    {{- if $tenant.accounts }}
      {{- range (lookup "rbac.authorization.k8s.io/v1" "RoleBinding" $namespace "").items }}
        {{- if hasKey (.metadata.labels | default dict) (printf "%s/choice" $group) }}
          {{- fail (printf "%s has the RoleBinding %s from copied files, and a second binding could undo a stricter role; leave out the tenant's `accounts`, or first run: kubectl label rolebinding %s --namespace %s %s/choice-" $namespace .metadata.name .metadata.name $namespace $group) }}
        {{- end }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}
