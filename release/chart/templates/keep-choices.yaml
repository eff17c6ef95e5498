{{- if .Values.guards.copiedRoles }}
{{ include "guard" (list . "keep-choices") }}
spec:
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector:
      matchExpressions: [{ key: {{ .Values.group }}/choice, operator: Exists }]
    resourceRules:
      - { apiGroups: [rbac.authorization.k8s.io], apiVersions: ["*"], operations: [UPDATE], resources: [clusterroles, rolebindings], scope: "*" }
  variables:
    - { name: old, expression: 'oldObject.metadata.?labels[?"{{ .Values.group }}/choice"].orValue("default")' }
    - { name: new, expression: 'object.metadata.?labels[?"{{ .Values.group }}/choice"].orValue("default")' }
  validations:
    - expression: >-
        variables.old in ["default", variables.new] ||
        dyn(object).?rules == dyn(oldObject).?rules && dyn(object).?subjects == dyn(oldObject).?subjects
      messageExpression: >-
        "this would undo " + variables.old + ".yaml; to keep that, leave this file out; to undo it, first run: kubectl label " +
        request.resource.resource + "/" + request.name + " {{ .Values.group }}/choice-" +
        (has(object.metadata.namespace) ? " --namespace " + object.metadata.namespace : "")
      reason: Forbidden
{{- end }}
